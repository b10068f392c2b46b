import { memoize } from '../base/memoize.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { isDockerDown } from '../host/docker-outage.ts';
import { isReadAsRoot } from '../host/facts/account.ts';
import { type GapReason, type HostGap, NEEDS_ROOT, unsupported } from '../host/facts/fact-gaps.ts';
import { knownValue } from '../host/facts/known.ts';
import { gapsInFacts } from '../host/gaps.ts';
import { type HostFacts, startsAtBoot } from '../host/host-facts.ts';
import { currentHost, currentReading, currentReport, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import type { ClusterView, PeerView } from './cluster-view.ts';
import { describeFilters } from './traffic/describe-filters.ts';
import { isUnitStarting, untestedFilters } from './traffic/path-faults.ts';

// Lists what was not checked in a cluster. A finder that lacks a fact finds nothing, so whoever says that all is well
// must ask this list, too.

/** Something that was not checked on a host. */
export type Gap = HostGap & { readonly host: HostAddress };

/** The state of the lock, as `status --json` names it. */
export type LockSummary = 'free' | 'held' | 'left-behind' | 'unreadable' | 'unknown';

const PENDING: GapReason = { cause: 'pending', because: 'the host was not read yet' };

function whyNotRead({ kind, text, sharedText = text, waitsFor, waitsForSudo }: ConnectionProblem): GapReason {
  if (waitsFor || waitsForSudo) return PENDING;
  if (kind === 'no-shell') return { cause: 'rights', because: "this account can't run commands" };
  if (kind === 'timeout') return { cause: 'timeout', because: 'the reading ran out of time' };
  return { cause: 'failed', because: `the reading failed: ${sharedText}` };
}

/** Marks what a lack of root has hidden, unless the config declares that limit. */
function withRefusals({ peer }: HostState, facts: HostFacts, gaps: readonly HostGap[]): readonly HostGap[] {
  if (peer.sudo === 'never' || isReadAsRoot(facts)) return gaps;
  const because = peer.sudo === 'prompt' ? 'sudo needs a password' : 'sudo refuses this account';
  return gaps.map((gap) => (gap.cause === 'rights' ? { ...gap, because, isRefused: true } : gap));
}

export function readingGaps({ host, state }: Pick<PeerView, 'host' | 'state'>): readonly HostGap[] {
  const reading = currentReading(host);
  if (reading === null) return [{ subject: 'host', ...PENDING }];
  if (state === 'silent') return [{ subject: 'host', cause: 'unreachable', because: 'SSH fails' }];
  if (reading.kind === 'none') return [{ subject: 'host', ...whyNotRead(reading.why) }];
  const report = currentReport(host);
  const { facts } = reading;
  if (!report || !isUnitStarting(facts)) return withRefusals(host, facts, gapsInFacts(facts, report));
  return [
    ...withRefusals(host, facts, gapsInFacts(facts, null)),
    { subject: 'firewall', ...unsupported("weave's unit is still starting") },
  ];
}

/** Whether weave can't run on a host, since Docker is missing or stopped there and no unit would start it. */
function isDormant(facts: HostFacts): boolean {
  const { container, unit } = facts;
  if (container.known || !unit.known) return false;
  const lacksDocker = container.reason === 'no-tool' || (isDockerDown(facts) && isReadAsRoot(facts));
  return lacksDocker && (unit.value.load === 'not-found' || startsAtBoot(unit.value.enabled) === false);
}

/** Returns the gaps in what was read of a host that is no member. It may be switched off, or have no weave yet. */
function outsiderGaps(host: HostState): readonly HostGap[] {
  const { poll } = host;
  if (poll === null) return [];
  if (poll.kind === 'silent' && poll.why.layer === 'ssh') {
    const isShutOut = poll.why.kind === 'auth' || poll.why.kind === 'host-key';
    return isShutOut ? [{ subject: 'host', cause: 'rights', because: 'the login fails' }] : [];
  }
  const reading = currentReading(host);
  if (reading === null) return [{ subject: 'host', ...PENDING }];
  if (reading.kind === 'none') return [{ subject: 'host', ...whyNotRead(reading.why) }];
  const { facts } = reading;
  if (isDormant(facts)) return [];
  const hasNoUnit = knownValue(facts.unit)?.load === 'not-found';
  // Only the paths of the peers are judged.
  return gapsInFacts(facts, null).filter(({ subject }) => !(hasNoUnit && subject === 'config'));
}

/** The part of a view from which its gaps follow. */
export type GapView = Pick<
  ClusterView,
  'peers' | 'outside' | 'elsewhere' | 'traffic' | 'maintenance' | 'identities'
>;

/** Returns what was not checked on the hosts that findings can be about. */
export const listGaps = memoize((view: GapView): readonly Gap[] => [
  ...view.peers.flatMap((peer) => readingGaps(peer).map((gap) => ({ ...gap, host: peer.id }))),
  ...view.outside
    .filter(({ peer }) => !view.elsewhere.has(peer.address))
    .flatMap((host) => outsiderGaps(host).map((gap) => ({ ...gap, host: host.peer.address }))),
  ...untestedFilters(view).map(
    (path): Gap => ({
      host: path.id,
      subject: 'firewall',
      cause: 'untested',
      because: `it ${describeFilters(path, 1)}`,
    }),
  ),
]);

/** Returns why too few peers have shown their lock. */
function whyLockUnknown(view: ClusterView): GapReason {
  const read = view.peers.flatMap(({ host }) => currentHost(host).facts ?? []);
  const unread = view.peers.flatMap(readingGaps).find(({ subject }) => subject === 'host');
  if (!read.every(isReadAsRoot)) return NEEDS_ROOT;
  if (unread) return { cause: unread.cause, because: unread.because };
  if (read.some(({ tools }) => !tools.includes('flock'))) return unsupported('a host has no flock');
  return { cause: 'failed', because: 'too few peers have shown it' };
}

/** Returns the gaps of the hosts, and that of the lock, which belongs to no single host. */
export const gapsWithLock = (view: ClusterView, lock?: LockSummary): readonly HostGap[] =>
  lock === 'unknown' ? [...listGaps(view), { subject: 'lock', ...whyLockUnknown(view) }] : listGaps(view);
