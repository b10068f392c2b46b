import { listHosts } from '../../../base/text/formatting.ts';
import {
  allHostRefs,
  consoleCommand,
  hostRef,
  joinMessages,
  type Message,
  msg,
} from '../../../base/text/message.ts';
import { changedHosts, changesMembers } from '../../../cluster/cluster-view.ts';
import {
  decidedBySync,
  leftoverHosts,
  undecidedMembers,
  undecidedPeers,
} from '../../../cluster/members/queries.ts';
import { hasJoined, listingPeers } from '../../../cluster/members/signs.ts';
import { stageOf } from '../../../cluster/members/stages.ts';
import { findOtherEntries, hasNoFullList, peerListRule } from '../../../cluster/rules/peer-list-rules.ts';
import { describeProblems, failedResults, hostsInState } from '../../../cluster/rules/rule.ts';
import { isSameList } from '../../../host/files/environment-edit.ts';
import type { FileState } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { isNotSetUp } from '../../../host/peer-state.ts';
import { NO_FULL_LIST } from '../../../host/startup/peer-list-obstacles.ts';
import { analyzeStartup } from '../../../host/startup/startup.ts';
import { SYNC_ADVICE } from '../../../host/sync-advice.ts';
import { changeState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, checkOn, mandatoryCheckOn, predictable } from '../check.ts';
import { protectedFileIssue } from '../config/protected-files.ts';
import {
  acceptedAbsentPeers,
  checkHostFacts,
  hostCheck,
  hostPeerList,
  lookUpHost,
  presentPeers,
  readableHosts,
  resolvePeerList,
  toRuleContext,
  UNKNOWN_HOST,
} from '../host-lookup.ts';
import { whyNotRoot } from '../hosts.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, inconclusive, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { toleratedDrift } from './removal-lists.ts';

// Checks of PEERS. A plan can run a `predictable` check on the predicted result of earlier steps.

/** Says that PEERS has gained hosts since the change was planned. */
export const describeOtherEntries = (entries: readonly string[]): Message =>
  msg`PEERS names ${listHosts(entries)}, which this change doesn't cover. If that is a mistake, correct PEERS. Otherwise plan the change again.`;

/**
 * Returns an issue if the lists of the `checkedHosts`, which agree with each other, all lack another member, such as
 * one that can't be read.
 */
function unlistedMembersIssue(
  context: CheckContext,
  members: readonly HostAddress[],
  checkedHosts: readonly HostAddress[],
  leaving: HostAddress | undefined,
): CheckIssue {
  const { hostOf } = toRuleContext(context, leaving);
  const entries = hostPeerList(context, checkedHosts[0] ?? UNKNOWN_HOST) ?? [];
  const listed = entries.map((entry) => hostOf(entry));
  const lacking = members.filter(
    (id) => id !== leaving && !checkedHosts.includes(id) && !listed.includes(id),
  );
  if (lacking.length === 0) return null;
  // An entry that matches no host may stand for the member that seems to be missing.
  if (listed.includes(null)) return null;
  const advice = 'Correct it. If that host is no longer a peer, start the change again.';
  return msg`PEERS on ${listHosts(checkedHosts)} lacks ${listHosts(lacking)}. ${advice}`;
}

/** Whether a host has no PEERS, and needs none: it is on its way out, or has yet to be added. Its own change may wait for this one. */
export const needsNoList = (context: CheckContext, id: HostAddress): boolean =>
  isNotSetUp(lookUpHost(context, id)) ||
  (hostPeerList(context, id)?.length === 0 && stageOf(context.view, id).stage === 'leaving');

/** Whether no host lists all of these peers. Hosts on their way in or out may be missing. */
export function reliesOnDiscovery(context: CheckContext, members: readonly HostAddress[]): boolean {
  const { view } = context;
  const changing = [
    ...undecidedPeers(view),
    ...(changesMembers(view.change) ? changedHosts(view.change) : []),
  ];
  return hasNoFullList({ ...toRuleContext(context), changing }, members);
}

type ListScope = {
  /** The one host whose list is checked. By default, those of all readable members are. */
  readonly only?: HostAddress;
  /** A host that is being removed, which PEERS may list or omit. */
  readonly leaving?: HostAddress;
  /** Hosts that are being added, which PEERS may list already. */
  readonly joining?: readonly HostAddress[];
};

