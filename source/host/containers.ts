import { clean } from '../base/text/clean.ts';
import { decodeSocketAddress, isIp, isIpv4, isIpv4Range } from './address.ts';
import { type Known, knownFact } from './facts/known.ts';
import { readDeviceAddresses } from './own-addresses.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from './probe-fields.ts';
import {
  isContainerId,
  readUnattached,
  safeContainerName,
  type UnattachedContainer,
} from './unattached-containers.ts';

// Parses what the probe prints about containers. It reads more for a change than for monitoring. A container's link is
// the veth pair that joins it to weave's bridge.

/**
 * The ways onto the weave network: weave's Docker API proxy, `weave attach`, or weave's Docker network plugin.
 * A sidecar shares the link and addresses of another container, by `--net container:NAME`.
 */
export const attachMethods = ['proxy', 'attach', 'plugin', 'sidecar'] as const;
/** The way in which a container got onto the weave network. */
export type AttachMethod = (typeof attachMethods)[number];

/** A running container on the weave network. */
export type Container = {
  /** The first 12 digits of Docker's id. */
  readonly id: string;
  readonly name: string;
  readonly method: AttachMethod;
  /** The host's end of its link, if that is down or not on the bridge. */
  readonly brokenLink: { readonly name: string; readonly fault: 'down' | 'off-bridge' } | null;
  /** Docker's restart policy, such as `always` or `no`. It is read only for a change. */
  readonly restartPolicy: string | null;
  /** Its addresses on the weave network, each with its prefix length: `10.32.0.7/12`. */
  readonly addresses: readonly string[];
  /** Its names in weaveDNS; null if weave didn't tell, as when it is stopped. */
  readonly dnsNames: readonly string[] | null;
  /** Its names that were removed from weaveDNS, which remembers them for 30 to 60 minutes. */
  readonly removedDnsNames: readonly string[];
  /** The IPv4 name servers that it was started with. Missing if it has Docker's default, or if Docker didn't tell. */
  readonly nameServers?: readonly string[];
  /** Its host name with the domain, which weave registers by itself. It is read only for a change. */
  readonly hostName?: string;
  /** When weave has last removed that name, in seconds by the host's clock. The end of the container does that, too. */
  readonly hostNameRemovedAt?: number;
  /** Set if it has started within the last minute. */
  readonly isNew?: true;
  /** Set if it is new, and has an address that weave has not allocated for it. */
  readonly hasUnallocatedAddress?: true;
};

/** A name in weaveDNS. `owner` is a container's id, or a word such as `weave:extern` for an outside service. */
export type DnsEntry = { readonly owner: string; readonly address: string; readonly name: string };

/** A name that a host has added to weaveDNS for an address elsewhere, such as that of an outside service. */
export type ForeignName = DnsEntry;

/** What a host offers to containers that look up names. */
export type HostDns = {
  /** Where weaveDNS listens, as `ADDRESS:PORT`; null if it is turned off. */
  readonly listenAddress: string | null;
  readonly domain: string;
  /** Whether weave's proxy makes weaveDNS the name server of its containers. */
  readonly isGivenByProxy: boolean;
  /** All addresses of the host. */
  readonly localAddresses: readonly string[];
  /** The addresses at which UDP port 53 is open. 0.0.0.0 stands for all. */
  readonly listeners: readonly string[];
  /** The servers to which weaveDNS forwards names outside its domain. Missing if weave didn't tell. */
  readonly upstream?: readonly string[];
};

/** What has broken between a running weave and Docker. */
export type DockerFaults = {
  /** Weave has the socket of an earlier Docker daemon. */
  readonly isSocketStale: boolean;
  /** Docker lacks the network of weave's plugin. */
  readonly isNetworkMissing: boolean;
  /** The name of weave's container, if the container that keeps its data volume is gone. */
  readonly routerWithoutData?: string;
};

