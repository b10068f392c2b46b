import { formatCount, formatPercent, formatTimeAgo } from '../../base/text/formatting.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import { describeEvidence } from '../../cluster/describe/identity.ts';
import { labelOfName } from '../../cluster/describe/labels.ts';
import { formatHosts } from '../../cluster/describe/names.ts';
import {
  appearsDown,
  describePeer,
  displayName,
  nameWithAddress,
} from '../../cluster/describe/peer-status.ts';
import { describeLogin } from '../../cluster/describe/routes.ts';
import { certaintyOf } from '../../cluster/identity/evidence.ts';
import { isInMaintenance } from '../../cluster/maintenance.ts';
import { collectFindings } from '../../findings/index.ts';
import { type ConnectionProblem, isRefusedLogin, textWithCountdown } from '../../host/connection-problem.ts';
import type { ContainerFacts } from '../../host/facts/docker.ts';
import type { Known } from '../../host/facts/known.ts';
import type { HostFacts, UnitFacts } from '../../host/host-facts.ts';
import { currentReading } from '../../host/host-state.ts';
import { describeStartup } from '../../host/startup/describe-startup.ts';
import type { Model } from '../../session/model.ts';
import type { Connection, PeerRef } from '../../weave/peer-report.ts';
import type { Drawing } from '../drawing.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import type { Tone } from '../text/palette.ts';
import { blank, fitText, indented, type Line, line, span, wrapWithLabel } from '../text/spans.ts';
import type { ScreenOf } from '../ui-state.ts';
import { containerSection } from './containers.ts';
import { findingBlocks } from './findings.ts';
import { linkSign } from './links.ts';
import { logLines } from './log.ts';
import { drawPage } from './page.ts';

/** A labelled fact about a peer. With an empty label, it is a note between the facts. */
export type Field = readonly [label: string, text: string, tone?: Tone];

/** Draws facts as a column of dim labels, each with its text beside it. */
export const fieldLines = (fields: readonly Field[], columns: number): readonly Line[] =>
  fields.flatMap(([label, text, tone]) => {
    const beside = wrapWithLabel(span(fitText(label, 12), 'dim'), text, Math.max(20, columns), tone);
    // A single word, such as a host name, gets a line of its own instead of being broken.
    const wouldSplitWord = beside.length > 1 && !text.includes(' ');
    return wouldSplitWord ? [line(label, 'dim'), ...wrapWithLabel('  ', text, columns, tone)] : beside;
  });

const formatFact = <T>(fact: Known<T>, format: (value: T) => string): string =>
  fact.known ? format(fact.value) : `not known: ${fact.because}`;

/** Says why a peer doesn't answer. If no other peer reaches it either, the routes of this machine are not the cause. */
const describeSilence = (view: ClusterView, peer: PeerView, why: ConnectionProblem): string => {
  const isHostOff = why.kind === 'unreachable' && appearsDown(peer, view);
  return textWithCountdown(
    isHostOff ? { ...why, text: 'SSH finds no route to it, and no other peer reaches it either.' } : why,
  );
};

function describeOwnedAddresses({ state, ipam: { owned, share } }: PeerView): string {
  if (owned === null) return 'not known';
  if (share === null) return formatCount(owned);
  if (owned === 0) return state === 'stopped' ? 'none' : 'none yet: it gets some when a container needs one';
  return `${formatCount(owned)} (${formatPercent(share)})`;
}

function describeSeenBy(view: ClusterView, { seenBy }: PeerView): string {
  const isSeenByAll = seenBy.length === view.peers.length - 1;
  if (isSeenByAll && seenBy.length > 4) return `all ${seenBy.length} other peers`;
  return formatHosts(view, seenBy) || 'no other peer';
}

/** Says why a peer gives no report. In a maintenance that is no error, unless the host refuses the login. */
function silenceField(view: ClusterView, peer: PeerView, why: ConnectionProblem): Field {
  if (!isInMaintenance(view, peer.id) || isRefusedLogin(why))
    return ['error', describeSilence(view, peer, why), 'critical'];
  return [
    'state',
    `in maintenance, and ${why.layer === 'ssh' ? 'the host' : 'weave'} doesn't answer`,
    'info',
  ];
}

/** Returns the fields of a peer's weave report, preceded by the reason if there is no current report. */
export function weaveFields(peer: PeerView, model: Model): readonly Field[] {
  const { host, links, version, seenBy } = peer;
  const { poll, lastReport } = host;
  // `poll` is the last request for the report: `silent` got no answer, and `garbled` an invalid one.
  const isLoginPending = poll?.kind === 'silent' && poll.why.waitsFor !== undefined;
  if (isLoginPending && seenBy.length === 0) return [['login', poll.why.text]];

  const problems: Field[] = [];
  if (poll?.kind === 'silent') problems.push(silenceField(model.view, peer, poll.why));
  if (poll?.kind === 'garbled') problems.push(['bad reply', poll.why, 'critical']);
  if (poll?.kind !== 'report' && lastReport !== null)
    problems.push(['', `last report ${formatTimeAgo(model.now - lastReport.at)}`, 'warning']);
  return [
    ...problems,
    ['weave', version ?? 'not known'],
    ['peer name', describePeerName(model.view, peer)],
    ['links', `${links.established} of ${links.expected} established`],
    ['addresses', describeOwnedAddresses(peer)],
    ['seen by', describeSeenBy(model.view, peer)],
  ];
}

