import { formatTimeout } from '../../base/text/formatting.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { NOT_TESTED } from '../../cluster/traffic/traffic-test.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import type { Command, Outcome } from '../../remote/command.ts';
import { explainShellError, wantsPassword } from '../../remote/shell-errors.ts';
import { describeFailedProgram, linesOfKind } from '../../remote/traffic.ts';

// Talks to the script that a traffic test runs on a host. The script prints some lines and `done` when it is up, and
// again after each request. An empty line of input only keeps it alive.

/** The access to hosts that a traffic test needs. */
export type TrafficPorts = {
  readonly read: (id: HostAddress) => RemoteShell;
  readonly change: (id: HostAddress) => ChangingShell;
  readonly clock: Clock;
};

/**
 * The result of starting a script. Each test has a number, and `taken` means that another test on the host already uses
 * the same one. `because` is shown to the user, such as "it needs root, and sudo wants a password".
 */
export type ChannelStart =
  | { readonly kind: 'up'; readonly lines: readonly string[] }
  | { readonly kind: 'taken' }
  | { readonly kind: 'failed'; readonly because: string; readonly wantsPassword?: boolean };

/** A script on a host that answers each line of input with some lines and `done`. No method rejects. */
export type Channel = {
  readonly started: Promise<ChannelStart>;
  /**
   * Sends a request, one at a time. Resolves with null if the script has ended or is too late; it is then asked no
   * more.
   */
  readonly ask: (request: string, limit?: Millis) => Promise<readonly string[] | null>;
  /** Ends the script, and waits a moment for it to clean up. */
  readonly close: () => Promise<void>;
};

/** How long a script may take for a request that sends no packet, and to end. */
const answerTimeout: Millis = 5_000;
/** How often an idle script is told to stay. It ends by itself after 20 s of silence. */
const keepAliveInterval: Millis = 5_000;
/** The most lines of one answer that are kept. */
const MOST_LINES = 50_000;

/** Says why a script ended before it was up. */
const describeEarlyEnd = (outcome: Outcome, lines: readonly string[]): ChannelStart => {
  const said = (word: string) => linesOfKind(lines, word)[0];
  const failed = (because: string) => ({ kind: 'failed', because }) as const;
  if (said('taken')) return { kind: 'taken' };
  if (said('no-bridge')) return failed(NOT_TESTED.noBridge);
  if (said('awsvpc')) return failed(NOT_TESTED.awsvpc);
  const broken = describeFailedProgram(lines);
  if (broken) return failed(broken);
  if ('why' in outcome) return failed(outcome.why.text);
  if (wantsPassword(outcome.stderr))
    return { ...failed('it needs root, and sudo wants a password'), wantsPassword: true };
  const output = lastErrorLine(outcome.stderr);
  const detail = output && ` (${output})`;
  return failed(explainShellError(outcome.stderr) ?? `its end of the test did not start${detail}`);
};

/**
 * Returns how long the scripts on this many hosts may take to start. All start at once, so a large cluster gets more
 * time.
 */
export const startTimeout = (hosts: number): Millis => 10_000 + hosts * 100;

/**
 * Starts a script by `command`. If it isn't up within `startLimit`, it counts as failed. All time limits are
 * multiplied by `command.slowness`, the factor for a slow host.
 */
export const openChannel = (
  shell: ChangingShell,
  command: Command<'changes'>,
  clock: Clock,
  startLimit: Millis,
): Channel => {
  const slowness = Math.ceil(command.slowness ?? 1);
  // The lines of the answer that is arriving, and its promise. Each request replaces both.
  let lines: string[] = [];
  let answer = Promise.withResolvers<readonly string[]>();
  let isGone = false;
  const channel = shell.open(command, (line) => {
    if (line.trimEnd() === 'done') answer.resolve(lines.splice(0));
    else if (lines.length < MOST_LINES) lines.push(line);
  });

  /** Resolves like `work`, or with `instead` after `limit`. */
  const within = <T>(limit: Millis, work: Promise<T>, instead: T): Promise<T> => {
    const late = Promise.withResolvers<T>();
    const cancel = clock.after(limit * slowness, () => late.resolve(instead));
    return Promise.race([work, late.promise]).finally(cancel);
  };

  let cancelKeepAlive = () => {};
  const keepAlive = (): void => {
    cancelKeepAlive = clock.after(keepAliveInterval, () => {
      channel.write('\n');
      keepAlive();
    });
  };
  keepAlive();

  const upOrEnded = Promise.race([
    answer.promise.then((said): ChannelStart => ({ kind: 'up', lines: said })),
    channel.ended.then((outcome) => describeEarlyEnd(outcome, lines)),
  ]);
  const because = `its end of the test did not start within ${formatTimeout(startLimit * slowness)}`;
  const started = within(startLimit, upOrEnded, { kind: 'failed', because });
  return {
    started,
    ask: async (request, limit = answerTimeout) => {
      if (isGone) return null;
      lines = [];
      answer = Promise.withResolvers();
      channel.write(`${request}\n`);
      const said = await within(limit, Promise.race([answer.promise, channel.ended.then(() => null)]), null);
      isGone = said === null;
      return said;
    },
    close: async () => {
      cancelKeepAlive();
      channel.end();
      if (!isGone && (await started).kind === 'up') await within<unknown>(answerTimeout, channel.ended, null);
    },
  };
};
