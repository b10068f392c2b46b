import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { statusExitCode } from '../../../source/cli/exit-code.ts';
import { toDocument } from '../../../source/cli/status/read-status.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { addPast } from '../../../source/demo/past.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { loopbackAddress } from '../../../source/demo/testbed.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import type { World } from '../../../source/demo/world/world.ts';
import { openJournal } from '../../../source/disk/journal.ts';
import { openConsole } from '../../simulation/console.ts';
import { Route } from '../../simulation/world/connection.ts';
import { Host, isChange, unwrap } from '../../simulation/world/host.ts';
import { createMemoryFaults, createMemoryTestbed } from '../../simulation/world/memory-testbed.ts';
import { Process } from '../../simulation/world/process.ts';
import { watchPrograms } from '../../simulation/world/programs.ts';
import type { Tap } from '../../simulation/world/ssh.ts';
import { scaledClock, type TestConsole } from './change-console.ts';
import { type AnySite, noteProgram } from './change-site.ts';

export type MemorySite = Awaited<ReturnType<typeof openMemorySite>>;

export type MemoryOptions = { readonly scenario?: ScenarioName; readonly peers?: number };

export type MemoryConsoleParts = {
  /** The addresses in this person's config. Default: all hosts. */
  readonly configured?: readonly string[];
  readonly readsAuditLogs?: boolean;
};

/** Lets simulated time jump from one event to the next, whenever all else waits. Returns what stops it. */
const runTime = (world: World): (() => void) => {
  const limit = world.now + 2 * 3_600_000;
  const step = () => {
    if (world.now > limit) throw new Error('Two hours have passed, and the test is not done.');
    next = setImmediate(step);
    world.advance(world.timeline.nextAt() ?? world.now);
  };
  let next = setImmediate(step);
  return () => clearImmediate(next);
};

/** A host that keeps the record of its lock in the file of a real host, where tests read and forge it. */
const hostWithLockFile = (machine: Machine): Host => {
  const [host, { files }, path] = [new Host(machine), machine, `${hostPaths.stateDir}/lock.json`];
  Object.defineProperty(host.lock, 'record', {
    get: () => files.read(path),
    set: (text: string | null) => (text === null ? files.remove(path) : files.write(path, text, 0o600)),
  });
  return host;
};

/** The hosts of `openSite` with models for SSH and the scripts, in simulated time. Only the journals are on disk. */
export const openMemorySite = async ({ scenario = 'healthy', peers = 5 }: MemoryOptions = {}) => {
  const spares = scenario === 'fresh-hosts' ? 0 : 2;
  const addressOf = (n: number) => loopbackAddress(`h${n}`);
  const { testbed, machines, configured } = createMemoryTestbed({ seed: 7, peers, spares, addressOf });
  await setUpScenario(scenario, testbed);
  addPast(testbed);
  const { world } = testbed;
  const hosts = machines.map(hostWithLockFile);
  const cluster = `demo-${scenario}`;
  const folder = mkdtempSync(join(tmpdir(), 'weave-console-change-'));
  const random = seededRandom(2);
  // As over SSH, a console waits four times as fast as its person.
  const personClock = scaledClock(new Process(world, random), 1 / 4);

  const [done, sent]: [string[], string[]] = [[], []];
  for (const machine of machines)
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

  const allRoutes: Route[] = [];
  const connect = (who: string, parts: MemoryConsoleParts = {}): TestConsole => {
    const routes = hosts.map((host) => new Route(host));
    allRoutes.push(...routes);
    const { session, service, kill } = openConsole({
      ...{ who, world, random, routes, configured, cluster, tapOf, ...parts },
      interval: 2_000,
      openJournal: (run) => openJournal(join(folder, who), run),
    });
    return { session, service, personClock, close: async () => kill() };
  };

  /** Asks a new console, which remembers nothing of the change. */
  const status: AnySite['status'] = async () => {
    const { session, service, close } = connect('status');
    await service.prepare(null);
    await session.readAgain(configured);
    const lock = await service.lock();
    const { view } = session.snapshot();
    const document = toDocument({ view, lock, clock: new Process(world, random) });
    await close();
    return { code: statusExitCode(view, document.lock.state), stdout: JSON.stringify(document), stderr: '' };
  };

  const stopTime = runTime(world);
  return {
    demo: { testbed, cluster, faults: createMemoryFaults(testbed, allRoutes) },
    folder,
    done,
    /** The commands that were sent to change the cluster, as `ADDRESS write-unit`. */
    sent,
    /** Are told of each such command when its fence has let it go. */
    onRunning,
    personClock,
    connect,
    status,
    stop: (): void => {
      stopTime();
      rmSync(folder, { recursive: true, force: true });
    },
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
