import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import buildPrograms from '../test/support/build-programs.ts';
import { walk } from '../test/support/change-journey.ts';
import { openScreen, type Screen } from '../test/support/pty.ts';
import { svgOf } from './svg.ts';

type Keep = (name: string) => void;

/** One console, of which one or several pictures are kept. */
type Session = {
  readonly size: readonly [columns: number, rows: number];
  readonly demo: readonly string[];
  readonly env?: Record<string, string>;
  readonly go: (screen: Screen, keep: Keep) => Promise<unknown>;
};

/** Ages move: a picture is taken when every peer has just answered. */
const seen = (screen: Screen, text: RegExp): Promise<string> =>
  screen.until((shown) => text.test(shown) && /updated 1s ago/.test(shown), 120_000);

/** A picture of the first screen with this text. */
const shows =
  (name: string, text: RegExp, ...keys: readonly string[]) =>
  async (screen: Screen, keep: Keep): Promise<void> => {
    await seen(screen, /q quit/);
    for (const key of keys) screen.type(key);
    await seen(screen, text);
    keep(name);
  };

const sessions: readonly Session[] = [
  {
    size: [100, 25],
    demo: ['healthy', '--speed', '10'],
    go: async (screen, keep) => {
      await seen(screen, /quorum ok: 5 of 5.*lock free[\s\S]*h6[\s\S]*h7/);
      keep('add-1-healthy');
      screen.type('a');
      await screen.until(/ADD WHICH HOST/);
      screen.type('\r');
      await seen(screen, /checks passed/);
      keep('add-2-plan');
      // The new files are long, and are confirmed only when all of them was on the screen.
      screen.resize(100, 40);
      await walk(screen, { upTo: /Update PEERS/ });
      screen.resize(100, 25);
      await seen(screen, /Update PEERS on 5 peers\?/);
      keep('add-3-update-peers');
      await walk(screen);
      await seen(screen, /quorum ok: 6 of 6/);
      keep('add-4-done');
    },
  },
  { size: [100, 25], demo: ['dead-peer'], go: shows('dead-peer', /lock free[\s\S]*remove dead[\s\S]*h7/) },
  {
    size: [100, 25],
    demo: ['waiting-for-quorum'],
    go: shows('prime-waits', /lock free[\s\S]*h3 +h4 +h5[\s\S]*h5 is stopped/, 'P'),
  },
  {
    size: [100, 25],
    demo: ['drift'],
    go: shows('config-differences', /^(?![\s\S]*unknown)[\s\S]*lock free[\s\S]*CONFIG: 3 peers/, 'A'),
  },
  {
    size: [80, 24],
    demo: ['old-weave'],
    go: async (screen, keep) => {
      await seen(screen, /quorum ok: 5 of 5/);
      screen.type('U');
      await screen.until(/Upgrade to which weave/);
      screen.type('2.9.0');
      await screen.until(/host: +2\.9\.0/);
      screen.type('\r');
      await seen(screen, /checks passed/);
      keep('upgrade');
    },
  },
  {
    size: [80, 24],
    demo: ['partition'],
    env: { NO_COLOR: '1' },
    go: shows('no-color', /quorum ok: 3 of 5[\s\S]*h6[\s\S]*h7/),
  },
];

const here = fileURLToPath(new URL('.', import.meta.url));
/** What differs from run to run, by something as long: people, times, ports, folders and ids. */
const mask = (line: string): string =>
  line
    .replace(/\d\d:\d\d\b/g, '03:02')
    .replace(/(?<=Who {11})\S+ */, (who) => 'anna@laptop'.padEnd(who.length))
    .replace(/(?<=When {10})\d.* UTC */, (when) => '2026-11-23, 03:02:07 to 03:02:23 UTC'.padEnd(when.length))
    .replace(/ +\d+s ┃/, (age) => '2s ┃'.padStart(age.length))
    .replace(/(127\.77\.\d+\.\d+:)\d{5}\b/g, '$122022')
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
for (const { size, demo, env, go } of sessions) {
  if (only.length > 0 && !only.some((word) => demo.includes(word))) continue;
  const [columns, rows] = size;
  const screen = openScreen(
    ['demo', '--seed', '7', '--scenario', ...demo],
    { columns, rows },
    { XDG_STATE_HOME: state, ...env },
  );
  try {
    await go(screen, (name) => {
      keep(`${name}.txt`, `${screen.lines().map(mask).join('\n').trimEnd()}\n`);
      keep(`${name}.svg`, svgOf(screen.terminal, mask));
    });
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
