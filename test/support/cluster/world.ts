import { createHash } from 'node:crypto';
import { Secret } from '../../../source/base/text/secret.ts';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import type { SavedState } from '../../../source/change/saved-state.ts';
import type { Step } from '../../../source/change/steps/step.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { allHosts, type RunningChange } from '../../../source/cluster/cluster-view.ts';
import { whyListNotEditable } from '../../../source/host/files/environment-file.ts';
import type { FileState, HostFacts, UnitFile } from '../../../source/host/host-facts.ts';
import type { HostReading, PollResult } from '../../../source/host/host-state.ts';
import type { IdentityRecord } from '../../../source/host/identity-record.ts';
import type { HostAddress, HostConfig } from '../../../source/host/inventory.ts';
import { parseVariables } from '../../../source/host/startup/read-setup.ts';
import { unitText } from '../../../source/remote/unit.ts';
import { joinArguments, parseLaunchOptions, parsePeers } from '../../../source/weave/launch-arguments.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { hostFacts, known, leftoverFacts, openPath, pathFacts, unitFacts } from './host-facts.ts';
import { hostState, silent, told } from './host-state.ts';
import { inventoryPeer } from './inventory-peer.ts';
import { reportOf, traceAddress, traceBytes } from './traces.ts';

/** `h3` is 10.77.0.13: the hosts of the captured traces. */
export const host = traceAddress;

/** The inventory's entry of one of them. */
export const peer = (name: string): HostConfig => inventoryPeer({ address: host(name) });

/** A step of a procedure by its id. */
export const stepOf = (procedure: Procedure, id: string, saved: SavedState = {}): Step => {
  const step = procedure.steps(saved).find((one) => one.id === id);
  if (step === undefined) throw new Error(`no step ${id}`);
  return step;
};

/** A report captured from a real cluster. */
export const traced = (folder: string, name: string): PeerReport =>
  reportOf(traceBytes(`${folder}/${name}.report.json`));

/** Reports of several hosts of one trace, by address. */
export const tracedAll = (folder: string, ...names: string[]): Record<HostAddress, PeerReport> =>
  Object.fromEntries(names.map((name) => [host(name), traced(folder, name)]));

/** What looking at a peer gave: a report, or the kind of problem it had. */
export type Look = PeerReport | 'timeout' | 'refused' | null;

/** Only weave's port refuses. A timeout is that of SSH, unless the host could be read. */
const pollOf = (look: Look, at: number, reading: HostReading | null): PollResult | null => {
  if (typeof look !== 'string') return look && told(look, at);
  const layer = look === 'refused' || reading?.kind === 'facts' ? 'weave' : 'ssh';
  return silent({ kind: look, layer, text: `no answer (${look})` }, at);
};

/**
 * A world for checks, with the view that the product builds of these hosts. `looks` has the hosts that are meant as
 * members, and `outside` the others. It throws if the product sorts them otherwise, so that a fixture can't describe a
 * site that it doesn't mean.
 */
export const worldOf = (given: {
  readonly looks?: Readonly<Record<HostAddress, Look>>;
  readonly outside?: Readonly<Record<HostAddress, Look>>;
  /** What a host told before it fell silent. */
  readonly last?: Readonly<Record<HostAddress, PeerReport>>;
  readonly readings?: readonly Inspection[];
  /** What polling has read of a host, where that is not what the change has read. */
  readonly polled?: readonly Inspection[];
  /** The world that the console saw before. It remembers the members, reports and readings of that. */
  readonly earlier?: CheckContext;
  readonly change?: RunningChange;
  readonly records?: readonly IdentityRecord[];
  /** Lets any of the hosts count as members, as before a cluster exists, or in the middle of a change of PEERS. */
  readonly anyMembers?: boolean;
  readonly saved?: SavedState;
  readonly now?: number;
  /** How old the looks are, in ms. */
  readonly age?: number;
}): CheckContext => {
  const { looks = {}, outside = {}, last = {}, change, saved = {}, now = 100_000, age = 500 } = given;
  const at = now - age;
  const previous = given.earlier?.view;
  const readings = new Map((given.readings ?? []).map((one) => [one.host, one]));
  const hosts = Object.entries({ ...looks, ...outside }).map(([id, look]) => {
    const reading = given.polled?.find((one) => one.host === id) ?? readings.get(id) ?? null;
    const poll = pollOf(look, at, reading);
    const state = hostState(id, poll, { reading });
    const before = previous && allHosts(previous).find(({ peer }) => peer.address === id);
    return {
      ...state,
      lastReport: state.lastReport ?? (last[id] && told(last[id], at)) ?? before?.lastReport ?? null,
      lastReading: state.lastReading ?? before?.lastReading ?? null,
    };
  });
  const view = buildView('prod', hosts, { now, previous, change, records: given.records });
  const [meant, members] = [Object.keys(looks), view.peers.map(({ id }) => id)];
  if (!given.anyMembers && `${members}` !== `${meant}`)
    throw new Error(`The members of this fixture are ${members}, and not ${meant}.`);
  return { now, view, readings, saved };
};

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** An environment file with these lines; what a member's has, without an argument. */
export const fileOf = (lines: readonly string[], given: Partial<FileState> = {}): FileState => {
  const text = lines.map((line) => `${line}\n`).join('');
  const list = parseVariables(text).PEERS;
  const settings = Object.entries(parseVariables(text)).filter(([name]) => name !== 'PEERS');
  const hidden = Object.fromEntries(
    settings.filter(([name]) => /PASS|TOKEN/.test(name)).map(([name, value]) => [name, sha256(value)]),
  );
  return {
    name: '/etc/sysconfig/weave',
    variable: 'PEERS',
    path: '/etc/sysconfig/weave',
    state: 'there',
    peers: list === undefined ? null : parsePeers(list),
    settings: {
      ...Object.fromEntries(settings),
      ...(list !== undefined && { PEERS: joinArguments(parseLaunchOptions(list)) }),
    },
    hidden,
    flaws: [],
    unresolved: [],
    resolved: {},
    passwordDigest: hidden.WEAVE_PASSWORD ?? null,
    runningPasswordDigest: null,
    digest: sha256(text),
    content: new Secret(text),
    obstacle: whyListNotEditable(text),
    mode: '644',
    writable: true,
    ...given,
  };
};

