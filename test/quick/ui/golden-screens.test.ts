import { describe, expect, it } from 'vitest';
import { width } from '../../../source/base/text/width.ts';
import { toAscii } from '../../../source/ui/text/glyphs.ts';
import { five } from '../../support/plans/recorded-changes.ts';
import { byDepth } from '../../support/runner/depth.ts';
import { modelOf, recorded } from '../../support/screens/models.ts';
import { screens } from '../../support/screens/samples.ts';
import { frame, plain, type Shown } from '../../support/screens/scenes.ts';

type Size = readonly [columns: number, rows: number];
const sizes = [
  [80, 24],
  [140, 40],
] as const;
const small: readonly Size[] = [
  [60, 20],
  [40, 12],
  [20, 6],
];
const names = Object.keys(screens);
const made = new Map<string, Shown>();
const shown = (name: string): Shown => {
  const sample = made.get(name) ?? screens[name]?.();
  if (sample === undefined) throw new RangeError(name);
  made.set(name, sample);
  return sample;
};
const text = (lines: readonly string[]): string => `${lines.map((line) => line.trimEnd()).join('\n')}\n`;

describe.each(names)('the screen %s', (name) => {
  it.each(sizes)('looks as recorded at %ix%i', async (columns, rows) => {
    const lines = frame(shown(name), columns, rows).map(plain);
    await expect(text(lines)).toMatchFileSnapshot(`../../golden/screens/${name}-${columns}x${rows}.txt`);
  });

  it('fits any terminal, and says the same in colour and in ASCII', () => {
    for (const [columns, rows] of byDepth<readonly Size[]>({
      sample: small,
      full: [...sizes, ...small, [200, 60]],
    })) {
      const lines = frame(shown(name), columns, rows).map(plain);
      expect(lines.length).toBe(rows - 1);
      for (const line of lines) expect([line, width(line) <= columns]).toEqual([line, true]);
      expect(text(frame(shown(name), columns, rows, { color: true }).map(plain))).toEqual(text(lines));
      const ascii = frame(shown(name), columns, rows, { ascii: true }).map(plain);
      expect(text(ascii)).toEqual(text(lines.map(toAscii)));
      for (const line of ascii) expect(line).toMatch(/^[\x20-\x7e]*$/);
    }
  });

  it('keeps its keys below a message', () => {
    const lines = frame({ ...shown(name), notice: 'Copied.' }, 80, 24).map(plain);
    expect(lines.slice(-2)).toEqual([' Copied. ', frame(shown(name), 80, 24).map(plain).at(-1)]);
  });
});

it('wraps a long message, and shows its end', () => {
  const notice = `${'The peers are one cluster. '.repeat(7)}Do not reset any peer.`;
  const lines = frame({ ...shown('dashboard'), notice }, 80, 24).map(plain);
  expect(lines.length).toBe(23);
  expect(
    lines
      .slice(-4, -1)
      .map((line) => line.trim())
      .join(' '),
  ).toBe(notice);
});

it.each(['dashboard', 'dashboard-dead-peer', 'group', 'unknown'])(
  '%s has the recorded colours',
  async (name) => {
    const color = frame(shown(name), 80, 24, { color: true });
    await expect(text(color).replaceAll('\u001B', '^')).toMatchFileSnapshot(
      `../../golden/screens/${name}-80x24-color.txt`,
    );
  },
);

it('warns of an unfinished change that one peer alone has: it may have made that up', () => {
  const { view } = shown('lock-unfinished').lock ?? {};
  if (view?.kind !== 'left-behind') throw new Error('there is no unfinished change');
  const evidence = view.evidence.map((one, at) => (at === 0 ? one : { ...one, record: 'none' as const }));
  const lines = frame({ ...shown('lock-unfinished'), lock: { view: { ...view, evidence } } }, 140, 40);
  expect(lines.map(plain).join('\n')).toContain('Only 10.77.0.11 has this lock file.');
});

it.each([
  ['earlier', false],
  ['this', true],
] as const)('doubts an unread host only if a command may run: sent %s', (sent, isDoubted) => {
  const { view } = shown('lock-unfinished').lock ?? {};
  if (view?.kind !== 'left-behind' || !view.record.step) throw new Error('there is no unfinished change');
  const handover = { people: [], done: [], skipped: [], mayHaveRun: [], notDone: [], accepted: [] };
  const record = { ...view.record, step: { ...view.record.step, sent, handover } };
  const lines = frame({ ...shown('lock-unfinished'), lock: { view: { ...view, record } } }, 140, 40);
  expect(lines.map(plain).join('\n').includes('not known whether a command still runs')).toBe(isDoubted);
});

it.each([
  ['CJK', '宇宙船宇宙船'],
  ['emoji', '👩‍👩‍👧‍👦🚀'],
  ['300 characters', 'x'.repeat(300)],
  ['right to left', '\u05D0\u05D1\u05D2'],
  ['combining', 'e\u0301'.repeat(20)],
])('columns stay in place with a name of %s', (_, nickname) => {
  const hosts = recorded('18-golden-add/0-before', five).map((one, at) => {
    if (at > 0 || one.poll?.kind !== 'report') return one;
    const poll = { ...one.poll, report: { ...one.poll.report, nickname } };
    return { ...one, poll, lastReport: poll };
  });
  const model = modelOf(hosts);
  for (const [columns, rows] of sizes) {
    for (const name of ['dashboard', 'links', 'addresses', 'peer', 'config'])
      for (const line of frame({ ...shown(name), model }, columns, rows).map(plain))
        expect(width(line)).toBeLessThanOrEqual(columns);
    const peers = frame({ model }, columns, rows)
      .map(plain)
      .filter((line) => /✔ ready/.test(line));
    expect(new Set(peers.map((line) => width(line.slice(0, line.indexOf('10.77.0.'))))).size).toBe(1);
  }
});

it('offers to start a plan of which only obvious keys and blank lines would not fit', () => {
  const lines = frame(shown('plan'), 70, 16).map(plain);
  expect(lines.at(-1)).toMatch(/^ y start .*e ticket/);
});
