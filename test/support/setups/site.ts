import { expect, onTestFinished } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { isPlanBlocked, planPage } from '../../../source/change/describe/plan.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import { isRollingBack } from '../../../source/change/saved-state.ts';
import { preparePlan } from '../../../source/cli/change/prepare-plan.ts';
import { wantsLink } from '../../../source/demo/machine/files.ts';
import { parseWeaverOptions } from '../../../source/demo/machine/launch.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { loopbackAddress, type Testbed } from '../../../source/demo/testbed.ts';
import { allocate, prime } from '../../../source/demo/world/ipam.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { Console } from '../../simulation/console.ts';
import { drive } from '../change/change-driver.ts';
import { addresses, begin } from '../change/change-test.ts';
import { openMemorySite } from '../change/memory-site.ts';
import { openRealScripts } from '../change/real-scripts.ts';
import { argumentsByHand, filesOf, listOf, type Setup } from './generate.ts';

export const [h1 = '', h2 = '', h3 = '', h4 = ''] = addresses(4);

export type Change = Omit<ChangeRequest, 'reason'>;
type Files = (files: Record<string, string>, n: number) => Record<string, string>;

const startPeers = async (testbed: Testbed, setup: Setup, change: Files): Promise<void> => {
  await setUpScenario('fresh-hosts', testbed);
  for (const { files } of testbed.peers) files.link('opt/bin', files.path('bin'));
  const [peers, all] = [testbed.peers.slice(0, 3), [h1, h2, h3]];
  const started = Promise.all(
    peers.map(async (machine, at) => {
      if (setup.type === 'none')
        return testbed.world.launch(
          machine.host.id,
          parseWeaverOptions(argumentsByHand(setup, listOf(setup, at + 1, all))),
          '2.8.1',
        );
      for (const [path, text] of Object.entries(change(filesOf(setup, at + 1, all), at + 1)))
        machine.files.write(path, text, 0o600);
      const { unitName, files } = machine;
      if (setup.install !== 'none')
        files.link(wantsLink(unitName), files.path(`etc/systemd/system/${unitName}`));
      return machine.start();
    }),
  );
  await testbed.complete(started);
  for (const weaver of testbed.world.weavers()) {
    await testbed.pass(8_000);
    prime(testbed.world, weaver);
    await testbed.pass(3_000);
    allocate(testbed.world, weaver);
  }
  await testbed.pass(20_000);
};

/** A site of four hosts that run the real scripts. `scenario` sets them up. */
export const scriptedSite = async (
  scenario: (testbed: Testbed) => Promise<void>,
  counts: { readonly peers: number; readonly spares: number },
) => {
  const kind = openRealScripts();
  onTestFinished(kind.close);
  const site = await openMemorySite({
    scenario,
    ...counts,
    addressOf: (n) => loopbackAddress(`h${n}`),
    kind,
  });
  const { testbed } = site.demo;

  /** Does some work in a new console, once that has read all hosts. */
  const inConsole = async <T>(work: (console: Console) => T | Promise<T>): Promise<T> => {
    const console = site.connect('anna', { interval: 2_000 });
    const read = console.service.prepare(null).then(() => console.session.readAgain(site.configured));
    return site.complete(read.then(() => work(console))).finally(console.kill);
  };
  const view = () => inConsole(({ session }) => session.snapshot().view);

  /** What `weave-console plan` prints. */
  const planIn = async ({ session, ports }: Console, { kind, target, newHosts = [], args }: Change) => {
    const { inventory, view } = session.snapshot();
    try {
      const words = target === null ? [] : [target, ...newHosts];
      const { procedure, context } = await preparePlan(inventory, view, { ...ports, kind, words, args });
      return {
        isRefused: isPlanBlocked(procedure, context),
        text: planPage(procedure, context).join('\n'),
        content: planContent(procedure, context),
        hasRollback: procedure.rollback !== undefined,
      };
    } catch (error) {
      if (error instanceof UsageProblem) return { isRefused: true, text: error.message };
      throw error;
    }
  };

  /** Runs a change if its plan passes, and accepts every warning. Throws unless it ends then. */
  const attempt = (request: Change) =>
    inConsole(async (console) => {
      const planned = await planIn(console, request);
      if (planned.isRefused) return { ...planned, log: [] };
      await console.service.prepare(request.target);
      const begun = await begin(console, { ...request, reason: '' });
      const { how, last } = await drive(begun, { expects: ['*'], skips: /^work/ }, console.process);
      expect(how, planned.text).toBe('finished');
      return { ...planned, log: last.log };
    });

  /** Runs a change up to its last start of weave, and rolls it back. False if it is refused, or has no rollback. */
  const rollBack = (request: Change) =>
    inConsole(async (console) => {
      const planned = await planIn(console, request);
      if (planned.isRefused || !planned.hasRollback) return false;
      const change = await begin(console, { ...request, reason: '' });
      const starts = planned.content.steps.filter(({ commands }) =>
        commands.some(({ says }) => /systemctl (?:re)?start/.test(says ?? '')),
      );
      const onVerifying = (step: string) => {
        const isDue = step === starts.at(-1)?.id && !isRollingBack(change.snapshot().run);
        if (isDue) change.send({ kind: 'roll-back' });
      };
      const { last } = await drive(change, { expects: ['*'], onVerifying }, console.process);
      expect([isRollingBack(last.run), last.run.ended?.how]).toEqual([true, 'finished']);
      return true;
    });

  return {
    site,
    rollBack,
    view,
    plan: (request: Change) => inConsole((console) => planIn(console, request)),
    attempt,
    findings: async () => collectFindings(await view()),
    machine: (address: string) => testbed.machine(`h${addresses(4).indexOf(address) + 1}`),
  };
};

/** Three peers that start weave in this way, and the spare h4. Only the real scripts can read and edit such files. */
export const siteWith = (setup: Setup, change: Files = (files) => files) =>
  scriptedSite((testbed) => startPeers(testbed, setup, change), { peers: 4, spares: 0 });
