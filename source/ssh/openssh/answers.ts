import { clean } from '../../base/text/clean.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { notAccepted, type Passwords } from '../login/passwords.ts';
import type { Ask, Question } from '../login/questions.ts';
import { formatDestination } from '../ssh-problems.ts';

/** Whether this prompt of `ssh` waits for a touch on a hardware key, and so takes no answer. */
export const isTouchPrompt = (question: string): boolean => question.startsWith('Confirm user presence');

/**
 * Whether a prompt belongs to the change of an expired password. sshd runs PAM without a locale, so it asks in English.
 */
export const wantsNewPassword = (question: string): boolean =>
  /(?:^|\s)\(?(?:current|old|new)\)? (?:\w+ )?password:\s*$/i.test(question);

/** Returns the host and fingerprint in a prompt of `ssh` about an unknown host key; null for any other prompt. */
export const parseHostKeyPrompt = (question: string) => {
  const [, host = '', type, print] =
    /^The authenticity of host '([^\s']+)[\s\S]*?(\S+) key fingerprint is:? (SHA256:[\w+/]+)/.exec(
      question,
    ) ?? [];
  return print === undefined ? null : { name: clean(host, 120), print: clean(`${type} ${print}`, 120) };
};

/** Returns the note to show above a prompt. */
const noteFor = (question: string, { wasWrong }: { readonly wasWrong: boolean }): string => {
  if (isTouchPrompt(question)) return 'Touch your hardware key.';
  return wasWrong ? notAccepted : '';
};

/** Whether a prompt is about this host. A ProxyCommand may log in to another, which must not get its password. */
const isAboutHost = (question: string, peer: HostConfig): boolean => {
  if (!peer.ssh?.hasProxyCommand) return true;
  // The prompt begins with `(user@host) ` or with `user@host's `.
  const account = /^\(?(\S+?)(?:\)|'s) /.exec(question)?.[1];
  return account === `${peer.user}@${peer.host}`;
};

/** A prompt of `ssh`. `question` is its raw text; the user sees `text`, below the note `about`. */
type Prompt = {
  readonly question: string;
  readonly text: string;
  readonly about: string;
  readonly hostKey: ReturnType<typeof parseHostKeyPrompt>;
  readonly wantsHostPassword: boolean;
  /** Whether the answer may be remembered for the same prompt in other logins. */
  readonly isReusable: boolean;
  /** The answer to this prompt that `ssh` has just refused. */
  readonly wrongAnswer: Secret | null;
};

const parsePrompt = (question: string, peer: HostConfig, wrongAnswer: Secret | null): Prompt => {
  const hostKey = parseHostKeyPrompt(question);
  // Without the leading `(user@host) ` and the final colon.
  const shortText = clean(question, 200).replace(/^\(\S+\) |:\s*$/g, '');
  const isPassphrase = question.startsWith('Enter passphrase for ');
  const isForThisHost = isAboutHost(question, peer);
  const isPasswordPrompt = !hostKey && !isPassphrase && /passw/i.test(shortText);
  return {
    question,
    text: isForThisHost ? shortText : clean(question, 200).replace(/:\s*$/, ''),
    about: noteFor(question, { wasWrong: wrongAnswer !== null }),
    hostKey,
    wantsHostPassword: isForThisHost && isPasswordPrompt,
    // Remember a passphrase only if this `ssh` marks the prompts of hosts, so that no host can fake the prompt.
    isReusable: hostKey !== null || (isPassphrase && Boolean(peer.ssh?.marksQuestions)),
    wrongAnswer,
  };
};

/** Returns the question for the user about any prompt but that for the host's password. */
const questionFor = ({ hostKey, text, about }: Prompt, where: string): Question => {
  if (hostKey) return { kind: 'host-key', where, ...hostKey };
  return { kind: 'text', where, text, about, hidden: true, sharable: false };
};

/** Forgets the answer to this prompt if `ssh` has just refused it. */
const forgetWrongAnswer = (prompt: Prompt, where: string, passwords: Passwords): void => {
  if (prompt.wrongAnswer === null) return;
  if (prompt.wantsHostPassword) passwords.refused(where, prompt.wrongAnswer);
  else passwords.forSsh.delete(prompt.question);
};

/**
 * Creates the function that answers the prompts of `ssh` during one login, from memory or by asking the user.
 * It resolves with null if there is no answer. `ssh` never translates its prompts.
 */
export const createPromptAnswerer = (peer: HostConfig, passwords: Passwords, ask?: Ask) => {
  const where = formatDestination(peer);
  let last: { readonly question: string; readonly secret: Secret } | null = null;
  return async (question: string): Promise<string | null> => {
    // `ssh` repeats a prompt after a wrong answer.
    const wrongAnswer = last?.question === question ? last.secret : null;
    const prompt = parsePrompt(question, peer, wrongAnswer);
    forgetWrongAnswer(prompt, where, passwords);

    const secret = prompt.wantsHostPassword
      ? await passwords.askFor({ where, text: prompt.text, about: prompt.about }, ask)
      : (passwords.forSsh.get(question) ?? (await ask?.(questionFor(prompt, where)))?.secret);
    if (!secret) return null;
    if (prompt.isReusable) passwords.forSsh.set(question, secret);
    last = { question, secret };
    return prompt.hostKey ? 'yes' : secret.reveal();
  };
};
