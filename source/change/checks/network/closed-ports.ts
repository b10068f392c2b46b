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
import { isLinked } from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, checkOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { block, type CheckResult, warn } from '../result.ts';

// Looks before a restart for "closed" peers, whose firewall lets existing links live on but refuses new ones. There are
// two kinds of evidence: the host's own firewall rules, and a TCP connection that another peer, its "prober", tries.

const reportsById = memoize(
  ({ reports }: ClusterView) => new Map(reports.map(({ id, report }) => [id, report])),
);

function hasLink(view: ClusterView, id: HostAddress, other: HostAddress): boolean {
  const [report, otherReport] = [reportsById(view).get(id), reportsById(view).get(other)];
  return report !== undefined && otherReport !== undefined && isLinked(report, otherReport.name);
}

type Trial = {
  /** The peers whose ports are judged. */
  readonly members: readonly HostAddress[];
  /** Those of them that are read to try a connection. */
  readonly probers: readonly HostAddress[];
  /** The port that weave is to have after the restart, if it changes. Nothing listens there yet. */
  readonly newPort?: number;
};

/** Returns for each member the prober that tries a new connection to it: the next in turn that has a link with it now. */
const chooseProbers = memoize((view: ClusterView, { members, probers }: Trial) => {
  const membersAfter = (index: number) => [...members.slice(index + 1), ...members.slice(0, index)];
  const canTry = (id: HostAddress) => (other: HostAddress) =>
    probers.includes(other) && hasLink(view, id, other);
  return new Map(members.map((id, index) => [id, membersAfter(index).find(canTry(id))]));
});

/**
 * Returns the protocols for which a peer accepts no new connection, with the evidence: firewall `rules` that drop
 * it, or a failed TCP `attempt`. A successful attempt overrules the rules for TCP.
 */
const findClosedPorts = (context: CheckContext, trial: Trial, id: HostAddress) => {
  const { view } = context;
  const prober = chooseProbers(view, trial).get(id);
  const { facts } = lookUpHost(context, id);
  // A host's rules were judged only for the present port.
  const network = facts && !trial.newPort ? trafficPathOf(facts) : undefined;
  const proberFacts = prober ? lookUpHost(context, prober).facts : null;
  const reach = proberFacts?.reaches.get(listEntryFor(view, id)) ?? 'unknown';
  const rules = network?.droppedLinks.filter(({ protocol }) => protocol === 'udp' || reach !== 'open') ?? [];
  const hasFailed = !['open', 'unknown', trial.newPort && 'refused'].includes(reach);
  const protocols = new Set<string>(rules.map(({ protocol }) => protocol));
  if (hasFailed) protocols.add('tcp');
  const port = trial.newPort ?? findWeavePort(view, id);
  return { id, port, network, rules, protocols, attempt: hasFailed ? { prober, reach } : null };
};

type ClosedPorts = ReturnType<typeof findClosedPorts>;

/** Returns the other peers that refuse a protocol which this one refuses, too. Weave connects from both ends, so a link is lost only if both do. */
const closedAlike = (closed: ClosedPorts, all: readonly ClosedPorts[], protocol: string) =>
  all.filter(
    ({ id, protocols }) => id !== closed.id && closed.protocols.has(protocol) && protocols.has(protocol),
  );

/**
 * Says what a restart does to a closed peer. The text follows "HOST refuses new connections". `all` has every member.
 * A link without TCP "will" be lost, and one without UDP "may" be: the kernel remembers a UDP flow for two or three minutes.
 */
const describeEffect = (closed: ClosedPorts, all: readonly ClosedPorts[]): Message => {
  const closedToTcp = closedAlike(closed, all, 'tcp');
  const alsoClosed = closedToTcp.length > 0 ? closedToTcp : closedAlike(closed, all, 'udp');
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

/** Returns the result for a closed peer, with the commands that open its firewall if they are known. */
const toResult = ({ view }: CheckContext, closed: ClosedPorts, all: readonly ClosedPorts[]): CheckResult => {
  const { id, port, protocols, attempt } = closed;
  const losesLink = [...protocols].some((protocol) =>
    closedAlike(closed, all, protocol).some((other) => hasLink(view, id, other.id)),
  );
  // The peer that tries the connection differs from step to step.
  const result = (text: Message) => ({
    ...(losesLink ? block : warn)(text),
    causes: [`${id} closed to ${[...protocols].sort()}`],
  });
  const ports = describePorts(port, protocols);
  const evidence = attempt
    ? msg`tried from ${hostRef(attempt.prober)}: ${attempt.reach}`
    : 'by the rules of its chain INPUT';
  const repairs = findDrops(closed).map((drop) => repairFor(view, id, drop));
  const commands = [...new Set(repairs.flatMap((repair) => repair.commands))];
  const because = msg`${hostRef(id)} refuses new connections to ${ports} (${evidence}). ${describeEffect(closed, all)}`;
  if (repairs[0] === undefined || commands.length === 0)
    return result(
      msg`${because} Open ${firewallPorts(port)} for the peers first, in its firewall or on the way.`,
    );
  const howToSurviveReboot = repairs[0].lasting;
  return {
    ...result(because),
    details: [msg`To let the peers in, run on ${hostRef(id)}:${commandLines(commands)}${howToSurviveReboot}`],
  };
};

/** Returns the entries of PEERS to which `host` must try a connection, each with its port. */
function entriesToProbe(
  view: ClusterView | undefined,
  trial: Trial,
  host: HostAddress,
): ReadonlyMap<string, number> {
  if (view === undefined) return new Map();
  const targets = trial.members.filter((id) => chooseProbers(view, trial).get(id) === host);
  return new Map(targets.map((id) => [listEntryFor(view, id), trial.newPort ?? findWeavePort(view, id)]));
}

/**
 * Warns if one of the hosts `ids` refuses new connections to weave's ports, and blocks if it would lose a link. A firewall
 * that accepts established connections hides that until weave restarts. Each of the `members` is tried by one other.
 */
export function linksComeBack(
  ids: readonly HostAddress[],
  members: readonly HostAddress[],
  { probers = members, newPort }: Partial<Trial> = {},
): Check {
  const trial = { members, probers, newPort };
  return checkOn(
    probers.map((host) => ({ host, entries: (view) => entriesToProbe(view, trial, host) })),
    'links-return',
    "No firewall is known to refuse weave's ports",
    (context) => {
      // A peer that is alone has no link to lose.
      if (members.length < 2) return null;
      const all = members.map((id) => findClosedPorts(context, trial, id));
      const closed = all.filter(({ id, protocols }) => ids.includes(id) && protocols.size > 0);
      return mergeIssues(closed.map((ports) => toResult(context, ports, all)));
    },
  );
}

/** The same before the turn of one peer. It tries all others itself, so that only two hosts are read. */
export const linksComeBackInTurn = (id: HostAddress, others: readonly HostAddress[]): Check =>
  linksComeBack([id], [id, ...others], { probers: [id, ...others.slice(0, 1)] });
