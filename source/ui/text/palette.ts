import { type BackgroundColorName, Chalk, type ForegroundColorName, type ModifierName } from 'chalk';

type Style = readonly (ModifierName | ForegroundColorName | BackgroundColorName)[];

/** Has the 16 basic colours, whatever chalk thinks of the terminal. */
const chalk = new Chalk({ level: 1 });

/**
 * The style of each tone. Yellow warns, red is broken, magenta is not known, and cyan is the one accent. No
 * text is blue, since that can't be read on black. A badge sets both text and background, so that it is readable on
 * any terminal.
 */
const styles = {
  plain: [],
  strong: ['bold'],
  dim: ['dim'],
  good: ['green'],
  warning: ['yellow'],
  critical: ['bold', 'red'],
  removed: ['red'],
  unknown: ['magenta'],
  info: ['cyan'],
  key: ['bold', 'cyan'],
  selected: ['bgCyan', 'black'],
  inverse: ['inverse'],
  'badge-red': ['bgRed', 'whiteBright'],
  'badge-green': ['bgGreen', 'black'],
  'badge-yellow': ['bgYellow', 'black'],
  'badge-blue': ['bgBlue', 'whiteBright'],
  'badge-magenta': ['bgMagenta', 'whiteBright'],
  'badge-cyan': ['bgCyan', 'black'],
  'badge-white': ['bgWhite', 'black'],
  'badge-gray': ['bgGray', 'whiteBright'],
} satisfies Readonly<Record<string, Style>>;

/** The role of a piece of text, such as `warning`. The palette decides how it looks. */
export type Tone = keyof typeof styles;

/** Returns the tone for the name of a cluster with this configured colour; `inverse` if it has none. */
export const badgeTone = (color: string | null): Tone =>
  Object.hasOwn(styles, `badge-${color}`) ? (`badge-${color}` as Tone) : 'inverse';

/** Returns the style of a tone. Without `color` only bold and inverse are left, whatever the terminal can do. */
const styleForTone = (tone: Tone, color: boolean): Style => {
  if (color) return styles[tone];
  if (tone.startsWith('badge-') || tone === 'selected') return ['inverse'];
  return styles[tone].filter((name) => name === 'bold' || name === 'inverse');
};

/** Wraps `text` in the escape codes of a tone. The text must have no line break. */
export const colorize = (text: string, tone: Tone, color: boolean): string =>
  styleForTone(tone, color).reduce((paint, name) => paint[name], chalk)(text);

export type FrameTone = 'plain' | 'info' | 'good' | 'warning' | 'critical' | 'unknown';

/** For each tone of a heavy frame: its colour as Ink names it, and the tone of its title. */
export const frameStyles: Readonly<Record<FrameTone, { readonly color: string; readonly title: Tone }>> = {
  plain: { color: 'cyan', title: 'key' },
  info: { color: 'cyan', title: 'key' },
  good: { color: 'green', title: 'good' },
  warning: { color: 'yellow', title: 'strong' },
  critical: { color: 'red', title: 'critical' },
  // The badge stands out also without colour, so that unknown never looks like failed.
  unknown: { color: 'magenta', title: 'badge-magenta' },
};
