import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { walk } from '../test/support/change/change-journey.ts';
import { openScreen, type Screen } from '../test/support/program/pty.ts';
import buildPrograms from '../test/support/runner/build-programs.ts';
import { type Frame, movieOf, type Picture, pictureOf, svgOf } from './svg.ts';

/** One console, of which one or several pictures are kept. */
type Session = {
  readonly size: readonly [columns: number, rows: number];
  readonly demo: readonly string[];
  /** Marks pictures that `--check` leaves out: they show ages and times all over, and golden screens cover their layout. */
  readonly isUnchecked?: true;
  readonly go: (screen: Screen) => Promise<unknown>;
};

/** Ages move: a picture is taken when every peer has just answered. With a name, it is also kept as a file. */
const seen = async (screen: Screen, text: RegExp, name?: string): Promise<Picture> => {
  let picture = pictureOf(screen.terminal, mask);
  const shown = await screen.until((now) => {
    const holds = text.test(now) && / live$/m.test(now);
    // At once: on a busy machine the next frame is waiting already.
    if (holds) picture = pictureOf(screen.terminal, mask);
    return holds;
  }, 120_000);
  if (name !== undefined) {
    keep(`${name}.txt`, `${shown.split('\n').map(mask).join('\n')}\n`);
    keep(`${name}.svg`, svgOf(picture));
  }
  return picture;
};

/** A picture of the first screen with this text. */
const shows =
  (name: string, text: RegExp, ...keys: readonly string[]) =>
  async (screen: Screen): Promise<void> => {
    await seen(screen, /q quit/);
    for (const key of keys) screen.type(key);
    await seen(screen, text, name);
  };

/** Only screens that wait for a key, each for a fixed time: so the speed of the machine is not in the picture. */
const wholeAdd = async (screen: Screen): Promise<void> => {
  const frames: Frame[] = [];
  const frame = (picture: Picture, seconds: number, caption: string, key?: string) => {
    frames.push({ picture, seconds, caption, key });
    return picture;
  };
  const question = async (upTo: RegExp, caption: string, name?: string) => {
    await walk(screen, { upTo });
    return frame(
      await seen(screen, /you hold the lock[\s\S]*your decision[\s\S]*passed just now/, name),
      4,
      caption,
      'y',
    );
  };
  const dashboard = await seen(
    screen,
    /5 of 5 linked.*lock free[\s\S]*worker-06[\s\S]*worker-07[\s\S]*OPS-431/,
  );
  frame(dashboard, 3, 'Five healthy peers. Add a sixth.', 'a');
  screen.type('a');
  frame(await seen(screen, /ADD WHICH HOST[\s\S]*▸ worker-06/), 2, 'Choose the host.', 'Enter');
  screen.type('\r');
  frame(await seen(screen, /checks passed/, 'add-2-plan'), 4, 'The plan. Nothing has changed yet.', 'y');
  await question(/^Configure/, 'You see each file before it is written.');
  await question(/^Start weave/, 'You see each command before it runs.');
  const still = await question(
    /^Update PEERS/,
    'The same change on 5 peers is one question.',
    'add-3-update-peers',
  );
  await walk(screen);
  const done = await seen(screen, /healthy +6 of 6 linked.*lock free/, 'add-4-done');
  frame(done, 6, 'The final check has passed: 6 of 6 peers are linked.');
  // Its first frame is the dashboard, whose timeline has today's dates.
  if (!check) keep('add.svg', movieOf(frames, still));
};

/** A picture of the dashboard with a dead peer, once it shows `text` and traffic was tested. */
const dashboardSession = (
  name: string,
  size: Session['size'],
  text: RegExp,
  ...options: readonly string[]
): Session => ({
  size,
  demo: ['dead-peer', '--containers', '12', ...options],
  isUnchecked: true,
  go: async (screen) => {
    await seen(screen, text);
    await screen.until((now) => !/checking/.test(now) && /OPS-431/.test(now));
    screen.type('t');
    await screen.until(/The test took/);
    screen.type('\u001B');
    await seen(screen, /q quit/);
    keep(`dashboard-${name}-${size.join('x')}-dark.svg`, svgOf(pictureOf(screen.terminal, maskPort)));
  },
});

