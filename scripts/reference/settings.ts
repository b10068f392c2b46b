import { type ClusterConfig, colors, type HostEntry } from '../../source/disk/config-schema.ts';
import { clusterDefaults, hostDefaults } from '../../source/disk/inventory.ts';
import { code, table } from './markdown.ts';

/** What a setting means, and its default in words if the program has no fixed value for it. */
type Setting = readonly [meaning: string, usual?: string];

// The types make sure that each setting of the schema has a row, and in the right table.
type SharedName = keyof ClusterConfig & keyof HostEntry;

const clusterSettings: Record<Exclude<keyof ClusterConfig, SharedName>, Setting> = {
  hosts: ['The peers and spares, each as an object.', 'required'],
  color: [`The colour of the cluster's name on the screen: ${colors.map(code).join(', ')}.`, 'none'],
  readOnly: ['Refuses all changes and traffic tests, as `--read-only` does.'],
  intervalMs: ['The time between two checks of each peer, in milliseconds.'],
  quietMs: [
    'How long a question must be on the screen, without any key, before `y` counts, in milliseconds.',
  ],
  bell: ['Whether the bell rings when a long step needs you again.', '`true`'],
};

const hostSettings: Record<Exclude<keyof HostEntry, SharedName>, Setting> = {
  address: ['The IP address or name of the host, as PEERS lists it.', 'required'],
  host: ['The name or address by which SSH reaches the host.', 'its `address`'],
};

const fromSsh = 'from ssh_config, else';
const detected = (value: string) => `read from the host; in a new cluster ${code(value)}`;

const sharedSettings: Record<SharedName, Setting> = {
  user: ['The SSH user.', `${fromSsh} your user name`],
  port: ['The SSH port.', `${fromSsh} ${code(String(hostDefaults.port))}`],
  jump: [
    'Jump hosts, as for `ssh -J`, or `none`. ssh_config says where their host keys are.',
    `${fromSsh} none`,
  ],
  identity: ['A list of private key files.', `${fromSsh} ${hostDefaults.identity.map(code).join(', ')}`],
  knownHosts: [
    'A list of files with host keys.',
    `${fromSsh} ${hostDefaults.knownHosts.map(code).join(', ')}`,
  ],
  timeoutMs: [
    "How long weave's report may take, in milliseconds. [All other time limits](slow-hosts.md) grow with it.",
    '`5000`',
  ],
  sudo: [
    'With `passwordless`, the console asks for a password only once sudo needs one. With `prompt` it asks at the start, and with `never` it does not use sudo.',
  ],
  weave: ['The path of the `weave` script.', detected(hostDefaults.weave)],
  unit: ['The name of the systemd unit that starts weave.', detected(hostDefaults.unit)],
  environmentFile: ['The path of the file with PEERS.', detected(hostDefaults.environmentFile)],
  unitFile: [
    'A unit file on your machine, for hosts that have no unit.',
    'the unit of the other peers, else that of the Weave Net guide',
  ],
  statusAddress: ["Weave's status port, as seen from the host."],
  controlAddress: ["Weave's control port, as seen from the host."],
  stateDir: ['The folder on the host for the lock record and the marks of removed peers.'],
  runtimeDir: ['The folder on the host for the file that a running console keeps locked.'],
  machineIdFile: ['The file with the machine id, by which the console recognises clones.'],
  bootIdFile: ['The file with the boot id, by which the console notices a reboot.'],
};

const defaults: Readonly<Record<string, unknown>> = { ...clusterDefaults, ...hostDefaults };

const settingTable = (settings: Readonly<Record<string, Setting>>): string =>
  table(
    ['Setting', 'Meaning', 'Default'],
    Object.entries(settings).map(([name, [meaning, usual]]) => {
      if (usual === undefined && defaults[name] === undefined) throw new Error(`${name} has no default`);
      return [code(name), meaning, usual ?? code(String(defaults[name]))];
    }),
  );

/** The tables of the config's settings, by where they may stand. */
export const settingTables = {
  'cluster settings': () => settingTable(clusterSettings),
  'host settings': () => settingTable(hostSettings),
  'shared settings': () => settingTable(sharedSettings),
};
