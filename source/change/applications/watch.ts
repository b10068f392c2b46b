import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { isWeaveStopped, withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { awaitsStop, findHook, runsHooks } from '../hooks/state.ts';
import { changeState, defineState, flagField, listField, type SavedState, saveEach } from '../saved-state.ts';
import { alsoChecking, alsoReading, alsoSaving } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { FINAL_CHECK_ID, hostAddresses, provedHost, type Step } from '../steps/step.ts';
import {
  type ChangeScope,
  finishesAlone,
  isRestart,
  startOf,
  type Turn,
  takesPeerOut,
  turnHosts,
  wipedHosts,
} from '../steps/turn.ts';
import { isContainer, isInTurn, NEVER_STOPPED, savedBaseline } from './baseline.ts';
import { hasAnythingAtStake, planGuard, stopGuard } from './guard.ts';
import { isListOnHost } from './host-lists.ts';
import { listApplications } from './list.ts';
import { applicationChecks } from './plan.ts';
import type { StoppingChange } from './stopped-units.ts';
import { captureBaseline, noteWeaveIsBack, observeHost, openBaseline, settleBaseline } from './turns.ts';
import { applicationsAreBack, nothingIsGone, type Watch } from './wait.ts';
import { workloadOn } from './workload.ts';

// The parts of a turn that watch the applications of all peers.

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

export type Site = Omit<Watch, 'hostsIn'> & { readonly saved: SavedState; readonly change: StoppingChange };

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

const saveBaselines = (context: CheckContext, ids: readonly HostAddress[], turn: Turn, { change }: Site) => {
  const own = turnHosts(turn);
  const kind = finishesAlone(turn) ? 'job' : 'open';
  return saveEach(ids, (id) =>
    captureBaseline(context, id, own.includes(id) ? kind : 'elsewhere', change, asksAbout(context, own, id)),
  );
};

/** Saves the baselines of a restart's own hosts before their drain, which may stop applications. */
export const baselinesBeforeDrain = (turn: Turn, site: Site): Safeguard | undefined =>
  isRestart(turn)
    ? { saveBefore: (context) => saveBaselines(context, turnHosts(turn), turn, site) }
    : undefined;

/** Saves the baselines of all hosts at the stop of a restart. One that finds weave stopped sends nothing, and so saves at its end. */
export function baselinesAtStop(turn: Turn, site: Site): Safeguard | undefined {
  if (!isRestart(turn)) return undefined;
  const own = turnHosts(turn);
  const foundStopped = (context: CheckContext) =>
    own.filter((id) => isWeaveStopped(context, id) && !isInTurn(context.saved, id));
  return {
    reads: readsOn(own, 'applications'),
    saveBefore: (context) => saveBaselines(context, [...new Set([...own, ...site.hosts])], turn, site),
    saveState: (context) => saveBaselines(context, foundStopped(context), turn, site),
  };
}

/** Holds a stop or a reset back while a replica may be missing. */
export function replicaGuard(turn: Turn, site: Site): Safeguard | undefined {
  const { hosts, saved, change } = site;
  if (hosts.length === 0) return undefined;
  const own = turnHosts(turn);
  const guard = stopGuard(own, hosts, turn.isRepair);
  // A deletion leaves the list at this stop, so it is asked about even if only a later stop has anything at stake.
  const listed = (context: CheckContext) =>
    hosts.filter(
      (id) =>
        savedBaseline(context.saved, id)?.backAt !== null &&
        hasList(context, id) &&
        !awaitsStop(context, id, change.id),
    );
  const awaited = (context: CheckContext) => listed(context).filter((id) => asksAbout(context, own, id));
  const watch = { ...site, hostsIn: awaited };
  // A restart of several at once is no turn. A repair may be for an application that has failed, and so waits for
  // none. But its stop forgets what is gone, on which a later turn may count.
  const isTurn = startOf(turn) !== turn.stop || (turn.isRepair && own.length < hosts.length);
  const waits = [
    ...(isTurn && !turn.isRepair ? [applicationsAreBack(saved, watch)] : []),
    ...(isTurn ? [nothingIsGone(watch, listed)] : []),
  ];
  return {
    saveBefore: guard.accept,
    preconditions: [...waits, guard.check],
    observe: (context, since) => saveEach(hosts, (id) => observeHost(context, id, since)),
  };
}

/**
 * Makes a step after a start wait for the applications, except on the hosts `spared`. No question at the final check
 * could prevent anything.
 */
export function withWaitForApplications(step: Step, site: Site, spared: readonly HostAddress[] = []): Step {
  const { hosts, saved } = site;
  if (hosts.length === 0) return step;
  const listed = (context: CheckContext) => hosts.filter((id) => hasList(context, id));
  const watch = {
    ...site,
    hostsIn: (context: CheckContext) => listed(context).filter((id) => !spared.includes(id)),
  };
  const started = provedHost(step);
  const { hasSlowOnes: takesTime } = siteState.read(saved);
  // The end of a job tells whether its applications had time to return and fail unseen.
  const ranJob = hosts.filter((id) => savedBaseline(saved, id)?.stop === 'job');
  const reading = alsoReading(step, readsOn(ranJob, 'job'));
  return {
    ...alsoSaving(reading, (context) => saveEach(hosts, (id) => settleBaseline(context, id))),
    ...(takesTime && started && { title: msg`Test traffic and applications of ${hostRef(started)}` }),
    // A pause that frees the lock would forget what is missing.
    ...(takesTime &&
      hosts.some((id) => isInTurn(saved, id)) && { abandon: { ...step.abandon, safe: undefined } }),
    preconditions: [
      ...step.preconditions,
      applicationsAreBack(saved, watch),
      ...(step.id === FINAL_CHECK_ID ? [] : [nothingIsGone({ ...site, hostsIn: listed })]),
    ],
    observe: (context, since) =>
      saveEach(hosts, (id) => ({ ...observeHost(context, id, since), ...noteWeaveIsBack(context, id) })),
  };
}

/** Returns the peers whose applications the turns of a change watch. */
export function watchedSite(change: ChangeScope): Site {
  const { saved, hosts, turns } = change;
  const { absentPeers = [] } = changeState.read(saved);
  const hasAny = siteState.read(saved).hosts?.length !== 0 || runsHooks(saved);
  const isWatched = (id: HostAddress) =>
    isInTurn(saved, id) || (!absentPeers.includes(id) && (hasAny || savedBaseline(saved, id) !== null));
  return {
    hosts: withoutLeftOutHosts({ saved }, hostAddresses(hosts)).filter(isWatched),
    resetHosts: wipedHosts(turns),
    saved,
    change,
  };
}

/** Makes the pre-check guard all turns in advance, and save the first baselines. */
export function withApplicationSurvey(preCheck: Step, change: ChangeScope): Step {
  const peers = hostAddresses(change.hosts);
  const stops = change.turns.filter(takesPeerOut).map(turnHosts);
  const guard = stops.length > 0 ? planGuard(stops, peers) : undefined;
  const step = alsoChecking(preCheck, [...(guard ? [guard.check] : []), ...applicationChecks(change)]);
  if (!guard && !change.turns.some(isRestart)) return step;
  return alsoSaving(step, (context) => ({ ...surveySite(context, peers), ...guard?.accept(context) }));
}
