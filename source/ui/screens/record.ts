import { changeMarkdown, changePage } from '../../maintenance/words/record.ts';
import type { Drawing } from '../drawing.ts';
import { recordsOf, type ScreenInput } from '../screen-input.ts';
import { line, wrap } from '../spans.ts';
import { page } from './page.ts';

/** The last change, as `history show` prints it. */
export function recordScreen(scene: ScreenInput, scroll?: number): Drawing {
  const record = recordsOf(scene).at(-1);
  const lines = (record === undefined ? [] : changePage(record)).flatMap((text) => {
    const indent = ' '.repeat(1 + text.length - text.trimStart().length);
    return wrap(text, scene.columns - indent.length).map((part) => line(indent + part));
  });
  const drawn = page(scene, 'record', { title: 'LAST CHANGE', lines, scroll, name: 'the change' });
  return {
    ...drawn,
    subject: record ? { name: 'the change', text: changeMarkdown(record).join('\n') } : null,
  };
}
