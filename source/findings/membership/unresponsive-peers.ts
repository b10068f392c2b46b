import { groupsBy, largestFirst } from '../../base/majority.ts';
import { clean } from '../../base/text/clean.ts';
import { endSentence, hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hasPart, hostRef, type Message, msg } from '../../base/text/message.ts';
import { createCluster } from '../../change/procedures/create.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { appearsDown } from '../../cluster/describe/peer-status.ts';
import { isInMaintenance } from '../../cluster/maintenance.ts';
import { addedElsewhere } from '../../cluster/members/all-removed.ts';
import { linkedHosts } from '../../cluster/members/mesh-peers.ts';
import { isOnlySlow } from '../../cluster/slow-hosts.ts';
import {
  type ConnectionProblemKind,
  isRefusedLogin,
  PRINT_HOST_KEYS,
} from '../../host/connection-problem.ts';
import { describeUnitFailure, hasLastRunFailed } from '../../host/host-facts.ts';
import { loginWaitsFor, type PollResult } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isBeingChecked, isHalfStarted, isInstalled, isRunning } from '../../host/peer-state.ts';
import { hasRouterDied } from '../../host/startup/port-obstacles.ts';
import { wasStartedByDockerFirst } from '../config/launch-setup.ts';
import {
  type FindingContext,
  findingAbout,
  findMember,
  isSilentStranger,
  type Member,
  membersWhere,
  type RawFinding,
  type Spare,
  suggestChange,
  suggestRestart,
} from '../finding.ts';
import { lacksDocker, reportStoppedWithDocker } from './docker-outages.ts';
import { hostKeyFault, reportHostKeys } from './host-keys.ts';
import { isResetPeer } from './unfinished-changes.ts';

// Findings about peers whose weave gives no status report. Over SSH the console polls weave for that report, and takes
// a reading of the host: its systemd unit, its container and its files. A poll without an answer is `silent`, and one
// whose answer is no report is `garbled`.

/** The longest error text of a host that a finding quotes. */
const MAX_ERROR_LENGTH = 1000;

/** The finding id for a stopped weave. It is named after the symptom: other peers' TCP connections are refused. */
const WEAVE_STOPPED = 'tcp-refused';

const HELP: Readonly<Record<ConnectionProblemKind | 'garbled', string>> = {
  'host-key': `Compare the fingerprint with what ${PRINT_HOST_KEYS} prints on that host, before you accept its key.`,
  auth: 'Check "user" and "identity" in the config, and authorized_keys on the host.',
  dns: 'Check "host" in the config, and that the name resolves on this machine.',
  refused: 'Check "host" and "port" in the config, and that sshd runs there.',
  timeout: 'Check that the host is up, and the firewalls on the way.',
  unreachable:
    'Check the routes and the VPN on this machine, and "host" in the config. The host may also have just gone down.',
  'no-shell': 'Allow this account a shell there, or to forward the status port (permitopen).',
  closed: 'Read the log of sshd there.',
  protocol: 'Check that "host" and "port" in the config lead to sshd.',
  garbled: 'Check what listens on the status port there, and statusAddress in the config.',
};

/** Returns the advice for failed polls, that for the most frequent problem first. */
function helpFor(polls: readonly (PollResult | null)[]): string {
  const helps = polls.flatMap((poll) => {
    if (poll?.kind === 'silent') return poll.why.help ?? HELP[poll.why.kind];
    return poll?.kind === 'garbled' ? HELP.garbled : [];
  });
  const byFrequency = groupsBy(helps, String).sort(largestFirst);
  return byFrequency.map(([help]) => help).join(' ');
}

/** The setting of a host that helps if it is up, and yet SSH fails in this way. */
const OWN_SETTING: Partial<Record<ConnectionProblemKind, string>> = {
  auth: '"user": "USER"',
  refused: '"port": PORT',
  protocol: '"port": PORT',
  dns: '"host": "ADDRESS FOR SSH"',
  timeout: '"host": "ADDRESS FOR SSH"',
  unreachable: '"host": "ADDRESS FOR SSH"',
};

/** Gives the entry for the config that would help a member which was found in PEERS, and is up. */
function adviseOnOwnLogin(context: FindingContext, silent: readonly Member[]): Message {
  const [entry] = silent.flatMap((member) => {
    const { peer, poll } = member.host;
    const isLoginAtFault =
      peer.isFound && !peer.unresolved && poll?.kind === 'silent' && !appearsDown(member, context);
    const setting = isLoginAtFault && poll.why.layer === 'ssh' && OWN_SETTING[poll.why.kind];
    return setting ? { id: member.id, json: `{ "address": "${peer.address}", ${setting} }` } : [];
  });
  if (entry === undefined) return '';
  return msg` ${hostRef(entry.id)} was tried with the login of the other hosts. If it needs its own, add ${entry.json} to "hosts" in your config.`;
}