const sessions: readonly Session[] = [
  dashboardSession('broken', [140, 40], /worker-05 is down.*lock free/, '--names', 'site'),
  dashboardSession('100-peers', [200, 50], /99 of 100 linked.*lock free/, '--peers', '100'),
  { size: [100, 30], demo: ['healthy', '--names', 'site', '--speed', '10'], go: wholeAdd },
  {
    size: [100, 25],
    demo: ['waiting-for-quorum'],
    go: shows('prime-waits', /stopped on h3 h4 h5[\s\S]*h3 +h4 +h5[\s\S]*h5 is stopped/, 'P'),
  },
  {
    size: [100, 25],
    demo: ['drift'],
    go: shows('config-differences', /^(?![\s\S]*unknown)[\s\S]*lock free[\s\S]*CONFIG: 3 peers/, 'A'),
  },
  {
    size: [80, 24],
    demo: ['old-weave'],
    go: async (screen) => {
      await seen(screen, /5 of 5 linked/);
      screen.type('U');
      await screen.until(/Upgrade to which weave/);
      screen.type('2.9.0');
      await screen.until(/host: +2\.9\.0/);
      screen.type('\r');
      await seen(screen, /checks passed/, 'upgrade');
    },
  },
];

const here = fileURLToPath(new URL('.', import.meta.url));
const maskPort = (line: string): string => line.replace(/(127\.77\.\d+\.\d+:)\d{5}\b/g, '$122022');
/** What differs from run to run, by something as long: people, times, ports, folders and ids. */
const mask = (line: string): string =>
  maskPort(line)
    .replace(/\d\d:\d\d\b/g, '03:02')
    .replace(/(?<=Who {11})\S+ */, (who) => 'anna@laptop'.padEnd(who.length))
    .replace(/(?<=When {10})\d.* UTC */, (when) => '2026-11-23, 03:02:07 to 03:02:23 UTC'.padEnd(when.length))
    .replace(/(?<=traffic proved )(?:just now|\d+s ago) */, (age) => '1s ago'.padEnd(age.length))
    .replace(/ +\d+s ┃/, (age) => '2s ┃'.padStart(age.length))
    .replace(/ +\d+s │/, (took) => '2s │'.padStart(took.length))
    .replace(/weave-demo-\w{6}/g, 'weave-demo-000000')
    .replace(/[0-9a-f]{6}-\d{8}-\d{6}-[0-9a-f]{4}/g, 'fae146-20261123-030207-b0c2');

const check = process.argv.includes('--check');
let stale = 0;

const keep = (file: string, content: string): void => {
  const path = `${here}${file}`;
  const before = existsSync(path) ? readFileSync(path, 'utf8') : null;
  if (before === content) return;
  if (!check) {
    writeFileSync(path, content);
    process.stdout.write(`${file}: written\n`);
    return;
  }
  stale += 1;
  process.stdout.write(`${file}: stale; run: npm run screenshots\n`);
  if (file.endsWith('.txt'))
    process.stdout.write(`--- kept\n${before ?? '(missing)'}\n--- now\n${content}\n`);
};

const removePrograms = await buildPrograms();
// The change of a picture is not of this person's journals.
const state = mkdtempSync(join(tmpdir(), 'weave-screenshots-'));

// `npm run screenshots drift`: only those of one scenario.
const only = process.argv.slice(2).filter((word) => !word.startsWith('--'));
for (const { size, demo, go, isUnchecked } of sessions) {
  if (check && isUnchecked) continue;
  if (only.length > 0 && !only.some((word) => demo.includes(word))) continue;
  const [columns, rows] = size;
  const screen = openScreen(
    ['demo', '--seed', '7', '--scenario', ...demo],
    { columns, rows },
    { XDG_STATE_HOME: state },
  );
  try {
    await go(screen);
    // No question is asked, whatever is under way.
    screen.kill('SIGTERM');
    await screen.ended;
  } finally {
    screen.kill();
  }
}
rmSync(state, { recursive: true, force: true });
removePrograms();
if (check && stale === 0) process.stdout.write(`screenshots: as they are kept\n`);
process.exitCode = stale > 0 ? 1 : 0;
