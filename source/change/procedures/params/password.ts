import type { Secret } from '../../../base/text/secret.ts';
import type { Arguments, ParamsSpec, PasswordSource, StoredParams } from '../../params.ts';
import { defineState, textField } from '../../saved-state.ts';
import { chosenPassword, passwordQuestion } from './password-input.ts';

/**
 * The new weave password that a change writes to the hosts. The password is never saved, so a change that is
 * interrupted and later resumed no longer knows it.
 */
export type NewPassword = {
  /** Whether a person chose it, or else the console generated it. */
  readonly isChosen: boolean;
  /** The password. Undefined after a resume: the change then reads it from the first host that it was written to. */
  readonly secret: Secret | undefined;
  /** A password generated on resume, in case the original one was not yet written to any host. */
  readonly substitute: Secret | undefined;
};

const passwordState = defineState({ source: textField('password-source') });

/** Returns the password for a new change, and the state to save, which says only where the password came from. */
const resolvePassword = (args: Arguments, passwords: PasswordSource): StoredParams => {
  const chosen = chosenPassword(args, passwords);
  return {
    saved: passwordState.write({ source: chosen || args.askPassword ? 'chosen' : 'generated' }),
    secret: chosen ?? passwords.generate(),
  };
};

/** Reads back what `resolvePassword` returned; undefined if the saved state names no source. */
const restorePassword = ({ saved, secret, substitute }: StoredParams): NewPassword | undefined => {
  const { source } = passwordState.read(saved);
  return source ? { isChosen: source === 'chosen', secret, substitute } : undefined;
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
  // A surplus argument may be the password, so the error message must not repeat it.
  hidesWords: true,
  // Valid arguments for tests: none are required.
  example: {},
  // `chosenPassword` throws if the file can't be read or the password is unusable.
  validate: (args, _, passwords) => void chosenPassword(args, passwords),
  resolve: (args, { passwords }) => resolvePassword(args, passwords),
  restore: restorePassword,
  toArguments: (saved) => ({ askPassword: passwordState.read(saved).source === 'chosen' }),
  openQuestion: passwordQuestion,
  // On resume, `resolve` is called with these empty arguments, and so generates the `substitute` password.
  substituteFrom: {},
} satisfies ParamsSpec<NewPassword>;
