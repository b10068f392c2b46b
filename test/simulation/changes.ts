import type { ChangeRequest } from '../../source/session/change/model.ts';
import { formerAddress } from './world/addresses.ts';
import type { Host } from './world/host.ts';

/** A change as a person means it. The judge knows a change by this, and not by what the console makes of it. */
export type Wish = Omit<ChangeRequest, 'reason' | 'params'> & {
  /** The hosts that become peers, and those that stop being peers. */
  readonly joining?: readonly string[];
  readonly leaving?: readonly string[];
  /** Whether it may be left between two peers, with the lock free. */
  readonly mayRest?: true;
  /** Whether a peer is as this change must leave it. */
  readonly isDoneOn?: (host: Host) => boolean;
};

/** Returns the wish for the addresses that an event names. */
type Meaning = (...hosts: string[]) => Wish;

const runs = (version: string) => (host: Host) =>
  host.machine.scriptVersion === version && host.machine.host.weaver?.version === version;

const upgrade = (args: Wish['args']): Wish => ({
  kind: 'upgrade',
  target: null,
  args,
  mayRest: true,
  isDoneOn: runs('2.9.0'),
});

/** The changes that name hosts, by their verbs. */
export const hostChanges = {
  add: (target, ...newHosts) => ({ kind: 'add-peer', target, newHosts, joining: [target, ...newHosts] }),
  replace: (target, next = target) => ({
    kind: 'replace-peer',
    target,
    newHosts: [next],
    joining: [next],
    leaving: next === target ? [] : [target],
  }),
  move: (address) => ({ kind: 'move-peer', target: null, args: { host: formerAddress(address), address } }),
  remove: (target) => ({ kind: 'remove-peer', target, leaving: [target] }),
  'remove-dead': (target) => ({ kind: 'reclaim-peer', target, leaving: [target] }),
  sync: (target) => ({ kind: 'align', target }),
  restart: (target) => ({ kind: 'restart-peer', target }),
  reset: (target) => ({ kind: 'wipe-peer', target }),
} satisfies Record<string, Meaning>;

/** The changes of all peers, by their verbs. Files are named from the project's folder. */
export const clusterChanges = {
  create: () => ({ kind: 'bootstrap', target: null }),
  heal: () => ({ kind: 'heal-split', target: null }),
  'restart-all': () => ({ kind: 'restart-all', target: null }),
  upgrade: () => upgrade({ download: '2.9.0' }),
  'upgrade-from-file': () => upgrade({ from: 'test/simulation/files/weave' }),
  'roll-back': () => ({ kind: 'upgrade-back', target: null, mayRest: true, isDoneOn: runs('2.8.1') }),
} satisfies Record<string, Meaning>;

export const changes: Record<keyof typeof hostChanges | keyof typeof clusterChanges, Meaning> = {
  ...hostChanges,
  ...clusterChanges,
};
