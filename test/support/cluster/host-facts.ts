import type { BridgeFacts } from '../../../source/host/bridge-facts.ts';
import type { ContainerFacts } from '../../../source/host/facts/docker.ts';
import { UNASKED, UNREPORTED } from '../../../source/host/facts/known.ts';
import type { FactValue } from '../../../source/host/facts/table.ts';
import type { HookFacts } from '../../../source/host/hooks.ts';
import type { HostFacts, StartDetails, UnitFacts } from '../../../source/host/host-facts.ts';
import { exampleFacts } from './example-facts.ts';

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

const knownUnlessNull = <T>(value: T | null) => (value === null ? UNREPORTED : known(value));

/** What decides whether weave starts, as plain values. Null stands for a fact that the host did not report. */
export type StartFacts = StartDetails & {
  readonly [Name in
    | 'docker'
    | 'systemd'
    | 'images'
    | 'launchImages'
    | 'fetches'
    | 'disk'
    | 'trial'
    | 'iptables'
    | 'shortages']: FactValue<Name> | null;
};

export const startFacts = ({
  docker = { version: '20.10.24', oldestApi: '1.12' },
  systemd = 252,
  images = ['2.8.1', '2.8.2', '2.9.0'].flatMap((tag) => [`weave:${tag}`, `weaveexec:${tag}`]),
  launchImages = { owner: 'weaveworks', pinnedTag: null, hasDataImage: true },
  fetches = [],
  disk = { folder: '/var/lib/docker', freeKib: 5_000_000 },
  trial = { kind: 'passed', hasAskedRouter: true },
  iptables = { backend: 'nft' },
  shortages = [],
  ...details
}: Partial<StartFacts> = {}) => ({
  docker: knownUnlessNull(docker),
  systemd: knownUnlessNull(systemd),
  images: knownUnlessNull(images),
  launchImages: knownUnlessNull(launchImages),
  fetches: knownUnlessNull(fetches),
  disk: knownUnlessNull(disk),
  trial: knownUnlessNull(trial),
  iptables: knownUnlessNull(iptables),
  shortages: knownUnlessNull(shortages),
  start: { unitVariables: {}, isRangeGiven: false, isApiPassed: false, missingScript: null, ...details },
});

/** What an earlier weave has left. Null stands for a part that the host did not report. */
export const leftoverFacts = ({
  container,
  volume,
  bridge,
}: Record<'container' | 'volume' | 'bridge', boolean | null>) => ({
  leftovers: container === null || volume === null ? UNREPORTED : known({ container, volume }),
  leftBridge: knownUnlessNull(bridge),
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
  running: UNASKED,
  inUse: UNREPORTED,
  upgrade: UNASKED,
  sshPath: UNASKED,
  applications: UNASKED,
} as const;

/** A bridge and a firewall that let all packets pass. */
export const openPath = (mtu = 65_535): BridgeFacts => ({
  bridge: known({ state: 'up', mtu }),
  firewall: known({ kind: 'accepts' }),
  routerLinkFaults: [],
  droppedLinks: [],
  unjudgedFilters: [],
  runsUfw: false,
  conntrack: exampleFacts.conntrack,
});

/** Returns a path as the facts of its host. */
export const pathFacts = ({ bridge, firewall, conntrack, ...path }: BridgeFacts) => ({
  bridge,
  firewall,
  conntrack,
  path,
});

export function hostFacts(over: Partial<HostFacts> = {}): HostFacts {
  return {
    ...exampleFacts,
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
    ...startFacts(),
    ...unasked,
    file: { ...unasked.file, state: 'there' },
    leftovers: UNASKED,
    leftBridge: UNASKED,
    addresses: UNASKED,
    fatalLogLines: [],
    lastLine: null,
    routes: known([]),
    ...pathFacts(openPath()),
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
  ...leftoverFacts({ container: false, volume: false, bridge: false }),
  container: known(containerFacts({ status: 'absent' })),
  unit: known(unitFacts({ load: 'not-found', active: 'inactive', enabled: '' })),
};

export const NO_HOOKS: HookFacts = { hooks: [], nearMisses: [], debt: null, drain: null };
