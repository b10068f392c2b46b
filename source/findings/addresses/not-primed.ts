import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { configuredConsensus, findWrongQuorum, type WrongQuorum } from '../../cluster/ipam/election.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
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

/** Returns the advice for a peer with a wrong quorum. A restart helps only once its PEERS is right. */
const adviseOnQuorum = (context: FindingContext, { id, facts }: Member, { remedy }: WrongQuorum): Advice => {
  const hostsWithRightList = ruleHosts(context, peerListRule, 'ok');
  const [source] = hostsWithRightList;
  const then = 'Then restart weave there, and prime again.';
  if (source === undefined || !ruleFailsOn(context, peerListRule, [id])) {
    const onlyNeedsRestart = hostsWithRightList.includes(id) && configuredConsensus(facts) === null;
    return {
      remedy: onlyNeedsRestart
        ? msg`PEERS on ${hostRef(id)} is right now. Restart weave there, and prime again.`
        : remedy,
      suggestedChange: suggestRestart(id),
    };
  }
  const byHand = adviseEditByHand(context, [id]);
  if (byHand) return { remedy: msg`${byHand} ${then}` };
  return {
    remedy: msg`Sync the config to correct PEERS on ${hostRef(id)}. ${then}`,
    suggestedChange: suggestChange(syncConfig.kind, source),
  };
};

/** Reports that prime on this peer needs the wrong number of peers. */
const reportWrongQuorum = (context: FindingContext, peer: Member) => {
  const { id, report, facts } = peer;
  const { configured, majority } = context.quorum.mesh;
  const wrong = report && findWrongQuorum(report, id, configured, configuredConsensus(facts));
  if (!wrong) return [];
  return findingAbout([id], {
    id: wrong.isSmall ? 'quorum-too-small' : 'quorum-too-big',
    title: msg`Wrong quorum on ${hostRef(id)}: ${wrong.quorum}, not ${majority}`,
    because: `Prime counts wrong: ${wrong.because}.${wrong.isSmall ? ' A minority could make a cluster of its own.' : ''}`,
    ...adviseOnQuorum(context, peer, wrong),
  });
};

/** Reports that nobody has run prime. */
const reportIdle = (context: FindingContext) => {
  if (context.quorum.ipam.phase !== 'idle') return [];
  const { configured, cliques } = context.quorum.mesh;
  const idle = membersWhere(context, ({ report }) => report !== null);
  return findingAbout(idle, {
    id: 'not-primed',
    subject: [],
    title: 'Not primed yet',
    because: `${idle.length} of ${configured} peers are up, and none has addresses.`,
    remedy: 'When all peers are up, run weave prime on one of them.',
    // Prime on a peer outside the largest group may wait forever.
    suggestedChange: suggestChange(primePeer.kind, idle.find((id) => cliques[0]?.includes(id)) ?? idle[0]),
  });
};

/** Reports that prime on the `electors` waits for more peers. */
const reportWaitingPrime = (
  context: FindingContext,
  electors: readonly Member[],
  hasWrongQuorum: boolean,
) => {
  const { phase, quorum, known } = context.quorum.ipam;
  if (phase !== 'awaiting-consensus' || quorum === null || known === null || known >= quorum) return [];

  const waiting = electors.map(({ id }) => id);
  const absent = membersWhere(context, ({ id }) => !electors.some(({ reported }) => reported?.sees.has(id)));
  const finding = {
    id: 'awaiting-consensus',
    title: `Prime is waiting: ${known} of ${quorum} needed peers up`,
    because:
      absent.length > 0
        ? msg`${listHosts(waiting)} can't see ${listHosts(absent)}.`
        : msg`${listHosts(waiting)} sees all peers, and still counts ${known}.`,
  } as const;

  const { configured } = context.quorum.mesh;
  const waitsForever = hasWrongQuorum && quorum > configured;
  if (waitsForever)
    return findingAbout(waiting, {
      ...finding,
      remedy: `Correct the quorum first: the cluster has only ${configured} peers.`,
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
  const electors = context.peers.filter(({ ipam }) => ipam.phase === 'awaiting-consensus');
  const wrongQuorums = electors.flatMap((peer) => reportWrongQuorum(context, peer));
  return [
    ...reportIdle(context),
    ...reportWaitingPrime(context, electors, wrongQuorums.length > 0),
    ...wrongQuorums,
  ];
};
