import { memoize } from '../../base/memoize.ts';
import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { allHosts } from '../../cluster/cluster-view.ts';
import { labelOfName } from '../../cluster/describe/labels.ts';
import { isProof } from '../../cluster/identity/evidence.ts';
import { type Identities, reviseIdentities } from '../../cluster/identity/identities.ts';
import { findUnreachableOwners } from '../../cluster/ipam/owners.ts';
import { staysOut } from '../../cluster/members/stages.ts';
import type { RuleContext } from '../../cluster/rules/rule.ts';
import { hostPart, withoutDefaultPort } from '../../host/address.ts';
import type { ConnectionProblem, ConnectionProblemKind } from '../../host/connection-problem.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { createHost, type Host, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { changeState, hostState, removalState } from '../saved-state.ts';
import { type CheckContext, checkFactory } from './check.ts';
import { mergeIssues } from './merge-results.ts';
import { type CheckIssue, inconclusive, missingHosts, unreadResult } from './result.ts';

// Checks know a host from two sources: its facts, and weave's report.

/** Stands for a host that is not chosen or not known. `lookUpHost` finds neither a report nor facts for it. */
export const UNKNOWN_HOST: HostAddress = '';

/** The age beyond which checks ignore a report. */
const maxReportAge: Millis = 15_000;

/** A host as checks see it: the recent report of its weave, and the facts that were read for this change. */
export type CheckedHost = Host & {
  /** Why weave doesn't answer. Null if it answers, or if it was not polled recently. */
  readonly silence: string | null;
  /** Why the host can't be read. Null if it was read, or not yet. */
  readonly problem: ConnectionProblem | null;
  /** The facts that were last read from the host, however long ago. */
  readonly lastFacts: HostFacts | null;
  /** The peer name; null unless it is known or likely. What can't be undone must ask `identitiesOf` how sure it is. */
  readonly name: PeerName | null;
  readonly nickname: string;
  /** What the session remembers of the host. Null if the session doesn't poll it. */
  readonly state: HostState | null;
};

/**
 * The text for each kind of connection problem. It is fixed, because a warning that a person accepted must
 * not change.
 */
export const silenceTexts: Readonly<Record<ConnectionProblemKind, string>> = {
  refused: 'connection refused',
  timeout: 'no answer in time',
  unreachable: 'host unreachable',
  dns: 'its name does not resolve',
  'host-key': 'its host key is not the known one',
  auth: 'login refused',
  'no-shell': 'no shell there',
  closed: 'the connection broke',
  protocol: 'bad reply',
};

/** Says why weave doesn't answer. A refusal by SSH is named as such, because it doesn't mean that weave is stopped. */
function describeSilence(poll: HostState['poll']): string | null {
  if (poll?.kind === 'garbled') return 'bad reply';
  if (poll?.kind !== 'silent') return null;
  const { kind, layer } = poll.why;
  return kind === 'refused' && layer === 'ssh' ? `SSH ${silenceTexts[kind]}` : silenceTexts[kind];
}

/** Returns the table of identities as a change sees it: with its own readings, and the peer name that a person chose. */
export const identitiesOf = memoize(({ view, readings, saved }: CheckContext): Identities => {
  const hosts = allHosts(view).map((host) => {
    const reading = readings.get(host.peer.address);
    return reading?.kind === 'facts' ? { ...host, reading, lastReading: reading } : host;
  });
  const { chosenName: name, chosenFor: id } = removalState.read(saved);
  return reviseIdentities(view.identities, { hosts, choice: id && name ? { id, name } : undefined });
});

/** The reading of a host that is `hidden`. */
const LEFT_OUT = {
  kind: 'none',
  why: { kind: 'closed', layer: 'ssh', text: 'this change goes on without it' },
} as const satisfies { readonly kind: string; readonly why: ConnectionProblem };

/** Combines a host's polled `state`, its reading for this change, and its row in the table of identities. */
const checkedHost = (context: CheckContext, id: HostAddress, state: HostState | null = null): CheckedHost => {
  const { directory, peerOf } = identitiesOf(context);
  const peer = directory.ids.includes(id) ? directory.refs.get(id) : peerOf(id);
  const isHidden = context.hidden?.includes(id);
  const reading = isHidden ? LEFT_OUT : context.readings.get(id);
  const { facts, skew } = reading?.kind === 'facts' ? reading : { facts: null, skew: null };
  const lastPoll = state?.poll;
  const isRecent = lastPoll && context.now - lastPoll.at <= maxReportAge;
  const poll = isRecent && !isHidden ? lastPoll : null;
  return {
    ...createHost({ id, report: poll?.kind === 'report' ? poll.report : null, facts, skew }),
    silence: isHidden ? LEFT_OUT.why.text : describeSilence(poll),
    problem: reading?.kind === 'none' ? reading.why : null,
    lastFacts: facts ?? state?.lastReading?.facts ?? null,
    name: peer?.name ?? (state?.lastReport?.report.name || null),
    nickname: peer?.nickname ?? '',
    state,
  };
};