export type HostContainers = {
  readonly attached: readonly Container[];
  /** How many more are attached than the host has listed. */
  readonly unlisted?: number;
  /** Set if the `dnsNames` of some containers are not all that they have. */
  readonly hasUnlistedNames?: true;
  /** Running containers that have lost their link, although weave still has an address for them. */
  readonly detached: readonly Pick<Container, 'id' | 'name' | 'addresses'>[];
  /** The ids of all running containers that are not on the weave network. */
  readonly otherIds: readonly string[];
  /** Those of `otherIds` for which weave still has an address, but which are not `detached`: they are just stopping. */
  readonly stoppingIds?: readonly string[];
  /** The ids of the containers that exist, but don't run. They are read only for a change. */
  readonly stoppedIds: readonly string[];
  /** The ids of the stopped containers that weave's proxy has created. */
  readonly stoppedProxyIds?: readonly string[];
  /** See `survivesReset`. They are read only for a change. */
  readonly resetProofIds?: readonly string[];
  readonly foreignNames?: readonly ForeignName[];
  /** All names that this peer has in weaveDNS. They are read only for a change. */
  readonly dnsEntries?: readonly DnsEntry[];
  /** Set if weaveDNS also has names that `dnsEntries` can't hold, such as one with a blank. */
  readonly hasOddNames?: true;
  /** The subnets for which weave masquerades. It is read if the host has an exposed address. */
  readonly masqueraded?: readonly string[];
  /** The addresses that weave keeps for the host itself, after `weave expose`, and their names. */
  readonly exposed?: readonly string[];
  readonly exposedNames?: readonly string[];
  /** Set if the host is exposed, and packets that stay on its bridge never meet iptables. */
  readonly isBridgeUnfiltered?: true;
  /** The addresses that the host really has on weave's bridge. A reboot loses them. Missing if they are not known. */
  readonly bridgeAddresses?: readonly string[];
  /** The other containers, up to 200 in each state. */
  readonly unattached?: readonly UnattachedContainer[];
  /** `dns` and `dockerFaults` are read only while weave runs. */
  readonly dns?: HostDns;
  readonly dockerFaults?: DockerFaults;
};

// In the probe's lines, `-` stands for an empty list, and `?` for a value that is not known.

const splitList = (list: string, most = 50): readonly string[] => (list === '-' ? [] : list.split(',', most));
const readAddresses = (list: string): readonly string[] =>
  splitList(list).filter((cidr) => /^\d{1,3}(?:\.\d{1,3}){3}\/\d{1,2}$/.test(cidr));
const readNames = (list: string): readonly string[] =>
  splitList(list, 100_000).map((name) => clean(name, 253));

/**
 * Parses the line of one container, such as `0123456789ab web proxy down:vethwepl42 always 10.32.0.7/12 web.local -`.
 * For a malformed line it returns an empty list, which `flatMap` drops.
 */
const readContainer = (line: string): Container | readonly [] => {
  const [
    id = '',
    name = '',
    methodWord,
    link = '',
    policy = '',
    addresses = '-',
    names = '?',
    removed = '-',
  ] = line.split(' ');
  const method = attachMethods.find((candidate) => candidate === methodWord);
  if (!isContainerId(id) || method === undefined) return [];
  const [, linkState, linkName] = /^(down|off-bridge):(vethw\w{1,10})$/.exec(link) ?? [];
  const fault = linkState === 'down' ? 'down' : 'off-bridge';
  return {
    id,
    name: safeContainerName(name, id),
    method,
    brokenLink: linkName ? { name: linkName, fault } : null,
    restartPolicy: /^[a-z-]{2,20}$/.test(policy) ? policy : null,
    addresses: readAddresses(addresses),
    dnsNames: names === '?' ? null : readNames(names),
    removedDnsNames: readNames(removed),
  };
};

const readIds = (fields: ProbeFields, field: string): readonly string[] =>
  (fields.first(field) ?? '').split(' ').filter(isContainerId);

