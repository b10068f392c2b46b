// The signs by which the bench recognises a screen. They rely on the header, peer names and the word "ready", not on a layout.

/** The lines of a terminal. */
export type Lines = readonly string[];

export const isAnyFrame = (lines: Lines): boolean => lines.some((line) => line !== '');

/** Whether every peer has answered and is linked. Until then the header counts the answers: "checked 7 of 25". */
export const isFullGrid = ([header = '']: Lines): boolean =>
  /(healthy|checking).* (\d+) of \2(?: linked| peers linked|, \d+ needed)/.test(header) &&
  !/checked \d+ of/.test(header);

/** Whether the header gives its verdict, for which it also waits for the readings of the hosts. */
export const isHealthy = (lines: Lines): boolean => isFullGrid(lines) && /healthy/.test(lines[0] ?? '');

/** Whether the lock was read, which comes after the hosts. */
export const isLockKnown = ([header = '']: Lines): boolean => /healthy.*lock free/.test(header);

const peerRows = (lines: Lines): Lines =>
  lines.filter((line) => /\bh\d+\b/.test(line) && /\bready\b/.test(line));

/** Whether the table of peers is on the screen. A page names a few ready peers at most. */
export const isHome = (lines: Lines): boolean => peerRows(lines).length >= 5;

const selectedPeer = (lines: Lines): string | undefined =>
  peerRows(lines).flatMap((line) => /▸.*?\b(h\d+)\b/.exec(line)?.[1] ?? [])[0];

/** Whether the cursor is on another peer than before. */
export const hasCursorMoved = (now: Lines, before: Lines): boolean =>
  ![undefined, selectedPeer(before)].includes(selectedPeer(now));
