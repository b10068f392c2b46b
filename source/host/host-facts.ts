import type { Secret } from '../base/text/secret.ts';
import type { Millis } from '../base/time.ts';
import type { BridgeFacts, PathDetails } from './bridge-facts.ts';
import type { Account } from './facts/account.ts';
import { type Known, knownValue } from './facts/known.ts';
import type { DeclaredFacts } from './facts/table.ts';
import type { Directive, FileLocation } from './files/unit-directives.ts';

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
  /** How long the unit's last start took, if that has succeeded since the boot. */
  readonly startTook?: Millis;
  /** A salted digest of the parts of the unit and its drop-ins that `Setup` omits. It serves only to compare hosts. */
  readonly digest: string | null;
};

/** Whether the unit's last run has failed. With `Restart=` it then waits for its next start, and is called `activating`. */
export const hasLastRunFailed = (unit: UnitFacts | null | undefined): boolean =>
  unit?.active === 'failed' || unit?.sub === 'auto-restart';

/**
 * A flaw that makes systemd read a variable of an environment file differently than its author meant. With `not-utf-8`
 * systemd drops the whole file, so `variable` is empty. `skipped` is any other line that names a variable of weave, and
 * doesn't set it.
 */
export type FileFlaw = {
  readonly kind: 'byte-order-mark' | 'continued-comment' | 'trailing-comment' | 'not-utf-8' | 'skipped';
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
  /** The permissions of the file, such as `640`. With a `+` after them, an ACL decides what its group may do. */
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

/** Where a file is stored. */
export type FileOrigin = {
  /** Whether it lies outside the host's own root file system, where other hosts may reach it. */
  readonly isMounted: boolean;
  readonly inode: string;
  /** When its inode last changed, to the nanosecond if the file system keeps that. */
  readonly changedAt: string;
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
  /** The lines of the unit and its drop-ins that name a variable of weave, and that systemd doesn't take. */
  readonly skippedLines?: readonly (FileLocation & { readonly variable: string })[];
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
   * The redacted arguments of the container while it runs, to compare them with the files. A snapshot may lack them.
   */
  readonly containerArguments?: string;
  /** Whether the running container has WEAVE_DEBUG. */
  readonly isDebugging?: boolean;
  /** The environment files that accounts other than root can read, on a host that has a password. */
  readonly openFiles?: readonly string[];
  /** The same of the backups with a password. */
  readonly openBackups?: readonly string[];

  // The fields below are read only for a change.
  /** The other units that read one of the environment files. */
  readonly otherReaders?: readonly { readonly unit: string; readonly path: string }[];
  /** The backups and drafts that changes have left beside the unit and its files. */
  readonly backups?: readonly string[];
  /** The path of the unit with symbolic links resolved. */
  readonly unitTarget?: string;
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

/** What a host says about its next start only if there is something to say. */
export type StartDetails = {
  /** Versions, the port and `consensus`, if the unit sets them. Only snapshots without `Setup` have these. */
  readonly unitVariables: Readonly<Record<string, string>>;
  /** Whether the unit, or a variable other than PEERS, has `--ipalloc-range`. Only for snapshots without `Setup`. */
  readonly isRangeGiven: boolean;
  /** Whether WEAVE_DOCKER_ARGS passes DOCKER_API_VERSION to weave's container. */
  readonly isApiPassed: boolean;
  readonly lacksDockerRules?: true;

  // The fields below are read only for a change.
  /** The path at which the weave script should be, if it is missing. */
  readonly missingScript: string | null;
  /** The path of the config of root's Docker client, if it sends a container's requests for 127.0.0.1 to a proxy. */
  readonly clientProxy?: string;
  /** The script and the files that systemd may not use, each with the type of its SELinux label. */
  readonly wrongLabels?: readonly { readonly path: string; readonly type: string }[];
  /** The files beside which a trial write has failed. */
  readonly writeErrors?: readonly { readonly path: string; readonly error: string }[];
};

/** Weave's unit and its files. Their gaps follow from how the host starts weave: see `startup/setup-gaps.ts`. */
type SetupFacts = {
  readonly unit: Known<UnitFacts>;
  /** The environment file that this console's config names. If it names none, the one with the list of peers. */
  readonly file: FileState;
  /** How the host starts weave. A snapshot may lack it. */
  readonly setup?: Setup;
  /** Read only for a change. */
  readonly unitFile: UnitFile;
  /** Where the unit and its files are stored, by their paths with symbolic links resolved. Read only for a change. */
  readonly origins?: ReadonlyMap<string, FileOrigin>;
  /** The single addresses to which a route refuses to send. */
  readonly nullRoutes?: readonly string[];
};

/** What the probe adds to explain the facts, and its answers about single addresses. Their absence proves nothing. */
export type Details = {
  readonly start: StartDetails;
  readonly path: PathDetails;
  /** Log lines that say why weave died: an overlapping route, or a name that doesn't resolve. */
  readonly fatalLogLines: readonly string[];
  /** The last line of a failed unit's log that says more than that it failed. */
  readonly lastLine: string | null;

  // The fields below are read only for a change.
  /** Whether each name that the change asked for resolves on this host; null if not known. */
  readonly resolves: ReadonlyMap<string, boolean | null>;
  /** The own address from which this host sends to each address, by its routes. */
  readonly routeSources?: ReadonlyMap<string, string>;
  /** Whether this host reaches the weave port of each address. */
  readonly reaches: ReadonlyMap<string, PortReachability>;
  /** Whether the UDP port of fast datapath was seen to be open, for the addresses that refuse weave's port. */
  readonly udpReaches?: ReadonlyMap<string, boolean>;
  /** The version of Docker that an update of the packages would install. */
  readonly dockerUpdate?: string;
};

/** All that the probe reports about a host. Its texts are safe to print. A new fact goes into `facts/table.ts`. */
export type HostFacts = DeclaredFacts &
  Account &
  SetupFacts &
  Details & {
    /** Set for a snapshot whose probe passed over much in silence. */
    readonly lacksReasons?: true;
  };

const NOT_AT_BOOT = /^(?:disabled|enabled-runtime|(?:masked|linked)(?:-runtime)?)$/;

/** Whether a unit with this `UnitFileState` starts at boot; null for states that don't tell, such as `static`. */
export const startsAtBoot = (enabled: string): boolean | null => {
  if (enabled === 'enabled') return true;
  if (NOT_AT_BOOT.test(enabled)) return false;
  return null;
};

/** Whether a host has weave's data volume; undefined if that is not known. */
export const hasDataVolume = (facts: HostFacts | null | undefined): boolean | undefined =>
  knownValue(facts?.leftovers)?.volume;

/** Whether each part of an earlier weave is on a host. A part is missing if that is not known. */
type Leftovers = { readonly container?: boolean; readonly volume?: boolean; readonly bridge?: boolean };

export const leftoversOf = ({ leftovers, leftBridge }: HostFacts): Leftovers => ({
  ...knownValue(leftovers),
  bridge: knownValue(leftBridge),
});

/** Names the parts that are there (true), or of which that is not known (undefined). */
export const leftoverNames = ({ container, volume, bridge }: Leftovers, isThere: true | undefined) =>
  Object.entries({
    'a weave container': container,
    'weave data (weavedb)': volume,
    'a weave bridge': bridge,
  }).flatMap(([name, state]) => (state === isThere ? name : []));

/** Returns all that is known of the path that the packets of containers take on a host. */
export const trafficPathOf = ({ path, bridge, firewall, conntrack }: HostFacts): BridgeFacts => ({
  ...path,
  bridge,
  firewall,
  conntrack,
});

/** Whether the last digit of a file's mode, which is for all other users, has the read bit. */
export const isWorldReadable = ({ mode }: { readonly mode?: string | null }): boolean =>
  /[4-7]\+?$/.test(mode ?? '');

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
