import { endSentence, formatTimeAgo } from '../../base/text/formatting.ts';
import {
  formatLabeledValue,
  type LabeledValue,
  progressFacts,
  warningFacts,
} from '../../change/describe/record.ts';
import { handoverFromLock } from '../../change/history/handover.ts';
import { type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { describeFailedStep } from '../../cluster/describe/maintenance.ts';
import { formatHosts, viewNames } from '../../cluster/describe/names.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { type LockEvidence, minorityRecordWarning } from '../../lock/consent.ts';
import type { LockRecord } from '../../lock/record.ts';
import {
  describeLockedChange,
  describeUnnamedHolder,
  formatLockOwnerInFull,
  groupMessagesByText,
  hasKnownOwner,
  type LockView,
} from '../../session/change/lock-view.ts';
import { bodyHeight, clipboardText, createDrawing, type Drawing } from '../drawing.ts';
import { keyHints, offeredKeys } from '../key-hints.ts';
import { mainPane, mainTextWidth, separated } from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import type { FrameTone } from '../text/palette.ts';
import { blank, type Line, paragraph, wrapWithLabel } from '../text/spans.ts';
import { detailsOf, scrollPane, showQuestion } from './focus.ts';

// Each peer gives its own `LockEvidence` of the cluster's lock: the `record` in its lock file, which names the owner
// and the change, and the `lease`, which tells whether the owner is still active. Null means that it wasn't read.

/** Formats how long ago the lock's owner was last active, by the clocks of the peers. */
function lastActive(evidence: readonly LockEvidence[]): string {
  const secondsSinceHeartbeats = evidence.flatMap(({ lease }) => lease?.beatAge ?? []);
  return secondsSinceHeartbeats.length === 0
    ? 'not known'
    : formatTimeAgo(Math.min(...secondsSinceHeartbeats) * 1000);
}

/** Says whether a command of the unfinished change still runs on a peer; null if there is nothing to say. */
function describeRunningCommand(
  view: ClusterView,
  record: LockRecord,
  evidence: readonly LockEvidence[],
): string | null {
  if (evidence.some(({ running }) => running !== null)) return 'a command is still running on a peer';
  const unreadPeers = evidence.filter(({ lease }) => lease === null).map(({ peer }) => peer);
  const hostsWithoutEvidence = changedHosts(record).filter((id) => !evidence.some(({ peer }) => peer === id));
  const unknown = [...unreadPeers, ...hostsWithoutEvidence];
  if (unknown.length === 0) return 'no command is running on any peer';
  // The record has each command before it goes out. `sent` also covers the hooks around a step.
  if (record.step?.sent !== 'this' && handoverFromLock(record).mayHaveRun.length === 0) return null;
  const names = unknown.map((id) => hostDisplayName(view, id)).join(' ');
  return `not known whether a command still runs on ${names}`;
}

/** The state of the lock in words, with the title and the tone of its pane. */
type LockText = { readonly title: string; readonly tone: FrameTone; readonly lines: readonly Line[] };

/** Returns the width of the pane's text, and the functions that draw its kinds of lines. */
function paneWriters(context: ScreenContext) {
  const room = mainTextWidth(context.columns);
  const headline = (text: string): readonly Line[] => [...paragraph(text, room, 'strong'), blank];
  const detail = (text: string): readonly Line[] => wrapWithLabel('  ', text, room);
  const facts = (all: readonly LabeledValue[]): readonly Line[] =>
    all.flatMap(([name, value]) => wrapWithLabel(`  ${formatLabeledValue([name, ''])}`, value, room));
  const lockedChange = (record: LockRecord | null): readonly Line[] =>
    record ? detail(describeLockedChange(record, viewNames(context.model.view).host)) : [];
  return { room, headline, detail, facts, lockedChange };
}

function describeHeldLock(context: ScreenContext, view: LockView & { kind: 'held' }): LockText {
  const { room, headline, detail, lockedChange } = paneWriters(context);
  // The handover lists the steps for whoever may resume. The first one that isn't surely done is the current one.
  const { mayHaveRun = [], notDone = [] } = view.record?.step?.handover ?? {};
  const [currentStep] = [...mayHaveRun, ...notDone];
  const failedStep = view.record?.step?.activity?.failedStep;
  const progress = failedStep ? describeFailedStep(failedStep) : currentStep && `now: ${currentStep}`;
  const advice =
    view.whose === 'this-console'
      ? 'You hold the lock: w shows your change'
      : "You can look around, but you can't change anything now";
  return {
    title: `locked by ${hasKnownOwner(view) ? formatLockOwnerInFull(view) : 'somebody else'}`,
    tone: 'warning',
    lines: [
      ...headline(advice),
      ...lockedChange(view.record),
      ...(progress ? detail(progress) : []),
      ...detail(view.notice ? describeUnnamedHolder(view) : `active ${lastActive(view.evidence)}`),
      blank,
      ...paragraph(
        view.notice
          ? 'Only an account with root sees who makes this change, and its step.'
          : 'This screen tells you when the lock is free.',
        room,
      ),
    ],
  };
}

function describeUnfinishedChange(
  context: ScreenContext,
  view: LockView & { kind: 'left-behind' },
): LockText {
  const { headline, detail, facts, lockedChange } = paneWriters(context);
  const { record, evidence } = view;
  const minorityWarning = minorityRecordWarning(record, evidence);
  const handover = handoverFromLock(record);
  const runningCommand = describeRunningCommand(context.model.view, record, evidence);
  return {
    title: 'unfinished change',
    tone: 'critical',
    lines: [
      ...headline(`${record.who} left in the middle of a change`),
      ...lockedChange(record),
      ...(minorityWarning === null ? [] : detail(minorityWarning)),
      ...detail(`last active ${lastActive(evidence)}`),
      ...(runningCommand === null ? [] : detail(runningCommand)),
      blank,
      ...facts([...progressFacts(handover), ...warningFacts(handover.accepted)]),
    ],
  };
}

function describeLock(context: ScreenContext, view: LockView): LockText {
  const { room, headline, detail } = paneWriters(context);
  switch (view.kind) {
    case 'free':
      return {
        title: 'lock free',
        tone: 'good',
        lines: paragraph('Nobody is changing the cluster.', room, 'strong'),
      };
    case 'held':
      return describeHeldLock(context, view);
    case 'left-behind':
      return describeUnfinishedChange(context, view);
    case 'broken':
      return {
        title: 'lock unreadable',
        tone: 'critical',
        lines: [...headline("The lock file can't be read. It counts as locked."), ...detail(view.why)],
      };
    default:
      return {
        title: 'lock not known',
        tone: 'warning',
        lines: [
          ...headline('Too few peers can be locked: no change can start'),
          // Why a peer can't be locked stands beside its name.
          ...detail(endSentence(view.summary ?? view.why)),
        ],
      };
  }
}

function describeLockFile(record: LockEvidence['record']): string {
  if (record === null) return 'not known';
  if (record === 'none') return 'no lock file';
  if (record === 'broken') return 'lock file unreadable';
  return `${record.who}, ${record.id.slice(0, 6)}`;
}

/** Says what one peer shows of the lock: its file, whether its owner is active, and what runs. */
function describeEvidence({ record, lease, running, problem }: LockEvidence): string {
  const parts = [describeLockFile(record)];
  if (lease !== null && record !== 'none') parts.push(lease.kind === 'busy' ? 'active' : 'not active');
  if (running !== null) parts.push(`runs ${running}`);
  if (problem !== null) parts.push(problem);
  return parts.join(', ');
}

/** Draws what each peer shows of the lock. Peers that show the same share a line. */
function evidenceLines(
  { model }: ScreenContext,
  evidence: readonly LockEvidence[],
  columns: number,
): readonly Line[] {
  const shown = evidence.map((onPeer) => [onPeer.peer, describeEvidence(onPeer)] as const);
  return groupMessagesByText(shown, (ids) => formatHosts(model.view, ids)).flatMap((words) =>
    paragraph(words, columns),
  );
}

/** Draws why the last lock operation was refused; nothing if it wasn't. */
function refusalLines({ lock: { refused }, columns }: ScreenContext): readonly Line[] {
  if (refused === null) return [];
  const room = mainTextWidth(columns);
  const lines = [
    ...paragraph('✖ Not started: nothing was changed.', room, 'critical'),
    ...paragraph(refused.why, room),
  ];
  for (const difference of refused.differences ?? []) {
    const indent = difference.startsWith(' ') ? '    ' : '  ';
    lines.push(...wrapWithLabel(indent, difference.trimStart(), room));
  }
  return lines;
}

/** Draws which plan was closed because of the lock, and what becomes of it; nothing if none was. */
function closedPlanLines({ state: { at }, columns }: ScreenContext): readonly Line[] {
  if (at.screen !== 'lock' || at.closedPlan === undefined) return [];
  const { title, request, refusal } = at.closedPlan;
  const room = mainTextWidth(columns);
  let next = 'It opens again when the lock is free, if you stay on this screen.';
  if (request === null) next = 'Run your command again when the lock is free.';
  if (refusal !== undefined) next = `It can't be opened again: ${refusal}`;
  return [
    ...paragraph(`Because of a lock, your plan was closed: ${title}. Nothing was changed.`, room, 'strong'),
    ...paragraph(next, room),
  ];
}

/**
 * Draws the lock screen: who changes the cluster or what was left unfinished, and the keys to deal with it.
 * `dialogLines`: the lines of an open dialog, which replace the keys.
 */
export function lockScreen(context: ScreenContext, dialogLines: readonly Line[] | null = null): Drawing {
  const { columns } = context;
  const { busy, refused, view } = context.lock;
  const progress = busy ?? 'Checking the lock on each peer';
  const { title, tone, lines }: LockText =
    view === null
      ? { title: 'lock', tone: 'info', lines: paragraph(`${progress}.`, mainTextWidth(columns)) }
      : describeLock(context, view);
  const pane = mainPane(
    columns,
    title,
    refused === null ? tone : 'critical',
    separated(
      refusalLines(context),
      closedPlanLines(context),
      lines,
      dialogLines ?? offeredKeys(context, 'lock'),
    ),
  );
  const room = bodyHeight(context);
  const { below, aside } = detailsOf('LOCK ON THE PEERS', columns, room, (width) =>
    view === null || view.kind === 'free' ? [] : evidenceLines(context, view.evidence, width),
  );
  const subject = { name: 'the lock', text: () => clipboardText(lines) };
  const { body, ...viewport } = dialogLines
    ? showQuestion(pane, dialogLines.length, room, below)
    : scrollPane(pane, below, room, context.state.at.scroll ?? 0, 'more lines');
  return createDrawing({ ...body, aside }, keyHints(context), { ...viewport, subject });
}
