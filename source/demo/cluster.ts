import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import type { Millis } from '../base/time.ts';
import type { Faults } from '../ports.ts';
import type { Blueprint } from '../snapshot/blueprint.ts';
import { addCopies, restoreCopiedState } from './copy.ts';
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
import { createSshServer, newKey, type SshServer } from './ssh-server.ts';
import { loopbackAddress, movedAddress, Stage, startRealTimeClock } from './stage.ts';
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

/** A running demo cluster. */
export type DemoCluster = {
  /** Config file for the console. */
  readonly configFile: string;
  /** Name of the cluster in the config file. */
  readonly cluster: string;
  readonly peers: readonly DemoHost[];
  readonly spares: readonly DemoHost[];
  readonly faults: Faults;
  /** The simulation itself, for tests. */
  readonly stage: Stage;
  /** Kills all processes on the hosts, closes all servers and removes all files. Can be called twice. */
  readonly stop: () => Promise<void>;
};

/**
 * Returns the address on which a host's SSH server listens. Linux answers on all of 127.0.0.0/8, so each host has its own.
 * Elsewhere only the ports differ.
 */
const listenAddress = ({ host }: Machine): string =>
  process.platform === 'linux' ? loopbackAddress(host.id) : '127.0.0.1';

/** Whether a scenario has moved a host. The config and known_hosts still have its old address, as they would in real life. */
const hasMoved = ({ host }: Machine): boolean => host.address === movedAddress(host.id);

/** Starts a simulated cluster behind real SSH servers on loopback. All its files are in one temporary folder. */
export const startDemo = async (options: DemoOptions): Promise<DemoCluster> => {
  const {
    scenario,
    user = userInfo().username,
    release = '2.8.1',
    speed = 1,
    seed = Math.floor(Math.random() * 2 ** 31),
    interval,
  } = options;
  const folder = makeDemoFolder();
  const path = process.env.PATH ?? '/usr/bin:/bin';
  const cleanUps: (() => void | Promise<void>)[] = [() => removeDemoFolder(folder)];
  const cleanUp = async () => {
    for (const one of cleanUps.splice(0).toReversed()) await one();
  };
  // In case the program crashes. Nothing asynchronous runs then.
  const onExit = () => {
    for (const one of cleanUps.toReversed()) void one();
  };
  process.once('exit', onExit);
  let stopped: Promise<void> | null = null;
  const stop = () => {
    process.removeListener('exit', onExit);
    stopped ??= cleanUp();
    return stopped;
  };

  try {
    writePrograms(join(folder, 'bin'), path, release);
    const stage = new Stage(seededRandom(seed), Date.now() - 10 * 60_000, folder);
    stage.containersPerPeer = options.containers ?? null;
    const isCopy = typeof scenario !== 'string';
    const copies = addCopies(stage, isCopy ? scenario : [], path);
    // All fresh hosts become peers of the new cluster, so there are no spares.
    const spares = scenario === 'fresh-hosts' ? 0 : 2;
    if (!isCopy)
      stage.populate(options.peers ?? (scenario === 'big' ? 100 : 5), spares, release, options.names);
    const machines = [...stage.peers, ...stage.spares];

    let tick = () => {};
    const spool = openSpool(
      join(folder, 'requests'),
      (host) => join(folder, 'hosts', host, '.world'),
      async (id, name, args) => {
        tick();
        const machine = stage.machine(id);
        options.onProgram?.(machine.host.address, name, args);
        const standIn = standIns[name];
        if (standIn === undefined) throw new Error(`no stand-in for ${name}`);
        return standIn(machine, args);
      },
    );
    cleanUps.push(() => spool.close());

    const clientKey = newKey('demo');
    const servers = new Map<Machine, SshServer>();
    const knownHosts = new Map<Machine, string>();
    for (const machine of machines) {
      const { host, files } = machine;
      const weavePort = createStatusPort(stage.world, host, () => tick());
      const commands = createHostShell(files.root, loginEnvironment(files.root, user, path));
      const hostKey = newKey(host.id);
      knownHosts.set(machine, hostKey.public.split(' ').slice(0, 2).join(' '));
      const server = createSshServer({
        user,
        listen: () =>
          hasMoved(machine) && process.platform === 'linux' ? host.address : listenAddress(machine),
        hostKey,
        clientKey,
        delay: () => stage.delays.get(host.id) ?? 0,
        exec: (command, channel) => {
          options.onCommand?.(host.address, command);
          return commands.exec(command, channel);
        },
        forward: (name, port, open) => name === '127.0.0.1' && port === 6782 && weavePort.accept(open),
      });
      servers.set(machine, server);
      cleanUps.push(() => {
        weavePort.close();
        commands.killAll();
        return server.down();
      });
      let up = true;
      stage.world.onChange((changed) => {
        if (changed !== host || changed.up === up) return;
        up = changed.up;
        if (up) void server.listen();
        else {
          commands.killAll();
          void server.down();
        }
      });
    }

    await (isCopy ? restoreCopiedState(stage, copies) : setUpScenario(scenario, stage));
    if (!isCopy) addPast(stage);
    const ports = new Map<Machine, number>();
    for (const [machine, server] of servers) {
      ports.set(machine, await server.listen());
      // A host that is down needs a port, too, for when it boots.
      if (!machine.host.up || copies.get(machine)?.hasSsh === false) await server.down();
    }

    const identity = join(folder, 'id_ed25519');
    writeFileSync(identity, clientKey.private, { mode: 0o600 });
    const knownHostsFile = join(folder, 'known_hosts');
    writeFileSync(
      knownHostsFile,
      machines.map((one) => `[${listenAddress(one)}]:${ports.get(one)} ${knownHosts.get(one)}\n`).join(''),
    );
    const login = (machine: Machine): DemoHost => ({
      address: listenAddress(machine),
      port: ports.get(machine) as number,
      user,
      identity,
    });
    const entry = (machine: Machine) => ({
      address: copies.get(machine)?.address ?? loopbackAddress(machine.host.id),
      host: listenAddress(machine),
      port: ports.get(machine),
      weave: machine.files.path('bin/weave'),
      environmentFile: machine.files.path(
        copies.get(machine)?.startup.environmentPath ?? hostPaths.environmentFile,
      ),
      stateDir: machine.files.path(hostPaths.stateDir),
      runtimeDir: machine.files.path(hostPaths.runtimeDir),
      machineIdFile: machine.files.path(hostPaths.machineId),
      bootIdFile: machine.files.path(hostPaths.bootId),
    });
    const cluster = `demo-${isCopy ? 'copy' : scenario}`;
    const settings = {
      user,
      identity: [identity],
      knownHosts: [knownHostsFile],
      sudo: 'passwordless',
      intervalMs: interval,
      // No delay before dangerous keys if the demo runs faster than real weave.
      ...(speed > 1 ? { quietMs: 0 } : {}),
      hosts: machines.map(entry),
    };
    const configFile = join(folder, 'config.json');
    const config = { schema: 1, clusters: { [cluster]: settings } };
    writeFileSync(configFile, `${JSON.stringify(config, null, 2)}\n`, { mode: 0o600 });

    const driver = startRealTimeClock(stage, speed);
    tick = driver.tick;
    cleanUps.push(driver.stop);
    return {
      configFile,
      cluster,
      peers: stage.peers.map(login),
      spares: stage.spares.map(login),
      faults: createFaultMenu(stage, servers, tick),
      stage,
      stop,
    };
  } catch (problem) {
    await stop();
    throw problem;
  }
};
