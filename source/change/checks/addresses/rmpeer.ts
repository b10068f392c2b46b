import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { groupByOwnership } from '../../../cluster/ipam/owners.ts';
import { describeAddressConflict } from '../../../cluster/ipam/quorum.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import {
  areLinked,
  hasFault,
  isLinked,
  type PeerName,
  type PeerReport,
  ringEntries,
} from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import {
  type Check,
  type CheckContext,
  check,
  mandatory,
  mandatoryCheck,
  mandatoryCheckOn,
} from '../check.ts';
import { lookUpHost, UNKNOWN_HOST, weavePeerName } from '../host-lookup.ts';
import { noOtherOwnerMissing, noSignOfLife } from '../membership/dead-host.ts';
import { deadPeerNameKnown, nameToRemove } from '../membership/dead-peer-name.ts';
import { noPendingAllocations } from '../membership/peers.ts';
import { notRemovedBefore } from '../membership/tombstones.ts';
import { noPartition } from '../network/links.ts';
import { answeringPeerReports, checkAllReports, checkAvailableReports } from '../reports.ts';
import { inconclusive } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { describeRingDisagreement, incompleteHandoverIssue, sameRing } from './addresses.ts';

// `weave rmpeer` makes the peer that runs it, the "executor", take over the addresses of a dead peer. Ownership is kept
// in the ring, whose entries are ranges with a first address ("token"), a size, an owner and a version. In this file,
// `id` is the dead host, and `others` are the peers that remain.

/** Returns the ranges that a peer owns, sorted, in the form that is saved and compared: `10.38.0.0 131072 v2`. */
export const formatOwnedRanges = (report: PeerReport, name: PeerName): readonly string[] =>
  ringEntries(report)
    .filter(({ owner }) => owner === name)
    .map(({ token, size, version }) => `${token} ${size} v${version}`)
    .sort();

/** Parses a range of `formatOwnedRanges`. */
function parseOwnedRange(text: string) {
  const [token = '', size = '0', version = 'v0'] = text.split(' ');
  return { token, size: Number(size), version: Number(version.slice(1)) };
}

/** Returns how many addresses the dead peer owned, according to the saved state. */
export const savedAddressCount = ({ saved }: Pick<CheckContext, 'saved'>): number => {
  const { ownedRanges = [] } = removalState.read(saved);
  return ownedRanges.map(parseOwnedRange).reduce((sum, { size }) => sum + size, 0);
};

/**
 * Returns the executor; null if no peer qualifies. A choice in the saved state is final. Until one is saved, it is
 * the first answering peer that is linked with another. If only one peer answers, it needs no link.
 */
export const chosenExecutor = (context: CheckContext, others: readonly HostAddress[]): HostAddress | null => {
  const reports = answeringPeerReports(context, others);
  const isLinkedWithAnother = (peer: (typeof reports)[number]) =>
    reports.some((other) => other !== peer && areLinked(peer.report, other.report));
  const candidate = reports.length === 1 ? reports[0] : reports.find(isLinkedWithAnother);
  return removalState.read(context.saved).executor ?? candidate?.id ?? null;
};

/** Checks that the executor answers, is linked, and agrees with the other peers on the ring. */
const executorCanRunRmpeer = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('executor', 'One remaining peer can run rmpeer', (context) => {
    const executor = chosenExecutor(context, others);
    if (executor === null) return inconclusive('No remaining peer answers and is linked with another one.');
    const { report } = lookUpHost(context, executor);
    if (report === null)
      return msg`${hostRef(executor)} must run rmpeer, and no other peer. Wait until it answers.`;
    if (report.name === nameToRemove(context, id))
      return msg`${hostRef(executor)} has the same peer name as ${hostRef(id)}.`;
    const reports = answeringPeerReports(context, others);
    const otherSide = groupByOwnership(reports).sides.find(
      (side) => !side.some((peer) => peer.id === executor),
    );
    const dissenter = otherSide?.[0];
    if (dissenter) {
      const advice = 'Wait a few seconds; if it stays, see the findings.';
      return msg`${describeRingDisagreement({ id: executor, report }, dissenter)}. ${advice}`;
    }
    if (reports.length > 1 && !reports.some((other) => isLinked(report, other.report.name)))
      return msg`${hostRef(executor)} must run rmpeer and is linked with no other peer. Fix its links first.`;
    return null;
  });

/**
 * Checks that all peers agree on the dead peer's ranges, including their versions: a dead peer can't change
 * any of them.
 */