/** Returns all hosts of a context by address, and a function that finds the host for an entry of PEERS. */
const indexHosts = memoize((context: CheckContext) => {
  const hosts = new Map<HostAddress, CheckedHost>();
  for (const state of allHosts(context.view))
    hosts.set(state.peer.address, checkedHost(context, state.peer.address, state));
  for (const id of context.readings.keys()) if (!hosts.has(id)) hosts.set(id, checkedHost(context, id));
  return { hosts, hostOf: identitiesOf(context).hostOf };
});

/** Returns what is known about the host with this address. For an unknown host, its report and facts are null. */
export const lookUpHost = (context: CheckContext, id: HostAddress): CheckedHost =>
  indexHosts(context).hosts.get(id) ?? checkedHost(context, id);

/** Returns the input for the rules of `cluster/rules`. `changing` is a host that PEERS may list or omit. */
export const toRuleContext = (context: CheckContext, changing: HostAddress | null = null): RuleContext => ({
  ...indexHosts(context),
  changing: changing === null ? [] : [changing],
});

/** Returns the host address for each entry of a PEERS list. An unknown entry is kept, without weave's default port. */
export const resolvePeerList = (context: CheckContext, list: readonly string[]): readonly string[] =>
  list.map((entry) => indexHosts(context).hostOf(entry) ?? withoutDefaultPort(entry));

/**
 * Whether the address of a connection, with whatever port, belongs to the host `id`. A host may have more addresses
 * than the one in the config.
 */
export const isAddressOfHost = (context: CheckContext, address: string, id: HostAddress): boolean =>
  resolvePeerList(context, [hostPart(address)]).includes(id);

/** Returns why a host can't be read, as a sentence that stays the same while the problem does. */
export const whyNotRead = ({ problem }: CheckedHost): string =>
  problem === null ? 'not checked yet.' : endSentence(problem.text);

/** Returns the result of a check that can't decide, because the host can't be read or has not been read yet. */
export const unreadableHostIssue = (host: CheckedHost): CheckIssue => {
  const text = msg`${hostRef(host.id)} can't be read: ${whyNotRead(host)}`;
  return host.problem === null ? unreadResult(text) : missingHosts([host.id], inconclusive(text));
};

/** Runs `run` on the facts of a host. Returns an unknown result if the host was not read. */
export const checkHostFacts = (
  context: CheckContext,
  id: HostAddress,
  run: (facts: HostFacts) => CheckIssue,
): CheckIssue => {
  const host = lookUpHost(context, id);
  return host.facts === null ? unreadableHostIssue(host) : run(host.facts);
};

/**
 * Runs `run` on the facts of each of these hosts, and merges the issues. A host that was not read gives an
 * unknown result.
 */
export const checkFactsOfEach = (
  context: CheckContext,
  ids: readonly HostAddress[],
  run: (facts: HostFacts, id: HostAddress) => CheckIssue,
): CheckIssue => mergeIssues(ids.map((id) => checkHostFacts(context, id, (facts) => run(facts, id))));

/** Returns the facts of those of these hosts that were read. */
export const factsOfHosts = (context: CheckContext, ids: readonly HostAddress[]): readonly HostFacts[] =>
  ids.flatMap((id) => lookUpHost(context, id).facts ?? []);

/** Returns those of these hosts that were read, and whose facts pass the test. */
export const hostsWhere = (
  context: CheckContext,
  ids: readonly HostAddress[],
  test: (facts: HostFacts, id: HostAddress) => unknown,
): readonly HostAddress[] => ids.filter((id) => factsOfHosts(context, [id]).some((facts) => test(facts, id)));

/**
 * Creates a check of one host's facts: `hostCheck(host, id, title, (facts) => issue)`. Its result is unknown
 * if the host was not read.
 */
export const hostCheck = checkFactory(checkHostFacts, (id) => [id]);

/**
 * Whether neither the unit nor the container of weave runs on the host, according to its facts. Null if that
 * is unknown.
 */
export const isWeaveStopped = (context: CheckContext, id: HostAddress): boolean | null => {
  const { unit, container } = lookUpHost(context, id);
  if (unit === null || container === null) return null;
  return (
    ['inactive', 'failed', ''].includes(unit.active) &&
    ['exited', 'created', 'dead', 'absent'].includes(container.status)
  );
};