const pollErrorText = (context: FindingContext, id: HostAddress | undefined): Message => {
  const poll = findMember(context, id)?.host.poll;
  if (poll?.kind === 'silent') return poll.why.message || endSentence(clean(poll.why.text, MAX_ERROR_LENGTH));
  return endSentence(poll?.kind === 'garbled' ? clean(poll.why, MAX_ERROR_LENGTH) : '');
};

/** Reports that the cluster is still to be created. */
export const reportNoCluster = (context: FindingContext) =>
  findingAbout(context.isFresh ? membersWhere(context, ({ facts }) => facts !== null) : [], {
    id: 'not-primed',
    subject: ['no-cluster'],
    title: 'There is no cluster yet',
    because: 'None of these hosts has weave data.',
    remedy: 'Create the cluster.',
    suggestedChange: suggestChange(createCluster.kind, null),
  });

/** Notes that all hosts were removed. It stands for all problems that hosts without weave would have as peers. */
export function reportAllRemoved(view: ClusterView): RawFinding<'not-primed'> {
  const added = addedElsewhere(view);
  const lead =
    added.length > 0 ? msg` ${hostsWithVerb(added, 'was', 'were')} added before, and may still run it.` : '';
  return {
    id: 'not-primed',
    severity: 'info',
    peers: [],
    subject: ['all-removed'],
    title: 'These hosts have left their cluster',
    because: msg`Weave runs on none of them.${lead}`,
    remedy:
      'If the cluster has other peers, open it by one of them, and add that to "hosts" in your config. ' +
      'If it was retired, take it out of your config and your monitoring.',
  };
}

/** Reports peers on which weave runs, but doesn't answer. */
export const reportHungPeers = (context: FindingContext) => {
  const peers = membersWhere(context, (peer) => peer.state === 'hung' && !isOnlySlow(peer));
  return findingAbout(peers, {
    id: 'weaver-hangs',
    severity: 'critical',
    title: msg`Weave on ${listHosts(peers)} doesn't respond`,
    because: msg`SSH works, but weave doesn't: ${pollErrorText(context, peers[0])}`,
    remedy: 'Check load and memory there, then restart weave.',
    suggestedChange: suggestRestart(peers[0]),
  });
};

/**
 * Whether weave's unit has failed and weave is still down.
 * A report that is newer than the reading shows that it is back.
 */
const hasUnitFailed = (peer: Member): boolean => {
  const { poll, reading } = peer.host;
  const isBack = poll?.kind === 'report' && poll.at > (reading?.at ?? 0);
  return hasLastRunFailed(peer.unit) && !isBack && !isRunning(peer);
};

const reportFailedUnits = (context: FindingContext) => {
  const failed = membersWhere(context, (peer) => hasUnitFailed(peer) && !lacksDocker(peer));
  const first = findMember(context, failed[0]);
  // It would exit again, so no key offers the start.
  const hasDied = first?.facts && hasRouterDied(first.facts);
  const start = hasDied ? msg`: ${consoleCommand('restart', hostRef(first.id))}` : '';
  const resetAdvice =
    hasDied && context.reports.length > 0
      ? msg` If its data is damaged, delete that and let it join again: ${consoleCommand('reset', hostRef(first.id))}.`
      : '';
  return findingAbout(failed, {
    id: 'unit-failed',
    severity: 'critical',
    title: msg`Weave failed on ${listHosts(failed)}`,
    because: first?.unit ? describeUnitFailure(first.unit, first.facts?.lastLine ?? null) : '',
    remedy: msg`Read the unit's log there and fix the cause, then start it${start}.${resetAdvice}`,
    suggestedChange: hasDied ? undefined : suggestRestart(failed[0]),
  });
};

const reportHalfStartedPeers = (context: FindingContext) => {
  const peers = context.peers.filter(
    (peer) => isRunning(peer) && isHalfStarted(peer) && !wasStartedByDockerFirst(peer),
  );
  const [first] = peers;
  return findingAbout(peers, {
    id: 'unit-failed',
    severity: 'warning',
    subject: ['half-started', ...peers.map(({ id }) => id)],
    title: msg`The unit has failed on ${listHosts(peers)}, but weave runs`,
    because: first?.unit ? describeUnitFailure(first.unit, first.facts?.lastLine ?? null) : '',
    remedy: 'Restart weave there. Its plan tries first whether that will work.',
    suggestedChange: suggestRestart(first?.id),
  });
};

