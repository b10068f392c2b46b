import { useEffect } from 'react';
import { stateOf } from '../drawing.ts';
import type { Ui } from '../keys/key-binding.ts';
import { giveWay, locksOut } from '../keys/lock.ts';
import type { ScreenContext } from '../screen-context.ts';
import { back, type Screen, toTop } from '../ui-state.ts';

/** Closes or rewinds what the change or its lock has made out of date. */
export function useFollowChange(ui: Ui, at: Screen, change: ScreenContext['change']): void {
  const { maintenance, update } = ui;
  const { planned, lock } = maintenance.state;
  const isLockedOut = planned !== null && at.screen === 'change' && lock.busy === null && locksOut(lock.view);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (isLockedOut) giveWay(ui);
  }, [isLockedOut]);
  const question = stateOf(change);
  // biome-ignore lint/correctness/useExhaustiveDependencies: another question begins at its top.
  useEffect(() => {
    const { at: now } = ui.state();
    if (now.screen === 'change' && now.scroll) update(toTop);
  }, [question]);

  const asksInVain = at.screen === 'dialog' && at.dialog.leaves === true && change?.run.ended !== null;
  // biome-ignore lint/correctness/useExhaustiveDependencies: only that moment counts.
  useEffect(() => {
    if (asksInVain) update(back);
  }, [asksInVain]);
}
