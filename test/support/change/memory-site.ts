import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { toDocument } from '../../../source/cli/status/read-status.ts';
import { type HostFiles, hostPaths } from '../../../source/demo/machine/files.ts';
import { Machine } from '../../../source/demo/machine/machine.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { Testbed } from '../../../source/demo/testbed.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { type ConsoleParts, openConsole } from '../../simulation/console.ts';
import { firstAddress } from '../../simulation/world/addresses.ts';
import { Route } from '../../simulation/world/connection.ts';
import { createMemoryFaults } from '../../simulation/world/fault-menu.ts';
import { MemoryFiles } from '../../simulation/world/files.ts';
import { type Host, isChange, unwrap } from '../../simulation/world/host.ts';
import type { Aliases } from '../../simulation/world/naming.ts';
import { noteProgram, watchPrograms } from '../../simulation/world/programs.ts';
import type { Tap } from '../../simulation/world/ssh.ts';
import { complete, type Pause } from '../../simulation/world/time.ts';
import { DefectiveHost } from '../../system/advice/defects.ts';

export type MemorySite = Awaited<ReturnType<typeof openMemorySite>>;

/** Where hosts keep their files, and how they run commands. */
export type HostKind = {
  readonly filesOf: (id: string) => HostFiles;
  readonly hostOf: (machine: Machine, aliases?: Aliases) => Host;
  /** Returns what a config must say of such a host. */
  readonly settingsOf?: (machine: Machine) => Partial<HostConfig>;
  readonly pause?: Pause;
};

const modelled: HostKind = {
  filesOf: () => new MemoryFiles(''),
  hostOf: (machine, aliases) => new DefectiveHost(machine, aliases),
};

export type MemoryOptions = {
  /** A scenario of the demo, or the work that sets the hosts up. Default: `healthy`. */
  readonly scenario?: ScenarioName | ((testbed: Testbed) => Promise<void>);
  readonly peers?: number;
  readonly spares?: number;
  readonly seed?: number;
  /** The name of the cluster in the configs. */
  readonly cluster?: string;
  /** Returns the address of the host `hN`. */
  readonly addressOf?: (n: number) => string;
  /** What hosts are called besides their addresses, by their ids. Any other is called by its id. */
  readonly names?: Readonly<Record<string, { readonly hostname: string; readonly aliases?: Aliases }>>;
  /** By default the scripts are models, and nothing reaches a disk or a shell. */
  readonly kind?: HostKind;
};

/** What runs there dies when the power fails. */
class MortalMachine extends Machine {
  override sleep(delay: number): Promise<void> {
    const { bootId } = this.host;
    return new Promise((resolve) => {
      this.world.after(delay, () => this.host.up && this.host.bootId === bootId && resolve());
    });
  }
}

/** Keeps the record of a host's lock in the file of a real host, where tests read and forge it. */
const keepRecordInFile = ({ lock, machine: { files } }: Host): void => {
  const path = `${hostPaths.stateDir}/lock.json`;
  Object.defineProperty(lock, 'record', {
    get: () => files.read(path),
    set: (text: string | null) => (text === null ? files.remove(path) : files.write(path, text, 0o600)),
  });
};

/** Creates the hosts, and plays their scenario. The stored schedules depend on the order of its random draws. */
const createHosts = async ({
  scenario = 'healthy',
  peers = 5,
  spares = scenario === 'fresh-hosts' ? 0 : 1,
  seed = 8,
  addressOf = firstAddress,
  names = {},
  kind = modelled,
}: MemoryOptions) => {
  const testbed = new Testbed(seededRandom(seed), Date.UTC(2026, 0, 1), '');
  const { world } = testbed;
  const machines = Array.from({ length: peers + spares }, (_, at) => {
    const id = `h${at + 1}`;
    const { hostname = id, aliases = {} } = names[id] ?? {};
    const host = world.addHost(id, addressOf(at + 1), [hostname, ...Object.values(aliases)]);
    const machine = new MortalMachine(world, host, kind.filesOf(id), '2.8.1');
    machine.writeIds();
    machine.files.write('bin/weave', standInScript('weave', '2.8.1'), 0o755);
    (at < peers ? testbed.peers : testbed.spares).push(machine);
    return machine;
  });
  // A config keeps these addresses if the scenario moves a host.
  const configured = machines.map(({ host }) => host.address);
  await (typeof scenario === 'string' ? setUpScenario(scenario, testbed) : scenario(testbed));
  const hosts = machines.map((machine) => kind.hostOf(machine, names[machine.host.id]?.aliases));
  hosts.forEach(keepRecordInFile);
  return { testbed, hosts, configured };
};

