import { clean } from '../base/text/clean.ts';
import {
  commandLines,
  consoleCommand,
  hostRef,
  type Message,
  msg,
  type PastedCommand,
} from '../base/text/message.ts';
import type { Need } from '../change/describe/obstacles.ts';
import type { NextChange } from '../change/history/next-change.ts';
import { adoptCluster } from '../change/procedures/adopt.ts';
import { createCluster } from '../change/procedures/create.ts';
import { healSplit } from '../change/procedures/heal.ts';
import { procedures } from '../change/procedures/index.ts';
import { movePeer } from '../change/procedures/move.ts';
import { primePeer } from '../change/procedures/prime.ts';
import { removeDeadPeer } from '../change/procedures/remove-dead.ts';
import { resetPeer } from '../change/procedures/reset.ts';
import { restartPeer } from '../change/procedures/restart.ts';
import { restartAllTogether } from '../change/procedures/restart-together.ts';
import { syncConfig } from '../change/procedures/sync.ts';
import {
  addedHosts,
  type ClusterView,
  changedHosts,
  changesMembers,
  type PeerView,
} from '../cluster/cluster-view.ts';
import { isRestarting, type Severity } from '../cluster/describe/peer-status.ts';
import { advisedSyncSource } from '../cluster/describe/sync-sources.ts';
import { withDetectedSetup } from '../cluster/host-layout.ts';
import type { PeerDirectory } from '../cluster/identity/directory.ts';
import type { LinkFault } from '../cluster/link-states.ts';
import { hostsInMaintenance, isInMaintenance, lacksOnlyPlannedLinks } from '../cluster/maintenance.ts';
import { hasOwnRing } from '../cluster/members/signs.ts';
import { findMissingLink, type MissingLink } from '../cluster/missing-links.ts';
import type { Rule } from '../cluster/rules/rule.ts';
import { hostsInState, type RuleResult } from '../cluster/rules/rule.ts';
import { currentHost, type Host, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { unitName } from '../remote/unit.ts';

// This file has the types and helpers that the `report…` functions share. These read a view: all that is known of the
// cluster at one moment. For each host it has weave's own status report, and a reading of the host's facts.

/** The changes that can fix a finding, as `status --json` calls them. */
export const fixKinds = [
  createCluster.kind,
  primePeer.kind,
  removeDeadPeer.kind,
  restartPeer.kind,
  syncConfig.kind,
  resetPeer.kind,
  adoptCluster.kind,
  healSplit.kind,
  movePeer.kind,
  restartAllTogether.kind,
] as const;

/** The fixes that can't be undone. */
export const irreversibleFixes = [removeDeadPeer.kind, resetPeer.kind, healSplit.kind] as const;

/** A change that can fix a finding. */
export type Fix = {
  readonly kind: (typeof fixKinds)[number];
  /** The host to change; null for the whole cluster. For `removeDeadPeer` it may be a peer name that no host has. */
  readonly target: HostAddress | null;
  /** The positional arguments of its command after the target. */
  readonly args?: readonly string[];
};

/**
 * A finding as a `report…` function returns it: before its messages are rendered, and before its suggested change is
 * checked. `table.ts` declares the ids.
 */
export type RawFinding<Id extends string = string> = {
  readonly id: Id;
  readonly severity: Severity;
  /** The hosts that it is about; may be empty. */
  readonly peers: readonly HostAddress[];
  readonly title: Message;
  /** What differs between the peers, such as `PEERS`, if the title says that something differs. */
  readonly setting?: string;
  /**
   * The words that distinguish it from other findings with its id, in any order; by default `peers`.
   * They identify it from one view to the next.
   */
  readonly subject?: readonly string[];
  /** What its title reports, if findings with other causes report the same. */
  readonly symptom?: 'down' | 'no-link' | 'cut-off' | 'no-dns';
  /** The names and addresses of the hosts that it is about, if they have no row. */
  readonly aliases?: readonly string[];
  /** The cause, or the evidence. */
  readonly because: Message;
  /** What the user should do. */
  readonly remedy: Message;
  /** What to do by hand while a lock is in the way of `remedy`, if the harm can't wait. */
  readonly firstAid?: Message;
  /** The commands that repair it, each with the host on which root runs it. `remedy` has them for people. */
  readonly repair?: readonly { readonly address: HostAddress; readonly command: string }[];
  /** Set if another finding has the cause of this one, and the repair. */
  readonly isEffect?: true;
  /** What it denies its peers, if other findings of its id don't. A change that waits for that shows it. */
  readonly denies?: Need;
  /** Set if a healthy host shows it for a moment, as during a boot. */
  readonly mayPass?: true;
  /** The change that would help. */
  readonly suggestedChange?: Fix;
  /** The change that does what an unfinished one has left. */
  readonly finish?: NextChange;
  /** The peers with the cause, if not all of `peers`. */
  readonly culprits?: readonly HostAddress[];
};

/** What to do about a finding. */
export type Advice = Pick<RawFinding, 'remedy' | 'suggestedChange'>;

/** A member of the cluster, with its current report and facts. */
export type Member = PeerView & Host;
/** A host that is not a member of the cluster, with its current report and facts. */
export type Spare = Host & { readonly host: HostState };
/** A link between two members that one of them can't make. */
export type BrokenLink = LinkFault & { readonly to: HostAddress };

/** The input of the `report…` functions: the cluster view, as `createFindingContext` prepares it. */
export type FindingContext = Omit<ClusterView, 'peers'> & {
  readonly peers: readonly Member[];
  readonly spares: readonly Spare[];
  readonly directory: PeerDirectory;
  /** The hosts that the running change is about or has in maintenance, and those in `restarting`. */
  readonly changing: readonly HostAddress[];
  /** The other peers that are not ready because they are at a restart, which a console has told them to finish alone. */
  readonly restarting: readonly HostAddress[];
  readonly brokenLinks: readonly BrokenLink[];
};

/** Whether weave is ready, and the host was read since it last started or stopped. */
const isAtRest = ({ state, host }: PeerView): boolean => {
  const isReadingCurrent = (host.reading?.at ?? 0) >= (host.since ?? 0);
  if (state !== 'ready' || !isReadingCurrent) return false;
  const unitState = currentHost(host).unit?.active;
  return unitState !== 'activating' && unitState !== 'deactivating';
};

/**
 * Prepares a view for the `report…` functions. A running change stops weave and edits files on its hosts, which must
 * not be reported as problems. So the facts and the broken links of those hosts are left out meanwhile.
 */
export const createFindingContext = (view: ClusterView): FindingContext => {
  const { change, outside: nonMembers, elsewhere: hostsOfOtherClusters, faults } = view;
  const attended = [...new Set([...changedHosts(change), ...hostsInMaintenance(view)])];
  const restarting = view.peers
    .filter((peer) => isRestarting(peer) && !attended.includes(peer.id))
    .map(({ id }) => id);
  const changing = [...attended, ...restarting];
  const hasFailedToJoin = (host: HostState) =>
    addedHosts(change).includes(host.peer.address) && hasOwnRing(view, host);

  const peers = view.peers.map((peer): Member => {
    const isInFlux = changing.includes(peer.id) && (changesMembers(change) || !isAtRest(peer));
    // Dropping the reading keeps half-changed files and units from being reported.
    const host = isInFlux ? { ...peer.host, reading: null } : peer.host;
    const state = lacksOnlyPlannedLinks(view, peer) ? 'ready' : peer.state;
    return { ...peer, ...currentHost(host), host, state };
  });

  const isReportable = ({ id, host }: Spare): boolean => {
    if (hostsOfOtherClusters.has(id)) return false;
    return !changing.includes(id) || hasFailedToJoin(host);
  };
  const spares = nonMembers.map((host) => ({ ...currentHost(host), host })).filter(isReportable);

  const brokenLinks: BrokenLink[] = [];
  for (const { to, ...fault } of faults) {
    const leadsToMember = to !== null;
    if (!leadsToMember) continue;
    const isAffectedByChange = changing.includes(to) || changing.includes(fault.from);
    if (!isAffectedByChange) brokenLinks.push({ to, ...fault });
  }
  return { ...view, changing, restarting, directory: view.identities.directory, peers, spares, brokenLinks };
};

/** The `because` text of the findings that say that a peer made a second cluster instead of joining. */
export const STARTED_APART =
  'Weave was started with a wrong or empty PEERS. Both sides hand out the same addresses.';

/** Returns a list with one finding about these peers, by default a warning. Without peers the list is empty. */
export const findingAbout = <Id extends string>(
  peers: readonly (HostAddress | { readonly id: HostAddress })[],
  given: { readonly id: Id; readonly severity?: Severity } & Omit<RawFinding, 'id' | 'peers' | 'severity'>,
): readonly RawFinding<Id>[] => {
  const ids = peers.map((peer) => (typeof peer === 'string' ? peer : peer.id));
  return ids.length === 0 ? [] : [{ severity: 'warning', ...given, peers: ids }];
};

export const ruleHosts = ({ results }: FindingContext, rule: Rule, state: RuleResult['state']) =>
  hostsInState(results.get(rule.id), state);

export const ruleFailsOn = (context: FindingContext, rule: Rule, peers: readonly HostAddress[]): boolean =>
  ruleHosts(context, rule, 'problem').some((id) => peers.includes(id));

/** Whether only its link has told of a host, and SSH has failed to reach it. It may be anybody's machine. */
export const isSilentStranger = ({ host: { peer, poll, lastReading } }: Spare): boolean =>
  peer.isFound === true && lastReading === null && poll?.kind === 'silent' && poll.why.layer === 'ssh';

/** Returns the members among `ids` in the order of the config, each once. */
export const inConfigOrder = (
  { directory }: FindingContext,
  ids: Iterable<HostAddress | null>,
): readonly HostAddress[] => {
  const all = new Set(ids);
  return directory.ids.filter((id) => all.has(id));
};

/** Returns the addresses of the members that pass a test. One in maintenance shares no finding with a faulty one. */
export const membersWhere = (context: FindingContext, is: (peer: Member) => boolean) =>
  context.peers.filter((peer) => is(peer) && !isInMaintenance(context, peer.id)).map(({ id }) => id);

export const findMember = ({ peers }: FindingContext, id: HostAddress | null | undefined) =>
  peers.find((peer) => peer.id === id);

/** Returns the name of weave's unit on a member. */
export const unitOn = (context: FindingContext, id: HostAddress | undefined): string => {
  const member = findMember(context, id);
  if (!member) return 'weave.service';
  const { host, facts } = member;
  const config = facts ? withDetectedSetup(host.peer, facts) : host.peer;
  return unitName(config.unit);
};

/** Quotes a text from a host in a sentence: safe to print, and cut to 160 characters. */
export const excerpt = (text: string): string => `“${clean(text, 160)}”`;

/** Formats the error of a link, as in `h1 says of h3: “connection refused”`. */
export const linkErrorText = ({ from, to, info }: LinkFault): Message =>
  msg`${hostRef(from)} says of ${hostRef(to)}: ${excerpt(info)}`;

/** Returns the end of a broken link that is likely its cause: the one that is stopped, or that fewer peers see. */
export const suspectEnd = ({ quorum, peers }: FindingContext, { from, to }: BrokenLink): HostAddress => {
  // A higher rank is more suspect. The cliques, groups of peers that see each other, are sorted largest first, so a
  // higher index means a smaller group. A peer in no group ranks above all of them.
  const rank = (id: HostAddress): number => {
    if (peers.find((peer) => peer.id === id)?.state === 'stopped') return Number.POSITIVE_INFINITY;
    const group = quorum.mesh.cliques.findIndex((ids) => ids.includes(id));
    return group < 0 ? peers.length : group;
  };
  return rank(from) > rank(to) ? from : to;
};

/**
 * Converts a link with an error to a `MissingLink`, which names the ends at fault. It takes the view's own entry if
 * there is one, so that findings agree with the table of peers. Otherwise `suspectEnd` picks the end.
 */
export const toMissingLink = (context: FindingContext, link: BrokenLink): MissingLink =>
  findMissingLink(context.missingLinks, link.from, link.to) ?? {
    ends: [link.from, link.to],
    atFault: [suspectEnd(context, link)],
  };

export const peersAtFault = (context: FindingContext, links: readonly (BrokenLink | MissingLink)[]) => {
  const missingLinks = links.map((link) => ('ends' in link ? link : toMissingLink(context, link)));
  const ends = missingLinks.flatMap(({ atFault }) => atFault);
  return inConfigOrder(context, ends);
};

/**
 * Returns a change to suggest for a finding.
 * A null `target` means the whole cluster; an undefined one gives no suggestion.
 */
export const suggestChange = (kind: Fix['kind'], target: HostAddress | null | undefined): Fix | undefined =>
  target === undefined ? undefined : { kind, target };

/** Suggests a restart of weave on a peer, if there is one. */
export const suggestRestart = (target: HostAddress | undefined) => suggestChange(restartPeer.kind, target);

/** The suggestion to sync the config of the whole cluster. */
export const SUGGEST_SYNC: Fix = { kind: syncConfig.kind, target: null };

/** Returns the command line that starts a fix, such as `weave-console restart 10.0.0.15`. */
export const fixCommand = ({ kind, target: given, args = [] }: Fix, view?: ClusterView) => {
  const { command, variant } = procedures[kind];
  const target = given ?? (view && kind === syncConfig.kind ? advisedSyncSource(view) : null);
  const flags = variant ? [`--${variant.flag}`] : [];
  return consoleCommand(command, ...flags, ...(target ? [hostRef(target)] : []), ...args);
};

const MAX_COMMANDS = 10;

/** Returns advice that ends in commands to paste, each on a line of its own. */
export const adviceWithCommands = (advice: Message, commands: readonly PastedCommand[]): Message => {
  const more = commands.length - MAX_COMMANDS;
  const rest = more > 0 ? `${more} more are shown once these are done.` : '';
  return msg`${advice}${commandLines(commands.slice(0, MAX_COMMANDS))}${rest}`;
};

/** Returns the advice to run the same commands on each of these hosts, for people and as data. */
export const repairOn = (
  hosts: readonly (HostAddress | { readonly id: HostAddress })[],
  {
    advice,
    commands = [],
    afterwards,
  }: { advice: Message; commands?: readonly string[]; afterwards?: Message },
): Pick<RawFinding, 'remedy' | 'repair'> => {
  const repair = hosts.flatMap((host) =>
    commands.map((command) => ({ address: typeof host === 'string' ? host : host.id, command })),
  );
  return {
    remedy: msg`${adviceWithCommands(advice, commands)}${afterwards}`,
    ...(repair.length > 0 && { repair }),
  };
};
