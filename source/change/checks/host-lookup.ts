import { memoize } from '../../base/memoize.ts';
import { endSentence } from '../../base/text/formatting.ts';
import type { Millis } from '../../base/time.ts';
import type { PeerView } from '../../cluster/cluster-view.ts';
import { createEntryResolver } from '../../cluster/members/entry-resolver.ts';
import type { RuleContext } from '../../cluster/rules/rule.ts';
import { withoutDefaultPort } from '../../host/address.ts';
import {
  type ConnectionProblem,
  type ConnectionProblemKind,
  withoutRetry,
} from '../../host/connection-problem.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { createHost, type Host, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { changeState, hostState, removalState } from '../saved-state.ts';
import { type CheckContext, checkBy, type Issue, unknown, unread } from './check.ts';

/** Checks ignore older reports. */
const maxReportAge: Millis = 15_000;

/** A host as checks see it: what its weave and the host itself said for this change. */
export type CheckedHost = Host & {
  /** Why weave doesn't answer. Null if it does, or if nobody asked just now. */
  readonly silence: string | null;
  /** Why the host can't be read. Null if it was read, or not yet. */
  readonly problem: ConnectionProblem | null;
  /** What the host said last, however long ago. */
  readonly lastFacts: HostFacts | null;
  /** By its last report, or by what the other peers call its address. */
  readonly name: PeerName | null;
  readonly nickname: string;
  /** What the session remembers of it. Null if the session doesn't poll it. */
  readonly state: HostState | null;
};

/** Always the same words for the same problem: an accepted warning must not change. */
const silences: Readonly<Record<ConnectionProblemKind, string>> = {
  refused: 'connection refused',
  timeout: 'no answer in time',
  unreachable: 'host unreachable',
  dns: 'its name does not resolve',
  'host-key': 'its host key is not the known one',
  auth: 'login refused',
  'no-shell': 'no shell there',
  closed: 'the connection broke',
  protocol: 'bad reply',
};

/** A refused SSH connection doesn't mean that weave is stopped. */
const silenceOf = ({ kind, layer }: ConnectionProblem): string =>
  `${kind === 'refused' && layer === 'ssh' ? 'SSH ' : ''}${silences[kind]}`;

const checkedHost = (
  context: CheckContext,
  id: HostAddress,
  state: HostState | null = null,
  byOthers: Pick<PeerView, 'name' | 'nickname'> | null = null,
): CheckedHost => {
  const reading = context.readings.get(id);
  const { facts, skew } = reading?.kind === 'facts' ? reading : { facts: null, skew: null };
  const poll = state?.poll && context.now - state.poll.at <= maxReportAge ? state.poll : null;
  return {
    ...createHost({ id, report: poll?.kind === 'report' ? poll.report : null, facts, skew }),
    silence: poll?.kind === 'silent' ? silenceOf(poll.why) : poll?.kind === 'garbled' ? 'bad reply' : null,
    problem: reading?.kind === 'none' ? reading.why : null,
    lastFacts: facts ?? state?.lastReading?.facts ?? null,
    name: state?.lastReport?.report.name || (byOthers?.name ?? null),
    nickname: state?.lastReport?.report.nickname || (byOthers?.nickname ?? ''),
    state,
  };
};

const clusterIn = memoize((context: CheckContext) => {
  const { peers, outside } = context.view;
  const hosts = new Map<HostAddress, CheckedHost>();
  for (const peer of peers) hosts.set(peer.id, checkedHost(context, peer.id, peer.host, peer));
  for (const state of outside) hosts.set(state.peer.address, checkedHost(context, state.peer.address, state));
  for (const id of context.readings.keys()) if (!hosts.has(id)) hosts.set(id, checkedHost(context, id));
  const states = [...hosts.values()].flatMap(({ id, state }) => {
    const reading = context.readings.get(id);
    return state && reading?.kind === 'facts' ? { ...state, lastReading: reading } : (state ?? []);
  });
  return { hosts, hostOf: createEntryResolver(states) };
});

