import type { Secret } from '../base/text/secret.ts';
import type { ApplicationFacts } from './applications/application-facts.ts';
import type { BridgeFacts } from './bridge-facts.ts';
import type { HostContainers } from './containers.ts';
import type { Directive } from './files/unit-directives.ts';
import type { JobRecord } from './job.ts';
import type { LoggedChange } from './logged-change.ts';
import type { OwnAddress } from './own-addresses.ts';
import type { InUse } from './ports-in-use.ts';
import type { Known } from './probe-fields.ts';
import type { Tombstone } from './tombstone.ts';
import type { UpgradeFacts } from './upgrade-facts.ts';

// The types of what the probe reports about a host. It reads more for a change than for monitoring.

/** The state of weave's systemd unit, from `systemctl show`. */
export type UnitFacts = {
  /** `LoadState`; `not-found` on a host without the unit. */
  readonly load: string;
  /** `ActiveState`, such as `active` or `failed`. */
  readonly active: string;
  /** `SubState`. */
  readonly sub: string;
  /** `UnitFileState`, such as `enabled`. */
  readonly enabled: string;
  /** `Result`, such as `success` or `exit-code`. */
  readonly result: string;
  /** `ExecMainStatus`: the exit code of the main process. */
  readonly mainStatus: number | null;
  /** The value of `Restart=`. */
  readonly restart: string;
  /** A salted digest of the parts of the unit and its drop-ins that `Setup` omits. It serves only to compare hosts. */
  readonly digest: string | null;
};

/** The state of weave's container, from `docker inspect weave`. */
export type ContainerFacts = {
  /** Docker's word, such as `running` or `exited`; `absent` without a container. */
  readonly status: string;
  readonly exitCode: number | null;
  readonly restartPolicy: string | null;
  /** When it was last started, in Docker's words. */
  readonly startedAt?: string;
};

/**
 * A flaw that makes systemd read a variable of an environment file differently than its author meant. With `not-utf-8`
 * systemd drops the whole file, so `variable` is empty.
 */
export type FileFlaw = {
  readonly kind: 'byte-order-mark' | 'continued-comment' | 'trailing-comment' | 'not-utf-8';
  readonly line: number;
  readonly variable: string;
};

/**
 * What was read of an environment file or a systemd file on a host. Only `content` has its secrets.
 * Variables are read as their author meant them; `flaws` says where systemd differs.
 */
export type FileState = {
  /** The path by which the file is read. */
  readonly name: string;
  /** The path with symbolic links resolved, if the file was read for a change. Otherwise the same as `name`. */
  readonly path: string;
  readonly state: 'there' | 'missing' | 'unreadable';
  /** The variable for the list of peers, such as PEERS. It is empty in all files except `HostFacts.file`. */
  readonly variable: string;
  /** The peers in that variable, in file order and without launch options; null if the file doesn't set it. */
  readonly peers: readonly string[] | null;
  /**
   * The variables of the file by name. A value that may be secret is replaced by `(removed)`.
   * The variable with the list of peers keeps only its `weave launch` options here: the addresses are in `peers`.
   */
  readonly settings: Readonly<Record<string, string>>;
  /** Salted digests of the removed values, by variable. They serve only to compare hosts. */
  readonly hidden: Readonly<Record<string, string>>;
  readonly flaws: readonly FileFlaw[];
  /** Names in PEERS that weave won't find on this host, even if other programs do. */
  readonly unresolved: readonly string[];
  /** Names in PEERS, and those that a change asks for, with the address that they resolve to on this host. */
  readonly resolved: Readonly<Record<string, string>>;
  /** Salted digest of WEAVE_PASSWORD in the file, and of the one that the running weave was started with. */
  readonly passwordDigest: string | null;
  readonly runningPasswordDigest: string | null;

  // The fields below are read only for a change. The file then counts as unreadable if its exact bytes are not known.
  /** The text of the file, without a byte order mark that is listed in `flaws`. */
  readonly content: Secret | null;
  /**
   * sha256 of the content, for compare-and-swap.
   * It helps to guess a password, so it never gets into logs or arguments.
   */
  readonly digest: string | null;
  /** The permissions of the file. */
  readonly mode: string | null;
  readonly writable: boolean;
  /** Why this program can't edit the file, as in `sets PEERS more than once`. */
  readonly obstacle: string | null;
};

