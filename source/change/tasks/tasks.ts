import { memoize } from '../../base/memoize.ts';
import { formatDuration, lowerFirst } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { StepPosition } from '../../lock/record.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { isLeftOut } from '../engine/absence.ts';
import { withLatestState } from '../engine/outages.ts';
import type { Run, StepPhase } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { commandOf, completesStart, isAlreadyDone, type Step, stepHosts } from '../steps/step.ts';

// Turns the steps of a run into the numbered tasks that the operator sees, without those that have nothing to do.

/**
 * Steps that the operator sees as one: consecutive steps of a group, such as the same work on several hosts, or a
 * single step.
 */
export type Task = {
  readonly title: Message;
  readonly steps: readonly Step[];
  /** The index of its first step among all steps of the run. */
  readonly first: number;
  /** The index of its last step. */
  readonly last: number;
  /** The most urgent phase among its steps. */
  readonly phase: StepPhase['phase'];
  /**
   * A short remark beside the title: progress such as `2/5`, `6s` once it is done, `optional`, `automatic`, or
   * empty.
   */
  readonly note: string;
};

/** The phases, most urgent first. A task has the first of them that any of its steps has. */
const phasesByUrgency: readonly StepPhase['phase'][] = [
  'failed',
  'uncertain',
  'blocked',
  'running',
  'verifying',
  'ready',
  'checking',
  'waiting',
  'skipped',
  'done',
];

/** Returns the number of different hosts that these steps run on. */
export const hostCount = (steps: readonly Step[]): number => new Set(steps.flatMap(stepHosts)).size;

/** Whether these steps work on several hosts, one after the other. */
export const isHostByHost = (steps: readonly Step[]): boolean =>
  hostCount(steps.filter(({ on }) => on !== null)) > 1;

/**
 * Whether to show these steps under their group's title, such as "Update PEERS on 3 peers", instead of the title of
 * the first step. A step that completes a start of weave keeps its own title.
 */
export const hasGroupTitle = (run: Run, steps: readonly Step[]): boolean => {
  if (completesStart(steps[0]) || steps[0]?.hasOwnTitle) return false;
  const group = allSteps(run).filter((step) => step.group && step.group.id === steps[0]?.group?.id);
  if (group.length <= 1) return false;
  const coversOneOfSeveralHosts = hostCount(steps) === 1 && hostCount(group) > 1;
  return !coversOneOfSeveralHosts;
};

/** Returns one title for the steps of a task or a question: that of the first one's group, or else its own. */
export const stepsTitle = (run: Run, given: readonly Step[]): Message => {
  const [first] = given;
  const following = given.filter(({ group }) => group?.askedWith && group.id !== first?.group?.id);
  const steps = given.filter((step) => !following.includes(step));
  // The title of one host's step would hide that the question is also about others.
  if (hostCount(steps) === 1 && hostCount(given) > 1)
    return msg`${stepsTitle(run, steps)}, then ${lowerFirst(stepsTitle(run, following))}`;
  const all = [...new Set(steps.flatMap(stepHosts))];
  // A step for several hosts at once stays in its task if one of them is left out.
  const present = steps.some(({ on }) => on === null) ? withoutLeftOutHosts(run, all) : all;
  if (hasGroupTitle(run, steps)) return first?.group?.title(present.length) ?? '';
  return (present.length < all.length && first?.titleFor?.(present)) || (first?.title ?? '');
};

/** Returns the `note` of a task with these steps and phases. */
const taskNote = (steps: readonly Step[], phases: readonly StepPhase[]): string => {
  const finishedCount = phases.filter(({ phase }) => phase === 'done' || phase === 'skipped').length;
  const isWaiting = phases.every(({ phase }) => phase === 'waiting');
  if (steps[0]?.action.kind === 'check-only') return 'automatic';
  if (isHostByHost(steps) && !isWaiting) return `${finishedCount}/${steps.length}`;
  const took = phases
    .filter((state) => state.phase === 'done')
    .reduce((sum, done) => sum + (done.took ?? 0), 0);
  if (took > 0 && finishedCount === steps.length) return formatDuration(Math.max(1_000, took));
  // If `optional` is a function, the step is optional only in some states of the hosts. One without a question of
  // its own offers no skip.
  const areAlwaysOptional = steps.every(
    ({ optional, group }) => optional !== undefined && typeof optional !== 'function' && !group?.askedWith,
  );
  return isWaiting && areAlwaysOptional ? 'optional' : '';
};

/** Returns the hosts on which a step changes what runs. Writing a file or fetching an image does not. */
const hostsAffectedBy = (step: Step): readonly HostAddress[] => {
  const action = commandOf(step);
  const writesFile = Boolean(action?.file);
  const isAlwaysSafeToAbandon = step.abandon?.safe === 'always';
  const onlyPrepares = writesFile || isAlwaysSafeToAbandon;
  const hosts: HostAddress[] = [];
  if (step.on !== null && !onlyPrepares) hosts.push(step.on);
  // A step that restarts several hosts at once has no single host `on`.
  if (action?.weave === 'restarts') hosts.push(...stepHosts(step));
  return hosts;
};

const isAutoSkipped = ({ saved }: Run, step: Step): boolean => step.autoSkipReason?.(saved) != null;

/** Whether the step's command went out along with that of an earlier step. */
const wasSentInBatch = ({ sent }: Run, step: Step): boolean =>
  commandOf(step)?.batch !== undefined && sent.has(step.id);

/** Whether a step is still to be checked, so that its phase doesn't tell whether it has work. */
const isPending = ({ phase }: StepPhase): boolean => phase === 'waiting' || phase === 'checking';

