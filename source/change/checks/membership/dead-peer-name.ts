import { hostRef, msg } from '../../../base/text/message.ts';
import { findUnreachableOwners, type HostReport } from '../../../cluster/ipam/owners.ts';
import { findOldNames } from '../../../cluster/members/old-names.ts';
import { isIpv4 } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { isPeerName } from '../../../remote/weave.ts';
import { type PeerName, type PeerRef, ringEntries } from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import {
  type Check,
  type CheckContext,
  type CheckIssue,
  inconclusive,
  mandatoryCheck,
  mandatoryCheckOn,
  warn,
} from '../check.ts';
import { lookUpHost, weavePeerName } from '../host-lookup.ts';
import { answeringPeerReports, checkAvailableReports } from '../reports.ts';

// `weave rmpeer` takes a peer name, such as `82:93:65:46:db:ca`, and a dead host can't be asked for its own. This file
// works it out from the remaining peers (`others`). Their ring, the table of who owns which addresses, has each owner's
// peer name and nickname (by default its host name). `id` is the dead host's address, or already a peer name.

/**
 * The result of looking for a dead host's peer name. `none` means that the host owns no addresses. `sure` is false if
 * the name is a guess: that of the only unreachable owner.
 */
type DeadPeerName =
  | { readonly kind: 'known'; readonly ref: PeerRef; readonly sure: boolean }
  | { readonly kind: 'none' }
  | { readonly kind: 'unknown'; readonly candidates: readonly PeerRef[] };

/** Returns the unreachable owners of addresses whose peer name is not known to belong to `id` or one of `others`. */
export const findUnidentifiedOwners = (
  context: CheckContext,
  others: readonly HostAddress[],
  id: HostAddress,
): readonly PeerRef[] => {
  const memberNames = [...others, id].map((host) => weavePeerName(context, host));
  return findUnreachableOwners(answeringPeerReports(context, others)).filter(
    ({ name }) => !memberNames.includes(name),
  );
};

/** Returns a host name without its domain, such as `h5` for `h5.example.org`. An IPv4 address stays as it is. */
const withoutDomain = (address: string): string =>
  isIpv4(address) ? address : address.replace(/[.:].*$/, '');

/** Looks for a host that never answered among the unidentified owners of addresses: by nickname, or by elimination. */
function findAmongUnidentifiedOwners(
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): DeadPeerName {
  const candidates = findUnidentifiedOwners(context, others, id);
  const sshHost = lookUpHost(context, id).state?.peer.host ?? '';
  const hostnames = [id, sshHost].map(withoutDomain);
  const [match, ...furtherMatches] = candidates.filter(({ nickname }) => hostnames.includes(nickname));
  if (match !== undefined && furtherMatches.length === 0) return { kind: 'known', ref: match, sure: true };

  if (candidates.length > 1) return { kind: 'unknown', candidates };
  // An unreachable owner might also be another member whose peer name is not known.
  if (others.some((other) => weavePeerName(context, other) === null)) return { kind: 'unknown', candidates };
  const [onlyCandidate] = candidates;
  if (onlyCandidate === undefined) return { kind: 'none' };
  return { kind: 'known', ref: onlyCandidate, sure: false };
}

/**
 * Finds the peer name of a dead host, from the saved state or from earlier reports. If the host never answered this
 * console, it takes the unreachable owner of addresses that has its host name, or else the only unreachable owner.
 */
export const findDeadPeerName = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): DeadPeerName => {
  const { peerName: savedName, nickname: savedNickname } = removalState.read(context.saved);
  // Null was saved for a host that owns no addresses. Undefined means that nothing is saved yet.
  if (savedName === null) return { kind: 'none' };
  if (savedName !== undefined)
    return { kind: 'known', ref: { name: savedName, nickname: savedNickname ?? '' }, sure: true };

  const { nickname: reportedNickname } = lookUpHost(context, id);
  const name = isPeerName(id) ? id : weavePeerName(context, id);
  if (name !== null) {
    const entries = answeringPeerReports(context, others).flatMap(({ report }) => ringEntries(report));
    const inRing = entries.find((entry) => entry.owner === name && entry.nickname);
    const nickname = reportedNickname || inRing?.nickname || '';
    return { kind: 'known', ref: { name, nickname }, sure: true };
  }

  return findAmongUnidentifiedOwners(context, id, others);
};

