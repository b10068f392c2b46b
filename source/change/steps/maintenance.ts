import { hostRef, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { isDockerIn } from '../../host/docker-outage.ts';
import { startsAtBoot } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { dockerUpgradeWarning } from '../../host/startup/docker-update.ts';
import { type Check, type CheckContext, passesIf } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { inconclusive } from '../checks/result.ts';
import { captureBootId, hasRebooted, isRebooted, stoppedBeforeReboot } from '../checks/service/service.ts';
import { savedDockerUpdateNotice } from '../checks/service/start.ts';
import { changeState, hostState, type SavedState } from '../saved-state.ts';
import { step, waitUpTo } from './builders.ts';
import { isAlreadyDone, type Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// The work that a person does on a host between the stop and the start of its weave.

type Work = { readonly stepId: string; readonly id: HostAddress; readonly mustReboot: boolean };

/** How long systemd gets to start weave after a reboot. SSH answers well before that. */
const BOOT_TIME: Millis = 90_000;

/** Whether a rebooted host has our lock again, and its weave is back or won't come by itself. */
function hasFinishedBooting(context: CheckContext, id: HostAddress, start: Step): boolean {
  const { unit } = lookUpHost(context, id);
  if (unit === null || context.unlocked?.has(id)) return false;
  return !startsAtBoot(unit.enabled) || unit.active === 'failed' || isAlreadyDone(start, context);
}

/** Extends the check of a reboot until Docker no longer starts. Weave's time to start begins only then. */
const withDockerBooted = (reboot: Check, id: HostAddress): Check => ({
  ...reboot,
  run: (context) =>
    isRebooted(context, id) && isDockerIn(lookUpHost(context, id).facts, 'starting')
      ? inconclusive(msg`${hostRef(id)} has rebooted, and Docker is starting there.`)
      : reboot.run(context),
});

export function workStep({ stepId, id, mustReboot }: Work, start: Step, saved: SavedState): Step {
  const caution =
    savedDockerUpdateNotice(saved, id) ?? dockerUpgradeWarning(changeState.read(saved).nextVersions ?? []);
  // A reviewed plan holds only while this text is the same.
  const alternatives = mustReboot ? '' : ', or do other work there. To restart only weave, skip this step';
  const instruction = msg`Reboot ${hostRef(id)} now${alternatives}.`;
  return step({
    id: stepId,
    title: msg`${mustReboot ? 'Reboot' : 'Patch or reboot'} ${hostRef(id)}`,
    label: 'the reboot has begun',
    why: 'Weave is stopped there. The other peers keep running.',
    on: id,
    optional: 'no reboot is needed',
    autoSkipReason: (saved) => {
      if (!hostState.read(saved, id).wasStopped) return null;
      return msg`weave was stopped on ${hostRef(id)}: it is only started`;
    },
    preconditions: [stoppedBeforeReboot(id)],
    action: {
      kind: 'human',
      instruction: caution === null ? instruction : msg`${instruction} ${caution}`,
      when: 'the reboot has begun: wait for it',
      maintenance: { mustReboot, caution },
    },
    postconditions: [withDockerBooted(hasRebooted(id, { needsNewKernel: mustReboot }), id)],
    wait: waitUpTo(Number.POSITIVE_INFINITY, {
      stableFor: BOOT_TIME,
      whenFinal: { isFinal: (context) => hasFinishedBooting(context, id, start), stableFor: 0 },
    }),
    undo: nothingToUndo(),
  });
}

/**
 * Returns the options by which a reboot proves a stop. It doesn't count as the work, which nobody has invited yet: the
 * stop ends by saving the boot id anew.
 */
export const rebootAsProof = (id: HostAddress) => ({
  saveBefore: (context: CheckContext) => captureBootId(context, id),
  excuse: (check: Check) => passesIf((context) => isRebooted(context, id), check, hasRebooted(id).title),
});
