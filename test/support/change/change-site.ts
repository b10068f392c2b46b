import { type ChildProcess, fork } from 'node:child_process';
import { type FSWatcher, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DemoCluster, type DemoOptions, startDemo } from '../../../source/demo/cluster.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { noteProgram } from '../../simulation/world/programs.ts';
import { filesOf, rootOf } from '../demo/demo-root.ts';
import { type Ran, runCli } from '../program/cli.ts';
import { built } from '../runner/programs.ts';
import type { ChildNews, ChildTask } from './change-child.ts';

/** A demo cluster, over SSH or in memory, with what its hosts have done. */
export type AnySite = {
  readonly demo: Pick<DemoCluster, 'testbed' | 'cluster' | 'faults'>;
  /** `weave` and `systemctl` commands that change something, as `ADDRESS weave reset`. */
  readonly done: string[];
  /** What `status --json` says now. */
  readonly status: () => Promise<Omit<Ran, 'signal'>>;
};

/** A site behind SSH servers, on which the real scripts run. */
export type Site = AnySite & {
  readonly demo: DemoCluster;
  /** A folder for journals. */
  readonly folder: string;
  /** Command lines that came by SSH. */
  readonly heard: { readonly on: string; readonly line: string }[];
  readonly onCommand: Set<(on: string, line: string) => void>;
  readonly stop: () => Promise<void>;
};

export const openSite = async (options: Partial<DemoOptions> = {}): Promise<Site> => {
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-change-'));
  const heard: Site['heard'] = [];
  const done: string[] = [];
  const onCommand: Site['onCommand'] = new Set();
  const demo = await startDemo({
    scenario: 'healthy',
    speed: 20,
    seed: 7,
    interval: 1000,
    ...options,
    onCommand: (on, line) => {
      heard.push({ on, line });
      for (const listener of onCommand) listener(on, line);
    },
    onProgram: (on, name, args) => noteProgram(done, on, name, args),
  });
  return {
    demo,
    folder,
    heard,
    done,
    onCommand,
    status: () => runCli(['status', '--once', '--json', '--config', demo.configFile]),
    stop: async () => {
      await demo.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
};

/** How a console in a process of its own ended. */
export type Ended = { readonly kind: 'killed'; readonly at: string } | Extract<ChildNews, { kind: 'ended' }>;

/** Runs one console in its own process until it is killed where it was told to, or its change is over. */
export const runConsole = (
  site: Site,
  task: ChildTask,
  onNews: (news: ChildNews, child: ChildProcess) => void = () => {},
): Promise<Ended> =>
  new Promise((resolve, reject) => {
    const child = fork(built('change-child'), {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    let dying = '';
    let sending = '';
    const watchers: FSWatcher[] = [];
    let news: ChildNews | null = null;
    const listener = (on: string, line: string) => {
      if (sending === '' || !line.includes('fenced-')) return;
      const kill = () => {
        dying = `${sending} ${task.die?.when}`;
        child.kill('SIGKILL');
      };
      if (task.die?.when === 'sent') return kill();
      // The fence writes the command's name there when it has let it go.
      const running = join(rootOf(site.demo, on), 'var/lib/weave-console/lock.running');
      watchers.push(
        watch(running, () => {
          if (readFileSync(running, 'utf8') !== '') kill();
        }),
      );
    };
    site.onCommand.add(listener);
    child.on('message', (said: ChildNews) => {
      onNews(said, child);
      if (said.kind === 'sending') sending = said.step;
      else if (said.kind === 'dying') dying = `${said.step} ${said.when}`;
      else if (said.kind === 'ended' || said.kind === 'failed') news = said;
    });
    child.once('error', reject);
    child.once('exit', (code, signal) => {
      site.onCommand.delete(listener);
      for (const watcher of watchers) watcher.close();
      if (news?.kind === 'ended') resolve(news);
      else if (news?.kind === 'failed') reject(new Error(news.why));
      else if (signal === 'SIGKILL' && task.die !== null) resolve({ kind: 'killed', at: dying });
      else reject(new Error(`the console ended with ${code ?? signal}`));
    });
    child.send(task);
  });

/** Drops the links to a host each time that a command has begun there; the command goes on. Tells which were dropped. */
export const dropWhileRunning = ({ demo, onCommand }: Site): readonly string[] => {
  const dropped: string[] = [];
  onCommand.add((on, line) => {
    const command = /fenced-([a-z-]+)/.exec(line)?.[1];
    if (command === undefined) return;
    const running = join(rootOf(demo, on), 'var/lib/weave-console/lock.running');
    const watcher = watch(running, () => {
      if (readFileSync(running, 'utf8') === '') return;
      watcher.close();
      dropped.push(`${on} ${command}`);
      const host = [...demo.testbed.peers, ...demo.testbed.spares].find((one) => one.host.address === on)
        ?.host.id;
      void demo.faults.run(`drop ${host}`);
    });
  });
  return dropped;
};

/** A file on a host, by its place below the sandbox; null when it isn't there. */
export const fileOn = ({ demo }: AnySite, address: string, place: string): string | null =>
  filesOf(demo, address).read(place);

/** From now on this host has its own program of that name. */
export const replaceProgram = ({ files }: Machine, name: string, script: string): void => {
  const bin = join(files.root, 'bin');
  rmSync(join(bin, name), { force: true });
  writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
};

/** Installs a host that is off anew, and boots it. With its old machine id, weave will have its old peer name there. */
export const reinstall = ({ demo: { testbed } }: Site, id: string, machineId?: string): void => {
  const machine = testbed.machine(id);
  for (const place of [hostPaths.environmentFile, hostPaths.unit, hostPaths.wants])
    machine.files.remove(place);
  testbed.world.wipe(id);
  machine.host.machineId = machineId ?? machine.host.machineId;
  testbed.world.boot(id);
  machine.writeIds();
};

/** What lies in a folder of a host. */
export const folderOn = ({ demo }: AnySite, address: string, place: string): readonly string[] =>
  filesOf(demo, address).list(place);
