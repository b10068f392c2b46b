import type { Millis } from '../base/time.ts';
import type { ConnectionProblem } from './connection-problem.ts';

// The hosts of a cluster, how SSH reaches them, and where weave's files are. A person names some of them, in the config
// or on the command line, and the other members are found through those. A host that PEERS doesn't list is a spare.

/**
 * Identifies a host: its `address` in the config, or the word that named it. `listEntryFor` finds its entry in PEERS.
 */
export type HostAddress = string;

/** A line of the events page. `wall` is its time in ms since 1970. */
export type EventLine = {
  readonly wall: number;
  readonly severity: 'good' | 'info' | 'warning' | 'critical';
  readonly text: string;
};

/** A TCP endpoint: a host name or IP address, and a port. */
export type HostPort = { readonly host: string; readonly port: number };

/** Formats a host and port as `127.0.0.1:6784` or `[::1]:6784`. */
export const formatHostPort = (to: HostPort): string =>
  to.host.includes(':') ? `[${to.host}]:${to.port}` : `${to.host}:${to.port}`;

/** A unit file of the user's own, which the config names to be installed instead of the one from weave's guide. */
export type SiteUnit = { readonly path: string; readonly text: string };

/** The SSH settings of a host beyond its address, user and key files. Most of them come from ssh_config. */
export type SshOptions = {
  /** The host as given to `ssh`; may be an alias. */
  readonly name?: string;
  /** The files that our own config names. `ssh` finds the others by itself. */
  readonly given?: Pick<Jump, 'identity' | 'knownHosts'>;
  /** Use only those keys of the agent that the config names. */
  readonly identitiesOnly?: boolean;
  readonly hasProxyCommand?: boolean;
  /** The control socket of an SSH connection that the user may have open already. */
  readonly controlPath?: string;
  /** All algorithms that may be used. */
  readonly algorithms?: readonly string[];
  readonly minRsaBits?: number;
  /** Options for `ssh` that override unusable settings of ssh_config, such as `StrictHostKeyChecking no`. */
  readonly replaced?: readonly string[];
  /** Whether this `ssh` puts `(user@host)` before the prompts of a host, so they can't pass for its own. */
  readonly marksQuestions?: boolean;
  readonly connectTimeout?: Millis;
  readonly kerberos?: boolean;
  /** Why only the system's `ssh` can log in there, and the built-in client can't. */
  readonly fallbackReason?: string;
  readonly hashKnownHosts?: boolean;
  /** Refuse unknown host keys instead of asking. */
  readonly refusesNewHostKeys?: true;
};

/** A jump host (ProxyJump). Missing settings are those of the host behind it. */
export type Jump = HostPort & {
  readonly user: string;
  readonly identity?: readonly string[];
  readonly knownHosts?: readonly string[];
  readonly ssh?: SshOptions;
};

/** The settings of a host's config that can be detected on the host if the config leaves them open. */
export const startSettings = ['unit', 'weave', 'environmentFile'] as const;
/** The name of a setting that says how weave starts on a host: its unit, script or environment file. */
export type StartSetting = (typeof startSettings)[number];

/**
 * The files and units that a host's weave unit uses, besides the unit file and the file with the list of peers.
 * Paths are as the host sees them, without the `root` folder of a simulated host.
 */
export type HostLayout = {
  readonly hostname: string;
  /** The folder in which a simulated host keeps its files; empty for a real one. */
  readonly root: string;
  readonly hasUnit: boolean;
  /** The path of the systemd drop-in that contains the list of peers. Absent if the list is elsewhere. */
  readonly listIn?: string;
  /** The environment files other than the one with the list of peers. */
  readonly environmentFiles: readonly string[];
  /** The drop-ins of the unit, and the site's own targets that start it at boot. */
  readonly unitFiles: readonly string[];
  /** The variables of the unit without which a call of weave or Docker by hand would fail, or mean another weave. */
  readonly callVariables?: Readonly<Record<string, string>>;
  /** Whether systemd starts the unit again when weave ends. */
  readonly isRestarted?: boolean;
  /** Set for a host that is to join a cluster, and so has no part yet in what its members have in common. */
  readonly isJoining?: true;
  /** Programs, files and units without which the unit fails. */
  readonly needs: readonly string[];
};

/**
 * What proves that a host is a certain peer: the peer name of its running weave, or else its address in the cluster.
 */
export type ExpectedPeer = { readonly name: string | null; readonly ip: string | null };