/** The unit file of weave, for a change that compares or replaces it. */
export type UnitFile = {
  /** Where systemd reads it from; empty without one. */
  readonly path: string;
  readonly content: Secret | null;
  /** The sha256 of the content, for compare-and-swap. It is as secret as the digest of an environment file. */
  readonly digest: string | null;
  readonly mode: string | null;
  /** Whether the file changed after systemd loaded it, so that it needs a `daemon-reload`. */
  readonly unread: boolean | null;
};

/** The raw facts about how a host starts weave. `analyzeStartup` interprets them. */
export type Setup = {
  /** Set if weave runs in a way that no change can work with. */
  readonly platform: 'kubernetes' | 'plugin' | 'no-systemd' | null;
  /** The folder in which a simulated host keeps its files; empty for a real one. */
  readonly root: string;
  /** The name of the unit that runs weave. */
  readonly unit: string;
  /** The path of the weave script. */
  readonly script: string;
  /** The redacted directives of the unit and its drop-ins; null if there is no unit, or it can't be read. */
  readonly directives: readonly Directive[] | null;
  /** Salted digests of the values that were removed from the directives, by variable or option. */
  readonly hidden: Readonly<Record<string, string>>;
  /** The paths of `EnvironmentFile=`, as systemd has loaded them. They may have wildcards. */
  readonly patterns: readonly { readonly path: string; readonly optional: boolean }[];
  /** The paths of the drop-ins that systemd has loaded. */
  readonly dropIns: readonly string[];
  /** Whether the config of this console names the environment file. */
  readonly isFileConfigured: boolean;
  /** The environment files other than `HostFacts.file`. */
  readonly otherFiles: readonly FileState[];
  /** The redacted arguments of the container. They are read where the unit may not show how weave was launched. */
  readonly runningArguments: string | null;
  /**
   * The redacted arguments of the container while it runs, to compare them with the files. Older snapshots lack them.
   */
  readonly containerArguments?: string;
  /** Whether the running container has WEAVE_DEBUG. */
  readonly isDebugging?: boolean;

  // The fields below are read only for a change.
  /** Drop-ins, and the files of systemd and the backups that the change asked for. */
  readonly unitFiles: readonly FileState[];
  /** Whether each path and unit that the change asked for is there. */
  readonly has: ReadonlyMap<string, boolean>;
  /** Other units in use that launch weave. */
  readonly otherUnits: readonly string[];
  /** `FILE:LINE` of the cron jobs and boot scripts that launch weave. */
  readonly otherStarters: readonly string[];
  readonly dockerPath: string | null;
  /** The container's unredacted launch: a line `- ARGUMENT` for each argument, then its variables. */
  readonly containerLaunch: Secret | null;
};

/** The result of a TCP connection attempt from one host to another. */
export type PortReachability = 'open' | 'refused' | 'unreachable' | 'timeout' | 'unknown';

/** Whether an earlier weave left its container, its data volume and its bridge on a host. Null means not known. */
type Leftovers = {
  readonly container: boolean | null;
  readonly volume: boolean | null;
  readonly bridge: boolean | null;
};

/** The version of a Docker daemon, and the API versions that it accepts. Older snapshots lack `newestApi`. */
export type Docker = { readonly version: string; readonly oldestApi: string; readonly newestApi?: string };

export type Disk = { readonly folder: string; readonly freeKib: number };

/** The result of running the host's weave script with a command that changes nothing. */
export type Trial =
  | { readonly kind: 'passed'; readonly hasAskedRouter: boolean }
  | { readonly kind: 'skipped'; readonly why: Known<never> }
  | { readonly kind: 'timed-out'; readonly subcommand: string }
  | { readonly kind: 'failed'; readonly subcommand: string; readonly error: string | null };

