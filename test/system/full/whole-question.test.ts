import { expect, it } from 'vitest';
import { mainPaneWidth } from '../../../source/ui/pane-content.ts';
import { questionReader, questions } from '../../support/screens/read-question.ts';

/** The width from which the pane of a question grows no more. */
const widest = 136;

it.each(questions)(
  'at every size from 30x6, a key counts only after all of the question of %s was shown',
  (name) => {
    const read = questionReader(name);
    expect(mainPaneWidth(widest)).toBe(mainPaneWidth(1000));
    for (let columns = 30; columns <= widest; columns++) {
      // Two heights after the first that shows it at once, a taller terminal only adds lines below the question.
      for (let rows = 6, wholeAt = 0; wholeAt < 3; rows++) {
        const { pages, unseen } = read(columns, rows);
        expect(unseen, `${columns}x${rows}`).toEqual([]);
        wholeAt = pages === 1 ? wholeAt + 1 : 0;
      }
    }
    expect(read(200, 50)).toEqual({ pages: 1, unseen: [] });
  },
);