/** Notes what consoles send to the hosts, and what those run. */
const watchHosts = (hosts: readonly Host[]) => {
  const [done, sent]: [string[], string[]] = [[], []];
  for (const { machine } of hosts)
    watchPrograms(machine, (name, args) => noteProgram(done, machine.host.address, name, args));
  const onRunning = new Set<(host: Host, command: string) => void>();
  const tapOf =
    (host: Host): Tap =>
    (command) => {
      const { name } = unwrap(command);
      if (isChange(command)) sent.push(`${host.address} ${name}`);
      const started = () => {
        for (const listener of onRunning) listener(host, name);
      };
      return { started, ran: () => {}, answered: () => {} };
    };
  return {
    tapOf,
    /** `weave` and `systemctl` commands that change something, as `ADDRESS weave reset`. */
    done,
    /** The commands that were sent to change the cluster, as `ADDRESS write-unit`. */
    sent,
    /** Are told of each such command when its fence has let it go. */
    onRunning,
  };
};

/**
 * The hosts of the demo behind a model of SSH, and any number of consoles on them. Time is simulated, and stands still outside
 * of `complete` and `pass`.
 */
export const openMemorySite = async (options: MemoryOptions = {}) => {
  const { cluster = 'night', kind = modelled } = options;
  const { testbed, hosts, configured } = await createHosts(options);
  const { world } = testbed;
  const { tapOf, ...watched } = watchHosts(hosts);
  const random = seededRandom(2);

  const allRoutes: Route[] = [];
  const newRoutes = (): readonly Route[] => {
    const routes = hosts.map((host) => new Route(host));
    allRoutes.push(...routes);
    return routes;
  };
  const settings = new Map(
    hosts.flatMap(({ address, machine }, at) =>
      [address, configured[at]].map((one) => [one, kind.settingsOf?.(machine)] as const),
    ),
  );
  const settingsOf = (address: string) => settings.get(address);
  const connect = (who: string, { routes = newRoutes(), ...parts }: Partial<ConsoleParts> = {}) =>
    openConsole({ who, world, random, routes, configured, cluster, settingsOf, tapOf, ...parts });

  const status = async () => {
    const { session, service, process: clock, kill } = connect('status', { interval: 2_000 });
    await service.prepare(null);
    await session.readAgain(configured);
    const lock = await service.lock();
    const { view } = session.snapshot();
    const document = toDocument({ view, lock, clock });
    kill();
    return { code: statusExitCode(view, document.lock.state), stdout: JSON.stringify(document), stderr: '' };
  };

  return {
    ...watched,
    /** The parts that a demo over SSH has, too. */
    demo: { testbed, cluster, faults: createMemoryFaults(testbed, allRoutes) },
    world,
    hosts,
    /** The addresses in the config of a new console. */
    configured,
    /** Returns the ways from one more machine to the hosts. Its consoles share their faults. */
    newRoutes,
    /** Opens a console of this person. */
    connect,
    /** What `status --json` says in a new console, which remembers nothing of a change. */
    status,
    complete: <T>(work: Promise<T>, pause = kind.pause): Promise<T> => complete(world, work, pause),
    pass: (time: number): Promise<void> =>
      complete(world, new Promise((resolve) => world.after(time, resolve)), kind.pause),
  };
};

/** Drops the links to a host each time that a command has begun there; the command goes on. Tells which were dropped. */
export const dropWhileRunning = ({ demo, onRunning }: MemorySite): readonly string[] => {
  const dropped: string[] = [];
  onRunning.add(({ id, address }, command) => {
    dropped.push(`${address} ${command}`);
    void demo.faults.run(`drop ${id}`);
  });
  return dropped;
};
