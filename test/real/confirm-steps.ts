import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Screen } from '../support/program/pty.ts';
import type { Operator } from './operator.ts';

/** How long (ms) a person looks at a screen. The console ignores a key that comes sooner than anybody could read. */
const readingTime = 700;

/** How long (ms) a change may be blocked, and how long it may work, before it counts as stuck. */
const patience = { blocked: 90_000, working: 420_000 };

/** What a person does when the change waits for work by hand. */
type ManualWork = () => Promise<void>;

const boxTitle = (text: string): string => /┏━ (.*?) ━*┓/.exec(text)?.[1] ?? '';

/** The key by which a person goes on, according to the key bar. It never overrides, skips or retries. */
export const nextKey = (text: string): string | undefined => {
  if (/read to the end/i.test(text)) return ' ';
  const keyBar = text.split('\n').at(-1) ?? '';
  return /^ ?([ay](?= \w)|d(?= work is done))/.exec(keyBar)?.[1];
};

/** Types letter by letter, since pasted text answers nothing. */
const typeWord = async (screen: Screen, word: string): Promise<void> => {
  for (let length = 1; length <= word.length; length++) {
    screen.type(word.charAt(length - 1));
    await screen.until((text) => text.includes(`${word.slice(0, length).slice(-8)}_`));
  }
  screen.type('\r');
  await screen.until((text) => !text.includes('to confirm: '));
};

/**
 * Accepts each warning and confirms each step, until the change has ended or asks a question that `staysOpen`.
 * Throws if it fails or is stuck.
 */
export const confirmSteps = async (
  screen: Screen,
  operator: Operator,
  manual?: ManualWork,
  staysOpen?: (text: string) => boolean,
): Promise<void> => {
  let pendingWork = manual;
  let lastKey = Date.now();
  let hasExited = false;
  void screen.ended.then(() => {
    hasExited = true;
  });
  for (;;) {
    const before = await screen.until(() => true);
    await setTimeout(readingTime);
    const text = await screen.until(() => true);
    const title = boxTitle(text);
    if (/^(done|finished)/.test(title)) return;
    // A resumed step is unknown until its host is read.
    const isResuming = text.includes('may have sent the command');
    if (hasExited || (/^(failed|result unknown|lock lost|paused)/.test(title) && !isResuming))
      throw new Error('The change did not end.');
    const isIdle = /blocked/.test(title) || text.includes('lock free');
    if (Date.now() - lastKey > patience[isIdle ? 'blocked' : 'working'])
      throw new Error('The change is stuck.');

    const word = /Type (\S+) to confirm: _/.exec(text)?.[1];
    const key = nextKey(text);
    if (!word && (!key || key !== nextKey(before))) continue;
    operator.see(text);
    if (staysOpen?.(text)) return;
    if (word) await typeWord(screen, word);
    else if (pendingWork && key === 'd') {
      await pendingWork();
      pendingWork = undefined;
    } else if (key) {
      screen.type(key);
      await screen.until((now) => now !== text);
    }
    lastKey = Date.now();
  }
};

/** Runs a change in a terminal. It must end as done, and leave nothing broken or untested. */
export const runChange = async (
  operator: Operator,
  args: readonly string[],
  manual?: ManualWork,
): Promise<void> => {
  const screen = operator.open(args);
  try {
    await confirmSteps(screen, operator, manual).finally(() => operator.see(screen.text()));
    expect(boxTitle(screen.text()), 'the end of the change').toMatch(/^done/);
    screen.type('q');
    expect(await screen.ended, 'the exit code of the change').toBe(0);
    const closed = operator.journal().findLast((entry) => entry.kind === 'closed');
    expect([closed?.how, closed?.problems], 'the record of the change').toEqual(['finished', undefined]);
  } finally {
    screen.kill();
  }
};
