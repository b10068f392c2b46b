import { useEffect } from 'react';
import { stateOf } from '../drawing.ts';
import type { Ui } from '../keys/key-binding.ts';
import { giveWay, locksOut } from '../keys/lock.ts';
import type { ScreenContext } from '../screen-context.ts';
import { back, type Screen, toTop } from '../ui-state.ts';

/**
 * Keeps the screen in step with the change. It closes a plan when somebody else has the lock, scrolls to the top at each
 * new step or phase, and closes the quit dialog once the change has ended.
 */
export function useFollowChange(ui: Ui, at: Screen, change: ScreenContext['change']): void {
  const { maintenance, update } = ui;
  const { planned, lock } = maintenance.state;
  const mustClosePlan =
    planned !== null && at.screen === 'change' && lock.busy === null && locksOut(lock.view);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (mustClosePlan) giveWay(ui);
  }, [mustClosePlan]);
  const question = stateOf(change);
  // biome-ignore lint/correctness/useExhaustiveDependencies: another question begins at its top.
  useEffect(() => {
    const { at: now } = ui.state();
    if (now.screen === 'change' && now.scroll) update(toTop);
  }, [question]);

  const isQuitDialogObsolete =
    at.screen === 'dialog' && at.dialog.leaves === true && change?.run.ended !== null;
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (isQuitDialogObsolete) update(back);
  }, [isQuitDialogObsolete]);
}
