import { clean } from '../base/text/clean.ts';
import type { Millis } from '../base/time.ts';
import type { ScreenContext } from './screen-context.ts';

/** What the console wants of a person: `wait`, nothing, or what a window title says. */
export type Need = 'wait' | `${string}: ${string}` | null;

export const needOf = ({ panel, change, state, model: { view } }: ScreenContext): Need => {
  const watchesPrime = change?.run.ended !== null && state.at.screen === 'prime';
  if (watchesPrime && view.quorum.ipam.phase === 'awaiting-consensus') return 'wait';
  if (watchesPrime) return view.space.rings.length > 0 ? 'prime: done' : 'prime: not done';
  // Who pauses is there.
  if (panel === null || (change?.run.ended?.how === 'paused' && !change.run.pausing)) return null;
  if (panel.kind === 'busy') return 'wait';
  const what = panel.kind === 'decision' ? 'decide' : panel.title.replace(/:.*/, '');
  return `${what}: ${panel.lines[0]?.text.replace(/^[✔✖▲?] /, '')}`;
};

/** After so long a person looks at something else. */
const longWait: Millis = 30_000;

const saveTitle = '\u001B[22;2t';
const restoreTitle = '\u001B[23;2t';
const setTitle = (text: string): string => `\u001B]2;${clean(text, 120)}\u001B\\`;

/** Returns what is told each new need. After a long wait it rings once, and the window title says why until that is over. */
export const callPerson = (write: (text: string) => void, now: () => Millis, bell: boolean) => {
  let waitsSince: Millis | null = null;
  let hasTitle = false;
  return (need: Need): void => {
    // A terminal that can't restore a title gets an empty one.
    if (hasTitle) write(`${setTitle('')}${restoreTitle}`);
    const isLate = waitsSince !== null && now() - waitsSince > longWait;
    hasTitle = need !== 'wait' && need !== null && (isLate || hasTitle);
    if (hasTitle) write(`${saveTitle}${setTitle(`weave-console: ${need}`)}${bell && isLate ? '\u0007' : ''}`);
    waitsSince = need === 'wait' ? (waitsSince ?? now()) : null;
  };
};