export const noFile: FileState = {
  ...fileOf([]),
  state: 'missing',
  digest: null,
  content: null,
  mode: null,
};

export const peersLine = (...names: string[]): string => `PEERS="${names.map(host).join(' ')}"`;

/** The documented unit, or one with these lines, as the reading tells it. */
export const unitFileOf = ({
  lines = unitText(inventoryPeer()).split('\n').slice(0, -1),
  ...given
}: Partial<UnitFile> & { readonly lines?: readonly string[] } = {}): UnitFile => {
  const text = lines.map((line) => `${line}\n`).join('');
  return {
    path: '/etc/systemd/system/weave.service',
    digest: sha256(text),
    content: new Secret(text),
    mode: '644',
    unread: false,
    ...given,
  };
};

export const noUnitFile = unitFileOf({ path: '', digest: null, content: null });

const six = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6'].map((name) => host(name));

/** The environment file of a member of this cluster. */
export const memberFileOf = (members: readonly string[]): FileState =>
  fileOf([peersLine(...members), 'WEAVE_MTU=1400']);

const memberFile = memberFileOf(['h1', 'h2', 'h3', 'h4', 'h5']);

/** Facts of a host with the documented unit, where weave runs. */
export const factsOf = (name: string, given: Partial<HostFacts> = {}): HostFacts => ({
  ...hostFacts(),
  hostname: name,
  machineId: known(`${name}`.repeat(16)),
  bootId: known('boot'),
  clock: known(1_700_000_000_000),
  unit: known(unitFacts({ digest: 'd'.repeat(64) })),
  tools: ['flock', 'curl', 'docker', 'systemctl', 'timeout', 'sha256sum', 'awk'],
  ...leftoverFacts({ container: true, volume: true, bridge: true }),
  routes: known(['10.77.0.0/24', '172.17.0.0/16']),
  file: memberFile,
  unitFile: unitFileOf(),
  origins: new Map(
    [memberFile, unitFileOf()].map(({ path }) => [path, { isMounted: false, inode: '1', changedAt: '1.0' }]),
  ),
  resolves: new Map(six.map((id) => [id, true])),
  reaches: new Map(six.map((id) => [id, id === host('h6') ? 'refused' : 'open'])),
  ...pathFacts(openPath(1400)),
  inUse: known({ sockets: [], links: [], linkAddresses: new Map() }),
  running: known(false),
  ...given,
});

/** The unit of `factsOf`, changed. */
export const unitOf = (given: Partial<Extract<HostFacts['unit'], { known: true }>['value']>) => {
  const { unit } = factsOf('h1');
  return unit.known ? known({ ...unit.value, ...given }) : unit;
};

export const noUnit = unitOf({
  load: 'not-found',
  active: 'inactive',
  sub: 'dead',
  enabled: '',
  digest: null,
});
export const noContainer = known({ status: 'absent', exitCode: null, restartPolicy: null });

/** A reading of a host with all that a change asks. */
export type Inspection = HostReading & { readonly host: HostAddress };
/** What is other than on a member that runs, reaches everybody and resolves everything. `facts`: instead of all of its own. */
export type Given = Partial<HostFacts & Pick<Inspection, 'at' | 'host'>> & {
  readonly facts?: HostFacts;
  readonly skew?: number | null;
};

export const inspectionOf = (
  name: string,
  { facts = factsOf(name), at = 100_000, host: id = host(name), skew = 0, ...given }: Given = {},
): Extract<Inspection, { kind: 'facts' }> => ({
  kind: 'facts',
  at,
  host: id,
  skew,
  facts: { ...facts, ...given },
});

/** A clean spare host. */
export const spareOf = (name: string, given: Given = {}) =>
  inspectionOf(name, {
    facts: factsOf(name, {
      unit: unitOf({ active: 'inactive', sub: 'dead', enabled: 'disabled' }),
      container: noContainer,
    }),
    file: noFile,
    ...leftoverFacts({ container: false, volume: false, bridge: false }),
    ...given,
  });

export const notInspected = (name: string, text = `${host(name)}: timed out.`): Inspection => ({
  kind: 'none',
  at: 100_000,
  host: host(name),
  why: { kind: 'timeout', text, layer: 'ssh' },
});
