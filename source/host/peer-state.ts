import { endSentence } from '../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../base/text/message.ts';
import type { Millis } from '../base/time.ts';
import { ipamPhase, type PeerReport } from '../weave/peer-report.ts';
import { type ConnectionProblem, reasonMayBeAlive } from './connection-problem.ts';
import { hasDataVolume } from './host-facts.ts';
import { currentHost, currentReading, type Host, type HostState } from './host-state.ts';
import type { HostAddress } from './inventory.ts';
import { pendingSettings } from './startup/pending-settings.ts';
import { launchPeers } from './startup/startup.ts';

// Derives the state of a peer from two sources, which are fetched over SSH at different times. A poll asks weave's
// status port for its report. A reading runs the probe.

/** The states of a peer, as `status --json` prints them. `describePeer` has the words for the screen. */
export const peerStates = [
  /** not polled yet */
  'unseen',
  /** SSH doesn't work, so the state of weave is unknown */
  'silent',
  /** SSH works, and weave runs but doesn't answer */
  'hung',
  /** SSH works, and weave doesn't run */
  'stopped',
  /** something answers that isn't weave */
  'garbled',
  /** it is at fault for a missing link, or weave or its address allocation (IPAM) isn't ready */
  'degraded',
  /** the election that divides the addresses among the peers has not begun */
  'idle',
  /** that election waits for enough peers */
  'waiting',
  'ready',
] as const;
/** The state of one peer, such as `stopped` or `ready`. `peerStates` lists them all. */
export type PeerState = (typeof peerStates)[number];

/** Whether Docker reports weave's container as running, paused or restarting; false if its state is not known. */
export const isRunning = ({ container }: Pick<Host, 'container'>): boolean =>
  container !== null && ['running', 'paused', 'restarting'].includes(container.status);

/**
 * Returns a test of whether the probe was tried on a peer's host since the given time, with or without success. A host
 * that SSH can't reach passes, too.
 */
export const wasReadSince =
  (since: Millis) =>
  ({ host: { poll, reading } }: { readonly host: HostState }): boolean =>
    (reading !== null && reading.at >= since) || (poll?.kind === 'silent' && poll.why.layer === 'ssh');

/** Whether the probe was tried on a peer's host at least once, with or without success, or SSH can't reach the host. */
export const wasRead = wasReadSince(Number.NEGATIVE_INFINITY);

/** Whether SSH has reached a host, so that its first reading is worth waiting for. */
export const awaitsFirstReading = (host: HostState): boolean => host.poll !== null && !wasRead({ host });

/**
 * Whether a peer's state is not settled yet: it was never polled, or it seems stopped and its host was not probed yet.
 * A probe that failed before the host came back doesn't count.
 */
export const isBeingChecked = ({
  state,
  host: { reading, since },
}: {
  readonly state: PeerState;
  readonly host: HostState;
}) =>
  state === 'unseen' ||
  (state === 'stopped' && (reading === null || (reading.kind === 'none' && reading.at < (since ?? 0))));

/** Whether the host has a weave unit or container; null if not known. */
export function isInstalled(state: HostState): boolean | null {
  const { container, unit } = currentHost(state);
  if (container && container.status !== 'absent') return true;
  if (unit && unit.load !== 'not-found') return true;
  const areBothKnown = container && unit;
  return areBothKnown ? false : null;
}

/** Whether a host has neither weave's container nor a list of peers. It has no settings that could differ from a peer's. */
export const isNotSetUp = ({ facts, container, report }: Host): boolean =>
  report === null && container?.status === 'absent' && launchPeers(facts)?.length === 0;

/** Whether weave's container and its data are gone from a host, as after `weave reset`. */
export const isReset = ({ facts, container, report }: Host): boolean =>
  report === null && container?.status === 'absent' && hasDataVolume(facts) === false;

/**
 * Whether a failed start has left weave's container behind, which makes the next start fail, too. A router with other
 * settings than the unit's was started by hand.
 */
export const isHalfStarted = ({
  unit,
  container,
  facts,
}: Pick<Host, 'unit' | 'container' | 'facts'>): boolean =>
  unit?.active === 'failed' &&
  ['running', 'created'].includes(container?.status ?? '') &&
  facts !== null &&
  pendingSettings(facts).length === 0;

