import { namesWithVerb } from '../../base/text/formatting.ts';
import { findUnreachableOwners, groupByOwnership, type HostReport } from '../../cluster/ipam/owners.ts';
import { findOldNames } from '../../cluster/members/old-names.ts';
import { isDockerDown, START_DOCKER } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  countOwnedAddresses,
  hasFault,
  type PeerName,
  type PeerRef,
  ringEntries,
} from '../../weave/peer-report.ts';
import type { SavedState } from '../saved-state.ts';
import { hostState } from '../saved-state.ts';
import {
  block,
  type Check,
  type CheckContext,
  type CheckIssue,
  check,
  inconclusive,
  mergeIssues,
  readsHosts,
  warn,
  withCommands,
} from './check.ts';
import {
  acceptedAbsentPeers,
  hostCheck,
  isWeaveStopped,
  lookUpHost,
  removedPeerName,
  weavePeerName,
} from './host-lookup.ts';
import { fullMesh, noPartition } from './links.ts';
import { noPendingAllocations, peerNamesUnique, sameNetworkSettings } from './peers.ts';
import {
  answeringPeerReports,
  checkAllReports,
  checkAvailableReports,
  noAnswerIssue,
  reportsCheck,
} from './reports.ts';

/** Describes the first range on whose owner two peers disagree, as a sentence without a full stop. */
export const describeRingDisagreement = (a: HostReport, b: HostReport): string => {
  const owner = ({ report }: HostReport, token: string) => {
    const entry = ringEntries(report).find((one) => one.token === token);
    return entry === undefined ? 'nobody' : entry.nickname || entry.owner;
  };
  const tokens = [...ringEntries(a.report), ...ringEntries(b.report)].map(({ token }) => token).sort();
  const token = tokens.find((one) => owner(a, one) !== owner(b, one)) ?? tokens[0] ?? '';
  return `${a.id} says ${owner(a, token)} owns ${token}, ${b.id} says ${owner(b, token)}`;
};

type RingOptions = {
  /** Lets the check pass if no addresses are allocated yet. */
  readonly orNone?: boolean;
  /** Compares only the rings, and ignores the errors of connections, which may be old. */
  readonly byTokens?: boolean;
};

/** Checks that all peers agree on who owns which addresses. A difference may only mean that gossip is seconds behind. */
export const sameRing = (
  ids: readonly HostAddress[],
  { orNone = false, byTokens = false }: RingOptions = {},
): Check =>
  reportsCheck(ids, 'same-ring', 'All peers agree on who owns which addresses', (reports) => {
    const refusing = reports.filter(({ report }) => hasFault(report, 'seeded-apart'));
    if (refusing.length > 0 && !byTokens)
      return `${namesWithVerb(refusing, 'meets', 'meet')} a peer of another cluster: there are two. Heal the split first: weave-console heal.`;
    const { sides, without } = groupByOwnership(reports);
    if (sides.length === 0)
      return orNone ? null : 'No addresses are allocated yet: weave prime must finish first.';
    if (without.length > 0)
      return `${namesWithVerb(without, "doesn't", "don't")} know who owns which addresses yet. Wait a few seconds.`;
    const [[one] = [], [other] = []] = sides;
    return one === undefined || other === undefined
      ? null
      : `${describeRingDisagreement(one, other)}. Wait a few seconds; if it stays, see the findings.`;
  });

/**
 * Returns the owners of addresses whose peer names belong to none of the hosts `ids`. The peer name of a host that never
 * answered is unknown, so the result is empty if such hosts could account for all of these owners.
 */
const ownersOutside = (
  context: CheckContext,
  ids: readonly HostAddress[],
  owners: readonly PeerRef[],
): readonly PeerRef[] => {
  const names = ids.map((id) => weavePeerName(context, id));
  const others = owners.filter(({ name }) => !names.includes(name));
  return others.length > names.filter((name) => name === null).length ? others : [];
};

const describeUnreachable = (owners: readonly PeerRef[]): string =>
  `${namesWithVerb(
    owners.map(({ name, nickname }) => nickname || name),
    'owns',
    'own',
  )} addresses and can't be reached`;

/**
 * Checks that every peer that owns addresses is reachable, except those accepted as absent. An unreachable member or an
 * old peer name only warns. An unreachable owner that is not in the config blocks.
 */