const isUnprimed = ({ reports, space }: FindingContext): boolean =>
  reports.length > 0 && space.rings.length === 0;

function adviseOnMissingInstallation(context: FindingContext, ids: readonly HostAddress[]): Message {
  const owner = ids.find((id) => findMember(context, id)?.ipam.owned);
  if (owner)
    return msg`Its old name still owns addresses. If it was reinstalled: ${consoleCommand('remove-dead', hostRef(owner))}, then add it.`;
  // Nothing can be added before the first prime, which may be waiting for this very host.
  if (isUnprimed(context))
    return msg`Give it the files of the other hosts by ${consoleCommand('sync')}, and then start it.`;
  return msg`To install weave there and let it join: ${consoleCommand('add', ...ids.map(hostRef))}.`;
}

/** Reports peers on which Docker is stopped, or weave has failed, was stopped, or is not installed. */
export const reportStoppedPeers = (context: FindingContext) => {
  // Only the first reading of the host tells whether weave failed, was stopped or is not installed.
  const isStoppedWithoutFailure = (peer: Member) =>
    peer.state === 'stopped' && !isBeingChecked(peer) && peer.unit?.active !== 'failed' && !lacksDocker(peer);
  const stopped = membersWhere(
    context,
    (peer) =>
      isStoppedWithoutFailure(peer) && isInstalled(peer.host) !== false && !isResetPeer(context, peer),
  );
  const notInstalled = membersWhere(
    context,
    (peer) => isStoppedWithoutFailure(peer) && isInstalled(peer.host) === false,
  );
  return [
    ...reportStoppedWithDocker(context),
    ...reportFailedUnits(context),
    ...reportHalfStartedPeers(context),
    ...findingAbout(stopped, {
      id: WEAVE_STOPPED,
      subject: ['stopped', ...stopped],
      title: msg`Weave is stopped on ${listHosts(stopped)}`,
      because: 'SSH works, but weave does not answer.',
      remedy: 'Start it, unless somebody stopped it on purpose.',
      suggestedChange: suggestRestart(stopped[0]),
    }),
    ...findingAbout(notInstalled, {
      id: WEAVE_STOPPED,
      subject: ['not-installed', ...notInstalled],
      title: msg`Weave is not installed on ${listHosts(notInstalled)}`,
      because: 'There is neither a weave unit nor a container.',
      remedy: adviseOnMissingInstallation(context, notInstalled),
    }),
  ];
};

/** Says how to go on if one of these silent peers is the console's only way to others. */
function adviseOnLostJumpPeer(silent: readonly Member[]): Message {
  const behind = silent.filter(({ host: { poll } }) => poll?.kind === 'silent' && poll.why.unasked);
  const routes = behind.flatMap(({ host }) => host.peer.routes ?? []);
  const jumpPeer = silent.find(({ id }) => routes.some(({ through }) => through === id));
  if (jumpPeer === undefined) return '';
  return msg` This console reaches the others only through ${hostRef(jumpPeer.id)}. If that stays down, quit, and give --peers the address at which you log in to another peer.`;
}

/** Says whether silent peers show that they are up, so that no wait for their return would help. */
function loginDenial(silent: readonly Member[]): Pick<RawFinding, 'subject' | 'denies' | 'mayPass'> {
  const problems = silent.flatMap(({ host: { poll }, seenBy }) =>
    poll?.kind === 'silent' && poll.why.layer === 'ssh' ? { ...poll.why, isSeen: seenBy.length > 0 } : [],
  );
  // Its own subject gives it its own age, apart from the time in which the host was down.
  const denial = { subject: ['up', ...silent.map(({ id }) => id)], denies: 'login' } as const;
  if (problems.some(isRefusedLogin)) return denial;
  const isUp = problems.some(({ isSeen, answered, unasked }) => !unasked && (isSeen || answered));
  return isUp ? { ...denial, mayPass: true } : {};
}

/**
 * Reports peers that SSH doesn't reach, whose answer can't be read, or whose login is still waiting. A peer
 * is called down only if no other peer sees it.
 */
