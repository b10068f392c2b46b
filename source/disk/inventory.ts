import { hostAndPort } from '../cluster/address.ts';
import type { Inventory, InventoryPeer } from '../cluster/inventory.ts';
import { hasTokens } from '../commands/ssh-settings.ts';
import type { ClusterConfig, HostConfig } from './config-schema.ts';
import { homePath, myName } from './names.ts';
import { readSiteUnit } from './site-unit.ts';
import { createSshConfig, type SshConfig, type SshTarget } from './ssh-config.ts';

/** Command-line options that override the config. */
export type Overrides = {
  readonly user?: string;
  readonly port?: number;
  readonly jump?: string;
  readonly identity?: readonly string[];
  readonly interval?: number;
  readonly readOnly?: boolean;
};

const defaults = {
  port: 22,
  identity: ['ed25519', 'ecdsa', 'rsa', 'ed25519_sk', 'ecdsa_sk'].map((type) => `~/.ssh/id_${type}`),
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

/** The settings from our own config and the command line. They win over ssh_config. */
const settingsOf = (
  { hosts: _, ...cluster }: ClusterConfig,
  host: HostConfig,
  { readOnly: __, interval: ___, ...over }: Overrides,
) => ({ ...cluster, ...host, ...over });

type Settings = ReturnType<typeof settingsOf>;

const targetOf = ({ address, host = address, user, port, jump }: Settings): SshTarget => ({
  host,
  user,
  port,
  jump,
});

/** If all of these are set, ssh_config isn't needed. */
const isComplete = ({ user, port, identity, knownHosts }: Settings): boolean =>
  user !== undefined && port !== undefined && identity !== undefined && knownHosts !== undefined;

/** The hosts that need ssh_config. */
export const sshTargets = (cluster: ClusterConfig, over: Overrides = {}): readonly SshTarget[] =>
  cluster.hosts
    .map((host) => settingsOf(cluster, host, over))
    .filter((settings) => !isComplete(settings))
    .map(targetOf);

const resolveHost = (settings: Settings, sshConfig: SshConfig): InventoryPeer => {
  const target = targetOf(settings);
  const way = isComplete(settings) ? null : sshConfig.way(target);
  const { unitFile, ...value } = { ...defaults, user: myName(), ...way, ...settings };
  const given = {
    identity: settings.identity?.map(homePath),
    knownHosts: settings.knownHosts?.map(homePath),
  };
  return {
    address: value.address,
    host: way?.host ?? target.host,
    port: value.port,
    user: value.user,
    jump: sshConfig.jumps(target).map((jump) =>
      jump.ssh === undefined
        ? jump
        : {
            ...jump,
            identity: (jump.identity ?? [...new Set([...value.identity, ...defaults.identity])]).map(
              homePath,
            ),
            knownHosts: jump.knownHosts?.map(homePath),
            ssh: { ...jump.ssh, given: { identity: jump.identity ? [] : given.identity } },
          },
    ),
    identity: value.identity.map(homePath),
    knownHosts: value.knownHosts.map(homePath),
    ssh: way?.ssh && {
      ...way.ssh,
      given,
      ...(given.identity?.some(hasTokens) && { lacking: 'the path of its key has tokens' }),
      ...(settings.jump !== undefined && { hasProxyCommand: false }),
    },
    sudo: value.sudo,
    weave: value.weave,
    unit: value.unit,
    siteUnit: unitFile === undefined ? null : readSiteUnit(unitFile),
    environmentFile: value.environmentFile,
    stateDir: value.stateDir,
    runtimeDir: value.runtimeDir,
    machineIdFile: value.machineIdFile,
    bootIdFile: value.bootIdFile,
    statusAddress: hostAndPort(value.statusAddress),
    controlAddress: hostAndPort(value.controlAddress),
  };
};

/** A cluster of the config with all defaults and unit files. */
export const inventoryOf = (
  name: string,
  cluster: ClusterConfig,
  over: Overrides = {},
  ssh: SshConfig = createSshConfig(),
): Inventory => ({
  cluster: name,
  color: cluster.color ?? null,
  readOnly: over.readOnly ?? cluster.readOnly ?? false,
  interval: over.interval ?? cluster.intervalMs ?? 2000,
  quiet: cluster.quietMs ?? 500,
  bell: cluster.bell,
  hosts: cluster.hosts.map((host) => resolveHost(settingsOf(cluster, host, over), ssh)),
});
