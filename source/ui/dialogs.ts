import { Secret } from '../base/text/secret.ts';
import type { Question, Reply } from '../ssh/login/questions.ts';

/** A question on top of a screen. No answer is the default. */
export type Dialog = {
  /** The question, then what to know before answering it. */
  readonly about: readonly string[];
  /** What to type; or what `y` does. */
  readonly wants: string;
  /** Identifies the dialogs that the screen below them draws in a special way. */
  readonly purpose?: 'ticket' | 'search';
  /** `y` answers it, and nothing is typed. */
  readonly yes?: true;
  /** Only this word answers it, and it must be typed: pasting it would prove nothing. */
  readonly word?: string;
  /** What is typed stays off the screen. */
  readonly hidden?: boolean;
  /** Its answer decides something, so it counts only while the whole question is on the screen. */
  readonly decides?: true;
  /** Why a text is no answer; null where it is one. */
  readonly refuse?: (text: string) => string | null;
  /** Called when the question has left the screen. */
  readonly onAnswer: (text: string) => void;
  readonly onCancel?: () => void;
  /** Tab turns the question into this one. */
  readonly tab?: { readonly label: string; readonly dialog: () => Dialog };
  /** The login that waits for the answer. */
  readonly login?: Question;
  /** It asks whether to leave, so Ctrl-C answers it, too. */
  readonly leaves?: true;
};

const needsReason = (text: string): string | null => (text === '' ? 'A reason is needed.' : null);

/** What a question wants that decides something. */
export const aReason = { wants: 'Reason', refuse: needsReason, decides: true } as const;
export const theWord = (word: string, purpose: string) =>
  ({ wants: `Type ${word} to ${purpose}`, word, decides: true }) as const;

/** Why this text doesn't answer the question; null where it does. */
export const whyWrong = ({ word, refuse }: Dialog, text: string): string | null =>
  word !== undefined && text !== word ? `That is not ${word}. Nothing was done.` : (refuse?.(text) ?? null);

/** What a login asks for: a password, a code, or whether a host key is right. */
export const loginDialog = (
  login: Question,
  reply: (question: Question, reply: Reply | null) => void,
  forAll = false,
): Dialog => {
  const { where } = login;
  const common = {
    login,
    onAnswer: (text: string) => reply(login, { secret: new Secret(text), forAll }),
    onCancel: () => reply(login, null),
  };
  if (login.kind === 'host-key')
    return {
      ...common,
      about: [
        `Trust the host key of ${where}?`,
        `${login.name} is new here. Its key: ${login.print}`,
        `Compare it on the host: ssh-keygen -lf /etc/ssh/ssh_host_${/ed25519|ecdsa|rsa/.exec(login.print)?.[0]}_key.pub`,
      ],
      wants: 'trust it, as ssh would',
      yes: true,
      decides: true,
    };
  const shared = forAll ? 'For all hosts that ask.' : 'For this host only. Tab: for all hosts that ask.';
  return {
    ...common,
    about: [
      `${where} asks for this:`,
      ...(login.about === '' ? [] : [login.about]),
      ...(login.sharable ? [shared] : []),
    ],
    wants: login.text,
    hidden: login.hidden,
    ...(login.sharable && {
      tab: {
        label: forAll ? 'only this host' : 'for all hosts',
        dialog: () => loginDialog(login, reply, !forAll),
      },
    }),
  };
};
