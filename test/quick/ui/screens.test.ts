import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  goBack,
  initialUiState,
  lastPage,
  moveBy,
  pageBy,
  showScreen,
  toEnd,
  toTop,
  type UiState,
  type Update,
  type Viewport,
  windowTop,
} from '../../../source/ui/ui-state.ts';

const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const reach: Viewport = { ids, page: 3, maxScroll: 10, maxLeft: 4, cursor: 'a' };
const after = (state: UiState, ...updates: readonly Update[]): UiState =>
  updates.reduce((each, update) => update(each, reach), state);
const [up, down] = [moveBy(-1), moveBy(1)];

describe('the cursor', () => {
  it.each<[string, readonly Update[], string, number]>([
    ['down', [down], 'b', 0],
    ['not above the first', [up], 'a', 0],
    ['down past the window', [down, down, down, down], 'e', 2],
    ['to the end, and a page up', [toEnd, pageBy(-1)], 'e', 4],
    ['to the end, and to the top', [toEnd, toTop], 'a', 0],
  ])('goes %s', (_name, updates, cursor, top) => {
    expect(after(initialUiState, ...updates)).toMatchObject({ cursor, top });
  });

  it('stays on its peer when rows change, and falls to the first when it is gone', () => {
    const state = { ...initialUiState, cursor: 'c' };
    expect(down(state, { ...reach, ids: ['c', 'x', 'a'] }).cursor).toBe('x');
    expect(down(state, { ...reach, ids: ['x', 'y'] }).cursor).toBe('y');
    expect(down(state, { ...reach, ids: [] }).cursor).toBeNull();
  });

  it('is always in the window, which is never half empty', () => {
    const sizes = fc.record({ top: fc.nat(50), seed: fc.nat(50), page: fc.integer({ min: 1, max: 20 }) });
    fc.assert(
      fc.property(sizes, fc.integer({ min: 1, max: 60 }), ({ top, seed, page }, total) => {
        const cursor = seed % total;
        const row = windowTop(top, cursor, page, total);
        expect(row).toBeGreaterThanOrEqual(0);
        expect(cursor).toBeGreaterThanOrEqual(row);
        expect(cursor).toBeLessThan(row + page);
        expect(row).toBeLessThanOrEqual(Math.max(0, total - page));
      }),
    );
  });
});

it('first closes what is open below a question', () => {
  const opened = {
    ...after(initialUiState, showScreen({ screen: 'change' })),
    at: { screen: 'change', open: 'checks' },
  } as const;
  expect(after(opened, goBack).at).toEqual({ screen: 'change' });
  expect(after(opened, goBack, goBack).at).toEqual(initialUiState.at);
});

it('goes back screen by screen, and a held key opens a screen once', () => {
  const links = showScreen({ screen: 'links' });
  const deep = after(initialUiState, showScreen({ screen: 'peer', id: 'b' }), links, links);
  expect(deep.back).toHaveLength(2);
  expect(after(deep, goBack).at).toEqual({ screen: 'peer', id: 'b' });
  expect(after(deep, goBack, goBack)).toMatchObject({ at: { screen: 'dashboard' }, back: [] });
});

it.each<[string, number, Update, number]>([
  ['down', 0, down, 1],
  ['not past the end', 9, pageBy(1), 10],
  ['from a place that is gone', 99, up, 9],
  ['to the end, wherever that will be', 0, toEnd, lastPage],
])('a page scrolls %s', (_name, scroll, update, to) => {
  expect(after({ ...initialUiState, at: { screen: 'help', scroll } }, update).at.scroll).toBe(to);
});