const agreeOnDeadPeerRanges = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck(symptomId('tokens'), msg`All agree on the addresses of ${hostRef(id)}`, (context) =>
    checkAvailableReports(context, others, (reports) => {
      const name = nameToRemove(context, id);
      // `deadPeerNameKnown` reports a missing name.
      if (name === null) return null;
      const refusing = reports.some(({ report }) => hasFault(report, 'ring-conflict'));
      if (refusing || describeAddressConflict(context.view) !== null)
        return 'Two peers may own the same addresses. Fix that first: see the findings.';
      const distinctViews = new Set(reports.map(({ report }) => formatOwnedRanges(report, name).join()));
      if (distinctViews.size === 1) return null;
      return msg`The peers disagree on what ${hostRef(id)} owns. Wait a few seconds; if it stays, see the findings.`;
    }),
  );

/** Checks that the dead peer owns addresses. For a name that owns none, rmpeer does nothing and still exits with 0. */
export const deadPeerOwnsAddresses = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('in-ring', msg`${hostRef(id)} owns addresses`, (context) =>
    checkAvailableReports(context, others, (reports) => {
      const name = nameToRemove(context, id);
      const seeingNoRanges = reports.filter(
        ({ report }) => name === null || formatOwnedRanges(report, name).length === 0,
      );
      if (seeingNoRanges.length === 0) return null;
      return msg`According to ${listHosts(seeingNoRanges)}, ${hostRef(id)} owns no addresses: there is nothing to take over.`;
    }),
  );

/** The rise of a range's version that still counts as the takeover: 100 by rmpeer, and one ordinary update. */
const MAX_VERSION_RISE_BY_TAKEOVER = 101;

/** Checks that the peer that ran rmpeer now owns the dead peer's ranges, or has passed them on since. */
export const addressesTakenOver = (id: HostAddress, others: readonly HostAddress[]): Check =>
  check('taken-over', msg`The other peers own all addresses of ${hostRef(id)}`, (context) => {
    const { peerName: name, ownedRanges: owned = [], executor } = removalState.read(context.saved);
    if (name === undefined) return inconclusive(msg`The peer name of ${hostRef(id)} is not known.`);
    const executorHost = executor ?? UNKNOWN_HOST;
    const executorName = weavePeerName(context, executorHost);
    return checkAllReports(context, others, (reports) => {
      const handoverIssue = incompleteHandoverIssue(reports, id, name ?? undefined);
      if (handoverIssue !== null) return handoverIssue;
      const seeingOtherOwner = reports.filter(({ report }) =>
        owned.some((savedRange) => {
          const { token, version } = parseOwnedRange(savedRange);
          const entry = ringEntries(report).find((entry) => entry.token === token);
          // A range that the executor has passed on has a still higher version, and a reachable (`known`) owner.
          const isPassedOn = entry?.known && entry.version > version + MAX_VERSION_RISE_BY_TAKEOVER;
          return entry?.owner !== executorName && !isPassedOn;
        }),
      );
      if (seeingOtherOwner.length === 0) return null;
      return msg`According to ${listHosts(seeingOtherOwner)}, a peer other than ${hostRef(executorHost)} has taken over the addresses of ${hostRef(id)}.`;
    });
  });

/** Checks that the rmpeer that was sent before has ended and changed nothing, so that a second attempt is safe. */
export const earlierRmpeerDidNothing = (others: readonly HostAddress[]): Check =>
  mandatoryCheckOn(others, 'did-nothing', 'The rmpeer that was sent before did nothing', (context) => {
    const { peerName: name = null, executor, ownedRanges = [] } = removalState.read(context.saved);
    const executorHost = executor ?? UNKNOWN_HOST;
    const { report, facts } = lookUpHost(context, executorHost);
    // `facts.running` tells whether a command of a change still runs on the host.
    if (name === null || report === null || !facts?.running.known)
      return inconclusive(
        msg`rmpeer may have run on ${hostRef(executorHost)}, which can't be checked now. It is not sent again.`,
      );
    if (facts.running.value)
      return msg`An rmpeer that was sent earlier is still running on ${hostRef(executorHost)}.`;
    const savedRanges = [...ownedRanges].sort().join();
    const changed = answeringPeerReports(context, others).filter(
      (peer) => formatOwnedRanges(peer.report, name).join() !== savedRanges,
    );
    if (changed.length === 0) return null;
    return msg`rmpeer was sent before, and changed something by ${listHosts(changed)}. It is not sent again.`;
  });

/** Checks that rmpeer can be sent safely. `id` is a host or an old peer name, and `run` is the id of this change. */
export const safeToRunRmpeer = (
  id: HostAddress,
  others: readonly HostAddress[],
  run: string,
): readonly Check[] => [
  deadPeerNameKnown(id, others),
  ...noSignOfLife(id, others),
  noOtherOwnerMissing(id, others),
  mandatory(noPartition(others)),
  mandatory(sameRing(others)),
  agreeOnDeadPeerRanges(id, others),
  executorCanRunRmpeer(id, others),
  notRemovedBefore(id, others, run),
  noPendingAllocations(others),
];
