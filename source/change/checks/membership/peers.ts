import { majorityOf } from '../../../base/majority.ts';
import { hostsWithVerb, listHosts } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { leastLinkedPeer } from '../../../cluster/cluster-view.ts';
import type { HostReport } from '../../../cluster/ipam/owners.ts';
import { isLockedOut } from '../../../cluster/members/locked-out.ts';
import { rangeRule, versionRule } from '../../../cluster/rules/consistency-rules.ts';
import { encryptionRule } from '../../../cluster/rules/password-rules.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { cloneAdvice } from '../../../host/startup/startup-settings.ts';
import { weaveOn } from '../../../remote/typed-line.ts';
import { hasFault, type PeerReport } from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, check, checkOn, mandatoryCheck, passesIf } from '../check.ts';
import { acceptedAbsentPeers, isWeaveStopped, lookUpHost, presentPeers } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { answeringPeerReports, checkRule, noAnswerIssue, reportsCheck } from '../reports.ts';
import { block, warn, warnOfAbsence, withCommands } from '../result.ts';
import { symptomId } from '../symptoms.ts';

// Checks that the peers are fit for a change: enough of them answer, their names are unique, and none waits for
// addresses. A "prime" (`weave prime`) is the vote in which a quorum of a new cluster first divides the IP range.

/** Says what a change of PEERS does about a peer whose weave doesn't answer. */
const describeEffectOnPeerList = (context: CheckContext, id: HostAddress): string => {
  if (lookUpHost(context, id).facts === null)
    return 'It is left out, and keeps its addresses. Its PEERS must be updated when it is back.';
  return 'It keeps its addresses, and its PEERS is updated with the others.';
};

/**
 * Returns one check per peer, which warns if weave there doesn't answer and its absence is not accepted yet. A person
 * thus accepts each absence separately. `consequence` returns the sentence that ends the warning.
 */
export const warnOfAbsentPeers = (
  ids: readonly HostAddress[],
  consequence = describeEffectOnPeerList,
): readonly Check[] =>
  ids.map((id) =>
    check(`seen:${id}`, msg`${hostRef(id)} answers`, (context) => {
      if (acceptedAbsentPeers(context).includes(id)) return null;
      return noAnswerIssue(context, id, warnOfAbsence, ` ${consequence(context, id)}`);
    }),
  );

export const weaveAnswers = (id: HostAddress): Check =>
  check(symptomId('answers', id), msg`Weave on ${hostRef(id)} answers`, (context) =>
    noAnswerIssue(context, id),
  );

/** Checks that weave answers on every host. Peers that were accepted as absent count only if `strictly` is set. */
export const allPeersAnswer = (ids: readonly HostAddress[], { strictly = false } = {}): Check =>
  check(symptomId(strictly ? 'all-there' : 'all-report'), 'Weave answers on every host', (context) =>
    mergeIssues((strictly ? ids : presentPeers(context, ids)).map((id) => noAnswerIssue(context, id))),
  );

/**
 * Returns the checks that the peers agree on the IP range, on encryption and, unless `version` is false, on the weave
 * version. Different versions only warn.
 */
export const sameNetworkSettings = (
  ids: readonly HostAddress[],
  { version = true } = {},
): readonly Check[] => [
  ...(version ? [checkRule(versionRule, ids, { level: warn })] : []),
  checkRule(rangeRule, ids),
  checkRule(encryptionRule, ids),
];

/** Checks that no two peers share a peer name, which breaks the mesh. With `hostNames`, a shared host name is a warning. */
export const peerNamesUnique = (ids: readonly HostAddress[], { hostNames = true } = {}): Check =>
  check(symptomId('names-unique'), 'Every peer has a name of its own', (context) => {
    const reports = answeringPeerReports(context, ids);
    /** Returns the peers that share the first value of `field` that occurs twice; none if all values differ. */
    const peersWithSame = (field: 'name' | 'nickname', among = reports): readonly HostReport[] => {
      const values = among.map(({ report }) => report[field]);
      const duplicate = values.find((value, index) => value !== '' && values.indexOf(value) < index);
      return among.filter(({ report }) => report[field] === duplicate);
    };
    const clones = peersWithSame('name');
    if (clones.length > 1) {
      const cloneIds = clones.map(({ id }) => id);
      // The advice is for the peer with the fewest links, because resetting it breaks the fewest.
      const toReset = leastLinkedPeer(context.view, cloneIds);
      const { advice, commands } = cloneAdvice(
        lookUpHost(context, toReset).lastFacts,
        hostRef(toReset),
        weaveOn(context.view, toReset),
      );
      const because = msg`${listHosts(clones)} have the same peer name: one is a clone. ${advice}`;
      return withCommands(block(because), toReset, commands);
    }
    const refusing = reports.filter(({ report }) => hasFault(report, 'name-collision'));
    if (refusing.length > 0)
      return msg`${hostsWithVerb(refusing, 'refuses', 'refuse')} a peer whose name is taken: some host is a clone. Fix it first.`;
    // Steps list the peers in different orders, and a warning stays accepted only while it says the same.
    const [first, ...more] = peersWithSame('nickname', answeringPeerReports(context, ids.toSorted()));
    if (!first || !hostNames) return null;
    return warn(msg`${listHosts([first, ...more])} have the same host name, ${first.report.nickname}.`);
  });