/** Returns the peer name to pass to rmpeer. Returns null if it is unknown, or if no owner of addresses is missing. */
export const nameToRemove = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): PeerName | null => {
  const found = findDeadPeerName(context, id, others);
  return found.kind === 'known' ? found.ref.name : null;
};

/** Formats a peer name with its nickname: `82:93:65:46:db:ca (h5)`. */
export const formatPeerRef = ({ name, nickname }: PeerRef): string =>
  nickname === '' ? name : `${name} (${nickname})`;

function unknownNameIssue(id: HostAddress, candidates: readonly PeerRef[]): CheckIssue {
  const which = candidates.map(formatPeerRef).join(', ');
  const choices = which === '' ? '' : `: one of ${which}`;
  return inconclusive(
    msg`Which peer name ${hostRef(id)} has is not known${choices}. Bring back the other missing peers first.`,
  );
}

/** Returns why rmpeer would refuse this peer's name, or take it for another peer; null if it would do neither. */
function whyRmpeerCannotUse(ref: PeerRef, reports: readonly HostReport[]): string | null {
  if (!isPeerName(ref.name)) return `rmpeer can't take the peer name ${JSON.stringify(ref.name)}.`;
  // Search every peer that a report names: the reporting peer itself, its peers, and the owners in its ring.
  const namesake = reports
    .flatMap(({ report }) => [
      report,
      ...report.peers,
      ...ringEntries(report).map(({ owner, nickname }) => ({ name: owner, nickname })),
    ])
    .find(({ name, nickname }) => nickname === ref.name && name !== ref.name);
  if (!namesake) return null;
  const advice = 'Give it another --nickname first.';
  return `Peer ${namesake.name} has the nickname ${ref.name}, so rmpeer would hit it instead. ${advice}`;
}

/**
 * Checks that the dead host's peer name is known, because a wrong name may belong to a living peer. Also checks that
 * no other peer has that name as its nickname, because rmpeer looks for nicknames first.
 */
export const deadPeerNameKnown = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('name', msg`The peer name of ${hostRef(id)} is known`, (context) =>
    checkAvailableReports(context, others, (reports) => {
      const found = findDeadPeerName(context, id, others);
      if (found.kind === 'none')
        return warn(msg`${hostRef(id)} owns no addresses, so rmpeer is not needed. Only PEERS is updated.`);
      if (found.kind === 'unknown') return unknownNameIssue(id, found.candidates);
      const { ref, sure } = found;
      const refusal = whyRmpeerCannotUse(ref, reports);
      if (refusal !== null) return refusal;
      if (sure) return null;
      const advice = 'Accept if no other host of this cluster is off.';
      return warn(
        msg`${hostRef(id)} never answered this console, so its peer name is a guess: ${formatPeerRef(ref)} is the only missing peer. ${advice}`,
      );
    }),
  );

/** Checks that no host has this old peer name, not even a stopped one: it would come back with the name in its data. */
export const peerNameUnused = (name: PeerName, members: readonly HostAddress[]): Check =>
  mandatoryCheckOn(members, 'dead', `No host has the peer name ${name}`, (context) => {
    const savedName = removalState.read(context.saved).peerName ?? null;
    if (savedName !== null && savedName !== name)
      return `This change was started for a different peer name than ${name}.`;
    if (!findOldNames(context.view).some((old) => old.name === name))
      return `${name} is in use, or owns no addresses any more. See the findings.`;
    const unidentified = members.find((id) => {
      const { name: memberName, facts } = lookUpHost(context, id);
      const mayHaveWeaveData = facts !== null && facts.leftovers.volume !== false;
      return memberName === null && mayHaveWeaveData;
    });
    if (unidentified === undefined) return null;
    return inconclusive(msg`${name} may be ${hostRef(unidentified)}. Start weave there, and check again.`);
  });
