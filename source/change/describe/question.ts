import { lowerFirst } from '../../base/text/formatting.ts';
import { hostRef, type Message, messageKey, msg } from '../../base/text/message.ts';
import type { Confirmation } from '../../journal/entry.ts';
import { waitingAnswer, wordToType } from '../engine/consent.ts';
import { laterTurns } from '../engine/question.ts';
import { risksOf } from '../engine/risks.ts';
import type { Answer, PhaseOf, Run, RunEffect } from '../engine/run.ts';
import { allSteps, currentStep } from '../engine/run-update.ts';
import { hasChangedNothing } from '../engine/stop-rules.ts';
import { commandOf, partialRetryTitle, type Step, stepUndo } from '../steps/step.ts';
import { mergeUndos } from '../steps/undo.ts';
import { hasGroupTitle, hostCount, isHostByHost, stepsTitle } from '../tasks/tasks.ts';
import { formatStepHosts, renderForRun, withFullNames } from '../tasks/titles.ts';
import { detailLines, effectsForLog, questionEffectLines } from './effects.ts';
import { fallbackReasonLines } from './fallback.ts';
import {
  criticalLine,
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  onlyInKeyBar,
  type PanelAction,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { describeOutage, describeRisks, isIrreversible } from './risks.ts';

// Builds the question that the operator answers before a step runs, such as "Stop weave on h1?": the panel with its
// effects and answers (`questionPanel`), and the log's record of what was confirmed (`confirmationIn`).

/**
 * The phase in which a step waits for confirmation. Its question may also ask about later steps of the same group, such
 * as the same edit on other hosts.
 */
type Ready = PhaseOf<'ready'>;

/** Returns the steps that one question covers. */
const askedSteps = (run: Run, { question }: Ready): readonly Step[] =>
  allSteps(run).filter(({ id }) => question.steps.has(id));

/** Returns the title of the question about these steps, of which `step` is the first. */
const questionTitle = (run: Run, step: Step, asked: readonly Step[]): Message =>
  partialRetryTitle(step, run.context) ?? stepsTitle(run, asked);

/** Returns the answer to that question for the key bar: `start h6`, `update PEERS`. */
const answerLabel = (run: Run, step: Step, asked: readonly Step[]): Message => {
  if (partialRetryTitle(step, run.context) !== null) return 'retry';
  const groupLabel = hasGroupTitle(run, asked) ? step.group?.label?.(hostCount(asked)) : undefined;
  return groupLabel ?? step.label ?? lowerFirst(stepsTitle(run, asked));
};

/** Builds the log's record of an answer: the question and the effects that were confirmed. */
const buildConfirmation = (answer: Answer): Confirmation | undefined => {
  const run = withFullNames(answer.asked);
  const [step, phase] = [currentStep(run), run.phases[run.at]];
  if (!step || phase?.phase !== 'ready') return undefined;
  const asked = askedSteps(run, phase);
  const confirmed = allSteps(run).filter(({ id }) => answer.steps.includes(id));
  // The answer "all the rest" also confirms steps on hosts that the question did not name.
  const later = confirmed.filter((confirmedStep) => !asked.includes(confirmedStep));
  const rest = later.length > 0 ? `, then ${formatStepHosts(run, later)} without asking` : '';
  return {
    question: renderForRun(run, msg`${questionTitle(run, step, asked)}${rest}?`),
    shown: effectsForLog(run, confirmed),
    ...(wordToType(run, step) !== undefined && { typed: step.confirmWord }),
    // The question was about several hosts, but the operator answered it for the first one only.
    ...(confirmed.length < asked.length && isHostByHost(asked) && { only: step.on ?? '' }),
  };
};

/** Returns what a person has confirmed with an effect, if anything. The end of the work on a host has a key, and no question. */
export function confirmationIn(effect: RunEffect): Confirmation | undefined {
  if ('answer' in effect && effect.answer) return buildConfirmation(effect.answer);
  return effect.kind === 'said'
    ? { question: 'The work on the host is done, without a reboot', shown: [] }
    : undefined;
}

/** Says in which order these steps on several hosts run. */
const describeOrder = (steps: readonly Step[]): string => {
  const batched = steps.filter((step) => commandOf(step)?.batch !== undefined);
  // A batch goes to one host first, then to the others together. With two hosts, that is one after the other.
  return batched.length > 2 ? 'all at once after the first' : 'one after the other';
};

function answerActions(run: Run, step: Step, phase: Ready, outage: Message | null): readonly PanelAction[] {
  const asked = askedSteps(run, phase);
  const hasSeveralHosts = isHostByHost(asked) && asked.every(({ on }) => on !== null);
  const actions: PanelAction[] = [];
  if (step.action.kind === 'human') {
    actions.push(panelAction('yes', step.action.when, step.label ?? step.action.when));
  } else {
    const order = hasSeveralHosts ? `, ${describeOrder(asked)}` : '';
    const does = msg`${lowerFirst(questionTitle(run, step, asked))}${order}`;
    actions.push(panelAction('yes', does, answerLabel(run, step, asked)));
  }

  if (hasSeveralHosts) {
    const host = hostRef(step.on);
    const onlyFirst = panelAction('first', msg`only ${host}, then ask again`, msg`only ${host}`);
    // `nameless` is the label for a key bar that has no room for the host's name.
    actions.push({ ...onlyFirst, nameless: 'first' });
  }
  // In a rolling change each peer has a turn, and the operator may confirm all later turns in advance.
  const laterHosts = formatStepHosts(run, laterTurns(run, step, phase.question));
  if (laterHosts) {
    const cost = outage ? ', cutting off each alike' : '';
    const does = `and then ${laterHosts} without asking${cost}; stop at the first fault`;
    actions.push(panelAction('rest', does, 'all the rest'));
  }
  return [
    ...actions,
    ...rollbackAction(run, step),
    ...skipAction(run, step, hasSeveralHosts),
    onlyInKeyBar(leaveAction(run)),
  ];
}

function undoLines(run: Run, steps: readonly Step[]) {
  const undos = steps.map((step) => ({ on: step.on ?? '', ...stepUndo(step, run.context) }));
  return mergeUndos(undos).map((text, index) => line(index === 0 ? msg`Undo: ${text}` : text));
}

/** Whether another host has had the same step on this patch day. Its reason is said once, and its risks each time. */
const repeatsLastTurn = (run: Run, { on, why }: Step): boolean =>
  run.procedure.isPatchDay === true &&
  allSteps(run).some(
    (other) => other.on !== on && run.sent.has(other.id) && messageKey(other.why) === messageKey(why),
  );

function reasonLines(run: Run, step: Step, asked: readonly Step[]) {
  const groupReason = hasGroupTitle(run, asked) ? step.group?.why : undefined;
  return repeatsLastTurn(run, step) ? [] : [indentedLine(groupReason || step.why)];
}

/** Builds the panel that asks to confirm a step or a group of steps, with their outage, their effects, and how to undo them. */
export const questionPanel = (run: Run, step: Step, phase: Ready): DraftPanel => {
  const needsTypedWord = step.confirmWord !== undefined;
  const asked = askedSteps(run, phase);
  const title = questionTitle(run, step, asked);
  const { context } = run;
  const atRisk = context && risksOf(run, context, asked);
  const outage = atRisk && describeOutage(run, context, atRisk.losses);
  const risks = (atRisk ? describeRisks(run, context, atRisk) : []).map((risk) =>
    indentedLine(risk, 'warning', '▲ '),
  );
  // If a failure has started a rollback, the question begins with it, unless this step is being retried.
  const rollbackCause = run.sent.has(step.id) ? undefined : run.rollbackCause;
  const isHighRisk = needsTypedWord || isIrreversible(run, asked);
  const caution = step.action.kind === 'human' ? 'only you can check this' : "can't be undone";
  return panel(
    'decision',
    isHighRisk ? ['your decision', caution] : 'your decision',
    [
      ...(rollbackCause ? [criticalLine(rollbackCause), ''] : []),
      renderForRun(isHighRisk ? withFullNames(run) : run, msg`${title}?`),
      '',
      ...(risks.length > 0 ? [...risks, ''] : []),
      ...fallbackReasonLines(run, asked),
      ...questionEffectLines(run, asked),
      ...reasonLines(run, step, asked),
      ...detailLines(run.context ? step.advice?.(run.context) : []),
    ],
    answerActions(run, step, phase, outage),
    needsTypedWord ? [] : undoLines(run, asked),
  );
};

/** Builds the panel of the question that is asked ahead of its step; null if there is none. */
export function aheadPanel(run: Run): DraftPanel | null {
  const { ahead } = run;
  const [step, phase] = [ahead && currentStep(ahead), ahead?.phases[ahead.at]];
  if (!ahead || !step || phase?.phase !== 'ready') return null;
  const question = questionPanel(ahead, step, phase);
  const running = hasChangedNothing(run) ? 'all hosts and their traffic' : 'that the last step holds';
  // All other keys act on the step that is still under way.
  const answers = question.actions.filter(({ action }) => ['yes', 'first', 'rest'].includes(action));
  return {
    ...question,
    actions: [...answers, onlyInKeyBar(leaveAction(run))],
    below: [
      line(`Still checking ${running}. Your answer waits for that.`, { label: '◐ ' }),
      ...question.below,
    ],
  };
}

/** Ends the panel of a wait with the note that an early answer waits, too. */
export function withWaitingAnswer(run: Run, shown: DraftPanel): DraftPanel {
  if (!waitingAnswer(run)?.isEarly) return shown;
  return {
    ...shown,
    lines: [
      ...shown.lines,
      line(''),
      line('Your answer is noted. It takes effect once all checks have passed.'),
    ],
  };
}
