import fc from 'fast-check';
import { expect, inject, it } from 'vitest';
import { width } from '../../../source/base/text/width.ts';
import { resolveHost } from '../../../source/cli/find/find-host.ts';
import { draw, screenContent } from '../../../source/ui/draw.ts';
import { down, withLook } from '../../support/cluster/host-state.ts';
import { hosts } from '../../support/cluster/mesh.ts';
import { hostNames, withNames } from '../../support/screens/host-names.ts';
import { modelOf } from '../../support/screens/models.ts';
import { changes, models, screens } from '../../support/screens/samples.ts';
import { plain, render, type Shown, screenContextFor } from '../../support/screens/scenes.ts';

const SIZES = [
  [80, 24],
  [140, 40],
] as const;

/** What a person must not lose to a long name: the signs of warnings, and the conditions of what can't be undone. */
const WARNINGS = /[▲✖]|only if it is gone for good|can't be undone/g;

const look = (shown: Shown, columns: number, rows: number) => {
  const context = screenContextFor(shown, columns, rows);
  const lines = render(context).map(plain);
  const text = lines
    .map((line) => line.split('┃')[1] ?? line)
    .join(' ')
    .replace(/\s+/g, ' ');
  return {
    lines,
    keys: screenContent(context, draw(context)).keys.map(({ key }) => key),
    warnings: [...new Set(text.match(WARNINGS))],
    // The event of a split ends in names, and the lines about an unfinished change in its ticket. These may be cut.
    cutLines: lines.filter((line) => line.includes('…') && !/SPLIT: |step \d of \d/.test(line)).length,
    countsFindings: /\d findings?/.test(lines[0] ?? ''),
  };
};

/** Holds a scene with these names against the same with short ones. */
const expectNothingLost = (short: Shown, long: Shown): void => {
  for (const [columns, rows] of SIZES) {
    const [before, after] = [look(short, columns, rows), look(long, columns, rows)];
    const screen = `\n${after.lines.join('\n')}\n`;
    expect(Math.max(...after.lines.map(width)), screen).toBeLessThanOrEqual(columns);
    expect(after.lines.length, screen).toBeLessThan(rows);
    expect(after.cutLines, screen).toBeLessThanOrEqual(before.cutLines);
    expect(after.keys, screen).toEqual(expect.arrayContaining(before.keys));
    expect(after.warnings, screen).toEqual(expect.arrayContaining(before.warnings));
    if (!before.countsFindings) expect(after.countsFindings, screen).toBe(false);
  }
};

const numRuns = inject('isSample') ? 2 : 8;

it.each(Object.entries(screens))('%s loses nothing to long names', (_, scene) => {
  const short = scene();
  fc.assert(
    fc.property(hostNames, (names) => expectNothingLost(short, withNames(short, names))),
    { numRuns, endOnFailure: true },
  );
});

it('each of 1 to 100 peers has a label of its own, which finds it, and the screens lose nothing', () => {
  const property = fc.property(fc.integer({ min: 1, max: 100 }), hostNames, (count, names) => {
    const short = { model: modelOf(withLook(hosts(count), 1, down), { now: 2000 }) };
    const long = withNames(short, names);
    const { view, inventory } = long.model;
    const labels = view.peers.map(({ id }) => view.labels?.get(id)?.label ?? '');
    expect(new Set(labels).size).toBe(count);
    expect(labels.map((label) => resolveHost(label, inventory, view).address)).toEqual(
      view.peers.map(({ id }) => id),
    );
    for (const screen of ['dashboard', 'findings', 'links', 'addresses'] as const)
      expectNothingLost({ ...short, at: { screen } }, { ...long, at: { screen } });
  });
  fc.assert(property, { numRuns: 3 * numRuns, endOnFailure: true });
});

it('the bar of the dashboard keeps the way back to a running change', () => {
  const shown = { model: models.healthy(), change: changes.group() };
  expect(look(shown, 80, 24).keys).toContain('w');
});