function describePeerName({ identities }: ClusterView, { id }: PeerView): string {
  const peer = identities.peerOf(id);
  if (peer === null) return 'not known';
  const wasSeen = certaintyOf(peer.evidence) === 'seen' || peer.evidence.source === 'session';
  return wasSeen ? peer.name : `${peer.name}, ${describeEvidence(peer.evidence)}`;
}

/** Returns how a host is reached, and how it starts weave. */
export function hostFields(state: PeerView['host']): readonly Field[] {
  const { poll, lastReading } = state;
  const fields: Field[] = [['SSH', describeLogin(state)]];
  if (poll?.bySystemSsh) fields.push(['', `connected with the system's ssh: ${poll.bySystemSsh}`]);
  if (lastReading === null) return [...fields, ['', 'not checked yet, or no shell there']];
  if (currentReading(state)?.kind !== 'facts')
    fields.push(['', 'The rest is from the last reading, not from now.', 'dim']);
  return [...fields, ...factFields(lastReading.facts)];
}

const describeUnit = ({ load, active, sub, enabled }: UnitFacts): string =>
  load === 'not-found' ? 'no unit' : `${active} (${sub}), ${enabled || 'not enabled'}`;
const describeContainer = ({ status, exitCode }: ContainerFacts): string =>
  status === 'running' || exitCode === null ? status : `${status}, exit code ${exitCode}`;

function factFields(facts: HostFacts): readonly Field[] {
  const { unit, container, hostname, machineId } = facts;
  return [
    ['unit', formatFact(unit, describeUnit)],
    ['container', formatFact(container, describeContainer)],
    ...describeStartup(facts),
    ['host name', hostname],
    ['machine id', formatFact(machineId, String)],
  ];
}

/** Names a peer by its host if the console knows the host, and otherwise by its weave nickname. */
function linkedPeerName(view: ClusterView, peer: PeerRef) {
  const member = view.identities.directory.byRef(peer);
  return member ? displayName(view, member) : labelOfName(view, peer.nickname);
}

/** Draws one row of `weave status connections`. A peer's connection to itself always fails, and is left out. */
function connectionLines(view: ClusterView, connection: Connection, columns: number): readonly Line[] {
  const { state, address, peer, info, fault, outbound } = connection;
  if (fault === 'ourself') return [];
  const name = peer && linkedPeerName(view, peer);
  const endpoint = outbound ? `to ${address}` : `from ${address}`;
  const other = name === null ? endpoint : `${endpoint}  ${name}`;
  const { tone } = linkSign[state === 'waiting' ? 'connecting' : state];
  return [
    [span(`   ${fitText(state, 12)}`, tone), span(other)],
    ...(state === 'established' || info === '' ? [] : wrapWithLabel('      ', info, columns)),
  ];
}

/**
 * Draws the screen with all that is known of one peer: state, findings, weave, host, connections, containers
 * and log.
 */
export function peerScreen(context: ScreenContext, { id }: ScreenOf<'peer'>): Drawing {
  const { model, columns } = context;
  const { view } = model;
  const peer = view.peers.find((peer) => peer.id === id);
  if (peer === undefined)
    return drawPage(context, { title: id, lines: [line(' This host is no peer.')], name: id });
  const table = (fields: readonly Field[]) => fieldLines(fields, columns - 1).map(indented);
  const section = (title: string, lines: readonly Line[]): readonly Line[] =>
    lines.length === 0 ? [] : [blank, line(` ${title}`, 'strong'), ...lines];
  const state = describePeer(peer, view);
  const findings = collectFindings(view).filter(({ peers }) => peers.includes(id));
  const connections = peer.host.lastReport?.report.connections ?? [];
  return drawPage(context, {
    title: nameWithAddress(view, id),
    lines: [
      ...table([['state', `${severityGlyph[state.tone]} ${state.text}`, state.tone]]),
      ...findingBlocks(context, findings, id).flatMap((lines) => [blank, ...lines]),
      ...section('WEAVE', table(weaveFields(peer, model))),
      ...section('HOST', table(hostFields(peer.host))),
      ...section(
        peer.host.poll?.kind === 'report' ? 'CONNECTIONS' : 'CONNECTIONS in the last report, not now',
        connections.flatMap((connection) => connectionLines(view, connection, columns)),
      ),
      blank,
      ...containerSection(peer.host, columns),
      ...section('LOG', logLines(context, id)),
    ],
    name: displayName(view, id),
    target: id,
  });
}
