import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { BatchCommand } from '../../change/engine/run.ts';
import type { HostCommand, HostOutcome } from '../../change/steps/action.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { ChangingShell, RemoteShell, Sink } from '../../ports.ts';
import type { Outcome, Progress } from '../../remote/command.ts';
import { closeBackupsScript } from '../../remote/edit-file.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import { changeWithProgress } from '../transfer.ts';

/** The lock of a change, and its shells on the hosts. */
export type HostAccess = {
  readonly lock: HeldLock;
  readonly hosts: readonly HostConfig[];
  readonly shellOf: (host: HostAddress) => ChangingShell;
  /** Returns a host's shell for commands that only read. */
  readonly read: (host: HostAddress) => RemoteShell;
};

export type SendParts = HostAccess & {
  /** Whether a majority of the peers has the step in its lock record. */
  readonly isAnnounced: boolean;
  /** Writes to the log that the commands are about to be sent. Returns why that failed, or null. */
  readonly logIntents: () => string | null;
  readonly onProgress: (progress: Progress) => void;
  /** Resolves with one more line for the input of the commands, if they are to get one while they run. */
  readonly laterInput?: Promise<string>;
  /** Is told of each host as soon as its command has ended. */
  readonly onEnded?: (ended: HostOutcome) => void;
};

/** Builds the outcome of a command that was not sent, for the reason in `message`. */
export const unsent = (message: Message): Extract<Outcome, { kind: 'unsent' }> => ({
  kind: 'unsent',
  why: {
    kind: 'closed',
    layer: 'ssh',
    text: render(message),
    ...(typeof message !== 'string' && { message }),
  },
});

/** Returns the outcomes of commands of which none was sent. */
export const noneSent = (commands: readonly HostCommand[], why: Message): readonly HostOutcome[] =>
  commands.map(({ on }) => ({ on, outcome: unsent(why) }));

/**
 * Returns the commands with the check of the lock and the closing of older backups in front of each, or why one of them
 * may not be sent now.
 */
const fenceAll = (commands: readonly BatchCommand[], lock: HeldLock, hosts: readonly HostConfig[]) => {
  const { procedure: kind, id: change } = lock.report().record;
  const fenced: HostCommand[] = [];
  for (const { on, command: given, step } of commands) {
    const fence = lock.fenceOf(on);
    if (!fence.ok) return fence;
    const host = hosts.find(({ address }) => address === on);
    const command = host ? { ...given, script: closeBackupsScript(host) + given.script } : given;
    fenced.push({ on, command: { ...fence.wrap(command), purpose: { kind, change, step } } });
  }
  return { ok: true, fenced } as const;
};

/**
 * Sends commands all at once, and returns their outcomes in the same order. None is sent unless the step was announced
 * and logged, and the lock was confirmed by a majority and by each of their hosts. It is the only place that sends a
 * step's command to a host.
 */
export const sendCommands = async (
  commands: readonly BatchCommand[],
  { lock, hosts, shellOf, read, isAnnounced, logIntents, onProgress, laterInput, onEnded }: SendParts,
): Promise<readonly HostOutcome[]> => {
  const firstCheck = fenceAll(commands, lock, hosts);
  if (!firstCheck.ok) return noneSent(commands, `${firstCheck.why}.`);
  if (!isAnnounced) return noneSent(commands, 'the step was not written to a majority of the peers.');
  const problem = logIntents();
  if (problem !== null) return noneSent(commands, problem);
  // Ask the hosts themselves: if this machine was paused, it may have lost the lock without noticing.
  const { hasMajority, silent } = await lock.prove([...new Set(commands.map(({ on }) => on))]);
  if (!hasMajority) return noneSent(commands, 'the lock did not answer on a majority of the peers.');
  if (silent.length > 0) return noneSent(commands, msg`the lock did not answer on ${listHosts(silent)}.`);
  // Logging and proving the lock may have taken long.
  const finalCheck = fenceAll(commands, lock, hosts);
  if (!finalCheck.ok) return noneSent(commands, `${finalCheck.why}.`);
  const moreInput = async (write: Sink) => void (await write(new TextEncoder().encode(await laterInput)));
  return Promise.all(
    finalCheck.fenced.map(async ({ on, command }) => {
      const outcome = await (laterInput
        ? shellOf(on).change(command, { moreInput })
        : changeWithProgress(shellOf(on), command, read, onProgress));
      onEnded?.({ on, outcome });
      return { on, outcome };
    }),
  );
};