/** The facts that decide whether weave can start on a host. Null means not known. */
export type StartFacts = {
  readonly docker: Docker | 'podman' | null;
  /** Versions, the port and `consensus`, if the unit sets them. Only snapshots without `Setup` have these. */
  readonly unitVariables: Readonly<Record<string, string>>;
  /** Whether the unit, or a variable other than PEERS, has `--ipalloc-range`. Only for snapshots without `Setup`. */
  readonly isRangeGiven: boolean;
  /** Whether WEAVE_DOCKER_ARGS passes DOCKER_API_VERSION to weave's container. */
  readonly isApiPassed: boolean;
  /** The file systems that a new container needs, and that are full. */
  readonly shortages?: readonly { readonly of: 'space' | 'inodes'; readonly folder: string }[];
  /** The folders whose disk is full except for the reserve of root. */
  readonly onReserve?: readonly string[];
  /** Set if one of these file systems could not be measured. */
  readonly isDiskUnknown?: true;
  readonly lacksDockerRules?: true;

  // The fields below are read only for a change that starts weave; `systemd` also for a file with flaws.
  /** The version of systemd. */
  readonly systemd: number | null;
  /** The path at which the weave script should be, if it is missing. */
  readonly missingScript: string | null;
  /** The images of weave on the host, without registry and owner, as in `weaveexec:2.8.1`. */
  readonly images: readonly string[] | null;
  /** The fullest of the disks that Docker writes to. */
  readonly disk: Disk | null;
  /** The backend of the host's own iptables. */
  readonly iptables?: 'nft' | 'legacy' | null;
  /** Set if `iptables` is nft, and is not known to forward the packets of containers without weave's own rules. */
  readonly needsWeaveRules?: true;
  /** Missing if none was asked for, or if the host lacks root, the script or a running Docker. */
  readonly trial?: Trial;
  /** The path of the config of root's Docker client, if it sends a container's requests for 127.0.0.1 to a proxy. */
  readonly clientProxy?: string;
  /** The files beside which a trial write has failed. */
  readonly writeErrors?: readonly { readonly path: string; readonly error: string }[];
};

/** All that the probe script reports about a host. Its texts are safe to print. */
export type HostFacts = {
  readonly hostname: string;
  readonly user: string;
  /** Whether the SSH user is root. */
  readonly root: boolean;
  /** Whether sudo works without a password; null if not tried. */
  readonly sudo: boolean | null;
  /** What sudo said when it refused. */
  readonly sudoRefusal?: string;
  /** Set if sudoers allows this account only a list of commands. It is read only for a change. */
  readonly isSudoLimited?: true;
  /** The programs that ran out of time, such as `docker`. */
  readonly timedOut?: readonly string[];
  readonly machineId: Known<string>;
  readonly bootId: Known<string>;
  /** Wall clock of the host at the end of the reading, in ms since 1970. */
  readonly clock: Known<number>;
  readonly unit: Known<UnitFacts>;
  readonly container: Known<ContainerFacts>;
  /** Version of the weave script, read from its text. */
  readonly scriptVersion: Known<string>;
  /** The environment file that this console's config names. If it names none, the one with the list of peers. */
  readonly file: FileState;
  /** How the host starts weave. Older snapshots lack it. */
  readonly setup?: Setup;
  /** Which of the programs that this console needs are installed. */
  readonly tools: readonly string[];
  /** The lines in which a change has saved added names and addresses here. Read with the names; missing if there are none. */
  readonly keptAdditions?: Known<readonly string[]>;
  /** The record of its last job. Read only on request; missing or null if it has none that can be read. */
  readonly job?: JobRecord | null;
  /** The tombstones on this host: the peers that were removed as dead. */
  readonly reclaimed: Known<readonly Tombstone[]>;
  /** Oldest first. It is missing if none is on record. */
  readonly changes?: Known<readonly LoggedChange[]>;
  /** Destinations of all routes except those of weave. */
  readonly routes: Known<readonly string[]>;
  /**
   * The addresses at which other hosts may reach this one.
   * Missing if they could not be listed, and in older snapshots.
   */
  readonly addresses?: readonly OwnAddress[];
  readonly start: StartFacts;
  /** What the containers' packets pass on this host, such as the bridge and the firewall. Older snapshots lack it. */
  readonly path?: BridgeFacts;
  /** The containers on this host. Older snapshots lack them. */
  readonly containers?: Known<HostContainers>;

  // The fields below are read only where weave doesn't run, or for a change.
  readonly leftovers: Leftovers;
  /** Log lines that say why weave died: an overlapping route, or a name that doesn't resolve. */
  readonly fatalLogLines: readonly string[];
  /** The last line of a failed unit's log that says more than that it failed. */
  readonly lastLine: string | null;

  // The fields below are read only for a change.
  readonly unitFile: UnitFile;
  /** Whether each name that the change asked for resolves on this host; null if not known. */
  readonly resolves: ReadonlyMap<string, boolean | null>;
  /** The own address from which this host sends to each address, by its routes. */
  readonly routeSources?: ReadonlyMap<string, string>;
  /** Whether this host reaches the weave port of each address. */
  readonly reaches: ReadonlyMap<string, PortReachability>;
  /** Whether the UDP port of fast datapath was seen to be open, for the addresses that refuse weave's port. */
  readonly udpReaches?: ReadonlyMap<string, boolean>;
  /** Whether a command of a change still runs there. */
  readonly running: boolean | null;
  /**
   * The addresses at both ends of the SSH connection, as the host sees them, and the routes that lead over weave's
   * bridge.
   */
  readonly sshPath?: { readonly ends: readonly string[]; readonly weaveRoutes: readonly string[] };
  /** The sockets and network links in use. They are also read where the unit has failed. */
  readonly inUse?: InUse;
  readonly upgrade?: UpgradeFacts;
  readonly applications?: ApplicationFacts;
  /** The version of Docker that an update of the packages would install. */
  readonly dockerUpdate?: string;
};