/** Reads the containers on the weave network, with what further lines say about them. */
const readAttached = (fields: ProbeFields): readonly Container[] => {
  const newIds = new Set(readIds(fields, 'new-containers'));
  const unallocatedIds = new Set(readIds(fields, 'unallocated-containers'));
  const hostNames = new Map(
    fields.all('host-name').map((line) => splitFirstWord(clean(line, 300).replace(/\.+$/, ''))),
  );
  const removals = new Map(fields.all('host-name-removed').map(splitFirstWord));
  const serversById = new Map<string, readonly string[]>();
  // A line is `SERVER,SERVER ID ID`: a list of name servers, and the containers that use it.
  for (const line of fields.all('name-servers')) {
    const [list = '', ...ids] = line.split(' ');
    const servers = splitList(list).filter(isIpv4);
    for (const id of ids) serversById.set(id, servers);
  }
  return fields
    .all('attached-container')
    .flatMap(readContainer)
    .map((container) => ({
      ...container,
      nameServers: serversById.get(container.id),
      hostName: hostNames.get(container.id),
      hostNameRemovedAt: parseInteger(removals.get(container.id)) ?? undefined,
      isNew: newIds.has(container.id) || undefined,
      hasUnallocatedAddress: unallocatedIds.has(container.id) || undefined,
    }));
};

/** Parses `OWNER ADDRESS NAME`. Owner and address go into a URL. Weave takes any name, which must be quoted. */
export const parseDnsEntry = (line: string): DnsEntry | readonly [] => {
  const [, owner, address = '', name] = /^(\w[\w:.-]{0,79}) (\S+) (\S{1,253})$/.exec(line) ?? [];
  return owner && name && clean(name, 253) === name && isIpv4(address) ? { owner, address, name } : [];
};

/** Reads this peer's names in weaveDNS; undefined unless there are as many as the probe has counted. */
const readDnsEntries = (fields: ProbeFields): readonly DnsEntry[] | undefined => {
  const lines = fields.all('dns-entry');
  const isWhole = parseInteger(fields.first('dns-entries')) === lines.length;
  return isWhole ? lines.toSorted().flatMap(parseDnsEntry) : undefined;
};

/** Parses the settings of weaveDNS, and the addresses on which the host listens for DNS queries. */
const readDns = (fields: ProbeFields): HostDns | undefined => {
  const local = readDeviceAddresses(fields);
  const sockets = fields.first('dns-listeners')?.split(' ');
  // The line looks like `172.17.0.1:53 weave.local yes`.
  const [address, domain = '', byProxy] = fields.first('weave-dns')?.split(' ') ?? [];
  if (local === undefined || sockets === undefined || address === undefined) return undefined;
  return {
    listenAddress: address === '-' ? null : clean(address, 60),
    domain: clean(domain, 253).replace(/\.$/, ''),
    isGivenByProxy: byProxy === 'yes',
    localAddresses: local.map(({ ip }) => ip),
    // A socket for all IPv6 addresses takes IPv4, too.
    listeners: sockets.flatMap((hex) => decodeSocketAddress(hex)?.replace(/^::$/, '0.0.0.0') ?? []),
    upstream: fields.first('dns-upstream')?.split(' ', 10).filter(isIp),
  };
};

const readDockerFaults = (fields: ProbeFields): DockerFaults | undefined => {
  const faults = new Map(fields.all('docker-fault').map(splitFirstWord));
  if (faults.size === 0) return undefined;
  const router = faults.get('no-data');
  return {
    isSocketStale: faults.has('stale-socket'),
    isNetworkMissing: faults.has('no-network'),
    routerWithoutData: router === undefined ? undefined : safeContainerName(router, 'weave'),
  };
};

/** Reads the containers that have an address of weave, but no link. */
const readUnlinked = (fields: ProbeFields): HostContainers['detached'] =>
  fields.all('unlinked-container').flatMap((line) => {
    const [id = '', name = '', addresses = '-'] = line.split(' ');
    if (!isContainerId(id)) return [];
    return { id, name: safeContainerName(name, id), addresses: readAddresses(addresses) };
  });

const parseForeignName = (line: string): ForeignName | readonly [] => {
  const [, owner, address, name] = /^([\w:.-]{1,80}) ([\d.]{7,15}) (\S+)$/.exec(line) ?? [];
  return owner && address && name ? { owner, address, name: clean(name, 253) } : [];
};

