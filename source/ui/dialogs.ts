import { errorMessage } from '../base/text/formatting.ts';
import { Secret } from '../base/text/secret.ts';
import type { Question, Reply } from '../ssh/login/questions.ts';

/** A question on top of a screen, answered by typed text or by `y`. It never has a default answer. */
export type Dialog = {
  /** The paragraphs above the input: first the question, then what to know before answering it. */
  readonly about: readonly string[];
  /** A line of the screen below that the question repeats. It is hidden while the dialog is open. */
  readonly quotes?: string;
  /** The label of the input field; with `yes`, what `y` does. */
  readonly prompt: string;
  /** Identifies the dialogs that the screen below them draws in a special way. */
  readonly purpose?: 'ticket' | 'search';
  /** Makes it a yes/no question: `y` answers it, and nothing is typed. */
  readonly yes?: true;
  /** The only accepted answer. It must be typed, because pasting it would prove nothing. */
  readonly word?: string;
  /** Shows the typed text as asterisks. */
  readonly hidden?: boolean;
  /** Marks a decision: the answer counts only while the whole question is on the screen. */
  readonly decides?: true;
  /** Validates an answer: returns an error message, or null if the text is accepted. */
  readonly refuse?: (text: string) => string | null;
  /** Called with the accepted answer, after the dialog has closed. */
  readonly onAnswer: (text: string) => void;
  readonly onCancel?: () => void;
  /** The variant of this dialog that Tab switches to, and the label of that key. */
  readonly tab?: { readonly label: string; readonly dialog: () => Dialog };
  /** The question of the SSH login that waits for the answer. */
  readonly login?: Question;
  /** Marks the dialog that asks whether to quit. A second Ctrl-C answers it, too. */
  readonly leaves?: true;
};

const needsReason = (text: string): string | null => (text === '' ? 'A reason is needed.' : null);

/** The fields of a dialog that asks for a reason, which must not be empty. */
export const reasonField = { prompt: 'Reason', refuse: needsReason, decides: true } as const;
/** Returns the fields of a dialog that is confirmed by typing `word`: "Type WORD to PURPOSE". */
export const confirmWordField = (word: string, purpose: string) =>
  ({ prompt: `Type ${word} to ${purpose}`, word, decides: true }) as const;

/** Returns the fields of a decision that `y` makes. `prompt` says what that does. */
export const yesField = (prompt: string) => ({ prompt, yes: true, decides: true }) as const;

/** Returns a `refuse` that rejects a text with the error that `check` throws for it. */
export const refuseIfThrows = (check: (text: string) => unknown) => (text: string) => {
  try {
    check(text);
    return null;
  } catch (error) {
    return errorMessage(error);
  }
};

/** Returns the error message if a dialog doesn't accept this text, or null if it does. */
export function validateAnswer({ word, refuse }: Dialog, text: string): string | null {
  if (word !== undefined && text !== word) return `That is not ${word}. Nothing was done.`;
  return refuse?.(text) ?? null;
}

/** Builds the dialog for a question of an SSH login: a password, a code, or whether to trust a host key. */
export const loginDialog = (
  login: Question,
  reply: (question: Question, reply: Reply | null) => void,
  { forAll = false } = {},
): Dialog => {
  const { where } = login;
  const common = {
    login,
    onAnswer: (text: string) => reply(login, { secret: new Secret(text), forAll }),
    onCancel: () => reply(login, null),
  };
  if (login.kind === 'host-key') {
    const keyType = /ed25519|ecdsa|rsa/.exec(login.print)?.[0];
    return {
      ...common,
      about: [
        `Trust the host key of ${where}?`,
        `${login.name} is new here. Its key: ${login.print}`,
        `Compare it on the host: ssh-keygen -lf /etc/ssh/ssh_host_${keyType}_key.pub`,
      ],
      ...yesField('trust it, as ssh would'),
    };
  }

  const about = [`${where} asks for this:`];
  if (login.about !== '') about.push(login.about);
  const dialog: Dialog = { ...common, about, prompt: login.text, hidden: login.hidden };
  if (!login.sharable) return dialog;

  const scope = forAll ? 'For all hosts that ask.' : 'For this host only. Tab: for all hosts that ask.';
  return {
    ...dialog,
    about: [...about, scope],
    tab: {
      label: forAll ? 'only this host' : 'for all hosts',
      dialog: () => loginDialog(login, reply, { forAll: !forAll }),
    },
  };
};
