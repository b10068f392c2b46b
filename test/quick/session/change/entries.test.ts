import { expect, it } from 'vitest';
import { loggedOutcome, redactedOutput } from '../../../../source/change/history/entries.ts';
import type { Outcome } from '../../../../source/remote/command.ts';

const odd = 'x\u001b[31m\u202ey';
const why = { kind: 'closed', layer: 'ssh', text: odd } as const;

it.each<[Outcome, string[], string]>([
  [{ kind: 'exited', code: 0, stdout: `${odd}\n`, stderr: odd, took: 1 }, ['(removed)', '(removed)'], ''],
  [{ kind: 'killed', signal: odd, stdout: odd, stderr: '', took: 1 }, ['(removed)'], 'signal x\ufffdy'],
  [{ kind: 'lost', why, stdout: odd }, ['(removed)'], 'x\ufffdy'],
  [{ kind: 'unsent', why }, [], 'x\ufffdy'],
])('cleans what a command printed, for the screen and the log: %j', (outcome, lines, problem) => {
  expect(redactedOutput(outcome)).toEqual(lines);
  const entry = loggedOutcome(outcome);
  expect(entry).toMatchObject({ output: lines.join('\n'), why: problem });
});
