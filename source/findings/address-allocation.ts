import { listNames } from '../base/text/formatting.ts';
import { primePeer } from '../change/procedures/prime.ts';
import { resetPeer } from '../change/procedures/reset.ts';
import { restartPeer } from '../change/procedures/restart.ts';
import { configuredConsensus, findWrongQuorum } from '../cluster/ipam/election.ts';
import { groupByOwnership } from '../cluster/ipam/owners.ts';
import { isProvenConflict, type RingConflict } from '../cluster/ipam/ring-conflicts.ts';
import type { HostAddress } from '../host/inventory.ts';
import {
  excerpt,
  type FindingContext,
  findingAbout,
  findMember,
  inConfigOrder,
  membersWhere,
  type RawFinding,
  suggestChange,
} from './finding.ts';

/** Reports that no addresses are allocated: nobody ran prime, prime waits for peers, or it has the wrong quorum. */
export const reportNotPrimed = (context: FindingContext): readonly RawFinding[] => {
  const { peers } = context;
  const { phase, quorum, known } = context.quorum.ipam;
  const { configured, majority } = context.quorum.mesh;
  const electors = peers.filter(({ ipam }) => ipam.phase === 'awaiting-consensus');
  const waiting = electors.map(({ id }) => id);
  const idle = phase === 'idle' ? membersWhere(context, ({ report }) => report !== null) : [];
  const isShort = phase === 'awaiting-consensus' && quorum !== null && known !== null && known < quorum;
  const absent = membersWhere(context, ({ id }) => !electors.some(({ reported }) => reported?.sees.has(id)));
  const stopped = absent.find((id) => findMember(context, id)?.state === 'stopped');
  return [
    ...findingAbout(idle, {
      id: 'not-primed',
      title: 'Not primed yet',
      because: `${idle.length} of ${configured} peers are up, and none has addresses.`,
      remedy: 'When all peers are up, run weave prime on one of them.',
      // Prime on a peer outside the largest group may wait forever.
      suggestedChange: suggestChange(
        'prime',
        idle.find((id) => context.quorum.mesh.cliques[0]?.includes(id)) ?? idle[0],
      ),
    }),
    ...findingAbout(isShort ? waiting : [], {
      id: 'awaiting-consensus',
      title: `Prime is waiting: ${known} of ${quorum} needed peers up`,
      because:
        absent.length > 0
          ? `${listNames(waiting)} can't see ${listNames(absent)}.`
          : `${listNames(waiting)} sees all peers, and still counts ${known}.`,
      remedy: `Start or reconnect ${absent.length > 0 ? listNames(absent) : 'the missing peers'}. The prime then finishes by itself.`,
      suggestedChange: suggestChange(restartPeer.kind, stopped) ?? suggestChange(primePeer.kind, waiting[0]),
    }),
    ...electors.flatMap(({ id, report, facts }) => {
      const wrong = report && findWrongQuorum(report, id, id, configured, configuredConsensus(facts));
      if (!wrong) return [];
      return findingAbout([id], {
        id: wrong.isSmall ? 'quorum-too-small' : 'quorum-too-big',
        title: `Wrong quorum on ${id}: ${wrong.quorum}, not ${majority}`,
        because: `Prime counts wrong: ${wrong.because}.${wrong.isSmall ? ' A minority could make a cluster of its own.' : ''}`,
        remedy: wrong.remedy,
        suggestedChange: suggestChange(restartPeer.kind, id),
      });
    }),
  ];
};

/** Returns the peers that name another owner of a range than the majority does; none if no majority agrees. */
const minorityAbout = (context: FindingContext, token: string): readonly HostAddress[] => {
  const [most = [], ...others] = groupByOwnership(context.reports, token).sides;
  const minority = others.flat().map(({ id }) => id);
  return most.length >= context.quorum.mesh.majority ? inConfigOrder(context, minority) : [];
};

