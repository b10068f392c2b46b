import type { Command } from './command.ts';
import { lineOnInput, RUN_LINE } from './line-on-input.ts';
import { quote } from './quote.ts';

// sudo writes its whole command line to the host's log. So it gets only a short script, and words that say what is run
// and for which change. That script reads the real command as one line from its input.

/** Markers on standard error that tell, in any language, that sudo asks for the password or has let the command start. */
export const sudoMarks = { asks: 'weave-console:asks:', started: 'weave-console:root:' } as const;

/** The line that follows sudo's password on standard input. */
const END_OF_PASSWORD = '.';

/** printf joins the mark from two pieces, because sudo quotes this script in its error when it forbids it. */
const PRINT_STARTED = 'printf %s:root: "$0" >&2';
/** sudo leaves the password in the input if it needs none. */
const SKIP_PASSWORD = `until [ "$l" = ${END_OF_PASSWORD} ]; do read -r l || exit; done`;

/** Returns the line that sshd gets for a command that runs by sudo. `-k` ignores a cached login, and `-S` reads the input. */
export function sudoLine({ name, purpose }: Command, hasPassword: boolean): string {
  const options = hasPassword ? `-k -S -p ${sudoMarks.asks}` : '-n';
  const script = [PRINT_STARTED, ...(hasPassword ? [SKIP_PASSWORD] : []), RUN_LINE].join('; ');
  const about = purpose ? [purpose.kind, purpose.change, ...(purpose.step ? [purpose.step] : [])] : [];
  return `env LC_ALL=C sudo ${options} ${['sh', '-c', script, 'weave-console', name, ...about].map(quote).join(' ')}`;
}

/** Returns what the script of `sudoLine` must get before the command's own input. */
export const sudoInput = (command: Command, hasPassword: boolean): string =>
  `${hasPassword ? `${END_OF_PASSWORD}\n` : ''}${lineOnInput(command)}`;
