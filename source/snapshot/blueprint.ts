import { isIpv4 } from '../cluster/address.ts';
import { allHosts, type ClusterView, type PeerView } from '../cluster/cluster-view.ts';
import { type FileState, type Mark, startsAtBoot } from '../cluster/host-facts.ts';
import { type Host, hostNow } from '../cluster/host-state.ts';
import { optionsIn } from '../cluster/launch-arguments.ts';
import type { ConnectionFault, RingEntry } from '../cluster/peer-report.ts';
import { DEFAULT_RANGE } from '../cluster/start-obstacles.ts';
import { isPeerName } from '../commands/weave.ts';
import { numbering } from '../text/numbering.ts';

/** How to simulate one host. Scripts on this machine read its files, so they have only plain words and serial numbers. */
export type HostBlueprint = {
  /** As in the config. */
  readonly address: string;
  readonly ip: string;
  /** The host name first. */
  readonly names: readonly string[];
  readonly isPeer: boolean;
  readonly state: 'running' | 'hung' | 'stopped' | 'failed' | 'off';
  readonly hasSsh: boolean;
  readonly machineId: string;
  readonly scriptVersion: string;
  readonly docker: { readonly version: string; readonly oldestApi: string } | null;
  readonly environmentFile: string | null;
  readonly unit: {
    readonly variant: number;
    readonly restart: string;
    readonly range: string | null;
    readonly isEnabled: boolean;
    readonly isActive: boolean;
  } | null;
  readonly marks: string;
  /** The weave that runs or ran there. The files may have changed since its start. */
  readonly weave: {
    readonly name: string | null;
    readonly nickname: string | null;
    readonly version: string;
    readonly peers: readonly string[];
    readonly password: string | null;
    readonly range: string;
    readonly ring: readonly Omit<RingEntry, 'known'>[];
    readonly isSeededApart: boolean;
    readonly isPriming: boolean;
  } | null;
  readonly isUdpBlocked: boolean;
  readonly cutFrom: readonly string[];
};

export type Blueprint = readonly HostBlueprint[];

const isPlain = (word: string | null | undefined): word is string => /^\w[\w.:-]{0,252}$/.test(word ?? '');
const isRange = (word: string | null | undefined): word is string =>
  /^\d{1,3}(\.\d{1,3}){3}\/([12]?\d|30)$/.test(word ?? '');
/** The simulation has only weave's usual port. */
const withoutPort = (entry: string): string => entry.replace(/^([^:]+):\d+$/, '$1');
const plainEntries = (entries: readonly string[]): readonly string[] =>
  entries.map(withoutPort).filter(isPlain);

/** Any other variable, such as PATH or DOCKER_HOST, could steer a program of this machine. */
const HARMLESS =
  /^(?:WEAVE_(?:MTU|NO_[A-Z_]+|DEBUG)|CHECKPOINT_DISABLE|CONN_LIMIT|DOCKER_API_VERSION)=[\w.]*$/;

const environmentText = ({ peers, settings, hidden }: FileState, serial: (value: string) => string): string =>
  Object.entries(settings)
    .filter(([name]) => /^\w+$/.test(name))
    .map(([name, value]) => {
      if (HARMLESS.test(`${name}=${value}`)) return `${name}=${value}\n`;
      if (name !== 'PEERS')
        return `${name === 'WEAVE_PASSWORD' ? '' : 'COPY_OF_'}${name}=${value && serial(hidden[name] ?? value)}\n`;
      const options = optionsIn(value).flatMap(({ option, value: word }) => {
        if (option === 'password') return `--password=${serial('')}`;
        if (/^no-[a-z-]+$/.test(option ?? '')) return `--${option}`;
        const isKept =
          option === 'ipalloc-range'
            ? isRange(word)
            : /^(?:name|nickname|mtu|conn-limit|log-level)$/.test(option ?? '') && isPlain(word);
        return isKept ? `--${option}=${word}` : [];
      });
      return `PEERS="${[...options, ...plainEntries(peers ?? [])].join(' ')}"\n`;
    })
    .join('');

const markLine = ({ name, address, nickname, at, run, executor, begun }: Mark): string => {
  const more = executor === null ? [] : [executor, begun ? 'begun' : 'marked'];
  const words = [name, address, nickname, String((at ?? 0) / 1000), run, ...more];
  return `${words.map((word) => (isPlain(word) ? word : '-')).join(' ')}\n`;
};

const hasFault = ({ report }: Host, ...faults: readonly (ConnectionFault | null)[]): boolean =>
  report?.connections.some(({ fault }) => faults.includes(fault)) ?? false;

/** Peers that refuse each other do so in the simulation, too. Any other missing link is put down to the network. */
const lacksLink = (from: Host, to: Host): boolean =>
  from.report?.connections.every(({ peer }) => peer?.name !== to.report?.name) === true &&
  !hasFault(from, 'seeded-apart', 'range-mismatch', 'name-collision', 'password', 'ring-conflict');