/**
 * Whether a pending step is needless because its result is already in place. On the `affectedHosts`, which earlier
 * steps change, it is too early to tell: "start weave" looks needless only until "stop weave" has run.
 */
function isProvenNeedless({ context }: Run, step: Step, affectedHosts: ReadonlySet<HostAddress>): boolean {
  if (step.on === null || context === null) return false;
  // A command that is rarely needed stays hidden until the host shows a need for it.
  const canBeJudgedNow = commandOf(step)?.isRare || !affectedHosts.has(step.on);
  return canBeJudgedNow && isAlreadyDone(step, context);
}

/** Whether a step that is past its checks turned out to have something to do. */
function hadWork(run: Run, step: Step, state: StepPhase): boolean {
  if (state.phase === 'done') return !state.already;
  if (state.phase === 'skipped') return !state.isLeftOut && !isAutoSkipped(run, step);
  return true;
}

/** Predicts whether a pending step will have something to do. */
function willHaveWork(run: Run, step: Step, affectedHosts: ReadonlySet<HostAddress>): boolean {
  // Its result may be in place by now, but its own command brought that about.
  if (wasSentInBatch(run, step)) return true;
  return !isAutoSkipped(run, step) && !isProvenNeedless(run, step, affectedHosts);
}

/** Returns the steps of a run that had something to do, or will have. */
const stepsWithWork = (run: Run): readonly Step[] => {
  const context = run.context && withLatestState(run, run.context);
  const isHostAway = (step: Step) => context !== null && isLeftOut(step, context);
  const withWork: Step[] = [];
  // The hosts that the steps so far change. Their present state doesn't tell whether a later step is needed.
  const affectedHosts = new Set<HostAddress>();
  for (const [index, step] of allSteps(run).entries()) {
    const state = run.phases[index] ?? { phase: 'waiting' };
    const hasWork = isPending(state)
      ? !isHostAway(step) && willHaveWork(run, step, affectedHosts)
      : hadWork(run, step, state);
    // A preparation is shown with the step that needs it.
    if (!hasWork || step.prepares) continue;
    withWork.push(step);
    // A step that was sent ahead of its turn has nothing more to change on its host.
    if (isPending(state) && wasSentInBatch(run, step)) continue;
    for (const host of hostsAffectedBy(step)) affectedHosts.add(host);
  }
  return withWork;
};

/**
 * Returns the phase by which a step counts in its task. A skipped step counts as done if the task also has its
 * fallback: the step that does the same work in another way.
 */
const shownPhase = (
  step: Step | undefined,
  phase: StepPhase | undefined,
  task: readonly Step[],
): StepPhase | undefined => {
  const isReplaced =
    phase?.phase === 'skipped' && task.some(({ id }) => id === commandOf(step)?.fallback?.step);
  return isReplaced ? { phase: 'done', already: false } : phase;
};

/**
 * Groups the steps of a run into the tasks that the operator sees, without the pre-check and steps that have
 * nothing to do.
 */
export const buildTasks = memoize((run: Run): readonly Task[] => {
  const all = allSteps(run);
  const groups: Step[][] = [];
  for (const step of stepsWithWork(run)) {
    const isPreCheck = step === all[0] && step.action.kind === 'check-only';
    if (isPreCheck) continue;
    const group = groups.at(-1);
    if (step.group !== undefined && group?.[0]?.group?.id === step.group.id) group.push(step);
    else groups.push([step]);
  }
  return groups.map((steps) => {
    const indexes = steps.map((step) => all.indexOf(step));
    const phases = indexes.flatMap((index) => shownPhase(all[index], run.phases[index], steps) ?? []);
    return {
      title: stepsTitle(run, steps),
      steps,
      first: indexes[0] ?? 0,
      last: indexes.at(-1) ?? 0,
      phase: phasesByUrgency.find((phase) => phases.some((state) => state.phase === phase)) ?? 'waiting',
      note: taskNote(steps, phases),
    };
  });
});

/** Returns the tasks that the operator confirms: all but those that only run checks. */
export const tasksToConfirm = (tasks: readonly Task[]): readonly Task[] =>
  tasks.filter(({ steps }) => steps[0]?.action.kind !== 'check-only');

/**
 * Returns the number of a task among those that the operator confirms, from 1. A task that only runs checks has
 * none.
 */
export const taskNumber = (tasks: readonly Task[], task: Task): number | null => {
  const index = tasksToConfirm(tasks).indexOf(task);
  return index < 0 ? null : index + 1;
};

/** Returns the task of a step. One that was left out is in none, and gets that of its group. */
export const taskOfStep = (run: Run, step: Step): Task | undefined => {
  const tasks = buildTasks(run);
  return (
    tasks.find(({ steps }) => steps.includes(step)) ??
    tasks.find(({ steps }) => step.group && steps[0]?.group?.id === step.group.id)
  );
};

/** Returns the task that contains the current step, if there is one. */
export const currentTask = (run: Run): Task | undefined =>
  buildTasks(run).find(({ first, last }) => first <= run.at && run.at <= last);

/**
 * Returns the position of the step with index `at` among the tasks that the operator confirms: `{ index: 2, of: 5 }`
 * in the second of five. The index is 0 at the pre-check, and `of + 1` after the last task.
 */
export const taskPosition = (tasks: readonly Task[], at: number): StepPosition => {
  const toConfirm = tasksToConfirm(tasks);
  // A step that has nothing to do belongs to the next task.
  const taskIndex = toConfirm.findIndex(({ last }) => at <= last);
  const of = toConfirm.length;
  const isAtPreCheck = at === 0 && toConfirm[0]?.first !== 0;
  if (isAtPreCheck) return { index: 0, of };
  const isPastLastTask = taskIndex < 0;
  return { index: isPastLastTask ? of + 1 : taskIndex + 1, of };
};
