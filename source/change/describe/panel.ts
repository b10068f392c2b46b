import type { StyledText } from '../../cluster/describe/peer-status.ts';
import type { Run } from '../engine/run.ts';
import {
  canRollBack,
  changedNothing,
  isAtRest,
  needsNoResume,
  skippedTogether,
} from '../engine/run-steps.ts';
import { type Step, whyOptional } from '../steps/step.ts';
import { hostName, withNames } from './titles.ts';

/** One line of a panel. `keep`: a command or a line of a file. It is never wrapped. */
export type PanelLine = StyledText & {
  readonly indent?: number;
  readonly keep?: true;
  readonly right?: string;
};

export const line = (text: string, given: Partial<PanelLine> = {}): PanelLine => ({
  tone: 'plain',
  text,
  ...given,
});
export const inside = (text: string, tone: StyledText['tone'] = 'plain'): PanelLine =>
  line(text, { tone, indent: 2 });

/** With names instead of addresses, but not in commands and files. */
export const namedLines = (run: Run, lines: readonly PanelLine[]): readonly PanelLine[] =>
  lines.map((one) => (one.keep ? one : { ...one, text: withNames(run, one.text) }));

/** What a person can do with a change. The screen maps it to keys. */
export type ChangeAction =
  | 'yes'
  | 'first'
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

export type PanelAction = {
  readonly action: ChangeAction;
  /** For the panel. Empty if the key bar is enough. */
  readonly does: string;
  /** For the key bar, in at most three words. */
  readonly label: string;
};

/** What matters about a change now: a question, a result, or what it waits for. */
export type Panel = {
  readonly kind: 'plan' | 'decision' | 'busy' | 'warning' | 'unknown' | 'bad' | 'good';
  readonly title: string;
  readonly lines: readonly PanelLine[];
  readonly actions: readonly PanelAction[];
  /** For the line under the panel. */
  readonly below: readonly string[];
};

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

export const act = (action: ChangeAction, does: string, label = does): PanelAction => ({
  action,
  does,
  label,
});
export const leaving = (run: Run): PanelAction => {
  if (run.lock.kind === 'none') return cancel;
  if (changedNothing(run)) return act('pause', 'end this change: nothing was changed yet', 'end change');
  if (isAtRest(run)) return act('pause', 'pause, and free the lock', 'pause');
  if (needsNoResume(run)) return act('pause', 'stop watching, and free the lock', 'stop watching');
  return act('pause', 'pause, so that anyone can resume', 'pause');
};
export const backAction = (run: Run, { on }: Step): readonly PanelAction[] =>
  canRollBack(run) ? [act('back', `end the upgrade, and plan the rollback of ${on}`, 'roll back')] : [];
export const cancel = act('cancel', 'cancel');

/** The action to skip a step, if that is possible: `skip h1` where the question is about more hosts than it can skip. */
export const skipAction = (run: Run, step: Step, many = false): readonly PanelAction[] => {
  const why = whyOptional(step, run.context);
  const who = many && skippedTogether(run, step).length === 1 ? ` ${hostName(run, step.on ?? '')}` : '';
  return why === null ? [] : [act('skip', `skip${who}: ${why}`, 'skip')];
};

/**
 * The way to another change that a check advises. The check itself must say the same as in the plan, or what was accepted
 * there is asked again.
 */
export const wayToAdvised = (run: Run, advice: string, canGoOn = false): readonly string[] => {
  if (run.lock.kind === 'none' || !/weave-console (?!history)|sync (?:the )?config/i.test(advice)) return [];
  const leave = needsNoResume(run)
    ? 'Free it first: p.'
    : 'Repair by hand, or leave this one half done: pause (p), then force unlock (l, x).';
  return ['', `The lock keeps other changes out. ${canGoOn ? 'Finish this one first.' : leave}`];
};
