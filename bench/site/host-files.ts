// What the hosts answer to commands. The console's script that reads a host starts some 40 programs. That is the work of other
// machines, so it runs only once here, with stand-ins for docker and the like. Each host then prints its own copy of that output.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildInventory } from '../../source/disk/inventory.ts';
import { HOST_END } from '../../source/host/probe-fields.ts';
import { readHostCommand } from '../../source/remote/read-host.ts';
import type { BenchHost } from './conditions.ts';
import { containersOf } from './containers.ts';

/** The options that weave's script gives to the router with `WEAVE_NO_FASTDP`. */
const ROUTER_OPTIONS = `--port 6783 --nickname NAME --host-root=/host --docker-bridge docker0 --weave-bridge weave
  --datapath datapath --no-fastdp --ipalloc-range 10.32.0.0/12 --dns-listen-address 172.17.0.1:53 --http-addr 127.0.0.1:6784
  --status-addr 127.0.0.1:6782 --resolv-conf /var/run/weave/etc/resolv.conf -H unix:///var/run/weave/weave.sock --plugin --proxy`;

/** Returns the paths that all hosts share, by the console's setting. */
export const hostPaths = (folder: string) => ({
  weave: join(folder, 'home', 'weave'),
  environmentFile: join(folder, 'weave.env'),
  stateDir: join(folder, 'state'),
  runtimeDir: join(folder, 'run'),
  machineIdFile: join(folder, 'machine-id'),
  bootIdFile: join(folder, 'machine-id'),
});

/** Returns the PATH of a login, on which the stand-ins come first. */
export const hostPath = (folder: string): string => `${join(folder, 'home')}:/usr/bin:/bin`;

/** Returns the shell script that sshd runs for every command. */
export const dispatcherPath = (folder: string): string => join(folder, 'dispatch.sh');

const lines = (rows: readonly string[]): string => `${rows.join('\n')}\n`;
const printing = (rows: readonly string[]): string =>
  `printf '%s\\n' ${rows.map((row) => `'${row}'`).join(' ')}`;

/** Writes weave's unit and files, and the stand-ins for the programs of a host on which weave runs without containers. */
const writeModelHost = (folder: string, addresses: readonly string[]): void => {
  const { weave, environmentFile, machineIdFile } = hostPaths(folder);
  const unit = join(folder, 'weave.service');
  writeFileSync(machineIdFile, 'ID\n');
  writeFileSync(environmentFile, lines([`PEERS="${addresses.join(' ')}"`, 'WEAVE_NO_FASTDP=1']));
  writeFileSync(
    unit,
    lines([
      '[Service]',
      `EnvironmentFile=-${environmentFile}`,
      `ExecStartPre=${weave} launch --no-restart $PEERS`,
      'ExecStart=/usr/bin/docker attach weave',
      `ExecStop=${weave} stop`,
      '[Install]',
      'WantedBy=multi-user.target',
    ]),
  );
  const unitState = printing([
    ...'LoadState=loaded ActiveState=active SubState=running UnitFileState=enabled'.split(' '),
    ...'Result=success ExecMainStatus=0 Restart=no DropInPaths= NeedDaemonReload=no'.split(' '),
    `FragmentPath=${unit}`,
    `EnvironmentFiles=${environmentFile} (ignore_errors=yes)`,
  ]);
  const state = { Status: 'running', Running: true, ExitCode: 0, StartedAt: new Date().toISOString() };
  const container = printing([
    `${JSON.stringify(state)} {"Name":"no","MaximumRetryCount":0}`,
    ...[...ROUTER_OPTIONS.split(/\s+/), ...addresses].map((word) => `- ${word}`),
  ]);
  const links = printing([
    '1: weave: <UP> mtu 65535 state UP',
    '2: vethwe-bridge: <UP> mtu 65535 master weave state UP',
  ]);
  const standIns = {
    hostname: 'echo NAME',
    systemctl: `case $* in *UnitPath) echo UnitPath=/nowhere ;; show*) ${unitState} ;; *) exit 1 ;; esac`,
    docker: `case $1 in inspect) ${container} ;; version) echo 20.10.24 1.12 1.41 ;; ps) ;; *) exit 1 ;; esac`,
    ip: `case $* in "-o link show") ${links} ;; "-o -4 addr show") echo "3: docker0 inet 172.17.0.1/16 scope global docker0" ;; "route list") ;; *) exit 1 ;; esac`,
    'iptables-save': printing(['*filter', ':INPUT ACCEPT [0:0]', ':FORWARD ACCEPT [0:0]', 'COMMIT']),
    curl: 'true',
    journalctl: 'true',
    weave: 'exit 1\nSCRIPT_VERSION="2.8.1"',
  };
  for (const [name, text] of Object.entries(standIns))
    writeFileSync(join(folder, 'home', name), lines(['#!/bin/sh', text]), { mode: 0o755 });
};

/** Runs the console's script on the model host. Returns its output without the clock and the last line. */
const readModelHost = (folder: string): string => {
  const [peer] = buildInventory('model', {
    ...hostPaths(folder),
    sudo: 'never',
    hosts: [{ address: 'model' }],
  }).hosts;
  if (peer === undefined) throw new Error('the model host is missing');
  const { script, args, input } = readHostCommand(peer, 'salt');
  const options = { input: input?.reveal(), env: { PATH: hostPath(folder) }, encoding: 'utf8' } as const;
  return execFileSync('/bin/sh', ['-c', script, 'probe', ...args], options).replace(/^= clock-.*/ms, '');
};

/** Sets the hosts up. Returns the function that writes the facts of a host after `churn` of its jobs have stopped or started. */
export const createHosts = (folder: string, hosts: readonly BenchHost[]) => {
  writeModelHost(
    folder,
    hosts.map(({ address }) => address),
  );
  const model = readModelHost(folder);
  // A host is told by the address at which sshd was reached. All other commands really run.
  writeFileSync(
    dispatcherPath(folder),
    lines([
      'case $SSH_ORIGINAL_COMMAND in',
      `*'eval "$(cat)"'*/machine-id*)`,
      '  set -- $SSH_CONNECTION',
      `  cat >/dev/null; cat '${folder}'/"$3.facts"; exec date '+= clock-ms %s%3N%n${HOST_END}' ;;`,
      '*) eval "$SSH_ORIGINAL_COMMAND" ;;',
      'esac',
    ]),
  );
  return (host: BenchHost, churn: number): void => {
    const own = model
      .replace(/(hostname|--nickname) NAME/g, `$1 ${host.name}`)
      .replace(/-id ID$/gm, `-id ${createHash('md5').update(host.name).digest('hex')}`);
    const running = containersOf(host, hosts.length, churn);
    const nameServers = `= name-servers 172.17.0.1, ${running.map(({ id }) => id.slice(0, 12)).join(' ')}`;
    const containers = running.map(
      ({ id, name, address }) =>
        `= attached-container ${id.slice(0, 12)} ${name} proxy ok ? ${address} ${name}.weave.local -`,
    );
    // The file is replaced at once, since a command may be reading it.
    const file = join(folder, `${host.address}.facts`);
    writeFileSync(`${file}.new`, own + lines([...containers, nameServers, '= dns-listeners - 010011AC']));
    renameSync(`${file}.new`, file);
  };
};
