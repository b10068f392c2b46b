import { clean } from '../../../base/text/clean.ts';
import { hostsWithVerb, listHosts, listNames } from '../../../base/text/formatting.ts';
import {
  allHostRefs,
  consoleCommand,
  hostRef,
  joinMessages,
  type Message,
  messageKey,
  msg,
  uniqueMessages,
} from '../../../base/text/message.ts';
import type { Millis } from '../../../base/time.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { type HostReport, reportsSeeingPeer } from '../../../cluster/ipam/owners.ts';
import { detectPartition } from '../../../cluster/partitions.ts';
import { findWeavePort, udpPorts } from '../../../cluster/weave-port.ts';
import { weaveEndpoint } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { isReset } from '../../../host/peer-state.ts';
import {
  areLinked,
  type Connection,
  type ConnectionFault,
  hasFault,
  isLinked,
  OWN_FAULTS,
  type PeerReport,
} from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, checkOn, mandatoryCheck } from '../check.ts';
import {
  isAddressOfHost,
  lookUpHost,
  mayOwnAddresses,
  presentPeers,
  removedPeerName,
  whyNotRead,
} from '../host-lookup.ts';
import { adviceOrExpulsion, describeMove, startFirst } from '../membership/absent-peer.ts';
import { unlessOnlyPeer } from '../membership/peers.ts';
import { mergeIssues } from '../merge-results.ts';
import {
  answeringPeerReports,
  checkAllReports,
  checkAvailableReports,
  noAnswerIssue,
  peerCheck,
  reportsCheck,
} from '../reports.ts';
import { block, type CheckIssue, inconclusive, unreadResult, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { areIndirect } from './partial-mesh.ts';

// Checks of the connections between peers. Two peers are "linked" if they have a direct connection. A peer also "sees"
// those that it reaches through others. Its "targets" are the addresses that it keeps dialling.

/** Says why these peers don't see each other. The network is blamed only if weave gives no reason of its own. */
const partitionAdvice = (reports: readonly HostReport[], view: ClusterView): Message => {
  const anyHas = (fault: ConnectionFault) => reports.some(({ report }) => hasFault(report, fault));
  const isEncryptionMixed = new Set(reports.flatMap(({ report }) => report.encryption ?? [])).size > 1;
  if (anyHas('password') || isEncryptionMixed)
    return 'They run with different passwords. By hand, give all the same WEAVE_PASSWORD, and restart weave where it differs.';
  const isRemovedPeerBackWithOldData = view.returned.some(({ data }) => data === 'stale');
  if (isRemovedPeerBackWithOldData || anyHas('seeded-apart') || anyHas('ring-conflict'))
    return 'They disagree on who owns which addresses.';
  const refusals: readonly ConnectionFault[] = [...OWN_FAULTS, 'range-mismatch', 'version', 'clock'];
  const refusal = view.faults.find(({ fault, to }) => to !== null && refusals.includes(fault));
  if (refusal) return msg`Weave on ${hostRef(refusal.from)} says: “${clean(refusal.info, 120)}”.`;
  return 'Fix the network between them.';
};

/** Checks that the peers that answer all see each other, directly or through other peers. */
export const noPartition = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, symptomId('no-partition'), 'All peers see each other', (reports, { view }) => {
    const { state, parts } = detectPartition(reports);
    if (state === 'whole') return null;
    const sides = joinMessages(parts.map(listHosts), ' | ');
    const because = msg`The cluster is partitioned: ${sides}. ${partitionAdvice(reports, view)}`;
    return { ...block(because), key: messageKey(sides) };
  });

/** Returns the pairs of peers that should be linked and are not, as `h1–h2`, once for each side that says so. */
function missingLinks(context: CheckContext, reports: readonly HostReport[]): readonly Message[] {
  const missing: Message[] = [];
  for (const peer of reports) {
    for (const other of reports) {
      if (other === peer || isLinked(peer.report, other.report.name)) continue;
      const shouldBeLinked = !areIndirect(context, peer.id, other.id);
      if (shouldBeLinked) missing.push(allHostRefs([peer.id, other.id].sort(), '–'));
    }
  }
  return missing;
}