export const reportSilentPeers = (context: FindingContext) => {
  const { duplicates, brokenLinks } = context;
  const waiting = membersWhere(context, ({ host }) => loginWaitsFor(host.poll) !== undefined);
  const isConfiguredTwice = (id: HostAddress) => duplicates.some((group) => group.includes(id));
  const isSilent = ({ id, state }: Member) =>
    !waiting.includes(id) && (state === 'silent' || state === 'garbled') && !isConfiguredTwice(id);
  const isDown = (peer: Member) => appearsDown(peer, context);
  // `reportTcpFailures` and `reportBlockedUdp` explain such a peer. A `pending` link still waits for UDP.
  const hasBrokenLink = (id: HostAddress) =>
    brokenLinks.some(({ to }) => to === id) ||
    context.peers.some(({ reported }) => reported?.states.get(id) === 'pending');
  const reportUnseen = (
    peers: readonly HostAddress[],
    title: Message,
    more?: Pick<RawFinding, 'subject' | 'symptom' | 'denies' | 'mayPass'>,
  ) => {
    const members = peers.flatMap((id) => findMember(context, id) ?? []);
    const seen = members.some(({ seenBy }) => seenBy.length > 0) ? ' Other peers still see it.' : '';
    return findingAbout(peers, {
      id: 'unseen',
      title,
      ...more,
      because: msg`${pollErrorText(context, peers[0])}${seen}`,
      remedy: msg`${helpFor(members.map(({ host }) => host.poll))}${adviseOnOwnLogin(context, members)}${adviseOnLostJumpPeer(members)}`,
    });
  };
  const down = membersWhere(context, (peer) => isSilent(peer) && isDown(peer) && !hasBrokenLink(peer.id));
  const isExpectedAway = ({ id, host: { poll } }: Member) =>
    isInMaintenance(context, id) && !(poll?.kind === 'silent' && isRefusedLogin(poll.why));
  const maybeUp = context.peers.filter((peer) => isSilent(peer) && !isDown(peer) && !isExpectedAway(peer));
  const silent = maybeUp.filter(({ host }) => !hostKeyFault(host));
  const asking = membersWhere(context, ({ host }) => loginWaitsFor(host.poll) === 'person');
  return [
    ...reportUnseen(down, msg`${hostsWithVerb(down, 'is', 'are')} down`, { symptom: 'down' }),
    ...reportHostKeys(maybeUp, adviseOnLostJumpPeer(maybeUp)),
    ...reportUnseen(
      silent.map(({ id }) => id),
      msg`No answer from ${listHosts(silent)}`,
      loginDenial(silent),
    ),
    ...reportUnseen(waiting, msg`Still logging in to ${listHosts(waiting)}`, {
      subject: ['login', ...waiting],
      ...(asking.length > 0 && { denies: 'login' }),
    }),
  ];
};

/**
 * Reports spares (hosts that are no members) that SSH doesn't reach, but that a peer is linked with.
 * Weave runs there, and whether it should can't be told without the host's own list of peers.
 * A silent spare without a link is not reported, since it may just be switched off.
 */
export const reportSilentLinkedSpares = (context: FindingContext) => {
  const hosts = [...context.peers, ...context.spares].map(({ host }) => host);
  const isSilent = ({ host: { poll } }: Spare) => poll?.kind === 'silent' && poll.why.layer === 'ssh';
  if (!context.spares.some(isSilent)) return [];
  const linked = linkedHosts(hosts, context.identities.hostOf, new Set(context.directory.ids));
  const unread = context.spares.filter((spare) => isSilent(spare) && linked.has(spare.id));
  // `reportUnknownPeers` covers those that nobody has named.
  const silent = unread.filter((spare) => !hostKeyFault(spare.host) && !isSilentStranger(spare));
  const noAnswer = findingAbout(silent, {
    id: 'unseen',
    title: msg`No answer from ${listHosts(silent)}`,
    because: 'Weave runs there and is linked with the peers, but no PEERS that could be read lists it.',
    remedy: helpFor(silent.map(({ host }) => host.poll)),
  });
  return [...reportHostKeys(unread), ...noAnswer];
};

/** Adds the way out to a finding that peers are down, whichever symptom has shown that. Waiting is none for a dead host. */
export function withRemovalAdvice<Id extends string>(
  context: FindingContext,
  finding: RawFinding<Id>,
): RawFinding<Id> {
  const { symptom, suggestedChange, remedy, peers, culprits = peers } = finding;
  if (symptom !== 'down' || suggestedChange || hasPart(remedy, 'command')) return finding;
  const dead = context.peers.find((peer) => culprits.includes(peer.id) && appearsDown(peer, context));
  // Before the first prime, no host owns anything that could be taken from it.
  if (dead === undefined || isUnprimed(context)) return finding;
  const advice = msg`If ${hostRef(dead.id)} is dead for good: ${consoleCommand('remove-dead', hostRef(dead.id))}.`;
  return { ...finding, remedy: msg`${remedy} ${advice}` };
}
