import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { didNotRun, mergeOutcomes, outputWithHost } from '../../change/engine/parallel-outcome.ts';
import type { EffectOf, EventOf } from '../../change/engine/run.ts';
import type { HostCommand, HostOutcome } from '../../change/steps/action.ts';
import { lastErrorLine } from '../../host/reasons.ts';
import { type Progress, succeeded } from '../../remote/command.ts';
import { outcomeInJob } from '../../remote/job.ts';
import type { ChangeLog } from './change-log.ts';
import { type HostAccess, noneSent, sendCommands, unsent } from './send-commands.ts';
import type { StepAnnouncer } from './step-announcer.ts';

type SendStepParts = {
  /** Null for a plan. */
  readonly access: HostAccess | null;
  readonly log: ChangeLog;
  readonly announcer: StepAnnouncer;
  readonly clock: Clock;
  readonly onProgress: (progress: Progress) => void;
};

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
const announceAndSend = async (effect: EffectOf<'run'>, parts: SendStepParts) => {
  const { access, log, announcer } = parts;
  const { alongside = [], batch = [], jobCommands = [] } = effect;
  // A person's confirmation is logged only once, with the first command.
  const asEffect = (other: HostCommand) => ({ ...effect, ...other, confirmed: undefined });
  const commands = [effect, ...[...alongside, ...batch].map(asEffect)];
  if (access === null) return noneSent(commands, 'this is only a plan.');
  const intents = [...commands, ...jobCommands.map(asEffect)].map(log.entryFor);
  return sendCommands(commands, {
    ...access,
    // 'this' tells a console that resumes the change that this step's commands may have reached a host.
    isAnnounced: await announcer.announce(effect.step, 'this'),
    logIntents: () => log.append(intents),
    onProgress: throttleProgress(parts),
  });
};

/** Sends commands that belong to the step but are not its own, and logs all their output. */
async function sendBeside(
  effect: EffectOf<'run'>,
  [first, ...alongside]: readonly HostCommand[],
  parts: SendStepParts,
) {
  if (first === undefined) return [];
  const outcomes = await announceAndSend(
    { ...effect, ...first, alongside, batch: [], jobCommands: [] },
    parts,
  );
  const merged = mergeOutcomes(outcomes);
  const output = { stdout: outcomes.map(outputWithHost).join(''), stderr: '' };
  parts.log.writeOutcome(effect.step, effect.attempt, { ...merged, ...output });
  return outcomes;
}

/** Takes back the preparations of these hosts. Each is sent alone, so that a lost host keeps no other waiting. */
async function cancelPreparations(
  effect: EffectOf<'run'>,
  hosts: readonly HostOutcome[],
  parts: SendStepParts,
) {
  // The lock records have had this step since its preparations, and announcements side by side would void each other.
  const announced = { ...parts, announcer: { ...parts.announcer, announce: async () => true } };
  const sending = (effect.preparations ?? [])
    .filter(({ on }) => hosts.some((host) => host.on === on))
    .map(({ on, cancel }) => sendBeside(effect, [{ on, command: cancel }], announced));
  return (await Promise.all(sending)).flat();
}

function describeUnprepared({ on, outcome }: HostOutcome): Message {
  const cause = 'why' in outcome ? outcome.why.text : lastErrorLine(`${outcome.stdout}\n${outcome.stderr}`);
  return msg`the part that must come first was not seen to pass on ${hostRef(on)}: ${cause}`;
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
  if (effect.preparations) await cancelPreparations(effect, ofStep.filter(didNotRun), parts);
  return { kind: 'outcome', attempt, outcome, batch };
};

async function sendWithPreparations(
  given: EffectOf<'run'>,
  parts: SendStepParts,
): Promise<EventOf<'outcome'>> {
  const { attempt, preparations = [] } = given;
  const prepared = await sendBeside(given, preparations, parts);
  if (prepared.every(didNotRun)) return { kind: 'outcome', attempt, outcome: mergeOutcomes(prepared) };
  const effect = { ...given, confirmed: undefined };
  const failed = prepared.find(({ outcome }) => !succeeded(outcome));
  if (failed === undefined) return sendOwnCommands(effect, parts);
  const cancelled = await cancelPreparations(
    effect,
    prepared.filter(({ outcome }) => succeeded(outcome)),
    parts,
  );
  const outcome = { ...unsent(describeUnprepared(failed)), preparations: [...prepared, ...cancelled] };
  return { kind: 'outcome', attempt, outcome };
}

/** Sends a step. If it has preparations, its own commands go out only once all of these have succeeded. */
export const sendStep: typeof sendOwnCommands = (effect, parts) =>
  effect.preparations ? sendWithPreparations(effect, parts) : sendOwnCommands(effect, parts);
