import { endSentence } from '../base/text/formatting.ts';
import type { HostAddress } from '../host/inventory.ts';
import { lastErrorLine } from '../host/reasons.ts';
import type { ChangingShell, RemoteShell } from '../ports.ts';
import {
  BYTES_FOLLOW,
  type Command,
  type Feed,
  type Outcome,
  type Progress,
  succeeded,
} from '../remote/command.ts';
import { parsePullProgress, withoutPullProgress } from '../remote/pull-progress.ts';

// Copies a file or stream from one host to another through the console, such as weave's images in an upgrade. The
// sending command prints a header such as `weave-console-bytes 52133`, and then the bytes.

/** The line before the payload, with its size in bytes. A login banner may come before it. */
const HEADER = new RegExp(`${BYTES_FOLLOW} (\\d{1,15})\n`);
const LONGEST_BANNER = 65_536;

/**
 * Runs a command that sends a file or stream, and passes the bytes after its header to `take` until that returns false.
 * Resolves with why the command failed; with null if it succeeded or `take` stopped it.
 */
export const receiveBytes = async (
  shell: RemoteShell,
  command: Feed['command'],
  take: (bytes: Uint8Array, total: number) => Promise<boolean> | boolean,
): Promise<string | null> => {
  let head = '';
  /** The size of the payload; null until the header has arrived. */
  let total: number | null = null;
  let isWanted = true;
  const outcome = await shell.read(command, {
    into: async (bytes) => {
      let payloadStart = 0;
      if (total === null) {
        const earlierLength = head.length;
        head += new TextDecoder('latin1').decode(bytes);
        const found = HEADER.exec(head);
        if (found === null) return head.length < LONGEST_BANNER;
        total = Number(found[1]);
        // In latin1 each byte is one character, so positions in `head` count bytes.
        const headerEnd = found.index + found[0].length;
        payloadStart = headerEnd - earlierLength;
      }
      if (payloadStart < bytes.length) isWanted = await take(bytes.subarray(payloadStart), total);
      return isWanted;
    },
  });
  if (!isWanted || succeeded(outcome)) return null;
  if ('why' in outcome) return endSentence(outcome.why.text);
  return endSentence(lastErrorLine(outcome.stderr) || 'it was ended');
};

/** Runs a pull, and reports its lines of progress. The outcome has only its other output. */
async function followPull(
  shell: ChangingShell,
  command: Command<'changes'>,
  onProgress: (progress: Progress) => void,
): Promise<Outcome> {
  let unfinishedLine = '';
  const onOutput = (text: string) => {
    const lines = (unfinishedLine + text).split('\n');
    unfinishedLine = lines.pop()?.slice(0, LONGEST_BANNER) ?? '';
    const progress = lines.flatMap((line) => parsePullProgress(line) ?? []).at(-1);
    if (progress) onProgress(progress);
  };
  const outcome = await shell.change(command, { onOutput });
  return 'stdout' in outcome ? { ...outcome, stdout: withoutPullProgress(outcome.stdout) } : outcome;
}

/**
 * Runs a changing command and reports its progress. If it has a `feed`, the output of a command on another host is
 * piped into it.
 */
export const changeWithProgress = async (
  shell: ChangingShell,
  command: Command<'changes'>,
  shellOf: (host: HostAddress) => RemoteShell,
  onProgress: (progress: Progress) => void,
): Promise<Outcome> => {
  const { feed, reportsPull } = command;
  if (reportsPull) return followPull(shell, command, onProgress);
  if (feed === undefined) return shell.change(command);
  let sent = 0;
  let problem: string | null = null;
  const outcome = await shell.change(command, {
    moreInput: async (write) => {
      problem = await receiveBytes(shellOf(feed.from), feed.command, (bytes, total) => {
        sent += bytes.length;
        onProgress({ sent, total });
        return write(bytes);
      });
    },
  });
  return problem !== null && outcome.kind === 'exited' && outcome.code !== 0
    ? { ...outcome, stderr: `${outcome.stderr}The copy from ${feed.from} broke off: ${problem}\n` }
    : outcome;
};
