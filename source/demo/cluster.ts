import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import type { Millis } from '../base/time.ts';
import type { Faults } from '../ports.ts';
import type { Blueprint } from '../snapshot/blueprint.ts';
import { addCopies, type Copies, restoreCopiedState } from './copy.ts';
import { createFaultMenu } from './faults.ts';
import type { HostNaming } from './host-names.ts';
import { createStatusPort } from './http.ts';
import { hostPaths } from './machine/files.ts';
import type { Machine } from './machine/machine.ts';
import { addPast } from './past.ts';
import type { Release } from './releases.ts';
import { makeDemoFolder, removeDemoFolder } from './sandbox/folder.ts';
import { loginEnvironment, standIns, writePrograms } from './sandbox/sandbox.ts';
import { openSpool } from './sandbox/spool.ts';
import type { ScenarioName } from './scenario-names.ts';
import { setUpScenario } from './scenarios.ts';
import { createHostShell } from './shell.ts';
import { createSshServer, type KeyPair, newKey } from './ssh-server.ts';
import { loopbackAddress, movedAddress, startRealTimeClock, Testbed } from './testbed.ts';
import { seededRandom } from './world/random.ts';

/** The options of `startDemo`. */
export type DemoOptions = {
  /** A built-in scenario, or the blueprint of a real cluster to copy for a rehearsal. */
  readonly scenario: ScenarioName | Blueprint;
  /** The release of weave. Default: 2.8.1. */
  readonly release?: Release;
  /** SSH user. Default: the current user. */
  readonly user?: string;
  /** Number of peers. Default: 100 for `big`, else 5. */
  readonly peers?: number;
  /** Number of containers on each peer. Default: a few in `containers` and `cut-off`, else none. */
  readonly containers?: number;
  /** How the hosts are named. Default: h1, h2 and so on. */
  readonly names?: HostNaming;
  /** How many times faster than real time the simulation runs. Default: 1. */
  readonly speed?: number;
  /** The same seed gives the same names and the same random events. */
  readonly seed?: number;
  /** `intervalMs` in the config file. */
  readonly interval?: Millis;
  /** Called for each command line that arrives by SSH, before it runs. */
  readonly onCommand?: (address: string, line: string) => void;
  /** Called for each simulated program: `weave`, `systemctl` and so on. */
  readonly onProgram?: (address: string, name: string, args: readonly string[]) => void;
};

/** The SSH login of a simulated host. `identity` is the path of the private key. */
export type DemoHost = {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly identity: string;
};

export type DemoCluster = {
  /** Config file for the console. */
  readonly configFile: string;
  /** Name of the cluster in the config file. */
  readonly cluster: string;
  readonly peers: readonly DemoHost[];
  /** Hosts that are no peers yet, and can be added. */
  readonly spares: readonly DemoHost[];
  /** The menu of faults that the user can cause and cure. */
  readonly faults: Faults;
  /** The simulation itself, for tests. */
  readonly testbed: Testbed;
  /** Kills all processes on the hosts, closes all servers and removes all files. Can be called twice. */
  readonly stop: () => Promise<void>;
};

/**
 * Returns the address on which a host's SSH server listens, unless the host has moved.
 * Linux answers on all of 127.0.0.0/8, so each host has its own.
 * Elsewhere only the ports differ.
 */
const configuredAddress = ({ host }: Machine): string =>
  process.platform === 'linux' ? loopbackAddress(host.id) : '127.0.0.1';

/**
 * Whether a scenario has given a host a new IP address.
 * The config and known_hosts still have its old address, as they would in real life.
 */
const hasMoved = ({ host }: Machine): boolean => host.address === movedAddress(host.id);

/** Collects the tasks that end a demo. They run in reverse order, once, and also if the program exits first. */
const createCleanUp = () => {
  const tasks: (() => void | Promise<void>)[] = [];
  const runAll = async () => {
    for (const task of tasks.splice(0).toReversed()) await task();
  };
  // In case the program crashes. Nothing asynchronous runs then.
  const onExit = () => {
    for (const task of tasks.toReversed()) void task();
  };
  process.once('exit', onExit);
  let finished: Promise<void> | null = null;
  return {
    add: (task: (typeof tasks)[number]): void => {
      tasks.push(task);
    },
    run: (): Promise<void> => {
      process.removeListener('exit', onExit);
      finished ??= runAll();
      return finished;
    },
  };
};

