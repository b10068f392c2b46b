import type { Clock, Millis } from '../../base/time.ts';
import { mergeOutcomes, outputWithHost } from '../../change/engine/parallel-outcome.ts';
import type { EffectOf, EventOf, RunEvent } from '../../change/engine/run.ts';
import type { HostCommand } from '../../change/steps/action.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Progress, succeeded } from '../../remote/command.ts';
import { INTERRUPT_LINE } from '../../remote/hooks.ts';
import { outcomeInJob } from '../../remote/job.ts';
import type { ChangeLog } from './change-log.ts';
import { type HostAccess, noneSent, type SendParts, sendCommands } from './send-commands.ts';
import type { StepAnnouncer } from './step-announcer.ts';

type SendStepParts = {
  /** Null for a plan. */
  readonly access: HostAccess | null;
  readonly log: ChangeLog;
  readonly announcer: StepAnnouncer;
  readonly clock: Clock;
  readonly onProgress: (progress: Progress) => void;
  /** Resolves if a person stops waiting for a drain. */
  readonly interruption: Promise<void>;
  readonly onDrainEnded: (host: HostAddress) => void;
};

type Controls = Pick<SendParts, 'laterInput' | 'onEnded'>;

/** The shortest time between two reports of how many bytes were sent. */
const progressInterval: Millis = 500;

const throttleProgress = ({ clock, onProgress }: SendStepParts) => {
  let reportedAt = Number.NEGATIVE_INFINITY;
  return (progress: Progress): void => {
    const isMidTransfer = 'sent' in progress && progress.sent !== progress.total;
    if (isMidTransfer && clock.now() - reportedAt < progressInterval) return;
    reportedAt = clock.now();
    onProgress(progress);
  };
};

/**
 * Writes the step to the lock records, and sends all commands of the effect. The outcomes are in this order: the step's
 * main command, its further commands (`alongside`), then one for each later step that is sent with it (`batch`).
 */
const announceAndSend = async (effect: EffectOf<'run'>, parts: SendStepParts, controls?: Controls) => {
  const { access, log, announcer } = parts;
  const { alongside = [], batch = [], jobCommands = [] } = effect;
  // A person's confirmation is logged only once, with the first command.
  const asEffect = (other: HostCommand) => ({ ...effect, ...other, confirmed: undefined });
  const commands = [effect, ...[...alongside, ...batch].map(asEffect)];
  if (access === null) return noneSent(commands, 'this is only a plan.');
  const intents = [...commands, ...jobCommands.map(asEffect)].map(log.entryFor);
  return sendCommands(commands, {
    ...access,
    ...controls,
    // 'this' tells a console that resumes the change that this step's commands may have reached a host.
    isAnnounced: await announcer.announce(effect.step, 'this'),
    logIntents: () => log.append(intents),
    onProgress: throttleProgress(parts),
  });
};

/** Sends the commands that run a hook, and logs all their output. */
async function sendAndLogHook(effect: EffectOf<'run'>, parts: SendStepParts, controls?: Controls) {
  const outcomes = await announceAndSend(effect, parts, controls);
  const output = { stdout: outcomes.map(outputWithHost).join(''), stderr: '' };
  parts.log.writeOutcome(effect.step, effect.attempt, { ...mergeOutcomes(outcomes), ...output });
  return outcomes;
}

/** A drain that fails on one host ends the others, too: no stop can follow, and meanwhile all would stay out of service. */
function drainControls(
  { alongside = [] }: EffectOf<'run'>,
  { interruption, onDrainEnded }: SendStepParts,
): Controls {
  const failure = Promise.withResolvers<void>();
  return {
    laterInput: Promise.race([interruption, failure.promise]).then(() => INTERRUPT_LINE),
    onEnded: ({ on, outcome }) => {
      if (alongside.length === 0) return;
      onDrainEnded(on);
      if (!succeeded(outcome)) failure.resolve();
    },
  };
}

/** Runs a hook on all its hosts. If it fails on one, the others are put back: each alone, so that a lost one keeps none waiting. */
async function sendHook(effect: EffectOf<'run'>, parts: SendStepParts): Promise<EventOf<'hook-outcome'>> {
  const { step, attempt } = effect;
  const isDrain = effect.hook?.name === 'before-stop';
  const outcomes = await sendAndLogHook(effect, parts, isDrain ? drainControls(effect, parts) : undefined);
  const failed = outcomes.filter(({ outcome }) => !succeeded(outcome)).map(({ on }) => on);
  const others =
    failed.length > 0 ? (effect.hook?.putBack ?? []).filter(({ on }) => !failed.includes(on)) : [];
  // The lock records have this step already, and announcements side by side would void each other.
  const announced = { ...parts, announcer: { ...parts.announcer, announce: async () => true } };
  const hook = { name: 'after-start', putBack: [] } as const;
  const sending = others.map((sent) =>
    sendAndLogHook({ kind: 'run', step, attempt, hook, ...sent }, announced),
  );
  return { kind: 'hook-outcome', attempt, outcomes, putBack: (await Promise.all(sending)).flat() };
}

/** Sends the commands of a step and of its batch, logs how they ended, and returns that as an event for the engine. */
const sendOwnCommands = async (
  effect: EffectOf<'run'>,
  parts: SendStepParts,
): Promise<EventOf<'outcome'>> => {
  const { step, attempt, alongside = [], batch: laterSteps = [], jobCommands } = effect;
  const outcomes = await announceAndSend(effect, parts);
  const stepCommandCount = 1 + alongside.length;
  const ofStep = outcomes.slice(0, stepCommandCount);
  const mergeInJob = (id: string, ofJobs: typeof outcomes) =>
    mergeOutcomes(ofJobs.map(({ on, outcome: ofJob }) => ({ on, outcome: outcomeInJob(ofJob, id) })));
  const outcome = jobCommands ? mergeInJob(step, ofStep) : mergeOutcomes(ofStep);
  const batch = laterSteps.map((later, index) => {
    // A later step has exactly one command, whose outcome `mergeOutcomes` only unwraps.
    const position = stepCommandCount + index;
    return { step: later.step, outcome: mergeOutcomes(outcomes.slice(position, position + 1)) };
  });
  parts.log.writeOutcome(step, attempt, outcome);
  for (const later of batch) parts.log.writeOutcome(later.step, attempt, later.outcome);
  for (const [id, commands] of Map.groupBy(jobCommands ?? [], (later) => later.step)) {
    const ofItsHosts = ofStep.filter(({ on }) => commands.some((later) => later.on === on));
    parts.log.writeOutcome(id, attempt, mergeInJob(id, ofItsHosts));
  }
  return { kind: 'outcome', attempt, outcome, batch };
};

/** Sends what an effect asks for: the commands of a step, or a hook around it. */
export const sendStep = (effect: EffectOf<'run'>, parts: SendStepParts): Promise<RunEvent> =>
  effect.hook ? sendHook(effect, parts) : sendOwnCommands(effect, parts);
