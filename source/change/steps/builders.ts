import { hostRef, type Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Check, HostRead } from '../checks/check.ts';
import { FINAL_CHECK_ID, PRE_CHECK_ID, type Step, type StepFields, type WaitPolicy } from './step.ts';
import { nothingToUndo } from './undo.ts';

// Builds steps, with the defaults that most of them share.

/** Returns a wait of at most `timeout` ms. By default it ends as soon as the postconditions pass. */
export const waitUpTo = (timeout: Millis, more?: Partial<WaitPolicy>): WaitPolicy => ({
  timeout,
  stableFor: 0,
  ...more,
});

/** Builds a step. By default it has no checks, is confirmed by a key, and waits up to 20 seconds for its result. */
export const step = (given: StepFields<'id' | 'title' | 'why' | 'on' | 'action' | 'undo'>): Step => ({
  preconditions: [],
  postconditions: [],
  wait: waitUpTo(20_000),
  ...given,
});

/** Returns the step with `more` added to what it saves. */
export const alsoSaving = (step: Step, more: NonNullable<Step['saveState']>): Step => ({
  ...step,
  saveState: (context) => ({ ...step.saveState?.(context), ...more(context) }),
});

/** Returns the step with more preconditions. */
export const alsoChecking = (step: Step, more: readonly Check[]): Step => ({
  ...step,
  preconditions: [...step.preconditions, ...more],
});

/** Returns the step with more to read for it. */
export const alsoReading = (step: Step, more: readonly HostRead[]): Step => ({
  ...step,
  reads: [...(step.reads ?? []), ...more],
});

/** Returns the steps, marked as one batch of this name. A batch runs on one peer first, then on all others at once. */
export const asBatch = (batch: string, steps: readonly Step[]): readonly Step[] =>
  steps.map((edit) =>
    edit.action.kind === 'command' ? { ...edit, action: { ...edit.action, batch } } : edit,
  );

/** Builds a step that only runs checks and changes no host. */
export const checkStep = (given: StepFields<'id' | 'title' | 'why' | 'preconditions'>): Step =>
  step({ on: null, action: { kind: 'check-only' }, undo: nothingToUndo(), ...given });

/**
 * Returns the id, title, group and host of one peer's step in the group `name`, which does the same work on
 * several peers. `title` gets the peer, or a count such as `3 peers`. So does `label`, if it is a function.
 */
export const perPeerFields = (
  name: string,
  on: HostAddress,
  title: (who: Message) => Message,
  label: Message | typeof title,
) => {
  const labelFor = typeof label === 'function' ? label : () => label;
  const group: Step['group'] = {
    id: name,
    title: (hosts) => title(`${hosts} peers`),
    label: (hosts) => labelFor(`${hosts} peers`),
  };
  return { id: `${name}:${on}`, title: title(hostRef(on)), label: labelFor(hostRef(on)), group, on };
};

/** Builds the first step of a change, which checks that the change is safe before anything is changed. */
export const preCheck = (given: StepFields<'why' | 'preconditions'>): Step =>
  checkStep({ id: PRE_CHECK_ID, title: 'Pre-check', ...given });

/** Builds the last step of a change, which checks the overall result. */
export const finalCheck = (given: StepFields<'preconditions'>): Step =>
  checkStep({ id: FINAL_CHECK_ID, title: 'Final check', why: 'Nothing is changed.', ...given });
