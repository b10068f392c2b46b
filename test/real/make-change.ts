import { ok } from 'node:assert';
import { expect } from 'vitest';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll } from '../../scripts/lab/processes.ts';
import { waitForCluster } from '../../scripts/lab/weave.ts';
import type { PlanContent } from '../../source/change/review/plan-schema.ts';
import { judgeChange } from '../support/side-effects/judge.ts';
import { followAdvice } from './advice.ts';
import { runChange } from './confirm-steps.ts';
import { addressIn, recordSite, siteWords } from './record-hosts.ts';
import type { Site } from './site.ts';
import {
  expectApplicationsRun,
  expectCompletePeers,
  expectContainersTalk,
  fingerprint,
  weaveStartedAt,
} from './statements.ts';

/** What a change is meant to do to the hosts. */
type Effects = {
  readonly adds?: Host;
  readonly removes?: Host;
  readonly restarts?: readonly Host[];
  readonly reboots?: Host;
};

/** Plans a change, and follows the advice of blocked plans. Returns the arguments and the text of the plan that passes. */
export const planUntilItPasses = async (site: Site, request: readonly string[]) => {
  let args = request;
  const followed = new Set<string>();
  for (;;) {
    const before = await fingerprint(site);
    const { code, stdout } = await site.operator.ask('plan', ...args);
    expect(await fingerprint(site), 'the hosts after a plan').toEqual(before);
    if (code === 0) return { args, plan: stdout };
    ok(code === 3, `The plan ended with ${code}.`);
    ok(!followed.has(stdout) && followed.size < 4, "Following the plan's advice did not unblock it.");
    followed.add(stdout);
    args = await followAdvice(site, args);
  }
};

/** The endpoints that weave itself loses in this change. Only these may be missing afterwards, and the plan must name them. */
const unavoidableLosses = ({ workload, layout }: Site, { removes, restarts = [], reboots }: Effects) => {
  const on = (host?: Host) => (host ? workload.on(host) : []);
  const reset = layout.resetsAtStart ? [reboots, ...restarts].flatMap(on) : [];
  return [...on(removes), ...reset.filter(({ by }) => by !== 'unit')];
};

/** Reboots a host, and brings back by hand the containers that weave doesn't, which the plan must have named. */
const reboot = async (site: Site, host: Host, plan: string): Promise<void> => {
  await site.reboot([host]);
  await waitForCluster(site.runningPeers);
  for (const endpoint of site.workload.on(host).filter(({ by }) => by !== 'expose' && by !== 'unit')) {
    const { by, name } = endpoint;
    ok(by === 'proxy' || plan.includes(name), `The plan doesn't say that ${name} won't come back.`);
    if (by === 'attach') await host.run(`weave attach ${name}`);
    if (by === 'plugin') await host.run(`docker start ${name}`);
    await site.workload.readAddress(endpoint);
  }
};

/** Runs a change, which must do nothing but what its plan says. Returns the records of the hosts. */
export const runJudgedChange = async (
  site: Site,
  args: readonly string[],
  { removes, reboots }: Effects,
  manual?: () => Promise<void>,
) => {
  const plan = await site.operator.json<PlanContent>('plan', ...args);
  const [before, words] = [await recordSite(site, plan), await siteWords(site)];
  await runChange(site.operator, args, manual);
  const after = { ...(await recordSite(site, plan)) };
  // A reboot is the work of a person, and no plan can say what that changes.
  if (reboots) delete after[addressIn(site, plan, reboots)];
  const observed = {
    ...words,
    plan,
    before,
    after,
    leaving: removes ? [addressIn(site, plan, removes)] : [],
  };
  expect(judgeChange(observed), 'what else the change has done').toEqual([]);
  return observed;
};

/** Makes one change as a person does, and holds its result against the hosts and their containers. */
export const makeChange = async (site: Site, request: readonly string[], effects: Effects): Promise<void> => {
  const { adds, removes, reboots, restarts = [] } = effects;
  const { args, plan } = await planUntilItPasses(site, request);
  const lost = unavoidableLosses(site, effects);
  for (const { name } of lost) ok(plan.includes(name), `The plan doesn't name the loss of ${name}.`);
  // They are moved away first, as the plan advises. Those of a removed peer stay, to be in the way of its reset.
  await site.workload.discard(lost.filter(({ host }) => host !== removes));

  const staying = site.runningPeers.filter((host) => host !== removes);
  const startedBefore = await onAll(staying, weaveStartedAt);
  await runJudgedChange(site, args, effects, reboots && (() => reboot(site, reboots, plan)));
  for (const [at, host] of staying.entries()) {
    const wasRestarted = (await weaveStartedAt(host)) !== startedBefore[at];
    expect(wasRestarted, `whether weave on ${host.name} was restarted`).toBe(
      host === reboots || restarts.includes(host),
    );
  }

  site.peers = site.hosts.filter((host) => host === adds || (site.peers.includes(host) && host !== removes));
  if (removes) await site.workload.discard(site.workload.on(removes));
  await expectApplicationsRun(site);
  await expectCompletePeers(site);
  await waitForCluster(site.runningPeers);
  const empty = site.runningPeers.filter((host) => site.workload.on(host).length === 0);
  await onAll(empty, (host) => site.workload.start(host, `app${host.number}`));
  if (adds && site.workload.applications.length > 0)
    await site.workload.start(adds, `shop${adds.number}`, { by: 'unit' });
  await expectContainersTalk(site);
};
