/** SGR codes that switch a style on, and off again. */
type Style = readonly { readonly on: number; readonly off: number }[];

const bold = { on: 1, off: 22 };
const dim = { on: 2, off: 22 };
const inverse = { on: 7, off: 27 };

/** The SGR codes of the text colours. The code of a background is higher by 10. */
const colorCodes = {
  black: 30,
  red: 31,
  green: 32,
  yellow: 33,
  blue: 34,
  magenta: 35,
  cyan: 36,
  white: 37,
  gray: 90,
  brightWhite: 97,
};
type Color = keyof typeof colorCodes;

const foreground = (color: Color) => ({ on: colorCodes[color], off: 39 });
const background = (color: Color) => ({ on: colorCodes[color] + 10, off: 49 });

/** Returns the style of a badge. Text and background are both set, so that it is readable on any terminal. */
const badge = (fill: Color, text: Color): Style => [background(fill), foreground(text)];

/**
 * The style of each tone. Yellow warns, red is broken, magenta is not known, and cyan is the one accent. No
 * text is blue, since that can't be read on black.
 */
const styles = {
  plain: [],
  strong: [bold],
  dim: [dim],
  good: [foreground('green')],
  warning: [foreground('yellow')],
  critical: [bold, foreground('red')],
  removed: [foreground('red')],
  unknown: [foreground('magenta')],
  info: [foreground('cyan')],
  key: [bold, foreground('cyan')],
  selected: badge('cyan', 'black'),
  inverse: [inverse],
  'badge-red': badge('red', 'brightWhite'),
  'badge-green': badge('green', 'black'),
  'badge-yellow': badge('yellow', 'black'),
  'badge-blue': badge('blue', 'brightWhite'),
  'badge-magenta': badge('magenta', 'brightWhite'),
  'badge-cyan': badge('cyan', 'black'),
  'badge-white': badge('white', 'black'),
  'badge-gray': badge('gray', 'brightWhite'),
} satisfies Readonly<Record<string, Style>>;

/** The role of a piece of text, such as `warning`. The palette decides how it looks. */
export type Tone = keyof typeof styles;

/** Returns the tone for the name of a cluster with this configured colour; `inverse` if it has none. */
export const badgeTone = (color: string | null): Tone =>
  Object.hasOwn(styles, `badge-${color}`) ? (`badge-${color}` as Tone) : 'inverse';

/** Returns the style of a tone. Without `color` only bold and inverse are left, whatever the terminal can do. */
const styleForTone = (tone: Tone, color: boolean): Style => {
  if (color) return styles[tone];
  if (tone.startsWith('badge-') || tone === 'selected') return [inverse];
  return styles[tone].filter((code) => code === bold || code === inverse);
};

/** Wraps `text` in the escape codes of a tone. The text must have no line break. */
export const colorize = (text: string, tone: Tone, color: boolean): string => {
  const style = text === '' ? [] : styleForTone(tone, color);
  const codes = (list: readonly number[]): string => list.map((code) => `\u001B[${code}m`).join('');
  return codes(style.map(({ on }) => on)) + text + codes(style.map(({ off }) => off).toReversed());
};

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
