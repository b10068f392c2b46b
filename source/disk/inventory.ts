import { setTimeout as pause } from 'node:timers/promises';
import type { Millis } from '../base/time.ts';
import { parseHostPort } from '../host/address.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { type HostConfig, type Inventory, type Jump, startSettings } from '../host/inventory.ts';
import { localUserName } from '../ssh/local-identity.ts';
import { createSshConfig, type SshConfig, type SshTarget } from '../ssh/ssh-config.ts';
import { SlowSshConfig } from '../ssh/ssh-query.ts';
import { hasTokens } from '../ssh/ssh-settings.ts';
import type { ClusterConfig, HostEntry } from './config-schema.ts';
import { expandHome } from './files.ts';
import { readSiteUnit } from './site-unit.ts';

// Turns a cluster of the config file into an inventory: the complete settings with which each host is reached.

/** Command-line options that override the config. */
export type Overrides = Omit<SshTarget, 'host'> & {
  readonly identity?: readonly string[];
  /** The time between two polls, in ms. */
  readonly interval?: number;
  readonly timeoutMs?: number;
  readonly readOnly?: boolean;
  /** The command-line options that name this cluster, for commands that are suggested to the user. */
  readonly naming?: string;
};

/** The defaults of the settings that only a whole cluster has. */
export const clusterDefaults = { readOnly: false, intervalMs: 2000, quietMs: 500 } as const;

/** The defaults of a host's settings, where neither the config nor ssh_config has a value. */
export const hostDefaults = {
  port: 22,
  identity: ['ed25519', 'ecdsa', 'rsa', 'ed25519_sk', 'ecdsa_sk', 'mldsa44_ed25519'].map(
    (type) => `~/.ssh/id_${type}`,
  ),
  knownHosts: ['~/.ssh/known_hosts', '~/.ssh/known_hosts2', '/etc/ssh/ssh_known_hosts'],
  sudo: 'passwordless',
  weave: '/usr/local/bin/weave',
  unit: 'weave.service',
  environmentFile: '/etc/sysconfig/weave',
  stateDir: '/var/lib/weave-console',
  runtimeDir: '/run/weave-console',
  machineIdFile: '/etc/machine-id',
  bootIdFile: '/proc/sys/kernel/random/boot_id',
  statusAddress: '127.0.0.1:6782',
  controlAddress: '127.0.0.1:6784',
} as const;

/** Merges the settings of cluster, host and command line. They all win over ssh_config. */
const mergeSettings = (cluster: ClusterConfig, host: HostEntry, overrides: Overrides) => {
  const { hosts: _hosts, ...clusterSettings } = cluster;
  const { readOnly: _readOnly, interval: _interval, naming: _naming, ...hostOverrides } = overrides;
  return { ...clusterSettings, ...host, ...hostOverrides };
};

type Settings = ReturnType<typeof mergeSettings>;

const toSshTarget = ({ address, host = address, user, port, jump }: Settings): SshTarget => ({
  host,
  user,
  port,
  jump,
});

/** Whether the settings say all about the login, so that ssh_config isn't needed. */
const hasCompleteLogin = ({ user, port, identity, knownHosts }: Settings): boolean =>
  user !== undefined && port !== undefined && identity !== undefined && knownHosts !== undefined;

/** Returns the hosts of a cluster that must be looked up in ssh_config. */
export const sshTargets = (cluster: ClusterConfig, overrides: Overrides = {}): readonly SshTarget[] =>
  cluster.hosts
    .map((host) => mergeSettings(cluster, host, overrides))
    .filter((settings) => !hasCompleteLogin(settings))
    .map(toSshTarget);

/**
 * Completes the key files of a jump host. Unless ssh_config names keys for it, it uses the target host's keys and the
 * default ones. `configuredKeys` are the keys that our own config names, which must be passed to the system's `ssh`.
 */
const withJumpKeys = (jump: Jump, targetKeys: readonly string[], configuredKeys: Jump['identity']): Jump => {
  const hasSshConfig = jump.ssh !== undefined;
  if (!hasSshConfig) return jump;
  const keyFiles = jump.identity ?? [...new Set([...targetKeys, ...hostDefaults.identity])];
  return {
    ...jump,
    identity: keyFiles.map(expandHome),
    knownHosts: jump.knownHosts?.map(expandHome),
    // If ssh_config names the keys of the jump host, `ssh` finds them itself and is given none.
    ssh: { ...jump.ssh, given: { identity: jump.identity ? [] : configuredKeys } },
  };
};

