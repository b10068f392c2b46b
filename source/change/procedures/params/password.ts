import { clean } from '../../../base/text/clean.ts';
import { Secret } from '../../../base/text/secret.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { CheckContext } from '../../checks/check.ts';
import { type Check, check, warn } from '../../checks/check.ts';
import type { Arguments, ParamsSpec, PasswordSource, Prompt, StoredParams } from '../../params.ts';
import { defineState, textField } from '../../saved-state.ts';

/** A new password, as a change gets it. The password itself is never saved. */
export type NewPassword = {
  /** Whether a person chose it, or else the console generated it. */
  readonly isChosen: boolean;
  /** The password. A resumed change lacks it, and takes it from the first host that got it. */
  readonly secret: Secret | undefined;
  /** A generated password for a resumed change whose own password has reached no host. */
  readonly substitute: Secret | undefined;
};

const passwordState = defineState({ source: textField('password-source') });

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
  if (!text.isWellFormed() || clean(text) !== text)
    throw refuse('has control characters, or is not UTF-8 text');
  return password;
};

/** Returns the password that a person has typed or named by its file, if any. */
const chosenPassword = (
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

/**
 * Returns the next question for the password, if one is due. The answers travel in the arguments: the first is kept as
 * `unconfirmed`, and becomes `typed` once the second matches it.
 */
const passwordQuestion = (args: Arguments): Prompt | undefined => {
  const { askPassword, unconfirmed } = args;
  if (unconfirmed instanceof Secret)
    return hiddenPrompt('Type the new password once more.', 'Repeat it', (again) => {
      if (!again.same(unconfirmed))
        throw new UsageProblem('The passwords do not match. Try again, or press Esc to start over.');
      return { ...args, askPassword: false, passwordFile: undefined, unconfirmed: undefined, typed: again };
    });
  if (!askPassword) return undefined;
  const about = 'Type the new password of the weave network. It is not shown, and not saved here.';
  return hiddenPrompt(about, 'New password', (first) => ({ ...args, unconfirmed: requireUsable(first) }));
};

/** The parameters of a new password, which is generated unless it is typed or read from a file. */
export const passwordParams = {
  args: {
    passwordFile: {
      syntax: '--password-file <FILE>',
      description: "read weave's new password from this file",
      conflicts: ['askPassword'],
    },
    askPassword: { syntax: '--ask-password', description: "ask for weave's new password" },
  },
  usage:
    'The password is never an argument, because other users could see it. Use --password-file or --ask-password.',
  hidesWords: true,
  example: {},
  validate: (args, _, passwords) => void chosenPassword(args, passwords),
  resolve: (args, { passwords }): StoredParams => {
    const chosen = chosenPassword(args, passwords);
    return {
      saved: passwordState.write({ source: chosen || args.askPassword ? 'chosen' : 'generated' }),
      secret: chosen ?? passwords.generate(),
    };
  },
  restore: ({ saved, secret, substitute }): NewPassword | undefined => {
    const { source } = passwordState.read(saved);
    return source ? { isChosen: source === 'chosen', secret, substitute } : undefined;
  },
  toArguments: (saved) => ({ askPassword: passwordState.read(saved).source === 'chosen' }),
  openQuestion: passwordQuestion,
  // A resumed change resolves these arguments to get its `substitute`. No arguments means a generated password.
  substituteFrom: {},
} satisfies ParamsSpec<NewPassword>;

/** Warns if a resumed change is about to write a generated password in place of the one that a person chose. */
export const warnOfSubstitute = (
  { isChosen, secret }: NewPassword,
  hasReachedAHost: (context: CheckContext) => boolean,
): Check =>
  check('password-substitute', 'The password is the one that was chosen', (context) => {
    if (secret || !isChosen || hasReachedAHost(context)) return null;
    return warn(
      'The password that was chosen for this change has reached no host. If you go on, a generated one is used instead.',
    );
  });

/** A password with fewer characters gets a warning: whoever reaches weave's port can try to guess it. */
const MIN_SAFE_LENGTH = 12;

/** Warns of a chosen password that is short. */
export const warnOfShortPassword = ({ secret }: NewPassword): Check =>
  check('password-length', 'The password is not short', () => {
    if (secret && secret.reveal().length < MIN_SAFE_LENGTH)
      return {
        ...warn(
          `The password has fewer than ${MIN_SAFE_LENGTH} characters, and may be guessed. A generated one is safer.`,
        ),
        // This leaves the warning out when a reviewed plan is compared with the current one.
        varies: true,
      };
    return null;
  });
