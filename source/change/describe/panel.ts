import { hasPart, hostRef, type Message, msg } from '../../base/text/message.ts';
import { formatLine, type Prose, render, renderLines } from '../../base/text/render.ts';
import type { StyledText } from '../../cluster/describe/peer-status.ts';
import type { CheckRecord } from '../checks/result.ts';
import { canRollBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { stepsSkippedTogether } from '../engine/run-steps.ts';
import {
  canRollBackUpgrade,
  hasChangedNothing,
  isSafeToAbandon,
  needsNoResume,
} from '../engine/stop-rules.ts';
import { provedHost, type Step } from '../steps/step.ts';
import { runNames } from '../tasks/titles.ts';
import { skipReason } from './skip-reason.ts';

// The panel of the change screen, with its lines and common actions. A panel is built as a "draft", whose texts are
// messages that hold hosts and commands as data. `renderPanel` then turns these into strings.

/** One line of a panel. `Text` is `Message` in a draft, and `string` after `renderPanelLines`. */
export type PanelLine<Text = string> = {
  readonly tone: StyledText['tone'];
  readonly text: Text;
  /** The places of the commands in a rendered `text`. */
  readonly commands?: Prose['commands'];
  /** The symbol or label at the start of `text`. The rest wraps beside it. */
  readonly label?: string;
  readonly indent?: number;
  /** Marks a command or a line of a file, which is never wrapped between words. */
  readonly keep?: true;
  /** Marks a kept line as a command to paste, which is continued as in a shell. */
  readonly isPasted?: true;
  /** Text at the right edge, such as the elapsed time. */
  readonly right?: string;
  /** What to show in its place where fewer than `columns` are free. */
  readonly narrow?: { readonly columns: number; readonly lines: readonly PanelLine[] };
  /** The text, with its label, that takes its place if that spares the scrolling. An empty one leaves the line out. */
  readonly short?: string;
};

/** A panel line that is not rendered yet. */
export type DraftLine = PanelLine<Message>;

/** Builds a panel line, in the plain tone unless `given` has another. Its `label` is put before the text. */
export const line = (text: Message, given: Partial<PanelLine> = {}): DraftLine => ({
  tone: 'plain',
  ...given,
  text: msg`${given.label ?? ''}${text}`,
});
/** Builds a panel line that is indented by two columns. */
export const indentedLine = (text: Message, tone: StyledText['tone'] = 'plain', label?: string): DraftLine =>
  line(text, { tone, indent: 2, label });

export const warningLine = (text: Message): DraftLine => line(text, { tone: 'warning', label: '▲ ' });

export const criticalLine = (text: Message): DraftLine => line(text, { tone: 'critical', label: '✖ ' });

/** Builds an indented panel line for a command or a line of a file. */
export const verbatimLine = (text: string, tone: StyledText['tone'] = 'plain'): PanelLine => ({
  tone,
  text,
  indent: 2,
  keep: true,
});

/** Builds an indented panel line for a command to paste. */
export const pastedLine = (text: string): PanelLine => ({ ...verbatimLine(text), isPasted: true });

/** Renders panel lines with the names of the change's hosts. A command in one gets a line of its own. */
export const renderPanelLines = (run: Run, lines: readonly DraftLine[]): readonly PanelLine[] =>
  lines.flatMap((draft) =>
    renderLines(draft.text, runNames(run)).map(({ isCommand, ...prose }) =>
      isCommand ? pastedLine(formatLine({ ...prose, isCommand })) : { ...draft, ...prose },
    ),
  );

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
  | 'work-done'
  | 'without'
  | 'waive'
  | 'stop-waiting'
  | 'give-up'
  | 'remove-dead'
  | 'password'
  | 'move'
  | 'pause'
  | 'ticket'
  | 'cancel'
  | 'copy'
  | 'close';

export type PanelAction<Text = Message> = {
  readonly action: ChangeAction;
  /** The description in the panel. Empty if the key bar is enough. */
  readonly does: Text;
  /** The label in the key bar, in at most three words. */
  readonly label: Text;
  /** The rendered label without the names of hosts, for a bar that has no room for them. */
  readonly nameless?: string;
};

/** The box on the change screen that shows what matters now: a question, a result, or what the change waits for. */
export type Panel<Text = string> = {
  readonly kind: 'plan' | 'decision' | 'busy' | 'warning' | 'unknown' | 'bad' | 'good';
  readonly title: Text;
  /** The title without its detail, such as `failed`. */
  readonly shortTitle: string;
  readonly lines: readonly PanelLine<Text>[];
  readonly actions: readonly PanelAction<Text>[];
  /** Text for the line under the panel. */
  readonly below: readonly PanelLine<Text>[];
  /** The results behind the warning that the panel shows. Its `accept` action accepts these, and no others. */
  readonly accepts?: readonly CheckRecord[];
  /** Set if a wait needs a person, who may have walked away since it began. */
  readonly interruptsWait?: true;
};

/** A panel that is not rendered yet. */
export type DraftPanel = Panel<Message>;

/** Builds a panel. Messages among `lines` become plain lines. */
export const panel = (
  kind: Panel['kind'],
  title: string | readonly [short: string, detail: string],
  lines: readonly (Message | DraftLine)[],
  actions: readonly PanelAction[],
  below: readonly DraftLine[] = [],
): DraftPanel => ({
  kind,
  title: typeof title === 'string' ? title : title.join(': '),
  shortTitle: typeof title === 'string' ? title : title[0],
  lines: lines.map((item) => (typeof item === 'string' || 'parts' in item ? line(item) : item)),
  actions,
  below,
});

/** Begins a panel with these lines, and an empty one. */
export const withNotices = (shown: DraftPanel, notices: readonly DraftLine[]): DraftPanel =>
  notices.length === 0 ? shown : { ...shown, lines: [...notices, line(''), ...shown.lines] };

/** Renders a panel with the names of the change's hosts. */
export const renderPanel = (run: Run, draft: DraftPanel): Panel => {
  const withNames = (text: Message) => render(text, runNames(run));
  const withoutNames = (text: Message) =>
    render(text, { host: () => '' })
      .replace(/ +/g, ' ')
      .trim();
  return {
    ...draft,
    title: withNames(draft.title),
    lines: renderPanelLines(run, draft.lines),
    actions: draft.actions.map(({ action, does, label, nameless }) => ({
      action,
      does: withNames(does),
      label: withNames(label),
      nameless: nameless ?? withoutNames(label),
    })),
    below: renderPanelLines(run, draft.below),
  };
};

/** Builds an action for a panel. `does` is shown in the panel, `label` in the key bar. */
export const panelAction = (action: ChangeAction, does: Message, label = does): PanelAction => ({
  action,
  does,
  label,
});

export const onlyInKeyBar = (action: PanelAction): PanelAction => ({ ...action, does: '' });

/** Whether a run is still a plan: it has not taken the cluster's lock. */
export const isPlan = (run: Run): boolean => run.lock.kind === 'none';

/** Returns the action that leaves a change now: it cancels a plan, and ends or pauses a started change. */
export const leaveAction = (run: Run): PanelAction => {
  if (isPlan(run)) return cancelAction;
  if (hasChangedNothing(run))
    return panelAction('pause', 'end this change: nothing was changed yet', 'end change');
  if (isSafeToAbandon(run)) return panelAction('pause', 'pause, and free the lock', 'pause');
  if (needsNoResume(run)) return panelAction('pause', 'stop watching, and free the lock', 'stop watching');
  return panelAction('pause', 'pause, so that anyone can resume', 'pause');
};
/**
 * Returns the action that rolls back; empty if that isn't possible. Some changes restore the old state within the same
 * run (`canRollBack`). An upgrade ends instead, and a new change rolls back the step's host (`canRollBackUpgrade`).
 */
export const rollbackAction = (run: Run, step: Step): readonly PanelAction[] => {
  if (canRollBack(run))
    return [panelAction('back', 'roll back: restore the old files and settings', 'roll back')];
  if (!canRollBackUpgrade(run)) return [];
  const on = step.on ?? provedHost(step) ?? null;
  return [panelAction('back', msg`end the upgrade, and plan the rollback of ${hostRef(on)}`, 'roll back')];
};
/**
 * Returns the action that plans the same change again with the alternative arguments that its procedure offers
 * (`choice`). The list is empty if there is no alternative, or if the change has started.
 */
export const choiceAction = ({ procedure, context, lock }: Run): readonly PanelAction[] => {
  const choice = lock.kind === 'none' && context ? procedure.choice?.(context) : undefined;
  return choice ? [panelAction('choice', choice.does, choice.label)] : [];
};

/** The action that discards a plan. */
export const cancelAction = panelAction('cancel', 'cancel');

/**
 * Returns a list with the action that skips an optional step, or an empty list for a required step. If the question
 * covers several hosts, an action that skips only one of them names it (`skip h1`).
 */
export const skipAction = (run: Run, step: Step, coversSeveralHosts = false): readonly PanelAction[] => {
  const why = skipReason(run, step);
  const who =
    coversSeveralHosts && stepsSkippedTogether(run, step).length === 1 ? msg` ${hostRef(step.on)}` : '';
  return why === null ? [] : [panelAction('skip', msg`skip${who}: ${why}`, 'skip')];
};

/**
 * If the `advice` of a check suggests another change, returns a hint that the current change must free the lock first:
 * by finishing (with `canGoOn`), or else by being left. The hint is kept out of the check's own text, because the
 * operator must accept a warning again whenever its text changes.
 */
export const lockHintLines = (
  run: Run,
  advice: readonly Message[],
  { canGoOn = false } = {},
): readonly string[] => {
  if (isPlan(run) || !advice.some((text) => hasPart(text, 'command', 'change'))) return [];
  const leave = needsNoResume(run) ? 'Free it first: p.' : 'To free it, give this change up: g.';
  return ['', `The lock keeps other changes out. ${canGoOn ? 'Finish this one first.' : leave}`];
};
