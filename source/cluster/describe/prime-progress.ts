import { plural } from '../../base/text/formatting.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isInstalled } from '../../host/peer-state.ts';
import type { ClusterView } from '../cluster-view.ts';
import { configuredConsensus, type Election, findWrongQuorum, isPrimeWaiting } from '../ipam/election.ts';
import { countSides } from '../ipam/sides.ts';
import type { LinkFault } from '../link-states.ts';
import { detectPartition } from '../partitions.ts';
import { isNewlyPending } from '../pending-links.ts';
import { findWeavePort, udpPorts } from '../weave-port.ts';
import { formatHosts, renderForView } from './names.ts';
import { displayName, type StatusText, type StyledText } from './peer-status.ts';

// `weave prime` holds the election in which a quorum of peers first divides (allocates) the addresses. An `Election`
// is its state as one peer, the elector, reports it.

const styled = (tone: StyledText['tone'], text: string): StyledText => ({ tone, text });

/**
 * Returns the lines that say what `weave prime` waits for: a summary, then a line for each missing peer or other
 * problem. The `short` form of a line leaves out the time of the next try, so it stays the same between tries.
 */
export const describeElection = (view: ClusterView, election: Election): readonly StatusText[] => {
  const { peer, allocated, missing, pending: withoutUdp, stopped, split: hasSeveralClusters } = election;
  if (hasSeveralClusters)
    return [
      styled('critical', `There are ${countSides(view)} clusters, which can't merge. Don't run weave prime.`),
    ];
  const udpWarnings = withoutUdp.map((id) => {
    const ends = `${displayName(view, peer)} and ${displayName(view, id)}`;
    if (isNewlyPending(view.memory.pending, peer, id))
      return styled('info', `The link between ${ends} waits for UDP`);
    const remedy = `Open ${udpPorts(findWeavePort(view, id))}.`;
    return styled(
      'warning',
      `UDP is blocked between ${ends}: prime works, container traffic doesn't. ${remedy}`,
    );
  });
  const isAllocated = allocated.agree.length > 0;
  if (isAllocated) return [describeAllocation(view, election), ...udpWarnings];
  if (stopped) return [summary(view, election)];
  return [
    summary(view, election),
    ...quorumProblems(view, election),
    ...describePartition(view, peer),
    ...missing.map((id) => ({
      ...styled('warning', whyMissing(view, election, id, errorWithNextTry)),
      short: whyMissing(view, election, id, errorText),
    })),
    ...udpWarnings,
  ];
};

/** Returns the message that prime has ended because weave was stopped on the named peer. */
export const describePrimeStopped = (name: string): string =>
  `Weave on ${name} is stopped: prime ended with it. Start it, then prime again.`;

/** Returns the headline about the peer that is being primed. */
const summary = (view: ClusterView, election: Election): StyledText => {
  const { peer, phase, answers, stopped } = election;
  const name = displayName(view, peer);
  // `phase` is from the last report, when weave still ran.
  const wasWaiting = isPrimeWaiting({ phase, stopped: false });
  if (stopped && wasWaiting) return styled('critical', describePrimeStopped(name));
  if (stopped) return styled('critical', `Weave on ${name} is stopped. Start it, then prime.`);
  if (phase === 'unknown') return styled('warning', `${name} hasn't answered yet`);
  if (phase === 'absent')
    return styled('warning', `Weave on ${name} allocates no addresses: it runs without IPAM`);
  const state = phaseLine(name, election);
  return answers ? state : styled('warning', `${name} doesn't answer now. Its last report: ${state.text}`);
};

const phaseLine = (name: string, { phase, quorum, up, known }: Election): StyledText => {
  if (phase === 'idle') return styled('info', `weave prime was not run on ${name} yet`);
  // Weave says "priming" on a peer that only takes part in the election of another one.
  if (phase === 'priming') return styled('info', `weave prime waits on another peer, not on ${name}`);
  const more = (quorum ?? 0) - up;
  if (more > 0) return styled('warning', `${plural(more, 'more peer')} needed: ${up} of ${quorum} are up`);
  // A peer that is linked counts only once its vote has arrived, as in the header.
  if ((known ?? 0) < (quorum ?? 0))
    return styled('info', `${up} peers are linked, and prime has heard from ${known} of ${quorum} needed`);
  return styled('info', `Enough peers are up, ${quorum} needed: addresses are being allocated`);
};

