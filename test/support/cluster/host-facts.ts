import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import type { ContainerFacts, HostFacts, StartFacts, UnitFacts } from '../../../source/host/host-facts.ts';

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
  trial: { kind: 'passed', hasAskedRouter: true },
  ...over,
});

export const noStartFacts = startFacts({
  docker: null,
  systemd: null,
  images: null,
  disk: null,
  trial: undefined,
});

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

/** A bridge and a firewall that let all packets pass. */
export const openPath = (mtu = 65_535): BridgeFacts => ({
  bridge: known({ state: 'up', mtu }),
  firewall: known({ kind: 'accepts' }),
  routerLinkFaults: [],
  droppedLinks: [],
  unjudgedFilters: [],
  runsUfw: false,
  conntrack: null,
});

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
    routes: known([]),
    path: openPath(),
    containers: known({ attached: [], detached: [], otherIds: [], stoppedIds: [] }),
    reclaimed: { known: true, value: [] },
    ...over,
  };
}

/** The environment file of a host, with this list. */
export const file = (
  peers: readonly string[] | null,
  over: Partial<HostFacts['file']> = {},
): HostFacts['file'] => ({ ...hostFacts().file, peers, ...over });

/** A host whose weave was stopped in order. */
export const stoppedHost = {
  container: known(containerFacts({ status: 'exited' })),
  unit: known(unitFacts({ active: 'inactive' })),
};

/** A host without weave's unit and without its container. */
export const bareHost = {
  leftovers: { container: false, volume: false, bridge: false },
  container: known(containerFacts({ status: 'absent' })),
  unit: known(unitFacts({ load: 'not-found', active: 'inactive', enabled: '' })),
};
