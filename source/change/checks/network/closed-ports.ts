import { memoize } from '../../../base/memoize.ts';
import { listHosts } from '../../../base/text/formatting.ts';
import { commandLines, hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { predictedDrop } from '../../../cluster/traffic/drop.ts';
import { repairFor } from '../../../cluster/traffic/repair.ts';
import { findWeavePort, firewallPorts, udpPorts } from '../../../cluster/weave-port.ts';
import { trafficPathOf } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, checkOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { warn } from '../result.ts';

// Warns before a restart of "closed" peers, whose firewall lets existing links live on but refuses new ones. There are
// two kinds of evidence: the host's own firewall rules, and a TCP connection that another peer, its "prober", tries.

/** Returns for each member the peer that tries a new connection to it: the next in turn that has a link with it now. */
const chooseProbers = memoize(({ reports }: ClusterView, members: readonly HostAddress[]) => {
  const reportOf = new Map(reports.map(({ id, report }) => [id, report]));
  const isLinked = (id: HostAddress, other: HostAddress): boolean => {
    const otherReport = reportOf.get(other);
    if (otherReport === undefined) return false;
    const connections = reportOf.get(id)?.connections ?? [];
    return connections.some(({ state, peer }) => state === 'established' && peer?.name === otherReport.name);
  };
  const membersAfter = (index: number) => [...members.slice(index + 1), ...members.slice(0, index)];
  return new Map(members.map((id, index) => [id, membersAfter(index).find((other) => isLinked(id, other))]));
});

/**
 * Returns the protocols for which a peer accepts no new connection, with the evidence: firewall `rules` that drop
 * it, or a failed TCP `attempt`. A successful attempt overrules the rules for TCP.
 */
const findClosedPorts = (context: CheckContext, members: readonly HostAddress[], id: HostAddress) => {
  const { view } = context;
  const prober = chooseProbers(view, members).get(id);
  const { facts } = lookUpHost(context, id);
  const network = facts ? trafficPathOf(facts) : undefined;
  const proberFacts = prober ? lookUpHost(context, prober).facts : null;
  const reach = proberFacts?.reaches.get(listEntryFor(view, id)) ?? 'unknown';
  const rules = network?.droppedLinks.filter(({ protocol }) => protocol === 'udp' || reach !== 'open') ?? [];
  const hasFailed = reach !== 'open' && reach !== 'unknown';
  const protocols = new Set<string>(rules.map(({ protocol }) => protocol));
  if (hasFailed) protocols.add('tcp');
  return { id, network, rules, protocols, attempt: hasFailed ? { prober, reach } : null };
};

type ClosedPorts = ReturnType<typeof findClosedPorts>;

/**
 * Says what a restart does to a closed peer. The text follows "HOST refuses new connections". `all` has every member.
 * Weave connects from both ends, so a link is lost only if both are closed. If both refuse TCP, it "will" be lost. If
 * both refuse UDP, it "may" be: the kernel remembers a UDP flow for two or three minutes, which outlasts a short stop.
 */
const describeEffect = ({ id, protocols }: ClosedPorts, all: readonly ClosedPorts[]): Message => {
  const othersAlsoClosedTo = (protocol: string) =>
    all.filter((other) => other.id !== id && protocols.has(protocol) && other.protocols.has(protocol));
  const closedToTcp = othersAlsoClosedTo('tcp');
  const alsoClosed = closedToTcp.length > 0 ? closedToTcp : othersAlsoClosedTo('udp');
  const verb = closedToTcp.length > 0 ? 'will' : 'may';
  if (alsoClosed.length === 0) return 'After the restart it gets only the links that it opens itself.';
  if (alsoClosed.length === all.length - 1)
    return `So do all other peers, and the restart ${verb} cut it off.`;
  if (alsoClosed.length === 1)
    return msg`So does ${listHosts(alsoClosed)}, and the restart ${verb} end its direct link there.`;
  return msg`So do ${listHosts(alsoClosed)}, and the restart ${verb} end its direct links there.`;
};

function describePorts(port: number, protocols: ReadonlySet<string>): string {
  if (protocols.size > 1) return firewallPorts(port);
  return protocols.has('tcp') ? `${port}/tcp` : udpPorts(port);
}

/**
 * Returns the places in a host's firewall that drop new links. If an attempt failed on a host with firewalld, whose
 * rules were not judged, firewalld is taken to be one of them.
 */
function findDrops({ network, rules, attempt }: ClosedPorts) {
  if (!network) return [];
  const drops = rules.map(({ verdict }) => predictedDrop('link', verdict, network));
  if (attempt && network.unjudgedFilters.some(({ kind }) => kind === 'firewalld'))
    drops.push({ ...predictedDrop('link', { kind: 'policy' }, network), owner: 'firewalld', tool: 'nft' });
  return drops;
}

/** Returns the warning about a closed peer, with the commands that open its firewall if they are known. */
const toWarning = ({ view }: CheckContext, closed: ClosedPorts, all: readonly ClosedPorts[]) => {
  const { id, protocols, attempt } = closed;
  const port = findWeavePort(view, id);
  const ports = describePorts(port, protocols);
  const evidence = attempt
    ? msg`tried from ${hostRef(attempt.prober)}: ${attempt.reach}`
    : 'by the rules of its chain INPUT';
  const repairs = findDrops(closed).map((drop) => repairFor(view, id, drop));
  const commands = [...new Set(repairs.flatMap((repair) => repair.commands))];
  const because = msg`${hostRef(id)} refuses new connections to ${ports} (${evidence}). ${describeEffect(closed, all)}`;
  if (repairs[0] === undefined || commands.length === 0)
    return warn(
      msg`${because} Open ${firewallPorts(port)} for the peers first, in its firewall or on the way.`,
    );
  const howToSurviveReboot = repairs[0].lasting;
  return {
    ...warn(because),
    details: [msg`To let the peers in, run on ${hostRef(id)}:${commandLines(commands)}${howToSurviveReboot}`],
  };
};

/** Returns the entries of PEERS to which `host` must try a connection, each with its port. */
function entriesToProbe(
  view: ClusterView | undefined,
  members: readonly HostAddress[],
  host: HostAddress,
): ReadonlyMap<string, number> {
  if (view === undefined) return new Map();
  const targets = members.filter((id) => chooseProbers(view, members).get(id) === host);
  return new Map(targets.map((id) => [listEntryFor(view, id), findWeavePort(view, id)]));
}

/**
 * Warns if one of the hosts `ids` refuses new connections to weave's ports. A firewall that accepts
 * established connections hides that until weave restarts. Each of the `members` is tried by one other.
 */
export const warnOfClosedPorts = (ids: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkOn(
    members.map((host) => ({ host, entries: (view) => entriesToProbe(view, members, host) })),
    'links-return',
    "No firewall is known to refuse weave's ports",
    (context) => {
      // A peer that is alone has no link to lose.
      if (members.length < 2) return null;
      const all = members.map((id) => findClosedPorts(context, members, id));
      const closed = all.filter(({ id, protocols }) => ids.includes(id) && protocols.size > 0);
      return mergeIssues(closed.map((ports) => toWarning(context, ports, all)));
    },
  );
