import { execFileSync } from 'node:child_process';
import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { HostFiles } from '../../source/demo/machine/files.ts';
import type { HostFacts } from '../../source/host/host-facts.ts';
import { readHostFacts } from '../../source/host/read-host-facts.ts';
import { commandLine, revealInput } from '../../source/remote/command.ts';
import { quote } from '../../source/remote/quote.ts';
import { type ProbeOptions, readHostCommand } from '../../source/remote/read-host.ts';
import { inventoryPeer } from '../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../support/ssh/keys.ts';

// Boots the machine that .ci/kernel has made, runs the probe there, and powers off. It has no disk and no network.
// The kernel, systemd and the tools are real. Docker, weave and their clients are stand-ins with real sockets.

/** One run of the probe. `prepare` runs before it, in the same mount namespace, which ends with the run. */
export type Scene = { readonly prepare?: string; readonly options?: ProbeOptions };

/** What the probe has read, and the modules that it has made the kernel load. */
export type Reading = { readonly facts: HostFacts; readonly loaded: readonly string[] };

const DOCKER = `#!/bin/sh
case $* in
'inspect '*' weave') printf '%s\\n' '{"Status":"running","ExitCode":0,"Pid":1} {"Name":"no"}' '- -H' '- tcp://127.0.0.1:12375' ;;
version*) echo 20.10.24 1.12 1.41 ;;
esac
`;

const unit = (needs: readonly string[], ...service: readonly string[]): string =>
  [
    ...['[Unit]', 'DefaultDependencies=no', `Wants=${needs.join(' ')}`, `After=${needs.join(' ')}`],
    ...['[Service]', 'Type=notify', ...service, ''],
  ].join('\n');

const PROXY = 'unix:///var/run/weave/weave.sock';

const UNITS = {
  'weave.service': unit([], 'ExecStart=/opt/weaver'),
  'by-argument.service': unit(['weave.service'], `ExecStart=/opt/docker -H ${PROXY} run shop/worker`),
  'by-variable.service': unit(['weave.service'], `Environment=DOCKER_HOST=${PROXY}`, 'ExecStart=/opt/agent'),
  'without-sign.service': unit(['weave.service'], 'ExecStart=/opt/agent'),
  'by-port.service': unit(['weave.service'], 'ExecStart=/opt/tcp-agent'),
  'ipv6-only.service': unit([], 'ExecStart=/opt/listen 53 1'),
  'dual-stack.service': unit([], 'ExecStart=/opt/listen 6783 0'),
};

function writeGuest(files: HostFiles, scenes: Readonly<Record<string, Scene>>): void {
  const sockets = readFileSync(new URL('sockets.pl', import.meta.url), 'utf8');
  for (const name of ['weaver', 'docker', 'agent', 'tcp-agent', 'listen'])
    files.write(`opt/${name}`, sockets, 0o755);
  files.write('usr/bin/docker', DOCKER, 0o755);
  for (const [name, text] of Object.entries(UNITS)) files.write(`etc/systemd/system/${name}`, text);
  files.write(
    'etc/systemd/system/scenes.service',
    unit(Object.keys(UNITS), 'Type=simple', 'ExecStart=/bin/sh /opt/scenes'),
  );
  const runs = Object.entries(scenes).map(([name, { prepare = '', options }], at) => {
    const command = readHostCommand(inventoryPeer(), 'salt', options);
    files.write(`opt/input-${at}`, revealInput(command));
    // An emulated processor is as slow as the slowest host.
    const probe = commandLine({ ...command, slowness: 10 }, { sudo: false });
    const script = `${prepare}\ncat /proc/modules; echo @@; ${probe} </opt/input-${at}; echo @@; cat /proc/modules`;
    return `echo ${quote(`@@ ${name}`)}; unshare -m sh -c ${quote(script)}`;
  });
  // `stty` waits until all output is sent.
  const script = ['exec >/dev/ttyS1 2>/dev/console', ...runs, 'stty raw <&1', 'echo b >/proc/sysrq-trigger'];
  files.write('opt/scenes', script.join('\n'));
}

const moduleNames = (text: string): readonly string[] => text.match(/^\w+/gm) ?? [];

/** Plays the scenes in their order, within one boot. */
export function play<Name extends string>(scenes: Readonly<Record<Name, Scene>>): Record<Name, Reading> {
  const machine = process.env.WEAVE_CONSOLE_KERNEL;
  if (!machine) throw new Error('WEAVE_CONSOLE_KERNEL is not set. Run .ci/full kernel.');
  const { path: folder, remove } = temporaryFolder();
  try {
    writeGuest(new HostFiles(join(folder, 'root')), scenes);
    // The kernel unpacks one archive after the other.
    copyFileSync(join(machine, 'initrd'), join(folder, 'initrd'));
    const guest = execFileSync('sh', ['-c', 'find . | cpio -o -H newc --quiet'], {
      cwd: join(folder, 'root'),
      maxBuffer: 2 ** 26,
    });
    appendFileSync(join(folder, 'initrd'), guest);
    const boot =
      'console=ttyS0 quiet panic=-1 mitigations=off rdinit=/lib/systemd/systemd systemd.unit=scenes.service';
    const log = execFileSync(
      'qemu-system-x86_64',
      [
        ...'-accel tcg -m 768 -nodefaults -display none -no-reboot -serial stdio -serial file:output'.split(
          ' ',
        ),
        ...['-kernel', join(machine, 'vmlinuz'), '-initrd', 'initrd', '-append', boot],
      ],
      { cwd: folder, encoding: 'utf8', timeout: 840_000 },
    );
    const output = readFileSync(join(folder, 'output'), 'utf8').replaceAll('\r', '');
    const readings = Object.keys(scenes).map((name) => {
      const part = output.split(`@@ ${name}\n`)[1]?.split('\n@@ ')[0] ?? '';
      const [before = '', answer = '', after = ''] = part.split(/^@@$/m);
      const read = readHostFacts(answer);
      if (read.kind !== 'facts') throw new Error(`The machine gave no reading for ${name}:\n${log}${part}`);
      const loaded = moduleNames(after).filter((one) => !moduleNames(before).includes(one));
      return [name, { facts: read.facts, loaded: loaded.sort() }];
    });
    return Object.fromEntries(readings);
  } finally {
    remove();
  }
}
