import { expect, it } from 'vitest';
import { mergeOutcomes } from '../../../../source/change/engine/parallel-outcome.ts';
import type { Outcome } from '../../../../source/remote/command.ts';

const exited = (code: number, stdout = ''): Outcome => ({
  kind: 'exited',
  code,
  stdout,
  stderr: '',
  took: 5,
});
const why = { kind: 'closed', layer: 'ssh', text: 'the connection broke.' } as const;
const unsent: Outcome = { kind: 'unsent', why };
const fenced = exited(73, 'weave-console-fence lease\n');

it.each<[string, Outcome, Outcome, object]>([
  ['both ran', exited(0), exited(0), { kind: 'exited', code: 0 }],
  ['one failed', exited(0), exited(69, 'no\n'), { kind: 'exited', code: 1, stdout: 'h2: no\n' }],
  ['neither ran', unsent, fenced, unsent],
  [
    'one was not sent',
    exited(0),
    unsent,
    { kind: 'lost', why: { text: 'It did not run on h2: the connection broke.' } },
  ],
  [
    'one was fenced',
    fenced,
    exited(0),
    { kind: 'lost', why: { text: 'It did not run on h1: the lock there refused it.' } },
  ],
  [
    'one may have run',
    unsent,
    { kind: 'lost', why, stdout: '' },
    { kind: 'lost', why: { text: expect.stringContaining('Its result on h2 is not known') } },
  ],
])('the outcome of a parallel step says so if %s', (_, first, second, expected) =>
  expect(
    mergeOutcomes([
      { on: 'h1', outcome: first },
      { on: 'h2', outcome: second },
    ]),
  ).toMatchObject(expected),
);
