import type { Secret } from '../base/text/secret.ts';
import type { Directive } from './files/unit-directives.ts';
import type { Known } from './host-fields.ts';
import type { Tombstone } from './tombstone.ts';
import type { UpgradeFacts } from './upgrade-facts.ts';

/** `systemctl show` of the weave unit. `load` is `not-found` on a host without the unit. */
export type UnitFacts = {
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  readonly enabled: string;
  readonly result: string;
  readonly mainStatus: number | null;
  readonly restart: string;
  /** Salted digest of all in the unit and its drop-ins that `Setup` doesn't show: only to compare hosts. */
  readonly digest: string | null;
};

/** `docker inspect weave`. */
export type ContainerFacts = {
  /** Docker's word, such as `running` or `exited`; `absent` without a container. */
  readonly status: string;
  readonly exitCode: number | null;
  readonly restartPolicy: string | null;
};

/** Why systemd may not see a variable as people see it. `not-utf-8` loses the whole file, and names no variable. */
export type FileFlaw = {
  readonly kind: 'byte-order-mark' | 'continued-comment' | 'trailing-comment' | 'not-utf-8';
  readonly line: number;
  readonly variable: string;
};

/** An environment file of a host, as people mean it, or a file of systemd. Only `content` has its secrets. */
export type FileState = {
  /** The path by which it is read. For a change, `path` is where its symbolic links lead. */
  readonly name: string;
  readonly path: string;
  readonly state: 'there' | 'missing' | 'unreadable';
  /** The variable for the list of peers, such as PEERS. Empty in all files but the `file` of a host. */
  readonly variable: string;
  /** That list in file order, without options of `weave launch`; null if the file doesn't set it. */
  readonly peers: readonly string[] | null;
  /**
   * The variables of the file by name. A value that may be secret is replaced by `(removed)`.
   * The variable with the list of peers keeps only its `weave launch` options here: the addresses are in `peers`.
   */
  readonly settings: Readonly<Record<string, string>>;
  /** Salted digests of the removed values: only to compare hosts. */
  readonly hidden: Readonly<Record<string, string>>;
  readonly flaws: readonly FileFlaw[];
  /** Names in PEERS that weave won't find on this host, even if other programs do. */
  readonly unresolved: readonly string[];
  /** Names in PEERS, and those that a change asks for, with the address that they resolve to on this host. */
  readonly resolved: Readonly<Record<string, string>>;
  /** Salted digest of WEAVE_PASSWORD in the file, and of the one that the running weave was started with. */
  readonly passwordDigest: string | null;
  readonly runningPasswordDigest: string | null;

  // Read only for a change. Then the file counts as unreadable if its bytes are not known.
  /** Without a byte order mark that is among the `flaws`. */
  readonly content: Secret | null;
  /** sha256 of the content, for compare-and-swap. It helps to guess a password, so it never gets into logs or arguments. */
  readonly digest: string | null;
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
  /** sha256 of the content, for compare-and-swap: as secret as that of the environment file. */
  readonly digest: string | null;
  readonly mode: string | null;
  /** The file changed after systemd read it. */
  readonly unread: boolean | null;
};

/** What a host says of the way it starts weave. `startupOf` makes the model of it. */
export type Setup = {
  /** Set if weave runs in a way that no change can work with. */
  readonly platform: 'kubernetes' | 'plugin' | 'no-systemd' | null;
  /** The folder in which a simulated host keeps its files; empty for a real one. */
  readonly root: string;
  readonly unit: string;
  readonly script: string;
  /** Without secrets. Null if there is no unit, or it can't be read. */
  readonly directives: readonly Directive[] | null;
  /** Salted digests of the values that were removed from them, by variable or option. */
  readonly hidden: Readonly<Record<string, string>>;
  /** `EnvironmentFile=` and the drop-ins, as systemd has loaded them. */
  readonly patterns: readonly { readonly path: string; readonly optional: boolean }[];
  readonly dropIns: readonly string[];
  /** The config names the environment file. */
  readonly isFileConfigured: boolean;
  readonly otherFiles: readonly FileState[];
  /** The arguments of the container without secrets, where the unit may not tell them. */
  readonly runningArguments: string | null;

  // Read only for a change.
  /** Drop-ins, and the files of systemd that the change asked for. */
  readonly unitFiles: readonly FileState[];
  /** Whether each path and unit that the change asked for is there. */
  readonly has: ReadonlyMap<string, boolean>;
  /** Further units in use that launch weave, and `FILE:LINE` of cron jobs and boot scripts that do. */
  readonly otherUnits: readonly string[];
  readonly otherStarters: readonly string[];
  readonly dockerPath: string | null;
  /** A line `- ARGUMENT` for each argument of the container, then its variables. */
  readonly containerLaunch: Secret | null;
};

/** Result of a TCP connection from one host to another. */
export type Reach = 'open' | 'refused' | 'unreachable' | 'timeout' | 'unknown';

