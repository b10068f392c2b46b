import { expect, it } from 'vitest';
import { outputText } from '../../../source/cli/console/terminal.ts';
import { rehearsalSummary } from '../../../source/cli/snapshot/rehearse.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import { host } from '../../support/cluster/world.ts';
import { playChange, procedureFor } from '../../support/plans/played-change.ts';

const { log } = playChange(procedureFor('add-peer', host('h6'))).snapshot();
const goal = (source: string[]) => ({
  release: ['2.9.0', 'a'.repeat(64), 'rajchaudhuri'],
  source,
  down: [],
  only: [],
});

it.each<[string, string, string | null, Record<string, string[]>]>([
  ['remove-dead 10.0.0.4', 'reclaim-peer', '10.0.0.4', {}],
  ['create', 'bootstrap', null, { 'password-source': ['generated'], 'password-default': ['yes'] }],
  ['create --no-encrypt', 'bootstrap', null, {}],
  ['restart --all', 'restart-all', null, {}],
  ['upgrade --download 2.9.0', 'upgrade', null, goal(['download', ''])],
  ["upgrade --from './new weave'", 'upgrade', null, goal(['file', './new weave'])],
  [
    'upgrade --back 10.0.0.2',
    'upgrade-back',
    '10.0.0.2',
    { ...goal(['host', '10.0.0.1']), only: ['10.0.0.2'] },
  ],
])('ends a rehearsal with: plan %s', (words, procedure, target, notes) => {
  const own = log.map((entry): JournalEntry => {
    if (entry.kind === 'opened') return { ...entry, procedure, target };
    return entry.kind === 'arrived' ? { ...entry, notes } : entry;
  });
  expect(
    rehearsalSummary([own, own], 'a.json', { cluster: 'prod' })
      .map(outputText)
      .filter((line) => line.includes('--since')),
  ).toEqual([`  weave-console plan ${words} --since a.json --cluster prod`]);
});

it('names the snapshot even if nothing was rehearsed', () => {
  expect(rehearsalSummary([], 'a.json', {}).at(-1)).toBe('  add --since a.json to any weave-console plan');
});
