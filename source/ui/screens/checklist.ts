import { groupsBy } from '../../base/majority.ts';
import { plural } from '../../base/text/formatting.ts';
import {
  currentWork,
  type HostTurn,
  hostPosition,
  hostTurns,
  WORK_STATES,
} from '../../change/describe/maintenance.ts';
import { unpassedNote } from '../../change/describe/task-outcome.ts';
import { withPlannedState } from '../../change/engine/open-run.ts';
import type { Run } from '../../change/engine/run.ts';
import { askedRun } from '../../change/engine/run-update.ts';
import { buildTasks, type Task, taskNumber, taskPosition, tasksToConfirm } from '../../change/tasks/tasks.ts';
import { fullTitle, renderForRun, titleOfChange, withFullNames } from '../../change/tasks/titles.ts';
import type { ClusterView, PeerView } from '../../cluster/cluster-view.ts';
import {
  describePeer,
  displayName,
  hostDisplayName,
  type StyledText,
} from '../../cluster/describe/peer-status.ts';
import { withoutMaintenance } from '../../cluster/maintenance.ts';
import { outsidersIn } from '../../cluster/members/queries.ts';
import type { HostState } from '../../host/host-state.ts';
import { formatHostPosition, formatStepPosition } from '../../lock/record.ts';
import type { ChangeState } from '../../session/change/model.ts';
import { troubleFirst } from '../dashboard/peer-list.ts';
import {
  fitsTitle,
  frameHeight,
  mainPaneWidth,
  type PaneContent,
  paneHeight,
  sidePaneWidth,
  textWidth,
  thinPane,
  usableWidth,
} from '../pane-content.ts';
import type { ScreenContext } from '../screen-context.ts';
import { severityGlyph } from '../text/glyphs.ts';
import type { Tone } from '../text/palette.ts';
import { type Line, line, lineWidth, type Span, span, withRight, wrapWithLabel } from '../text/spans.ts';
import { drawRows } from '../text/table.ts';
import { windowTop } from '../ui-state.ts';

const phaseSigns: Readonly<Record<Task['phase'], Span>> = {
  waiting: span('· ', 'dim'),
  checking: span('▸ ', 'key'),
  blocked: span('▲ ', 'warning'),
  ready: span('▸ ', 'key'),
  running: span('▸ ', 'key'),
  verifying: span('▸ ', 'key'),
  uncertain: span('? ', 'unknown'),
  failed: span('✖ ', 'critical'),
  done: span('✔ ', 'good'),
  skipped: span('– ', 'dim'),
};

/** Draws a task with its sign, its number and its note. A long title is wrapped. */
function checklistItemLines(
  run: Run,
  tasks: readonly Task[],
  task: Task,
  tone: Tone,
  columns: number,
): readonly Line[] {
  const signWidth = 2;
  const unpassed = unpassedNote(run, task);
  const note = unpassed ?? task.note;
  const noteWidth = note === '' ? 0 : note.length + 1;
  const room = columns - signWidth - noteWidth;
  const title = renderForRun(run, task.title);
  const number = taskNumber(tasks, task) ?? ' ';
  const [first = [], ...rest] = wrapWithLabel(`${number} `, title, room, tone);
  return [
    withRight([phaseSigns[unpassed ? 'blocked' : task.phase], ...first], note),
    ...rest.map((parts) => [span('  '), ...parts]),
  ];
}

/** Returns how many of the first `limit` lines belong to tasks that end within them. */
function countLinesOfWholeTasks(linesByTask: readonly (readonly Line[])[], limit: number): number {
  let count = 0;
  for (const { length } of linesByTask) {
    if (count + length > limit) break;
    count += length;
  }
  return count;
}

/**
 * Returns the checklist of a change in at most `height` lines. If it is longer, it shows the part around the
 * current task.
 */
