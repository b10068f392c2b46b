import { render } from '../../source/base/text/render.ts';
import { resultKey, runChecks } from '../../source/change/checks/check.ts';
import { stepsSkippedTogether } from '../../source/change/engine/step-groups.ts';
import { optionalReason, receivingHosts, type Step, stepHosts } from '../../source/change/steps/step.ts';
import type { ActiveChange } from '../../source/session/change/model.ts';
import { textOf } from '../support/plans/messages.ts';
import type { Turn } from './invariants/commands.ts';
import type { History } from './invariants/history.ts';
import type { Log } from './log.ts';
import type { Process } from './world/process.ts';

type Parts = {
  readonly turn: Turn;
  readonly process: Process;
  readonly history: History;
  readonly log: Log;
  /** How long the person looks at a step that doesn't move. */
  readonly patience: number;
  /** Whether they skip an optional step that is stuck. */
  readonly skips: boolean;
  /** Returns the address of the host that the console calls so. */
  readonly addressOf: (word: string) => string;
  readonly reboot: (address: string) => void;
};

/**
 * A careless person at a change: accepts every warning, calls any peer dead, retries, skips what is stuck, and presses `y` out of
 * turn. They never override a check. Resolves with what stood in the way, or null if the change is finished.
 */
export const drive = async (
  change: ActiveChange,
  { turn, process, history, log, patience, skips, addressOf, reboot }: Parts,
): Promise<string | null> => {
  const accepted = new Set<string>();
  const retried = new Set<string>();
  let [place, since, obstacle] = ['', 0, 'It was paused.'];
  let { lock } = change.snapshot().run;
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
    if (now === place) return;
    [place, since] = [now, process.now()];
    log.say(`${turn.who} sees ${place}${phase && 'why' in phase ? `: ${textOf(phase.why)}` : ''}`);
    if (run.ended?.how === 'finished') history.finished(turn.change);
    // A yes for later steps ends at the first fault.
    if (['blocked', 'failed', 'uncertain'].includes(phase?.phase ?? '')) turn.permits = [];
    if (run.ended?.how === 'paused') history.paused(turn.change);
    if (run.isGivenUp && turn.givesUp) history.end(turn.change.id);
    if (phase?.phase !== 'running' || !step || !run.context) return;
    const running = steps.filter((_, index) => run.phases[index]?.phase === 'running');
    const preconditions = running.flatMap((one) => one.preconditions);
    turn.objections = runChecks(preconditions, run.context).flatMap(({ level, because }) =>
      level === 'pass' || (level === 'warn' && accepted.has(render(because))) ? [] : render(because),
    );
  };

  const act = () => {
    const { run, steps, step, phase } = screen();
    if (!step || !phase || run.ended) return;
    const typed = step.confirmWord;
    const skip = () => change.send({ kind: 'skip', reason: 'not tonight' });
    const waited = process.now() - since;

    if (phase.phase === 'ready') {
      if (step.action.kind === 'human' && step.id !== 'trial' && step.on !== null) {
        if (process.random() < 0.8) return skip();
        reboot(addressOf(step.on));
      }
      const [group, rest] = [process.random() < 0.8, process.random() < 0.5];
      const isLater = (one: Step) =>
        ((group || rest) && phase.shown.has(one.id)) || (rest && step.group?.isTurn && one.group?.isTurn);
      const confirmed = [step, ...steps.slice(run.at + 1).filter(isLater)];
      if (confirmed.some(({ id }) => ['reset', 'evidence'].includes(id)))
        for (const host of turn.change.wish.leaving ?? []) history.removed.add(host);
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
      return change.send({ kind: 'confirmed', confirmationId: phase.confirmationId, typed, group, rest });
    }
    if (process.random() < 0.1) change.send({ kind: 'confirmed', confirmationId: run.lastNumber, typed });

    const open = 'checks' in phase ? phase.checks.filter(({ level }) => level !== 'pass') : [];
    for (const result of phase.phase === 'blocked' ? open : []) {
      const { check, level, because } = result;
      const known = run.acknowledged.get(`${step.id}/${check}`);
      if (level !== 'warn' || (known && resultKey(known) === resultKey(result))) continue;
      accepted.add(render(because));
      history.accepted.add(check);
      log.say(`${turn.who} accepts: ${textOf(because)}`);
      change.send({ kind: 'acknowledged', check });
    }
    if (screen().phase?.phase !== phase.phase || screen().run.at !== run.at) return;
    if (
      ['failed', 'uncertain'].includes(phase.phase) &&
      waited > 2_000 &&
      !retried.has(place) &&
      run.lock.kind === 'held'
    ) {
      retried.add(place);
      log.count('people', 'retried');
      return change.send({ kind: 'retry' });
    }
    const why = () =>
      `${place}: ${open
        .flatMap(({ because, details = [] }) => [because, ...details])
        .map(textOf)
        .join(' ')}`;
    const isUnderWay = ['checking', 'running', 'verifying'].includes(phase.phase) || run.lock.kind !== 'held';
    if (skips && !isUnderWay && waited > 3_000 && optionalReason(step, run.context) !== null) {
      log.count('people', 'skipped');
      for (const one of stepsSkippedTogether(run, step)) history.skipped.add(one.on && addressOf(one.on));
      log.say(`${turn.who} skips ${why()}`);
      return skip();
    }
    if (waited < patience + (isUnderWay ? step.wait.stableFor + 15_000 : 0)) return;
    obstacle = why();
    change.send({ kind: 'pause' });
  };

  change.subscribe(watch);
  watch();
  while (screen().run.ended === null) {
    await process.sleep(100 + 400 * process.random());
    act();
  }
  await change.ended;
  log.count(
    place === 'finished' ? 'changes finished' : 'changes left',
    place === 'finished' ? turn.change.kind : place,
  );
  return place === 'finished' ? null : obstacle;
};
