import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { check, warn } from '../checks/check.ts';
import type { Checklist } from '../procedure.ts';
import type { SavedState } from '../saved-state.ts';

/** Adds the warning that a change of all peers leaves the observers out. */
export function warningOfObservers(
  stepsOf: Checklist['steps'],
  observers: readonly HostAddress[],
): Checklist['steps'] {
  if (observers.length === 0) return stepsOf;
  const warning = check('observers', 'The change reaches every peer', () =>
    warn(
      msg`This change leaves out the observers: ${listHosts(observers)}. A new password or port cuts them off until you give it to them, too.`,
    ),
  );
  return memoize((saved: SavedState) =>
    stepsOf(saved).map((step, at) =>
      at === 0 ? { ...step, preconditions: [...step.preconditions, warning] } : step,
    ),
  );
}
