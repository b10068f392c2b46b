import { expect, it } from 'vitest';
import { findBindings } from '../../../source/ui/keys/index.ts';
import { questionReader, questions } from '../../support/screens/read-question.ts';
import { screens } from '../../support/screens/samples.ts';
import { type Shown, screenContextFor } from '../../support/screens/scenes.ts';

// test/system/full/whole-question.test.ts tries every size.
it.each(questions)('a key counts only after all of the question of %s was on the screen', (name) => {
  const read = questionReader(name);
  for (const columns of [30, 120])
    for (const rows of [6, 9, 24])
      for (const notice of [undefined, 'Copied.'])
        expect(read(columns, rows, notice).unseen, `${columns}x${rows} ${notice}`).toEqual([]);
  expect(read(80, 24)).toEqual({ pages: 1, unseen: [] });
});

it('a burst of keys scrolls a question by one page only', () => {
  const context = screenContextFor(screens.plan?.() as Shown, 30, 6);
  expect(findBindings([' ', ' ', ' '], { context, on: 'change', target: null })).toHaveLength(1);
});
