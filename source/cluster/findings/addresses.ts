import { readSeeds } from '../connection-info.ts';
import { consensusOf, wrongQuorum } from '../election.ts';
import {
  about,
  type FindingContext,
  fixBy,
  inOrder,
  memberOf,
  quote,
  STARTED_APART,
  startable,
  which,
} from '../finding-context.ts';
import type { Found } from '../findings.ts';
import type { PeerId } from '../inventory.ts';
import type { PeerName } from '../peer-report.ts';
import type { RingConflict } from '../ring.ts';
import { names } from '../rules/rule.ts';
import { sharingNames } from './names.ts';

/** No addresses are allocated: nobody ran prime, or it waits, or it counts wrong. */
export const notPrimed = (context: FindingContext): readonly Found[] => {
  const { view, peers } = context;
  const { phase, quorum, known } = view.quorum.ipam;
  const { configured, majority } = view.quorum.mesh;
  const electors = peers.filter(({ ipam }) => ipam.phase === 'awaiting-consensus');
  const waiting = electors.map(({ id }) => id);
  const idle = phase === 'idle' ? which(context, ({ report }) => report !== null) : [];
  const isShort = phase === 'awaiting-consensus' && quorum !== null && known !== null && known < quorum;
  const absent = which(context, ({ id }) => !electors.some(({ reported }) => reported?.sees.has(id)));
  const stopped = startable(context, absent);
  return [
    ...about(idle, {
      id: 'not-primed',
      title: 'Not primed yet',
      because: `${idle.length} of ${configured} peers are up, and none has addresses.`,
      remedy: 'When all peers are up, run weave prime on one of them.',
      // Prime on a peer outside the largest group may wait forever.
      ...fixBy('prime', idle.find((id) => view.quorum.mesh.cliques[0]?.includes(id)) ?? idle[0]),
    }),
    ...about(isShort ? waiting : [], {
      id: 'awaiting-consensus',
      title: `Prime is waiting: ${known} of ${quorum} needed peers up`,
      because:
        absent.length > 0
          ? `${names(waiting)} can't see ${names(absent)}.`
          : `${names(waiting)} sees all peers, and still counts ${known}.`,
      remedy: `Start or reconnect ${absent.length > 0 ? names(absent) : 'the missing peers'}. Prime then ends by itself.`,
      ...(stopped === undefined ? fixBy('prime', waiting[0]) : fixBy('restart-peer', stopped)),
    }),
    ...electors.flatMap(({ id, report, facts }) => {
      const wrong = report && wrongQuorum(report, id, id, configured, consensusOf(facts));
      if (!wrong) return [];
      return about([id], {
        id: wrong.isSmall ? 'quorum-too-small' : 'quorum-too-big',
        title: `Wrong quorum on ${id}: ${wrong.quorum}, not ${majority}`,
        because: `Prime counts wrong: ${wrong.because}.${wrong.isSmall ? ' A minority could make a cluster of its own.' : ''}`,
        remedy: wrong.remedy,
        ...fixBy('restart-peer', id),
      });
    }),
  ];
};

/** An owner of addresses that some peers can't reach. */
type LostOwner = {
  readonly name: PeerName;
  readonly nickname: string;
  readonly size: number;
  /** The peers that can't reach it. */
  readonly by: readonly PeerId[];
};

const lostOwners = ({ peers }: FindingContext): readonly LostOwner[] => {
  const lost = new Map<PeerName, LostOwner>();
  for (const { id, report } of peers) {
    const entries = (report?.ipam?.entries ?? []).filter(({ known }) => !known);
    for (const { owner: name, nickname } of entries) {
      const { size = 0, by = [] } = lost.get(name) ?? {};
      if (by.includes(id)) continue;
      const owned = entries.reduce((sum, entry) => sum + (entry.owner === name ? entry.size : 0), 0);
      lost.set(name, { name, nickname, size: Math.max(size, owned), by: [...by, id] });
    }
  }
  return [...lost.values()];
};

const shareOf = ({ view }: FindingContext, owners: readonly LostOwner[]): string => {
  const size = owners.reduce((sum, owner) => sum + owner.size, 0);
  const range = view.space.rangeSize;
  return range ? `${Math.max(1, Math.round((size / range) * 100))}% of the addresses` : `${size} addresses`;
};