/** Completes the settings of a host from ssh_config and the defaults. */
const resolveHost = (settings: Settings, sshConfig: SshConfig): HostConfig => {
  const target = toSshTarget(settings);
  const fromSshConfig = hasCompleteLogin(settings) ? null : sshConfig.settingsOf(target);
  const { unitFile, ...merged } = { ...hostDefaults, user: localUserName(), ...fromSshConfig, ...settings };
  // The files that our own config names. The system's `ssh` must be told these, and finds all others by itself.
  const given = {
    identity: settings.identity?.map(expandHome),
    knownHosts: settings.knownHosts?.map(expandHome),
  };
  return {
    address: merged.address,
    host: fromSshConfig?.host ?? target.host,
    port: merged.port,
    user: merged.user,
    jump: sshConfig.jumps(target).map((jump) => withJumpKeys(jump, merged.identity, given.identity)),
    identity: merged.identity.map(expandHome),
    knownHosts: merged.knownHosts.map(expandHome),
    ssh: fromSshConfig?.ssh && {
      ...fromSshConfig.ssh,
      given,
      // Tokens such as `%h` are left to the system's `ssh`.
      ...(given.identity?.some(hasTokens) && { fallbackReason: 'the path of its key has tokens' }),
      // Our `jump` setting replaces a ProxyCommand.
      ...(settings.jump !== undefined && { hasProxyCommand: false }),
    },
    ...(merged.timeoutMs && { timeout: merged.timeoutMs }),
    sudo: merged.sudo,
    weave: merged.weave,
    unit: merged.unit,
    siteUnit: unitFile === undefined ? null : readSiteUnit(unitFile),
    environmentFile: merged.environmentFile,
    // What the config doesn't say about how weave starts is detected on the host.
    detect: startSettings.filter((name) => settings[name] === undefined),
    stateDir: merged.stateDir,
    runtimeDir: merged.runtimeDir,
    machineIdFile: merged.machineIdFile,
    bootIdFile: merged.bootIdFile,
    statusAddress: parseHostPort(merged.statusAddress),
    controlAddress: parseHostPort(merged.controlAddress),
  };
};

/**
 * Builds the inventory of a configured cluster from the command line's overrides, the config, the ssh_config settings
 * cached in `sshConfig`, and the defaults, in that order of precedence. Throws RangeError if a `unitFile` can't be
 * used.
 */
export const buildInventory = (
  name: string,
  cluster: ClusterConfig,
  overrides: Overrides = {},
  sshConfig: SshConfig = createSshConfig(),
): Inventory => ({
  cluster: name,
  color: cluster.color ?? null,
  readOnly: overrides.readOnly ?? cluster.readOnly ?? clusterDefaults.readOnly,
  interval: overrides.interval ?? cluster.intervalMs ?? clusterDefaults.intervalMs,
  quiet: cluster.quietMs ?? clusterDefaults.quietMs,
  bell: cluster.bell,
  naming: overrides.naming,
  hosts: cluster.hosts.map((host) => resolveHost(mergeSettings(cluster, host, overrides), sshConfig)),
});

/** An inventory for which ssh_config may still be being read. */
export type InventoryReading = {
  readonly inventory: Inventory;
  /** One promise of the final settings for each host that is still unresolved. None rejects. */
  readonly late: readonly Promise<HostConfig>[];
  /** Waits for all hosts. Throws UsageProblem if ssh_config is wrong, or too slow for every host. */
  readonly whole: () => Promise<Inventory>;
};

/**
 * Marks a host as one whose ssh_config is not read, so that nobody connects to it. `waitsFor` is set while the lookup
 * still runs, and missing once it has failed.
 */
const unresolved = (peer: HostConfig, why: Pick<ConnectionProblem, 'text' | 'waitsFor'>): HostConfig => ({
  ...peer,
  unresolved: {
    kind: 'timeout',
    layer: 'ssh',
    unasked: true,
    help: why.waitsFor
      ? 'Wait. A slow Match exec or DNS may be the cause.'
      : 'Fix your ssh_config, then start weave-console again.',
    ...why,
  },
});

/**
 * Builds the inventory of a cluster and reads ssh_config for each host, but waits at most `patience` ms for that. Hosts
 * that take longer are marked `unresolved`, and follow in `late`. Throws UsageProblem if ssh_config fails within that
 * time.
 */
export const readInventory = async (
  name: string,
  config: ClusterConfig,
  overrides: Overrides,
  sshConfig: SshConfig,
  patience: Millis = 1000,
): Promise<InventoryReading> => {
  // Start with provisional settings, which ignore ssh_config.
  const withoutSshConfig = buildInventory(name, config, overrides);
  const hosts = withoutSshConfig.hosts.map((peer) =>
    unresolved(peer, { text: `Still reading ssh_config for ${peer.host}.`, waitsFor: 'ssh_config' }),
  );
  const errors: unknown[] = [];
  // Each lookup replaces its own entry of `hosts` when it ends.
  const resolving = withoutSshConfig.hosts.map(async (provisionalHost, index) => {
    const singleHostConfig = { ...config, hosts: config.hosts.slice(index, index + 1) };
    try {
      await sshConfig.learn(sshTargets(singleHostConfig, overrides));
      hosts[index] = buildInventory(name, singleHostConfig, overrides, sshConfig).hosts[0] ?? provisionalHost;
    } catch (error) {
      errors.push(error);
      hosts[index] = unresolved(provisionalHost, { text: (error as Error).message.split('\n')[0] ?? '' });
    }
    return hosts[index];
  });
  const currentInventory = (): Inventory => {
    const haveAllFailed = errors.length === hosts.length;
    // A slow ssh_config is tolerated, unless it leaves no host to work with.
    const fatal = haveAllFailed ? errors[0] : errors.find((error) => !(error instanceof SlowSshConfig));
    if (fatal !== undefined) throw fatal;
    return { ...withoutSshConfig, hosts: [...hosts] };
  };
  // With `ref: false`, the timer doesn't keep the program from exiting.
  await Promise.race([Promise.all(resolving), pause(patience, undefined, { ref: false })]);
  return {
    inventory: currentInventory(),
    late: resolving.filter((_, index) => hosts[index]?.unresolved),
    whole: () => Promise.all(resolving).then(currentInventory),
  };
};