export const ownersReachable = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, 'owners-in-sight', 'Every owner of addresses is reachable', (reports, context) => {
    const old = findOldNames(context.view)
      .filter(({ isSure }) => isSure)
      .map(({ name }) => name);
    const absent = acceptedAbsentPeers(context).map((id) => weavePeerName(context, id));
    const lost = findUnreachableOwners(reports).filter(
      ({ name, size }) => size > 0 && !absent.includes(name) && !old.includes(name),
    );
    const others = ownersOutside(context, ids, lost);
    if (others.length > 0)
      return `${describeUnreachable(others)}, and is not in the config here. Bring it back, or add it to the config and use weave-console remove-dead.`;
    return mergeIssues([
      lost.length === 0 ? null : warn(`${describeUnreachable(lost)}.`),
      ...old.map((name) =>
        warn(`An old peer name still owns addresses. To get them back: weave-console remove-dead ${name}.`),
      ),
    ]);
  });

/**
 * Warns of unreachable owners of addresses that are none of these hosts. The peers remember only their names, so `adopt`
 * can't write them into the list.
 */
export const warnOfUnlistedOwners = (ids: readonly HostAddress[]): Check =>
  check('owners-listed', 'Every owner of addresses will be in the list', (context) => {
    const lost = findUnreachableOwners(answeringPeerReports(context, ids)).filter(({ size }) => size > 0);
    const others = ownersOutside(context, ids, lost);
    return others.length === 0
      ? null
      : warn(
          `${describeUnreachable(others)}. The list leaves out such a peer, because its IP address is not known. Run adopt again when it is back.`,
        );
  });

/**
 * Checks that a peer other than `id` owns addresses, so that containers can still get one while `id` is stopped. It
 * passes if there are no other peers, weave is already stopped on `id`, or no addresses are allocated yet.
 */
export const notSoleAddressOwner = (id: HostAddress, others: readonly HostAddress[]): Check =>
  readsHosts(
    [id],
    check('others-own', `${id} is not the only owner of addresses`, (context) => {
      if (others.length === 0 || isWeaveStopped(context, id)) return null;
      const name = weavePeerName(context, id);
      return checkAvailableReports(context, [id, ...others], (reports) => {
        const rings = reports
          .map(({ report }) => ringEntries(report))
          .filter((entries) => entries.length > 0);
        if (rings.length === 0) return null;
        if (name === null)
          return inconclusive(`The peer name of ${id} is not known, so its addresses cannot be counted.`);
        return rings.every((entries) => entries.some(({ owner, size }) => owner !== name && size > 0))
          ? null
          : `${id} owns all addresses: no other peer could hand out any. Start a container on another peer first.`;
      });
    }),
  );

/**
 * Returns the highest number of addresses that any peer says the host owns, or null if none answers. The others are
 * asked because a host that lost its data doesn't know it itself.
 */
export const maxReportedAddressCount = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): number | null => {
  const { report: own, facts } = lookUpHost(context, id);
  const name = own?.name ?? weavePeerName(context, id);
  const sums = answeringPeerReports(context, [id, ...others]).map(({ report }) =>
    ringEntries(report)
      .filter(({ owner, nickname }) =>
        name === null ? nickname !== '' && nickname === facts?.hostname : owner === name,
      )
      .reduce((sum, { size }) => sum + size, 0),
  );
  return sums.length === 0 ? null : Math.max(...sums);
};

/**
 * Returns, as saved state, what can't be read after a stop: the peer's name, its address count, and whether it was
 * stopped.
 */
export const captureBeforeRestart = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): SavedState => {
  const name = weavePeerName(context, id);
  const owned = maxReportedAddressCount(context, id, others) ?? 0;
  return hostState.write(
    {
      wasStopped: isWeaveStopped(context, id) || undefined,
      peerName: name ?? undefined,
      addressCount: owned || undefined,
    },
    id,
  );
};

/**
 * Checks that a host that owns addresses still has its weave data. Without it, it would hand out addresses that are in
 * use.
 */
