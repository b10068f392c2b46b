import type { Millis } from '../base/time.ts';
import type { Dialog } from './dialogs.ts';

/**
 * The question that a key press can answer on a rendered frame. `questionKey` identifies the step or warning that
 * waits for confirmation; `ask` is the open dialog. Each is null if there is none.
 */
export type Answerable = { readonly questionKey: string | null; readonly ask: Dialog | null };

/** The `Answerable` of a frame without a question. */
export const nothingToAnswer: Answerable = { questionKey: null, ask: null };

/** The notice for a key that came before its question could have been read. */
export const tooSoonNotice = 'Key ignored: it came too soon. Read the question, then press the key again.';

/**
 * Tracks what the terminal really shows, and whether a person had time to read it. The newest model may be ahead of the
 * terminal. Only what was written there can be confirmed, and not by a key that is held down or was typed ahead.
 */
export class ShownFrame {
  readonly #now: () => Millis;
  readonly #quiet: Millis;
  #drawn: Answerable = nothingToAnswer;
  #shown: Answerable = nothingToAnswer;
  #shownSince: Millis = Number.NEGATIVE_INFINITY;
  #lastKey: Millis = Number.NEGATIVE_INFINITY;
  #tooSoon = false;

  /** `quiet`: how long a question must have been shown, with no key pressed, before a key answers it. */
  constructor(now: () => Millis, quiet: Millis) {
    this.#now = now;
    this.#quiet = quiet;
  }

  /** What can be answered on the frame that was last written to the terminal. */
  get shown(): Answerable {
    return this.#shown;
  }

  /** Whether the newest key came too soon to confirm anything. */
  get tooSoon(): boolean {
    return this.#tooSoon;
  }

  /** Records that a frame was rendered, but not written yet. */
  drawn(frame: Answerable): void {
    this.#drawn = frame;
  }

  /** Records that the newest frame was written to the terminal. */
  written(): void {
    const { questionKey, ask } = this.#drawn;
    if (questionKey !== this.#shown.questionKey || ask !== this.#shown.ask) this.#shownSince = this.#now();
    this.#shown = this.#drawn;
  }

  /** Records that a key was pressed, and decides whether it came too soon. */
  keyed(): void {
    const now = this.#now();
    const isQuestionTooNew = now - this.#shownSince < this.#quiet;
    // A held key repeats for the first time after up to 660 ms, which is longer than the quiet time.
    const mayBeKeyRepeat = now - this.#lastKey < this.#quiet * 1.5;
    this.#tooSoon = isQuestionTooNew || mayBeKeyRepeat;
    this.#lastKey = now;
  }
}
