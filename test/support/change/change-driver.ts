import { render } from '../../../source/base/text/render.ts';
import type { CheckRecord } from '../../../source/change/checks/result.ts';
import { hostsInTheWay } from '../../../source/change/engine/absence.ts';
import { currentUnresolvedChecks, unresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import { optionalReason } from '../../../source/change/steps/step.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import type { ActiveChange, ChangeState } from '../../../source/session/change/model.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { textOf } from '../plans/messages.ts';

/** How the human in front of the checklist behaves. */
export type Human = {
  /** Checks whose warnings are accepted, by id; `seen` is any `seen:h1`, `*` is all. Any other is a failure of the test. */
  readonly expects?: readonly string[];
  /** Steps that are left out where they may be, once they could be confirmed or something stands in their way. */
  readonly skips?: RegExp;
  /** A host without which the change goes on, once it stands in the way. */
  readonly goesOnWithout?: string;
  /** Checks that block and are overridden. Any other that stays is a failure of the test. */
  readonly overrides?: readonly string[];
  /** Steps that are not confirmed: the person reads on until something stands in the way, or for good. */
  readonly waits?: (step: string) => boolean;
  /** Where this check stands in the way the person pauses; anything else that blocks is waited for. */
  readonly pausesAt?: string;
  /** What to do about a step that stays uncertain: try it again, or stop there. */
  readonly uncertain?: 'retry' | 'stop';
  /** Whether one answer confirms a whole group, as on the screen. By default each step is confirmed alone. */
  readonly confirmsGroups?: boolean;
  /** Called when a step is about to be confirmed, with its id. */
  readonly onReady?: (step: string) => void;
  readonly onRunning?: (step: string) => void;
  readonly onVerifying?: (step: string) => void;
  /** How long (ms) to look at what is uncertain before it is tried again. */
  readonly lookFor?: number;
  /** Where this check is among what stands in the way the person gives up at once. */
  readonly givesUpAt?: string;
  /** Answers a blocked step, in place of the settings above. Nothing else is done meanwhile, and if it throws, the test fails. */
  readonly onBlocked?: () => Promise<void>;
  /** Whether a command that was not sent is tried again. By default it is. */
  readonly resends?: boolean;
  /** How long (ms) a step may take, even if it moves. */
  readonly stepLimit?: number;
};

/** What came of it. */
export type Driven = {
  readonly how: 'finished' | 'paused' | 'lost-lock' | 'uncertain' | 'failed';
  readonly last: ChangeState;
  /** What it says of its lock; empty while it is held. */
  readonly lock: string;
  /** Sentences of steps that were uncertain, with what was checks then. */
  readonly uncertain: readonly string[];
  /** Steps that were found done, or tried again. */
  readonly already: readonly string[];
  readonly retried: readonly string[];
};

/** The checklist as text, for the message of a failure. */
const screenText = ({ run, steps, output }: ChangeState): string =>
  [
    `${textOf(run.procedure.title)}, run ${run.id}, lock ${run.lock.kind}`,
    ...steps.map((step, index) => {
      const phase = run.phases[index];
      const checks = phase !== undefined && 'checks' in phase ? phase.checks : [];
      return [
        `${index === run.at ? '>' : ' '} ${step.id}: ${phase?.phase} ${textOf(phase !== undefined && 'why' in phase ? phase.why : '')}`,
        ...checks
          .filter(({ level }) => level !== 'pass' && level !== 'unchecked')
          .map((one) => `      ${one.level} ${one.check}: ${textOf(one.because)}`),
      ].join('\n');
    }),
    ...output.slice(-10).map((line) => `  | ${line}`),
    ...[...(run.context?.unlocked ?? [])].map(([peer, why]) => `  not locked ${peer}: ${why}`),
  ].join('\n');

/** Whether a check has this id, or is the one of a host by that name. In a pre-check it may be that of a later step. */
const is =
  (id: string | undefined) =>
  ({ check }: CheckRecord): boolean =>
    id === '*' ||
    [check, check.replace(/^[^/]*\//, '')].some((one) => one === id || one.startsWith(`${id}:`));

/** How long (ms) nothing may move before that is a failure: it ends a hang, and measures nothing. */
export const patience = 150_000;

/**
 * Resolves with the question's id once the step with this id asks, and accepts all warnings on the way. Throws, with the
 * whole checklist, if the change ends or stands still before that.
 */
export async function asked(change: ActiveChange, id: string, clock = systemClock): Promise<number> {
  const gaveUp = Promise.withResolvers<'never'>();
  const startTimer = () => clock.after(patience, () => gaveUp.resolve('never'));
  let cancelTimer = startTimer();
  let lastStep = change.snapshot().run.at;
  const question = () => {
    const { run, steps } = change.snapshot();
    if (run.ended !== null) return 'never';
    if (run.at !== lastStep) {
      cancelTimer();
      cancelTimer = startTimer();
    }
    lastStep = run.at;
    for (const { check, level } of currentUnresolvedChecks(run))
      if (level === 'warn') setImmediate(() => change.send({ kind: 'acknowledged', check }));
    const phase = run.phases[run.at];
    return steps[run.at]?.id === id && phase?.phase === 'ready' ? phase.confirmationId : null;
  };
  const answer = await waitUntil(change, question, gaveUp.promise);
  cancelTimer();
  if (answer === 'never') throw new Error(`The step ${id} never asked.\n${screenText(change.snapshot())}`);
  return answer;
}

export type Answer = {
  readonly group?: true;
  readonly rest?: true;
  readonly typed?: string;
  readonly sabotage?: () => void;
};

/**
 * Confirms the step with this id. The engine ignores a confirmation while its readings are old or its lock is in doubt, as
 * on a busy machine, so this repeats it as a person would. `sabotage` breaks a host just after the last checks.
 */
export const confirm = async (
  change: ActiveChange,
  id: string,
  { sabotage, ...how }: Answer = {},
  clock = systemClock,
) => {
  for (;;) {
    const confirmationId = await asked(change, id, clock);
    const before = change.snapshot();
    change.send({ kind: 'confirmed', confirmationId, ...how });
    const phase = () => change.snapshot().run.phases[before.run.at]?.phase;
    if (phase() !== 'ready') {
      if (sabotage) await waitUntil(change, () => phase() !== 'checking' || null);
      return sabotage?.();
    }
    await waitUntil(change, () => change.snapshot().run !== before.run || null);
  }
};

/** Drives a change to its end, one confirmed step after the other. Throws, with the whole checklist, where a human would be stuck. */
export const drive = (maintenance: ActiveChange, human: Human = {}, clock = systemClock): Promise<Driven> =>
  new Promise((resolve, reject) => {
    const { expects = [], lookFor = 1_000, uncertain: onUncertain = 'retry', resends = true } = human;
    const uncertain = new Map<string, string>();
    const retried: string[] = [];
    let stuckAt = '';
    let stuckSince = clock.now();
    let stepSince = clock.now();
    let told = '';
    let isAnswering = false;
    let over = false;
    let unsent = 0;
    let lastBlock = 'none';

    const finish = (how: Driven['how']) => {
      over = true;
      cancelTimer();
      unsubscribe();
      const last = maintenance.snapshot();
      const already = last.steps
        .filter((_, index) => {
          const phase = last.run.phases[index];
          return phase?.phase === 'done' && phase.already;
        })
        .map(({ id }) => id);
      resolve({
        how,
        last,
        lock: 'why' in last.run.lock ? last.run.lock.why : '',
        uncertain: [...uncertain.values()],
        already,
        retried,
      });
    };
    const fail = (why: string) => {
      over = true;
      cancelTimer();
      unsubscribe();
      reject(new Error(`${why}\n${screenText(maintenance.snapshot())}`));
    };

    const answerBy = (answer: () => Promise<void>): void => {
      isAnswering = true;
      answer().then(
        () => {
          isAnswering = false;
        },
        (error: Error) => fail(error.message),
      );
    };

    const act = () => {
      if (over || isAnswering) return;
      const { run, steps } = maintenance.snapshot();
      const step = steps[run.at];
      const phase = run.phases[run.at];
      if (run.ended !== null || step === undefined || phase === undefined) return;
      const where = `${step.id} ${phase.phase}`;
      if (!stuckAt.startsWith(`${step.id} `)) stepSince = clock.now();
      if (clock.now() - stepSince > (human.stepLimit ?? Infinity)) return fail('The step takes too long.');
      if (where !== stuckAt) {
        stuckAt = where;
        stuckSince = clock.now();
      }
      const stuck = clock.now() - stuckSince > patience;
      const tell = (to: ((id: string) => void) | undefined) => {
        if (told !== where) to?.(step.id);
        told = where;
      };
      switch (phase.phase) {
        case 'ready':
          tell(human.onReady);
          if (human.waits?.(step.id)) {
            if (stuck)
              fail(`It was never confirmed. The last block, which withdraws a confirmation: ${lastBlock}`);
            return;
          }
          if (optionalReason(step, run.context) !== null && human.skips?.test(step.id)) {
            maintenance.send({ kind: 'skip', reason: 'not today' });
            return;
          }
          maintenance.send({
            kind: 'confirmed',
            confirmationId: phase.confirmationId,
            group: human.confirmsGroups,
            ...(step.confirmWord !== undefined ? { typed: step.confirmWord } : {}),
          });
          if (stuck) fail('It could not be confirmed.');
          return;
        case 'blocked': {
          if (human.onBlocked) return stuck ? fail('It is blocked.') : answerBy(human.onBlocked);
          const all = unresolvedChecks(run, step, phase.checks);
          const [first] = all;
          lastBlock = `${step.id}, lock ${run.lock.kind}. ${textOf(first?.because ?? '')}`;
          if (all.some(is(human.givesUpAt))) {
            fail('It is blocked.');
            return;
          }
          const without = hostsInTheWay(run).filter((id) => id === human.goesOnWithout);
          if (without.length > 0) {
            maintenance.send({ kind: 'go-on-without', hosts: without });
          } else if (optionalReason(step, run.context) !== null && human.skips?.test(step.id)) {
            maintenance.send({ kind: 'skip', reason: 'not today' });
          } else if (first !== undefined && human.overrides?.some((one) => is(one)(first))) {
            const typed = run.context?.view.cluster ?? '';
            maintenance.send({ kind: 'overridden', check: first.check, reason: 'seen by eye', typed });
          } else if (first?.level === 'warn') {
            if (!expects.some((one) => is(one)(first))) {
              if (clock.now() - stuckSince > 30_000)
                fail(`Nobody expected this warning: ${textOf(first.because)}`);
            } else maintenance.send({ kind: 'acknowledged', check: first.check });
          } else if (first !== undefined && is(human.pausesAt)(first)) {
            maintenance.send({ kind: 'pause' });
          } else if (stuck) fail('It is blocked.');
          return;
        }
        case 'running':
          tell(human.onRunning);
          return;
        case 'verifying':
          tell(human.onVerifying);
          return;
        case 'uncertain': {
          uncertain.set(
            step.id,
            [phase.why, ...phase.checks.map(({ because }) => because)].map(textOf).join(' '),
          );
          if (phase.checks.length === 0) {
            if (stuck) fail('What is uncertain is not looked at.');
            return;
          }
          if (onUncertain === 'stop') {
            if (stuck) finish('uncertain');
            return;
          }
          if (clock.now() - stuckSince > lookFor) {
            retried.push(step.id);
            maintenance.send({ kind: 'retry' });
          }
          return;
        }
        case 'failed':
          // A machine that stalled let the lease go: nothing was sent, so a person tries again.
          if (
            resends &&
            phase.changed === 'no' &&
            /^It was not sent/.test(render(phase.why)) &&
            unsent < 20
          ) {
            if (run.lock.kind === 'held') {
              unsent += 1;
              maintenance.send({ kind: 'retry' });
            }
            return;
          }
          // Why it failed may be that the lock is gone, and then the run ends by itself.
          if (run.lock.kind === 'held' || !resends || stuck) fail('It failed.');
          return;
        default:
          if (stuck) fail('It does not go on.');
      }
    };

    const tick = () => {
      cancelTimer = clock.after(50, tick);
      act();
    };
    let cancelTimer = clock.after(50, tick);
    const unsubscribe = maintenance.subscribe(() => setImmediate(act));
    void maintenance.ended.then(() => {
      if (!over) finish(maintenance.snapshot().run.ended?.how ?? 'failed');
    });
    act();
  });