export const readContainers = (fields: ProbeFields): Known<HostContainers> => {
  // A list that lacks some containers must not pass for the whole one.
  if (fields.hasTimedOut('docker') || fields.first('containers-known') !== 'yes')
    return fields.unknown('containers');
  // A container that is just stopping has no link either. It counts as detached only if the probe has confirmed it.
  const isConfirmed = (id: string) =>
    fields.all('unlinked-confirmed').some((fullId) => fullId.startsWith(id));
  const unlinked = readUnlinked(fields);
  const foreignNames = fields.all('foreign-name').toSorted().flatMap(parseForeignName);
  const exposed = fields.first('exposed');
  const exposedNames = fields.first('exposed-names');
  const resetProofIds = readIds(fields, 'reset-proof-containers');
  const stoppedProxyIds = readIds(fields, 'stopped-proxy-containers');
  const unattached = readUnattached(fields);
  const dnsEntries = readDnsEntries(fields);
  const hasOddNames =
    dnsEntries !== undefined &&
    (fields.all('odd-dns-entry').length > 0 || dnsEntries.length < fields.all('dns-entry').length);
  return knownFact({
    attached: readAttached(fields),
    unlisted: parseInteger(fields.first('unlisted-containers')) ?? undefined,
    detached: unlinked.filter(({ id }) => isConfirmed(id)),
    stoppingIds: unlinked.map(({ id }) => id).filter((id) => !isConfirmed(id)),
    otherIds: readIds(fields, 'other-containers'),
    stoppedIds: readIds(fields, 'stopped-containers'),
    ...(stoppedProxyIds.length > 0 && { stoppedProxyIds }),
    ...(resetProofIds.length > 0 && { resetProofIds }),
    ...(foreignNames.length > 0 && { foreignNames }),
    ...(exposed && { exposed: readAddresses(exposed) }),
    ...(fields.first('bridge-unfiltered') && { isBridgeUnfiltered: true }),
    ...(exposedNames && { exposedNames: readNames(exposedNames) }),
    bridgeAddresses: readDeviceAddresses(fields)?.flatMap(({ device, cidr }) =>
      device === 'weave' ? cidr : [],
    ),
    ...(unattached.length > 0 && { unattached }),
    dnsEntries,
    ...(fields.first('unlisted-names') && { hasUnlistedNames: true }),
    ...(hasOddNames && { hasOddNames }),
    ...(fields.first('masquerades-known') && { masqueraded: fields.all('masquerades').filter(isIpv4Range) }),
    dns: readDns(fields),
    dockerFaults: readDockerFaults(fields),
  });
};

/**
 * Returns the command that mends the broken link of a container; none if it works. A container of weave's Docker plugin
 * is restarted instead, because after a reset its old address may belong to another container.
 */
export const relinkCommands = ({ name, method, brokenLink }: Container): readonly string[] => {
  if (brokenLink === null) return [];
  return method === 'plugin' && brokenLink.fault === 'off-bridge'
    ? [`docker restart ${name}`]
    : [`ip link set ${brokenLink.name} master weave up`];
};

/**
 * Parses `ID NAME METHOD ADDRESS,...`, as a change saves a container in the lock record.
 * That record comes from a host, so it is validated like the probe's output.
 */
export const parseSavedContainer = (line: string): Container | readonly [] => {
  const [id, name, method, addresses] = line.split(' ');
  const unknownLink = '?';
  const unknownPolicy = '?';
  return readContainer([id, name, method, unknownLink, unknownPolicy, addresses].join(' '));
};

/** Returns the number of a host's containers on the weave network. */
export const countContainers = ({ attached, unlisted = 0 }: HostContainers): number =>
  attached.length + unlisted;

export const hasOwnLink = ({ method }: Container): boolean => method !== 'sidecar';

/**
 * Whether a container of weave's proxy can start again after `weave reset`, which deletes the volume with its entry
 * point unless the container mounts that by name. The release that created it decides, not the one that runs now.
 */
export const survivesReset = (containers: HostContainers | undefined, id: string): boolean =>
  containers?.resetProofIds?.includes(id) ?? false;

/** The template that makes `docker inspect` print `-v VOLUME:/weavedb IMAGE` for weave's running container. */
const DATA_VOLUME =
  '{{range .Mounts}}{{if eq .Destination "/weavedb"}}-v {{.Name}}:/weavedb{{end}}{{end}} {{.Config.Image}}';

/** Returns the command that makes the data container of a `routerWithoutData` again, with the volume that it uses. */
export const keepDataCommand = (router: string): string =>
  `docker create --name ${router}db --label weavevolumes --entrypoint data-only $(docker inspect -f '${DATA_VOLUME}' --type container ${router})`;