const stateOf = ({ report, facts, unit }: Host, peer: PeerView | undefined): HostBlueprint['state'] => {
  if (peer?.state === 'hung') return 'hung';
  if (report !== null || (peer?.state !== 'stopped' && peer?.seenBy.length)) return 'running';
  if (facts === null && peer?.state !== 'stopped') return 'off';
  return unit?.active === 'failed' ? 'failed' : 'stopped';
};

/** What a host didn't tell is taken from the most usual peer. `spares`: addresses of further hosts, without weave. */
export const blueprintOf = (view: ClusterView, spares: readonly string[]): Blueprint => {
  const numberOf = numbering();
  const serial = (value: string) => `value-${numberOf(value)}`;
  const variantOf = numbering();
  const hosts = allHosts(view).map(hostNow);
  const usual = view.peers
    .toSorted((a, b) => a.drift.length - b.drift.length)
    .map(({ host }) => hostNow(host))
    .find(({ facts }) => facts !== null);
  variantOf(usual?.unit?.digest ?? '');
  const resolved = new Map(
    hosts.flatMap(({ facts }) =>
      Object.entries(facts?.file.resolved ?? {})
        // Debian resolves a host's own name to 127.0.1.1.
        .filter(([, ip]) => isIpv4(ip) && !ip.startsWith('127.0.'))
        .map(([entry, ip]) => [withoutPort(entry), ip] as const),
    ),
  );
  const fresh = [...new Set(spares)]
    .filter((id) => hosts.every((host) => host.id !== id))
    .map((id): Host => ({ id, report: null, facts: null, skew: null, unit: null, container: null }));

  return [...hosts, ...fresh].map((host, index): HostBlueprint => {
    const { id, report, facts } = host;
    const peer = view.peers.find((one) => one.id === id);
    const like = facts === null && peer ? (usual ?? host) : host;
    const file = like.facts?.file;
    const system = facts ?? usual?.facts;
    const docker = system?.start.docker ?? null;
    const scriptVersion = system?.scriptVersion.known ? system.scriptVersion.value : '';
    const ip = isIpv4(id) ? id : (resolved.get(id) ?? `198.19.${index >> 7}.${(index & 127) + 1}`);
    const aliases = [...resolved].flatMap(([entry, to]) => (to === ip ? entry : []));
    const range = [report?.ipam?.range, view.space.range].find(isRange) ?? DEFAULT_RANGE;
    const name = report?.name ?? peer?.name ?? '';
    const links = report?.connections.filter((link) => link.peer !== null) ?? [];
    const isEncrypted = (report ?? usual?.report)?.encryption ?? file?.hidden.WEAVE_PASSWORD !== undefined;
    const ring = report?.ipam?.entries ?? view.space.rings[0]?.entries ?? [];
    const hadWeave = report !== null || (facts ? facts.leftovers.volume !== false : peer !== undefined);
    return {
      address: id,
      ip,
      names: [facts?.hostname, peer?.nickname, ...aliases, isIpv4(id) ? `host-${index + 1}` : id].filter(
        isPlain,
      ),
      isPeer: peer !== undefined,
      state: fresh.includes(host) ? 'stopped' : stateOf(host, peer),
      hasSsh: fresh.includes(host) || facts !== null || report !== null,
      machineId: String(numberOf(facts?.machineId.known ? facts.machineId.value : id)).padStart(32, '0'),
      scriptVersion,
      docker: docker !== 'podman' && /^[\w.+~-]+$/.test(docker?.version ?? '') ? docker : null,
      environmentFile: file?.state === 'there' ? environmentText(file, serial) : null,
      unit:
        like.unit?.load === 'loaded'
          ? {
              variant: variantOf(like.unit.digest ?? ''),
              restart: isPlain(like.unit.restart) ? like.unit.restart : 'no',
              range: like.facts?.start.isRangeGiven ? range : null,
              isEnabled: startsAtBoot(like.unit.enabled) !== false,
              isActive: host.unit === null || host.unit.active === 'active',
            }
          : null,
      marks: facts?.reclaimed.known ? facts.reclaimed.value.map(markLine).join('') : '',
      weave: hadWeave
        ? {
            name: isPeerName(name) ? name : null,
            nickname: [report?.nickname, peer?.nickname].find(isPlain) ?? null,
            version: report?.version ?? scriptVersion,
            peers: plainEntries(report?.targets ?? file?.peers ?? []),
            password: isEncrypted ? serial(file?.runningPasswordDigest ?? file?.passwordDigest ?? '') : null,
            range,
            ring: ring
              .filter(({ token, owner }) => isIpv4(token) && isPeerName(owner))
              .map((entry) => ({ ...entry, nickname: isPlain(entry.nickname) ? entry.nickname : '' })),
            isPriming: report?.ipam?.paxos?.elector ?? false,
            isSeededApart: hosts.some((one) => hasFault(one, 'seeded-apart')),
          }
        : null,
      isUdpBlocked:
        links.length > 0 &&
        links.every(({ state, fault }) => state === 'pending' || fault === 'no-forwarders'),
      cutFrom: hosts
        .filter((other) => lacksLink(host, other) && lacksLink(other, host))
        .map((other) => other.id),
    };
  });
};
