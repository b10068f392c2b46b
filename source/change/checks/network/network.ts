import { groupsBy } from '../../../base/majority.ts';
import { listHosts, listNames } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { hasJoined } from '../../../cluster/members/signs.ts';
import { findWeavePort, firewallPorts, portAfterCopy } from '../../../cluster/weave-port.ts';
import { isIpv4, parseHostPort } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { nameObstacle } from '../../../host/startup/network-obstacles.ts';
import { type Check, type CheckContext, check, type HostRead, withReads } from '../check.ts';
import { lookUpHost, readableHosts } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { block, type CheckIssue, inconclusive, isBlocking } from '../result.ts';
import { obstaclesToIssues } from '../service/obstacles.ts';
import { adviseToAdmit } from './admit-hosts.ts';

// Checks that new `hosts` and the present `members` can reach each other. While a host is read, it resolves the entries
// and tries to connect to them. The checks judge the outcomes, in `facts.resolves` and `facts.reaches`.

/** The entries by which PEERS will name the hosts of a change. */
export type PeerEntries = {
  /** Returns the entry that was chosen for a host. */
  readonly chosen: (context: CheckContext, host: HostAddress) => string;
  /** Returns what speaks against the entry of a new host, such as that it has no address on the peers' network. */
  readonly issue?: (context: CheckContext, host: HostAddress) => CheckIssue;
  /** Set if an entry can be chosen only for a host that was read. */
  readonly needsReadings?: boolean;
  /** Returns the entries that the host `on` must try so that they can be chosen and checked, with the port of each. */
  readonly candidates: (on: HostAddress, view: ClusterView | undefined) => ReadonlyMap<string, number>;
};

/** Returns the reads that make each host resolve and connect to its candidate entries. */
const entryReads = (hosts: readonly HostAddress[], { candidates }: PeerEntries): readonly HostRead[] =>
  hosts.map((host) => ({ host, entries: (view) => candidates(host, view) }));

/** Returns what speaks against the entries of the new hosts that could be read; null if nothing does. */
const entryIssues = (context: CheckContext, hosts: readonly HostAddress[], { issue }: PeerEntries) =>
  mergeIssues(readableHosts(context, hosts).map((host) => issue?.(context, host) ?? null));

/** Whether the host `on` can resolve an entry of PEERS; null if that is not known. */
function canResolve(context: CheckContext, on: HostAddress, entry: string): boolean | null {
  const answer = lookUpHost(context, on).facts?.resolves.get(entry);
  if (typeof answer === 'boolean') return answer;
  return isIpv4(entry) ? true : null;
}

/**
 * Checks that the new hosts have usable entries, that they can resolve all entries of PEERS, and that the
 * members can resolve theirs.
 */
export const peerEntriesResolve = (
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  peerEntries: PeerEntries,
): Check =>
  withReads(
    entryReads([...members, ...hosts], peerEntries),
    check('resolves', 'Every entry of PEERS resolves', (context) => {
      const entryIssue = entryIssues(context, hosts, peerEntries);
      if (entryIssue !== null && isBlocking(entryIssue)) return entryIssue;
      const all = [...members, ...hosts];
      const entriesNeededBy = (on: HostAddress) =>
        (hosts.includes(on) ? all : hosts).map((host) => peerEntries.chosen(context, host));
      const failedOn = (on: HostAddress) =>
        entriesNeededBy(on).filter((entry) => canResolve(context, on, entry) === false);
      const unknownOn = (on: HostAddress) =>
        entriesNeededBy(on).filter((entry) => canResolve(context, on, entry) === null);

      const asked = readableHosts(context, all);
      const issues: CheckIssue[] = [
        entryIssue,
        ...obstaclesToIssues(asked.map((on) => [on, nameObstacle(failedOn(on))])),
      ];
      for (const [entries, group] of Map.groupBy(asked, (on) => listNames(unknownOn(on)))) {
        if (entries !== '')
          issues.push(inconclusive(msg`Whether ${listHosts(group)} can resolve ${entries} is not known.`));
      }
      return mergeIssues(issues);
    }),
  );

/**
 * One attempt of the host `on` to connect to a port of the host `to`. `reach` is the outcome, such as `open` or
 * `refused`.
 */