const NOT_AT_BOOT = /^(?:disabled|enabled-runtime|(?:masked|linked)(?:-runtime)?)$/;

/** Whether a unit with this `UnitFileState` starts at boot; null for states that don't tell, such as `static`. */
export const startsAtBoot = (enabled: string): boolean | null => {
  if (enabled === 'enabled') return true;
  if (NOT_AT_BOOT.test(enabled)) return false;
  return null;
};

/**
 * Names the parts of an earlier weave on a host (container, data, bridge) whose state equals `value`.
 * Pass true for those that are present, or null for those that are not known.
 */
export const leftoverNames = (
  { container, volume, bridge }: Leftovers,
  value: boolean | null,
): readonly string[] => {
  const names: string[] = [];
  if (container === value) names.push('a weave container');
  if (volume === value) names.push('weave data (weavedb)');
  if (bridge === value) names.push('a weave bridge');
  return names;
};

/** Whether a file begins with a byte order mark, which makes systemd misread its first line. */
export const hasByteOrderMark = ({ flaws }: Pick<FileState, 'flaws'>): boolean =>
  flaws.some(({ kind }) => kind === 'byte-order-mark');

/** Returns sentences that quote systemd's state of a failed unit, and the last line of its log. */
export const describeUnitFailure = (
  { active, result, mainStatus }: UnitFacts,
  lastLine: string | null,
): string => {
  const details = [active];
  if (result !== 'success') details.push(result);
  if (mainStatus) details.push(`status ${mainStatus}`);
  const state = `systemd says: “${details.filter(Boolean).join(', ')}”.`;
  return lastLine === null ? state : `${state} Its log ends: “${lastLine}”.`;
};

/** Whether weave's container is known to run. */
export const isContainerRunning = ({ container }: HostFacts): boolean =>
  container.known && container.value.status === 'running';

/** Whether Docker is installed on a host but doesn't run, as opposed to hanging or refusing this user. */
export const isDockerDown = ({ container }: HostFacts): boolean =>
  !container.known && container.reason === 'docker-down';

/** The command that starts Docker. */
export const START_DOCKER = 'systemctl start docker';