/** What an earlier weave left on a host; null if not known. */
type Leftovers = {
  readonly container: boolean | null;
  readonly volume: boolean | null;
  readonly bridge: boolean | null;
};

/** A Docker daemon, and the API versions that it accepts. Older snapshots don't have the newest. */
export type Docker = { readonly version: string; readonly oldestApi: string; readonly newestApi?: string };

/** What decides whether weave starts. Null means not known. */
export type StartFacts = {
  readonly docker: Docker | 'podman' | null;
  /** Only in snapshots without `Setup`: versions, the port and `consensus`, if the unit sets them. */
  readonly unitVariables: Readonly<Record<string, string>>;
  /** The same for whether the unit, or a variable other than PEERS, has `--ipalloc-range`. */
  readonly isRangeGiven: boolean;
  /** WEAVE_DOCKER_ARGS passes DOCKER_API_VERSION to weave's container. */
  readonly isApiPassed: boolean;

  // Read only for a change that starts weave; the version of systemd also for a file with flaws.
  readonly systemd: number | null;
  /** The path of the weave script, if nothing is there. */
  readonly missingScript: string | null;
  /** Without registry and owner, as in `weaveexec:2.8.1`. */
  readonly images: readonly string[] | null;
  readonly disk: { readonly folder: string; readonly freeKib: number } | null;
  /** The backend of the host's own iptables. */
  readonly iptables?: 'nft' | 'legacy' | null;
};

/** All that a host says about itself, as clean text. */
export type HostFacts = {
  readonly hostname: string;
  readonly user: string;
  readonly root: boolean;
  /** Whether sudo works without a password; null if not tried. */
  readonly sudo: boolean | null;
  /** What sudo said when it refused. */
  readonly sudoSaid?: string;
  readonly machineId: Known<string>;
  readonly bootId: Known<string>;
  /** Wall clock of the host at the end of the reading, in ms since 1970. */
  readonly clock: Known<number>;
  readonly unit: Known<UnitFacts>;
  readonly container: Known<ContainerFacts>;
  /** Version of the weave script, read from its text. */
  readonly scriptVersion: Known<string>;
  /** The environment file of the config, or else the one with the list of peers. */
  readonly file: FileState;
  /** Missing in older snapshots. */
  readonly setup?: Setup;
  /** Installed programs, of those that this program needs. */
  readonly tools: readonly string[];
  /** Peers that were marked as removed on this host. */
  readonly reclaimed: Known<readonly Tombstone[]>;
  /** Destinations of all routes except those of weave. */
  readonly routes: Known<readonly string[]>;
  readonly start: StartFacts;

  // Read only where weave doesn't run, or for a change.
  readonly leftovers: Leftovers;
  /** Log lines that say why weave died: an overlapping route, or a name that doesn't resolve. */
  readonly lastWords: readonly string[];
  /** The last line of a failed unit's log that says more than that it failed. */
  readonly lastLine: string | null;

  // Read only for a change.
  readonly unitFile: UnitFile;
  readonly resolves: ReadonlyMap<string, boolean | null>;
  /** Whether this host reaches the weave port of each address. */
  readonly reaches: ReadonlyMap<string, Reach>;
  /** Names of the containers on the weave network: of many only the first. */
  readonly attached: Known<readonly string[]>;
  readonly attachedCount?: number;
  /** Whether a command of a change still runs there. */
  readonly running: boolean | null;
  readonly upgrade?: UpgradeFacts;
  /** The version of Docker that an update of the packages would install. */
  readonly dockerUpdate?: string;
};

const NOT_AT_BOOT = /^(?:disabled|enabled-runtime|(?:masked|linked)(?:-runtime)?)$/;

/** Whether a unit with this `UnitFileState` starts at boot; null for states that don't tell, such as `static`. */
export const startsAtBoot = (enabled: string): boolean | null =>
  enabled === 'enabled' ? true : NOT_AT_BOOT.test(enabled) ? false : null;

/** Names the leftovers with this value. */
export const leftoverNames = (
  { container, volume, bridge }: Leftovers,
  value: boolean | null,
): readonly string[] => [
  ...(container === value ? ['a weave container'] : []),
  ...(volume === value ? ['weave data (weavedb)'] : []),
  ...(bridge === value ? ['a weave bridge'] : []),
];

export const hasByteOrderMark = ({ flaws }: Pick<FileState, 'flaws'>): boolean =>
  flaws.some(({ kind }) => kind === 'byte-order-mark');

export const whyUnitFailed = ({ active, result, mainStatus }: UnitFacts, lastLine: string | null): string => {
  const state = [active, result !== 'success' && result, mainStatus && `status ${mainStatus}`]
    .filter(Boolean)
    .join(', ');
  return `systemd says: “${state}”.${lastLine === null ? '' : ` Its log ends: “${lastLine}”.`}`;
};
