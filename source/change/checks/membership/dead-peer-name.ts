import { consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { describeEvidence, describeOwner, formatPeerRef } from '../../../cluster/describe/identity.ts';
import { type Evidence, isEvidenceSource, isProof } from '../../../cluster/identity/evidence.ts';
import { findOldNames } from '../../../cluster/identity/old-names.ts';
import {
  findUnreachableOwners,
  type HostReport,
  type UnreachableOwner,
} from '../../../cluster/ipam/owners.ts';
import { hasDataVolume } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { isPeerName } from '../../../remote/weave.ts';
import { type PeerName, type PeerRef, ringEntries } from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import { type Check, type CheckContext, mandatoryCheck, mandatoryCheckOn, onlyInPlan } from '../check.ts';
import { identitiesOf, lookUpHost, weavePeerName } from '../host-lookup.ts';
import { answeringPeerReports, checkAvailableReports } from '../reports.ts';
import { type CheckIssue, inconclusive, unreadResult, warn, warnUnless } from '../result.ts';

// `weave rmpeer` takes a peer name, such as `82:93:65:46:db:ca`, and the wrong one gives the addresses of another peer
// a second owner. `id` is the dead host's address, or already a peer name. `others` are the remaining peers.

/** The option by which a person chooses the peer name, and its value for a host that owns no addresses. */
export const PEER_NAME_OPTION = '--peer-name';
export const NO_PEER = 'none';

/** `none`: the host owns no addresses. `evidence` is missing if the name is from a mark, or was saved without it. */
type DeadPeerName =
  | { readonly kind: 'known'; readonly ref: PeerRef; readonly evidence?: Evidence }
  | { readonly kind: 'none' }
  | { readonly kind: 'unknown' };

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

/** Returns the name that the pre-check has saved; undefined until it has. */
export function savedDeadPeerName({ saved }: Pick<CheckContext, 'saved'>): DeadPeerName | undefined {
  const { peerName: name, nickname, nameSource: source, nameDate: wall } = removalState.read(saved);
  if (name === undefined) return undefined;
  if (name === null) return { kind: 'none' };
  const evidence = source && isEvidenceSource(source) ? { source, wall } : undefined;
  return { kind: 'known', ref: { name, nickname: nickname ?? '' }, evidence };
}

/** Finds the peer name of a dead host, in the saved state or else in the table of identities. A guess is no answer. */
export const findDeadPeerName = (context: CheckContext, id: HostAddress): DeadPeerName => {
  const saved = savedDeadPeerName(context);
  if (saved !== undefined) return saved;
  const { peerOf, unclaimedOwners, directory } = identitiesOf(context);
  if (isPeerName(id)) {
    const owner = findUnreachableOwners(context.view.reports).find(({ name }) => name === id);
    return { kind: 'known', ref: { name: id, nickname: owner?.nickname ?? '' } };
  }
  const peer = peerOf(id);
  const hasChosenNone = removalState.read(context.saved).chosenName === null;
  if (hasChosenNone && (peer === null || !isProof(peer.evidence))) return { kind: 'none' };
  if (peer !== null && peer.evidence.source !== 'guess')
    return { kind: 'known', ref: { name: peer.name, nickname: peer.nickname }, evidence: peer.evidence };
  // The table names only members, even after a choice. Of a host that has left PEERS, its mark is the record.
  const marks = directory.ids.includes(id)
    ? []
    : context.view.removed.filter(({ address }) => address === id);
  const [marked, ...more] = unclaimedOwners().filter(({ name }) => marks.some((mark) => mark.name === name));
  if (marked && more.length === 0)
    return { kind: 'known', ref: { name: marked.name, nickname: marked.nickname } };
  return { kind: unclaimedOwners().length === 0 ? 'none' : 'unknown' };
};

/** Returns the peer name to pass to rmpeer. Returns null if it is unknown, or if no owner of addresses is missing. */
export const nameToRemove = (context: CheckContext, id: HostAddress): PeerName | null => {
  const found = findDeadPeerName(context, id);
  return found.kind === 'known' ? found.ref.name : null;
};

/** Says which peer a dead host is, and how that is known. Returns null if it is not known. */
export const describeDeadPeerName = (id: HostAddress, found: DeadPeerName | undefined): Message | null =>
  found?.kind === 'known' && found.evidence
    ? msg`${hostRef(id)} is the peer ${formatPeerRef(found.ref)}, ${describeEvidence(found.evidence)}.`
    : null;

/** Returns the peers among which a person may choose: the missing owners that no host is proved to be. */
export function peerNameCandidates(context: CheckContext, id: HostAddress): readonly UnreachableOwner[] {
  const { peerOf, byPeer } = identitiesOf(context);
  const evidence = peerOf(id)?.evidence;
  if (isPeerName(id) || (evidence && isProof(evidence))) return [];
  return findUnreachableOwners(context.view.reports).filter((owner) => {
    const host = byPeer(owner);
    return host.id === null || !isProof(host.evidence);
  });
}

function unknownNameIssue(context: CheckContext, id: HostAddress): CheckIssue {
  const guess = identitiesOf(context).peerOf(id)?.name;
  const candidates = peerNameCandidates(context, id).map(
    (owner) => `${describeOwner(context.view, owner)}${owner.name === guess ? ', the likeliest' : ''}`,
  );
  const problem = msg`Nothing on record says which peer ${hostRef(id)} is, and rmpeer for another one can't be undone.`;
  return {
    ...inconclusive(
      msg`${problem} Choose it in the plan, or by ${PEER_NAME_OPTION} with its name or nickname, or with "${NO_PEER}" if it is none of these:`,
    ),
    details: candidates,
  };
}

/** Returns why the name that a person chose is not used; null if it is, or if nobody chose one. */
function refusedChoice(context: CheckContext, id: HostAddress, found: DeadPeerName): Message | null {
  const { chosenName } = removalState.read(context.saved);
  if (chosenName === undefined || chosenName === (found.kind === 'known' ? found.ref.name : null))
    return null;
  if (found.kind === 'known') {
    const withoutEvidence = isPeerName(id)
      ? `${id} is a peer name already.`
      : msg`${hostRef(id)} is the peer ${formatPeerRef(found.ref)}.`;
    const known = describeDeadPeerName(id, found) ?? withoutEvidence;
    return msg`${known} Leave out ${PEER_NAME_OPTION}.`;
  }
  const owner = identitiesOf(context).byPeer({ name: chosenName ?? '', nickname: '' });
  const oldName = findOldNames(context.view).find(({ name }) => name === chosenName)?.name;
  if (owner.id === null && oldName)
    return msg`No member has the peer name ${oldName}. To reclaim its addresses: ${consoleCommand('remove-dead', oldName)}.`;
  if (owner.id === null) return `${chosenName} owns no addresses any more. Leave out ${PEER_NAME_OPTION}.`;
  return msg`${chosenName} is ${hostRef(owner.id)}, ${describeEvidence(owner.evidence)}. To remove that one: ${consoleCommand('remove-dead', hostRef(owner.id))}.`;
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

/** Returns the warning for a name that a later event may have made wrong; null if none can have. */
function warnOfWeakEvidence(context: CheckContext, id: HostAddress, found: DeadPeerName): CheckIssue {
  const evidence = found.kind === 'known' ? found.evidence : undefined;
  const wasAccepted = savedDeadPeerName(context) !== undefined;
  if (wasAccepted || !evidence || isProof(evidence) || evidence.source === 'choice') return null;
  const condition =
    evidence.source === 'nickname'
      ? 'no other machine of this cluster has had that name'
      : 'the host was not reinstalled or replaced since';
  return warnUnless(condition, describeDeadPeerName(id, found) ?? '');
}

/** Returns the warning for a choice that a record contradicts, which may be a slip of the finger; otherwise null. */
function warnOfOverruledRecord(context: CheckContext, id: HostAddress, found: DeadPeerName): CheckIssue {
  const isChosen = found.kind === 'known' && found.evidence?.source === 'choice';
  if (!isChosen || savedDeadPeerName(context) !== undefined) return null;
  // Unlike `identitiesOf`, the table of the view doesn't know of the choice.
  const { peerOf, byPeer } = context.view.identities;
  for (const host of [id, byPeer(found.ref).id ?? id]) {
    const peer = peerOf(host);
    if (peer === null || peer.evidence.source === 'guess') continue;
    if (host === id && peer.name === found.ref.name) return null;
    const record = describeDeadPeerName(host, { kind: 'known', ref: peer, evidence: peer.evidence }) ?? '';
    return warnUnless('that is no longer true', msg`You chose ${formatPeerRef(found.ref)}, but ${record}`);
  }
  return null;
}

function warnOfNoRmpeer({ view, saved }: CheckContext, id: HostAddress): CheckIssue {
  const peer = removalState.read(saved).chosenName === null ? view.identities.peerOf(id) : null;
  const ownsAddresses = findUnreachableOwners(view.reports).some(({ name }) => name === peer?.name);
  const [entry] = view.identities.rows().find((row) => row.id === id)?.entries ?? [];
  // The entry and the peer are guessed together, so a no to the peer leaves no reason to take that entry out.
  if (peer && ownsAddresses && entry?.evidence.source === 'guess')
    return msg`You chose "${NO_PEER}", so ${id} is not the peer ${formatPeerRef(peer)}. Then ${entry.address} in PEERS may be that of another host, too. In the config, give each host both "address" (as in PEERS) and "host", and delete those that are no longer peers.`;
  if (peer === null || peer.evidence.source === 'guess' || !ownsAddresses)
    return warn(msg`${hostRef(id)} owns no addresses, so rmpeer is not needed. Only PEERS is updated.`);
  const record = describeDeadPeerName(id, { kind: 'known', ref: peer, evidence: peer.evidence });
  return warnUnless(
    'that is no longer true',
    msg`You chose "${NO_PEER}", so no addresses are reclaimed. But ${record} That peer owns addresses.`,
  );
}

/**
 * Checks that the dead host's peer name is known, and that no other peer has that name as its nickname, because rmpeer
 * looks for nicknames first. A finding offers the removal even if this fails, since the plan lets a person choose.
 */
export const deadPeerNameKnown = (id: HostAddress, others: readonly HostAddress[]): Check =>
  onlyInPlan(
    mandatoryCheck('name', msg`The peer name of ${hostRef(id)} is known`, (context) =>
      checkAvailableReports(context, others, (reports) => {
        if (context.view.awaitsRecords && savedDeadPeerName(context) === undefined)
          return unreadResult("Weave's logs on the other peers were not read yet.");
        const found = findDeadPeerName(context, id);
        const refusal = refusedChoice(context, id, found);
        if (refusal !== null) return refusal;
        if (found.kind === 'none') return warnOfNoRmpeer(context, id);
        if (found.kind === 'unknown') return unknownNameIssue(context, id);
        return (
          whyRmpeerCannotUse(found.ref, reports) ??
          warnOfWeakEvidence(context, id, found) ??
          warnOfOverruledRecord(context, id, found)
        );
      }),
    ),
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
      const mayHaveWeaveData = facts !== null && hasDataVolume(facts) !== false;
      return memberName === null && mayHaveWeaveData;
    });
    if (unidentified === undefined) return null;
    return inconclusive(msg`${name} may be ${hostRef(unidentified)}. Start weave there, and check again.`);
  });
