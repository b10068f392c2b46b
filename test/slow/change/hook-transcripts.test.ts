import { assert, it, type TestContext } from 'vitest';
import { changePage } from '../../../source/change/describe/record.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Opening } from '../../../source/ui/ui-state.ts';
import { installHook } from '../../simulation/world/hook-scripts.ts';
import { boxText, followScreens } from '../../support/change/follow-screens.ts';
import { openMemorySite } from '../../support/change/memory-site.ts';
import { openMemoryScreen } from '../../support/screens/memory-screen.tsx';
import { changeByCommand } from '../../system/advice/starts.ts';

// Whole changes with the hooks before-stop and after-start, as people see them and as the hosts get them.

/** When a box says this, the person presses the key. */
type Twist = readonly [when: RegExp, key: string];

type Story = {
  readonly name: string;
  /** One command for each console, in order. */
  readonly sessions: readonly (readonly [command: string, ...Twist[]])[];
  /** A line for the hook after-start of h1. It is repaired before the person's first twist. */
  readonly flaw?: string;
};

const stories: readonly Story[] = [
  { name: 'restart', sessions: [['restart 10.0.0.2']] },
  { name: 'maintenance', sessions: [['restart 10.0.0.2 --maintenance', [/my work is done/, 'd']]] },
  { name: 'all-at-once', sessions: [['restart --together']] },
  { name: 'removal', sessions: [['remove 10.0.0.2']] },
  { name: 'pause-in-drain', sessions: [['restart --all', [/^draining Draining h2/, 'p']], ['resume']] },
  { name: 'rollback', sessions: [['set WEAVE_DEBUG=1', [/^failed/, 'b']]], flaw: 'exit 1' },
];

/** Hides what depends on how long the console takes: times, measured durations and random ids. */
const steady = (text: string): string =>
  text
    .replaceAll(/[ ━─]+[┃│┓╮┛╯]$/gm, '')
    .replaceAll(/\d\d:\d\d(?::\d\d)?/g, 'TIME')
    .replaceAll(/(?<!about |most |of |[\d.])(?:\d+ min )?\d+(?:\.\d)? ?s\b/g, 'N s')
    .replaceAll(/\b(?=[a-f]*\d)[\da-f]{6,}\b/g, 'ID')
    .replaceAll(/ +$/gm, '');

/** Returns the heading with the step's number, the box and the keys. The other panes are live. */
function essenceOf(screen: string): string {
  const lines = screen.split('\n');
  return lines.filter((line, at) => at === 1 || at === lines.length - 1 || /^ [┏┃]/.test(line)).join('\n');
}

async function transcribe({ sessions, flaw }: Story, onTestFinished: TestContext['onTestFinished']) {
  const site = await openMemorySite({ peers: 3, spares: 0, addressOf: (n) => `10.0.0.${n}` });
  for (const { machine } of site.hosts) {
    installHook(machine, 'before-stop', 'sleep 8', 'echo drained');
    installHook(machine, 'after-start', 'echo serving');
  }
  const first = site.demo.testbed.machine('h1');
  if (flaw) installHook(first, 'after-start', flaw);

  const parts: string[] = [];
  const note = (title: string, text: string) => {
    const sent = site.sent.splice(0);
    if (sent.length > 0) parts.push(`=== sent\n${sent.join('\n')}`);
    parts.push(`=== ${title}\n${steady(text)}`);
  };
  const log: JournalEntry[] = [];
  const openJournal = () => ({
    earlier: [...log],
    append: (entry: JournalEntry) => log.push(entry),
    close() {},
  });

  for (const [command, ...twists] of sessions) {
    const anna = site.connect('anna', { interval: 2_000, hasLabels: true, openJournal });
    await site.complete(anna.service.prepare(null));
    const opening: Opening =
      command === 'resume'
        ? { screen: 'lock', resumes: true }
        : { screen: 'change', request: changeByCommand(anna, command) };
    const screen = openMemoryScreen(site, anna, opening, { cols: 80, rows: 60 });
    onTestFinished(screen.close);
    let lastBox = '';
    await followScreens(screen, {
      isOver: (text) => /┏━ (?:done|finished|paused)/.test(text),
      twists: twists.map(([when, key]) => ({
        isDue: (box) => when.test(box),
        happens: async () => {
          installHook(first, 'after-start', 'echo serving');
          await site.pass(1_000);
          screen.type(key);
        },
      })),
      // A key that comes too soon is refused, and the same box is answered again.
      onAnswer: (text) => {
        if (steady(boxText(text)) !== lastBox) note(`${command}: asked`, essenceOf(text));
        lastBox = steady(boxText(text));
      },
    });
    note(`${command}: last screen`, essenceOf(screen.text()));
    await screen.close();
    anna.kill();
  }
  const record = buildChangeRecord(log);
  assert(record);
  note('history show', changePage(record).join('\n'));
  return `${parts.join('\n\n')}\n`;
}

it.for(stories)('$name goes as recorded', async (story, { expect, onTestFinished }) => {
  await expect(await transcribe(story, onTestFinished)).toMatchFileSnapshot(
    `../../golden/hooks/${story.name}.txt`,
  );
});
