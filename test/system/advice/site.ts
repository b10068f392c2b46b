import { findSource, parseTarget, planConnection } from '../../../source/cluster/connection/request.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { reportConnection } from '../../../source/findings/connection/report.ts';
import { collectFindings, type Finding } from '../../../source/findings/index.ts';
import type { ActiveChange } from '../../../source/session/change/model.ts';
import { testConnection } from '../../../source/session/traffic/test-connection.ts';
import { createTrafficTester } from '../../../source/session/traffic/test-traffic.ts';
import { openMemorySite } from '../../support/change/memory-site.ts';

export { MUTE_LASTS } from '../../simulation/world/fault-menu.ts';

export type Site = Awaited<ReturnType<typeof openSite>>;

/** The site in memory as one person has it before them: a console, its findings, and what they have done about those. */
export const openSite = async (
  scenario: ScenarioName,
  peers = 5,
  hostnames: Readonly<Record<string, string>> = {},
) => {
  const names = Object.fromEntries(Object.entries(hostnames).map(([id, hostname]) => [id, { hostname }]));
  const shared = await openMemorySite({ scenario, peers, names });
  const { complete } = shared;
  const routes = shared.newRoutes();
  const connect = () => {
    const { process, session, service, ports, kill } = shared.connect('anna', {
      routes,
      random: seededRandom(2),
    });
    return { clock: process, session, service, ports, close: kill };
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
    ...shared,
    ...shared.demo,
    ...connect(),
    /** The names of the advice that was followed here. */
    followed: [] as string[],
    /** The changes that were started here. */
    changes: [] as ActiveChange[],
    /** The connection that is tested whenever the findings are asked for. */
    connection: null as { readonly from: string; readonly to: string } | null,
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
      // A change that has just ended counts until the next view.
      const { maintenance, change } = session.snapshot().view;
      if (maintenance && !change) await shared.pass(5_000);
      return [...(await connectionFindings()), ...collectFindings(session.snapshot().view)];
    },
  };
  await complete(site.service.prepare(null));
  return site;
};
