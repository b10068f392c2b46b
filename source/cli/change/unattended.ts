import { formatLine, renderLines } from '../../base/text/render.ts';
import type { CheckRecord } from '../../change/checks/result.ts';
import { currentUnresolvedChecks } from '../../change/engine/preconditions.ts';
import { runNames } from '../../change/tasks/titles.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ActiveChange, ChangeState, HumanEvent } from '../../session/change/model.ts';
import { waitUntil } from '../../session/emitter.ts';
import { buildExitSummary } from '../console/exit-summary.ts';
import { print } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';

type UnattendedOptions = {
  /** Peers that the command line names as away. No other warning is accepted. */
  readonly absent: readonly HostAddress[];
  /** Formats the command line that names these peers as away. */
  readonly formatCommand: (absent: readonly HostAddress[]) => string;
};

/** The decision to end the run, with the exit code and the lines to print below the summary. */
type Exit = { readonly code: number; readonly lines?: readonly string[] };

/** How long the run waits for an obstacle to go away by itself before it exits, in ms. */
const graceTimes = {
  /** The only obstacles are peers that don't answer, and were not named as absent. */
  absent: 2_000,
  /** Any other check doesn't pass. */
  blocked: 10_000,
  /** The result of a command is not known. */
  uncertain: 30_000,
};

/** Returns the peer that this check warns of as not answering, if it is such a warning: its id is `seen:PEER`. */
const absentPeer = ({ check, level }: CheckRecord): HostAddress | undefined =>
  level === 'warn' ? /^seen:(.*)/.exec(check)?.[1] : undefined;

/** Accepts a warning about a peer that was named as absent. Other checks get time to pass, and then end the run. */
const moveWhenBlocked = (
  run: ChangeState['run'],
  blockedFor: number,
  { absent, formatCommand }: UnattendedOptions,
): HumanEvent | Exit | null => {
  const checks = currentUnresolvedChecks(run);
  if (checks.length === 0) return null;
  for (const record of checks) {
    const peer = absentPeer(record);
    if (peer !== undefined && absent.includes(peer)) return { kind: 'acknowledged', check: record.check };
  }

  const otherAbsentPeers = checks.map(absentPeer).filter((peer) => peer !== undefined);
  const areAllAbsences = otherAbsentPeers.length === checks.length;
  const graceTime = areAllAbsences ? graceTimes.absent : graceTimes.blocked;
  if (blockedFor < graceTime) return null;

  const advice = areAllAbsences
    ? ['If you know that they are down, name them:', `  ${formatCommand([...absent, ...otherAbsentPeers])}`]
    : ['This needs your decision. Run the same command in a terminal.'];
  const reasons = checks.flatMap(({ because, details = [] }) => [because, ...details]);
  const reasonLines = reasons.flatMap((text) => renderLines(text, runNames(run)).map(formatLine));
  return { code: exitCode.failed, lines: [...reasonLines, ...advice] };
};

/** Decides what to do next: send an event, exit, or wait (null). It never overrides, skips or retries a step. */
const nextMove = ({ run, now }: ChangeState, options: UnattendedOptions): HumanEvent | Exit | null => {
  const phase = run.phases[run.at];
  if (run.ended !== null)
    return { code: run.ended.how === 'finished' ? exitCode.done : exitCode.resultUnknown };
  switch (phase?.phase) {
    case 'ready':
      return { kind: 'confirmed', confirmationId: phase.confirmationId };
    case 'failed':
      return { code: exitCode.failed };
    case 'uncertain':
      return now - phase.since > graceTimes.uncertain ? { code: exitCode.resultUnknown } : null;
    case 'blocked':
      return moveWhenBlocked(run, now - phase.since, options);
    default:
      return null;
  }
};

/**
 * Runs a started change without a person: confirms each step that is ready, and accepts only the warnings about the
 * `absent` peers. Pauses the change if it fails, needs a person, or `stop` resolves. Prints a summary and returns the
 * exit code.
 */
export const runUnattended = async (
  change: ActiveChange,
  options: UnattendedOptions,
  stop: Promise<number>,
): Promise<number> => {
  let lastAnsweredRun: ChangeState['run'] | null = null;
  /** Runs at each update of the change, and answers in place of a person. Returns null until it is time to exit. */
  const answerOrExit = (): Exit | null => {
    const model = change.snapshot();
    const move = nextMove(model, options);
    if (move === null) return null;
    const isExit = 'code' in move;
    if (isExit) return move;
    // A refused event leaves the run unchanged. It is sent again only after the run has changed.
    if (lastAnsweredRun !== model.run) queueMicrotask(() => change.send(move));
    lastAnsweredRun = model.run;
    return null;
  };
  const stopped = stop.then((code): Exit => ({ code }));
  const { code, lines = [] } = await waitUntil(change, answerOrExit, stopped);

  // Let a running command finish before the change is paused.
  const isSettled = () => {
    const { run } = change.snapshot();
    const isCommandRunning = run.ended === null && run.phases[run.at]?.phase === 'running';
    // Null keeps `waitUntil` waiting.
    return isCommandRunning ? null : true;
  };
  await waitUntil(change, isSettled);
  change.send({ kind: 'pause' });
  await change.ended;
  const model = change.snapshot();
  print(
    ...buildExitSummary({ model, isLocking: false }, model.run.context?.view.naming ?? '').lines,
    ...lines,
  );
  return code;
};
