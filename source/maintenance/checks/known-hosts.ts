import { bareEntry } from '../../cluster/address.ts';
import type { PeerView } from '../../cluster/cluster-view.ts';
import {
  type ConnectionProblem,
  type ConnectionProblemKind,
  type Millis,
  withoutRetry,
} from '../../cluster/connection-problem.ts';
import type { HostFacts } from '../../cluster/host-facts.ts';
import { type Host, type HostState, hostFrom } from '../../cluster/host-state.ts';
import { hostsByEntry } from '../../cluster/hosts-by-entry.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { memoize } from '../../cluster/memoize.ts';
import type { PeerName } from '../../cluster/peer-report.ts';
import type { Cluster } from '../../cluster/rules/rule.ts';
import { endSentence } from '../../text/words.ts';
import { checkBy, type Issue, unknown, unread, type World } from './check.ts';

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
  world: World,
  id: PeerId,
  state: HostState | null = null,
  byOthers: Pick<PeerView, 'name' | 'nickname'> | null = null,
): CheckedHost => {
  const reading = world.readings.get(id);
  const { facts, skew } = reading?.kind === 'facts' ? reading : { facts: null, skew: null };
  const poll = state?.poll && world.now - state.poll.at <= maxReportAge ? state.poll : null;
  return {
    ...hostFrom({ id, report: poll?.kind === 'report' ? poll.report : null, facts, skew }),
    silence: poll?.kind === 'silent' ? silenceOf(poll.why) : poll?.kind === 'garbled' ? 'bad reply' : null,
    problem: reading?.kind === 'none' ? reading.why : null,
    lastFacts: facts ?? state?.lastReading?.facts ?? null,
    name: state?.lastReport?.report.name || (byOthers?.name ?? null),
    nickname: state?.lastReport?.report.nickname || (byOthers?.nickname ?? ''),
    state,
  };
};

const clusterIn = memoize((world: World) => {
  const { peers, outside } = world.view;
  const hosts = new Map<PeerId, CheckedHost>();
  for (const peer of peers) hosts.set(peer.id, checkedHost(world, peer.id, peer.host, peer));
  for (const state of outside) hosts.set(state.peer.address, checkedHost(world, state.peer.address, state));
  for (const id of world.readings.keys()) if (!hosts.has(id)) hosts.set(id, checkedHost(world, id));
  const states = [...hosts.values()].flatMap(({ id, state }) => {
    const reading = world.readings.get(id);
    return state && reading?.kind === 'facts' ? { ...state, lastReading: reading } : (state ?? []);
  });
  return { hosts, hostOf: hostsByEntry(states) };
});

/** The one way in which checks read a host. */
export const hostIn = (world: World, id: PeerId): CheckedHost =>
  clusterIn(world).hosts.get(id) ?? checkedHost(world, id);

/** The hosts for the rules of `cluster/rules`. PEERS may have the `changing` host or not. */
export const clusterOf = (world: World, changing: PeerId | null = null): Cluster => ({
  ...clusterIn(world),
  changing,
});

/** The hosts that the entries of a PEERS list mean. An unknown entry stays, without weave's port. */
export const hostsInList = (world: World, list: readonly string[]): readonly string[] =>
  list.map((entry) => clusterIn(world).hostOf(entry) ?? bareEntry(entry));

/** Why a host can't be read, as a sentence. Always the same words for the same problem, like `silences`. */
export const whyNotRead = ({ problem }: CheckedHost): string =>
  problem === null ? 'not checked yet.' : endSentence(withoutRetry(problem.text));

export const notRead = (host: CheckedHost): Issue =>
  (host.problem === null ? unread : unknown)(`${host.id} can't be read: ${whyNotRead(host)}`);

/** By what the host itself says; unknown if it can't be read. */
export const onHost = (world: World, id: PeerId, run: (facts: HostFacts) => Issue): Issue => {
  const host = hostIn(world, id);
  return host.facts === null ? notRead(host) : run(host.facts);
};

export const hostCheck = checkBy(onHost);

/** Whether neither the unit nor the container runs there, by what the host itself says. Null if that is unknown. */
export const isDown = (world: World, id: PeerId): boolean | null => {
  const { unit, container } = hostIn(world, id);
  if (unit === null || container === null) return null;
  return (
    ['inactive', 'failed', ''].includes(unit.active) &&
    ['exited', 'created', 'dead', 'absent'].includes(container.status)
  );
};

/** What a host may call itself in its own settings. */
export const namesOf = (world: World, id: PeerId): readonly string[] => {
  const hostname = hostIn(world, id).lastFacts?.hostname;
  return hostname ? [id, hostname] : [id];
};

/** What a person types to name this host: its host name, unless another one has the same. */
export const typedName = (world: World, id: PeerId, own?: string): string => {
  const host = hostIn(world, id);
  const name = own ?? (host.nickname || (host.lastFacts?.hostname ?? ''));
  const isShared = world.view.peers.some(
    (peer) =>
      peer.id !== id &&
      [peer.host.lastReport?.report.nickname, hostIn(world, peer.id).lastFacts?.hostname].includes(name),
  );
  return /^[\w.-]+$/.test(name) && !isShared ? name : id;
};

/** The peer name that a host had when the change began; else the last one that is known. */
export const nameOf = (world: World, id: PeerId): PeerName | null =>
  world.notes[`name:${id}`]?.[0] ?? hostIn(world, id).name;

/** The same for the peer that is removed: its name is noted by itself. */
export const removedName = (world: World, id: PeerId): PeerName | null =>
  world.notes.name?.[0] ?? nameOf(world, id);

/** The peers that were accepted as absent. */
export const away = (world: World): readonly PeerId[] => world.notes.away ?? [];

/** Those that were never away. If all were at some time, those that are back. */
export const present = (world: World, ids: readonly PeerId[]): readonly PeerId[] => {
  const stayed = ids.filter((id) => !away(world).includes(id));
  return stayed.length > 0 ? stayed : ids.filter((id) => hostIn(world, id).report !== null);
};

/** Those of the present hosts that can be read, or were not read yet. */
export const readable = (world: World, ids: readonly PeerId[]): readonly PeerId[] =>
  present(world, ids).filter((id) => hostIn(world, id).problem === null);

/** To be noted by the pre-check, where a person accepts their absence. */
export const awayNow = (world: World, ids: readonly PeerId[]): readonly PeerId[] =>
  ids.filter((id) => hostIn(world, id).report === null);