/** Says how to make the lists agree before an `add`. A sync would decide about an undecided host, and may drop it. */
function adviseOnDrift(
  { view }: CheckContext,
  members: readonly HostAddress[],
  joining: readonly HostAddress[],
): Message {
  const undecided = undecidedPeers(view);
  const unlisted = members.filter(
    (id) => !undecided.includes(id) && hasJoined(view, id) && listingPeers(view, id).lacking.length > 0,
  );
  return unlisted.length > 0 && joining.some((id) => undecided.includes(id))
    ? msg`List ${listHosts(unlisted)} on all peers first: ${consoleCommand('add', ...unlisted.map(hostRef))}.`
    : peerListRule.action;
}

/** Returns the first issue with the PEERS lists of the members, or null if they are complete. */
function incompleteListIssue(
  context: CheckContext,
  members: readonly HostAddress[],
  { only, leaving, joining = [] }: ListScope,
): CheckIssue {
  // Each undecided host gets a change of its own, and these must not wait for each other.
  const undecided = undecidedPeers(context.view);
  const drift = leaving && joining.length === 0 ? toleratedDrift(context, members, leaving) : [];
  // Only a sync takes a leftover out of PEERS, and it would take out the host that is to be added, too.
  const leftovers =
    !leaving && joining.some((id) => undecided.includes(id)) ? leftoverHosts(context.view) : [];
  const cluster = {
    ...toRuleContext(context),
    changing: [...(leaving ? [leaving] : []), ...joining, ...undecided, ...drift, ...leftovers],
  };
  const checkedHosts =
    only === undefined
      ? readableHosts(context, members).filter((id) => !needsNoList(context, id) && !undecided.includes(id))
      : [only];
  const results = peerListRule.check(cluster, members).filter(({ host }) => checkedHosts.includes(host));
  if (results.length === 0) return inconclusive('No other peer can tell PEERS.');

  const currentMembers = leaving ? [...members, leaving] : members;
  if (reliesOnDiscovery(context, currentMembers)) {
    // No host lists all peers. A change that edits every list learns this from the check `peersComeFromFile` instead.
    if (only === undefined) return null;
    return msg`${NO_FULL_LIST.because} ${NO_FULL_LIST.remedy}`;
  }
  if (failedResults(results).length > 0)
    return msg`${joinMessages(describeProblems(peerListRule, results))} ${adviseOnDrift(context, members, joining)}`;
  const unknown = hostsInState(results, 'unknown');
  if (unknown.length > 0) return inconclusive(msg`PEERS on ${listHosts(unknown)} is not known.`);

  const others = findOtherEntries(cluster, members);
  // Having no list at all is fine, because a single peer needs none.
  if (others === null) return null;
  if (others.length > 0) return describeOtherEntries(others);
  return unlistedMembersIssue(
    context,
    members.filter((id) => !undecided.includes(id)),
    checkedHosts,
    leaving,
  );
}

/** Checks that PEERS on every member names all peers, and no other host. */
export const peerListsComplete = (members: readonly HostAddress[], scope: ListScope = {}): Check => {
  const { only } = scope;
  const title = only ? msg`PEERS on ${hostRef(only)} names all peers` : 'PEERS names all peers';
  const hostsToRead = only ? [only] : members;
  const checkId = symptomId(only ? 'whole-list' : 'same-lists');
  const complete = checkOn(hostsToRead, checkId, title, (context) => {
    const isAboutSolePeer = members.length === 1 && only !== undefined;
    if (isAboutSolePeer) return null;
    return incompleteListIssue(context, members, scope);
  });
  // If this fails, the checks of later steps are not run in advance: they would fail for the same cause.
  return { ...complete, precedesLookAhead: true };
};

/**
 * Checks that PEERS on the host names another peer. Otherwise weave has a quorum of 1 and makes its own
 * cluster at once.
 */
export const listsOtherPeers = (id: HostAddress, others: readonly HostAddress[]): Check =>
  predictable(
    mandatoryCheckOn(
      [id],
      symptomId('own-list'),
      msg`PEERS on ${hostRef(id)} names other peers`,
      (context) => {
        if (others.length === 0) return null;
        return checkHostFacts(context, id, (facts) => {
          const { file } = facts;
          const { peers, list } = analyzeStartup(facts);
          // It is not understood where the unit takes its peers from. The plan warns of that already.
          if (list.kind === 'unclear') return null;
          if (peers === null) return inconclusive(msg`${file.path} on ${hostRef(id)} can't be read.`);
          const isOther = (host: string) => host !== id && !/^(?:localhost|127\.0\.0\.1)$/.test(host);
          if (resolvePeerList(context, peers).some(isOther)) return null;
          return msg`PEERS on ${hostRef(id)} names no other peer: weave would make a cluster of its own. Correct it first.`;
        });
      },
    ),
  );