/** Whether a host must not get weave at its next boot, by its stage. */
export const mustStayOut = (context: CheckContext, id: HostAddress): boolean =>
  lookUpHost(context, id).report === null && staysOut(context.view, id, lookUpHost(context, id));

/** Returns the names that a host may use for itself in its settings: its address and, if known, its host name. */
export const addressAndHostname = (context: CheckContext, id: HostAddress): readonly string[] => {
  const hostname = lookUpHost(context, id).lastFacts?.hostname;
  return hostname ? [id, hostname] : [id];
};

/**
 * Returns the name that a person types to confirm an action on a host: the label for `givenName` or its host name.
 * If that name is shared with another peer or has unusual characters, returns the address.
 */
export const confirmationName = (context: CheckContext, id: HostAddress, givenName?: string): string => {
  const host = lookUpHost(context, id);
  const hostName = host.nickname || host.lastFacts?.hostname;
  const name = givenName ?? hostName ?? '';
  const hasName = (other: CheckedHost) => [other.nickname, other.lastFacts?.hostname].includes(name);
  const isShared = context.view.peers.some((peer) => peer.id !== id && hasName(lookUpHost(context, peer.id)));
  const isEasyToType = /^[\w.-]+$/.test(name);
  return isEasyToType && !isShared ? labelOfName(context.view, name) : id;
};

/** Returns the peer name of a host from the saved state of the change, or else the last one that is known. */
export const weavePeerName = (context: CheckContext, id: HostAddress): PeerName | null =>
  hostState.read(context.saved, id).peerName ?? lookUpHost(context, id).name;

/** Returns the peer name of the host that is being removed. The name that the removal saved takes precedence. */
export const removedPeerName = (context: CheckContext, id: HostAddress): PeerName | null =>
  removalState.read(context.saved).peerName ?? weavePeerName(context, id);

/** Whether a host whose weave doesn't run owns addresses, or may be an owner that nobody has identified. */
export function mayOwnAddresses(context: CheckContext, id: HostAddress): boolean {
  const { peerOf, unclaimedOwners } = identitiesOf(context);
  const name = removedPeerName(context, id);
  if (findUnreachableOwners(context.view.reports).some((owner) => owner.name === name)) return true;
  const evidence = peerOf(id)?.evidence;
  const isNameCertain = Boolean(removalState.read(context.saved).peerName) || (evidence && isProof(evidence));
  return !isNameCertain && unclaimedOwners().length > 0;
}

/** Whether another peer sees weave on a host, which proves that it runs, whatever SSH says. */
export const isSeen = ({ view }: Pick<CheckContext, 'view'>, id: HostAddress): boolean =>
  view.peers.some((peer) => peer.id === id && peer.seenBy.length > 0);

/** Returns the peers whose absence a person has accepted for this change. */
export const acceptedAbsentPeers = (context: CheckContext): readonly HostAddress[] =>
  changeState.read(context.saved).absentPeers ?? [];

/** Returns `ids` without the hosts that a person has left out of the rest of this change. */
export const withoutLeftOutHosts = (
  { saved }: Pick<CheckContext, 'saved'>,
  ids: readonly HostAddress[],
): readonly HostAddress[] => ids.filter((id) => !changeState.read(saved).leftOutHosts?.includes(id));

/**
 * Returns `ids` without the peers that a person has accepted as absent for this change. If that leaves none, returns
 * the hosts whose weave answers now.
 */
export const presentPeers = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] => {
  const notAbsent = ids.filter((id) => !acceptedAbsentPeers(context).includes(id));
  return notAbsent.length > 0 ? notAbsent : ids.filter((id) => lookUpHost(context, id).report !== null);
};

/** Returns the hosts that count as present (see `presentPeers`), except those whose reading failed. */
export const readableHosts = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] =>
  presentPeers(context, ids).filter((id) => lookUpHost(context, id).problem === null);

/** Returns the hosts among `ids` without a recent report: their weave doesn't answer, or was not polled lately. */
export const findSilentPeers = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] =>
  ids.filter((id) => lookUpHost(context, id).report === null);

/**
 * Returns the list of peers that a host launches weave with. It is empty if there is none, and null if it is
 * unknown.
 */
export const hostPeerList = (context: CheckContext, id: HostAddress): readonly string[] | null =>
  launchPeers(lookUpHost(context, id).lastFacts);

/**
 * Returns the first non-empty PEERS of these hosts, or an empty list. A host that doesn't answer comes last: it may have
 * missed a removal.
 */
export const firstPeerList = (context: CheckContext, ids: readonly HostAddress[]): readonly string[] =>
  presentPeers(context, ids)
    .toSorted((a, b) => Number(!lookUpHost(context, a).facts) - Number(!lookUpHost(context, b).facts))
    .map((id) => hostPeerList(context, id))
    .find((list) => list?.length) ?? [];
