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

/**
 * Creates the function that answers the prompts of `ssh` during one login, from memory or by asking the user.
 * It resolves with null if there is no answer. `ssh` never translates its prompts.
 */
export const createPromptAnswerer = (peer: HostConfig, passwords: Passwords, ask?: Ask) => {
  const where = formatDestination(peer);
  let last: { readonly question: string; readonly secret: Secret } | null = null;
  return async (question: string): Promise<string | null> => {
    const hostKey = parseHostKeyPrompt(question);
    // `ssh` repeats a prompt after a wrong answer.
    const wasWrong = last?.question === question;
    // Without the leading `(user@host) ` and the final colon.
    const text = clean(question, 200).replace(/^\(\S+\) |:\s*$/g, '');
    const about = noteFor(question, { wasWrong });
    const isPassphrase = question.startsWith('Enter passphrase for ');
    const isForThisHost = isAboutHost(question, peer);
    let secret: Secret | null | undefined;
    const isPasswordPrompt = !hostKey && !isPassphrase && /passw/i.test(text);
    if (isForThisHost && isPasswordPrompt) {
      if (last !== null && wasWrong) passwords.refused(where, last.secret);
      secret = await passwords.askFor({ where, text, about }, ask);
    } else {
      if (wasWrong) passwords.forSsh.delete(question);
      const shownText = isForThisHost ? text : clean(question, 200).replace(/:\s*$/, '');
      const asked: Question = hostKey
        ? { kind: 'host-key', where, ...hostKey }
        : { kind: 'text', where, text: shownText, about, hidden: true, sharable: false };
      secret = passwords.forSsh.get(question) ?? (await ask?.(asked))?.secret;
      // Remember a passphrase only if this `ssh` marks the prompts of hosts, so that no host can fake the prompt.
      const isReusable = hostKey !== null || (isPassphrase && peer.ssh?.marksQuestions);
      if (secret && isReusable) passwords.forSsh.set(question, secret);
    }
    if (!secret) return null;
    last = { question, secret };
    return hostKey ? 'yes' : secret.reveal();
  };
};
