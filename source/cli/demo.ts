import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { isSea } from 'node:sea';
import { Option } from 'commander';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type HostNaming, hostNamings } from '../demo/host-names.ts';
import { type Release, releases } from '../demo/releases.ts';
import { faultsOfCluster, remoteFaults, serveFaults } from '../demo/remote-faults.ts';
import { type ScenarioName, scenarioNames, USUAL_CONTAINERS } from '../demo/scenario-names.ts';
import { journalFolder } from '../disk/journal.ts';
import type { Faults } from '../ports.ts';
import { localUserName } from '../ssh/local-identity.ts';
import { problemFromError } from '../ssh/ssh-problems.ts';
import { loadCluster, requireClusters } from './cluster/choose-cluster.ts';
import type { Cluster } from './cluster/cluster.ts';
import { print, requireTerminal, untilStopped } from './console/terminal.ts';
import { exitCode } from './exit-code.ts';
import {
  addDisplayOptions,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  numberParser,
  speedOption,
} from './options.ts';

type Options = Pick<CommonOptions, 'color' | 'ascii' | 'interval'> & {
  readonly scenario?: ScenarioName;
  readonly weave: Release;
  readonly peers?: number;
  readonly containers?: number;
  readonly names?: HostNaming;
  readonly speed: number;
  readonly seed?: number;
  readonly clusters?: boolean;
  readonly headless?: boolean;
};

/** Registers `demo`, which opens the console on the demo cluster. */
export const demoCommand = ({ program, start }: CommandLine): void => {
  addDisplayOptions(program.command('demo'))
    .description('try the console on a simulated cluster')
    .addOption(
      new Option('--scenario <NAME>', 'the state to start in; by default a healthy cluster').choices(
        scenarioNames,
      ),
    )
    .addOption(
      new Option('--weave <RELEASE>', 'which weave the hosts have').choices(releases).default('2.8.1'),
    )
    .option('--peers <N>', 'how many peers', numberParser('N', 1, 500, { whole: true }))
    .option(
      '--containers <N>',
      'how many containers on each peer',
      numberParser('N', 0, 500, { whole: true }),
    )
    .addOption(
      new Option('--names <STYLE>', 'how the hosts are named; by default h1, h2 and so on').choices(
        Object.keys(hostNamings),
      ),
    )
    .addOption(speedOption())
    .option(
      '--seed <N>',
      'a number that makes the random names and addresses repeatable',
      numberParser('N', 0, 2 ** 31 - 1, { whole: true }),
    )
    .addOption(
      new Option('--clusters', 'four clusters, one of them broken, in the overview').conflicts([
        'scenario',
        'peers',
      ]),
    )
    .option('--headless', 'run without the console, and print the path of a config file as JSON')
    .action((options: Options) => start<Options>(runDemo, options));
};

/**
 * Whether the folder for logs is writable. No change runs without its log, so otherwise the demo uses its own
 * folder.
 */
const canKeepLogs = (): boolean => {
  try {
    mkdirSync(journalFolder(), { recursive: true, mode: 0o700 });
    accessSync(journalFolder(), constants.W_OK);
    return true;
  } catch {
    return false;
  }
};

const runDemo = async (options: Options): Promise<number> => {
  if (options.headless) return runHeadless(options);
  const terminal = requireTerminal(options, 'demo', 'To run only the cluster: weave-console demo --headless');
  const [{ openConsole }, child] = await Promise.all([
    import('./console/open-console.tsx'),
    startChild(options),
  ]);
  try {
    if (!canKeepLogs()) process.env.XDG_STATE_HOME = dirname(child.config);
    const load = async (cluster?: string) =>
      withRefusalAsUnreachable(
        await loadCluster({ config: child.config, cluster, color: options.color, isDemo: true }),
      );
    if (!options.clusters)
      return await openConsole(await load(), terminal, { faults: child.faults, clusterOptions: null });
    const { openOverview } = await import('./console/open-overview.ts');
    return await openOverview(
      requireClusters({ config: child.config }),
      terminal,
      async ({ name }) => ({
        cluster: await load(name),
        faults: faultsOfCluster(child.faults, name),
        clusterOptions: null,
      }),
      formatCommandLine(['status', '--all'], { config: child.config }),
    );
  } finally {
    await child.stop();
  }
};

