import { hostsWithVerb } from '../../../base/text/formatting.ts';
import { consoleCommand, msg } from '../../../base/text/message.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, check } from '../../checks/check.ts';
import { warn } from '../../checks/result.ts';
import type { NewPassword } from './password.ts';

/**
 * Warns if a resumed change is about to write a generated password in place of the one that a person chose, or of one
 * that the hosts `leftOut` may have.
 */
export const warnOfSubstitute = (
  { isChosen, secret }: NewPassword,
  usesSubstitute: (context: CheckContext) => boolean,
  leftOut: readonly HostAddress[] = [],
): Check =>
  check('password-substitute', 'The password is the one that was chosen', (context) => {
    if (secret || !usesSubstitute(context)) return null;
    if (leftOut.length > 0)
      return warn(
        msg`${hostsWithVerb(leftOut, 'was', 'were')} left out, and the next host lacks the password of this change. If you go on, the others get a newly generated one. A host that was left out then needs ${consoleCommand('sync')} and a restart.`,
      );
    if (!isChosen) return null;
    return warn(
      'The password that was chosen for this change has reached no host. If you go on, a generated one is used instead.',
    );
  });

/** A password with fewer characters gets a warning: whoever reaches weave's port can try to guess it. */
const MIN_SAFE_LENGTH = 12;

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