/** Says which peers have received the address allocation, and which are still missing. */
const describeAllocation = (view: ClusterView, election: Election): StyledText => {
  const { peer, allocated, answers, stopped, done } = election;
  const { agree, differ, without } = allocated;
  const names = (ids: readonly HostAddress[]) => formatHosts(view, ids);
  if (!done) {
    const gaps: string[] = [];
    if (without.length > 0) gaps.push(`not yet on ${names(without)}`);
    if (!answers) gaps.push(`${displayName(view, peer)} ${stopped ? 'is stopped' : "doesn't answer"}`);
    if (differ.length > 0) gaps.push(`different on ${names(differ)}`);
    const text = [`Addresses are allocated on ${names(agree)}`, ...gaps].join(', ');
    return styled(gaps.length > 0 ? 'warning' : 'info', text);
  }
  const absentCount = view.peers.length - agree.length;
  if (absentCount === 0) return styled('good', `Addresses are allocated: all ${agree.length} peers agree`);
  const present =
    agree.length === 1 ? `only ${names(agree)} answers` : `all ${agree.length} reachable peers agree`;
  const absent =
    absentCount === 1
      ? 'The other one joins when it is up.'
      : `The other ${absentCount} join when they are up.`;
  return styled('good', `Addresses are allocated: ${present}. ${absent}`);
};

/** Returns the notes about a quorum that is wrong, or that weave miscounts, while a peer awaits consensus. */
const quorumProblems = (view: ClusterView, election: Election): readonly StyledText[] => {
  const { peer, report, phase, known, quorum, up } = election;
  if (report === null || phase !== 'awaiting-consensus') return [];
  const name = displayName(view, peer);
  const facts = view.peers.find(({ id }) => id === peer)?.host.lastReading?.facts;
  const wrong = findWrongQuorum(report, peer, view.quorum.mesh.configured, configuredConsensus(facts));
  const countedTwice = `${name} reports ${known} of ${quorum}, but counts restarted peers twice: ${up} are up`;
  const problems: StyledText[] = [];
  if (wrong) problems.push(styled(wrong.isSmall ? 'critical' : 'warning', renderForView(view, wrong.text)));
  if ((known ?? 0) > up) problems.push(styled('info', countedTwice));
  return problems;
};

/** Returns a warning if the cluster is split into groups of linked peers, and this peer is in one of them. */
const describePartition = (view: ClusterView, peer: HostAddress): readonly StyledText[] => {
  const { reports, quorum } = view;
  if (detectPartition(reports).state !== 'split') return [];
  const groups = quorum.mesh.cliques.filter((group) => group.length > 1);
  if (groups.length < 2 || !groups.some((group) => group.includes(peer))) return [];
  const names = groups.map((group) => formatHosts(view, group));
  return [
    styled('warning', `The cluster is partitioned: ${names.join(' | ')}. Fix the network between them.`),
  ];
};

/** Says why a peer doesn't count towards the quorum of the peer on which prime waits. */
const whyMissing = (
  view: ClusterView,
  { peer: elector, faults }: Election,
  id: HostAddress,
  formatFault: typeof errorText,
): string => {
  const name = displayName(view, id);
  const from = displayName(view, elector);
  const peer = view.peers.find((candidate) => candidate.id === id);
  const poll = peer?.host.poll;
  switch (peer?.state) {
    case 'unseen':
      return `${name} is being checked`;
    case 'silent':
      return `${name} doesn't answer SSH: ${poll?.kind === 'silent' ? poll.why.text.replace(/\.$/, '') : ''}`;
    case 'stopped':
      return isInstalled(peer.host) === false ? `${name} has no weave installed` : `${name} is stopped`;
    case 'hung':
      return `${name} is not responding: weave runs there, but gives no answer`;
    case 'garbled':
      return `${name} gives a bad reply`;
  }

  // Weave runs there and answers, so the cause lies between the two peers.
  const fault = faults.find(({ to }) => to === id);
  const namesake = view.peers.find(
    (candidate) => candidate.id !== id && candidate.name !== null && candidate.name === peer?.name,
  );
  if (namesake !== undefined || fault?.fault === 'name-collision')
    return (
      `${name} has the same peer name as ${namesake ? displayName(view, namesake.id) : 'another peer'}: ` +
      'one is a clone, and only one can join'
    );
  if (fault !== undefined) return `${name} runs, but ${from} can't connect: ${formatFault(fault)}`;
  const { hostOf } = view.identities;
  const dials = (source: typeof poll, target: HostAddress) =>
    source?.kind === 'report' && source.report.targets.some((entry) => hostOf(entry) === target);
  const electorPoll = view.peers.find((candidate) => candidate.id === elector)?.host.poll;
  const mayStillConnect = electorPoll?.kind !== 'report' || dials(electorPoll, id) || dials(poll, elector);
  return mayStillConnect
    ? `${name} runs, but is not connected to ${from} yet`
    : `${name} runs, but is not in PEERS of ${from}`;
};

/** Returns the error of a link without Go's prefix, as in `dial tcp 10.0.0.2:6783: connect: `. */
const errorText = ({ info }: LinkFault): string => info.replace(/^dial tcp.*?: (?:connect: )?/, '');

/**
 * Formats the error of a link as `connection refused, next try 03:19`.
 * The time is by the clock of the reporting host.
 */
const errorWithNextTry = (fault: LinkFault): string => {
  const time = /\b\d\d:\d\d\b/.exec(fault.retry ?? '')?.[0];
  return time === undefined ? errorText(fault) : `${errorText(fault)}, next try ${time}`;
};
