import { createFaultMenu } from '../../source/demo/faults.ts';
import { Machine } from '../../source/demo/machine/machine.ts';
import { standInScript } from '../../source/demo/sandbox/scripts.ts';
import type { ScenarioName } from '../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../source/demo/scenarios.ts';
import type { SshServer } from '../../source/demo/ssh-server.ts';
import { Stage } from '../../source/demo/stage.ts';
import { seededRandom } from '../../source/demo/world/random.ts';
import { collectFindings } from '../../source/findings/index.ts';
import { createTrafficTester } from '../../source/session/traffic/test-traffic.ts';
import { openConsole } from '../simulation/console.ts';
import { firstAddress } from '../simulation/world/addresses.ts';
import { Route } from '../simulation/world/connection.ts';
import { MemoryFiles } from '../simulation/world/files.ts';
import { Host } from '../simulation/world/host.ts';
import { Ssh } from '../simulation/world/ssh.ts';

export type Site = Awaited<ReturnType<typeof openSite>>;

const noTap = () => ({ started: () => {}, ran: () => {}, answered: () => {} });

/** Called from a promise, `nextTick` waits until no other promise can go on. */
const settled = () => new Promise((resolve) => process.nextTick(resolve));

/** Stands in for the demo's SSH server, as far as its faults need one. */
const serverOf = (route: Route) =>
  ({
    dropConnections: () => route.cut(0),
    frozen: () => route.mute.isShut,
    freeze: (isFrozen: boolean) => isFrozen && route.mute.shut(MUTE_LASTS),
  }) as unknown as SshServer;

/** How long SSH to a host stays silent, in ms. */
export const MUTE_LASTS = 300_000;

/** A scenario of the demo and a console on it, in memory and in simulated time. Nothing reaches a disk, a shell or a socket. */
export const openSite = async (
  scenario: ScenarioName,
  peers = 5,
  hostnames: Readonly<Record<string, string>> = {},
) => {
  const stage = new Stage(seededRandom(8), Date.UTC(2026, 0, 1), '');
  const { world } = stage;
  const machines = Array.from({ length: peers + (scenario === 'fresh-hosts' ? 0 : 1) }, (_, at) => {
    const machine = new Machine(
      world,
      world.addHost(`h${at + 1}`, firstAddress(at + 1)),
      new MemoryFiles(''),
      '2.8.1',
    );
    Object.assign(machine.host, { name: hostnames[machine.host.id] ?? machine.host.name });
    machine.writeIds();
    machine.files.write('bin/weave', standInScript('weave', '2.8.1'), 0o755);
    (at < peers ? stage.peers : stage.spares).push(machine);
    return machine;
  });
  // The config has the addresses from before a move.
  const configured = machines.map(({ host }) => host.address);
  await setUpScenario(scenario, stage);
  const routes = machines.map((machine) => new Route(new Host(machine)));
  const {
    process: clock,
    session,
    service,
    kill,
  } = openConsole({
    who: 'anna',
    world,
    random: seededRandom(2),
    routes,
    configured,
    tapOf: () => noTap,
    onEntry: () => {},
  });
  const shells = new Map(routes.map((route) => [route.host.address, new Ssh(route, clock, noTap)]));
  const ssh = (address: string) =>
    shells.get(address) ?? new Ssh(Route.cutForGood(routes[0] as Route), clock, noTap);

  /** Lets simulated time pass until `work` is done. */
  const complete = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    done.catch(() => {});
    const limit = world.now + 3_600_000;
    for (await settled(); !isDone; await settled()) {
      if (world.now > limit) throw new Error('An hour has passed, and it is not done.');
      world.advance(world.timeline.nextAt() ?? limit + 1);
    }
    return done;
  };
  const pass = (time: number) => complete(clock.sleep(time));
  await complete(service.prepare(null));

  return {
    stage,
    configured,
    clock,
    session,
    service,
    complete,
    pass,
    close: kill,
    /** The names of the advice that was followed here. */
    followed: [] as string[],
    faults: createFaultMenu(
      stage,
      new Map(routes.map((route) => [route.host.machine, serverOf(route)])),
      () => {},
    ),
    testTraffic: () => complete(createTrafficTester(session, { read: ssh, change: ssh, clock })()),
    /** Returns the findings after all hosts were read again. */
    findings: async () => {
      session.pollNow();
      await complete(session.readAgain(session.snapshot().inventory.hosts.map(({ address }) => address)));
      return collectFindings(session.snapshot().view);
    },
  };
};
