import { render } from '../../source/base/text/render.ts';
import {
  type AwaitedApplication,
  type CheckRecord,
  partsOfResult,
} from '../../source/change/checks/result.ts';
import { runChecks } from '../../source/change/checks/run-checks.ts';
import { describeChange } from '../../source/change/describe/describe.ts';
import { applicationsInTheWay } from '../../source/change/describe/waiting.ts';
import { outagesOf } from '../../source/change/engine/risks.ts';
import type { PhaseOf } from '../../source/change/engine/run.ts';
import { allSteps, askedRun, currentStep } from '../../source/change/engine/run-update.ts';
import { isRollingBack } from '../../source/change/saved-state.ts';
import { beginsJob } from '../../source/change/steps/job.ts';
import { ROLLBACK_CHECK_ID, receivingHosts, type Step, stepHosts } from '../../source/change/steps/step.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { textOf } from '../support/plans/messages.ts';
import type { ConsoleSession } from './invariants/commands.ts';
import type { History } from './invariants/history.ts';
import type { Log } from './log.ts';
import type { Process } from './world/process.ts';

export type SeatParts = {
  readonly turn: ConsoleSession;
  readonly process: Process;
  readonly history: History;
  readonly log: Log;
  /** Returns the address of the host that the console calls so. */
  readonly addressOf: (word: string) => string;
};

/** A dead host fails with one error after another, and stays the same warning. */
const warningId = ({ check, key, because }: CheckRecord): string =>
  key ? `${check} ${key}` : render(because);

const causesOf = (warning: CheckRecord) =>
  partsOfResult(warning).flatMap(({ causes }) => causes ?? warningId(warning));

/** Whoever accepts a warning, in the plan or later, accepts its causes too. */
const acceptedWith = (warning: CheckRecord) => [warningId(warning), ...causesOf(warning)];

