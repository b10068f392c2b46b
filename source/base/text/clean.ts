import { isPlainAscii, truncate } from './width.ts';

/**
 * Matches a terminal escape sequence. The four alternatives are:
 * - a control sequence (CSI), such as `ESC [ 31 m` for red
 * - a string with a terminator (OSC, DCS, SOS, PM, APC), such as `ESC ] 0;title BEL`
 * - ESC with intermediate bytes, such as `ESC ( B`
 * - ESC with one character, such as `ESC c`
 * A string can't extend past the start of the next sequence, so unterminated strings can't cause quadratic time.
 */
const SEQUENCE =
  /(?:\x1b\[|\x9b)[0-?]*[ -/]*[@-~]|(?:\x1b[\]PX^_]|[\x9d\x90\x98\x9e\x9f])[^\x07\x1b\x80-\x9f]*(?:\x07|\x1b\\|\x9c)|\x1b[ -/]+[0-~]|\x1b[0-OQ-WYZ\\`-~]/g;

/** Tabs and line breaks. They are replaced by a space, or removed at either end of the text. */
const BREAKS = /[\t-\r\x85\u2028\u2029]+/g;

/** The character that is shown in place of unprintable ones. */
const REPLACEMENT = '\ufffd';
const ELLIPSIS = '…';

const graphemes = new Intl.Segmenter('en', { granularity: 'grapheme' });

/**
 * Makes remote text safe to print, as one line: removes terminal sequences, turns line breaks into spaces and other
 * unprintable characters into `�`. `max`: maximum length in UTF-16 units, cut between graphemes, with an ellipsis.
 * Linear time, even with `max` on a huge input.
 */
export function clean(raw: string, max = Number.POSITIVE_INFINITY): string {
  // Cleaning shrinks the text, so read more than `max`, but not 20 MB for 200 characters.
  const readLimit = max * 8 + 256;
  const cutEarly = raw.length > readLimit;
  const text = toPrintable(cutEarly ? raw.slice(0, readLimit) : raw);
  if (text.length > max) return cutToLength(text, max);
  if (!cutEarly) return text;
  // The text fits, but the rest of `raw` was not read, so it must end in an ellipsis. `cutToLength` expects a text
  // that is too long, so pad it beyond the limit.
  const lengthWithEllipsis = Math.min(max, text.length + 1);
  const padded = `${text}${ELLIPSIS}${ELLIPSIS}`;
  return cutToLength(padded, lengthWithEllipsis);
}

/**
 * Returns the last `maxLines` lines, each cleaned and cut to `maxColumns`.
 * If some are left out, the first says how many.
 */
export function cleanLines(raw: string, maxLines: number, maxColumns: number): string[] {
  const lines = raw.split(/\r\n|\r|\n/);
  if (lines.at(-1) === '') lines.pop();
  // A column may take several UTF-16 units. So `clean` gets a generous limit, and `truncate` makes the exact cut.
  const maxUnits = maxColumns * 4 + 64;
  const shown = lines.slice(-maxLines).map((line) => truncate(clean(line, maxUnits), maxColumns));
  const hidden = lines.length - shown.length;
  if (hidden === 0) return shown;
  // The notice takes the place of the first line, and so hides one more.
  return [truncate(`… ${hidden + 1} earlier lines not shown`, maxColumns), ...shown.slice(1)];
}

/**
 * Removes or replaces all that is unsafe to print.
 * Plain ASCII returns early, because the patterns are slow to compile.
 */
function toPrintable(raw: string): string {
  if (isPlainAscii(raw)) return raw;
  const text = raw
    .replace(SEQUENCE, '')
    .replace(BREAKS, (run, at: number, whole: string) =>
      at === 0 || at + run.length === whole.length ? '' : ' ',
    )
    // Invisible characters that only shape their neighbours.
    .replace(/\u00ad|\u200c|\u200d|\p{Variation_Selector}/gu, '')
    // Characters that hide or reorder text, or aren't text at all.
    .replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Cn}\p{Default_Ignorable_Code_Point}]{1,16}/gu, REPLACEMENT)
    .replace(/\p{Zs}/gu, ' ')
    // Piled marks would cover other lines.
    .replace(/(?<=\p{M}{4})\p{M}/gu, '');
  // A leading combining mark would attach to whatever is on the screen before it.
  return /^\p{M}/u.test(text) ? `◌${text}` : text;
}

/** Cuts a text to `max` UTF-16 units including an ellipsis, between two graphemes if possible. */
function cutToLength(text: string, max: number): string {
  if (max <= 0) return '';
  // More than fits, so the segmenter sees whether the last grapheme continues.
  const window = text.slice(0, max + 64);
  const at = max - 1;
  const start = graphemes.segment(window).containing(at)?.index ?? at;
  if (start > 0) return window.slice(0, start) + ELLIPSIS;
  // The first grapheme alone is too long: cut it, but not inside a surrogate pair.
  const unit = window.charCodeAt(at - 1);
  const endsInHighSurrogate = unit >= 0xd800 && unit <= 0xdbff;
  return window.slice(0, endsInHighSurrogate ? at - 1 : at) + ELLIPSIS;
}
