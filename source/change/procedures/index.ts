import { memoize } from '../../base/memoize.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { readHostCommand } from '../../remote/read-host.ts';
import { isPeerName } from '../../remote/weave.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import { addPeer } from './add.ts';
import { adoptCluster } from './adopt.ts';
import { createCluster } from './create.ts';
import { laterStepsPass, plannedBy } from './look-ahead.ts';
import { managedFilesTold, managedNotes } from './managed-files.ts';
import { primePeer } from './prime.ts';
import { type ClusterPlan, hostAmong, type Plan, type Procedure, type ProcedureSpec } from './procedure.ts';
import { removePeer } from './remove.ts';
import { removeDeadPeer, removeOldName } from './remove-dead.ts';
import { resetPeer } from './reset.ts';
import { restartAll, restartPeer } from './restart.ts';
import { syncConfig } from './sync.ts';
import { upgradeTo } from './upgrade.ts';

type Entry = {
  /** What people type: `weave-console add 10.0.0.16`. */
  readonly command: string;
  /** Its former name. It still works. */
  readonly formerly?: string;
  /** An earlier release took this word for the name of a cluster. A cluster with that name still opens by it. */
  readonly yieldsToCluster?: true;
  /** For the help: one line. */
  readonly does: string;
  /** It can run without a majority, because it repairs a peer that is dead, stopped or back with old data. */
  readonly rescues?: true;
} & (
  | { readonly of: 'cluster'; readonly build: (plan: ClusterPlan) => ProcedureSpec }
  /** The target: a host that is no peer yet, a peer, or any host of the config. */
  | { readonly of: 'spare' | 'member' | 'host'; readonly build: (plan: Plan) => ProcedureSpec }
);

/** All procedures. Journals, lock records and findings use these names. */
const all = {
  bootstrap: {
    command: 'create',
    formerly: 'bootstrap',
    of: 'cluster',
    build: createCluster,
    does: 'create a cluster on new hosts',
  },
  prime: {
    command: 'prime',
    of: 'member',
    build: primePeer,
    does: 'run weave prime on a peer, or show what it waits for',
  },
  'add-peer': { command: 'add', of: 'spare', build: addPeer, does: 'add a host to the cluster' },
  'remove-peer': { command: 'remove', of: 'host', build: removePeer, does: 'remove a running peer' },
  'reclaim-peer': {
    command: 'remove-dead',
    formerly: 'reclaim',
    of: 'host',
    build: removeDeadPeer,
    rescues: true,
    does: 'remove a dead peer; the others take over its addresses',
  },
  'restart-peer': {
    command: 'restart',
    of: 'member',
    build: restartPeer,
    rescues: true,
    does: 'restart a peer, or start a stopped one',
  },
  'restart-all': {
    command: 'restart',
    of: 'cluster',
    build: restartAll,
    does: 'restart every peer, one after the other',
  },
  align: {
    command: 'sync',
    formerly: 'align',
    of: 'member',
    build: syncConfig,
    does: 'copy the config files of one peer to all others',
  },
  adopt: {
    command: 'adopt',
    yieldsToCluster: true,
    of: 'cluster',
    build: adoptCluster,
    does: 'move the list of peers to a file, so that changes can edit it',
  },
  'wipe-peer': {
    command: 'reset',
    formerly: 'wipe',
    of: 'host',
    build: resetPeer,
    rescues: true,
    does: 'reset a peer that came back with old data',
  },
  upgrade: {
    command: 'upgrade',
    of: 'cluster',
    build: upgradeTo('new'),
    does: 'upgrade weave, one peer after the other',
  },
  'upgrade-back': {
    command: 'upgrade',
    of: 'cluster',
    build: upgradeTo('old'),
    does: 'roll an upgrade back',
  },
} satisfies Readonly<Record<string, Entry>>;

export type ChangeKind = keyof typeof all;
export const procedures: Readonly<Record<ChangeKind, Entry>> = all;
export const changeKinds = Object.keys(all) as readonly ChangeKind[];

/** A journal or a lock record may have the name of another version. */
export const isChangeKind = (word: string): word is ChangeKind => Object.hasOwn(all, word);

export const isUpgrade = (kind: string): boolean => kind === 'upgrade' || kind === 'upgrade-back';

/** Whether the target of a change is an old peer name, and no host. */
export const isOfName = (kind: string, target: string | null): boolean =>
  kind === 'reclaim-peer' && isPeerName(target ?? '');

/** If steps write files, the pre-check also tries these steps, and tells of files that another tool writes. */
const withLookAhead =
  (stepsOf: ProcedureSpec['steps']): ProcedureSpec['steps'] =>
  (notes) => {
    const steps = stepsOf(notes);
    const [first, ...rest] = steps;
    if (!first || !rest.some(({ diff }) => diff)) return steps;
    const planned = plannedBy(first, stepsOf);
    const preCheck: typeof first = {
      ...first,
      preconditions: [
        ...first.preconditions,
        laterStepsPass(planned, first.preconditions),
        managedFilesTold(planned),
      ],
      saveState: (context) => ({ ...first.saveState?.(context), ...managedNotes(planned, context) }),
    };
    return [preCheck, ...rest];
  };

/** `id`: of the run. Throws a RangeError if the target is missing. */
export const procedureOf = (
  kind: ChangeKind,
  members: readonly HostConfig[],
  target: HostConfig | PeerName | null,
  id: string,
  upgrade?: ClusterPlan['upgrade'],
): Procedure => {
  const entry = procedures[kind];
  const build = (): ProcedureSpec => {
    if (entry.of === 'cluster') return entry.build({ id, members, upgrade });
    if (typeof target === 'string' && isOfName(kind, target))
      return { target, ...removeOldName({ id, members }, target) };
    if (target === null || typeof target === 'string') throw new RangeError(`${kind} is of one host`);
    const others = members.filter(({ address }) => address !== target.address);
    const hosts = entry.of === 'member' ? members : [...others, target];
    return { target: target.address, hosts, ...entry.build({ id, members, target, others }) };
  };
  const { hosts = members, asks, steps, ...recipe } = build();
  const readHost: Procedure['readHost'] = (host, at, view) =>
    readHostCommand(hostAmong(hosts, host), id, asks?.(host, at, view) ?? {});
  // There may be hundreds of steps, and every look at the run asks for them.
  return { target: null, ...recipe, kind, hosts, readHost, steps: memoize(withLookAhead(steps)) };
};

/** `add 10.0.0.16`, `restart all peers` */
export const changeWords = (kind: ChangeKind, target: HostAddress | null): string => {
  const host = target ?? 'a peer';
  const words: Partial<Readonly<Record<ChangeKind, string>>> = {
    upgrade: 'upgrade weave',
    'upgrade-back': 'roll back the upgrade',
    bootstrap: 'create the cluster',
    adopt: 'adopt the cluster',
    'restart-all': 'restart all peers',
    align: target === null ? 'sync the config' : `sync the config from ${host}`,
    'reclaim-peer': target === null ? 'remove a dead peer' : `remove dead peer ${host}`,
  };
  return words[kind] ?? `${procedures[kind].command} ${host}`;
};
