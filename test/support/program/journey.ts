import type { Screen } from './pty.ts';

export const keys = { enter: '\r', esc: '\u001b', down: '\u001b[B', ctrlC: '\u0003' } as const;

/** The dashboard's row of a peer, or an empty string. */
export const row = (text: string, address: string): string =>
  text.split('\n').find((line) => /^ │ [▸ ] \S/.test(line) && line.slice(2, 60).includes(` ${address} `)) ??
  '';

/** Moves down a menu to this item and takes it. */
export const choose = async (screen: Screen, item: string): Promise<void> => {
  const chosen = () => /^ ┃ ▸ (.*?) *┃$/m.exec(screen.text())?.[1] ?? '';
  for (let steps = 0; chosen() !== item; steps++) {
    if (steps > 60) throw new Error(`the menu does not offer ${item}:\n${screen.text()}`);
    const before = chosen();
    screen.type(keys.down);
    await screen.until(() => chosen() !== before);
  }
  screen.type(keys.enter);
};

/** What the program did to the terminal when it left: true when all is as it was. */
export const gaveBack = (raw: string): boolean =>
  raw.lastIndexOf('\u001b[?1049l') > raw.lastIndexOf('\u001b[?1049h') &&
  raw.lastIndexOf('\u001b[?25h') > raw.lastIndexOf('\u001b[?25l') &&
  raw.lastIndexOf('\u001b[?2004l') >= raw.lastIndexOf('\u001b[?2004h');

/** Fails when a line was too long for the terminal and went on in the next, or the header is not at the top. */
export const fits = (screen: Screen): string => {
  const { terminal } = screen;
  const wrapped = screen
    .lines()
    .filter((_, line) => terminal.buffer.active.getLine(terminal.buffer.active.viewportY + line)?.isWrapped);
  if (wrapped.length > 0) return `wider than ${terminal.cols}: ${wrapped.join('\n')}`;
  const [top = ''] = screen.lines();
  return /^ demo-\S+ +/.test(top) ? 'fits' : `no header: ${top}`;
};
