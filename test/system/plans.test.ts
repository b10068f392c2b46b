import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, it } from 'vitest';
import { UsageProblem } from '../../source/base/text/usage-problem.ts';
import type { CheckContext } from '../../source/change/checks/check.ts';
import { allPass } from '../../source/change/checks/result.ts';
import { runChecks } from '../../source/change/checks/run-checks.ts';
import { isPlanBlocked } from '../../source/change/describe/plan.ts';
import { plannedState } from '../../source/change/engine/open-run.ts';
import { runPreconditions, stepCommand } from '../../source/change/engine/preconditions.ts';
import { takesNewHosts } from '../../source/change/procedure.ts';
import { type ChangeKind, changeKinds, procedures } from '../../source/change/procedures/index.ts';
import { type Step, stepDiff, stepHosts } from '../../source/change/steps/step.ts';
import { preparePlan } from '../../source/cli/change/prepare-plan.ts';
import { loadCluster } from '../../source/cli/cluster/choose-cluster.ts';
import { connect } from '../../source/cli/cluster/connect.ts';
import { syncSources } from '../../source/cluster/describe/sync-sources.ts';
import { type DemoCluster, startDemo } from '../../source/demo/cluster.ts';
import { type ScenarioName, scenarioNames } from '../../source/demo/scenario-names.ts';
import { collectFindings } from '../../source/findings/index.ts';
import type { RemoteShell } from '../../source/ports.ts';
import { commandLine } from '../../source/remote/command.ts';
import { pollOnce } from '../../source/session/polling/poll-once.ts';
import { planDifferences } from '../support/plans/plan-differences.ts';
import { sampleEvery } from '../support/runner/depth.ts';

/**
 * What every procedure would do in every scenario: steps, hosts, commands, and each check that doesn't pass. Without
 * any wording, so that a difference in these files is always a difference in what the program does.
 */
const targets = new Map<ChangeKind, string | null>([
  ['add-peer', '127.77.0.16'],
  ['remove-peer', '127.77.0.13'],
  ['reclaim-peer', '127.77.0.15'],
  ['restart-peer', '127.77.0.15'],
  ['restart-all', null],
  ['wipe-peer', '127.77.0.15'],
  ['prime', '127.77.0.11'],
  ['align', '127.77.0.11'],
  ['bootstrap', null],
]);
const plans = [
  ...targets,
  ...changeKinds
    // Changes with several hosts are made of the same steps.
    .filter((kind) => !targets.has(kind) && !procedures[kind].isChosen && takesNewHosts(procedures[kind], 0))
    // A move reads its host at an address that these connections lack. move.test.ts plans it.
    .filter((kind) => !procedures[kind].params?.addressChange)
    .map((kind) => [kind, procedures[kind].scope === 'cluster' ? null : '127.77.0.13'] as const),
];

let demo: DemoCluster | undefined;
afterEach(async () => {
  await demo?.stop();
  demo = undefined;
});

const commandWords = (step: Step, context: CheckContext): string => {
  if (step.action.kind !== 'command') return step.action.kind === 'human' ? 'human' : 'look';
  const command = stepCommand(step, context);
  return command === null ? 'no command yet' : [command.name, ...command.args].join(' ');
};

const stepLines = (step: Step, context: CheckContext): string[] => {
  const open = runPreconditions(step, context).filter(
    ({ level }) => level !== 'pass' && level !== 'unchecked',
  );
  const isDone =
    step.action.kind === 'command' &&
    step.postconditions.length > 0 &&
    allPass(runChecks(step.postconditions, context));
  const confirm = step.confirmWord === undefined ? 'y' : `type ${step.confirmWord}`;
  const preview = stepDiff(step, context)?.lines ?? [];
  return [
    `  ${step.id} on ${stepHosts(step).join(' ') || 'no host'}: ${isDone ? 'done already' : `${confirm}; ${commandWords(step, context)}`}`,
    ...(isDone
      ? []
      : [
          ...open.map(
            ({ level, check, mandatory }) => `    ${level} ${check}${mandatory ? ' (never overridden)' : ''}`,
          ),
          ...(preview.length > 8 ? [`    ${preview.length} lines`] : preview.map((line) => `    ${line}`)),
        ]),
  ];
};

