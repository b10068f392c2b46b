import { cleanLines } from '../../base/text/clean.ts';
import { errorMessage } from '../../base/text/formatting.ts';
import { consoleCommand } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { openPlan } from '../../change/engine/open-run.ts';
import type { Run } from '../../change/engine/run.ts';
import { type RunUpdate, runsOwnCommand } from '../../change/engine/run-update.ts';
import { handoverFromLock } from '../../change/history/handover.ts';
import type { Procedure } from '../../change/procedure.ts';
import { findProcedure, runningChange } from '../../change/procedures/index.ts';
import { changeState } from '../../change/saved-state.ts';
import { savedEntry } from '../../change/steps/peer-lists.ts';
import { commandOf } from '../../change/steps/step.ts';
import { addedHosts } from '../../cluster/cluster-view.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { hostPart, isLoginAddress } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { OpenedEntry } from '../../journal/entry.ts';
import { excludedPeers, type LockRecord } from '../../lock/record.ts';
import type { Journal } from '../../ports.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import { createHostReader, createPlanReader } from '../read-host.ts';
import { createTrafficTester } from '../traffic/test-traffic.ts';
import { runEffects } from './effect-runner.ts';
import { maintenanceOfRecord } from './lock-view.ts';
import { type ActiveChange, type ChangeServiceParts, type ChangeState, refuse } from './model.ts';

/** Starts a plan, which keeps running the checks of a change. It has no lock and no way to change anything. */
export const startPlan = (
  { session, clock, read }: ChangeServiceParts,
  procedure: Procedure,
  createReader = createPlanReader,
): ActiveChange => {
  const endPolling = session.pollForChange(procedure.hosts.map(({ address }) => address));
  return runEffects(openPlan(procedure, clock.now()), {
    session,
    clock,
    reason: '',
    readHost: createReader(procedure, read, clock),
    changing: null,
    onEnded: endPolling,
  });
};

/** How long after a start or stop of weave its links are likely to change at any moment. */
const linkingTime: Millis = 5_000;

/** Whether the current step shows live progress, or has just started or stopped weave and waits for the result. */
const needsFastPolling = ({ run, steps, now }: ChangeState): boolean => {
  const step = steps[run.at];
  const phase = run.phases[run.at];
  if (run.ended !== null || step === undefined || phase === undefined) return false;
  // An update takes minutes, and nobody watches it.
  if (step.wait.progress !== undefined && step.stage !== 'update')
    return ['running', 'verifying', 'uncertain'].includes(phase.phase);
  if (phase.phase !== 'verifying' || commandOf(step)?.weave === undefined) return false;
  // `heldSince` is the time since which the conditions that end the step have been true.
  const awaitsPostconditions = phase.heldSince === null;
  return awaitsPostconditions && now - phase.since < linkingTime;
};

/** Whether the current step's command is restarting weave. Containers have no weave network during that time. */
const isRestarting = ({ run, steps }: ChangeState): boolean =>
  run.ended === null && commandOf(steps[run.at])?.weave === 'restarts' && runsOwnCommand(run.phases[run.at]);

/**
 * Returns a function that turns a mode, such as fast polling, on or off. `begin` turns the mode on and returns the
 * function that turns it off. Asking for the state that the mode already has does nothing.
 */
const createSwitch = (begin: () => () => void) => {
  let end: (() => void) | null = null;
  return (isOn: boolean): void => {
    if (isOn) end ??= begin();
    else {
      end?.();
      end = null;
    }
  };
};

/**
 * Saves the hosts that a finished change has `added` or moved in the config. If the peers know a host by another address
 * than SSH does, `onAdded` gets that address too. After the creation of a cluster, every host with a second address is
 * reported, even if it is not in `added`. Returns the lines about what could not be saved, which fails no change.
 */
const updateConfig = (
  { onAdded, onMoved, onCreated, session }: ChangeServiceParts,
  { procedure, saved }: Run,
  added: readonly HostAddress[],
): readonly string[] => {
  // A set, since all hosts fail for the same cause.
  const problems = new Set<string>();
  const save = (update: () => void): void => {
    try {
      update();
    } catch (error) {
      for (const line of errorMessage(error).split('\n')) problems.add(line);
    }
  };
  const { peerList = [] } = changeState.read(saved);
  const isCreation = findProcedure(procedure.kind)?.members === 'new';
  const { hostOf } = session.snapshot().view.identities;
  for (const host of procedure.hosts) {
    const id = host.address;
    if (!isCreation && !added.includes(id)) continue;
    const peersEntry = isCreation ? peerList.find((peer) => hostOf(peer) === id) : savedEntry(saved, id);
    if (peersEntry && !isLoginAddress(host, peersEntry)) save(() => onAdded(id, hostPart(peersEntry)));
    else if (added.includes(id)) save(() => onAdded(id));
  }
  if (isCreation) save(() => onCreated?.());
  const { addressChange } = procedure;
  if (addressChange) save(() => onMoved?.(addressChange));
  if (problems.size === 0) return [];
  const text = ['The change is done, but your config was not updated.', ...problems].join('\n');
  return cleanLines(text, 500, 2_000);
};