/** What the steps of `startDemo` share. */
type Context = {
  readonly options: DemoOptions;
  /** The simulated hosts and their network. */
  readonly testbed: Testbed;
  /** The real host that each simulated one copies. Empty for a built-in scenario. */
  readonly copies: Copies;
  readonly user: string;
  /** The PATH of this machine. */
  readonly path: string;
  readonly clientKey: KeyPair;
  /** Brings simulated time up to date. */
  readonly tick: () => void;
};

/** Creates the simulated hosts with their files and programs. Weave doesn't run on them yet. */
const createHosts = (
  options: DemoOptions,
  folder: string,
  path: string,
): Pick<Context, 'testbed' | 'copies'> => {
  const { scenario, release = '2.8.1', seed = Math.floor(Math.random() * 2 ** 31) } = options;
  writePrograms(join(folder, 'bin'), path, release);
  // Simulated time starts in the past, since setting up a scenario advances it.
  const epoch = Date.now() - 10 * 60_000;
  const testbed = new Testbed(seededRandom(seed), epoch, folder);
  testbed.containersPerPeer = options.containers ?? null;
  if (typeof scenario !== 'string') return { testbed, copies: addCopies(testbed, scenario, path) };

  const peers = options.peers ?? (scenario === 'big' ? 100 : 5);
  // All fresh hosts become peers of the new cluster, so there are no spares.
  const spares = scenario === 'fresh-hosts' ? 0 : 2;
  testbed.populate(peers, spares, release, options.names);
  return { testbed, copies: new Map() };
};

/**
 * Starts to answer the calls of simulated programs, such as `docker`, on all hosts. The hosts' shells are real, and
 * pass these calls to this process through files (the spool). A stand-in is the function that acts as the program.
 */
const servePrograms = ({ options, testbed, tick }: Context) =>
  openSpool(
    join(testbed.folder, 'requests'),
    (host) => join(testbed.folder, 'hosts', host, '.world'),
    async (id, name, args) => {
      tick();
      const machine = testbed.machine(id);
      options.onProgram?.(machine.host.address, name, args);
      const standIn = standIns[name];
      if (standIn === undefined) throw new Error(`no stand-in for ${name}`);
      return standIn(machine, args);
    },
  );

/** Creates the sshd of a host, which goes down and comes up with the host. It doesn't listen yet. */
const createSshd = (machine: Machine, { options, testbed, user, path, clientKey, tick }: Context) => {
  const { host, files } = machine;
  const weavePort = createStatusPort(testbed.world, host, tick);
  const commands = createHostShell(files.root, loginEnvironment(files.root, user, path));
  const hostKey = newKey(host.id);
  const server = createSshServer({
    user,
    listen: () =>
      hasMoved(machine) && process.platform === 'linux' ? host.address : configuredAddress(machine),
    hostKey,
    clientKey,
    delay: () => testbed.delays.get(host.id) ?? 0,
    exec: (command, channel) => {
      options.onCommand?.(host.address, command);
      return commands.exec(command, channel);
    },
    // Only weave's status port can be forwarded.
    forward: (name, port, open) => name === '127.0.0.1' && port === 6782 && weavePort.accept(open),
  });

  let isUp = true;
  testbed.world.onChange((changed) => {
    if (changed !== host || changed.up === isUp) return;
    isUp = changed.up;
    if (isUp) void server.listen();
    else {
      commands.killAll();
      void server.down();
    }
  });

  const close = () => {
    weavePort.close();
    commands.killAll();
    return server.down();
  };
  return { machine, server, hostKey, close };
};

/** The sshd of a host, and the port that it has got. */
type Endpoint = ReturnType<typeof createSshd> & { readonly port: number };

const knownHostsLine = ({ machine, port, hostKey }: Endpoint): string => {
  const [type, key] = hostKey.public.split(' ');
  return `[${configuredAddress(machine)}]:${port} ${type} ${key}\n`;
};

