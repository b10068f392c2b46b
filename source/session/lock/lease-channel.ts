import type { Clock, Millis } from '../../base/time.ts';
import { type LeaseLine, parseLeaseLine, parseWriteAnswer, type SwapResult } from '../../lock/answers.ts';
import type { ChangingShell } from '../../ports.ts';
import type { Command, Outcome } from '../../remote/command.ts';
import { type Swap, swapRequest } from '../../remote/lock/swap.ts';

/** The open channel to the script that holds our lease on a peer, and writes our record there. */
export type LeaseChannel = {
  beat(number: number): void;
  /** Writes the record. Without an answer within `limit`, or before the channel ends, the result is `maybe`. */
  swap(swap: Swap, limit: Millis): Promise<SwapResult>;
  close(): void;
  readonly ended: Promise<Outcome>;
};

/** Starts a `leaseCommand`. `onLine` gets what it says about the lease. */
export function openLeaseChannel(
  shell: ChangingShell,
  command: Command<'changes'>,
  clock: Clock,
  onLine: (line: LeaseLine) => void,
): LeaseChannel {
  // Each write has its own number, so that a late answer is never taken for that of a later try.
  const unanswered = new Map<number, (result: SwapResult) => void>();
  let writeCount = 0;
  const live = shell.open(command, (raw) => {
    const answer = parseWriteAnswer(raw);
    if (answer !== null) return unanswered.get(answer.number)?.(answer.result);
    const line = parseLeaseLine(raw);
    if (line !== null) onLine(line);
  });
  void live.ended.then(() => {
    for (const settle of unanswered.values()) settle({ kind: 'maybe' });
  });
  return {
    beat: (number) => live.write(`${number}\n`),
    swap: (swap, limit) => {
      const number = ++writeCount;
      const request = swapRequest(number, swap);
      const { promise, resolve } = Promise.withResolvers<SwapResult>();
      const settle = (result: SwapResult) => {
        cancelTimer();
        unanswered.delete(number);
        resolve(result);
      };
      const cancelTimer = clock.after(limit, () => settle({ kind: 'maybe' }));
      unanswered.set(number, settle);
      live.write(request.reveal());
      return promise;
    },
    close: () => live.end(),
    ended: live.ended,
  };
}