/** Whether a prime on this peer still waits for a quorum: its vote (Paxos) is open, and no range has an owner. */
const waitsForQuorum = ({ ipam }: PeerReport): boolean => ipam?.paxos != null && ipam.entries.length === 0;

/** Checks that no prime waits for a quorum, and warns if containers wait for an address. */
export const noPendingAllocations = (ids: readonly HostAddress[]): Check =>
  reportsCheck(ids, symptomId('nothing-pending'), 'Nobody waits for a quorum or for addresses', (reports) => {
    const voting = reports.filter(({ report }) => waitsForQuorum(report));
    if (voting.length > 0)
      return msg`Prime on ${listHosts(voting)} waits for a quorum. Start the missing peers first.`;
    const waiting = reports.filter(
      ({ report: { ipam } }) => (ipam?.pendingAllocates ?? 0) + (ipam?.pendingClaims ?? 0) > 0,
    );
    return waiting.length === 0 ? null : warn(msg`Containers on ${listHosts(waiting)} wait for an address.`);
  });

/**
 * Returns a check that warns if a prime waits for a quorum, because restarting `id` may end that prime. It passes if
 * weave is stopped on `id`, which may be the missing peer. If no prime waits, it acts as `noPendingAllocations`.
 */
export const interruptsNoPrime = (id: HostAddress, ids: readonly HostAddress[]): Check => {
  const nothingPending = noPendingAllocations(ids);
  return checkOn([id], nothingPending.id, nothingPending.title, (context) => {
    if (!answeringPeerReports(context, ids).some(({ report }) => waitsForQuorum(report)))
      return nothingPending.run(context);
    if (isWeaveStopped(context, id)) return null;
    return warn(
      msg`A prime waits for peers. Restarting ${hostRef(id)} may end that prime. If so, run prime again.`,
    );
  });
};

/**
 * Checks that the other peers that answer are a majority of the cluster without `id`. It passes if weave is
 * already stopped or locked out on `id`. With one or two peers no majority can remain, so it only warns, provided that any
 * other peer answers.
 */
export const majorityRemainsWithout = (id: HostAddress, others: readonly HostAddress[]): Check =>
  checkOn([id], symptomId('majority'), msg`The others are a majority without ${hostRef(id)}`, (context) => {
    // A peer that the change has gone on without counts again once it is back.
    const reports = answeringPeerReports({ ...context, hidden: undefined }, others).map(
      ({ report }) => report,
    );
    if (isLockedOut(lookUpHost(context, id), reports)) return null;
    const answering = reports.length;
    const all = others.length + 1;
    if (isWeaveStopped(context, id) || answering >= majorityOf(all)) return null;
    if (all <= 2 && answering === others.length)
      return {
        ...warn(msg`Without ${hostRef(id)} no majority is left: nothing can be changed until it is back.`),
        causes: ['no-majority'],
      };
    return `${answering} of ${all} peers would be left, ${majorityOf(all)} are needed. Bring back the missing ones first.`;
  });

/** Returns the check, changed so that it passes if none of the other peers is present to report anything. */
export const unlessOnlyPeer = (others: readonly HostAddress[], original: Check): Check =>
  passesIf((context) => presentPeers(context, others).length === 0, original);

export const notLastPeer = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('not-last', msg`${hostRef(id)} is not the last peer`, () => {
    if (others.length > 0) return null;
    return msg`${hostRef(id)} is the last peer. To end the cluster, run weave reset there by hand.`;
  });

/**
 * Checks that most of these peers answer. A host must not join a minority, which may be the cut-off part of a
 * cluster.
 */
export const majorityAnswers = (ids: readonly HostAddress[]): Check =>
  mandatoryCheck(symptomId('most-answer'), 'Most of the remaining peers answer', (context) => {
    const answering = answeringPeerReports(context, ids).length;
    if (answering >= majorityOf(ids.length)) return null;
    const advice = 'Remove the dead peers first.';
    return `${answering} of the ${ids.length} remaining peers answer, which is too few to add a host. ${advice}`;
  });
