import { useEffect, useSyncExternalStore } from 'react';
import type { Questions } from '../../ssh/login/questions.ts';
import { loginDialog } from '../dialogs.ts';
import { pendingConfirmationId } from '../keys/change.ts';
import { type Ui, watchScreens } from '../keys/key-binding.ts';
import { goBack, type Screen } from '../ui-state.ts';

const noChanges = () => () => {};

/**
 * Opens a dialog for the pending question of an SSH login, and closes it when the question is gone. While a person types
 * or decides something, it shows only a notice.
 */
export function useLoginQuestions(ui: Ui, at: Screen, questions: Questions | null): void {
  const { change, lock } = ui.context();
  const question = useSyncExternalStore(
    questions?.subscribe ?? noChanges,
    () => questions?.current() ?? null,
  );
  const asked = at.screen === 'dialog' ? (at.dialog.login ?? null) : null;
  const isFree =
    watchScreens.includes(at.screen) ||
    (at.screen === 'change' && (change === null || pendingConfirmationId(change) === null)) ||
    // Reading or taking the lock may wait for this very login.
    (at.screen === 'lock' && (lock.busy !== null || (lock.view?.kind ?? 'unknown') === 'unknown'));
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new question or another screen counts.
  useEffect(() => {
    if (asked !== null && asked !== question) ui.update(goBack);
    else if (asked === null && question !== null && questions !== null) {
      if (isFree) ui.ask(loginDialog(question, questions.reply));
      else ui.say(`${question.where} waits for a login: go back to the dashboard to answer.`);
    }
  }, [question, asked, at.screen, isFree]);
}
