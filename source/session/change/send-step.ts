import type { Clock, Millis } from '../../base/time.ts';
import { mergeOutcomes, outputWithHost } from '../../change/engine/parallel-outcome.ts';
import type { EffectOf, EventOf } from '../../change/engine/run.ts';
import type { HostCommand } from '../../change/steps/action.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Progress, succeeded } from '../../remote/command.ts';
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
  /** Resolves if a person stops waiting for the commands. */
  readonly interruption: Promise<void>;
  readonly onHostEnded: (host: HostAddress) => void;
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

/** A command that fails on one host ends the others, too: its step can't succeed any more, and their hosts would only wait. */
function controlsOf(
  { interruptLine, alongside }: EffectOf<'run'>,
  { interruption, onHostEnded }: SendStepParts,
): Controls {
  if (interruptLine === undefined) return {};
  const failure = Promise.withResolvers<void>();
  return {
    laterInput: Promise.race([interruption, failure.promise]).then(() => interruptLine),
    onEnded: ({ on, outcome }) => {
      if (alongside === undefined) return;
      onHostEnded(on);
      if (!succeeded(outcome)) failure.resolve();
    },
  };
}

/**
 * Writes the step to the lock records, and sends all commands of the effect. The outcomes are in this order: the step's
 * main command, its further commands (`alongside`), then one for each later step that is sent with it (`batch`).
 */
const announceAndSend = async (effect: EffectOf<'run'>, parts: SendStepParts) => {
  const { access, log, announcer } = parts;
  const { alongside = [], batch = [], jobCommands = [] } = effect;
  // A person's confirmation is logged only once, with the first command.
  const asEffect = (other: HostCommand) => ({ ...effect, ...other, answer: undefined });
  const commands = [effect, ...[...alongside, ...batch].map(asEffect)];
  if (access === null) return noneSent(commands, 'this is only a plan.');
  const intents = [...commands, ...jobCommands.map(asEffect)].map(log.entryFor);
  // 'this' tells a console that resumes the change that this step's commands may have reached a host.
  const isAnnounced = await announcer.announce(effect.detour?.recordedAs ?? effect.step, 'this');
  const send = (together: typeof commands, entries: typeof intents) =>
    sendCommands(together, {
      ...access,
      ...controlsOf(effect, parts),
      isAnnounced,
      logIntents: () => log.append(entries),
      onProgress: throttleProgress(parts),
    });
  if (!effect.isEachAlone) return send(commands, intents);
  return (await Promise.all(commands.map((one, at) => send([one], intents.slice(at, at + 1))))).flat();
};

/** Sends the commands of a step and of its batch, logs how they ended, and returns that as an event for the engine. */
export const sendStepCommands = async (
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
  // No postcondition shows the result of a detour, so the log gets the output of all its hosts.
  const output = effect.detour && { stdout: ofStep.map(outputWithHost).join(''), stderr: '' };
  parts.log.writeOutcome(step, attempt, { ...outcome, ...output });
  for (const later of batch) parts.log.writeOutcome(later.step, attempt, later.outcome);
  for (const [id, commands] of Map.groupBy(jobCommands ?? [], (later) => later.step)) {
    const ofItsHosts = ofStep.filter(({ on }) => commands.some((later) => later.on === on));
    parts.log.writeOutcome(id, attempt, mergeInJob(id, ofItsHosts));
  }
  return { kind: 'outcome', attempt, outcome, ofHosts: ofStep, batch };
};
