import { setTimeout as sleep } from 'node:timers/promises';
import type { Cleanup } from '../cleanup.ts';
import { type ConsoleProcess, openConsole } from '../console.ts';
import { CannotMeasure } from '../processes.ts';
import type { Lines } from '../screen-signs.ts';

/** How long a person looks at each question, in ms. The console ignores a key that comes sooner than a `glance`. */
export const READING_TIMES = { glance: 700, careful: 5000 };
const TYPING_PAUSE = 150;

const boxTitle = (lines: Lines): string => /┏━ (.*?) ━*┓/.exec(lines.join('\n'))?.[1] ?? '';
const hasEnded = (lines: Lines): boolean =>
  /^(done|finished|failed|result unknown|lock lost)/.test(boxTitle(lines));
const keyBar = (lines: Lines): string => lines.findLast((line) => line.trim() !== '') ?? '';
const wordToType = (lines: Lines) => /Type (\S+) to confirm: /.exec(lines.join('\n'))?.[1];

/** Returns the key that accepts a warning or confirms a step, with its label in the key bar. */
const offeredKey = (lines: Lines) => /^ ?([ay] \w.*?)( {2}|$)/.exec(keyBar(lines))?.[1];
const question = (lines: Lines) => wordToType(lines) ?? offeredKey(lines);

/** Opens a console in a terminal that is high enough for every question. */
export const openTallConsole = (
  command: readonly string[],
  home: string,
  cleanup: Cleanup,
): ConsoleProcess => {
  const env = { TERM: 'xterm-256color', LANG: 'C.UTF-8', PATH: process.env.PATH ?? '', HOME: home };
  return openConsole(command, { env, terminal: [140, 60], cleanup, patience: 180_000 });
};

const untilAsked = (screen: ConsoleProcess) =>
  screen.until('a question', (lines) => hasEnded(lines) || question(lines) !== undefined);

/** Presses the key that is offered, or types the word. */
const answer = async (screen: ConsoleProcess): Promise<void> => {
  const word = wordToType(screen.lines());
  if (word === undefined) return screen.type(offeredKey(screen.lines())?.charAt(0) ?? '');
  // Pasted text answers nothing.
  for (const letter of word) {
    screen.type(letter);
    await sleep(TYPING_PAUSE);
  }
  screen.type('\r');
};

/** Waits until an answered question has left the screen. If it stays for long, the answer is given again. */
const untilTaken = async (screen: ConsoleProcess, answered: string | undefined): Promise<void> => {
  const taken = screen.until('the effect of the answer', (lines) => question(lines) !== answered);
  // A refused answer may leave the screen as it is, so only a timer can tell.
  while ((await Promise.race([taken, sleep(5000, 'refused')])) === 'refused') await answer(screen);
};

/**
 * Reads and answers the question on the screen, and returns the time that this took the person. All other time is
 * waiting: that until the answer takes effect, and that spent on a question which the console withdraws.
 */
const readAndAnswer = async (screen: ConsoleProcess, readingTime: number): Promise<number> => {
  const [began, asked] = [performance.now(), question(screen.lines())];
  await sleep(readingTime);
  if (question(screen.lines()) !== asked) return 0;
  await answer(screen);
  const took = performance.now() - began;
  await untilTaken(screen, asked);
  return took;
};

/** How long a person has waited since the command, in ms, without the time in which they read and answered. */
export type Waits = { readonly plan: number; readonly firstQuestion: number; readonly done: number };

/** Takes the change of a console that was just started to its end. */
export const timeChange = async (
  screen: ConsoleProcess,
  readingTime = READING_TIMES.glance,
): Promise<Waits> => {
  const began = performance.now();
  let ownTime = 0;
  const waited = () => performance.now() - began - ownTime;
  try {
    await screen.until('the plan', (lines) => question(lines) !== undefined);
    const plan = waited();
    let firstQuestion: number | undefined;
    while (!hasEnded(screen.lines())) {
      ownTime += await readAndAnswer(screen, readingTime);
      await untilAsked(screen);
      if (boxTitle(screen.lines()).startsWith('your decision')) firstQuestion ??= waited();
    }
    const done = waited();
    if (!boxTitle(screen.lines()).startsWith('done'))
      throw new CannotMeasure(`the change did not end as done:\n${screen.lines().join('\n')}`);
    await screen.until('the release of the lock', ([header = '']) => header.includes('lock free'));
    return { plan, firstQuestion: firstQuestion ?? done, done };
  } finally {
    await screen.stop();
  }
};
