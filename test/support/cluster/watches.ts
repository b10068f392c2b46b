import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import type { ContainerFacts, HostFacts, StartFacts, UnitFacts } from '../../../source/host/host-facts.ts';
import type { HostReading, HostState, PollResult } from '../../../source/host/host-state.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { readReport } from '../../../source/weave/read-report.ts';
import { inventoryPeer } from './inventory-peer.ts';

const traces = join(import.meta.dirname, '../../fixtures/traces');

/** All folders of the traces that hold reports, e.g. `04-partition/b-85s-after`. */
export const traceFolders: readonly string[] = [
  ...new Set(
    globSync('**/h*.report.json', { cwd: traces }).map((path) => path.slice(0, -basename(path).length - 1)),
  ),
].sort();

/** The bytes of one trace. The second recorded cluster is moved into the network of the first. */
export function traceBytes(path: string): string {
  return readFileSync(join(traces, path), 'utf8').replaceAll('10.78.', '10.77.');
}

export function reportOf(bytes: string): PeerReport {
  const read = readReport(bytes);
  if (read.kind !== 'report') throw new Error(`not a report: ${read.why}`);
  return read.report;
}

/** The reports of a trace folder by host, e.g. `h1`. */
export function traceReports(folder: string): Map<string, PeerReport> {
  const names = globSync('h*.report.json', { cwd: join(traces, folder) }).sort();
  return new Map(
    names.map((name) => [basename(name, '.report.json'), reportOf(traceBytes(`${folder}/${name}`))]),
  );
}

/** The address that host hN has in the traces. */
export function traceAddress(host: string): string {
  return `10.77.0.1${host.slice(1)}`;
}

export const problem = (over: Partial<ConnectionProblem> = {}): ConnectionProblem => ({
  kind: 'timeout',
  text: 'SSH to the host timed out',
  layer: 'ssh',
  ...over,
});

export const silent = (why: Partial<ConnectionProblem> = {}, at = 1000): PollResult => ({
  kind: 'silent',
  at,
  why: problem(why),
});

export const told = (report: PeerReport, at = 1000): Extract<PollResult, { kind: 'report' }> => ({
  kind: 'report',
  at,
  took: 5,
  via: 'status-port',
  report,
});

export function watch(address: string, poll: PollResult | null, over: Partial<HostState> = {}): HostState {
  return {
    peer: inventoryPeer({ address }),
    poll,
    lastReport: poll?.kind === 'report' ? poll : null,
    reading: null,
    lastReading: null,
    ...over,
  };
}

/** Watches of a trace folder: hosts with a report tell it, the others given are silent by SSH. */
export function traceWatches(folder: string, hosts: readonly string[], at = 1000): HostState[] {
  const reports = traceReports(folder);
  return hosts.map((host) => {
    const report = reports.get(host);
    return watch(traceAddress(host), report ? told(report, at) : silent({}, at));
  });
}

export const known = <T>(value: T) => ({ known: true, value }) as const;

export const unitFacts = (over: Partial<UnitFacts> = {}): UnitFacts => ({
  load: 'loaded',
  active: 'active',
  sub: 'running',
  enabled: 'enabled',
  result: 'success',
  mainStatus: 0,
  restart: 'no',
  digest: 'aa',
  ...over,
});

export const containerFacts = (over: Partial<ContainerFacts> = {}): ContainerFacts => ({
  status: 'running',
  exitCode: 0,
  restartPolicy: 'no',
  ...over,
});

export const startFacts = (over: Partial<StartFacts> = {}): StartFacts => ({
  docker: { version: '20.10.24', oldestApi: '1.12' },
  unitVariables: {},
  isRangeGiven: false,
  isApiPassed: false,
  systemd: 252,
  missingScript: null,
  images: ['2.8.1', '2.8.2', '2.9.0'].flatMap((tag) => [`weave:${tag}`, `weaveexec:${tag}`]),
  disk: { folder: '/var/lib/docker', freeKib: 5_000_000 },
  ...over,
});

export const noStartFacts = startFacts({ docker: null, systemd: null, images: null, disk: null });

export const unknownFact = { known: false, because: 'no shell' } as const;

/** What only a change asks of a host. */
export const unasked = {
  file: {
    name: '/etc/sysconfig/weave',
    variable: 'PEERS',
    path: '/etc/sysconfig/weave',
    state: 'unreadable',
    peers: null,
    settings: {},
    hidden: {},
    flaws: [],
    unresolved: [],
    resolved: {},
    passwordDigest: null,
    runningPasswordDigest: null,
    content: null,
    digest: null,
    mode: null,
    writable: false,
    obstacle: null,
  },
  unitFile: { path: '', digest: null, content: null, mode: null, unread: null },
  resolves: new Map(),
  reaches: new Map(),
  udpReaches: new Map(),
  running: null,
} as const;

/** What a probe leaves out where weave runs. */
export const notAsked = {
  leftovers: { container: null, volume: null, bridge: null },
  routes: unknownFact,
  fatalLogLines: [],
  lastLine: null,
} as const;

export function hostFacts(over: Partial<HostFacts> = {}): HostFacts {
  return {
    hostname: 'h1',
    user: 'root',
    root: true,
    sudo: null,
    machineId: known('m1'),
    bootId: { known: false, because: 'not read' },
    clock: known(0),
    unit: known(unitFacts()),
    container: known(containerFacts()),
    scriptVersion: known('2.8.1'),
    tools: [],
    start: startFacts(),
    ...unasked,
    file: { ...unasked.file, state: 'there' },
    ...notAsked,
    reclaimed: { known: true, value: [] },
    ...over,
  };
}

export const facts = (over: Partial<HostFacts> = {}, at = 1000, skew: number | null = 0): HostReading => ({
  kind: 'facts',
  at,
  facts: hostFacts(over),
  skew,
});
