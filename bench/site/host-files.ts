import { randomUUID } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BenchHost } from './conditions.ts';
import { containersOf } from './containers.ts';

// The console's real script reads each host. The programs that it asks are stand-ins, which print files of the host's folder.

/** The shell text of each stand-in. `$host` is the folder of the host, found by the address at which sshd was reached. */
const standIns = {
  hostname: 'show hostname',
  systemctl:
    'case $* in "show -p UnitPath") echo UnitPath=/nowhere ;; show*) show unit-state ;; *) exit 1 ;; esac',
  docker: `case $1-$2 in
    inspect-*) show weave-container ;; version-*) echo 20.10.24 1.12 1.41 ;; ps-*) show containers ;;
    network-ls) echo weave ;; network-inspect) show endpoints ;; *) exit 1 ;;
  esac`,
  ip: 'case $* in "-o link show") show links ;; "route list") echo 172.17.0.0/16 dev docker0 ;; *) exit 1 ;; esac',
  'iptables-save': `printf '%s\\n' '*filter' ':INPUT ACCEPT [0:0]' ':FORWARD ACCEPT [0:0]' COMMIT`,
  curl: 'case $* in */ip) show allocations ;; *DNS*) show names ;; *) exit 7 ;; esac',
  journalctl: 'true',
  weave: 'exit 1\nSCRIPT_VERSION="2.8.1"',
};

/** The options that weave's script gives to the router by default. */
const ROUTER_OPTIONS =
  `--port 6783 --host-root=/host --docker-bridge docker0 --weave-bridge weave --datapath datapath
  --ipalloc-range 10.32.0.0/12 --dns-listen-address 172.17.0.1:53 --http-addr 127.0.0.1:6784 --status-addr 127.0.0.1:6782
  --resolv-conf /var/run/weave/etc/resolv.conf -H unix:///var/run/weave/weave.sock --plugin --proxy`.split(
    /\s+/,
  );

/** Returns the paths of the files that all hosts share, by the console's setting. */
export const sharedPaths = (folder: string) => ({
  weave: join(folder, 'home', 'weave'),
  environmentFile: join(folder, 'weave.env'),
  stateDir: join(folder, 'state'),
  runtimeDir: join(folder, 'run'),
});

/** Returns the paths of the files by which the console tells a host from the others, by its setting. */
export const identityPaths = (folder: string, { address }: BenchHost) => ({
  machineIdFile: join(folder, address, 'machine-id'),
  bootIdFile: join(folder, address, 'boot-id'),
});

const lines = (rows: readonly string[]): string => `${rows.join('\n')}\n`;

/** Replaces files of a host, each at once, since a stand-in may be reading it. */
const writeFiles = (
  folder: string,
  { address }: BenchHost,
  files: Record<string, readonly string[]>,
): void => {
  for (const [name, rows] of Object.entries(files)) {
    const path = join(folder, address, name);
    writeFileSync(`${path}.new`, lines(rows));
    renameSync(`${path}.new`, path);
  }
};

/** Writes what `docker`, `ip` and weave say about the containers of a host after `churn` of them have stopped or started. */
export const writeContainers = (folder: string, host: BenchHost, size: number, churn: number): void => {
  const containers = containersOf(host, size, churn);
  const ports = ['vethwe-bridge', ...containers.map(({ id }) => `vethwl${id.slice(0, 7)}`)];
  writeFiles(folder, host, {
    links: [
      '1: weave: <BROADCAST,UP,LOWER_UP> mtu 65535 qdisc noqueue state UP',
      ...ports.map(
        (name, at) => `${at + 2}: ${name}@if2: <BROADCAST,UP,LOWER_UP> mtu 65535 master weave state UP`,
      ),
    ],
    names: containers.map(({ id, name }) => `${id} 0 ${name}.weave.local.`),
    allocations: [
      JSON.stringify({ owned: containers.map(({ id, address }) => ({ containerid: id, addrs: [address] })) }),
    ],
    endpoints: containers.map(({ id, address }) => `${id} ${id} ${address}`),
    containers: containers.map(({ id, name }) => `${id.slice(0, 12)} ${name} "/entrypoint" Up 3 hours`),
  });
};

/** Writes the stand-ins, and the files of all hosts that never change. */
export const writeHosts = (folder: string, hosts: readonly BenchHost[]): void => {
  const { weave, environmentFile } = sharedPaths(folder);
  const addresses = hosts.map(({ address }) => address);
  const findHost = `host=\${SSH_CONNECTION% *}; host='${folder}'/\${host##* }; show() { exec cat "$host/$1"; }`;
  for (const [name, text] of Object.entries(standIns))
    writeFileSync(join(folder, 'home', name), lines(['#!/bin/sh', findHost, text]), { mode: 0o755 });
  const unit = join(folder, 'weave.service');
  writeFileSync(environmentFile, `PEERS="${addresses.join(' ')}"\n`);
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
  const state = {
    Status: 'running',
    Running: true,
    Pid: 596,
    ExitCode: 0,
    StartedAt: new Date().toISOString(),
  };
  for (const host of hosts) {
    mkdirSync(join(folder, host.address));
    writeFiles(folder, host, {
      hostname: [host.name],
      'machine-id': [randomUUID().replaceAll('-', '')],
      'boot-id': [randomUUID()],
      'unit-state': [
        ...'LoadState=loaded ActiveState=active SubState=running UnitFileState=enabled'.split(' '),
        ...'Result=success ExecMainStatus=0 Restart=no DropInPaths= NeedDaemonReload=no'.split(' '),
        `FragmentPath=${unit}`,
        `EnvironmentFiles=${environmentFile} (ignore_errors=yes)`,
      ],
      'weave-container': [
        `${JSON.stringify(state)} {"Name":"no","MaximumRetryCount":0}`,
        ...['--nickname', host.name, ...ROUTER_OPTIONS, ...addresses].map((word) => `- ${word}`),
      ],
    });
  }
};