function checklistPane(
  { run: given, reason }: ChangeState,
  title: string,
  width: number,
  height: number,
): PaneContent {
  const run = withPlannedState(given);
  const tasks = buildTasks(run);
  const currentTaskIndex = tasks.findIndex(({ phase }) => phase !== 'done' && phase !== 'skipped');
  const linesByTask = tasks.map((task, index) =>
    checklistItemLines(run, tasks, task, index === currentTaskIndex ? 'strong' : 'plain', textWidth(width)),
  );
  const page = Math.max(1, height - frameHeight);
  const lines = linesByTask.flat();
  const areAllDone = currentTaskIndex < 0;
  const currentLine = areAllDone ? lines.length - 1 : linesByTask.slice(0, currentTaskIndex).flat().length;
  const linesAbove = Math.min(2, Math.floor(page / 4));
  const top = windowTop(currentLine - linesAbove, currentLine, page, lines.length);
  // Cutting a wrapped title could hide which host it is about. So a task that doesn't fit whole is left out, unless
  // it is the current one.
  const endOfWholeTasks = countLinesOfWholeTasks(linesByTask, top + page);
  const bottom = endOfWholeTasks > currentLine ? endOfWholeTasks : top + page;
  return {
    ...thinPane(title, width, lines.slice(top, bottom)),
    footer: reason === '' ? [] : line(` ${reason} `, 'dim'),
  };
}

/** Returns the checklist of a patch day: a line for each host, around the current one. */
function hostsPane(
  view: ClusterView,
  turns: readonly HostTurn[],
  frame: Pick<ChangeState, 'reason'> & { readonly title: string },
  width: number,
  height: number,
): PaneContent {
  // The state of the current host is the change's own doing.
  const troubleOf = ({ host, isCurrent }: HostTurn) => {
    const peer = isCurrent ? undefined : view.peers.find(({ id }) => id === host);
    const status = peer && describePeer(peer, view);
    return status?.tone === 'warning' || status?.tone === 'critical'
      ? span(`${severityGlyph[status.tone]} ${status.text}`, status.tone)
      : '';
  };
  const lines = drawRows<HostTurn>(
    [
      { cell: ({ phase }) => phaseSigns[phase], padding: [0, 0] },
      { cell: ({ host }) => displayName(view, host), padding: [0, 2] },
      { cell: (turn) => troubleOf(turn) || span(turn.state, turn.isCurrent ? 'strong' : 'plain') },
    ],
    turns,
  );
  const page = Math.max(1, height - frameHeight);
  const current = Math.max(
    0,
    turns.findLastIndex(({ phase }) => phase !== 'waiting'),
  );
  const top = windowTop(current - Math.floor(page / 2), current, page, lines.length);
  const hidden = lines.length > page ? `${plural(lines.length - page, 'host')} not shown` : '';
  const notes = [frame.reason, hidden].filter(Boolean);
  return {
    ...thinPane(frame.title, width, lines.slice(top, top + page)),
    footer: notes.length === 0 ? [] : line(` ${notes.join(', ')} `, 'dim'),
  };
}

/** Returns the state of a host that is being added. Its weave need not run yet, but SSH must work. */
const joiningState = ({ poll }: HostState) =>
  poll?.kind === 'silent' && poll.why.layer === 'ssh' && poll.why.waitsFor === undefined
    ? span(`${severityGlyph.warning} no answer`, 'warning')
    : span(`${severityGlyph.info} joining`, 'info');

/**
 * Returns the live states of the peers in at most `height` lines. If there are too many for a line each,
 * those in one state share it.
 */
function peersPane(
  shown: ClusterView,
  { run, now }: ChangeState,
  width: number,
  height: number,
): PaneContent {
  // The operator needs the real state of the host in its turn.
  const view = withoutMaintenance(shown);
  const work = currentWork(run, now);
  const statusOf = (peer: PeerView): StyledText =>
    work?.host === peer.id && work.stage !== 'overdue'
      ? { tone: 'info', text: WORK_STATES[work.stage].state }
      : describePeer(peer, view);
  const room = height - frameHeight;
  const joining = outsidersIn(view, 'joining');
  const hasLinePerPeer = view.peers.length + joining.length <= room;
  const groups = hasLinePerPeer
    ? groupsBy(view.peers, ({ id }) => id)
    : groupsBy(troubleFirst(view), (peer) => statusOf(peer).text);
  const rows = groups.map((peers) => {
    const { tone, text } = statusOf(peers[0]);
    const who = peers.length === 1 ? displayName(view, peers[0].id) : plural(peers.length, 'peer');
    return { who, state: span(`${severityGlyph[tone]} ${text}`, tone) };
  });
  const joiningRows = groupsBy(joining, (host) =>
    hasLinePerPeer ? host.peer.address : joiningState(host).text,
  ).map((hosts) => ({
    who: hosts.length === 1 ? hostDisplayName(view, hosts[0].peer.address) : plural(hosts.length, 'host'),
    state: joiningState(hosts[0]),
  }));
  const allRows = hasLinePerPeer ? [...rows, ...joiningRows] : [...joiningRows, ...rows];
  const lines = drawRows(
    [{ cell: ({ who }) => who, padding: [0, 2] }, { cell: ({ state }) => state }],
    allRows,
  );
  const hiddenPeerCount = groups.slice(Math.max(0, room - joiningRows.length)).flat().length;
  return {
    ...thinPane('peers', width, lines.slice(0, room)),
    footer: hiddenPeerCount === 0 ? [] : line(` and ${hiddenPeerCount} more `, 'dim'),
  };
}

