import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { ChangingShell, RemoteShell } from '../../../source/ports.ts';
import { type Command, commandLine, type Outcome, revealInput } from '../../../source/remote/command.ts';

/** The programs of a host: what its `iptables` and `awk` are, and whether it has `nft`. */
export type Programs = {
  readonly iptables: 'nft' | 'legacy';
  readonly awk: 'busybox' | 'system';
  readonly hasNft: boolean;
  /** The busybox of weave's image, by default the one on PATH. */
  readonly busybox?: string;
};

/** The two hosts, and the addresses of their containers on weave. */
export const PLACES = [
  { address: '10.0.0.1', container: '10.32.0.1', exposed: '10.32.0.2' },
  { address: '10.0.0.2', container: '10.40.0.1', exposed: '10.40.0.2' },
] as const;

const PATH = `${process.env.PATH}:/usr/sbin:/sbin`;

/** Starts a host: network, process and mount namespaces without a name, which end when this process closes their input or dies. */
const startHost = async ({ address, container, exposed }: (typeof PLACES)[number], programs: Programs) => {
  const [script, services] = [join(import.meta.dirname, 'host.sh'), join(import.meta.dirname, 'services.ts')];
  const setup = [address, container, programs.iptables, programs.awk, programs.hasNft ? 'nft' : '-'];
  const holder = spawn(
    'unshare',
    [
      '--net',
      '--pid',
      '--mount-proc',
      '--kill-child',
      'sh',
      script,
      ...setup,
      process.execPath,
      services,
      programs.busybox ?? 'busybox',
    ],
    { env: { PATH } },
  );
  const [ended, errors] = [once(holder, 'close'), text(holder.stderr)];
  const isUp = await Promise.race([once(holder.stdout, 'data').then(() => true), ended.then(() => false)]);
  if (!isUp) throw new Error(`The host ${address} did not start: ${await errors}`);

  // Commands enter by open files. The id of a process that has ended could lead into the machine's own namespaces.
  const files = ['ns/net', 'ns/mnt', 'ns/pid_for_children', 'root/run/container', 'root/run/outside'].map(
    (name) => openSync(`/proc/${holder.pid}/${name}`, 'r'),
  );
  const [net = '', mount, pid, containerNet = '', outsideNet = ''] = files.map(
    (file) => `/proc/${process.pid}/fd/${file}`,
  );
  let isOpen = readlinkSync(net) !== readlinkSync('/proc/self/ns/net');

  const start = (line: string, namespaces = [`--mount=${mount}`, `--pid=${pid}`]) => {
    if (!isOpen) throw new Error(`The host ${address} is gone.`);
    const child = spawn('nsenter', [`--net=${net}`, ...namespaces, 'sh', '-c', line], {
      env: { PATH: `/run/bin:${PATH}` },
    });
    child.stdin.on('error', () => {});
    const said = { stdout: '', stderr: '', took: 0 };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (more: string) => {
        said[stream] += more;
      });
    const outcome = once(child, 'close').then(
      ([code]) => ({ kind: 'exited', code: code ?? 1, ...said }) satisfies Outcome,
    );
    return { child, outcome };
  };
  const attempt = (line: string, input = '', namespaces?: string[]) => {
    const { child, outcome } = start(line, namespaces);
    child.stdin.end(input);
    return outcome;
  };
  const lineOf = (command: Command) => `exec ${commandLine(command, { sudo: false })}`;
  const send = (command: Command) => attempt(lineOf(command), revealInput(command));
  const shell: RemoteShell & ChangingShell = {
    read: send,
    change: send,
    open: (command, onLine) => {
      const { child, outcome } = start(lineOf(command));
      createInterface(child.stdout).on('line', onLine);
      return { write: (more) => child.stdin.write(more), end: () => child.stdin.end(), ended: outcome };
    },
  };
  return {
    address,
    container,
    exposed,
    net,
    /** The network namespaces of its container, and of the network outside. */
    nets: { container: containerNet, outside: outsideNet },
    shell,
    /** Runs a line of shell there. */
    attempt,
    /** Like `attempt`, but resolves with the output, and rejects if the line fails. */
    run: async (...given: Parameters<typeof attempt>) => {
      const { code, stdout, stderr } = await attempt(...given);
      if (code !== 0) throw new Error(`${given[0]} failed on ${address}: ${stderr}`);
      return stdout;
    },
    stop: async () => {
      isOpen = false;
      holder.stdin.end();
      await ended;
      for (const file of files) closeSync(file);
    },
  };
};

/** A host that `host.sh` has set up. */
export type Host = Awaited<ReturnType<typeof startHost>>;

/** Runs `work` on two new hosts whose bridges `weave` are joined, and removes them afterwards. */
export const withHosts = async <T>(
  programs: readonly [Programs, Programs],
  work: (hosts: readonly [Host, Host]) => Promise<T>,
): Promise<T> => {
  const started: Host[] = [];
  try {
    for (const at of [0, 1] as const) started.push(await startHost(PLACES[at], programs[at]));
    const [one, other] = started as [Host, Host];
    const end = 'vethwe-bridge mtu 1376';
    // Only the machine's own /proc shows the other host.
    await one.run(`ip link add ${end} type veth peer name ${end} netns ${other.net}`, '', []);
    for (const host of started) await host.run('ip link set vethwe-bridge master weave up');
    // The kernel may take a second until a new port forwards, and a trial would blame a rule for what is lost meanwhile.
    const ask = `busybox arping -f -w 30 -I ethwe ${other.container}`;
    await one.run(`nsenter --net=/run/container ${ask}`);
    return await work([one, other]);
  } finally {
    await Promise.all(started.map(({ stop }) => stop()));
  }
};
