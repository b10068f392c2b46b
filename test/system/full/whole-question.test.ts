import { describe, expect, it } from 'vitest';
import { mainPaneWidth } from '../../../source/ui/pane-content.ts';
import { questionReader, questions } from '../../support/screens/read-question.ts';

/** The width from which the pane of a question grows no more. */
const widest = 136;
const widths = Array.from({ length: widest - 29 }, (_, at) => 30 + at);

it('a wider terminal gives a question no more room', () => {
  expect(mainPaneWidth(widest)).toBe(mainPaneWidth(1000));
});

describe.each(questions)('a key counts only after all of the question of %s was shown', (name) => {
  const read = questionReader(name);

  // One test for all widths would take minutes, and reach its time limit on a busy machine.
  it.each(widths)('with %i columns, at every height from 6', (columns) => {
    // Two heights after the first that shows it at once, a taller terminal only adds lines below the question.
    for (let rows = 6, wholeAt = 0; wholeAt < 3; rows++) {
      const { pages, unseen } = read(columns, rows);
      expect(unseen, `${columns}x${rows}`).toEqual([]);
      wholeAt = pages === 1 ? wholeAt + 1 : 0;
    }
  });

  it('at once in a large terminal', () => {
    expect(read(200, 50)).toEqual({ pages: 1, unseen: [] });
  });
});