/** The one way in which checks read a host. */
export const hostIn = (context: CheckContext, id: HostAddress): CheckedHost =>
  clusterIn(context).hosts.get(id) ?? checkedHost(context, id);

/** The hosts for the rules of `cluster/rules`. PEERS may have the `changing` host or not. */
export const clusterOf = (context: CheckContext, changing: HostAddress | null = null): RuleContext => ({
  ...clusterIn(context),
  changing,
});

/** The hosts that the entries of a PEERS list mean. An unknown entry stays, without weave's port. */
export const hostsInList = (context: CheckContext, list: readonly string[]): readonly string[] =>
  list.map((entry) => clusterIn(context).hostOf(entry) ?? withoutDefaultPort(entry));

/** Why a host can't be read, as a sentence. Always the same words for the same problem, like `silences`. */
export const whyNotRead = ({ problem }: CheckedHost): string =>
  problem === null ? 'not checked yet.' : endSentence(withoutRetry(problem.text));

export const notRead = (host: CheckedHost): Issue =>
  (host.problem === null ? unread : unknown)(`${host.id} can't be read: ${whyNotRead(host)}`);

/** By what the host itself says; unknown if it can't be read. */
export const onHost = (context: CheckContext, id: HostAddress, run: (facts: HostFacts) => Issue): Issue => {
  const host = hostIn(context, id);
  return host.facts === null ? notRead(host) : run(host.facts);
};

export const hostCheck = checkBy(onHost, (id) => [id]);

/** Whether neither the unit nor the container runs there, by what the host itself says. Null if that is unknown. */
export const isDown = (context: CheckContext, id: HostAddress): boolean | null => {
  const { unit, container } = hostIn(context, id);
  if (unit === null || container === null) return null;
  return (
    ['inactive', 'failed', ''].includes(unit.active) &&
    ['exited', 'created', 'dead', 'absent'].includes(container.status)
  );
};

/** What a host may call itself in its own settings. */
export const namesOf = (context: CheckContext, id: HostAddress): readonly string[] => {
  const hostname = hostIn(context, id).lastFacts?.hostname;
  return hostname ? [id, hostname] : [id];
};

/** What a person types to name this host: its host name, unless another one has the same. */
export const typedName = (context: CheckContext, id: HostAddress, own?: string): string => {
  const host = hostIn(context, id);
  const name = own ?? (host.nickname || (host.lastFacts?.hostname ?? ''));
  const isShared = context.view.peers.some(
    (peer) =>
      peer.id !== id &&
      [peer.host.lastReport?.report.nickname, hostIn(context, peer.id).lastFacts?.hostname].includes(name),
  );
  return /^[\w.-]+$/.test(name) && !isShared ? name : id;
};

/** The peer name that a host had when the change began; else the last one that is known. */
export const nameOf = (context: CheckContext, id: HostAddress): PeerName | null =>
  hostState.read(context.notes, id).peerName ?? hostIn(context, id).name;

/** The same for the peer that is removed: its name is noted by itself. */
export const removedName = (context: CheckContext, id: HostAddress): PeerName | null =>
  removalState.read(context.notes).peerName ?? nameOf(context, id);

/** The peers that were accepted as absent. */
export const away = (context: CheckContext): readonly HostAddress[] =>
  changeState.read(context.notes).absentPeers ?? [];

/** Those that were never away. If all were at some time, those that are back. */
export const present = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] => {
  const stayed = ids.filter((id) => !away(context).includes(id));
  return stayed.length > 0 ? stayed : ids.filter((id) => hostIn(context, id).report !== null);
};

/** Those of the present hosts that can be read, or were not read yet. */
export const readable = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] =>
  present(context, ids).filter((id) => hostIn(context, id).problem === null);

/** To be noted by the pre-check, where a person accepts their absence. */
export const awayNow = (context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] =>
  ids.filter((id) => hostIn(context, id).report === null);