/**
 * Checks that every pair of answering peers has a direct link, except peers accepted as absent. A missing link is a
 * warning, unless `level` is another result, such as `block`.
 */
export const fullMesh = (ids: readonly HostAddress[], level = warn): Check =>
  check(symptomId('full-mesh'), 'Every pair of peers is linked', (context) =>
    checkAvailableReports(context, presentPeers(context, ids), (reports) => {
      const missing = missingLinks(context, reports);
      if (missing.length === 0) return null;
      return level(
        msg`No direct link: ${listNames(uniqueMessages(missing))}. Traffic goes through another peer, or is lost. After a restart, a link can take more than a minute.`,
      );
    }),
  );

/** Checks that no other peer sees the host any more. */
export const goneFromMesh = (id: HostAddress, others: readonly HostAddress[], checkId = 'gone'): Check =>
  check(checkId, msg`No other peer sees ${hostRef(id)}`, (context) =>
    checkAllReports(context, others, (reports) => {
      const name = removedPeerName(context, id);
      const isLinkedByAddress = ({ report }: HostReport) =>
        report.connections.some(
          ({ state, address }) => state === 'established' && isAddressOfHost(context, address, id),
        );
      const seeing = name === null ? reports.filter(isLinkedByAddress) : reportsSeeingPeer(reports, name);
      if (seeing.length === 0) return null;
      return msg`${hostsWithVerb(seeing, 'still sees', 'still see')} ${hostRef(id)}.`;
    }),
  );

/** Checks that no other peer sees a stopped peer any more. It passes if no other peer is present. */
export const stoppedPeerGoneFromMesh = (id: HostAddress, others: readonly HostAddress[]): Check =>
  unlessOnlyPeer(others, goneFromMesh(id, others, 'out-of-sight'));

/** A link waits for its first UDP heartbeat for a second or two. */
const HEARTBEAT_TIME: Millis = 5_000;

/** Whether a peer has run for a while, and one end of a link with one of the `others` still waits for UDP. */
function lacksUdp(context: CheckContext, own: HostReport, others: readonly HostReport[]): boolean {
  const { state } = lookUpHost(context, own.id);
  if (!state?.poll || state.poll.at - (state.since ?? 0) < HEARTBEAT_TIME) return false;
  const waits = (from: PeerReport, to: PeerReport) =>
    from.connections.some(({ state, peer }) => state === 'pending' && peer?.name === to.name);
  return others.some(({ report }) => waits(own.report, report) || waits(report, own.report));
}

/** Checks that the host is linked in both directions with every other peer that is present. */
export const linkedWithAllPeers = (id: HostAddress, others: readonly HostAddress[]): Check => {
  const title = msg`${hostRef(id)} and the other peers are linked both ways`;
  return peerCheck(/* ifSilent */ block)(id, 'joined', title, (report, context) =>
    checkAllReports(context, others, (reports) => {
      const unlinked = reports.filter(
        (other) => !areLinked(report, other.report) && !areIndirect(context, id, other.id),
      );
      if (unlinked.length === 0) return null;
      const notYet = msg`${hostRef(id)} is not linked with ${listHosts(unlinked)} yet.`;
      if (!lacksUdp(context, { id, report }, unlinked)) return notYet;
      const ports = udpPorts(findWeavePort(context.view, id, ...others));
      const because = msg`${notYet} TCP connects, but no UDP arrives. Check that the firewalls pass ${ports} both ways.`;
      return { ...block(because), isUnusual: true };
    }),
  );
};

/** Returns an issue if a host that is reset may still own addresses, which it can no longer hand over. */
function lostHandoverIssue(context: CheckContext, id: HostAddress): CheckIssue {
  if (context.view.awaitsRecords) return unreadResult("Weave's logs on the other peers were not read yet.");
  if (!mayOwnAddresses(context, id)) return null;
  const removal = consoleCommand('remove-dead', hostRef(id));
  return msg`Weave on ${hostRef(id)} is reset, but the other peers don't have its addresses. To get them back: ${removal}.`;
}

/**
 * Checks that weave runs and answers on a host that is to be removed, so that it can hand its addresses over, unless it
 * has done so. `weave reset` refuses on a stopped peer, and loses the addresses of a dead one.
 */