/** Returns the entry of a simulated host in the demo's config. Its paths lead into the host's own folder. */
const configEntry = ({ machine, port }: Endpoint, copies: Copies) => {
  const { host, files } = machine;
  const original = copies.get(machine);
  return {
    address: original?.address ?? loopbackAddress(host.id),
    host: configuredAddress(machine),
    port,
    weave: files.path('bin/weave'),
    environmentFile: files.path(original?.startup.environmentPath ?? hostPaths.environmentFile),
    stateDir: files.path(hostPaths.stateDir),
    runtimeDir: files.path(hostPaths.runtimeDir),
    machineIdFile: files.path(hostPaths.machineId),
    bootIdFile: files.path(hostPaths.bootId),
  };
};

/** Writes the private key, the known_hosts file and the config with which a console reaches the hosts. */
const writeClientFiles = (
  endpoints: readonly Endpoint[],
  { options, testbed, copies, user, clientKey }: Context,
) => {
  const { scenario, speed = 1, interval } = options;
  const identity = join(testbed.folder, 'id_ed25519');
  writeFileSync(identity, clientKey.private, { mode: 0o600 });
  const knownHostsFile = join(testbed.folder, 'known_hosts');
  writeFileSync(knownHostsFile, endpoints.map(knownHostsLine).join(''));

  const cluster = typeof scenario === 'string' ? `demo-${scenario}` : 'demo-copy';
  const settings = {
    user,
    identity: [identity],
    knownHosts: [knownHostsFile],
    sudo: 'passwordless',
    intervalMs: interval,
    // A sped-up demo turns off the console's pause before it accepts a dangerous key press.
    quietMs: speed > 1 ? 0 : undefined,
    hosts: endpoints.map((endpoint) => configEntry(endpoint, copies)),
  };
  const configFile = join(testbed.folder, 'config.json');
  const config = { schema: 1, clusters: { [cluster]: settings } };
  writeFileSync(configFile, `${JSON.stringify(config, null, 2)}\n`, { mode: 0o600 });
  return { identity, configFile, cluster };
};

/** Starts a simulated cluster behind real SSH servers on loopback. All its files are in one temporary folder. */
export const startDemo = async (options: DemoOptions): Promise<DemoCluster> => {
  const { scenario, user = userInfo().username, speed = 1 } = options;
  const path = process.env.PATH ?? '/usr/bin:/bin';
  const folder = makeDemoFolder();
  const cleanUp = createCleanUp();
  cleanUp.add(() => removeDemoFolder(folder));

  try {
    const { testbed, copies } = createHosts(options, folder, path);
    // Simulated time follows real time only once the scenario is set up.
    let clock: ReturnType<typeof startRealTimeClock> | null = null;
    const tick = () => clock?.tick();
    const context: Context = { options, testbed, copies, user, path, clientKey: newKey('demo'), tick };

    const spool = servePrograms(context);
    cleanUp.add(() => spool.close());
    const sshds = [...testbed.peers, ...testbed.spares].map((machine) => createSshd(machine, context));
    for (const sshd of sshds) cleanUp.add(sshd.close);

    if (typeof scenario === 'string') {
      await setUpScenario(scenario, testbed);
      addPast(testbed);
    } else await restoreCopiedState(testbed, copies);

    const endpoints: Endpoint[] = [];
    for (const sshd of sshds) {
      // A host that is down needs a port, too, for when it boots.
      endpoints.push({ ...sshd, port: await sshd.server.listen() });
      if (!sshd.machine.host.up || copies.get(sshd.machine)?.hasSsh === false) await sshd.server.down();
    }
    const { identity, configFile, cluster } = writeClientFiles(endpoints, context);

    clock = startRealTimeClock(testbed, speed);
    cleanUp.add(clock.stop);

    const logins = endpoints.map(({ machine, port }) => ({
      address: configuredAddress(machine),
      port,
      user,
      identity,
    }));
    const servers = new Map(sshds.map(({ machine, server }) => [machine, server]));
    return {
      configFile,
      cluster,
      peers: logins.slice(0, testbed.peers.length),
      spares: logins.slice(testbed.peers.length),
      faults: createFaultMenu(testbed, servers, tick),
      testbed,
      stop: cleanUp.run,
    };
  } catch (problem) {
    await cleanUp.run();
    throw problem;
  }
};
