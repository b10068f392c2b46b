import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { syncSources } from '../../cluster/describe/sync-sources.ts';
import {
  configuredConsensus,
  describeLackOfElectors,
  findWrongQuorum,
  type WrongQuorum,
} from '../../cluster/ipam/election.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import { adviseEditByHand } from '../config/peer-list-advice.ts';
import {
  type Advice,
  type FindingContext,
  findingAbout,
  findMember,
  type Member,
  membersWhere,
  ruleFailsOn,
  ruleHosts,
  suggestChange,
  suggestRestart,
} from '../finding.ts';

// A new cluster hands out no addresses until its peers have agreed on how to divide them. `weave prime` starts that
// election, and waits for a quorum of peers. Weave takes the majority of the list of peers that it was started with
// (the variable PEERS) as the quorum, so a wrong list gives a wrong quorum.

/** Returns the advice for a peer with a wrong quorum. A restart helps only once its PEERS is right. */
const adviseOnQuorum = (context: FindingContext, { id, facts }: Member, { remedy }: WrongQuorum): Advice => {
  const hostsWithRightList = ruleHosts(context, peerListRule, 'ok');
  const syncSource = syncSources(context).find((source) => hostsWithRightList.includes(source.id))?.id;
  const nextStep = 'Then restart weave there, and prime again.';
  // A wrong PEERS can be corrected only if another host has a right one to copy.
  const hasListToCorrect = syncSource !== undefined && ruleFailsOn(context, peerListRule, [id]);
  if (!hasListToCorrect) {
    // With `--ipalloc-init consensus=N`, weave ignores PEERS for the quorum, so a right list is not enough.
    const onlyNeedsRestart = hostsWithRightList.includes(id) && configuredConsensus(facts) === null;
    return {
      remedy: onlyNeedsRestart
        ? msg`PEERS on ${hostRef(id)} is right now. Restart weave there, and prime again.`
        : remedy,
      suggestedChange: suggestRestart(configuredConsensus(facts) === null ? id : undefined),
    };
  }
  const byHand = adviseEditByHand(context, [id]);
  if (byHand) return { remedy: msg`${byHand} ${nextStep}` };
  return {
    remedy: msg`${SYNC_ADVICE} to correct PEERS on ${hostRef(id)}. ${nextStep}`,
    suggestedChange: suggestChange(syncConfig.kind, syncSource),
  };
};

/** Reports that prime on this peer needs the wrong number of peers. */
const reportWrongQuorum = (context: FindingContext, peer: Member) => {
  const { id, report, facts } = peer;
  const { configured: memberCount, majority } = context.quorum.mesh;
  const wrong = report && findWrongQuorum(report, id, memberCount, configuredConsensus(facts));
  if (!wrong) return [];
  return findingAbout([id], {
    id: wrong.isSmall ? 'quorum-too-small' : 'quorum-too-big',
    title: msg`Wrong quorum on ${hostRef(id)}: ${wrong.quorum}, not ${majority}`,
    because: `Prime counts wrong: ${wrong.because}.${wrong.isSmall ? ' A minority could make a cluster of its own.' : ''}`,
    ...adviseOnQuorum(context, peer, wrong),
  });
};

const reportIdle = (context: FindingContext) => {
  if (context.quorum.ipam.phase !== 'idle') return [];
  const { configured: memberCount, cliques } = context.quorum.mesh;
  const idle = membersWhere(context, ({ report }) => report !== null);
  // Prime on a peer outside the largest group of peers that see each other may wait forever.
  const [largestGroup = []] = cliques;
  const peerToPrime = idle.find((id) => largestGroup.includes(id)) ?? idle[0];
  return findingAbout(idle, {
    id: 'not-primed',
    // With an empty subject it stays the same finding while more peers come up.
    subject: [],
    title: 'Not primed yet',
    because: `${idle.length} of ${memberCount} peers are up, and none has addresses.`,
    remedy: 'When all peers are up, run weave prime on one of them.',
    suggestedChange: suggestChange(primePeer.kind, peerToPrime),
  });
};

/** Reports that the `electors`, the peers that have started the election, wait for more peers. */
const reportWaitingPrime = (
  context: FindingContext,
  electors: readonly Member[],
  hasWrongQuorum: boolean,
) => {
  const { phase, quorum, known: peersInElection } = context.quorum.ipam;
  if (
    phase !== 'awaiting-consensus' ||
    quorum === null ||
    peersInElection === null ||
    peersInElection >= quorum
  )
    return [];

  const waiting = electors.map(({ id }) => id);
  const absent = membersWhere(context, ({ id }) => !electors.some(({ reported }) => reported?.sees.has(id)));
  const finding = {
    id: 'awaiting-consensus',
    title: `Prime is waiting: ${peersInElection} of ${quorum} needed peers up`,
    because:
      absent.length > 0
        ? msg`${listHosts(waiting)} can't see ${listHosts(absent)}.`
        : msg`${listHosts(waiting)} sees all peers, and still counts ${peersInElection}.`,
  } as const;

  const { configured: memberCount } = context.quorum.mesh;
  const waitsForever = hasWrongQuorum && quorum > memberCount;
  if (waitsForever)
    return findingAbout(waiting, {
      ...finding,
      remedy: `Correct the quorum first: the cluster has only ${memberCount} peers.`,
      // The finding about the wrong quorum has the cause.
      isEffect: true,
    });

  const stopped = absent.find((id) => findMember(context, id)?.state === 'stopped');
  const missing = absent.length > 0 ? listHosts(absent) : 'the missing peers';
  return findingAbout(waiting, {
    ...finding,
    remedy: msg`Start or reconnect ${missing}. The prime then finishes by itself.`,
    suggestedChange: suggestRestart(stopped) ?? suggestChange(primePeer.kind, waiting[0]),
  });
};

/** Reports that no addresses are allocated: nobody ran prime, prime waits for peers, or it has the wrong quorum. */
export const reportNotPrimed = (context: FindingContext) => {
  const lack = describeLackOfElectors(context);
  if (lack && context.reports.length > 0) {
    const { observers: culprits, ...texts } = lack;
    return findingAbout(context.reports, {
      id: 'not-primed',
      subject: ['observers'],
      title: 'Too few peers can vote in prime',
      culprits,
      ...texts,
    });
  }
  const electors = context.peers.filter(({ ipam }) => ipam.phase === 'awaiting-consensus');
  const wrongQuorums = electors.flatMap((peer) => reportWrongQuorum(context, peer));
  return [
    ...reportIdle(context),
    ...reportWaitingPrime(context, electors, wrongQuorums.length > 0),
    ...wrongQuorums,
  ];
};
