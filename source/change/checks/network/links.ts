import { listNames, namesWithVerb } from '../../../base/text/formatting.ts';
import { reportsSeeingPeer } from '../../../cluster/ipam/owners.ts';
import { detectPartition } from '../../../cluster/link-states.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { areLinked, hasFault, isLinked } from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import { block, type Check, check, inconclusive, mandatoryCheck, readsHosts, warn } from '../check.ts';
import { lookUpHost, presentPeers, removedPeerName, whyNotRead } from '../host-lookup.ts';
import { describeMove, startFirst } from '../membership/absent-peer.ts';
import { unlessOnlyPeer } from '../membership/peers.ts';
import {
  answeringPeerReports,
  checkAllReports,
  checkAvailableReports,
  noAnswerIssue,
  peerCheck,
  reportsCheck,
} from '../reports.ts';

/** Checks that the peers that answer all see each other, directly or through other peers. */
export const noPartition = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, 'no-partition', 'All peers see each other', (reports, { view }) => {
    const { state, parts } = detectPartition(reports);
    if (state === 'whole') return null;
    const isByPassword =
      reports.some(({ report }) => hasFault(report, 'password')) ||
      new Set(reports.flatMap(({ report }) => report.encryption ?? [])).size > 1;
    // Weave itself refuses links between peers that disagree on addresses, over a network that works.
    const isByAddresses =
      view.returned.some(({ isStale }) => isStale) ||
      reports.some(({ report }) => hasFault(report, 'seeded-apart') || hasFault(report, 'ring-conflict'));
    const otherwise = isByAddresses
      ? 'They disagree on who owns which addresses.'
      : 'Fix the network between them.';
    const advice = isByPassword
      ? 'They run with different passwords. By hand, give all the same WEAVE_PASSWORD, and restart weave where it differs.'
      : otherwise;
    return `The cluster is partitioned: ${parts.map(listNames).join(' | ')}. ${advice}`;
  });

/**
 * Checks that every pair of answering peers has a direct link, except peers accepted as absent. A missing link is a
 * warning, unless `level` is another result, such as `block`.
 */
export const fullMesh = (ids: readonly HostAddress[], level = warn): Check =>
  check('full-mesh', 'Every pair of peers is linked', (context) =>
    checkAvailableReports(context, presentPeers(context, ids), (reports) => {
      const missing = reports.flatMap((one) =>
        reports
          .filter((other) => other !== one && !isLinked(one.report, other.report.name))
          .map((other) => [one.id, other.id].sort().join('–')),
      );
      return missing.length === 0
        ? null
        : level(
            `No direct link: ${listNames([...new Set(missing)])}. Traffic goes through another peer, or is lost. After a restart, a link can take more than a minute.`,
          );
    }),
  );

/** Checks that no other peer sees the host any more. `as` is the id of the check. */
export const goneFromMesh = (id: HostAddress, others: readonly HostAddress[], as = 'gone'): Check =>
  check(as, `No other peer sees ${id}`, (context) =>
    checkAllReports(context, others, (reports) => {
      const name = removedPeerName(context, id);
      const seeing =
        name !== null
          ? reportsSeeingPeer(reports, name)
          : reports.filter(({ report }) =>
              report.connections.some(
                ({ state, address }) => state === 'established' && address.startsWith(`${id}:`),
              ),
            );
      return seeing.length === 0 ? null : `${namesWithVerb(seeing, 'still sees', 'still see')} ${id}.`;
    }),
  );

/** Checks that no other peer sees a stopped peer any more. It passes if no other peer is present. */
export const stoppedPeerGoneFromMesh = (id: HostAddress, others: readonly HostAddress[]): Check =>
  unlessOnlyPeer(others, goneFromMesh(id, others, 'out-of-sight'));

/** Checks that the host is linked in both directions with every other peer that is present. */
export const linkedWithAllPeers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  peerCheck(block)(id, 'joined', `${id} and the other peers are linked both ways`, (report, context) =>
    checkAllReports(context, others, (reports) => {
      const open = reports.filter((other) => !areLinked(report, other.report));
      return open.length === 0 ? null : `${id} is not linked with ${listNames(open)} yet.`;
    }),
  );

/**
 * Checks that weave runs and answers on a host that is to be removed, so that it can hand its addresses over. `weave
 * reset` refuses on a stopped peer, and loses the addresses of a dead one.
 */
export const runsForHandover = (id: HostAddress): Check =>
  readsHosts(
    [id],
    check('runs', `Weave runs on ${id}`, (context) => {
      const { problem, lastFacts, name } = lookUpHost(context, id);
      if (problem !== null) {
        const members = context.view.peers.filter((peer) => peer.id !== id).map((peer) => peer.id);
        const seeing = name === null ? [] : reportsSeeingPeer(answeringPeerReports(context, members), name);
        const advice =
          seeing.length === 0
            ? `If the host is dead for good: weave-console remove-dead ${id}.`
            : `${namesWithVerb(seeing, 'still sees', 'still see')} it, so it is alive: fix SSH first.`;
        return (
          describeMove(context, id) ??
          `${id} can't be reached: ${whyNotRead(lookUpHost(context, id))} ${advice}`
        );
      }
      const container = lastFacts?.container;
      return container?.known && container.value.status !== 'running'
        ? startFirst(context, id, `Weave is stopped on ${id}, and can't hand its addresses over.`)
        : noAnswerIssue(context, id, block, ' Fix or restart it first (systemctl restart).');
    }),
  );

/** Checks that the host is linked with a peer that can take over its addresses. Otherwise a reset would lose them. */
export const canHandOverAddresses = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('heir', `Another peer can take over the addresses of ${id}`, (context) => {
    const { report } = lookUpHost(context, id);
    if (report === null) return inconclusive(`Weave on ${id} doesn't answer now.`);
    return answeringPeerReports(context, others).some((other) => areLinked(report, other.report))
      ? null
      : `${id} is linked with no other peer: its addresses would be lost. Fix its links first.`;
  });

/** Checks that the peer `on` has the addresses among its targets, which it connects to automatically. */
export const hasConnectTarget = (on: HostAddress, ...addresses: readonly string[]): Check =>
  peerCheck(inconclusive)(on, `target:${on}`, `${on} connects to ${listNames(addresses)}`, ({ targets }) => {
    const open = addresses.filter((address) => !targets.includes(address));
    return open.length === 0 ? null : `${on} doesn't connect to ${listNames(open)} by itself yet.`;
  });

/**
 * Checks that the peer `on` has neither a target for the removed host nor a connection to it. `strings` are the
 * targets that may stand for that host.
 */
export const peerForgotten = (on: HostAddress, id: HostAddress, strings: readonly string[]): Check =>
  peerCheck(inconclusive)(on, `forgotten:${on}`, `${on} doesn't connect to ${id}`, (report, context) => {
    const left = report.targets.filter((target) => strings.includes(target));
    if (left.length > 0) return `${on} still connects to ${listNames(left)}.`;
    const name = removedPeerName(context, id);
    const row = report.connections.find(
      ({ outbound, address, peer }) =>
        peer?.name === name ||
        (outbound && (removalState.read(context.saved).endpoints ?? []).includes(address)),
    );
    return row === undefined ? null : `${on} still has a connection to ${id} (${row.state}).`;
  });
