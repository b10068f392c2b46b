import type { CheckRecord } from '../change/checks/check.ts';
import { withNames } from '../change/describe/titles.ts';
import { openChecks } from '../change/engine/evaluate-step.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ActiveChange, ChangeState, HumanEvent } from '../session/change/model.ts';
import { until } from '../session/emitter.ts';
import { exitCode } from './exit-code.ts';
import { leftChange } from './left-change.ts';
import { print } from './terminal.ts';

type Unattended = {
  /** Peers that the command line names as away. No other warning is accepted. */
  readonly absent: readonly HostAddress[];
  /** The command line that names these. */
  readonly naming: (absent: readonly HostAddress[]) => string;
};

type End = { readonly code: number; readonly lines?: readonly string[] };

/** How long what needs a person may take to pass by itself, in ms. */
const patience = { absent: 2_000, blocked: 10_000, uncertain: 30_000 };

const absentIn = ({ check, level }: CheckRecord): HostAddress | undefined =>
  level === 'warn' ? /^seen:(.*)/.exec(check)?.[1] : undefined;

/** Null: wait. Nothing is overridden, skipped, typed or repeated. */
const nextMove = ({ run, now }: ChangeState, { absent, naming }: Unattended): HumanEvent | End | null => {
  const phase = run.phases[run.at];
  if (run.ended !== null)
    return { code: run.ended.how === 'finished' ? exitCode.done : exitCode.resultUnknown };
  switch (phase?.phase) {
    case 'ready':
      return { kind: 'confirmed', confirmationId: phase.confirmationId };
    case 'failed':
      return { code: exitCode.failed };
    case 'uncertain':
      return now - phase.since > patience.uncertain ? { code: exitCode.resultUnknown } : null;
    case 'blocked': {
      const checks = openChecks(run);
      const named = checks.find((one) => absent.includes(absentIn(one) ?? ''));
      if (named !== undefined) return { kind: 'acknowledged', check: named.check };
      const away = checks.flatMap((one) => absentIn(one) ?? []);
      const isAbsence = away.length === checks.length;
      if (checks.length === 0 || now - phase.since < (isAbsence ? patience.absent : patience.blocked))
        return null;
      const advice = isAbsence
        ? ['If you know that they are away, name them:', `  ${naming([...absent, ...away])}`]
        : ['A person has to decide that: run the same in a terminal.'];
      return {
        code: exitCode.failed,
        lines: [...checks.map(({ because }) => withNames(run, because)), ...advice],
      };
    }
    default:
      return null;
  }
};

/** Runs a change that the command line has confirmed as a whole, and returns the exit code. */
export const runUnattended = async (
  change: ActiveChange,
  given: Unattended,
  stop: Promise<number>,
): Promise<number> => {
  let answered: ChangeState['run'] | null = null;
  const act = (): End | null => {
    const model = change.snapshot();
    const move = nextMove(model, given);
    if (move === null || 'code' in move) return move;
    // An answer that is refused leaves the run as it is. It is given again when there is news.
    if (answered !== model.run) queueMicrotask(() => change.send(move));
    answered = model.run;
    return null;
  };
  const stopped = stop.then((code): End => ({ code }));
  const { code, lines = [] } = await until(change, act, stopped);
  const isSettled = () => {
    const { run } = change.snapshot();
    return run.ended !== null || run.phases[run.at]?.phase !== 'running' || null;
  };
  await until(change, isSettled);
  change.send({ kind: 'pause' });
  await change.ended;
  print(...leftChange({ model: change.snapshot(), isLocking: false }, null).lines, ...lines);
  return code;
};
