/**
 * The escape codes that set the terminal modes that the console relies on. Another program may have changed
 * any of them.
 */
export const consoleModes = [
  '\u001B[?1049h', // the alternate screen
  '\u000F\u001B(B', // the ordinary character set
  '\u001B[m', // no colour
  '\u001B[r\u001B[?6l', // no scrolling region
  '\u001B[4l\u001B[?7h', // overwrite, and wrap
  '\u001B[?1000l\u001B[?1002l\u001B[?1003l', // no reports of the mouse
  '\u001B[?2004h', // bracketed paste
  '\u001B[?25l', // no cursor
].join('');

/** Puts the keyboard into raw mode again. Node skips the system call while it believes that the mode is still set. */
export const restoreRawMode = (keyboard: NodeJS.ReadStream): void => {
  keyboard.setRawMode(false);
  keyboard.setRawMode(true);
};

const pasteStart = '\u001B[200~';
const pasteEnd = '\u001B[201~';
const ctrlC = '\u0003';
const ctrlL = '\f';

/**
 * Lets Ctrl-C and Ctrl-L end a paste whose end mark was lost. Ink would take every later key as a part of that paste.
 * Returns a function that undoes this.
 */
export const guardPastes = (keyboard: NodeJS.ReadStream): (() => void) => {
  const { read } = keyboard;
  let isPasting = false;
  /** The end of the input so far: a mark may come in two pieces. */
  let tail = '';
  keyboard.read = (size) => {
    const chunk: unknown = read.call(keyboard, size);
    if (typeof chunk !== 'string') return chunk;
    const text = isPasting && (chunk === ctrlC || chunk === ctrlL) ? `${pasteEnd}${chunk}` : chunk;
    const recent = tail + text;
    const start = recent.lastIndexOf(pasteStart);
    const end = recent.lastIndexOf(pasteEnd);
    const hasMark = start >= 0 || end >= 0;
    if (hasMark) isPasting = start > end;
    tail = recent.slice(1 - pasteStart.length);
    return text;
  };
  return () => {
    keyboard.read = read;
  };
};
