import { type Command, commandLine } from './command.ts';
import { quote } from './quote.ts';

// A short script can read the real command as the first line of its input. That keeps the command out of sudo's log,
// and out of SSH's request, which must fit into one packet.

/** A line that is cut off makes `read` fail, and is not run. */
export const RUN_LINE = 'read -r l && eval "$l"';

/** SSH servers need not take packets of more than 35,000 bytes, and the demo's doesn't. The rest is for their framing. */
const MAX_LINE_BYTES = 34_500;

/** Whether every SSH server takes a request with this command line. */
export const fitsPacket = (line: string): boolean => new TextEncoder().encode(line).length <= MAX_LINE_BYTES;

/** Returns the line that sshd gets for a command that doesn't fit a packet. Its input must begin with `lineOnInput`. */
export const readerLine = ({ name }: Command): string =>
  ['sh', '-c', RUN_LINE, 'weave-console', name].map(quote).join(' ');

/** Returns a command as the one line that `RUN_LINE` reads. */
export function lineOnInput(command: Command): string {
  // `quote` leaves a newline only between single quotes.
  const line = commandLine(command, { sudo: false }).replaceAll('\n', `'"$n"'`);
  return `n=$(printf '\\n.'); n=\${n%.}; exec ${line}\n`;
}
