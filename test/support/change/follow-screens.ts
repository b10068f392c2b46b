import type { Keyboard } from '../program/pty.ts';
import { boxOf, typeOut } from './change-journey.ts';

/** Something that happens once, as soon as it is due. It takes the place of the person's answer. */
export type Twist = {
  /** Gets the text of the box that needs a person, and the screens that were answered so far. */
  readonly isDue: (box: string, answered: readonly string[]) => boolean;
  readonly happens: () => unknown;
};

export type Following = {
  /** Gets the text of the screen as one line. */
  readonly isOver: (screen: string) => boolean;
  readonly twists?: readonly Twist[];
  /** Whether the hosts that are silent are gone for good. Otherwise none is removed as dead. */
  readonly areDead?: boolean;
  /** How long (ms) a screen may offer nothing. The person then cancels the plan or gives the change up, or the test fails. */
  readonly patience?: number;
  readonly onAnswer?: (screen: string) => void;
};

/** No way out needs more answers. */
const MOST_ANSWERS = 120;

/** The text of a screen without its frames, as one line. */
const prose = (text: string): string => text.replaceAll(/[\s┃│]+/g, ' ');

/** The title and the text of the box that needs a person, as one line. */
export const boxText = (text: string): string =>
  prose(
    [boxOf(text).title, ...text.split('\n').flatMap((line) => /^ ┃(.*)┃/.exec(line)?.[1] ?? [])].join(' '),
  );

/** Returns the key that a screen offers to somebody who wants to go on; null if none. */
function offeredKey(text: string, areDead: boolean): string | null {
  const { title } = boxOf(text);
  const said = prose(text);
  if (/Type \S+ to /.test(said)) return null;
  if (/ y (?:go on|give it up)\b/.test(said) && /\?/.test(said) && /Go on without|Give up/.test(said))
    return 'y';
  if (/read to the end to decide/.test(said)) return ' ';
  // Applications come back by themselves, so going on without them would be an override.
  if (title.startsWith('waiting') && /Waiting for \d+ application/.test(said)) return null;
  if (/ s go on without /.test(said)) return 's';
  if (areDead && / o go on without the missing peers/.test(said)) return 'o';
  if (/ u resume\b/.test(said) && /^(?:unfinished change|$)/.test(title)) return 'u';
  // No plan can pass while no peer answers.
  const mayRemoveDead = areDead && !/ 0 of \d+ answer/.test(said) && / D remove dead /.test(said);
  if (/finding/.test(title)) {
    const key = /┃ ([uWR]) {2}(?!.*gone for good)\S/.exec(text)?.[1];
    return key ?? (areDead ? /┃ ([uD]) {2}\S/.exec(text)?.[1] : null) ?? (mayRemoveDead ? 'D' : null);
  }
  if (/^(?:1 )?warning/.test(title)) return / a accept/.test(said) ? 'a' : null;
  if (/^(?:plan|your decision|your work)/.test(title)) return 'y';
  if (/^(?:done|given up|finished)/.test(title)) return mayRemoveDead ? 'D' : '\r';
  return null;
}

/** A person cancels a plan that stays blocked, and looks at the findings again. */
const isBlockedPlan = (text: string): boolean => boxOf(text).title.startsWith('blocked: nothing was changed');
const ESCAPE = '\x1b';

const wordAsked = (text: string) => /Type (\S+) to [^:\n]+: _/.exec(text)?.[1];

/**
 * Presses only the keys that the screens offer, until `isOver`. It never overrides a check, and never unlocks by force.
 * Resolves with every screen that it has answered.
 */
export async function followScreens(screen: Keyboard, following: Following): Promise<readonly string[]> {
  const { twists = [], areDead = true, patience = 120_000, onAnswer } = following;
  const pending = [...twists];
  const answered: string[] = [];
  const keyFor = (text: string) => offeredKey(text, areDead);
  const isDue = (text: string) => pending[0]?.isDue(boxText(text), answered) === true;
  const isOver = (text: string) => pending.length === 0 && following.isOver(prose(text));
  const question = (text: string) => `${JSON.stringify(boxOf(text))} ${keyFor(text)} ${wordAsked(text)}`;
  const losePatience = (error: Error): string => {
    if (/ g give up/.test(prose(screen.text())) || isBlockedPlan(screen.text())) return screen.text();
    const trail = answered.map((one) => Object.values(boxOf(one)).join(': '));
    throw new Error([error.message, 'before it:', ...trail].join('\n'));
  };
  for (;;) {
    const needsPerson = (now: string) => isDue(now) || isOver(now) || Boolean(wordAsked(now) ?? keyFor(now));
    const text = await screen.until(needsPerson, patience).catch(losePatience);
    if (isOver(text)) return answered;
    if (answered.length > MOST_ANSWERS)
      throw new Error(`The screens lead in a circle:\n${answered.slice(-3).join('\n')}`);
    const word = wordAsked(text);
    const twist = isDue(text) ? pending.shift() : undefined;
    answered.push(text);
    onAnswer?.(text);
    if (twist) await twist.happens();
    else if (word !== undefined) await typeOut(screen, word);
    else screen.type(keyFor(text) ?? (isBlockedPlan(text) ? ESCAPE : 'g'));
    // A key is refused if the question has only just appeared, and is then pressed again.
    await screen.until((now) => question(now) !== question(text), 2_000).catch(() => {});
  }
}

/** Answers the question on the screen for one host at a time, until a question begins with `next`. */
export async function answerHostByHost(screen: Keyboard, next: RegExp): Promise<void> {
  for (;;) {
    const asked = boxOf(await screen.until((now) => boxOf(now).title === 'your decision', 120_000));
    if (next.test(asked.says)) return;
    screen.type('1');
    await screen.until((now) => boxOf(now).says !== asked.says, 2_000).catch(() => {});
  }
}