/** A peer that the console has not reached yet, as described by a host that lists it as a member (usually in PEERS). */
export type ListedPeer = ExpectedPeer & {
  /** The host name or IP address by which it is listed. */
  readonly entry: string;
  /** Its nickname, which is mostly its host name. For a peer without a link it is a guess. */
  readonly nickname: string | null;
};

/** A member that SSH reaches, and from whose login those of other members are worked out. */
export type WayIn = {
  readonly login: HostConfig;
  /** Its entry in PEERS; null if that isn't known. */
  readonly entry: string | null;
  /** The IP addresses at which the other members may reach it. */
  readonly clusterIps: readonly string[];
};

/** One way to log in to a host: at its address, by its name in ssh_config, or through another peer. */
export type Route = {
  readonly kind: 'direct' | 'ssh-config' | 'jump';
  readonly login: HostConfig;
  /** The peer that serves as jump host. */
  readonly through?: HostAddress;
  /** Set if the route may lead to another machine, which must then prove to be this peer. */
  readonly expected?: ExpectedPeer;
  /** Set if the route is not expected to work, so that its failure says nothing about the host. */
  readonly isUnlikely?: true;
};

/** The settings of one host in the config: how to reach it, and where weave's files are there. */
export type HostConfig = {
  readonly address: HostAddress;
  /** The name or address that SSH connects to; usually the same as `address`. */
  readonly host: string;
  readonly port: number;
  readonly user: string;
  /**
   * For a simulated host: the failure to report in place of a refused connection. A simulated host that is off can only
   * refuse SSH, which would show that it is on.
   */
  readonly refusedAs?: ConnectionProblem;
  /** Jump hosts, nearest first. */
  readonly jump: readonly Jump[];
  /** Private key files, in the order to try them. */
  readonly identity: readonly string[];
  readonly knownHosts: readonly string[];
  readonly ssh?: SshOptions;
  /** Set if no person has named this host, and only the peers have. */
  readonly isFound?: true;
  /** The ways to try in place of the settings above, for a host that was found in PEERS. */
  readonly routes?: readonly Route[];
  /**
   * Set while ssh_config hasn't said how to reach the host. The settings above are guesses then, and nobody connects.
   */
  readonly unresolved?: ConnectionProblem;
  /** The time limit of weave's report, if it is not the usual one. All other limits of the host grow with it. */
  readonly timeout?: Millis;
  readonly sudo: 'never' | 'passwordless' | 'prompt';
  /** Path of the `weave` script on the host. */
  readonly weave: string;
  /** The systemd unit that runs weave. */
  readonly unit: string;
  /** The unit to install on hosts that have none; null for the one from weave's guide. */
  readonly siteUnit: SiteUnit | null;
  readonly environmentFile: string;
  /** The settings that the config leaves open. Their values are defaults until the host was read. */
  readonly detect?: readonly StartSetting[];
  /** The other files that the unit uses. Set only for a change, and only if the host was read. */
  readonly layout?: HostLayout;
  /** The folders on the host for this program's state: one that survives a reboot, and one that doesn't. */
  readonly stateDir: string;
  readonly runtimeDir: string;
  readonly machineIdFile: string;
  readonly bootIdFile: string;
  /** WEAVE_STATUS_ADDR: read-only, has `/report`. */
  readonly statusAddress: HostPort;
  /** WEAVE_HTTP_ADDR: the control API. */
  readonly controlAddress: HostPort;
};

/** Returns the name by which people log in to a host. It may be an alias of ssh_config. */
export const loginName = ({ host, ssh }: Pick<HostConfig, 'host' | 'ssh'>): string => ssh?.name ?? host;

/**
 * Whether a host has got other login settings: ssh_config has answered at last, a person has named another user, or
 * the config's own take the place of those of a found host. Earlier results for the host are then out of date.
 */
export const isNewlyResolved = (before: HostConfig, now: HostConfig): boolean =>
  (before.unresolved !== undefined && before !== now) ||
  before.user !== now.user ||
  before.isFound !== now.isFound;

/** The old and the new IP address of a host. */
export type AddressChange = { readonly from: string; readonly to: string };

/**
 * Returns the settings of a host after a change of its address.
 * SSH follows, unless it connects to another name or address.
 */
export const withNewAddress = <Host extends { readonly address: string; readonly host?: string | undefined }>(
  host: Host,
  { from, to }: AddressChange,
): Host => (host.host === from ? { ...host, address: to, host: to } : { ...host, address: to });