export const hasWeaveData = (id: HostAddress, others: readonly HostAddress[]): Check =>
  hostCheck(id, 'ring-kept', `${id} keeps its weave data`, (facts, context) => {
    const { volume } = facts.leftovers;
    if (volume) return null;
    if (isDockerDown(facts))
      return withCommands(
        inconclusive(
          `Docker doesn't answer on ${id}, so whether it has its weave data (weavedb) is not known.`,
        ),
        id,
        [START_DOCKER],
      );
    if (volume === null) return inconclusive(`Whether ${id} has its weave data (weavedb) is not known.`);
    const owned = maxReportedAddressCount(context, id, others);
    if (owned === null)
      return inconclusive(`${id} has no weave data (weavedb). Whether it owns addresses is not known.`);
    return owned === 0
      ? null
      : `${id} owns ${owned} addresses and has lost its data (weavedb): it would hand out used ones again. To let it join as a new peer: weave-console replace ${id} ${id}.`;
  });

/** Checks that the peer answers with its saved peer name. Under another name it would not own its addresses. */
export const peerNameUnchanged = (id: HostAddress): Check =>
  check('same-name', `${id} has its old peer name`, (context) => {
    const { report } = lookUpHost(context, id);
    const before = hostState.read(context.saved, id).peerName ?? undefined;
    return report === null || before === undefined || report.name === before
      ? noAnswerIssue(context, id)
      : `${id} came back as ${report.name}, and its addresses belong to ${before}. Start it with --name ${before}.`;
  });

/**
 * Checks that a restarted peer that owned addresses owns some again. With `exactly`, any other number than before, even
 * zero, gives a warning and does not block.
 */
export const addressesRestored = (id: HostAddress, { exactly = false } = {}): Check =>
  check(exactly ? `share:${id}` : 'share-back', `${id} has its addresses`, (context) => {
    const { report } = lookUpHost(context, id);
    if (report === null) return noAnswerIssue(context, id, exactly ? inconclusive : block);
    const before = hostState.read(context.saved, id).addressCount ?? 0;
    const now = countOwnedAddresses(report, report.name);
    if (before === 0 || before === now || (!exactly && now > 0)) return null;
    return (exactly ? warn : block)(`${id} owned ${before} addresses, and owns ${now} now.`);
  });

/** Returns an issue if any report says that some addresses have no owner, or else null. */
export const unownedAddressesIssue = (reports: readonly HostReport[]): CheckIssue => {
  const broken = reports.filter(
    ({ report }) => countOwnedAddresses(report) !== (report.ipam?.rangeSize ?? 0),
  );
  return broken.length === 0
    ? null
    : `${namesWithVerb(broken, 'says', 'say')} that some addresses belong to nobody.`;
};

/** Returns an issue if any report says that the removed peer still owns addresses, or that some have no owner. */
export const incompleteHandoverIssue = (
  reports: readonly HostReport[],
  id: HostAddress,
  name: PeerName | undefined,
  advice = '',
): CheckIssue => {
  const holding = reports.filter(({ report }) => ringEntries(report).some(({ owner }) => owner === name));
  return holding.length > 0
    ? `${namesWithVerb(holding, 'says', 'say')} that ${id} still owns addresses.${advice}`
    : unownedAddressesIssue(reports);
};

/**
 * Checks that the other peers own all addresses of the removed peer. `weave reset` exits with 0 even if it handed none
 * over.
 */
export const addressesHandedOver = (id: HostAddress, others: readonly HostAddress[]): Check =>
  check('handed-over', `The other peers own all addresses of ${id}`, (context) => {
    const name = removedPeerName(context, id);
    if (name === null) return inconclusive(`The peer name of ${id} is not known.`);
    const advice =
      lookUpHost(context, id).report === null
        ? ' Start weave there again (systemctl start): it gets them back. Then repeat this step.'
        : ' Weave there still answers: see its log, then try again.';
    return checkAllReports(context, others, (reports) => incompleteHandoverIssue(reports, id, name, advice));
  });

/**
 * Checks that the peers agree on the ring, wait for no allocation, and are all linked. Changes need and restore this
 * state.
 */
export const clusterSettled = (ids: readonly HostAddress[], ring = sameRing(ids)): readonly Check[] => [
  ring,
  noPendingAllocations(ids),
  noPartition(ids),
  fullMesh(ids),
];

/**
 * Checks that the cluster is settled, with reachable owners, unique names and equal settings, as adding or removing
 * needs.
 */
export const clusterHealthy = (ids: readonly HostAddress[], ring = sameRing(ids)): readonly Check[] => [
  ...clusterSettled(ids, ring),
  ownersReachable(ids),
  peerNamesUnique(ids),
  ...sameNetworkSettings(ids),
];
