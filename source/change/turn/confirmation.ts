import type { HostAddress } from '../../host/inventory.ts';
import { restoredHosts } from '../applications/steps.ts';
import { restoresUnits } from '../applications/stopped-units.ts';
import type { CheckContext } from '../checks/check.ts';
import { hostsWithAfterStart } from '../hooks/after-start.ts';
import { isConfirmedHook, wasReturnConfirmed } from '../hooks/owing.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import type { Step } from '../steps/step.ts';
import {
  type ChangeScope,
  isMaintenance,
  isUnattended,
  startOf,
  type Turn,
  turnHosts,
} from '../steps/turn.ts';

// Which parts of a turn need no question of their own.

/**
 * Returns the group of the start, its restore and after-start. A start without one gets one if its host must complete
 * it without a console. Any other stays separate, because a reboot may make it unnecessary.
 */
export function groupOfStart(turn: Turn, change: ChangeScope): Step['group'] {
  const start = startOf(turn);
  if (start === undefined || start.group) return start?.group;
  const restoresAlone = restoredHosts(turn, change).some(
    ({ address }) => start === turn.stop || restoresUnits(change.saved, address),
  );
  if (!restoresAlone && hostsWithAfterStart(turn, change).length === 0) return undefined;
  return { id: start.id, title: () => start.title, label: () => start.label ?? start.title };
}

/**
 * Lets the stop of a maintenance confirm a step that puts the host back into service, since a reboot skips the question
 * of the start. Whoever has skipped one of the steps `before` it is asked.
 */
export function coveredByStop(
  stage: 'restore' | 'containers' | 'after-start',
  turn: Turn,
  before: readonly (Step | undefined)[],
): Safeguard | undefined {
  const isAnnounced = (context: CheckContext, id: HostAddress): boolean => {
    if (stage === 'after-start') return wasReturnConfirmed(context, id) && isConfirmedHook(context, id);
    // Only a person can have stopped a container on purpose.
    return isUnattended(turn) || (stage === 'restore' && wasReturnConfirmed(context, id));
  };
  const confirmedEarlier = (context: CheckContext) =>
    turnHosts(turn).every((id) => isAnnounced(context, id)) &&
    !before.some((earlier) => earlier && context.skipped?.includes(earlier.id));
  return isMaintenance(turn) ? { confirmedEarlier } : undefined;
}
