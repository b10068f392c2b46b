import { findSource, parseTarget, planConnection } from '../../../source/cluster/connection/request.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { setUpScenario } from '../../../source/demo/scenarios.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { reportConnection } from '../../../source/findings/connection/report.ts';
import { collectFindings, type Finding } from '../../../source/findings/index.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { testConnection } from '../../../source/session/traffic/test-connection.ts';
import { createTrafficTester } from '../../../source/session/traffic/test-traffic.ts';
import { openConsole } from '../../simulation/console.ts';
import { firstAddress } from '../../simulation/world/addresses.ts';
import { Route } from '../../simulation/world/connection.ts';
import { createMemoryFaults, createMemoryTestbed } from '../../simulation/world/memory-testbed.ts';
import { Ssh } from '../../simulation/world/ssh.ts';
import { DefectiveHost } from './defects.ts';

export { MUTE_LASTS } from '../../simulation/world/memory-testbed.ts';

export type Site = Awaited<ReturnType<typeof openSite>>;

const noTap = () => ({ started: () => {}, ran: () => {}, answered: () => {} });

/** Called from a promise, `nextTick` waits until no other promise can go on. */
const settled = () => new Promise((resolve) => process.nextTick(resolve));

/** A scenario of the demo and a console on it, in memory and in simulated time. Nothing reaches a disk, a shell or a socket. */
export const openSite = async (
  scenario: ScenarioName,
  peers = 5,
  hostnames: Readonly<Record<string, string>> = {},
) => {
  const spares = scenario === 'fresh-hosts' ? 0 : 1;
  const { testbed, machines, configured } = createMemoryTestbed({
    seed: 8,
    peers,
    spares,
    addressOf: firstAddress,
    hostnames,
  });
  const { world } = testbed;
  await setUpScenario(scenario, testbed);
  const routes = machines.map((machine) => new Route(new DefectiveHost(machine)));
  const connect = () => {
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
    return { clock, session, service, close: kill, ports: { read: ssh, change: ssh, clock } };
  };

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

  /** Returns the finding about the connection that is asked about. A missing path is the effect of another finding. */
  const connectionFindings = async (): Promise<readonly Finding[]> => {
    if (site.connection === null) return [];
    const { view } = site.session.snapshot();
    const request = planConnection(
      view,
      findSource(view, site.connection.from),
      parseTarget(site.connection.to),
    );
    const { answer, findings } = reportConnection(
      view,
      await complete(testConnection(view, request, site.ports)),
    );
    return findings
      .slice(0, 1)
      .map((one) => (['no-path', 'no-large'].includes(answer) ? { ...one, isEffect: true } : one));
  };

  const site = {
    ...connect(),
    testbed,
    configured,
    complete,
    pass: (time: number): Promise<void> => complete(site.clock.sleep(time)),
    /** The names of the advice that was followed here. */
    followed: [] as string[],
    /** The changes that were started here. */
    changes: [] as ActiveChange[],
    /** The connection that is tested whenever the findings are asked for. */
    connection: null as { readonly from: string; readonly to: string } | null,
    faults: createMemoryFaults(testbed, routes),
    /** Ends the console, and starts another with the hosts that are `configured` now. */
    reopen: (): void => {
      site.close();
      Object.assign(site, connect());
    },
    testTraffic: async (): Promise<void> =>
      void (await complete(createTrafficTester(site.session, site.ports)())),
    /** Returns the findings after all hosts were read again. */
    findings: async (): Promise<readonly Finding[]> => {
      const { session } = site;
      session.pollNow();
      await complete(session.readAgain(session.snapshot().inventory.hosts.map(({ address }) => address)));
      return [...(await connectionFindings()), ...collectFindings(session.snapshot().view)];
    },
  };
  await complete(site.service.prepare(null));
  return site;
};