export type PortProbe = {
  readonly on: HostAddress;
  readonly to: HostAddress;
  readonly port: number;
  readonly reach: string;
};

/** Returns the attempts of the hosts `from` to connect to `entry`, which stands for the host `to`. */
const portProbes = (
  context: CheckContext,
  from: readonly HostAddress[],
  to: HostAddress,
  entry: string,
  defaultPort: number,
): readonly PortProbe[] => {
  const { port } = parseHostPort(entry, defaultPort);
  return from.map((on) => ({
    on,
    to,
    port,
    reach: lookUpHost(context, on).facts?.reaches.get(entry) ?? 'unknown',
  }));
};

export const isClosed = ({ reach }: PortProbe): boolean => !['open', 'unknown'].includes(reach);

/** A host that is cut off fails sometimes with a timeout, and sometimes with no route. */
const failureOf = ({ port, reach }: PortProbe): string =>
  `${port} ${reach === 'unreachable' ? 'timeout' : reach}`;

/**
 * Groups failed probes so that one sentence describes each group exactly: "h1 h2 can't reach port 6783 of h3 h4", or,
 * if all directions fail alike, "h1 h2 h3 can't reach port 6783 of each other".
 */
const groupProbesByFailure = (probes: readonly PortProbe[]): readonly (readonly PortProbe[])[] =>
  groupsBy(probes, failureOf).flatMap<readonly PortProbe[]>((sameFailure) => {
    const hostCount = new Set(sameFailure.flatMap(({ on, to }) => [on, to])).size;
    const orderedPairCount = hostCount * (hostCount - 1);
    const failsBetweenAll = hostCount > 2 && sameFailure.length === orderedPairCount;
    if (failsBetweenAll) return [sameFailure];
    // Targets that fail from the same sources share a sentence.
    const byTarget = groupsBy(sameFailure, ({ to }) => to);
    const bySources = groupsBy(byTarget, (toTarget) => toTarget.map(({ on }) => on).join());
    return bySources.map((targets) => targets.flat());
  });

/** Returns the issue for a group of probes that fail for the same reason. */
const failedProbesIssue = (context: CheckContext, probes: readonly PortProbe[]): CheckIssue => {
  const [first] = probes;
  if (first === undefined) return null;
  const { port, reach } = first;
  const hostsAt = (end: 'on' | 'to') => listHosts([...new Set(probes.map((probe) => probe[end]))]);
  // An open port is a failure only on a new host, where nothing may listen yet.
  if (reach === 'open') {
    const isOtherProgram = probes.every(({ to }) => lookUpHost(context, to).report === null);
    const advice = isOtherProgram ? ' Stop it first.' : '';
    return msg`Something listens on port ${port} of ${hostsAt('to')} already.${advice}`;
  }
  // A source is also a target only in a group in which all directions fail.
  const isMutual = probes.some(({ to }) => to === first.on);
  const where = msg`port ${port} of ${isMutual ? 'each other' : hostsAt('to')}`;
  if (reach === 'unknown')
    return inconclusive(msg`Whether ${hostsAt('on')} can reach ${where} is not known.`);
  const reasons = [...new Set(probes.map((probe) => probe.reach))].sort().join(' or ');
  const key = `${failureOf(first)} ${probes.map(({ on, to }) => `${on}>${to}`).join()}`;
  return { ...block(msg`${hostsAt('on')} can't reach ${where} (${reasons}).`), key };
};

/**
 * Returns the issue for all these failed probes, with the advice to open the closed ports. `entryOf` names a
 * host as PEERS does.
 */
export const portsIssue = (
  context: CheckContext,
  failed: readonly PortProbe[],
  entryOf: (id: HostAddress) => string,
): CheckIssue => {
  const closed = failed.filter(isClosed);
  const issue = mergeIssues([
    ...groupProbesByFailure(failed).map((probes) => failedProbesIssue(context, probes)),
    ...closed.map(({ port }) => `Open ${firewallPorts(port)}.`),
  ]);
  const hosts = groupsBy(closed, ({ to }) => to).map((probes) => ({
    id: probes[0].to,
    port: probes[0].port,
    sources: probes.map(({ on }) => entryOf(on)),
  }));
  const details = adviseToAdmit(context, hosts);
  return issue && details.length > 0 ? { ...issue, details } : issue;
};