/** Where a change comes from: the lock record of the one to resume, or a person's reason, which the lock may have cut. */
type Origin = { readonly resumedRecord?: LockRecord; readonly reason?: string };

/** Builds the log entry that says who starts or resumes which change, under the lock `record`. */
const buildOpenedEntry = (
  { session, clock, who, host, version }: ChangeServiceParts,
  { id, procedure, saved }: Run,
  record: LockRecord,
  { resumedRecord, reason = record.reason }: Origin,
): OpenedEntry => {
  const { view } = session.snapshot();
  const { kind, target, newHosts } = procedure;
  const missing = excludedPeers(record);
  return {
    kind: 'opened',
    at: new Date(clock.wall()).toISOString(),
    run: id,
    how: resumedRecord === undefined ? 'new' : 'resumed',
    cluster: view.cluster,
    ...(view.naming && { clusterOptions: view.naming }),
    procedure: kind,
    target,
    ...(newHosts && { newHosts: [...newHosts] }),
    members: view.peers.map((peer) => peer.id),
    who,
    host,
    version,
    reason,
    lock: record.id,
    plan: changeState.read(saved).reviewedPlan ?? undefined,
    epoch: record.epoch,
    ...(missing.length === 0 ? {} : { missing: [...missing] }),
    handover: resumedRecord && handoverFromLock(resumedRecord),
  };
};

/**
 * Opens the log and starts a change whose lock is already held. If the log can't be written, ends the lock session,
 * leaves the lock record on the peers, and returns a `Refusal`.
 */
export const startLockedChange = async (
  parts: ChangeServiceParts,
  lock: HeldLock,
  firstUpdate: RunUpdate,
  origin: Origin,
) => {
  const { session, clock } = parts;
  const { view } = session.snapshot();
  const { record } = lock.report();
  const [run] = firstUpdate;
  const { id, procedure } = run;
  const { kind, target, newHosts } = procedure;

  const opened = buildOpenedEntry(parts, run, record, origin);
  let journal: Journal | undefined;
  try {
    journal = parts.openJournal(id);
    journal.append(opened);
  } catch (error) {
    await lock.leave('keep');
    journal?.close();
    return refuse(`The log can't be written (${errorMessage(error)}). Fix that, or set XDG_STATE_HOME.`);
  }

  const running = runningChange(kind, target, newHosts);
  const changesMembership = running.effect === 'adds' || running.effect === 'removes';
  session.setChange(running);
  const endPolling = session.pollForChange(procedure.hosts.map(({ address }) => address));
  const setFastPolling = createSwitch(() => session.pollFast());
  const setReadingsPostponed = createSwitch(() => session.postponeReadings());
  const maintenance: ActiveChange = runEffects(firstUpdate, {
    session,
    clock,
    reason: record.reason,
    readHost: createHostReader(procedure, parts.read, clock),
    changing: {
      lock,
      hosts: procedure.hosts,
      shellOf: parts.change,
      read: parts.read,
      testTraffic: createTrafficTester(session, parts, parts.onTrafficTested),
      entries: [...journal.earlier, opened],
      resume: parts.resume ?? renderForView(view, consoleCommand('resume')),
      append: journal.append,
      onAnnounced: (written) => session.setMaintenance(maintenanceOfRecord(written)),
      onFinished: () => {
        const isTargetPeerNow = changesMembership ? running.effect === 'adds' : undefined;
        session.setChange({ ...running, isPeer: isTargetPeerNow });
        return updateConfig(parts, maintenance.snapshot().run, addedHosts(running));
      },
    },
    onEnded: () => {
      setFastPolling(false);
      setReadingsPostponed(false);
      endPolling();
      journal.close();
      session.setChange(null);
      session.setMaintenance(maintenance.snapshot().run.ended?.how === 'finished' ? 'ended' : 'abandoned');
    },
  });
  maintenance.subscribe(() => {
    setFastPolling(needsFastPolling(maintenance.snapshot()));
    setReadingsPostponed(isRestarting(maintenance.snapshot()));
    // As for a colleague, work is planned only while a majority confirms its lock.
    if (maintenance.snapshot().run.lock.kind === 'suspended') session.setMaintenance('unknown');
  });
  return { ok: true, maintenance } as const;
};
