import sanitize from '../../node_modules/ink/build/sanitize-ansi.js';
import { narrowWidth } from './narrow-width.ts';

/** Ink searches each line of each frame for control sequences. A narrow line has only styles, which it keeps. */
export default (text: string): string => (narrowWidth(text) === null ? sanitize(text) : text);
