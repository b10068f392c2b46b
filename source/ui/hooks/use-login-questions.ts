import { useEffect, useSyncExternalStore } from 'react';
import type { Questions } from '../../ssh/login/questions.ts';
import { loginDialog } from '../dialogs.ts';
import { type Ui, watchScreens } from '../keys/key-binding.ts';
import { pendingConfirmationId } from '../keys/pending-question.ts';
import { goBack, type Screen } from '../ui-state.ts';

const subscribeToNothing = () => () => {};

/** Whether a login dialog may open over this screen without interrupting a decision. */
function mayInterrupt(ui: Ui, { screen }: Screen): boolean {
  const { change, lock } = ui.context();
  if (screen === 'change') return change === null || pendingConfirmationId(change) === null;
  // Reading or taking the lock may wait for this very login.
  if (screen === 'lock') return lock.busy !== null || lock.view === null || lock.view.kind === 'unknown';
  return watchScreens.includes(screen);
}

/**
 * Opens a dialog for the pending question of an SSH login, and closes it when the question is gone. While a
 * person types or decides something, it shows only a notice.
 */
export function useLoginQuestions(ui: Ui, at: Screen, questions: Questions | null): void {
  const question = useSyncExternalStore(
    questions?.subscribe ?? subscribeToNothing,
    () => questions?.current() ?? null,
  );
  const shownQuestion = at.screen === 'dialog' ? (at.dialog.login ?? null) : null;
  const mayOpenDialog = mayInterrupt(ui, at);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new question or another screen counts.
  useEffect(() => {
    if (shownQuestion !== null) {
      const isObsolete = shownQuestion !== question;
      if (isObsolete) ui.update(goBack);
      return;
    }
    if (question === null || questions === null) return;
    if (mayOpenDialog) ui.ask(loginDialog(question, questions.reply));
    else ui.say(`${question.where} waits for a login: go back to the dashboard to answer.`);
  }, [question, shownQuestion, at.screen, mayOpenDialog]);
}
