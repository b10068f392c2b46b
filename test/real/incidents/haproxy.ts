import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Host } from '../../../scripts/lab/host.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { connectionsOf } from '../../../scripts/lab/weave.ts';
import { WORK_STEP_ID } from '../../../source/change/steps/step.ts';
import { confirmSteps, runChange } from '../confirm-steps.ts';
import { installExample } from '../examples.ts';
import { Balancer } from '../haproxy.ts';
import type { Incident } from '../incident.ts';
import type { Site } from '../site.ts';

const OUT_OF_SERVICE = /^(DRAIN|DOWN)/;

/** How long (s) the long request beside `password` lasts. */
const LONG_REQUEST = 60;

/** How long (s) a host is left without links. HAProxy would have had it in service several times over. */
const WITHOUT_LINKS = 30;

const installHooks = (site: Site) => installExample(site, 'HAProxy', ['before-stop', 'after-start']);

const behindBalancer = (play: (site: Site, balancer: Balancer) => Promise<void>): Incident => ({
  peers: 3,
  hasNewHost: true,
  user: 'ops',
  play: async (site) => play(site, await Balancer.start(site)),
});

const expectNoLoss = async (balancer: Balancer, what: string, work: () => Promise<unknown>) =>
  expect((await balancer.lossesDuring(what, work)).failed, `the requests that failed ${what}`).toBe(0);

/** Runs a change, while something else happens beside it. */
const runBeside = ({ operator }: Site, args: readonly string[], beside: () => Promise<void>) =>
  Promise.all([runChange(operator, args), beside()]);

const untilWorkOn = ({ operator }: Site, { name, address }: Host) =>
  waitUntil(
    `the change waits for the work on ${name}`,
    () => {
      const step = operator.journal().findLast((entry) => entry.kind === 'arrived')?.step;
      return step === WORK_STEP_ID || step === `${WORK_STEP_ID}:${address}`;
    },
    600,
  );

/** With the manual's hooks no request fails, and a host returns to HAProxy although its console is killed. */
export const haproxyHooks = behindBalancer(async (site, balancer) => {
  const { operator } = site;
  const restartAll = () => runChange(operator, ['restart', '--all']);
  expect((await balancer.lossesDuring('without hooks', restartAll)).failed).toBeGreaterThan(0);
  await installHooks(site);
  await expectNoLoss(balancer, 'with hooks', restartAll);
  await expectNoLoss(balancer, 'with a killed console', async () => {
    const screen = operator.open(['restart', '--all']);
    confirmSteps(screen, operator).catch(() => {});
    await balancer.untilState(site.host(2), OUT_OF_SERVICE).finally(() => screen.kill());
  });
  await runChange(operator, ['resume']);
});

export const haproxyPatchDay = behindBalancer(async (site, balancer) => {
  await installHooks(site);
  await expectNoLoss(balancer, 'on a patch day', () =>
    runBeside(site, ['restart', '--all', '--maintenance'], async () => {
      for (const host of site.peers) {
        await untilWorkOn(site, host);
        await site.reboot([host]);
      }
    }),
  );
});

/** A host is cut off from the other peers while its weave is stopped, and must stay drained until it has links again. */
export const haproxyNoLinks = behindBalancer(async (site, balancer) => {
  const host = site.host(2);
  const others = site.peers.filter((peer) => peer !== host);
  const routes = (verb: string) =>
    others.map(({ address }) => `ip route ${verb} blackhole ${address}`).join('; ');
  await installHooks(site);
  await expectNoLoss(balancer, 'while a host had no links', () =>
    runBeside(site, ['restart', host.name], async () => {
      await host.run(`docker wait weave; ${routes('add')}`, { seconds: 900 });
      await waitUntil(`weave runs on ${host.name}`, async () => (await connectionsOf(host)) !== null);
      await setTimeout(WITHOUT_LINKS * 1000);
      expect(await balancer.stateOf(host), 'the state of the host without links').toMatch(OUT_OF_SERVICE);
      await host.run(routes('del'));
    }),
  );
});

/** A long request holds a drain, during which HAProxy is reloaded. Another one is open when all hosts are drained at once. */
export const haproxyLongRequest = behindBalancer(async (site, balancer) => {
  const slow = site.host(2);
  await installHooks(site);
  const finishFirst = await balancer.openLongRequest(slow);
  await expectNoLoss(balancer, 'with a reload in the drain', () =>
    runBeside(site, ['restart', slow.name], async () => {
      await balancer.untilState(slow, OUT_OF_SERVICE);
      await balancer.reload();
      await balancer.untilState(slow, OUT_OF_SERVICE);
      expect(await finishFirst(), 'whether the long request was answered').toBe(true);
    }),
  );

  type Plan = { readonly outages: readonly { readonly drain?: { readonly atMost: number } }[] };
  const { outages } = await site.operator.json<Plan>('plan', 'password');
  const announced = outages[0]?.drain?.atMost ?? 0;
  const finishSecond = await balancer.openLongRequest(slow);
  const { outage } = await balancer.lossesDuring(`in password, which announced ${announced} s`, () =>
    runBeside(site, ['password'], async () => {
      await balancer.untilState(slow, OUT_OF_SERVICE);
      await setTimeout(LONG_REQUEST * 1000);
      await finishSecond();
    }),
  );
  expect(outage, 'the outage in seconds').toBeLessThanOrEqual(announced);
});