/** Returns why a file can't be edited, or null if it can. */
export const whyNotEditable = (
  context: CheckContext,
  id: HostAddress,
  { path, state, obstacle, writable }: FileState,
): CheckIssue => {
  const { facts } = lookUpHost(context, id);
  const notRoot = facts && (state === 'unreadable' || !writable) ? whyNotRoot(id, facts) : null;
  if (notRoot !== null) return notRoot;
  if (state === 'unreadable')
    return inconclusive(msg`${path} on ${hostRef(id)} can't be read, or is not a text file.`);
  if (obstacle !== null) return msg`${path} on ${hostRef(id)} ${obstacle}. Edit it by hand.`;
  if (writable) return null;
  const protection = mergeIssues([protectedFileIssue(context, id, path)]);
  return protection?.level === 'block'
    ? protection
    : msg`${path} on ${hostRef(id)} can't be written. Is its folder read-only?`;
};

/** Checks that the host's environment file can be edited, and that it sets PEERS, unless the host `isAlone` so far. */
export const peerListEditable = (id: HostAddress, isAlone = false): Check =>
  predictable(
    hostCheck(id, `file:${id}`, msg`PEERS on ${hostRef(id)} can be edited`, ({ file }, context) => {
      if (file.state !== 'unreadable' && file.peers === null && !isAlone)
        return msg`${file.path} on ${hostRef(id)} sets no ${file.variable}. ${SYNC_ADVICE} first.`;
      return whyNotEditable(context, id, file);
    }),
  );

/**
 * Checks that PEERS can be edited on all present hosts, for the pre-check. Other checks report the hosts that can't be
 * read or have no PEERS.
 */
export const allPeerListsEditable = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'files-editable', 'PEERS can be edited on all peers', (context) =>
    mergeIssues(
      presentPeers(context, ids).map((id) => {
        const file = lookUpHost(context, id).facts?.file;
        return file?.peers ? whyNotEditable(context, id, file) : null;
      }),
    ),
  );

/** Whether two lists name the same peers. It makes no difference to weave whether a list names its own host. */
const samePeers = (
  context: CheckContext,
  id: HostAddress,
  a: readonly string[],
  b: readonly string[],
): boolean => isSameList([id, ...resolvePeerList(context, a)], [id, ...resolvePeerList(context, b)]);

/** Checks that PEERS in the host's environment file names the `wanted` peers, with no entry twice. */
export const fileListsPeers = (
  id: HostAddress,
  wanted: (context: CheckContext) => readonly string[],
): Check => {
  const title = msg`PEERS on ${hostRef(id)} is as it should be`;
  return predictable(
    hostCheck(id, `listed:${id}`, title, ({ file: { peers, variable } }, context) => {
      const list = wanted(context);
      const hasNoDuplicates = peers !== null && new Set(peers).size === peers.length;
      if (hasNoDuplicates && samePeers(context, id, peers, list)) return null;
      const actual = allHostRefs(peers ?? []) || 'not set';
      return msg`${variable} on ${hostRef(id)} is ${actual}. It should be ${allHostRefs(list)}.`;
    }),
  );
};

/**
 * Returns a check that warns if a peer accepted as absent can be read, and lacks the new PEERS. A peer that is
 * still away gives no warning: a person has accepted that already.
 */
export const warnOfOutdatedPeerLists = (): Check =>
  predictable(
    check('left-to-do', 'Nothing is left to do by hand', (context) => {
      const { peerList = [] } = changeState.read(context.saved);
      const outdated = acceptedAbsentPeers(context).filter(
        (id) =>
          lookUpHost(context, id).facts !== null &&
          !needsNoList(context, id) &&
          !samePeers(context, id, hostPeerList(context, id) ?? [], peerList),
      );
      if (outdated.length === 0) return null;
      return warn(msg`Correct PEERS on ${listHosts(outdated)} before weave starts there again.`);
    }),
  );

/** Warns that a sync decides about hosts of which only a person knows whether they are in or out. */
export const warnOfUndecidedPeers = (): Check =>
  check('undecided', 'Every host in PEERS is meant to be a peer', ({ view }) =>
    mergeIssues(
      decidedBySync(view).map((id) =>
        warn(
          undecidedMembers(view).includes(id)
            ? msg`This lists ${hostRef(id)} on all peers, although it may have been removed. To take it out instead: ${consoleCommand('remove', hostRef(id))}.`
            : msg`This takes ${hostRef(id)} out of PEERS, although it is linked with the peers. To keep it instead: ${consoleCommand('add', hostRef(id))}.`,
        ),
      ),
    ),
  );