/**
 * Whether the minority only has the new owner of a range sooner than the others: gossip takes its time. Then the old owner
 * will be the minority.
 */
const isSpreading = (context: FindingContext, { lasts, token, peers: [old = ''] }: RingConflict): boolean => {
  const minority = minorityAbout(context, token);
  const linked = context.quorum.mesh.cliques.find((group) => group.includes(old)) ?? [];
  return !lasts && !minority.includes(old) && minority.some((id) => linked.includes(id));
};

/**
 * Reports that the peers disagree on who owns addresses, so that two containers may get the same one. If gossip only fails
 * to update some peers, the finding is a warning about old address data.
 */
export const reportAddressConflicts = (context: FindingContext): RawFinding | [] => {
  const { conflicts, faults } = context;
  const refusals = faults.filter(({ fault }) => fault === 'ring-conflict');
  const [first] = conflicts;
  const [refusal] = refusals;
  const because = first
    ? conflictText(context, first)
    : refusal && `${refusal.from} says: ${excerpt(refusal.info)}.`;
  if (because === undefined) return [];
  const isCertain = refusals.length > 0 || conflicts.some(isProvenConflict);
  const peers = inConfigOrder(context, [
    ...conflicts.flatMap((conflict) => conflict.peers),
    ...refusals.map(({ from }) => from),
  ]);
  const wrong = conflicts.flatMap(({ kind, token, peers: owners }) => {
    // Here the majority may be wrong: only the owner has the newest data at first.
    if (kind === 'stuck') return owners;
    const minority = minorityAbout(context, token);
    if (minority.length > 0) return minority;
    return kind === 'two-owners'
      ? context.space.rings.flatMap(({ observers }) => observers)
      : owners.slice(0, 1);
  });
  const isOnlyOld = refusals.length === 0 && conflicts.every(({ kind }) => kind === 'stuck');
  // Gossip stops at a cut network before weave notices it. The missing links are the finding then.
  if (isOnlyOld && context.missingLinks.some(({ ends }) => ends.some((id) => peers.includes(id)))) return [];
  if (isOnlyOld)
    return {
      id: 'ring-divergence',
      severity: 'warning',
      peers,
      title: `Old address data: ${listNames(peers)}`,
      because: `${because} Updates from the other peers don't arrive there.`,
      remedy: `Do not reset any peer. Restart weave on ${listNames(peers)}, one after the other: each gets the new data when it connects.`,
      suggestedChange: suggestChange(restartPeer.kind, peers[0]),
    };
  const mustWait = first !== undefined && isSpreading(context, first);
  return {
    id: 'ring-divergence',
    severity: isCertain ? 'critical' : 'warning',
    peers,
    culprits: conflicts.length === 0 ? peers : wrong,
    title: `${isCertain ? 'Address conflict' : 'Possible address conflict'}: ${listNames(peers)}`,
    because: `${because} Two containers can get the same address.`,
    remedy: !isCertain
      ? 'Check again in a minute: a running change looks the same. Make no other change until this is gone.'
      : mustWait
        ? 'Make no other change. Check again in a minute: the other peers may not know the new owner yet.'
        : 'Make no other change. Reset weave on the smaller side only. Its containers lose the network.',
    suggestedChange:
      isCertain && first && !mustWait
        ? suggestChange(resetPeer.kind, minorityAbout(context, first.token)[0])
        : undefined,
  };
};

const conflictText = (context: FindingContext, { kind, token, peers, owners }: RingConflict): string => {
  const [ours, theirs] = owners.map((name) => context.directory.byRef({ name, nickname: '' }) ?? name);
  switch (kind) {
    case 'two-owners':
      return `${ours} and ${theirs} both own ${token}.`;
    case 'claimed':
      return `${ours} says that it owns ${token}, others say that ${theirs} does.`;
    case 'stuck':
      return `${listNames(inConfigOrder(context, peers))} ${peers.length === 1 ? 'has' : 'have'} old data about the owner of ${token}.`;
  }
};