const planLines = (planned: Awaited<ReturnType<typeof preparePlan>> | UsageProblem): string[] => {
  if (planned instanceof UsageProblem) return ['  impossible'];
  const { procedure, context } = planned;
  const noted = { ...context, saved: plannedState(procedure, context) };
  return procedure.steps(noted.saved).flatMap((step) => stepLines(step, noted));
};

/** Sends each command once, however often it is asked for: the plans look at the same hosts. */
const readingOnce = (shell: RemoteShell): RemoteShell => {
  const answers = new Map<string, ReturnType<RemoteShell['read']>>();
  return {
    read: (command, options) => {
      const line = commandLine(command, { sudo: false });
      const answer = answers.get(line) ?? shell.read(command, options);
      answers.set(line, answer);
      return answer;
    },
  };
};

/** What differs from run to run: folders, ports, and digests of files that hold either. */
const steady = (text: string, root: string): string =>
  text
    .replaceAll(root, '')
    .replace(/\/hosts\/h\d+\//g, '/')
    .replace(/\b[0-9a-f]{64}\b/g, 'DIGEST');

describe('plans', () => {
  // The first scenario replaces it, since `-u` writes the files only after the last one.
  let healthy = readFileSync('test/golden/plans/healthy.txt', 'utf8');
  const scenarios = scenarioNames.filter(
    (name) =>
      !['big', 'slow-links', 'old-weave', 'containers', 'applications', 'cut-off', 'moved-host'].includes(
        name,
      ),
  );
  it.each(sampleEvery(4, scenarios))('%s', async (scenario: ScenarioName) => {
    // Its time goes slowly, so that a busy machine sees the links in the same state as a quick one.
    // With seed 7 it depends on the order of the targets which clone is forgotten.
    demo = await startDemo({ scenario, seed: scenario === 'clones' ? 8 : 7, speed: 0.2 });
    const { inventory } = await loadCluster({ config: demo.configFile, color: false });
    const { parts, read } = await connect(inventory);
    const view = await pollOnce({ ...parts, inventory }, ['127.77.0.16']);
    const shells = new Map(inventory.hosts.map(({ address }) => [address, readingOnce(read(address))]));
    const shell = (host: string) => shells.get(host) ?? read(host);
    const lines: string[] = [];
    // One at a time, as in a console. Dozens of probes at once would run into their time limits on a busy machine.
    for (const [kind, target] of plans) {
      if (target !== null && !inventory.hosts.some(({ address }) => address === target)) continue;
      const how = {
        kind,
        words: target === null ? [] : [target],
        args: procedures[kind].params?.example,
        read: shell,
        clock: parts.clock,
      };
      // As `create` with their names: the spares stay what they are.
      const five = { ...inventory, hosts: inventory.hosts.slice(0, 5) };
      const given = kind === 'bootstrap' ? five : inventory;
      const planned = await preparePlan(given, view, how).catch((error: UsageProblem) => error);
      lines.push([`${kind} ${target ?? ''}`.trimEnd(), ...planLines(planned), ''].join('\n'));
    }
    // A finding offers its suggested change exactly if the plan lets it through.
    for (const { title, suggestedChange, fix } of collectFindings(view)) {
      if (suggestedChange === undefined) continue;
      const word =
        suggestedChange.kind === 'align' ? (syncSources(view)[0]?.id ?? null) : suggestedChange.target;
      const { procedure, context } = await preparePlan(inventory, view, {
        kind: suggestedChange.kind,
        words: word === null ? [] : [word],
        read: shell,
        clock: parts.clock,
      });
      expect
        .soft(fix, title)
        .toEqual(isPlanBlocked(procedure, { ...context, now: view.at }) ? undefined : suggestedChange);
    }
    await parts.close();
    const root = demo.configFile.replace(/\/config\.json$/, '');
    const text = steady(lines.join('\n'), root);
    if (scenario === 'healthy') healthy = text;
    const golden = scenario === 'healthy' ? text : planDifferences(text, healthy);
    await expect(golden).toMatchFileSnapshot(`../golden/plans/${scenario}.txt`);
  });
});
