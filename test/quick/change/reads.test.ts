import { expect, it } from 'vitest';
import { traceAddress } from '../../support/cluster/traces.ts';
import { changeOf, five } from '../../support/plans/steps.ts';

const restart = changeOf('restart-peer', five, 'h2');

it.each([
  ['the pre-check reads what allows a start, and tries the script', 'preflight', false, [true, true]],
  ['the check before the stop does the same', 'stop', false, [true, true]],
  ['the verification of the stop does neither', 'stop', true, [undefined, undefined]],
  ['the check before a start reads what allows it', 'start', false, [true, undefined]],
  ['the verification of the start does not', 'start', true, [undefined, undefined]],
])('%s', (_, id, isVerifying, expected) => {
  const at = restart.steps(restart.initialState).findIndex((step) => step.id === id);
  const { starts, trial } = restart.readOptions(traceAddress('h2'), { at, isVerifying });
  expect([starts, trial]).toEqual(expected);
});
