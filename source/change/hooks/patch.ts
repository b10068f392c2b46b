import { formatDuration } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { knownValue } from '../../host/facts/known.ts';
import { type PatchRun, REBOOT_REQUIRED } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { EXIT_PATCH_NOT_BEGUN, PATCH_TIME, patchCommand, rebootCommand } from '../../remote/hooks.ts';
import { unitStop } from '../../remote/unit.ts';
import { type Check, type CheckContext, checkOn, passesIf } from '../checks/check.ts';
import { areRead } from '../checks/evidence.ts';
import { checkHostFacts, lookUpHost } from '../checks/host-lookup.ts';
import { block, inconclusive, withCommands } from '../checks/result.ts';
import { captureBootId, isRebooted, lockHeldOn } from '../checks/service/service.ts';
import { scriptWorks, willStillStart } from '../checks/service/start.ts';
import { hostState } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { step, waitUpTo } from '../steps/builders.ts';
import { noteWork, workOn } from '../steps/host-work.ts';
import { maintenanceOf, requireHost, type Step, WORK_STEP_ID } from '../steps/step.ts';
import type { ChangeScope, Turn } from '../steps/turn.ts';
import { nothingToUndo, undoByHand } from '../steps/undo.ts';
import { whyUnfit } from './checks.ts';
import { describeFailure } from './failure.ts';
import { findHook, hooksOn, occasionOf, plannedHosts } from './state.ts';

// The hook `patch` and the reboot that it may need. They take the place of a person's work in a maintenance.

const TIME_LIMIT = formatDuration(PATCH_TIME);

/** How long a host may take to stop answering once it was told to reboot. */
const SHUTDOWN_TIME: Millis = 180_000;

/** Returns the last run of the hook in this change; null if it has not begun, or that is not known. */
function lastRun(context: CheckContext, id: HostAddress, change: string): PatchRun | null {
  const run = hooksOn(context, id)?.patch;
  return run?.change === change ? run : null;
}

const hasPassed = (context: CheckContext, id: HostAddress, change: string): boolean =>
  lastRun(context, id, change)?.result?.hasPassed === true;

/** Says why the hook will not pass any more; null while it runs, or if it has passed. */
function describeEnd(context: CheckContext, id: HostAddress, change: string): Message | null {
  const run = lastRun(context, id, change);
  if (run?.result?.hasPassed) return null;
  if (run?.result) return msg`${describeFailure(id, run.result)} Weave was not started again there.`;
  // The probe looks at the flock before the file, so a hook that ends in between is not taken for a lost one.
  if (!run || knownValue(lookUpHost(context, id).facts?.running) !== false) return null;
  return msg`The hook patch on ${hostRef(id)} has ended without a result, as after a power cut or a reboot of its own. The update may be half done.`;
}

const patchHasPassed = (id: HostAddress, change: string): Check =>
  checkOn([id], 'hook-patch', msg`The hook patch has passed on ${hostRef(id)}`, (context) =>
    checkHostFacts(context, id, ({ hooks }) => {
      if (!hooks.known)
        return inconclusive(msg`The hooks of ${hostRef(id)} can't be read: ${hooks.because}.`);
      if (hasPassed(context, id, change)) return null;
      const state = lastRun(context, id, change) ? 'still runs' : 'has not begun';
      return describeEnd(context, id, change) ?? msg`The hook patch ${state} on ${hostRef(id)}.`;
    }),
  );

