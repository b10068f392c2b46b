import { setTimeout as sleep } from 'node:timers/promises';
import type { Cleanup } from '../cleanup.ts';
import { type ConsoleProcess, openConsole } from '../console.ts';
import { CannotMeasure } from '../processes.ts';
import type { Lines } from '../screen-signs.ts';

/** How long a person looks at a question, in ms. The console ignores a key that comes sooner than anybody could read. */
const READING_TIME = 700;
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

/** Reads the question on the screen, and answers it. */
const answer = async (screen: ConsoleProcess): Promise<void> => {
  await sleep(READING_TIME);
  const word = wordToType(screen.lines());
  if (word === undefined) return screen.type(offeredKey(screen.lines())?.charAt(0) ?? '');
  // Pasted text answers nothing.
  for (const letter of word) {
    screen.type(letter);
    await sleep(TYPING_PAUSE);
  }
  screen.type('\r');
};

/** Waits for the next question or the end. A question that stays for long after its answer counts as asked again. */
const nextQuestion = async (screen: ConsoleProcess): Promise<void> => {
  const answered = question(screen.lines());
  const askedAgainAt = performance.now() + 5000;
  await screen.until(
    'the effect of the answer',
    (lines) => question(lines) !== answered || performance.now() > askedAgainAt,
  );
  await screen.until('a question', (lines) => hasEnded(lines) || question(lines) !== undefined);
};

/** How long a person has waited since the command, in ms, without the time for which questions were on the screen. */
export type Waits = { readonly plan: number; readonly firstQuestion: number; readonly done: number };

/** Takes the change of a console that was just started to its end. */
export const timeChange = async (screen: ConsoleProcess): Promise<Waits> => {
  const began = performance.now();
  try {
    await screen.until('the plan', (lines) => question(lines) !== undefined);
    const plan = performance.now() - began;
    let waited = plan;
    let firstQuestion: number | undefined;
    while (!hasEnded(screen.lines())) {
      await answer(screen);
      const answeredAt = performance.now();
      await nextQuestion(screen);
      waited += performance.now() - answeredAt;
      if (boxTitle(screen.lines()).startsWith('your decision')) firstQuestion ??= waited;
    }
    if (!boxTitle(screen.lines()).startsWith('done'))
      throw new CannotMeasure(`the change did not end as done:\n${screen.lines().join('\n')}`);
    await screen.until('the release of the lock', ([header = '']) => header.includes('lock free'));
    return { plan, firstQuestion: firstQuestion ?? waited, done: waited };
  } finally {
    await screen.stop();
  }
};
