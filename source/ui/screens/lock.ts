import { displayName, nameOf } from '../../cluster/describe.ts';
import { type Evidence, loneWords } from '../../lock/consent.ts';
import type { LockRecord } from '../../lock/record.ts';
import { holderWords, isOwned, type LockView, workWords } from '../../session/maintenance/lock-view.ts';
import { ago } from '../../text/duration.ts';
import { type Box, boxRoom, drawBox, sideBySide, wideColumns } from '../box.ts';
import { copied, type Drawing, fullScreen, roomFor } from '../drawing.ts';
import { keyBar } from '../key-bar.ts';
import type { ScreenInput } from '../screen-input.ts';
import { blank, type Line, line, span } from '../spans.ts';
import { wrap } from '../wrap.ts';

/** When the holder was last active, by the clocks of the peers. */
function lastActive(evidence: readonly Evidence[]): string {
  const ages = evidence.flatMap(({ lease }) => lease?.beatAge ?? []);
  return ages.length === 0 ? 'not known' : ago(Math.min(...ages) * 1000);
}

function boxOf(scene: ScreenInput, view: LockView): Box {
  const room = boxRoom(scene.columns);
  const head = (text: string): readonly Line[] => [
    ...wrap(text, room).map((part) => line(part, 'strong')),
    blank,
  ];
  const inside = (text: string): readonly Line[] => wrap(text, room - 2).map((part) => line(`  ${part}`));
  const key = (shown: string, text: string): Line => [span(shown, 'strong'), span(`  ${text}`)];
  const work = (record: LockRecord | null): readonly Line[] =>
    record === null ? [] : inside(workWords(record, (id) => nameOf(scene.model.view, id)));
  const goOn =
    scene.lock.refused?.shortage?.whyNot === null
      ? [key('o', 'go on without the missing peers: only if they are dead')]
      : [];
  switch (view.kind) {
    case 'free':
      return { title: 'lock free', tone: 'good', lines: [line('Nobody is changing the cluster.', 'strong')] };
    case 'held': {
      const isMine = view.whose === 'this-console';
      return {
        title: `locked by ${isOwned(view) ? holderWords(view) : 'somebody else'}`,
        tone: 'warn',
        lines: [
          ...head(
            isMine
              ? 'You hold the lock: w shows your change'
              : "You can look around, but you can't change anything now",
          ),
          ...work(view.record),
          ...inside(`active ${lastActive(view.evidence)}`),
          blank,
          line('This screen tells you when the lock is free.'),
        ],
      };
    }
    case 'left-behind': {
      const { record, evidence } = view;
      const lone = loneWords(record, evidence);
      const runs = evidence.some(({ running }) => running !== null);
      const { target } = record;
      const unknown = [
        ...evidence.flatMap(({ peer, lease }) => (lease === null ? peer : [])),
        ...(target === null || evidence.some(({ peer }) => peer === target) ? [] : [target]),
      ].map((id) => nameOf(scene.model.view, id));
      return {
        title: 'unfinished change',
        tone: 'bad',
        lines: [
          ...head(`${record.who} left in the middle of a change`),
          ...work(record),
          ...(lone === null ? [] : inside(lone)),
          ...inside(`last active ${lastActive(evidence)}`),
          ...inside(
            runs
              ? 'a command is still running on a peer'
              : unknown.length === 0
                ? 'no command is running on any peer'
                : `not known whether a command still runs on ${unknown.join(' ')}`,
          ),
          ...(scene.can.change
            ? [
                blank,
                key('u', 'resume: checks everything first, runs nothing twice'),
                key('x', 'force unlock: only after you repaired the cluster by hand'),
                ...goOn,
              ]
            : []),
        ],
      };
    }
    case 'broken':
      return {
        title: 'lock unreadable',
        tone: 'bad',
        lines: [
          ...head("The lock file can't be read. It counts as locked."),
          ...inside(view.why),
          ...(scene.can.change
            ? [blank, key('x', 'force unlock: asks for a reason and the cluster name')]
            : []),
        ],
      };
    default:
      return {
        title: 'lock not known',
        tone: 'warn',
        lines: [
          ...head('Too few peers can be locked: no change can start'),
          ...inside(view.why),
          ...(goOn.length === 0 ? [] : [blank, ...goOn]),
        ],
      };
  }
}

/** What the peers show of the lock; those that show the same are in one line. */
function evidenceLines({ columns, model }: ScreenInput, evidence: readonly Evidence[]): readonly Line[] {
  const files = { none: 'no lock file', broken: 'lock file unreadable' };
  const shown = new Map<string, string[]>();
  for (const { peer, record, lease, running, problem } of evidence) {
    const words = [
      record === null
        ? 'not known'
        : typeof record === 'string'
          ? files[record]
          : `${record.who}, ${record.id.slice(0, 6)}`,
      ...(lease === null || record === 'none' ? [] : [lease.kind === 'busy' ? 'active' : 'not active']),
      ...(running === null ? [] : [`runs ${running}`]),
      ...(problem === null ? [] : [problem]),
    ].join(', ');
    shown.set(words, [...(shown.get(words) ?? []), displayName(model.view, peer)]);
  }
  const width = columns >= wideColumns ? columns - 98 : columns - 3;
  return [
    line('LOCK ON THE PEERS', 'strong'),
    ...[...shown].flatMap(([words, names]) =>
      wrap(`${names.join(' ')}: ${words}`, width).map((text) => line(` ${text}`)),
    ),
  ];
}

/** Who changes the cluster, or what was left unfinished, and what can be done about it. `field`: a question about it. */
export function lockScreen(scene: ScreenInput, field: readonly Line[] | null = null): Drawing {
  const { columns } = scene;
  const { busy, refused, view } = scene.lock;
  const text = (words: string): readonly Line[] => wrap(words, boxRoom(columns)).map((part) => line(part));
  const boxes: readonly Box[] = [
    ...(refused === null
      ? []
      : [{ title: 'not started: nothing was changed', tone: 'bad', lines: text(refused.why) } as const]),
    view === null
      ? { title: 'lock', tone: 'info', lines: text(`${busy ?? 'Checking the lock on each peer'}.`) }
      : boxOf(scene, view),
  ];
  const last = boxes.at(-1);
  const lines = boxes.flatMap((box) =>
    drawBox(
      field !== null && box === last ? { ...box, lines: [...box.lines, blank, ...field] } : box,
      columns,
    ),
  );
  const evidence = view === null || view.kind === 'free' ? [] : evidenceLines(scene, view.evidence);
  const room = roomFor(scene) - 1;
  // The question is at the end of the last box.
  const shown = field === null ? lines : lines.slice(-room);
  const body =
    columns >= wideColumns
      ? sideBySide(shown, evidence, columns)
      : [...shown, blank, ...evidence.map((parts): Line => [span(' '), ...parts])];
  return fullScreen(scene, [blank, ...body], keyBar(scene, field === null ? 'lock' : 'dialog'), {
    cut: field !== null && field.length + 1 > room,
    subject: { name: 'the lock', text: copied(last?.lines ?? []) },
  });
}
