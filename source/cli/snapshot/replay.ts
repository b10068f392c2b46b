import { Option } from 'commander';
import { systemClock } from '../../disk/clock.ts';
import { buildInventory } from '../../disk/inventory.ts';
import { withoutLogin } from '../../host/inventory.ts';
import { restoreLockOutcome, restorePoll, restoreReading } from '../../snapshot/answers.ts';
import { formatSnapshotTime, type Snapshot } from '../../snapshot/format.ts';
import type { Connections } from '../cluster/connect.ts';

/**
 * Throws a RangeError that says that a snapshot is read-only. It replaces every function that would change
 * the cluster.
 */
export const refuseChange = (): never => {
  throw new RangeError('a snapshot is read-only');
};

/** Creates the option by which a command reads a snapshot in place of the hosts. */
export const snapshotOption = (): Option =>
  new Option('--snapshot <FILE>', 'read this snapshot instead of the hosts').conflicts([
    'watch',
    'peers',
    'cluster',
  ]);

/** Returns connections whose hosts answer from a snapshot, while time stands still. There is no SSH behind them. */
export const replaySnapshot = (snapshot: Snapshot): Connections => {
  const notRecorded = {
    kind: 'timeout',
    layer: 'ssh',
    unasked: true,
    text: 'This snapshot lacks the host.',
    help: 'Take a new snapshot, which will have every member.',
  } as const;
  const storedHost = (id: string) => snapshot.hosts.find(({ address }) => address === id);
  const hosts = snapshot.hosts.map(({ address, settings }) => ({
    address,
    ...Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
  }));
  return {
    parts: {
      inventory: {
        ...buildInventory(snapshot.cluster, { hosts, readOnly: true, color: 'cyan' }),
        copy: {
          kind: 'snapshot',
          takenAt: formatSnapshotTime(snapshot),
          takenOn: snapshot.at.slice(0, 10),
          events: snapshot.events,
        },
        findLogin: async (peer, wayIn) => withoutLogin(peer, wayIn, notRecorded),
      },
      clock: { ...systemClock, now: () => 0, wall: () => Date.parse(snapshot.at) },
      pollerOf: ({ address }) => {
        const host = storedHost(address);
        const poll = host ? restorePoll(host) : ({ kind: 'silent', at: 0, why: notRecorded } as const);
        const reading = host ? restoreReading(host) : ({ kind: 'none', at: 0, why: notRecorded } as const);
        return {
          poll: async () => poll,
          read: async () => reading,
          log: async () => ({ kind: 'failed', why: 'A snapshot has no logs.' }),
        };
      },
      identityStore: { load: () => snapshot.records ?? [], save: () => {} },
      lastTraffic: snapshot.traffic,
      retryNow: () => {},
      close: async () => {},
    },
    // Besides its polls, a read-only console reads only the lock.
    read: (id) => ({
      read: async () => {
        const host = storedHost(id);
        return host ? restoreLockOutcome(host) : { kind: 'unsent', why: notRecorded };
      },
    }),
    change: refuseChange,
  };
};
