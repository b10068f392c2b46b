import { useEffect } from 'react';
import { openWarningsKey } from '../../change/describe/warnings.ts';
import { changeStateKey } from '../drawing.ts';
import type { Ui } from '../keys/key-binding.ts';
import { closePlanForLock, isLockedOut, reopenClosedPlan } from '../keys/lock.ts';
import type { ScreenContext } from '../screen-context.ts';
import { isChangeOpen } from '../screen-context.ts';
import { goBack, type Screen, toTop } from '../ui-state.ts';

// `at` is the screen that is open.

/**
 * Keeps the screen in step with the change. It closes a plan when somebody else has the lock and opens it again
 * when the lock is free, scrolls to the top at each new step, phase, warning or width, and closes the quit dialog
 * once the change has ended.
 */
export function useFollowChange(ui: Ui, at: Screen, change: ScreenContext['change']): void {
  const { maintenance, update } = ui;
  const { planned, lock } = maintenance.state;
  const mustClosePlan =
    planned !== null && at.screen === 'change' && lock.busy === null && isLockedOut(lock.view);
  // biome-ignore lint/correctness/useExhaustiveDependencies: it runs only when the condition becomes true.
  useEffect(() => {
    if (mustClosePlan) closePlanForLock(ui, planned);
  }, [mustClosePlan]);
  const closedPlan = at.screen === 'lock' ? at.closedPlan : undefined;
  const mustReopenPlan = closedPlan !== undefined && lock.busy === null && lock.view?.kind === 'free';
  // biome-ignore lint/correctness/useExhaustiveDependencies: it runs only when the condition becomes true.
  useEffect(() => {
    if (mustReopenPlan) reopenClosedPlan(ui, closedPlan);
  }, [mustReopenPlan]);
  const scrollResetKey = `${changeStateKey(change)} ${change && openWarningsKey(change.run)} ${ui.context().columns}`;
  // biome-ignore lint/correctness/useExhaustiveDependencies: another question begins at its top.
  useEffect(() => {
    const { at: currentScreen } = ui.state();
    if (currentScreen.screen === 'change' && currentScreen.scroll) update(toTop);
  }, [scrollResetKey]);

  const isQuitDialogObsolete = at.screen === 'dialog' && at.dialog.leaves === true && !isChangeOpen(change);
  // biome-ignore lint/correctness/useExhaustiveDependencies: it runs only when the condition becomes true.
  useEffect(() => {
    if (isQuitDialogObsolete) update(goBack);
  }, [isQuitDialogObsolete]);
}