/** The network is cut between peers that run. */
const partition = (context: FindingContext, cut: readonly LostOwner[]): readonly Found[] => {
  const involved = new Set(cut.flatMap((owner) => [context.directory.byRef(owner), ...owner.by]));
  // Weave mixes up peers with the same name, which looks like a partition.
  const clones = sharingNames(context);
  const parts = context.view.quorum.mesh.cliques
    .filter((part) => part.some((id) => involved.has(id)))
    .filter((part, index) => index === 0 || !part.every((id) => clones.has(id)));
  if (clones.size > 0 && parts.length < 2) return [];
  return about(parts.slice(1).flat(), {
    id: 'owner-unreachable',
    title: `SPLIT: ${parts.map(names).join(' | ')}`,
    because: 'The network between them is down. Each part keeps handing out its own addresses.',
    remedy: 'Fix the network (6783/tcp, 6783-6784/udp), and wait two minutes. Remove no peer until then.',
  });
};

/**
 * The owner that is most likely dead, so that its removal is offered: SSH finds nobody there, and all other peers see each
 * other, but not this one. Several lost owners may be a partition, and so may one of two peers.
 */
const deadOwner = (
  { directory, view, peers }: FindingContext,
  owners: readonly LostOwner[],
): PeerId | undefined => {
  const [owner, ...more] = owners;
  const id = owner && directory.byOwner(owner);
  const { cliques, standing } = view.quorum.mesh;
  if (!id || more.length > 0 || cliques.length !== 1 || standing !== 'held') return undefined;
  const poll = peers.find((peer) => peer.id === id)?.host.poll;
  // Any other problem is one of the way there, such as a key that doesn't fit.
  const isNobodyThere =
    poll?.kind === 'silent' &&
    poll.why.layer === 'ssh' &&
    ['timeout', 'unreachable', 'refused'].includes(poll.why.kind);
  const allAgree = peers.every(({ id, report }) => !report?.ipam?.entries.length || owner.by.includes(id));
  const othersUp = directory.ids.every((other) => other === id || cliques[0]?.includes(other));
  return isNobodyThere && allAgree && othersUp ? id : undefined;
};

const unreachableOwners = (context: FindingContext, owners: readonly LostOwner[]): readonly Found[] => {
  const { directory, view, peers } = context;
  const known = inOrder(context, owners.map(directory.byOwner));
  // `stopped` says this already.
  if (known.length === owners.length && known.every((id) => memberOf(context, id)?.state === 'stopped'))
    return [];
  // An unknown owner may be a member that never answered.
  const unknown = owners.filter((owner) => directory.byOwner(owner) === null);
  const silent = which(
    context,
    ({ nickname, host }) => unknown.length > 0 && nickname === null && host.lastReading === null,
  );
  const called = unknown.map(({ name, nickname }) => nickname || name);
  const isMatch = silent.length === unknown.length;
  const who = names([...known, ...(isMatch ? silent : called)]);
  const [it, is, owns] = owners.length === 1 ? ['it', 'is', 'It owns'] : ['them', 'are', 'They own'];
  const alias = isMatch && called.length > 0 ? ` Weave calls ${it} ${names(called)}.` : '';
  const poll = owners.length === 1 ? memberOf(context, known[0])?.host.poll : null;
  const isOn = poll?.kind === 'silent' && poll.why.kind === 'refused';
  // rmpeer must not run twice for a name.
  const marked = view.removed.find((one) => owners.some(({ name }) => name === one.name));
  const [other] = [...known, ...silent];
  const isLastOfTwo = peers.length === 2 && owners.length === 1 && other !== undefined;
  return [
    {
      id: 'owner-unreachable',
      severity: 'warning',
      peers: [...known, ...silent],
      title: `${who} ${is} down`,
      because: `No peer can reach ${it}. ${owns} ${shareOf(context, owners)}.${alias}${isOn ? ` ${who} refuses SSH, so the host is on.` : ''}`,
      remedy: marked
        ? `It is marked as removed. Don't run rmpeer again: see weave-console history show ${marked.run}.`
        : isLastOfTwo
          ? `Check the host itself: it may only be cut off. If it is dead for good: weave-console remove-dead ${other}.`
          : 'Fix the host or its network. If it is dead for good, remove it.',
      ...(marked === undefined && fixBy('reclaim-peer', deadOwner(context, owners))),
    },
  ];
};

