import { clean } from '../base/text/clean.ts';
import type { Millis } from '../base/time.ts';
import type { ScreenContext } from './screen-context.ts';
import { isChangeOpen } from './screen-context.ts';

/**
 * Whether the console needs a person: `wait` while it works, `unattended` if nobody is expected to watch that, a text
 * for the window title once it does, or null if idle. The text is `TOPIC: HEADLINE`, such as `prime: done`.
 */
export type Attention = 'wait' | 'unattended' | `${string}: ${string}` | null;

/** Returns the attention that the change, or the prime screen, needs now. */
export const neededAttention = ({ panel, change, state, model: { view } }: ScreenContext): Attention => {
  const isWatchingPrime = !isChangeOpen(change) && state.at.screen === 'prime';
  if (isWatchingPrime) {
    if (view.quorum.ipam.phase === 'awaiting-consensus') return 'wait';
    return view.space.rings.length > 0 ? 'prime: done' : 'prime: not done';
  }
  // The panel is the box in which a change shows its question, its result, or what it waits for.
  if (panel === null) return null;
  // A person who has paused the change is at the terminal already.
  const isPaused = change?.run.ended?.how === 'paused' && !change.run.pausing;
  if (isPaused) return null;
  if (panel.kind === 'busy') {
    const isUnattended = change?.steps.some(({ id, stage }) => stage === 'update' && change.run.sent.has(id));
    return isUnattended ? 'unattended' : 'wait';
  }
  const topic = panel.kind === 'decision' ? 'decide' : panel.shortTitle;
  const headline = panel.lines.find(({ label }) => label || !panel.interruptsWait);
  const headlineWithoutLabel = headline?.text.slice(headline.label?.length);
  return `${topic}: ${headlineWithoutLabel}`;
};

/** After a wait of this length, a person is probably looking at something else. */
const longWait: Millis = 30_000;

const ringBell = '\u0007';
const saveTitle = '\u001B[22;2t';
const restoreTitle = '\u001B[23;2t';
const setTitle = (text: string): string => `\u001B]2;${clean(text, 120)}\u001B\\`;

/**
 * Returns a listener for each new `Attention`. When a long wait ends, or any wait is interrupted, it rings the bell once
 * and puts the reason into the window title until that is dealt with.
 */
export const createAttentionSignal = (write: (text: string) => void, now: () => Millis, bell: boolean) => {
  let waitsSince: Millis | null = null;
  let calledAt: Millis = Number.NEGATIVE_INFINITY;
  let hasTitle = false;
  const show = (need: Attention, calls: boolean): void => {
    if (calls) calledAt = now();
    write(saveTitle + setTitle(`weave-console: ${need}`) + (bell && calls ? ringBell : ''));
  };
  const isCallDue = (interruptsWait: boolean): boolean => {
    if (waitsSince !== null && now() - waitsSince > longWait) return true;
    // An obstacle may come and go, as with an application that keeps crashing.
    return interruptsWait && !hasTitle && now() - calledAt > longWait;
  };
  return (need: Attention, interruptsWait = false): void => {
    // A terminal that can't restore a title gets an empty one.
    if (hasTitle) write(`${setTitle('')}${restoreTitle}`);
    const needsPerson = need !== 'wait' && need !== 'unattended' && need !== null;
    const calls = needsPerson && isCallDue(interruptsWait);
    hasTitle = needsPerson && (calls || hasTitle || interruptsWait);
    if (hasTitle) show(need, calls);
    if (need === 'unattended') waitsSince = Number.NEGATIVE_INFINITY;
    else if (need === 'wait') waitsSince ??= now();
    else waitsSince = null;
  };
};
