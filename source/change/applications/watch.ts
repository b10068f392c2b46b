import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { isWeaveStopped, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { findHook, runsHooks } from '../hooks/state.ts';
import { changeState, defineState, flagField, listField, type SavedState, saveEach } from '../saved-state.ts';
import {
  alsoReading,
  alsoSaving,
  commandOf,
  FINAL_CHECK_ID,
  hostAddresses,
  resetHostsOf,
  type Step,
  startsWeave,
  stepHosts,
  stopsWeave,
  trafficOf,
} from '../steps/step.ts';
import { restartedHosts } from './additions/at-risk.ts';
import { isContainer, isInTurn, NEVER_STOPPED, savedBaseline } from './baseline.ts';
import { hasAnythingAtStake, planGuard, stopGuard } from './guard.ts';
import { isListOnHost } from './host-lists.ts';
import { listApplications } from './list.ts';
import { applicationChecks } from './plan.ts';
import type { StoppingChange } from './stopped-units.ts';
import { captureBaseline, noteWeaveIsBack, observeHost, openBaseline, settleBaseline } from './turns.ts';
import { applicationsAreBack, nothingIsGone, type Watch } from './wait.ts';
import { workloadOn } from './workload.ts';

// Makes every change that stops or resets weave watch the applications of all peers.

const siteState = defineState({
  /** Empty if the pre-check has found no application and no hook after-start, which spares the readings around each stop. */
  hosts: listField('application-hosts'),
  /** Set if it has found units or health checks, which take their time. */
  hasSlowOnes: flagField('applications-awaited'),
});

function surveySite(context: CheckContext, peers: readonly HostAddress[]): SavedState {
  const all = peers.flatMap((id) => listApplications(workloadOn(context, id)));
  const mayMatter = (id: HostAddress) =>
    hasAnythingAtStake(context, id) || findHook(context, id, 'after-start');
  if (all.length === 0 && !peers.some(mayMatter)) return siteState.write({ hosts: [] });
  return {
    ...(all.some((one) => !isContainer(one) || one.hasCheck) && siteState.write({ hasSlowOnes: true })),
    ...saveEach(peers, (id) => openBaseline(context, id)),
  };
}

type Site = Omit<Watch, 'hostsIn'> & { readonly saved: SavedState; readonly change: StoppingChange };

/** A host without applications holds nothing up, even if it doesn't answer. */
function hasList(context: CheckContext, id: HostAddress): boolean {
  const baseline = savedBaseline(context.saved, id);
  if (baseline === null) return isListOnHost(context.saved, id);
  return (
    baseline.isPartial || baseline.applications.length + listApplications(workloadOn(context, id)).length > 0
  );
}

/** The first stop may be the very cure for the applications of its `own` hosts, and may put no others at risk. */
const asksAbout = (context: CheckContext, own: readonly HostAddress[], id: HostAddress): boolean =>
  savedBaseline(context.saved, id)?.backAt !== NEVER_STOPPED ||
  (!own.includes(id) && own.some((one) => hasAnythingAtStake(context, one)));

function savingBefore(step: Step, save: (context: CheckContext) => SavedState): Step {
  const action = commandOf(step);
  if (action === undefined) return step;
  const saveBefore = (context: CheckContext) => ({ ...action.saveBefore?.(context), ...save(context) });
  return { ...step, action: { ...action, saveBefore } };
}

/** Makes a stop save the baselines. One that finds weave stopped sends nothing, and so saves them at its end. */
function capturing(stop: Step, { hosts, change }: Site): Step {
  const own = stepHosts(stop);
  const capture = (context: CheckContext, ids: readonly HostAddress[]) =>
    saveEach(ids, (id) => {
      const kind = stop.job ? 'job' : 'open';
      return captureBaseline(
        context,
        id,
        own.includes(id) ? kind : 'elsewhere',
        change,
        asksAbout(context, own, id),
      );
    });
  const saving = savingBefore(alsoReading(stop, readsOn(own, 'applications')), (context) =>
    capture(context, [...new Set([...own, ...hosts])]),
  );
  return alsoSaving(saving, (context) =>
    capture(
      context,
      own.filter((id) => isWeaveStopped(context, id) && !isInTurn(context.saved, id)),
    ),
  );
}

/** Holds a stop or a reset back while a replica may be missing. */
function guarding(stop: Step, site: Site): Step {
  const { hosts, saved } = site;
  if (hosts.length === 0) return stop;
  const own = stepHosts(stop);
  const guard = stopGuard(own, hosts);
  // A deletion leaves the list at this stop, so it is asked about even if only a later stop has anything at stake.
  const listed = (context: CheckContext) =>
    hosts.filter((id) => savedBaseline(context.saved, id)?.backAt !== null && hasList(context, id));
  const awaited = (context: CheckContext) => listed(context).filter((id) => asksAbout(context, own, id));
  // A restart of several at once is no turn, and may be the rollback for an application that has failed.
  const waits = startsWeave(stop)
    ? []
    : [
        applicationsAreBack(saved, { ...site, hostsIn: awaited }),
        nothingIsGone({ ...site, hostsIn: awaited }, listed),
      ];
  return {
    ...savingBefore(stop, guard.accept),
    preconditions: [...stop.preconditions, ...waits, guard.check],
    rechecksAfterAnswer: true,
    observe: (context, since) => ({
      ...stop.observe?.(context, since),
      ...saveEach(hosts, (id) => observeHost(context, id, since)),
    }),
  };
}

/** Makes a step after a start wait for the applications. No question at the final check could prevent anything. */
function awaiting(step: Step, site: Site): Step {
  const { hosts, saved } = site;
  if (hosts.length === 0) return step;
  const watch = { ...site, hostsIn: (context: CheckContext) => hosts.filter((id) => hasList(context, id)) };
  const started = trafficOf(step)?.only;
  const { hasSlowOnes, hosts: listedByEarlierRelease = [] } = siteState.read(saved);
  const takesTime = hasSlowOnes || listedByEarlierRelease.length > 0;
  return {
    ...alsoSaving(step, (context) => saveEach(hosts, (id) => settleBaseline(context, id))),
    ...(takesTime && started && { title: msg`Test traffic and applications of ${hostRef(started)}` }),
    // A pause that frees the lock would forget what is missing.
    ...(takesTime &&
      hosts.some((id) => isInTurn(saved, id)) && { abandon: { ...step.abandon, safe: undefined } }),
    preconditions: [
      ...step.preconditions,
      applicationsAreBack(saved, watch),
      ...(started ? [nothingIsGone(watch)] : []),
    ],
    observe: (context, since) =>
      saveEach(hosts, (id) => ({ ...observeHost(context, id, since), ...noteWeaveIsBack(context, id) })),
  };
}

/** Makes each stop save the baselines, and the test after each start wait for the hosts whose weave runs by then. */
function withTurns(steps: readonly Step[], site: Site): readonly Step[] {
  let stopped: readonly HostAddress[] = [];
  return steps.map((step) => {
    if (stopsWeave(step)) stopped = [...stopped, ...stepHosts(step)];
    if (startsWeave(step)) stopped = stopped.filter((id) => !stepHosts(step).includes(id));
    if (stopsWeave(step)) return capturing(step, site);
    if (trafficOf(step)?.only === undefined && step.id !== FINAL_CHECK_ID) return step;
    return awaiting(step, { ...site, hosts: site.hosts.filter((id) => !stopped.includes(id)) });
  });
}

/** Returns the steps that take a running weave away. Nothing may delay the reset of a stale peer. */
function guardedSteps(steps: readonly Step[]): readonly Step[] {
  const stopped = steps.filter(stopsWeave).flatMap(stepHosts);
  const resetsRunningWeave = (step: Step) => resetHostsOf([step]).some((id) => !stopped.includes(id));
  return steps.filter((step) => (stopsWeave(step) && !step.isUrgent) || resetsRunningWeave(step));
}

/** The steps must have their jobs and traffic tests already. */
export function withApplicationChecks(
  steps: readonly Step[],
  saved: SavedState,
  configs: readonly HostConfig[],
  change: StoppingChange,
): readonly Step[] {
  const [first, ...rest] = steps;
  if (first === undefined) return [];
  const peers = hostAddresses(configs);
  const [guarded, restarted] = [guardedSteps(steps), restartedHosts(steps)];
  const guard = guarded.length > 0 ? planGuard(guarded.map(stepHosts), peers) : undefined;
  const checks = [...(guard ? [guard.check] : []), ...applicationChecks(steps, configs, change)];
  const preCheck = { ...first, preconditions: [...first.preconditions, ...checks] };
  if (guarded.length + restarted.length === 0) return [preCheck, ...rest];

  const { absentPeers = [] } = changeState.read(saved);
  const isWatched = (id: HostAddress) =>
    isInTurn(saved, id) ||
    (!absentPeers.includes(id) &&
      (siteState.read(saved).hosts?.length !== 0 || runsHooks(saved) || savedBaseline(saved, id) !== null));
  const site = {
    hosts: withoutLeftOutHosts({ saved }, peers).filter(isWatched),
    resetHosts: resetHostsOf(steps),
    saved,
    change,
  };
  const withGuards = rest.map((step) => (guarded.includes(step) ? guarding(step, site) : step));
  const later = restarted.length > 0 ? withTurns(withGuards, site) : withGuards;
  return [
    alsoSaving(preCheck, (context) => ({ ...surveySite(context, peers), ...guard?.accept(context) })),
    ...later,
  ];
}
