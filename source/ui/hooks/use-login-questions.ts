import { useEffect, useSyncExternalStore } from 'react';
import type { Questions } from '../../ssh/login/questions.ts';
import { loginDialog } from '../dialogs.ts';
import { type Ui, watchScreens } from '../keys/key-binding.ts';
import type { Screen } from '../ui-state.ts';

const noChanges = () => () => {};

/**
 * Opens a dialog for the pending question of an SSH login, and closes it when the question is gone. While a person types
 * or decides something, it shows only a notice. `awaitsConfirmation`: a step of a change waits for its key.
 * `isLockBusy`: the lock is being taken, which may wait for this very login.
 */
export function useLoginQuestions(
  questions: Questions | null,
  at: Screen,
  { awaitsConfirmation, isLockBusy }: { readonly awaitsConfirmation: boolean; readonly isLockBusy: boolean },
  ui: Pick<Ui, 'ask' | 'say'> & { readonly close: () => void },
): void {
  const question = useSyncExternalStore(
    questions?.subscribe ?? noChanges,
    () => questions?.current() ?? null,
  );
  const asked = at.screen === 'dialog' ? (at.dialog.login ?? null) : null;
  const isFree =
    watchScreens.includes(at.screen) ||
    (at.screen === 'change' && !awaitsConfirmation) ||
    (at.screen === 'lock' && isLockBusy);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new question or another screen counts.
  useEffect(() => {
    if (asked !== null && asked !== question) ui.close();
    else if (asked === null && question !== null && questions !== null) {
      if (isFree) ui.ask(loginDialog(question, questions.reply));
      else ui.say(`${question.where} waits for a login: go back to the dashboard to answer.`);
    }
  }, [question, asked, at.screen, isFree]);
}
