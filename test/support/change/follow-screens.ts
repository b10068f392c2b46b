import { appendFileSync } from 'node:fs';
import type { Screen } from '../program/pty.ts';
import { boxOf, typeOut } from './change-journey.ts';

/** Something that happens once, as soon as the screen shows `when`. It takes the place of the person's answer. */
export type Twist = { readonly when: RegExp; readonly happens: () => unknown };

/** The text of a screen without its frames, as one line. */
const prose = (text: string): string => text.replaceAll(/[\s┃│]+/g, ' ');

/** The title and the text of the box that needs a person, as one line. */
export const boxText = (text: string): string =>
  prose(
    [boxOf(text).title, ...text.split('\n').flatMap((line) => /^ ┃(.*)┃/.exec(line)?.[1] ?? [])].join(' '),
  );

/** Returns the key that a screen offers to somebody who wants to go on, and whose silent hosts are dead; null if none. */
function offeredKey(text: string): string | null {
  const { title } = boxOf(text);
  const said = prose(text);
  if (/Type \S+ to /.test(said)) return null;
  if (/ y (?:go on|give it up)\b/.test(said) && /\?/.test(said) && /Go on without|Give up/.test(said))
    return 'y';
  if (/read to the end to decide/.test(said)) return ' ';
  if (/ s go on without /.test(said)) return 's';
  if (/ o go on without the missing peers/.test(said)) return 'o';
  if (/finding/.test(title))
    return /┃ ([uDWR]) {2}\S/.exec(text)?.[1] ?? /\b(D) remove dead/.exec(text)?.[1] ?? null;
  if (/^(?:\d+ (?:of \d+ )?)?warning/.test(title)) return / a accept/.test(said) ? 'a' : null;
  if (/^(?:plan|your decision)/.test(title)) return 'y';
  if (/^(?:done|given up|finished)/.test(title)) return / D remove dead /.test(said) ? 'D' : '\r';
  return null;
}

const wordAsked = (text: string) => /Type (\S+) to [^:\n]+: _/.exec(text)?.[1];

/**
 * Presses only the keys that the screens offer, until the dashboard shows `goal`. It never overrides a check, and never
 * unlocks by force. Resolves with every screen that it has answered.
 */
export async function followScreens(
  screen: Screen,
  goal: RegExp,
  twists: readonly Twist[] = [],
  name = '',
): Promise<readonly string[]> {
  const pending = [...twists];
  const answered: string[] = [];
  const isDue = (text: string) => pending[0]?.when.test(boxText(text)) === true;
  const isOver = (text: string) => pending.length === 0 && goal.test(prose(text));
  const question = (text: string) => `${JSON.stringify(boxOf(text))} ${offeredKey(text)} ${wordAsked(text)}`;
  for (;;) {
    const text = await screen
      .until((now) => isDue(now) || isOver(now) || Boolean(wordAsked(now) ?? offeredKey(now)), 45_000)
      .catch((error: Error) => {
        appendFileSync(`/tmp/trail/${name}`, `STUCK\n${screen.text()}\n`);
        throw new Error(
          `${error.message}\nbefore it:\n${answered.map((one) => Object.values(boxOf(one)).join(': ')).join('\n')}`,
        );
      });
    if (isOver(text)) return answered;
    if (answered.length > 60)
      throw new Error(`The screens lead in a circle:\n${answered.slice(-3).join('\n')}`);
    answered.push(text);
    appendFileSync(`/tmp/trail/${name}`, `${text}\n\n`);
    const word = wordAsked(text);
    if (isDue(text)) await pending.shift()?.happens();
    else if (word !== undefined) await typeOut(screen, word);
    else screen.type(offeredKey(text) ?? '');
    // A key is refused if the question has only just appeared, and is then pressed again.
    await screen.until((now) => question(now) !== question(text), 2_000).catch(() => {});
  }
}
