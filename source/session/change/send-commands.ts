import { mergeOutcomes } from '../../change/engine/parallel-outcome.ts';
import type { HostCommand } from '../../change/steps/action.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import type { Outcome, Progress } from '../../remote/command.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import { changeWithProgress } from '../transfer.ts';

type SendParts = {
  readonly lock: HeldLock;
  readonly shellOf: (host: HostAddress) => ChangingShell;
  readonly read: (host: HostAddress) => RemoteShell;
  /** Whether a majority of the peers has the step in its lock record. */
  readonly isAnnounced: boolean;
  /** Writes to the log that the commands are about to be sent. Returns why that failed, or null. */
  readonly logIntents: () => string | null;
  readonly onProgress: (progress: Progress) => void;
};

/** Builds the outcome of a command that was not sent, for the reason in `text`. */
export const unsent = (text: string): Outcome => ({
  kind: 'unsent',
  why: { kind: 'closed', layer: 'ssh', text },
});

/**
 * Sends the commands of a step, all at once. None is sent unless the step was announced and logged, and the lock was confirmed by
 * a majority and by each of their hosts. It is the only place that sends a step's command to a host.
 */
export const sendCommands = async (
  commands: readonly [HostCommand, ...HostCommand[]],
  { lock, shellOf, read, isAnnounced, logIntents, onProgress }: SendParts,
): Promise<Outcome> => {
  const fenceAll = () => commands.map((one) => ({ ...one, fence: lock.fenceOf(one.on) }));
  const refusal = (all: ReturnType<typeof fenceAll>) =>
    all.flatMap(({ fence }) => (fence.ok ? [] : unsent(`${fence.why}.`)))[0];
  // The fences are checked once more below, because logging and proving the lock may take long.
  const before = refusal(fenceAll());
  if (before) return before;
  if (!isAnnounced) return unsent('the step was not written to a majority of the peers.');
  const problem = logIntents();
  if (problem !== null) return unsent(problem);
  const proofs = await Promise.all(commands.map(({ on }) => lock.prove(on)));
  if (proofs.includes(false)) return unsent('the lock did not answer on a majority of the peers.');
  const fenced = fenceAll();
  const late = refusal(fenced);
  if (late) return late;
  const [first, ...more] = await Promise.all(
    fenced.flatMap(({ on, command, fence }) =>
      fence.ok
        ? changeWithProgress(shellOf(on), fence.wrap(command), read, onProgress).then((outcome) => ({
            on,
            outcome,
          }))
        : [],
    ),
  );
  return first ? mergeOutcomes([first, ...more]) : unsent('there is no command.');
};
