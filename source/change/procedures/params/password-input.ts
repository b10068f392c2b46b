import { clean } from '../../../base/text/clean.ts';
import { Secret } from '../../../base/text/secret.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { Arguments, PasswordSource, Prompt } from '../../params.ts';

// Gets a new password from a person: from a file, or typed twice.

const MAX_LENGTH = 1_024;

/**
 * Returns the password if it can be written into an environment file. Otherwise throws UsageProblem, which
 * doesn't repeat it.
 */
const requireUsable = (password: Secret): Secret => {
  const text = password.reveal();
  const refuse = (why: string) => new UsageProblem(`The password ${why}. Nothing was changed.`);
  if (text.trim() === '') throw refuse('is empty, which would turn encryption off');
  if (/[\r\n]/.test(text)) throw refuse('has more than one line');
  if (text.length > MAX_LENGTH) throw refuse(`has more than ${MAX_LENGTH} characters`);
  if (text.includes('\ufffd') || clean(text) !== text)
    throw refuse('has control characters, or is not UTF-8 text');
  return password;
};

/** Returns the password that a person has typed or named by its file, if any. */
export const chosenPassword = (
  { typed, passwordFile }: Arguments,
  passwords?: PasswordSource,
): Secret | undefined => {
  const given = typeof passwordFile === 'string' ? passwords?.readFile(passwordFile) : typed;
  return given instanceof Secret ? requireUsable(given) : undefined;
};

const hiddenPrompt = (about: string, label: string, toArguments: (answer: Secret) => Arguments): Prompt => ({
  about: () => [about],
  label,
  isHidden: true,
  toArguments: (answer) => toArguments(new Secret(answer)),
});

const askForPassword = (args: Arguments): Prompt => {
  const about = 'Type the new password of the weave network. It is not shown, and not saved here.';
  return hiddenPrompt(about, 'New password', (first) => ({ ...args, unconfirmed: requireUsable(first) }));
};

const askToRepeat = (args: Arguments, unconfirmed: Secret): Prompt =>
  hiddenPrompt('Type the new password once more.', 'Repeat it', (again) => {
    if (!again.same(unconfirmed))
      throw new UsageProblem('The passwords do not match. Try again, or press Esc to start over.');
    return { ...args, askPassword: false, passwordFile: undefined, unconfirmed: undefined, typed: again };
  });

/**
 * Returns the next question for the password, if one is due. The answers travel in the arguments: the first is kept as
 * `unconfirmed`, and becomes `typed` once the second matches it.
 */
export const passwordQuestion = (args: Arguments): Prompt | undefined => {
  const { askPassword, unconfirmed } = args;
  if (unconfirmed instanceof Secret) return askToRepeat(args, unconfirmed);
  return askPassword ? askForPassword(args) : undefined;
};
