import { clean } from '../base/text/clean.ts';
import { procedures } from '../change/procedures/index.ts';
import { type ClusterView, changesMembers, type PeerView } from '../cluster/cluster-view.ts';
import type { Severity } from '../cluster/describe/describe.ts';
import type { RingVersion } from '../cluster/ipam/ring.ts';
import type { LinkFault } from '../cluster/links.ts';
import type { PeerDirectory } from '../cluster/members/peer-directory.ts';
import { linkBetween, type MissingLink } from '../cluster/missing-links.ts';
import type { Rule } from '../cluster/rules/rule.ts';
import { type Host, type HostState, hostNow } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';

/** The changes that can fix a finding, as `status --json` calls them. */
export const fixKinds = [
  'bootstrap',
  'prime',
  'reclaim-peer',
  'restart-peer',
  'align',
  'wipe-peer',
  'adopt',
] as const;

/** `target` is null if the change is about the whole cluster. For `reclaim-peer` it may be an old peer name. */
export type Fix = { readonly kind: (typeof fixKinds)[number]; readonly target: HostAddress | null };

/** A problem for people. Scripts match on the ids, so they never change. */
export type Finding = {
  readonly id: string;
  readonly severity: Severity;
  readonly peers: readonly HostAddress[];
  readonly title: string;
  readonly because: string;
  readonly remedy: string;
  /** The remedy again, with each command on a line of its own. Screens and `status` show these instead. */
  readonly steps?: readonly string[];
  /** The change that would help. */
  readonly cure?: Fix;
  /** The cure, if its checks let it through. Else `blocked` says why not. */
  readonly fix?: Fix;
  readonly blocked?: string;
};

export type Found = Omit<Finding, 'fix' | 'blocked'> & {
  /** The peers with the cause, if not all of `peers`. */
  readonly culprits?: readonly HostAddress[];
  /** The texts are about addresses, so these are not replaced by host names. */
  readonly isVerbatim?: boolean;
};

/** Whether weave there made a cluster of its own: no peer knows an owner of its addresses. */
const hasOwnRing = ({ poll }: HostState, rings: readonly RingVersion[]): boolean => {
  const entries = (poll?.kind === 'report' && poll.report.ipam?.entries) || [];
  const owners = new Set(rings.flatMap((ring) => ring.entries.map(({ owner }) => owner)));
  return entries.length > 0 && owners.size > 0 && !entries.some(({ owner }) => owners.has(owner));
};

/** A member of the cluster. */
export type Member = PeerView & Host;
/** A host of the config that is no member. */
export type Spare = Host & { readonly host: HostState };
/** A link between two members that one of them can't make. */
export type BrokenLink = LinkFault & { readonly to: HostAddress };

/** The view as findings read it: without what a running change does to its target. */
export type FindingContext = Omit<ClusterView, 'peers'> & {
  readonly peers: readonly Member[];
  readonly spares: readonly Spare[];
  readonly directory: PeerDirectory;
  readonly changing: HostAddress | null;
  readonly brokenLinks: readonly BrokenLink[];
};

/** Whether weave is ready, and the host was read since it last started or stopped. */
const isAtRest = ({ state, host }: PeerView): boolean =>
  state === 'ready' &&
  (host.reading?.at ?? 0) >= (host.since ?? 0) &&
  !['activating', 'deactivating'].includes(hostNow(host).unit?.active ?? '');

export const contextOf = (view: ClusterView): FindingContext => {
  const { change, outside, elsewhere, space, faults } = view;
  const changing = change?.target ?? null;
  const isApart = (host: HostState) => change?.effect === 'adds' && hasOwnRing(host, space.rings);
  return {
    ...view,
    changing,
    directory: view.memory.directory,
    peers: view.peers.map((peer) => {
      const isInFlux = peer.id === changing && (changesMembers(change) || !isAtRest(peer));
      const host = isInFlux ? { ...peer.host, reading: null } : peer.host;
      return { ...peer, ...hostNow(host), host };
    }),
    spares: outside
      .map((host) => ({ ...hostNow(host), host }))
      .filter(({ id, host }) => !elsewhere.has(id) && (id !== changing || isApart(host))),
    brokenLinks: faults.flatMap(({ to, ...fault }) =>
      to === null || to === changing || fault.from === changing ? [] : { to, ...fault },
    ),
  };
};