/** Nobody can hand out the addresses of an owner that is cut off or gone. */
export const ownersUnreachable = (context: FindingContext): readonly Found[] => {
  const { directory, view } = context;
  const [main = [], ...parts] = view.quorum.mesh.cliques;
  const up = new Set([main, ...parts].flat());
  const lost = lostOwners(context);
  const isUp = (owner: LostOwner) => up.has(directory.byRef(owner) ?? '');
  const [cutOff, dead] = [lost.filter(isUp), lost.filter((owner) => !isUp(owner))];
  const alone = which(context, ({ ipam }) => ipam.phase === 'owners-unreachable');
  const isCutOff = parts.length > 0 && !alone.some((id) => main.includes(id));
  return [
    ...(cutOff.length > 0 ? partition(context, cutOff) : []),
    ...(dead.length > 0 ? unreachableOwners(context, dead) : []),
    ...about(alone, {
      id: 'all-owners-unreachable',
      severity: isCutOff ? 'warning' : 'critical',
      title: `${names(alone)} can't get any addresses`,
      because: isCutOff
        ? `It is cut off from ${names(main)} and owns none.`
        : 'All owners of addresses are gone.',
      remedy: isCutOff
        ? 'Fix the network, and wait.'
        : 'If the old owners are dead for good, run weave rmpeer for each, all on one host.',
    }),
  ];
};

/** Peers that name another owner of a range than a majority does; none if no majority agrees. */
const minorityAbout = (context: FindingContext, token: string): readonly PeerId[] => {
  const groups = Map.groupBy(
    context.view.space.rings,
    ({ entries }) => entries.find((entry) => entry.token === token)?.owner,
  );
  const [most = [], ...others] = [...groups.values()]
    .map((rings) => rings.flatMap(({ observers }) => observers))
    .sort((a, b) => b.length - a.length);
  return most.length >= context.view.quorum.mesh.majority ? inOrder(context, others.flat()) : [];
};

/**
 * Whether the minority only has the new owner of a range sooner than the others: gossip takes its time. Then the old owner
 * will be the minority.
 */
const isSpreading = (context: FindingContext, { lasts, token, peers: [old = ''] }: RingConflict): boolean => {
  const minority = minorityAbout(context, token);
  return (
    !lasts &&
    !minority.includes(old) &&
    context.view.quorum.mesh.cliques.some(
      (group) => group.includes(old) && minority.some((id) => group.includes(id)),
    )
  );
};

/** One of two clusters. `text` names it. */
type Side = { readonly peers: readonly PeerId[]; readonly text: string };

const sidesOf = (context: FindingContext): readonly Side[] => {
  const { view, clusters } = context;
  if (clusters.length < 2) return sidesByRefusal(context);
  const holders = clusters.map((rings) => rings.flatMap(({ observers }) => observers));
  return holders.map((own) => {
    const rivals = holders.flatMap((other) => (other === own ? [] : other));
    // A silent peer belongs to the side that sees it, unless both do.
    const silent = view.quorum.mesh.cliques
      .filter((group) => group.some((id) => own.includes(id)) && !group.some((id) => rivals.includes(id)))
      .flatMap((group) => group.filter((id) => !memberOf(context, id)?.report));
    const peers = inOrder(context, [...own, ...silent]);
    return { peers, text: names(peers) };
  });
};

/** If only one side reports: weave names the other side when it refuses a link. */
const sidesByRefusal = (context: FindingContext): readonly Side[] => {
  const { directory, faults } = context;
  const refusals = faults.filter(({ fault }) => fault === 'seeded-apart');
  const from = refusals[0]?.from;
  if (from === undefined) return [];
  const own = refusals.filter((one) => one.from === from);
  const seeds = own.map(({ info }) => readSeeds(info)).find((found) => found !== null) ?? [];
  const others = [...seeds.map(directory.byRef), ...own.map(({ to }) => to)];
  const peers = inOrder(context, others).filter((id) => id !== from);
  const linked = context.view.quorum.mesh.cliques.find((group) => group.includes(from)) ?? [from];
  const side = linked.filter((id) => !peers.includes(id));
  const text =
    peers.length > 0 ? names(peers) : seeds.map(({ name, nickname }) => nickname || name).join(' ');
  return [
    { peers: side, text: names(side) },
    { peers, text },
  ];
};

