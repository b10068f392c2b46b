import type { Key } from 'ink';

/** The name of a key: a printable character, or a word such as `enter`, `page-down` or `ctrl-c`. */
export type KeyName = string;

/** The most characters in one input event that count as fast typing over a slow link. More are a paste. */
export const maxTypedAtOnce = 8;

/** The keys that aren't characters: Ink's flag for each, our name, and the label that people read. */
const specialKeys: readonly { flag: keyof Key; name: KeyName; label: string }[] = [
  { flag: 'upArrow', name: 'up', label: 'Up' },
  { flag: 'downArrow', name: 'down', label: 'Down' },
  { flag: 'leftArrow', name: 'left', label: 'Left' },
  { flag: 'rightArrow', name: 'right', label: 'Right' },
  { flag: 'pageUp', name: 'page-up', label: 'PgUp' },
  { flag: 'pageDown', name: 'page-down', label: 'PgDn' },
  { flag: 'home', name: 'home', label: 'Home' },
  { flag: 'end', name: 'end', label: 'End' },
  { flag: 'return', name: 'enter', label: 'Enter' },
  { flag: 'escape', name: 'esc', label: 'Esc' },
  { flag: 'backspace', name: 'backspace', label: 'Backspace' },
  { flag: 'delete', name: 'backspace', label: 'Backspace' },
  { flag: 'tab', name: 'tab', label: 'Tab' },
];

/** Formats a key as people read it: `Enter`, `Ctrl-C`, `a`. */
export const keyLabel = (name: KeyName): string => {
  if (name === ' ') return 'Space';
  const control = /^ctrl-(.)$/.exec(name)?.[1];
  if (control !== undefined) return `Ctrl-${control.toUpperCase()}`;
  return specialKeys.find((special) => special.name === name)?.label ?? name;
};

/**
 * Returns the keys in one input event of Ink. A slow link joins key presses (`jj`), so a short text is split. Text that
 * is longer or has control characters was pasted, and gives no keys.
 */
export function parseKeys(input: string, key: Key): readonly KeyName[] {
  if (key.eventType === 'release') return [];
  // No key is bound to Alt: what looks like it is Esc and the next key, joined by a slow link.
  if (key.meta) return ['esc', ...parseKeys(input, { ...key, meta: false })];
  const special = specialKeys.find(({ flag }) => key[flag] === true);
  if (special !== undefined) return [special.name];
  if (key.ctrl) return input.length === 1 ? [`ctrl-${input}`] : [];
  // Ctrl-L repeats when held down, and a terminal that has left raw mode sends it only with Enter.
  if (/^\f+[\r\n]?$/.test(input)) return ['ctrl-l'];
  const characters = [...input];
  if (characters.length > maxTypedAtOnce || /[\u0000-\u001F\u007F-\u009F]/.test(input)) return [];
  return characters;
}

/** Removes control and other invisible characters from typed or pasted text. */
export const printable = (text: string): string => text.replaceAll(/\p{C}/gu, '');

/**
 * Detects whether a key came alone or in one chunk with others. A slow link or a paste joins keys, and Ink hands them
 * out one by one, in one turn of the event loop.
 */
export class SingleKey {
  #keys = 0;
  #waiting: ((single: boolean) => void)[] = [];

  /** Counts a key or a paste. Call it for each one. */
  count(): void {
    if (this.#keys === 0) queueMicrotask(() => this.#end());
    this.#keys += 1;
  }

  /** Calls `act` at the end of the chunk if its key was the only one, else `refuse`. */
  whenAlone(act: () => void, refuse = () => {}): void {
    this.#waiting.push((single) => (single ? act() : refuse()));
  }

  #end(): void {
    const single = this.#keys === 1;
    const waiting = this.#waiting;
    this.#keys = 0;
    this.#waiting = [];
    for (const run of waiting) run(single);
  }
}
