import { memoize } from '../../base/memoize.ts';
import type { Millis } from '../../base/time.ts';
import { succeeded } from '../../remote/command.ts';
import type { CheckContext } from '../checks/check.ts';
import { allPass } from '../checks/result.ts';
import { restOfJob } from '../steps/job.ts';
import { maintenanceOf, type Step } from '../steps/step.ts';
import { currentUnresolvedChecks, needsOnlyTime } from './preconditions.ts';
import { laterTurns, questionAbout } from './question.ts';
import type { Consent, EventOf, PhaseOf, Question, Risk, Run, StepPhase } from './run.ts';
import { allSteps, askedRun, currentStep } from './run-update.ts';

// Grants and withdraws consent: no other file reads or writes `run.consent`. Every answer is `pending` first, whether it
// came on time or ahead of its step, and is `given` once that step has passed its checks. One rule, `covers`, says for
// each step whether the person has seen all that is now at stake.

const byWhat = memoize((risks: readonly Risk[]) => Map.groupBy(risks, ({ what }) => what));

const isAmong = (risks: readonly Risk[], { what, name, isJob }: Risk): boolean =>
  byWhat(risks)
    .get(what)
    ?.some((one) => one.name === undefined || one.name === name || (one.isJob && isJob)) === true;

/** Adds those `earlier` risks that have a name. One without stands for all only as long as the screen says so. */
const withNamed = (risks: readonly Risk[], earlier: readonly Risk[]): readonly Risk[] => [
  ...risks,
  ...earlier.filter((one) => one.name !== undefined && !isAmong(risks, one)),
];

/** Whether whoever has `seen` one question knows the steps `ids` of another, and all its risks. A risk may have gone. */
function covers(
  { consent }: Run,
  seen: Question | undefined,
  question: Question,
  ids: readonly string[],
): boolean {
  if (seen === undefined) return false;
  const isAsSeen = (id: string) => {
    const fingerprint = question.steps.get(id);
    return fingerprint !== undefined && seen.steps.get(id)?.same(fingerprint) === true;
  };
  return (
    ids.every(isAsSeen) &&
    question.risks.every((risk) => isAmong(seen.risks, risk) || isAmong(consent.known ?? [], risk))
  );
}

/** The rest of a job goes out with its first step, and so can't be confirmed apart from it. */
const sentWith = (run: Run, step: Step): readonly string[] =>
  [step, ...restOfJob(allSteps(run), step)].map(({ id }) => id);

const withConsent = (run: Run, more: Consent): Run => ({ ...run, consent: { ...run.consent, ...more } });

/** Lets a question keep the id of the one on the screen unless it has something new, for whoever is reading or typing. */
export function continuingQuestion(run: Run, ready: PhaseOf<'ready'>): PhaseOf<'ready'> {
  const [shown, { steps }] = [askedRun(run).phases[run.at], ready.question];
  if (shown?.phase !== 'ready' || !covers(run, shown.question, ready.question, [...steps.keys()]))
    return ready;
  const risks = withNamed(ready.question.risks, shown.question.risks);
  return { ...ready, confirmationId: shown.confirmationId, question: { steps, risks } };
}

/** Returns the word to type for a step, if any. Whoever has just typed it to vouch for a fact doesn't type it again. */
export const wordToType = ({ consent }: Pick<Run, 'consent'>, step: Step): string | undefined =>
  wordAfter(consent.typedWord, step);

export const wordAfter = (typed: string | undefined, { confirmWord, action }: Step): string | undefined =>
  action.kind !== 'human' && confirmWord === typed ? undefined : confirmWord;

/** Notes an answer. Returns null unless it fits the question on the screen, and the lock is held. */
export function withAnswer(run: Run, event: EventOf<'confirmed'>, now: Millis): Run | null {
  const asked = askedRun(run);
  const [step, phase, { context }] = [currentStep(asked), asked.phases[asked.at], asked];
  if (!step || !context || phase?.phase !== 'ready' || phase.confirmationId !== event.confirmationId)
    return null;
  const word = wordToType(run, step);
  if (run.lock.kind !== 'held' || (word !== undefined && event.typed !== word)) return null;
  const { question } = phase;
  const isWhole = event.group || event.rest || sentWith(asked, step).length > 1;
  const later = questionAbout(asked, context, event.rest ? laterTurns(asked, step, question) : []);
  const steps = new Map([...question.steps, ...later.steps].filter(([id]) => isWhole || id === step.id));
  const [risks, answer] = [[...question.risks, ...later.risks], { asked, steps: [...steps.keys()] }];
  const pending = { steps, risks, answer, step: step.id, at: now, isEarly: asked !== run };
  return withConsent({ ...run, ahead: undefined }, { pending });
}

