import type { HostAddress } from '../../host/inventory.ts';
import type { CheckContext } from '../checks/check.ts';
import type { SavedState } from '../saved-state.ts';
import type { Step } from '../steps/step.ts';
import type { ChangeScope } from '../steps/turn.ts';
import { afterStartStep } from './after-start.ts';
import { captureHooks, hooksOn } from './state.ts';

// Lets a change that starts no weave run the after-start that an earlier change had to leave owed.

/** Returns, as saved state, that after-start is to run on a host if it is owed there. */
export const captureDebt = (context: CheckContext, id: HostAddress): SavedState =>
  captureHooks(context, {
    ready: [],
    'before-stop': [],
    'after-start': hooksOn(context, id)?.debt ? [id] : [],
  });

/** Returns the step that runs it; none if nothing was owed. */
export function debtSteps(on: HostAddress, change: ChangeScope): readonly Step[] {
  const occasion = { kind: change.kind, id: change.id, turn: [on] };
  const hook = afterStartStep({ stepId: 'hook-after-boot', on, occasion }, change);
  return hook ? [{ ...hook, optional: 'the hook stays owed, and the host may stay out of service' }] : [];
}