/** Why there are two clusters. */
export const STARTED_APART =
  'Weave was started with a wrong or empty PEERS. Both hand out the same addresses.';

/** A warning about these peers, or nothing without peers. */
export const about = (
  peers: readonly (HostAddress | { readonly id: HostAddress })[],
  given: Omit<Found, 'peers' | 'severity'> & Partial<Pick<Finding, 'severity'>>,
): readonly Found[] => {
  const ids = peers.map((peer) => (typeof peer === 'string' ? peer : peer.id));
  return ids.length === 0 ? [] : [{ severity: 'warning', ...given, peers: ids }];
};

/** Whether a rule fails for any of these peers. */
export const fails = ({ results }: FindingContext, rule: Rule, peers: readonly HostAddress[]): boolean =>
  results.get(rule.id)?.some(({ host, state }) => state === 'problem' && peers.includes(host)) === true;

/** Sorts members as the config does, each once. Null is left out. */
export const inOrder = (
  { directory }: FindingContext,
  ids: Iterable<HostAddress | null>,
): readonly HostAddress[] => {
  const all = new Set(ids);
  return directory.ids.filter((id) => all.has(id));
};

export const which = ({ peers }: FindingContext, is: (peer: Member) => boolean): readonly HostAddress[] =>
  peers.filter(is).map(({ id }) => id);

export const memberOf = ({ peers }: FindingContext, id: HostAddress | null | undefined): Member | undefined =>
  peers.find((peer) => peer.id === id);

export const quote = (text: string): string => `“${clean(text, 160)}”`;

/** `h1 says of h3: “connection refused”` */
export const linkErrorText = ({ from, to, info }: LinkFault): string =>
  `${from} says of ${to}: ${quote(info)}`;

/** Of two peers without a link, the one that is stopped, or that fewer peers see. */
export const likelyCause = ({ quorum, peers }: FindingContext, { from, to }: BrokenLink): HostAddress => {
  const rank = (id: HostAddress): number => {
    if (peers.find((peer) => peer.id === id)?.state === 'stopped') return Number.POSITIVE_INFINITY;
    const group = quorum.mesh.cliques.findIndex((ids) => ids.includes(id));
    return group < 0 ? peers.length : group;
  };
  return rank(from) > rank(to) ? from : to;
};

/** A broken link with the ends that are at fault: the same that the rows call degraded. */
export const asMissing = (context: FindingContext, link: BrokenLink): MissingLink =>
  linkBetween(context.missingLinks, link.from, link.to) ?? {
    ends: [link.from, link.to],
    atFault: [likelyCause(context, link)],
  };

export const causesOf = (context: FindingContext, links: readonly BrokenLink[]): readonly HostAddress[] =>
  inOrder(
    context,
    links.flatMap((link) => asMissing(context, link).atFault),
  );

/** Null is the whole cluster; without a target there is no cure. */
export const cureBy = (kind: Fix['kind'], target: HostAddress | null | undefined): Fix | undefined =>
  target === undefined ? undefined : { kind, target };

/** The lines of a remedy. `now`: the remedy, or what a lock has put in its place. */
export const remedyLines = ({ remedy, steps }: Finding, now: string): readonly string[] =>
  steps && now === remedy ? steps : [now];

/** `weave-console restart 10.0.0.15` */
export const fixCommand = ({ kind, target }: Fix): string =>
  `weave-console ${procedures[kind].command}${target === null ? '' : ` ${target}`}`;