/** Returns the state of a peer whose latest poll gave no report; null if it gave one. */
export function stateWithoutReport(host: HostState): PeerState | null {
  const { poll } = host;
  if (poll === null) return 'unseen';
  if (poll.kind === 'report') return null;
  if (poll.kind === 'garbled') return 'garbled';
  if (poll.why.layer === 'ssh') return 'silent';
  return runsWithoutAnswering(host) ? 'hung' : 'stopped';
}

/**
 * Returns the state of a peer that gave a report. `isLinked` is false if it is at fault for a missing link.
 * `isWaitTemporary` is true if all containers that wait for an address have only just started, which is no fault.
 */
export function stateFromReport(report: PeerReport, isLinked: boolean, isWaitTemporary = false): PeerState {
  const phase = ipamPhase(report);
  if (phase === 'idle') return 'idle';
  if (phase === 'awaiting-consensus' || phase === 'priming') return 'waiting';
  const allocates = phase === 'ready' || (phase === 'waiting-for-space' && isWaitTemporary);
  return report.ready && allocates && isLinked ? 'ready' : 'degraded';
}

/**
 * Whether weave runs although it doesn't answer. A status port that refuses connections suggests that weave has
 * stopped, and any other failure that it hangs. The reading is better evidence, unless it is too old.
 */
function runsWithoutAnswering(state: HostState): boolean {
  const { poll, reading, lastReport, since } = state;
  const host = currentHost(state);
  const isPortClosed = poll?.kind === 'silent' && poll.why.kind === 'refused';
  const refusedSince = isPortClosed ? (since ?? 0) : 0;
  // A reading from before weave's last report, or before the refusals began, can't show what has happened since.
  const isReadingOutdated = (reading?.at ?? 0) < Math.max(refusedSince, lastReport?.at ?? 0);
  // The evidence, best first: the state of the container, that of the unit, and whether the port refuses.
  const mayHaveStoppedSinceReading = isReadingOutdated && isPortClosed;
  if (host.container && !mayHaveStoppedSinceReading) return isRunning(host);
  if (host.unit?.load === 'loaded' && !isReadingOutdated)
    return host.unit.active === 'active' && !isPortClosed;
  return !isPortClosed;
}

/** Whether weave runs on this host, by its report or its container. */
export const runsWeave = (host: HostState): boolean =>
  host.poll?.kind === 'report' || isRunning(currentHost(host));

/**
 * Whether weave is alive on a host. `unread`: the host was not read yet.
 * `dead` only means that nothing shows life: a host that is cut off looks the same.
 */
export type Liveness =
  | { readonly state: 'unknown'; readonly why: Message }
  | { readonly state: 'alive' | 'unread' | 'dead' };

/**
 * Decides whether weave on a host is alive or dead.
 * `problem` is why the host can't be read, and `isSeen` is whether any other peer sees it.
 */
export const assessLiveness = (
  host: Host & { readonly problem: ConnectionProblem | null },
  isSeen = false,
): Liveness => {
  const { id, report, problem, facts, unit, container } = host;
  if (report !== null || isSeen) return { state: 'alive' };
  if (problem !== null) {
    const doubt = reasonMayBeAlive(problem);
    if (doubt === null) return { state: 'dead' };
    return {
      state: 'unknown',
      why: msg`${hostRef(id)} ${doubt}, so it may live: ${endSentence(problem.text)}`,
    };
  }
  if (facts === null) return { state: 'unread' };
  if (isRunning(host) || ['active', 'activating', 'reloading'].includes(unit?.active ?? ''))
    return { state: 'alive' };
  return container && unit
    ? { state: 'dead' }
    : { state: 'unknown', why: msg`Whether weave runs on ${hostRef(id)} is not known.` };
};

/** Decides whether a peer is alive or dead from its latest poll and reading, and from the peers that see it. */
export const polledLiveness = (host: HostState, seenBy: readonly HostAddress[]): Liveness => {
  const reading = currentReading(host);
  const problem = reading?.kind === 'none' ? reading.why : null;
  return assessLiveness({ ...currentHost({ ...host, reading }), problem }, seenBy.length > 0);
};