export const runsForHandover = (id: HostAddress): Check =>
  checkOn([id], symptomId('runs'), msg`Weave runs on ${hostRef(id)}`, (context) => {
    const { problem, lastFacts } = lookUpHost(context, id);
    if (problem !== null) {
      const error = msg`${hostRef(id)} can't be reached: ${whyNotRead(lookUpHost(context, id))}`;
      const ifDead = msg`${error} If the host is dead for good: ${consoleCommand('remove-dead', hostRef(id))}.`;
      const ifSeen = adviceOrExpulsion(context, id);
      // Apart from the advice, which names other hosts, the error counts as the same reason as that of other checks.
      const away = (because: Message) => ({ ...block(because), key: 'absent' });
      return describeMove(context, id) ?? (ifSeen ? mergeIssues([away(error), ifSeen]) : away(ifDead));
    }
    if (isReset(lookUpHost(context, id))) return lostHandoverIssue(context, id);
    const container = lastFacts?.container;
    if (container?.known && container.value.status !== 'running')
      return startFirst(
        context,
        id,
        msg`Weave is stopped on ${hostRef(id)}, and can't hand its addresses over.`,
      );
    return noAnswerIssue(context, id, block, ' Fix or restart it first (systemctl restart).');
  });

/** Checks that the host is linked with a peer that can take over its addresses. Otherwise a reset would lose them. */
export const canHandOverAddresses = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck(
    symptomId('heir'),
    msg`Another peer can take over the addresses of ${hostRef(id)}`,
    (context) => {
      const { report } = lookUpHost(context, id);
      if (isReset(lookUpHost(context, id))) return lostHandoverIssue(context, id);
      if (report === null) return inconclusive(msg`Weave on ${hostRef(id)} doesn't answer now.`);
      if (answeringPeerReports(context, others).some((other) => areLinked(report, other.report))) return null;
      return msg`${hostRef(id)} is linked with no other peer: its addresses would be lost. Fix its links first.`;
    },
  );

/** Checks that the peer `on` has the addresses among its targets, which it connects to automatically. */
export const hasConnectTarget = (on: HostAddress, ...addresses: readonly string[]): Check => {
  const title = msg`${hostRef(on)} connects to ${listHosts(addresses)}`;
  return peerCheck(/* ifSilent */ inconclusive)(on, `target:${on}`, title, ({ targets }) => {
    const missing = addresses.filter((address) => !targets.includes(address));
    if (missing.length === 0) return null;
    return msg`${hostRef(on)} doesn't connect to ${listHosts(missing)} by itself yet.`;
  });
};

/**
 * Checks that the peer `on` has no target for the removed host, and will not connect to it again. `itsTargets` are the
 * targets that may stand for that host.
 */
export const peerForgotten = (on: HostAddress, id: HostAddress, itsTargets: readonly string[]): Check => {
  const title = msg`${hostRef(on)} doesn't connect to ${hostRef(id)}`;
  return peerCheck(/* ifSilent */ inconclusive)(on, `forgotten:${on}`, title, (report, context) => {
    const left = report.targets.filter((target) => itsTargets.includes(target));
    if (left.length > 0) return msg`${hostRef(on)} still connects to ${listHosts(left)}.`;
    const name = removedPeerName(context, id);
    const isEndpointOfRemovedHost = (address: string) =>
      (removalState.read(context.saved).endpoints ?? []).includes(address);
    // `weave forget` ends neither a link, which the final check judges, nor an attempt that is under way, which can take
    // two minutes. Weave makes no further one unless another target leads to the host.
    const isLastAttempt = ({ state, address }: Connection) =>
      state !== 'failed' &&
      !report.targets.some(
        (target) => weaveEndpoint(target) === address || isAddressOfHost(context, target, id),
      );
    const lasting = report.connections.filter((connection) => !isLastAttempt(connection));
    const remainingConnection = lasting.find(
      ({ outbound, address, peer }) => peer?.name === name || (outbound && isEndpointOfRemovedHost(address)),
    );
    if (remainingConnection === undefined) return null;
    const because = msg`${hostRef(on)} still has a connection to ${hostRef(id)} (${remainingConnection.state}).`;
    return { ...block(because), key: 'connection' };
  });
};