/**
 * Returns the hosts with `moved` in the place of the one at the old address.
 * If the new address is there already, that entry stays.
 */
export const afterAddressChange = <Host extends { readonly address: string }>(
  hosts: readonly Host[],
  { from, to }: AddressChange,
  moved: (old: Host) => Host,
): Host[] =>
  hosts.flatMap((host) => {
    if (host.address !== from) return host;
    return hosts.some(({ address }) => address === to) ? [] : moved(host);
  });

/**
 * Returns the hosts with `peer` added. If it was a spare, its entry keeps its position and settings.
 * `clusterAddress` is its address in PEERS. If that differs, it becomes `address`, and `host` keeps the SSH address.
 */
export const withNewPeer = <Host extends { readonly address: string; readonly host?: string | undefined }>(
  hosts: readonly Host[],
  peer: Host,
  clusterAddress = peer.address,
): Host[] => {
  const spare = hosts.find(({ address }) => address === peer.address);
  if (clusterAddress === peer.address) return spare ? [...hosts] : [...hosts, peer];
  const login = spare ?? peer;
  const listed = { ...login, address: clusterAddress, host: login.host ?? login.address };
  // An earlier host at that address is gone, or the new peer could not have it.
  const others = hosts.filter(({ address }) => address !== clusterAddress);
  if (!spare) return [...others, listed];
  return others.map((host) => (host === spare ? listed : host));
};

/** Returns the hosts with this one added, or in the place of the one that has its address. */
export const withHostConfig = (hosts: readonly HostConfig[], host: HostConfig): readonly HostConfig[] => {
  const at = hosts.findIndex(({ address }) => address === host.address);
  return at < 0 ? [...hosts, host] : hosts.with(at, host);
};

/** The hosts and settings of a cluster. Not all of its `hosts` are members: only those that PEERS lists. */
export type Inventory = {
  readonly cluster: string;
  readonly color: string | null;
  readonly readOnly: boolean;
  /** Time between two polls of a peer. */
  readonly interval: Millis;
  /** How long no key must have been pressed before a key can confirm a step. */
  readonly quiet: Millis;
  /** False if the config turns the terminal's bell off. */
  readonly bell?: boolean;
  /** The command-line options that select this cluster, such as `--cluster prod`. */
  readonly naming?: string;
  /** Set if those options name one host, which stands for its cluster. `naming` returns them for another host. */
  readonly entry?: { readonly host: string; readonly naming: (host: string) => string };
  /** Set if these are not the real hosts. */
  readonly copy?:
    | {
        readonly kind: 'snapshot';
        readonly takenAt: string;
        readonly takenOn: string;
        readonly events: readonly EventLine[];
      }
    | { readonly kind: 'rehearsal' };
  readonly hosts: readonly HostConfig[];
  /** Entries of PEERS that mean one of `hosts` under another address, and so must not get a row of their own. */
  readonly formerAddresses?: readonly HostAddress[];
  /** Works out how to log in to a member that `hosts` lacks. Without it, no further members are looked for. */
  readonly findLogin?: (peer: ListedPeer, wayIn: WayIn) => Promise<HostConfig>;
};

/** Returns the inventory with other hosts, which take the place of those that are gone. */
export const withSuccessors = (inventory: Inventory, hosts: readonly HostConfig[]): Inventory => {
  const gone = inventory.hosts
    .map(({ address }) => address)
    .filter((id) => !hosts.some(({ address }) => address === id));
  return { ...inventory, hosts, formerAddresses: [...(inventory.formerAddresses ?? []), ...gone] };
};

/** Returns a member that has a row, but to which nobody connects. */
export const withoutLogin = (
  { entry }: ListedPeer,
  { login }: WayIn,
  why: Pick<ConnectionProblem, 'text' | 'help' | 'waitsFor'>,
): HostConfig => ({
  ...login,
  address: entry,
  host: entry,
  jump: [],
  ssh: undefined,
  routes: undefined,
  isFound: true,
  unresolved: { kind: 'timeout', layer: 'ssh', unasked: true, ...why },
});

/** The name of a cluster that is given by several `--peers`, without `--cluster`. */
export const UNNAMED_CLUSTER = 'unnamed';

/** Returns what a person types to override a check: the cluster's name, if it has one. */
export const overrideWord = (cluster: string): string => (cluster === UNNAMED_CLUSTER ? 'yes' : cluster);