/** The fewest lines in which one of these panes is of use. */
const minPaneHeight = frameHeight + 2;

/** The narrowest checklist that can be read. */
const minChecklistWidth = 34;

/** The narrowest pane of peers, which is enough for the usual states. It then doesn't move while these change. */
const minPeersWidth = 26;

/** Returns the title of a change for the checklist's frame; null if it is too long, and `taskLine` must show it. */
export function titleBeside({ run }: ChangeState, columns: number): string | null {
  const title = fullTitle(withPlannedState(run));
  return fitsTitle(title, sidePaneWidth(columns)) ? title : null;
}

/** Returns the checklist and, below it, the peers, for the column beside the question. */
export function progressBeside(
  { model, columns }: ScreenContext,
  change: ChangeState,
  height: number,
): readonly PaneContent[] {
  const width = sidePaneWidth(columns);
  const turns = hostTurns(change.run, change.now);
  const title = titleBeside(change, columns);
  if (turns.length > 0)
    return [hostsPane(model.view, turns, { ...change, title: title ?? 'hosts' }, width, height)];
  const reservedForPeers = height >= 3 * minPaneHeight ? minPaneHeight : 0;
  const checklist = checklistPane(change, title ?? 'steps', width, height - reservedForPeers);
  const freeLines = height - paneHeight(checklist);
  return freeLines < minPaneHeight
    ? [checklist]
    : [checklist, peersPane(model.view, change, width, freeLines)];
}

/** Returns the checklist and, beside it, the peers, for the `height` lines that are free below the question. */
export function progressBelow(
  { model, columns }: ScreenContext,
  change: ChangeState,
  height: number,
): readonly PaneContent[] {
  const width = usableWidth(columns);
  if (height < minPaneHeight || width < minChecklistWidth) return [];
  const turns = hostTurns(change.run, change.now);
  if (turns.length > 0) return [hostsPane(model.view, turns, { ...change, title: 'hosts' }, width, height)];
  const peers = peersPane(model.view, change, minPeersWidth, height);
  const frameWidth = minPeersWidth - textWidth(minPeersWidth);
  const peersWidth = Math.max(minPeersWidth, ...peers.lines.map((row) => lineWidth(row) + frameWidth));
  if (width - peersWidth < minChecklistWidth) return [checklistPane(change, 'steps', width, height)];
  return [checklistPane(change, 'steps', width - peersWidth, height), { ...peers, width: peersWidth }];
}

/** Draws the progress of a change in one line, for a terminal without room for the checklist. */
export function taskLine(model: ChangeState, columns: number): Line {
  const run = withPlannedState(model.run);
  const tasks = buildTasks(run);
  const turns = hostTurns(model.run, model.now);
  // The number is that of the question, which may be ahead of the marks.
  const asked = askedRun(model.run);
  const host = hostPosition(hostTurns(asked, model.now));
  const hostPlace = host ? formatHostPosition(host) : '';
  const place = turns.length > 0 ? hostPlace : formatStepPosition(taskPosition(tasks, asked.at));
  const position = run.ended?.how === 'finished' ? '' : place;
  const withTitle = (title: string): Line => [
    span(title, 'strong'),
    span(position === '' ? '   ' : `   ${position}   `),
    ...(turns.length > 0 ? turns : tasksToConfirm(tasks)).map(({ phase }) => phaseSigns[phase]),
  ];
  // To keep the current step visible, a long line drops first the addresses and then the full names.
  const withAddresses = withTitle(fullTitle(run));
  if (lineWidth(withAddresses) <= mainPaneWidth(columns)) return withAddresses;
  const title = titleOfChange(run);
  const withNames = withTitle(renderForRun(withFullNames(run), title));
  if (lineWidth(withNames) <= mainPaneWidth(columns)) return withNames;
  return withTitle(renderForRun(run, title));
}
