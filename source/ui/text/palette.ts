/** SGR codes that switch a style on, and off again. */
type Style = readonly (readonly [on: number, off: number])[];

const bold = [1, 22] as const;
const dim = [2, 22] as const;
const inverse = [7, 27] as const;

/** Returns the style of a badge. Text and background are both set, so that it is readable on any terminal. */
const badge = (background: number, text: number): Style => [
  [background, 49],
  [text, 39],
];

/**
 * The style of each tone. Yellow warns, red is broken, magenta is not known, and cyan is the one accent. No text is blue,
 * since that can't be read on black.
 */
const styles = {
  plain: [],
  strong: [bold],
  dim: [dim],
  good: [[32, 39]],
  warning: [[33, 39]],
  critical: [bold, [31, 39]],
  removed: [[31, 39]],
  unknown: [[35, 39]],
  info: [[36, 39]],
  key: [bold, [36, 39]],
  selected: badge(46, 30),
  inverse: [inverse],
  'badge-red': badge(41, 97),
  'badge-green': badge(42, 30),
  'badge-yellow': badge(43, 30),
  'badge-blue': badge(44, 97),
  'badge-magenta': badge(45, 97),
  'badge-cyan': badge(46, 30),
  'badge-white': badge(47, 30),
  'badge-gray': badge(100, 97),
} satisfies Readonly<Record<string, Style>>;

/** The role of a piece of text, such as `warning`. The palette decides how it looks. */
export type Tone = keyof typeof styles;

/** Returns the tone for the name of a cluster with this configured colour; `inverse` if it has none. */
export const badgeTone = (color: string | null): Tone =>
  Object.hasOwn(styles, `badge-${color}`) ? (`badge-${color}` as Tone) : 'inverse';

/** Returns the style of a tone. Without `color` only bold and inverse are left, whatever the terminal can do. */
const styleForTone = (tone: Tone, color: boolean): Style => {
  if (color) return styles[tone];
  return tone.startsWith('badge-') || tone === 'selected'
    ? [inverse]
    : styles[tone].filter(([on]) => on === bold[0] || on === inverse[0]);
};

/** Wraps `text` in the escape codes of a tone. The text must have no line break. */
export const colorize = (text: string, tone: Tone, color: boolean): string => {
  const style = text === '' ? [] : styleForTone(tone, color);
  const codes = (list: readonly number[]): string => list.map((code) => `\u001B[${code}m`).join('');
  return codes(style.map(([on]) => on)) + text + codes(style.map(([, off]) => off).toReversed());
};

/** The tones that a frame can have. */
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