/**
 * Makes a refused SSH connection count as an unreachable host. A simulated host that is off can only close its local
 * port, and the console would take that refusal as proof that the host is on.
 */
const withRefusalAsUnreachable = (cluster: Cluster): Cluster => {
  const unreachable = { name: 'Error', code: 'EHOSTUNREACH', message: '' };
  const hosts = cluster.inventory.hosts.map((host) => ({
    ...host,
    refusedAs: problemFromError(unreachable, host.address, 'connect'),
  }));
  return { ...cluster, inventory: { ...cluster.inventory, hosts } };
};

/** Starts the demo's cluster or clusters. `fields` are those of the line that `--headless` prints. */
const startClusters = async (options: Options) => {
  const { scenario = 'healthy', weave: release, speed, peers, containers, seed, interval, names } = options;
  const common = { release, user: localUserName(), speed, containers, seed, interval, names };
  if (options.clusters) {
    const { startSeveralDemos } = await import('../demo/several-clusters.ts');
    const demos = await startSeveralDemos(common);
    return { ...demos, fields: { clusters: demos.names } };
  }
  const { startDemo } = await import('../demo/cluster.ts');
  const demo = await startDemo({ ...common, scenario, peers });
  return { ...demo, fields: { cluster: demo.cluster, peers: demo.peers, spares: demo.spares } };
};

/** Runs the cluster until it is stopped. Prints a line of JSON when it is up. */
const runHeadless = async (options: Options): Promise<number> => {
  const stopped = untilStopped();
  const cluster = await startClusters(options);
  // A console that has started this process asks over IPC for faults, such as turning a host off.
  serveFaults(process, cluster.faults);
  print(JSON.stringify({ config: cluster.configFile, ...cluster.fields, pid: process.pid }));
  await Promise.race([stopped, once(process, 'disconnect')]);
  await cluster.stop();
  // An open channel to the console would keep this process alive.
  if (process.connected) process.disconnect?.();
  return exitCode.done;
};

/** The process that runs the demo: the path of its config file, and the controls that break its hosts. */
type Child = { readonly config: string; readonly faults: Faults; readonly stop: () => Promise<void> };

/** Starts the demo cluster as a child process with `--headless`, so that it takes no time from the console. */
const startChild = ({ scenario, containers }: Options): Promise<Child> =>
  new Promise((resolve, reject) => {
    // The child repeats this command line. A single executable (SEA) takes neither Node's options nor a script path.
    const args = isSea() ? process.argv.slice(2) : [...process.execArgv, ...process.argv.slice(1)];
    // A person who just looks around should find some containers.
    const isDefaultDemo = scenario === undefined && containers === undefined;
    const workload = isDefaultDemo ? ['--containers', `${USUAL_CONTAINERS}`] : [];
    const child = spawn(process.execPath, [...args, ...workload, '--headless'], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // Ctrl-C reaches only the console, which then ends the demo.
      detached: true,
    });
    let stderrTail = '';
    child.stderr?.on('data', (data: Buffer) => {
      stderrTail = `${stderrTail}${data}`.slice(-2000);
    });
    const ended = new Promise<void>((done) => child.once('exit', () => done()));
    // This matters only if the child ends before its first line, which resolves the promise.
    child.once('close', (code) => {
      const reason = stderrTail.replace('weave-console: ', '').trim();
      if (code === exitCode.usage) reject(new UsageProblem(reason));
      else reject(new Error(`The demo cluster did not start. ${reason}`));
    });
    if (child.stdout === null) throw new Error('no pipe from the demo');
    createInterface({ input: child.stdout }).once('line', (line) => {
      const { config } = JSON.parse(line) as { config: string };
      const stop = async () => {
        child.kill('SIGTERM');
        await ended;
      };
      resolve({ config, faults: remoteFaults(child), stop });
    });
  });
