import { listHosts, listNames } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { selfConnectionAddresses } from '../../../cluster/identity/address-index.ts';
import { findUnreachableOwners, type HostReport } from '../../../cluster/ipam/owners.ts';
import { hostPart } from '../../../host/address.ts';
import type { AddressChange, HostAddress } from '../../../host/inventory.ts';
import {
  areLinked,
  isLive,
  type PeerName,
  type PeerRef,
  type PeerReport,
} from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, checkFactory, checkOn, mandatory } from '../check.ts';
import { acceptedAbsentPeers, hostPeerList, lookUpHost } from '../host-lookup.ts';
import { hostsReachable } from '../hosts.ts';
import {
  answeringPeerReports,
  checkAvailableReports,
  noAnswerIssue,
  peerCheck,
  peerLabel,
} from '../reports.ts';
import { type CheckIssue, inconclusive, warn, warnUnless } from '../result.ts';

// Checks for `move`, which tells the cluster that a peer's IP address has changed. The new address must replace the old
// one in PEERS and in the "targets" that each running weave dials.

/** A peer whose IP address has changed from `from` to `to`. */
export type MovedPeer = AddressChange & {
  /** The address by which the config knows the host. */
  readonly host: HostAddress;
  /** The peer name that it had before the move, if that is known. */
  readonly name: PeerName | null;
  readonly others: readonly HostAddress[];
};

/** Returns the peers with which these reports show a link at an IP address. */
const peersLinkedAt = (reports: readonly HostReport[], address: string): readonly PeerRef[] =>
  reports.flatMap(({ report }) =>
    report.connections.flatMap((connection) =>
      isLive(connection) && connection.peer && hostPart(connection.address) === address
        ? connection.peer
        : [],
    ),
  );

/** Returns the random id that a peer got at its start. It tells a peer from a clone with the same name. */
const peerUid = ({ peers }: PeerReport, name: PeerName) => peers.find((peer) => peer.name === name)?.uid;

/** Creates a check of the moved peer's report. It fails first if the host can't be reached, or weave is silent. */
const movedPeerCheck = checkFactory<HostAddress, PeerReport>(
  (context, id, run) => {
    const { report } = lookUpHost(context, id);
    const reached = hostsReachable([id]).run(context);
    if (reached.level !== 'pass') return reached;
    return report === null ? noAnswerIssue(context, id) : run(report);
  },
  // The hosts to read before the check runs.
  (id) => [id],
);

/**
 * Warns that the old address may have been another peer's, for a moved peer whose former name is not known.
 * Returns null if that peer has reached itself at the old address, which proves whose it was.
 */
const unknownNameIssue = (
  context: CheckContext,
  { host, from }: MovedPeer,
  movedReport: PeerReport,
  reports: readonly HostReport[],
): CheckIssue => {
  const { state } = lookUpHost(context, host);
  if (state && selfConnectionAddresses(state).map(hostPart).includes(from)) return null;
  const unreachableOwners = findUnreachableOwners(reports).filter(({ size }) => size > 0);
  if (unreachableOwners.length === 0)
    return warnUnless(
      `it was ${peerLabel(movedReport)}`,
      `No peer remembers who had the old address ${from}.`,
    );
  return warnUnless(
    `it was that of ${peerLabel(movedReport)}`,
    `The old address ${from} may belong to ${listNames(unreachableOwners.map(peerLabel))}, which can't be reached.`,
  );
};

/**
 * Checks that the weave at the new address is the peer that has moved, and the very one that the others are
 * linked with.
 */
export const isSamePeer = (moved: MovedPeer): Check => {
  const { host, from, to, name, others } = moved;
  const subject = `The host at the new address ${to}`;
  return mandatory(
    movedPeerCheck(host, 'same-peer', 'The same peer answers at the new address', (movedReport, context) => {
      if (name !== null && movedReport.name !== name)
        return `${subject} is ${peerLabel(movedReport)} (${movedReport.name}), and not the peer that has moved (${name}). Check the address.`;
      if (others.length === 0) return null;
      return checkAvailableReports(context, others, (reports) => {
        const isLinkedWithCluster = reports.some(
          ({ report }) =>
            areLinked(movedReport, report) &&
            peerUid(report, movedReport.name) === peerUid(movedReport, movedReport.name),
        );
        if (!isLinkedWithCluster) {
          const advice = 'Check the address. A host that has just moved needs a minute.';
          return `${subject} is ${peerLabel(movedReport)}, with which no peer is linked. ${advice}`;
        }
        const other = peersLinkedAt(reports, from).find((peer) => peer.name !== movedReport.name);
        if (other)
          return `The old address ${from} belongs to ${peerLabel(other)}, which is linked from there.`;
        return name === null ? unknownNameIssue(context, moved, movedReport, reports) : null;
      });
    }),
  );
};

/**
 * Checks that the new address leads to the peer. If SSH uses another address, only the links of the others
 * show that.
 */
export const hasNewAddress = ({ host, to, others }: MovedPeer): Check =>
  movedPeerCheck(host, 'new-address', 'The peer has the new address', (movedReport, context) => {
    const sshAddress = lookUpHost(context, host).state?.peer.host;
    if (sshAddress === to) return null;
    const linked = peersLinkedAt(answeringPeerReports(context, others), to);
    if (linked.some(({ name }) => name === movedReport.name)) return null;
    return msg`No link of ${hostRef(host)} comes from the new address ${to}. Check the address.`;
  });

/** Returns the connection targets of weave on `on` that have this address, with any port. */
export const targetsAt = (context: CheckContext, on: HostAddress, address: string): readonly string[] =>
  lookUpHost(context, on).report?.targets.filter((target) => hostPart(target) === address) ?? [];

/** Creates a check of one peer that is inconclusive while its weave doesn't answer. */
const answeringPeerCheck = peerCheck(inconclusive);

/** Checks that weave on `on` has the new address among its connection targets. */
export const dialsNewAddress = (on: HostAddress, { to }: AddressChange): Check =>
  answeringPeerCheck(on, `dials-new:${on}`, msg`${hostRef(on)} dials the new address`, (_, context) => {
    if (targetsAt(context, on, to).length > 0) return null;
    return msg`${hostRef(on)} doesn't dial the new address ${to} yet.`;
  });

/** Checks that weave on `on` no longer has the old address among its connection targets. */
export const forgotOldAddress = (on: HostAddress, { from }: AddressChange): Check => {
  const title = msg`${hostRef(on)} no longer dials the old address`;
  return answeringPeerCheck(on, `forgot-old:${on}`, title, (_, context) => {
    if (targetsAt(context, on, from).length === 0) return null;
    return msg`${hostRef(on)} still dials the old address ${from}.`;
  });
};

/** Warns of the peers on which PEERS has, or may have, the old address, except those accepted as away. */
export const warnOfOldAddressLeft = (ids: readonly HostAddress[], { from, to }: AddressChange): Check =>
  checkOn(ids, 'left-to-do', 'No PEERS has the old address', (context) => {
    const isAway = (id: HostAddress) =>
      acceptedAbsentPeers(context).includes(id) && lookUpHost(context, id).facts === null;
    const mayListOldAddress = (id: HostAddress) => {
      const list = hostPeerList(context, id);
      return list === null || list.map(hostPart).includes(from);
    };
    const left = ids.filter((id) => !isAway(id)).filter(mayListOldAddress);
    if (left.length === 0) return null;
    const advice = msg`Later, run again: ${consoleCommand('move', from, to)}`;
    return warn(msg`PEERS on ${listHosts(left)} may still have the old address. ${advice}`);
  });