/** The keys of a running change, for any kind of person. It tells the judges what that person has seen and answered. */
export const takeSeat = (change: ActiveChange, { turn, process, history, log, addressOf }: SeatParts) => {
  const accepted = new Set([...change.snapshot().run.acknowledged.values()].flatMap(acceptedWith));
  const isAccepted = (warning: CheckRecord) =>
    accepted.has(warningId(warning)) || causesOf(warning).every((cause) => accepted.has(cause));
  let [place, since] = ['', 0];
  let { lock } = change.snapshot().run;
  let confirmedStep: string | null = null;
  if (!history.openedAt.has(turn.change.id)) history.openedAt.set(turn.change.id, history.now());
  const noteAnswer = (key: 'a' | 's', texts: readonly string[], check?: string) =>
    history.answers.push({ change: turn.change.id, key, at: history.now(), texts, check });
  const screen = () => {
    const { run, steps } = change.snapshot();
    return { run, steps, step: steps[run.at], phase: run.phases[run.at] };
  };

  const watch = () => {
    const { run, steps, step, phase } = screen();
    const now = run.ended?.how ?? `${step?.id} ${phase?.phase}`;
    if (run.lock !== lock && 'why' in run.lock)
      log.say(`${turn.who}'s lock is ${run.lock.kind}: ${run.lock.why}`);
    lock = run.lock;
    // A wait for applications is no fault, until one of them fails.
    const awaited = applicationsInTheWay(run);
    if (phase?.phase === 'blocked' && (awaited[0]?.hasFailed ?? true)) turn.permits = [];
    if (now === place) return;
    if (place.endsWith(' blocked')) turn.waitedUntil = history.now();
    [place, since] = [now, process.now()];
    log.say(`${turn.who} sees ${place}${phase && 'why' in phase ? `: ${textOf(phase.why)}` : ''}`);
    if (run.ended?.how === 'finished') history.finished(turn.change);
    // A yes for later steps ends at the first fault.
    // So does a wish to pause, and whoever then tries again has decided anew.
    if (['failed', 'uncertain'].includes(phase?.phase ?? '')) [turn.permits, turn.leftAt] = [[], undefined];
    // A console that is killed in the first moment of a rollback has not got it on record.
    if (isRollingBack(run) && step?.id !== ROLLBACK_CHECK_ID) history.restored.add(turn.change.wish);
    if (run.ended?.how === 'paused') history.paused(turn.change);
    const mayEnd = turn.givesUp || turn.hasGoneOn;
    if (run.isGivenUp && mayEnd) history.end(turn.change.id);
    if (phase?.phase !== 'running' || !step || !run.context) return;
    const running = steps.filter((_, index) => run.phases[index]?.phase === 'running');
    const { context } = run;
    if (confirmedStep !== step.id) turn.decidedAt = history.now() - 1_000;
    turn.outage = outagesOf(run, running).flatMap(({ hosts }) => hosts.map(addressOf));
    turn.objections = running
      .flatMap((one) => runChecks(one.preconditions, context, one.on))
      .filter(
        (result) =>
          !['pass', 'unchecked'].includes(result.level) && !(result.level === 'warn' && isAccepted(result)),
      )
      .map(({ because }) => render(because));
  };

  change.subscribe(watch);
  watch();

  const lastScreen = (): readonly string[] => {
    const { run, steps, now, log } = change.snapshot();
    return describeChange(run, steps, now, { log }).lines.map(({ text }) => text);
  };

  const mayStayStopped = (confirmed: readonly Step[]): boolean => {
    const { run, steps } = screen();
    const has = (some: readonly Step[], verb: string) => some.some(({ id }) => id.startsWith(verb));
    if (!has(confirmed, 'stop') || (has(confirmed, 'start') && !has(confirmed, 'patch'))) return false;
    const { lines } = describeChange(run, steps, process.now());
    return !has(steps, 'start') || lines.some(({ text }) => text.includes('weave stays stopped'));
  };

  const confirm = (step: Step, phase: PhaseOf<'ready'>): void => {
    const run = askedRun(screen().run);
    const steps = allSteps(run);
    const typed = step.confirmWord;
    // The screen offers a part of a restart by no key.
    const [group, rest] = [process.random() < 0.8 || beginsJob(step), process.random() < 0.5];
    const isLater = (one: Step) =>
      ((group || rest) && phase.question.steps.has(one.id)) ||
      (rest && step.group?.isTurn && one.group?.isTurn);
    const confirmed = [step, ...steps.slice(run.at + 1).filter(isLater)];
    if (confirmed.some(({ id }) => ['reset', 'evidence'].includes(id)))
      for (const host of turn.change.wish.leaving ?? []) history.removed.add(host);
    if (step.id === 'evidence') turn.marked = new Set();
    [confirmedStep, turn.decidedAt] = [step.id, history.now()];
    turn.mayStayStopped = mayStayStopped(confirmed);
    const lines = lastScreen();
    const hosts = confirmed.filter((one) => one.group?.id === step.group?.id).flatMap(stepHosts);
    turn.question = { lines, hosts: hosts.map(addressOf), answeredAt: history.now() };
    turn.wasDrainShown = lines.some((text) => text.includes('before-stop'));
    turn.permits = [
      ...(phase.command
        ? [{ on: receivingHosts(step, run.context)[0] ?? null, command: phase.command }]
        : []),
      ...(phase.alongside ?? []),
      ...confirmed
        .slice(1)
        .flatMap((one) => (one.action.kind === 'command' ? stepHosts(one) : []))
        .map((on) => ({ on, command: null })),
    ].map(({ on, command }) => ({ on: on && addressOf(on), command }));
    change.send({ kind: 'confirmed', confirmationId: phase.confirmationId, typed, group, rest });
  };

  return {
    screen,
    confirm,
    /** Answers the question that is asked ahead of its step. */
    confirmEarly: (): void => {
      const run = askedRun(screen().run);
      const [step, phase] = [currentStep(run), run.phases[run.at]];
      if (!step || phase?.phase !== 'ready') return;
      log.count('people', 'answered early');
      confirm(step, phase);
    },
    /** The step and its phase, or how the change has ended. */
    place: () => place,
    /** How long the change has been at that place. */
    waited: () => process.now() - since,
    accept: (warning: CheckRecord): void => {
      const { check, because } = warning;
      for (const id of acceptedWith(warning)) accepted.add(id);
      history.accepted.add(check);
      // Whoever accepts that a founder is missing has gone on without it.
      for (const cause of causesOf(warning))
        if (cause.endsWith(' is missing')) history.skipped.add(addressOf(cause.split(' ')[0] ?? ''));
      noteAnswer(
        'a',
        partsOfResult(warning).flatMap((part) =>
          [part.because, ...(part.details ?? [])].map((one) => render(one)),
        ),
        check,
      );
      log.say(`${turn.who} accepts: ${textOf(because)}`);
      change.send({ kind: 'acknowledged', check });
    },
    goOnWithout: (hosts: readonly string[]): void => {
      log.count('people', 'went on without a host');
      log.say(`${turn.who} goes on without ${hosts.join(' ')}`);
      for (const host of hosts) history.skipped.add(addressOf(host));
      turn.hasGoneOn = true;
      turn.permits = [];
      change.send({ kind: 'go-on-without', hosts });
    },
    waive: (applications: readonly AwaitedApplication[]): void => {
      log.count('people', 'went on without an application');
      log.say(`${turn.who} goes on without ${applications.map(({ name }) => name).join(' ')}`);
      noteAnswer(
        's',
        applications.map(({ name, host }) => `${name} on ${host}`),
      );
      for (const { host } of applications) history.waivedReplicas.add(addressOf(host));
      turn.permits = [];
      change.send({ kind: 'waive', applications });
    },
    /** Calls `act` a few times a second, and resolves when the change has ended. */
    untilEnded: async (act: () => void): Promise<void> => {
      while (screen().run.ended === null) {
        await process.sleep(100 + 400 * process.random());
        if (history.now() >= (turn.pondersUntil ?? 0)) act();
      }
      await change.ended;
      const isFinished = place === 'finished';
      if (isFinished) history.lastScreens.push(lastScreen);
      log.count(isFinished ? 'changes finished' : 'changes left', isFinished ? turn.change.kind : place);
    },
  };
};
