import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { UsageProblem } from '../../../source/base/text/usage-problem.ts';
import { isPlanBlocked, planPage } from '../../../source/change/describe/plan.ts';
import { preparePlan } from '../../../source/cli/change/prepare-plan.ts';
import { connect } from '../../../source/cli/cluster/connect.ts';
import { wantsLink } from '../../../source/demo/machine/files.ts';
import { parseWeaverOptions } from '../../../source/demo/machine/launch.ts';
import { allocate, prime } from '../../../source/demo/world/ipam.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { pollOnce } from '../../../source/session/polling/poll-once.ts';
import { inventoryAt, openConsole } from '../change/change-console.ts';
import { openSite } from '../change/change-site.ts';
import { addresses, run } from '../change/change-test.ts';
import { argumentsByHand, filesOf, listOf, type Setup } from './generate.ts';

export const [h1 = '', h2 = '', h3 = '', h4 = ''] = addresses(4);

export type Change = Omit<ChangeRequest, 'reason'>;
type Files = (files: Record<string, string>, n: number) => Record<string, string>;

/** Three peers that start weave in this way, and the spare h4. The config says nothing of unit, script or file. */
export const siteWith = async (setup: Setup, change: Files = (files) => files) => {
  const site = await openSite({ scenario: 'fresh-hosts', peers: 4, speed: 40, interval: 500 });
  onTestFinished(site.stop);
  const { testbed, configFile, cluster } = site.demo;
  const config = JSON.parse(readFileSync(configFile, 'utf8'));
  for (const host of config.clusters[cluster].hosts)
    Object.assign(host, { weave: undefined, environmentFile: undefined });
  writeFileSync(configFile, JSON.stringify(config));

  for (const { files } of testbed.peers) files.link('opt/bin', files.path('bin'));
  const [peers, all] = [testbed.peers.slice(0, 3), [h1, h2, h3]];
  await Promise.all(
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
  for (const weaver of testbed.world.weavers()) {
    await peers[0]?.sleep(8_000);
    prime(testbed.world, weaver);
    await peers[0]?.sleep(3_000);
    allocate(testbed.world, weaver);
  }
  await peers[0]?.sleep(20_000);

  const inventory = inventoryAt(configFile);
  const { parts, read } = await connect(inventory);
  onTestFinished(parts.close);
  const view = () => pollOnce({ ...parts, inventory }, [h4]);

  /** What `weave-console plan` prints. */
  const plan = async ({ kind, target, args }: Change) => {
    try {
      const { procedure, context } = await preparePlan(inventory, await view(), {
        kind,
        words: target === null ? [] : [target],
        args,
        read,
        clock: parts.clock,
      });
      return { isRefused: isPlanBlocked(procedure, context), text: planPage(procedure, context).join('\n') };
    } catch (error) {
      if (error instanceof UsageProblem) return { isRefused: true, text: error.message };
      throw error;
    }
  };

  /** Runs a change if its plan passes, and accepts every warning. Throws unless it ends then. */
  const attempt = async (request: Change) => {
    const planned = await plan(request);
    if (planned.isRefused) return { ...planned, log: [] };
    const console = openConsole({
      config: configFile,
      journal: join(site.folder, 'anna'),
      who: 'anna',
      speed: 10,
    });
    try {
      await console.service.prepare(request.target);
      const { how, last } = await run(
        console,
        { ...request, reason: '' },
        { expects: ['*'], skips: /^work/ },
      );
      expect(how, planned.text).toBe('finished');
      return { ...planned, log: last.log };
    } finally {
      await console.close();
    }
  };

  return {
    site,
    view,
    plan,
    attempt,
    findings: async () => collectFindings(await view()),
    machine: (address: string) => testbed.machine(`h${addresses(4).indexOf(address) + 1}`),
  };
};
