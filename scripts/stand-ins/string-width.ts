import type stringWidth from 'string-width';
import { narrowWidth } from './narrow-width.ts';

/** Loading string-width compiles an expression of all emoji, and measuring with it splits a text into graphemes. */
const width: typeof stringWidth = (text, options) =>
  (options === undefined ? narrowWidth(text) : null) ?? require('string-width').default(text, options);

export default width;
