import { expect, it } from 'vitest';
import { hostRef, msg } from '../../../source/base/text/message.ts';
import { buildExitSummary, trackLastChange } from '../../../source/cli/console/exit-summary.ts';
import { outputText } from '../../../source/cli/console/terminal.ts';
import type { Outcome } from '../../../source/remote/command.ts';
import { host } from '../../support/cluster/world.ts';
import {
  type PlayedChange,
  playChange,
  playMaintenance,
  procedureFor,
} from '../../support/plans/played-change.ts';

const list = `list:${host('h1')}`;
const adding = () => playChange(procedureFor('add-peer', host('h6')));
const textOf = (change: PlayedChange, isLocking = false, options: string | null = '') => {
  const { lines, code } = buildExitSummary({ model: change.snapshot(), isLocking }, options);
  return { code, text: lines.map(outputText).join('\n') };
};
const ended = (outcome: Outcome): PlayedChange => {
  const change = adding().until(list, 'running');
  change.ends(outcome);
  return change;
};
const why = { kind: 'closed', layer: 'ssh', text: 'the connection broke' } as const;

it.each<readonly [string, () => PlayedChange, number, RegExp]>([
  ['ready', () => adding().until(list, 'ready'), 7, /step 3 of 4, .*: It was not started\./],
  ['running', () => adding().until(list, 'running'), 8, /Result unknown: its command may still run on h1\./],
  ['unknown', () => ended({ kind: 'lost', why, stdout: '' }), 8, /Result unknown: .*connection broke/],
  ['not sent', () => ended({ kind: 'unsent', why }), 7, /Failed: /],
])('says what is unfinished if a step is %s', (_, change, expected, step) => {
  const { code, text } = textOf(change());
  expect(code).toBe(expected);
  expect(text).toMatch(/^Add h6 \(.*\): not finished\.\n {2}done: Configure h6, Start weave on h6\n/);
  expect(text).toMatch(step);
  expect(text).toMatch(/history show \S+\nNobody can start another change [^\n]*\n {2}weave-console resume$/);
});

it('says that nothing was changed, and that the lock is free', () => {
  const change = adding();
  change.send({ kind: 'pause' });
  expect(textOf(change).text).toMatch(/Nothing was changed\.\nThe lock is free\.$/);
  expect(textOf(change, true).text).toMatch(/weave-console lock$/);
});

it('names the log of a finished change, and says nothing without one', () => {
  expect(textOf(adding().until('end', 'done'))).toEqual({
    code: 0,
    text: 'Add h6 (10.77.0.16): done.\nThe log: weave-console history show fae146',
  });
  expect(textOf(adding().until(list, 'ready'), false, null).text).toMatch(/nothing to resume\.$/);
  expect(buildExitSummary({ model: null, isLocking: false }, null)).toEqual({ lines: [], code: 0 });
  expect(buildExitSummary({ model: null, isLocking: true }, null)).toMatchObject({ code: 7 });
});

it('remembers the last change until it is unlocked', async () => {
  const request = { kind: 'add-peer', target: host('h6'), reason: '' } as const;
  const played = playMaintenance({ breakLock: async () => ({ ok: true }) });
  const { service, left } = trackLastChange(played);
  expect(left()).toEqual({ model: null, isLocking: false });
  const started = service.begin(request);
  expect(left().isLocking).toBe(true);
  await started;
  expect(left()).toEqual({ model: played.change().snapshot(), isLocking: false });
  await service.breakLock({ kind: 'free' }, '', '');
  expect(left()).toMatchObject({ model: null });
});

it('asks for no resume of a paused change that a colleague has finished', async () => {
  const played = playMaintenance();
  const { service, left } = trackLastChange(played);
  await service.begin({ kind: 'add-peer', target: host('h6'), reason: '' });
  played.change().until(list, 'ready').send({ kind: 'pause' });
  await service.lock();
  expect(buildExitSummary(left(), '')).toEqual({
    lines: [
      'Add h6 (10.77.0.16): paused, then finished or unlocked.',
      'The log: weave-console history show fae146',
    ],
    code: 7,
  });
});

it('repeats what is left to do after a finished change', () => {
  const change = playChange({
    ...procedureFor('add-peer', host('h6')),
    afterwards: msg`Watch ${hostRef(host('h6'))}.`,
  }).until('end', 'done');
  expect(textOf(change).text).toMatch(/: done\.\nRemember: Watch h6\.\n/);
});

it('names the cluster in its commands, whatever the options contain', () => {
  const options = "--config '/srv/my resume/weave.json'";
  const { text } = textOf(adding().until(list, 'ready'), false, options);
  expect(text).toContain(`  weave-console resume ${options}`);
  const { lines } = buildExitSummary({ model: null, isLocking: true }, options);
  expect(lines).toEqual([expect.stringContaining(`weave-console lock ${options}`)]);
});
