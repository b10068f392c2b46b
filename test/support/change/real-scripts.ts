import { spawn } from 'node:child_process';
import { lstatSync, mkdtempSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { attempt } from '../../../source/base/attempt.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { loginEnvironment, makeHost, writePrograms } from '../../../source/demo/sandbox/sandbox.ts';
import { openSpool } from '../../../source/demo/sandbox/spool.ts';
import { sendSignal } from '../../../source/demo/shell.ts';
import { startSettings } from '../../../source/host/inventory.ts';
import { HOST_END } from '../../../source/host/probe-fields.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import { Host } from '../../simulation/world/host.ts';
import type { Call } from '../../simulation/world/job-script.ts';
import { call } from '../../simulation/world/programs.ts';
import { senderScripts } from '../../simulation/world/upgrade-scripts.ts';
import type { HostKind } from './memory-site.ts';

type Shell = (machine: Machine, command: Command, input: string) => Promise<Result>;

/** The lines of a probe that tell of the lock and the time, which only the model knows. */
const MODELLED = /^= (?:running|change|clock-ms|clock-s|pace) .*\n/gm;

/** Returns a text that changes whenever a file in this folder does. */
const stampOf = (root: string, folder = root): string =>
  readdirSync(folder)
    .filter((name) => !['.world', 'proc', 'lock.json'].includes(name))
    .map((name) => {
      const path = join(folder, name);
      if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory())
        return `${name} (${stampOf(root, path)})`;
      // A link may lead to a shared folder, in which other hosts change files and backups.
      const real = attempt(() => realpathSync(path)) ?? path;
      const stats = [real, dirname(real)].map((one) => statSync(one, { throwIfNoEntry: false }));
      return `${name} ${stats[0]?.ino} ${stats[0]?.ctimeMs} ${real.startsWith(root) || stats[1]?.mtimeMs}`;
    })
    .join();

/** A host on which a real shell runs the probe and the scripts of changes. The lock and the traffic test stay models. */
class ShellHost extends Host {
  readonly #shell: Shell;
  /** The answers of the probe, by its arguments and the state of the host. A console asks far more often than that changes. */
  readonly #readings = new Map<string, Promise<Result>>();

  constructor(machine: Machine, shell: Shell) {
    super(machine);
    this.#shell = shell;
  }

  override async run(...given: Parameters<Host['run']>): Promise<Result> {
    const [command] = given;
    if (command.name in senderScripts) return this.#shell(this.machine, command, revealInput(command));
    const modelled = await super.run(...given);
    if (!/^(?:probe|inspect)$/.test(command.name)) return modelled;
    const state = [
      command.args,
      modelled.stdout.replace(MODELLED, ''),
      stampOf(this.machine.files.root),
    ].join();
    const reading = this.#readings.get(state) ?? this.#shell(this.machine, command, revealInput(command));
    this.#readings.set(state, reading);
    const ended = await reading;
    const rest = `${modelled.stdout.match(MODELLED)?.join('')}${HOST_END}`;
    return { ...ended, stdout: ended.stdout.replace(MODELLED, '').replace(HOST_END, () => rest) };
  }

  protected override perform(command: Command, { name, args, input }: Call): Promise<Result> {
    // A fence has the script of its command as an argument.
    const script = name === command.name ? command.script : (command.args[3] ?? '');
    return this.#shell(this.machine, { ...command, name, script, args }, input);
  }
}

/**
 * Hosts for the site in memory that keep their files in a folder and run the real scripts, without SSH. Their config says nothing
 * of unit, script or file. Simulated time stands still while a script runs, unless that waits for a simulated program.
 */
export const openRealScripts = (): HostKind & { readonly close: () => void } => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-scripts-'));
  const [programs, requests] = [join(folder, 'bin'), join(folder, 'requests')];
  const [path, user] = [process.env.PATH ?? '', userInfo().username];
  const rootOf = (id: string) => join(folder, 'hosts', id);
  writePrograms(programs, path, '2.8.1');

  const machines = new Map<string, Machine>();
  const running = new Set<number>();
  let waiting = 0;
  let wake = () => {};
  const spool = openSpool(
    requests,
    (id) => join(rootOf(id), '.world'),
    async (id, name, args) => {
      waiting += 1;
      wake();
      try {
        return await call(machines.get(id) as Machine, name, ...args);
      } finally {
        waiting -= 1;
      }
    },
  );

  const shell: Shell = ({ files: { root } }, command, input) =>
    new Promise((resolve, reject) => {
      // The time limits within a script are real, and must outlast a busy machine.
      const line = commandLine({ ...command, slowness: 10 }, { sudo: false });
      const child = spawn('sh', ['-c', line], {
        cwd: root,
        env: loginEnvironment(root, user, path),
        detached: true,
      });
      const { pid } = child.once('error', reject);
      if (pid === undefined) return;
      running.add(pid);
      const [stdout, stderr] = [child.stdout.toArray(), child.stderr.toArray()];
      child.stdin.on('error', () => {}).end(input);
      child.once('close', async (code) => {
        resolve(result(code ?? 137, `${Buffer.concat(await stdout)}`, `${Buffer.concat(await stderr)}`));
        running.delete(pid);
        wake();
      });
    });

  return {
    filesOf: (id) => makeHost(rootOf(id), programs, requests),
    hostOf: (machine) => {
      machines.set(machine.host.id, machine);
      return new ShellHost(machine, shell);
    },
    settingsOf: ({ files }) => ({
      user,
      sudo: 'passwordless',
      detect: startSettings,
      stateDir: files.path(hostPaths.stateDir),
      runtimeDir: files.path(hostPaths.runtimeDir),
      machineIdFile: files.path(hostPaths.machineId),
      bootIdFile: files.path(hostPaths.bootId),
    }),
    pause: async () => {
      for (await setImmediate(); running.size > 0 && waiting === 0; await setImmediate())
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    },
    close: () => {
      for (const pid of running) sendSignal(-pid, 'SIGKILL');
      spool.close();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    },
  };
};