function patchStep(turn: Turn, manual: Step, id: HostAddress, change: ChangeScope): Step {
  const host = requireHost(change.hosts, id);
  const weaveIsDown = checkOn([id], 'down', msg`Weave is stopped on ${hostRef(id)}`, (context) => {
    if (lookUpHost(context, id).report === null) return null;
    const text = msg`Weave runs on ${hostRef(id)} again, as after a reboot, and an update could cut its links at once. Stop it there:`;
    return withCommands(block(text), id, [unitStop(host).says ?? '']);
  });
  const command = (context: CheckContext) => {
    const digest = findHook(context, id, 'patch')?.digest ?? '-';
    const does = `The hook patch then runs, for at most ${TIME_LIMIT}.`;
    return { ...patchCommand(host, occasionOf(turn, change), digest), brief: { does } };
  };
  const failFastReason = (context: CheckContext, since: Millis) => {
    const end = areRead(context, [id], since) ? describeEnd(context, id, change.id) : null;
    return end && msg`${end} Nothing is rebooted, and no other host is touched.`;
  };
  return step({
    id: manual.id.replace(WORK_STEP_ID, 'patch'),
    title: msg`Run the hook patch on ${hostRef(id)}`,
    label: 'run patch',
    why: 'Weave is stopped there. The hook runs on if this console is lost.',
    on: id,
    stage: 'update',
    optional: 'do the work by hand',
    preconditions: [
      weaveIsDown,
      lockHeldOn(id),
      checkOn([id], 'hook-fit', 'The hook patch can run', (context) => whyUnfit(context, id, 'patch')),
    ],
    action: commandAction(command, {
      unchanged: [EXIT_PATCH_NOT_BEGUN],
      proviso: maintenanceOf(manual)?.caution ?? undefined,
      // Only a reboot after the update makes up for the one that it needs.
      saveBefore: (context) => captureBootId(context, id),
    }),
    postconditions: [patchHasPassed(id, change.id)],
    wait: waitUpTo(PATCH_TIME + 120_000, {
      failFastReason,
      hasBegun: (context) => lastRun(context, id, change.id) !== null,
      progress: (context) => ({
        waitsFor: [],
        help: null,
        stillRuns:
          lastRun(context, id, change.id)?.result === null
            ? "The hook patch keeps running. Don't start weave or reboot the host until it has ended."
            : null,
      }),
    }),
    undo: undoByHand(msg`Take the update back with the package manager of ${hostRef(id)}.`),
    saveState: (context) => {
      const run = lastRun(context, id, change.id);
      if (!run?.result?.hasPassed) return noteWork(context, id, { work: run ? 'failed' : 'none' });
      return noteWork(context, id, { work: 'hook', reboot: run.needsReboot ? 'due' : 'no' });
    },
  });
}

/** Turns the step in which a person would reboot the host into one that does so if the host asks for it. */
function rebootStep(manual: Step, id: HostAddress): Step {
  const isNeedless = (context: CheckContext) => workOn(context.saved, id)?.reboot === 'no';
  const does = `If ${REBOOT_REQUIRED} exists after the hook, the host is rebooted.`;
  const failFastReason = (context: CheckContext, since: Millis) => {
    const reading = context.readings.get(id);
    const isStillUp = reading?.kind === 'facts' && reading.at > since + SHUTDOWN_TIME;
    if (!isStillUp || isRebooted(context, id)) return null;
    return msg`${hostRef(id)} has not rebooted within ${formatDuration(SHUTDOWN_TIME)}. To see why, run systemctl reboot there.`;
  };
  const command = (context: CheckContext) => {
    const isDue = workOn(context.saved, id) !== undefined;
    // A line of a plan may be pasted, so it has the condition, too.
    const says = `[ ! -e ${REBOOT_REQUIRED} ] || systemctl reboot`;
    return { ...rebootCommand(), ...(!isDue && { says, brief: { does } }) };
  };
  return {
    ...manual,
    title: msg`Reboot ${hostRef(id)}`,
    label: msg`reboot ${hostRef(id)}`,
    why: `The hook patch has passed, and ${REBOOT_REQUIRED} exists.`,
    stage: 'reboot',
    hasOwnTitle: true,
    optional: 'the host keeps its old kernel',
    // The update may have replaced Docker, and a host that is rebooted can no longer be asked.
    preconditions: [...willStillStart(id), scriptWorks([id]), lockHeldOn(id)],
    action: commandAction(command),
    postconditions: manual.postconditions.map((check) => passesIf(isNeedless, check)),
    wait: { ...manual.wait, failFastReason },
    undo: nothingToUndo(),
  };
}

/** Returns a maintenance with the hook `patch` in place of the person's work, if its host is to run that hook. */
export function withPatchHook(turn: Turn, change: ChangeScope): Turn {
  const { stop, work: [manual] = [], start } = turn;
  const { host: id, mustReboot } = maintenanceOf(manual) ?? {};
  if (!stop || !manual || !start || id === undefined || mustReboot) return turn;
  const { saved } = change;
  if (!plannedHosts(saved, 'patch').includes(id) || hostState.read(saved, id).wasStopped) return turn;

  const isTurn = change.turns.length > 1 || undefined;
  const title = msg`Patch ${hostRef(id)}`;
  const group = { id: `turn:${id}`, title: () => title, label: () => msg`patch ${hostRef(id)}`, isTurn };
  const inGroup = (one: Step): Step => ({ ...one, group });
  const why = 'Containers that ran before are started again afterwards.';
  const patched = { ...turn, stop: inGroup({ ...stop, why }) };
  const patch = inGroup(patchStep(turn, manual, id, change));
  // Whoever skips the hook does the work by hand.
  const isByHand = (workOn(saved, id)?.work ?? 'hook') !== 'hook';
  if (isByHand) return { ...patched, work: [patch, manual] };
  return {
    ...patched,
    work: [patch, inGroup(rebootStep(manual, id))],
    // The start ends the turn, and is no change to take back.
    start: inGroup({ ...start, hasOwnTitle: true, undo: nothingToUndo() }),
  };
}
