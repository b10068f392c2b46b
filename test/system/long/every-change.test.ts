import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import { withPlannedState } from '../../../source/change/engine/open-run.ts';
import type { Run } from '../../../source/change/engine/run.ts';
import { type ChangeKind, changeKinds } from '../../../source/change/procedures/index.ts';
import { createStepPlanner, tryAhead } from '../../../source/change/steps/look-ahead.ts';
import { commandOf } from '../../../source/change/steps/step.ts';
import { buildTasks, tasksToConfirm } from '../../../source/change/tasks/tasks.ts';
import { hostWords, parseChange } from '../../../source/cli/change/arguments.ts';
import { resolveHosts } from '../../../source/cli/find/find-host.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import { parseJournal } from '../../../source/journal/parse.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { drive } from '../../support/change/change-driver.ts';
import { changeExamples } from '../../support/change/change-examples.ts';
import { statusAfter, wholeRange } from '../../support/change/change-journey.ts';
import type { Site } from '../../support/change/change-site.ts';
import { expectNoLock } from '../../support/change/change-state.ts';
import { begin, changeTest } from '../../support/change/change-test.ts';

// Every kind of change runs once over SSH, with the real scripts, even in a sample. The special cases are in ../full/.

const { openSite, openConsole, closeConsole } = changeTest();

/** Returns the request with the hosts and arguments of a command line. */
const requestOf = async (
  kind: ChangeKind,
  words: string,
  { service, session }: TestConsole,
): Promise<ChangeRequest> => {
  const input = parseArgv(words.split(' '), '0.0.0').input as { verb: ChangeKind; hosts: string[] };
  const typed = parseChange(input.verb, input.hosts, input);
  await service.prepare(null);
  // A spare host has a name only once it was read.
  await expect
    .poll(() => session.snapshot().view.outside.every(({ reading }) => reading !== null))
    .toBe(true);
  const { inventory, view } = session.snapshot();
  const hosts = resolveHosts(typed.kind, hostWords(typed, inventory), inventory, view);
  return { kind, ...hosts, args: typed.args, reason: '' };
};

/** Without rare steps, which only the result of an earlier step can call for. */
const countSteps = (run: Run) =>
  tasksToConfirm(buildTasks(run)).filter(({ steps }) => !steps.every((step) => commandOf(step)?.isRare))
    .length;

const readJournal = ({ folder }: Site) =>
  globSync(`${folder}/anna/*.jsonl`).flatMap((file) => parseJournal(readFileSync(file, 'utf8')).entries);

/** A line with `$` parses as shell, and runs only programs that a host has, with no placeholder or relative file. */
const expectRealCommand = (line: string): void => {
  expect(spawnSync('sh', ['-n', '-c', line]).status, line).toBe(0);
  for (const command of line.replace(/ +#.*/, '').split(/; | && /))
    expect(command).toMatch(
      /^(?:(?:weave|systemctl|docker)(?: [a-z\d-][^ A-Z]*)+|(?:mv|ln -f)(?: \/\S+){2}|rm \/\S+)$/,
    );
};

/** Each host that gets a new unit or environment file, and stays, had its result judged by the pre-check. */
function expectEditsJudged({ procedure, context }: Run, site: Site): void {
  const edited = readJournal(site).flatMap((entry) =>
    entry.kind === 'intent' &&
    /\bwrite-(?:environment|unit)/.test(entry.command) &&
    !/^retire/.test(entry.step)
      ? entry.on
      : [],
  );
  const [preCheck] = procedure.steps(procedure.initialState);
  const isJudged = preCheck?.preconditions.some(({ id }) => id === 'result-starts');
  const judged =
    preCheck && context && isJudged
      ? tryAhead(createStepPlanner(preCheck, procedure.steps)(context)).results
      : null;
  expect(edited.filter((host) => !judged?.has(host))).toEqual([]);
}

it.each(changeKinds)('%s runs to its end, and leaves a healthy cluster', async (kind) => {
  const { words, demo, prepare, peersAfter, leaves } = changeExamples[kind];
  const site = await openSite({ peers: 2, ...demo });
  await prepare?.(site, openConsole);
  const anna = openConsole();
  const request = await requestOf(kind, words, anna);

  const change = await begin(anna, request);
  let planned: Run | undefined;
  const onReady = () => {
    planned ??= withPlannedState(change.snapshot().run);
  };
  const { how, last } = await drive(change, { expects: ['*'], onReady });
  expect(how).toBe('finished');
  expect(countSteps(last.run), 'the steps that were asked, beside those announced').toBe(
    countSteps(planned as Run),
  );
  const plan = planPage(last.run.procedure, planned?.context as CheckContext).map((line) => line.trim());
  const sent = readJournal(site).flatMap((entry) => (entry.kind === 'intent' && entry.says) || []);
  for (const line of [...sent, ...plan.flatMap((text) => /^\$ (.*)/.exec(text)?.[1] ?? [])])
    expectRealCommand(line);
  expectEditsJudged(planned as Run, site);
  await closeConsole(anna);

  const running = site.demo.testbed.world.weavers().map(({ host }) => host.name);
  expect(running.sort().join(' ')).toBe(peersAfter);
  leaves?.(site);
  const status = await statusAfter(site.demo);
  expect(status).toMatchObject({ states: ['ready'], owned: wholeRange });
  // On a busy machine, the hosts of a test are slow.
  expect(status.findings.filter((id) => id !== 'host-slow')).toEqual([]);
  expectNoLock(site, status.members);
});