/** Returns the step that an answer waits for, and when it was given; undefined if none waits. */
export const waitingAnswer = ({ consent: { pending } }: Run) =>
  pending && { step: pending.step, at: pending.at, isEarly: pending.isEarly };

/** Whether steps are under way that a person has confirmed. */
export const hasConsent = ({ consent }: Run): boolean => consent.given !== undefined;

export const isConfirmed = ({ consent }: Run, { id }: Step): boolean => consent.given?.steps.has(id) === true;

/** Whether an earlier question has announced the first attempt of a step, perhaps to the person at another console. */
export const isAnnounced = ({ consent, sent }: Run, step: Step, context: CheckContext): boolean =>
  !sent.has(step.id) && !consent.used?.includes(step.id) && step.confirmedEarlier?.(context) === true;

/** Whether the command of a step was confirmed along with an earlier one, just as the question has it now. */
export const isCovered = (run: Run, step: Step, question: Question): boolean =>
  step.action.kind === 'command' && covers(run, run.consent.given, question, sentWith(run, step));

/** Lets a pending answer take effect, if it is recent and covers the question of this step. Otherwise returns null. */
export function acceptAnswer(run: Run, step: Step, question: Question, maxAge: Millis, now: Millis) {
  const { pending, typedWord, known = [] } = run.consent;
  if (
    pending?.step !== step.id ||
    now - pending.at > maxAge ||
    !covers(run, pending, question, sentWith(run, step))
  )
    return null;
  const { steps, risks, answer } = pending;
  const typed = step.action.kind === 'human' ? step.confirmWord : typedWord;
  const consent = {
    given: { steps, risks },
    pending: undefined,
    known: withNamed(known, risks),
    typedWord: typed,
  };
  return { run: withConsent(run, consent), answer };
}

/** A confirmation allows one attempt. */
export function withConsentUsed(run: Run, ids: readonly string[]): Run {
  const { given, used = [] } = run.consent;
  const steps = new Map([...(given?.steps ?? [])].filter(([id]) => !ids.includes(id)));
  return withConsent(run, { given: given && { ...given, steps }, used: [...used, ...ids] });
}

/** For a decision that changes the course of the run: whatever follows is asked about again. */
export const withoutConsent = (run: Run): Run => withConsent(run, { given: undefined, pending: undefined });

/** Whether a step has met nothing that would make a person think again. Applications may take their time. */
function isAsPlanned(run: Run, phase: StepPhase): boolean {
  switch (phase.phase) {
    case 'ready':
    case 'failed':
    case 'uncertain':
      return false;
    case 'blocked':
      return needsOnlyTime(currentUnresolvedChecks(run));
    case 'running':
      return phase.detour === undefined || phase.detour.purpose.kind === 'prepare';
    case 'verifying':
      return phase.outcome === null || succeeded(phase.outcome);
    default:
      return true;
  }
}

/** Whether the run is only reading or watching, and has found nothing wrong. */
export function isGoingWell({ phases, at, lock, pausing, ended }: Run): boolean {
  const phase = phases[at];
  if (lock.kind !== 'held' || pausing || ended) return false;
  return phase?.phase === 'checking' ? !phase.leaving : phase?.phase === 'verifying' && allPass(phase.checks);
}

/** Withdraws all consent at the first trouble, question or work by hand, and a pending answer at any objection or wait. */
export function withLapsedConsent(run: Run): Run {
  const { given, pending } = run.consent;
  if (!given && !pending) return run;
  const isCalm = run.lock.kind === 'held' && !run.pausing && !maintenanceOf(currentStep(run));
  if (!isCalm || !run.phases.slice(run.at).every((phase) => isAsPlanned(run, phase)))
    return withoutConsent(run);
  return pending && !isGoingWell(run) ? withConsent(run, { pending: undefined }) : run;
}
