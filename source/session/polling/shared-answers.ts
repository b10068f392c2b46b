import type { Clock, Millis } from '../../base/time.ts';
import type { FactsReading, HostState, PollResult } from '../../host/host-state.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { readHostCommand } from '../../remote/read-host.ts';

// A command may ask the hosts several times before its console opens: for the list of peers, and for the host that a
// name stands for. Each later poller begins with those answers. A plan and a change still read every host.

/** A poll and a reading of a host that began together. */
export type FirstAnswers = { readonly poll: PollResult; readonly reading: FactsReading };

/** The age beyond which a host is asked again. A session keeps its own readings for longer. */
const MAX_AGE: Millis = 10_000;

/** Returns a key that is equal if the same account on the same host gets the same questions. */
const keyOf = (peer: HostConfig): string =>
  JSON.stringify([
    peer.user,
    peer.host,
    peer.port,
    peer.jump,
    peer.statusAddress,
    readHostCommand(peer).args,
  ]);

/** Returns the answers of a host if they are whole. A connection must learn by itself that its host is slow. */
function wholeAnswers({ poll, reading }: HostState): FirstAnswers | undefined {
  if (poll === null || reading?.kind !== 'facts' || reading.facts.timedOut || reading.slowness)
    return undefined;
  const isPortClosed = poll.kind === 'silent' && poll.why.layer === 'weave' && poll.why.kind === 'refused';
  return poll.kind === 'report' || isPortClosed ? { poll, reading } : undefined;
}

/** Creates the store of one command's answers. All its pollers must use `salt`, or their digests would differ. */
export function createSharedAnswers(clock: Clock, salt: string) {
  const answersByKey = new Map<string, FirstAnswers | undefined>();
  return {
    salt,
    remember: (hosts: readonly HostState[]): void => {
      for (const host of hosts) answersByKey.set(keyOf(host.peer), wholeAnswers(host));
    },
    recall: (peer: HostConfig): FirstAnswers | undefined => {
      const answers = answersByKey.get(keyOf(peer));
      return answers && clock.now() - answers.poll.at <= MAX_AGE ? answers : undefined;
    },
  };
}

/** The answers that the pollers of one command share. */
export type SharedAnswers = ReturnType<typeof createSharedAnswers>;
