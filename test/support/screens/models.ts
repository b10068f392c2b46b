import { buildView } from '../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { trackPrimeWaits } from '../../../source/cluster/ipam/election.ts';
import { trackFindingTimes } from '../../../source/findings/index.ts';
import type { HostState } from '../../../source/host/host-state.ts';
import type { Model, Session } from '../../../source/session/model.ts';
import { file } from '../cluster/host-facts.ts';
import { facts, silent } from '../cluster/host-state.ts';
import { traceReports, traceWatches } from '../cluster/traces.ts';

/** Monotonic ms, and the wall clock in ms since 1970, of every model. */
export const NOW = 100_000;
export const WALL = new Date(2026, 10, 23, 3, 12, 0).getTime();

/** What a console makes of these hosts, by the program's own rules. */
export function modelOf(
  hosts: readonly HostState[],
  over: Partial<Omit<Model, 'view'>> & {
    readonly previous?: ClusterView;
  } = {},
): Model {
  const { previous, now = NOW, ...rest } = over;
  const view = buildView('prod', hosts, { now, ...(previous && { previous }) });
  return {
    inventory: {
      cluster: 'prod',
      color: 'red',
      readOnly: false,
      interval: 2000,
      quiet: 500,
      hosts: hosts.map(({ peer }) => peer),
    },
    view,
    events: [],
    found: trackFindingTimes(view, previous && { view: previous, found: trackFindingTimes(previous) }),
    elections: trackPrimeWaits(new Map(), view, view, now),
    logs: new Map(),
    traffic: { isRunning: false },
    now,
    ...rest,
  };
}

/** One thing that changed, so many seconds ago. */
export const event = (
  seconds: number,
  severity: 'critical' | 'good',
  text: string,
): Model['events'][number] => ({
  at: NOW - seconds * 1000,
  wall: WALL - seconds * 1000,
  peer: null,
  severity,
  text,
});

/** Hosts of a recorded cluster with their files, as a look one second ago found them; `dead` can't be reached any more. */
export function recorded(
  trace: string,
  hosts: readonly string[],
  { dead = [] as readonly string[], now = NOW } = {},
): HostState[] {
  const addresses = hosts.map((host) => `10.77.0.1${host.slice(1)}`);
  const told = traceReports(trace);
  return traceWatches(trace, hosts, now - 1000).map((watch, index) => {
    const host = hosts[index] ?? '';
    const read = facts(
      { hostname: host, machineId: { known: true, value: `m-${host}` }, file: file(addresses) },
      now - 1000,
    );
    const lastReading = read.kind === 'facts' ? read : null;
    return told.has(host) && !dead.includes(host)
      ? { ...watch, reading: read, lastReading }
      : {
          ...watch,
          lastReading,
          poll: silent({ kind: 'refused', text: 'SSH is refused' }, now - 1000),
          since: now - 240_000,
        };
  });
}

/** A session over models that a test sets; everything it is asked is written down. */
export function sampleSession(first: Model): Session & {
  readonly asked: string[];
  set(model: Model): void;
} {
  let model = first;
  const listeners = new Set<() => void>();
  const asked: string[] = [];
  return {
    asked,
    set(next) {
      model = next;
      for (const listener of listeners) listener();
    },
    snapshot: () => model,
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    pollNow: (ids, options) =>
      void asked.push(`${options?.isManual ? 'retry' : 'look'} ${ids === undefined ? 'all' : ids.join(' ')}`),
    filesRead: () => true,
    setInventory: () => {
      throw new Error('no change was begun');
    },
    setLogin: () => {},
    pollFast: () => () => {},
    postponeReadings: () => () => {},
    pauseHistories: () => () => {},
    pollForChange: () => () => {},
    readLog: (id) => void asked.push(`log ${id}`),
    setChange: () => {},
    addSightings: () => {},
    setMaintenance: () => {},
    askLockFirst: () => () => {},
    setLockState: () => {},
    readAgain: async () => {},
    trackTrafficTest: () => {},
    stop: async () => void asked.push('stop'),
  };
}
