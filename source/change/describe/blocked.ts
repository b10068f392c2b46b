import { hasPart, hostRef, hostsIn, type Message, messageKey, msg } from '../../base/text/message.ts';
import { type CheckRecord, resultTexts } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import { type Step, trafficOf } from '../steps/step.ts';
import { detailLines } from './effects.ts';
import {
  choiceAction,
  type DraftPanel,
  leaveAction,
  line,
  lockHintLines,
  type Panel,
  panel,
  panelAction,
  rollbackAction,
  skipAction,
} from './panel.ts';
import { distinctReasons } from './reasons.ts';
import { titleOfChange } from './titles.ts';
import { warningsPanel } from './warnings.ts';

/** How many failed checks the panel shows. */
const MOST_SENTENCES = 4;

/** Returns one result for each different text, which by default is its explanation. */
export const distinctResults = (
  checks: readonly CheckRecord[],
  textOf = (one: CheckRecord) => one.because,
) => [...new Map(checks.map((one) => [messageKey(textOf(one)), one])).values()];

/** Whether a blocking check already tells the user what to run: a weave-console command, or shell commands for a host. */
export const hasOwnAdvice = (blocks: readonly CheckRecord[]): boolean =>
  blocks.some(({ because, details }) => details !== undefined || hasPart(because, 'command'));

/** A function that returns the lines about the finding that causes these blocks of a plan, if there is one. */
export type LikelyCause = (blocks: readonly CheckRecord[]) => readonly Message[];

/** What the panel of a blocked step needs to know from outside the change. */
export type BlockedOptions = {
  /** Whether a panel fits on the screen. Warnings that don't fit are shown after the others. */
  readonly fits?: (panel: Panel) => boolean;
  readonly likelyCause?: LikelyCause;
};

/** Builds the panel of a step whose preconditions don't pass: what blocks it or, if nothing does, its warnings. */
export const blockedPanel = (run: Run, step: Step, { fits, likelyCause }: BlockedOptions): DraftPanel => {
  const open = currentUnresolvedChecks(run);
  const isPlan = run.lock.kind === 'none';
  const leave = leaveAction(run);
  const blocks = open.filter(({ level }) => level !== 'warn');
  if (blocks.length === 0) return warningsPanel(run, fits);
  const asksPerson = (id: string) =>
    run.context && lookUpHost(run.context, id).problem?.waitsFor === 'person';
  if (blocks.some(({ because }) => hostsIn(because).some(asksPerson)))
    return panel('busy', 'logging in', ['The checks go on after the login.'], [leave]);
  const shown = distinctReasons(blocks, run.context);
  const explanations = shown.map(resultTexts);
  const cause = isPlan && !hasOwnAdvice(shown.slice(0, MOST_SENTENCES)) ? (likelyCause?.(shown) ?? []) : [];
  const started = trafficOf(step)?.only;
  const headline = started
    ? msg`Weave runs on ${hostRef(started)}, but its traffic is not proved`
    : msg`${isPlan ? titleOfChange(run) : step.title}: not possible now`;
  return panel(
    'bad',
    isPlan ? ['blocked', 'nothing was changed'] : 'blocked',
    [
      line(headline, { tone: 'critical', label: '✖ ' }),
      '',
      ...detailLines(explanations.slice(0, MOST_SENTENCES).flat()),
      ...(cause.length === 0 ? [] : ['', ...detailLines(cause)]),
      ...lockHintLines(run, explanations.flat()),
      '',
      isPlan
        ? 'Checked every few seconds. Nothing runs before you start it.'
        : 'Checked every few seconds. When it is fixed, you are asked again.',
    ],
    [
      ...(blocks.some(({ mandatory }) => !mandatory)
        ? [panelAction('override', 'override (asks for a reason and the cluster name)', 'override')]
        : []),
      ...(isPlan ? [] : skipAction(run, step)),
      ...choiceAction(run),
      ...rollbackAction(run, step),
      panelAction('check', 'check now'),
      leave,
    ],
  );
};