/** Returns the outcomes of a connection to weave's port on the host `to` that show no problem. */
function expectedOutcomes(context: CheckContext, to: HostAddress, isNewHost: boolean): readonly string[] {
  // Nothing may listen on a new host yet.
  if (isNewHost) return ['refused'];
  const weaveAnswers = lookUpHost(context, to).report !== null;
  return weaveAnswers ? ['open'] : ['open', 'refused'];
}

/** Returns the attempts between the new hosts and all others that show a problem. Where weave doesn't listen yet, a refusal is fine. */
export function failedPortProbes(
  context: CheckContext,
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  peerEntries: PeerEntries,
): readonly PortProbe[] {
  const newHosts = readableHosts(context, hosts);
  const readableMembers = readableHosts(context, members);
  // New hosts get a copy of a member's environment file, and with it that member's port.
  const newPort = portAfterCopy(context.view, hosts, members);
  return [...readableMembers, ...newHosts].flatMap((to) => {
    const isNew = newHosts.includes(to);
    const port = isNew ? newPort : findWeavePort(context.view, to);
    const expected = expectedOutcomes(context, to, isNew && !hasJoined(context.view, to));
    const sources = isNew ? [...readableMembers, ...newHosts] : newHosts;
    const probes = portProbes(context, sources, to, peerEntries.chosen(context, to), port);
    return probes.filter(({ on, reach }) => on !== to && !expected.includes(reach));
  });
}

/** Checks that weave's port can be reached in both directions between the new hosts and all others, apart from those `leftOut`. */
export const portsOpen = (
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  peerEntries: PeerEntries,
  leftOut = (_: CheckContext): readonly HostAddress[] => [],
): Check =>
  withReads(
    entryReads([...members, ...hosts], peerEntries),
    check('ports', "Weave's port is open between all hosts", (context) => {
      // Without the right address, advice about ports would mislead.
      const entryIssue = entryIssues(context, hosts, peerEntries);
      if (entryIssue !== null && isBlocking(entryIssue)) return entryIssue;
      const excused = leftOut(context);
      const failed = failedPortProbes(context, hosts, members, peerEntries).filter(
        ({ on, to }) => !excused.includes(on) && !excused.includes(to),
      );
      return portsIssue(context, failed, (id) => peerEntries.chosen(context, id));
    }),
  );

const listedEntry = (view: ClusterView | undefined, id: HostAddress) => (view ? listEntryFor(view, id) : id);

/** Returns the reads by which `hosts` try weave's port on `peers`. `entryOf` returns the address to try for a peer. */
export const peerPortReads = (
  hosts: readonly HostAddress[],
  peers: readonly HostAddress[],
  entryOf = listedEntry,
): readonly HostRead[] =>
  hosts.map((host) => ({
    host,
    entries: (view) => new Map(peers.map((id) => [entryOf(view, id), findWeavePort(view, id)])),
  }));

/** Returns the results of those reads, for the peers whose weave answers. */
export function peerPortProbes(
  context: CheckContext,
  hosts: readonly HostAddress[],
  peers: readonly HostAddress[],
  entryOf = listedEntry,
): readonly PortProbe[] {
  const { view } = context;
  return peers
    .filter((id) => lookUpHost(context, id).report !== null)
    .flatMap((to) =>
      portProbes(context, readableHosts(context, hosts), to, entryOf(view, to), findWeavePort(view, to)),
    );
}

/** Checks that each of `hosts` can connect to weave's port on those of `peers` whose weave answers. */
export const reachesRunningPeers = (
  hosts: readonly HostAddress[],
  peers: readonly HostAddress[],
  entryOf = listedEntry,
): Check =>
  withReads(
    peerPortReads(hosts, peers, entryOf),
    check('ports', msg`Weave's port on ${listHosts(peers)} can be reached`, (context) => {
      const failed = peerPortProbes(context, hosts, peers, entryOf).filter(({ reach }) => reach !== 'open');
      return portsIssue(context, failed, (id) => listEntryFor(context.view, id));
    }),
  );