/** A peer was started with a wrong PEERS and made a cluster of its own. */
export const seededApart = (context: FindingContext): readonly Found[] => {
  const [kept, ...others] = sidesOf(context).toSorted((a, b) => b.peers.length - a.peers.length);
  if (kept === undefined || others.length === 0) return [];
  const lone = others.map(({ text }) => text).join(' ');
  const hasMajority = kept.peers.length >= context.view.quorum.mesh.majority;
  const culprits = others.flatMap(({ peers }) => peers);
  return [
    {
      id: 'seeded-apart',
      severity: 'critical',
      peers: [...kept.peers, ...culprits],
      culprits,
      title: `2 clusters: ${kept.text} | ${lone}`,
      because: STARTED_APART,
      remedy: hasMajority
        ? `Keep ${kept.text}. Correct PEERS on ${lone}, then reset weave there.`
        : 'Choose the side to keep. On the other one correct PEERS, then reset weave.',
      ...(hasMajority && fixBy('wipe-peer', others[0]?.peers[0])),
    },
  ];
};

/** Two peers may hand out the same address. */
export const addressConflicts = (context: FindingContext): readonly Found[] => {
  const { conflicts, view, faults } = context;
  const refusals = faults.filter(({ fault }) => fault === 'ring-conflict');
  const [first] = conflicts;
  const [refusal] = refusals;
  const because = first
    ? conflictText(context, first)
    : refusal && `${refusal.from} says: ${quote(refusal.info)}.`;
  if (because === undefined) return [];
  const isCertain = refusals.length > 0 || conflicts.some(({ certain }) => certain);
  const peers = inOrder(context, [
    ...conflicts.flatMap((conflict) => conflict.peers),
    ...refusals.map(({ from }) => from),
  ]);
  const wrong = conflicts.flatMap(({ kind, token, peers: owners }) => {
    // Here the majority may be wrong: only the owner has the newest data at first.
    if (kind === 'stuck') return owners;
    const minority = minorityAbout(context, token);
    if (minority.length > 0) return minority;
    return kind === 'two-owners'
      ? view.space.rings.flatMap(({ observers }) => observers)
      : owners.slice(0, 1);
  });
  if (refusals.length === 0 && conflicts.every(({ kind }) => kind === 'stuck'))
    return [
      {
        id: 'ring-divergence',
        severity: 'warning',
        peers,
        culprits: peers,
        title: `Old address data: ${names(peers)}`,
        because: `${because} Updates from the other peers don't arrive there.`,
        remedy: `Reset no peer. Restart weave on ${names(peers)}, one after the other: each gets the new data when it connects.`,
        ...fixBy('restart-peer', peers[0]),
      },
    ];
  const mustWait = first !== undefined && isSpreading(context, first);
  return [
    {
      id: 'ring-divergence',
      severity: isCertain ? 'critical' : 'warning',
      peers,
      culprits: conflicts.length === 0 ? peers : wrong,
      title: `${isCertain ? 'Address conflict' : 'Possible address conflict'}: ${names(peers)}`,
      because: `${because} Two containers can get the same address.`,
      remedy: !isCertain
        ? 'Check again in a minute: a running change looks the same. Make no other change until this is gone.'
        : mustWait
          ? 'Make no other change. Check again in a minute: the other peers may not know the new owner yet.'
          : 'Make no other change. Reset weave on the smaller side only. Its containers lose the network.',
      ...(isCertain && first && !mustWait && fixBy('wipe-peer', minorityAbout(context, first.token)[0])),
    },
  ];
};

const conflictText = (context: FindingContext, { kind, token, peers, owners }: RingConflict): string => {
  const [ours, theirs] = owners.map((name) => context.directory.byRef({ name, nickname: '' }) ?? name);
  switch (kind) {
    case 'two-owners':
      return `${ours} and ${theirs} both own ${token}.`;
    case 'claimed':
      return `${ours} says that it owns ${token}, others say that ${theirs} does.`;
    case 'stuck':
      return `${names(inOrder(context, peers))} ${peers.length === 1 ? 'has' : 'have'} old data about the owner of ${token}.`;
  }
};
