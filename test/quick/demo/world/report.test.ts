import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { reportAnswer } from '../../../../source/demo/http.ts';
import { formatGoTime } from '../../../../source/demo/world/timeline.ts';
import { PROJECTION, projectionPath } from '../../../../source/remote/report.ts';
import { Bench, ids } from '../../../support/demo/build.ts';

it('answers the template of the console with the fields of a real peer, in the same order', () => {
  const file = 'test/fixtures/traces/16-http/report-projection';
  expect(readFileSync(`${file}.template.txt`, 'utf8').trimEnd()).toBe(PROJECTION);
  const bench = new Bench(5);
  bench.up(ids(5));
  bench.prime('h1');
  bench.pass(3);
  const shape = (value: unknown): unknown => {
    if (Array.isArray(value))
      return value
        .filter((one) => one.Attrs !== null)
        .slice(0, 1)
        .map(shape);
    if (typeof value !== 'object' || value === null) return typeof value;
    return Object.entries(value).map(([key, inner]) => [key, shape(inner)]);
  };
  const { status, body } = reportAnswer(bench.world, bench.weaver('h1'), projectionPath);
  expect(status).toBe(200);
  expect(shape(JSON.parse(body))).toEqual(shape(JSON.parse(readFileSync(`${file}.out`, 'utf8'))));
  expect(reportAnswer(bench.world, bench.weaver('h1'), '/report').status).toBe(404);
});

it.each([
  [
    Date.UTC(2026, 10, 22, 11, 41, 55, 572),
    419_770.369709,
    '2026-11-22 11:41:55.572 +0000 UTC m=+419.770369709',
  ],
  [Date.UTC(2026, 10, 22, 11, 41, 50), 0.5, '2026-11-22 11:41:50 +0000 UTC m=+0.000500000'],
])('writes the time %i, %d ms after the start, like Go', (wall, since, text) =>
  expect(formatGoTime(wall, since)).toBe(text),
);
