import { expect, it } from 'vitest';
import type { PlanContent } from '../../source/change/review/plan-schema.ts';
import { judgeChange, judgeUndo } from '../support/side-effects/judge.ts';
import type { FileRecord, HostRecord } from '../support/side-effects/record.ts';

// Each row plants one fault in the records of a change, which the judge must find.

const FILE = '/etc/weave.env';
const file: FileRecord = {
  text: 'PEERS="--nickname a h1 h2"\nWEAVE_PASSWORD=hunter2\nTOKEN=okapi\n',
  owner: '0:4',
  mode: '640',
  target: '/srv/weave.env',
  inode: '1:7',
};
const unit = { isEnabled: true, isActive: true, restart: 'no' };
const [weave, shop] = [
  { pid: 7, restart: 'always' },
  { pid: 8, restart: 'always' },
];
const host: HostRecord = {
  files: { [FILE]: file },
  units: { 'weave.service': unit },
  containers: { weave, shop },
  names: { 'shop.weave.local': 'listed', 'old.weave.local': 'removed' },
  exposed: ['10.32.0.9/12'],
};
const words = { entries: ['h1', 'h2'], passwords: ['hunter2'] };

const withFile = (change: Partial<FileRecord>) => ({ files: { [FILE]: { ...file, ...change } } });
const without = (text: string) => withFile({ text: file.text.replace(text, '') });
const step = (on: string, diff: string[], says: string | null = null) => ({
  hosts: [on],
  file: FILE,
  diff,
  commands: [{ host: on, says }],
});

function judge(change: Partial<HostRecord>, steps: readonly object[] = [], leaving: string[] = []) {
  const plan = { procedure: 'remove-peer', about: [], checks: [], steps } as unknown as PlanContent;
  const [before, after] = [
    { h1: host, h2: host },
    { h1: { ...host, ...change }, h2: host },
  ];
  return judgeChange({ ...words, plan, before, after, leaving }).join('\n');
}

const unlisting = ['- PEERS="--nickname a h1 h2"', '+ PEERS="--nickname a h1"'];
const takingPassword = step('h1', ['- WEAVE_PASSWORD="(hidden)"']);

it('accepts a planned edit of the list, and that a leaving host loses the password', () => {
  expect(judge(without(' h2'), [step('h1', unlisting)])).toBe('');
  expect(judge(without('WEAVE_PASSWORD=hunter2\n'), [takingPassword], ['h1'])).toBe('');
});

it.each([
  ['an edit without a step', without(' h2'), [], 'not in the plan: h1: /etc/weave.env was written'],
  [
    'an edit that was planned for another host',
    without(' h2'),
    [step('h2', unlisting)],
    'not in the plan: h1',
  ],
  ['more than the diff', without(' h1 h2'), [step('h1', unlisting)], 'unplanned line "+ PEERS=--nickname a"'],
  ['a deleted file', { files: {} }, [], 'lost: h1: /etc/weave.env'],
  [
    'a planned loss of a secret',
    without('TOKEN=okapi\n'),
    [step('h1', ['- TOKEN=(hidden)'])],
    'the words okapi',
  ],
  [
    'a member without the password',
    without('WEAVE_PASSWORD=hunter2\n'),
    [takingPassword],
    'the words hunter2',
  ],
  ['another owner', withFile({ owner: '0:0' }), [], 'lost: h1: the owner'],
  ['another mode', withFile({ mode: '644' }), [], 'lost: h1: the mode'],
  ['a replaced link', withFile({ target: FILE }), [], 'lost: h1: the link'],
  [
    'a disabled unit',
    { units: { 'weave.service': { ...unit, isEnabled: false } } },
    [],
    'isEnabled of weave.service',
  ],
  [
    'a restarted router',
    { containers: { weave: { ...weave, pid: 9 }, shop } },
    [],
    'weave was stopped or started',
  ],
  ['a stopped container', { containers: { weave } }, [], 'lost: h1: that shop runs'],
  [
    'a duty that nobody takes over',
    { containers: { weave: { ...weave, restart: 'no' }, shop } },
    [step('h1', [], 'docker update --restart=no weave')],
    'lost: h1: that weave is restarted after a crash',
  ],
  ['a lost name', { names: {} }, [], 'lost: h1: the name shop'],
  ['a name that is removed', { names: { ...host.names, new: 'removed' } }, [], 'lost: h1: the name new'],
  [
    'a name that is back',
    { names: { ...host.names, 'old.weave.local': 'listed' } },
    [],
    'the removal of the name old',
  ],
  ['a lost address', { exposed: [] }, [], 'lost: h1: the address 10.32.0.9/12'],
] as const)('finds %s', (_, change, steps, violation) => {
  expect(judge(change, steps)).toContain(violation);
});

it.each([
  ['finds that a peer has lost its script', { weave }, ['lost: h1: the script /bin/weave']],
  ['accepts that a host gets another script when it joins', {}, []],
])('%s', (_, containers, violations) => {
  const withScript = (version: string) => ({
    ...host,
    files: { '/bin/weave': { ...file, text: `SCRIPT_VERSION=${version}` } },
  });
  const steps = [step('h1', [], 'copy /bin/weave and run weave launch')];
  const plan = { procedure: 'add-peer', about: [], checks: [], steps } as unknown as PlanContent;
  const before = { h1: { ...withScript('2.8.1'), containers: { ...containers, shop } } };
  const after = { h1: withScript('2.9.0') };
  expect(judgeChange({ ...words, plan, before, after, leaving: [] })).toEqual(violations);
});

it.each([
  ['accepts the announced end of a unit on a host that leaves', ['shop.service breaks.'], ['h1'], false],
  ['finds the end of a unit that was not announced', [], ['h1'], true],
  ['finds the announced end of a unit on a member', ['shop.service breaks.'], [], true],
])('%s', (_, about, leaving, isFound) => {
  const withShop = (isActive: boolean) => ({
    h1: { ...host, units: { 'shop.service': { ...unit, isActive } } },
  });
  const plan = { procedure: 'remove-peer', about, checks: [], steps: [] } as unknown as PlanContent;
  const found = judgeChange({ ...words, plan, before: withShop(true), after: withShop(false), leaving });
  expect(found.includes('lost: h1: that shop.service runs')).toBe(isFound);
});

it.each([
  ['nothing in another order of the peers', withFile({ text: file.text.replace('h1 h2', 'h2 h1') }), [], ''],
  ['a lost option', without('--nickname a '), [], 'lacks'],
  ['a new line', withFile({ text: `${file.text}A=1\n` }), [], 'still has'],
  ['another mode', withFile({ mode: '600' }), [], 'the mode'],
  [
    'a password on a host that has left',
    { files: { ...host.files, '/etc/copy': file } },
    ['h1'],
    'still has',
  ],
] as const)('finds after an undo %s', (_, change, outside, violation) => {
  const found = judgeUndo({
    ...words,
    before: { h1: host },
    after: { h1: { ...host, ...change } },
    outside,
  }).join();
  expect([found !== '', found.includes(violation)]).toEqual([violation !== '', true]);
});
