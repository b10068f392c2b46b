import type { StyledText } from '../../cluster/describe/peer-status.ts';
import type { CheckRecord } from '../checks/check.ts';
import { canRestore } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import {
  canRollBack,
  hasChangedNothing,
  isSafeToAbandon,
  needsNoResume,
  stepsSkippedTogether,
} from '../engine/run-steps.ts';
import { optionalReason, type Step } from '../steps/step.ts';
import { formatForDisplay, hostName } from './titles.ts';

/** One line of a panel. */
export type PanelLine = StyledText & {
  readonly indent?: number;
  /** Marks a command or a line of a file: it is never wrapped, and its addresses are not replaced with names. */
  readonly keep?: true;
  /** Text at the right edge, such as the elapsed time. */
  readonly right?: string;
};

/** Builds a panel line, in the plain tone unless `given` has another. */
export const line = (text: string, given: Partial<PanelLine> = {}): PanelLine => ({
  tone: 'plain',
  text,
  ...given,
});
/** Builds a panel line that is indented by two columns. */
export const indentedLine = (text: string, tone: StyledText['tone'] = 'plain'): PanelLine =>
  line(text, { tone, indent: 2 });

/** Replaces host addresses with names in panel lines, except in commands and lines of files. */
export const linesWithHostNames = (run: Run, lines: readonly PanelLine[]): readonly PanelLine[] =>
  lines.map((one) => (one.keep ? one : { ...one, text: formatForDisplay(run, one.text) }));

/** What a person can do with a change. The screen maps it to keys. */
export type ChangeAction =
  | 'yes'
  | 'first'
  | 'rest'
  | 'choice'
  | 'accept'
  | 'override'
  | 'check'
  | 'log'
  | 'start'
  | 'back'
  | 'skip'
  | 'pause'
  | 'ticket'
  | 'cancel'
  | 'copy'
  | 'close';

/** An action that a panel offers, with its descriptions. */
export type PanelAction = {
  readonly action: ChangeAction;
  /** The description in the panel. Empty if the key bar is enough. */
  readonly does: string;
  /** The label in the key bar, in at most three words. */
  readonly label: string;
};

/** The box on the change screen that shows what matters now: a question, a result, or what the change waits for. */
export type Panel = {
  readonly kind: 'plan' | 'decision' | 'busy' | 'warning' | 'unknown' | 'bad' | 'good';
  readonly title: string;
  readonly lines: readonly PanelLine[];
  readonly actions: readonly PanelAction[];
  /** Text for the line under the panel. */
  readonly below: readonly string[];
  /** The warnings that the panel shows. Its `accept` action accepts these, and no others. */
  readonly accepts?: readonly CheckRecord[];
};

/** Builds a panel. Strings among `lines` become plain lines. */
export const panel = (
  kind: Panel['kind'],
  title: string,
  lines: readonly (string | PanelLine)[],
  actions: readonly PanelAction[],
  below: readonly string[] = [],
): Panel => ({
  kind,
  title,
  lines: lines.map((one) => (typeof one === 'string' ? line(one) : one)),
  actions,
  below,
});

/** Builds an action for a panel. `does` is shown in the panel, `label` in the key bar. */
export const panelAction = (action: ChangeAction, does: string, label = does): PanelAction => ({
  action,
  does,
  label,
});
/** Returns the action that leaves a change now: it cancels a plan, and ends or pauses a started change. */
export const leaveAction = (run: Run): PanelAction => {
  if (run.lock.kind === 'none') return cancelAction;
  if (hasChangedNothing(run))
    return panelAction('pause', 'end this change: nothing was changed yet', 'end change');
  if (isSafeToAbandon(run)) return panelAction('pause', 'pause, and free the lock', 'pause');
  if (needsNoResume(run)) return panelAction('pause', 'stop watching, and free the lock', 'stop watching');
  return panelAction('pause', 'pause, so that anyone can resume', 'pause');
};
/** Returns the action that rolls back the change, or the upgrade of the step's host; empty if that isn't possible. */
export const rollbackAction = (run: Run, { on }: Step): readonly PanelAction[] => {
  if (canRestore(run))
    return [panelAction('back', 'roll back: restore the old files and settings', 'roll back')];
  return canRollBack(run)
    ? [panelAction('back', `end the upgrade, and plan the rollback of ${on}`, 'roll back')]
    : [];
};
/** Returns the action that opens a plan again with the choice that it offers; empty if it offers none, or has started. */
export const choiceAction = ({ procedure: { choice }, lock }: Run): readonly PanelAction[] =>
  choice && lock.kind === 'none' ? [panelAction('choice', choice.does, choice.label)] : [];
/** The action that discards a plan. */
export const cancelAction = panelAction('cancel', 'cancel');

/**
 * Returns a list with the action that skips an optional step, or an empty list for a required step. Set `many` if the
 * question covers several hosts: an action that skips only one of them then names it (`skip h1`).
 */
export const skipAction = (run: Run, step: Step, many = false): readonly PanelAction[] => {
  const why = optionalReason(step, run.context);
  const who = many && stepsSkippedTogether(run, step).length === 1 ? ` ${hostName(run, step.on ?? '')}` : '';
  return why === null ? [] : [panelAction('skip', `skip${who}: ${why}`, 'skip')];
};

/**
 * Returns lines that explain that this change's lock blocks the other change that `advice` suggests. Empty for a plan,
 * or if `advice` suggests none. With `canGoOn` they advise to finish this change, and otherwise to leave it. The hint is
 * kept out of the check's text, because a warning whose text changes must be accepted again.
 */
export const lockHintLines = (run: Run, advice: string, canGoOn = false): readonly string[] => {
  if (run.lock.kind === 'none' || !/weave-console (?!history)|sync (?:the )?config/i.test(advice)) return [];
  const leave = needsNoResume(run)
    ? 'Free it first: p.'
    : 'Repair by hand, or leave this one half done: pause (p), then force unlock (l, x).';
  return ['', `The lock keeps other changes out. ${canGoOn ? 'Finish this one first.' : leave}`];
};
