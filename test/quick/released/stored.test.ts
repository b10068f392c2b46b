import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isContainer, savedBaseline } from '../../../source/change/applications/baseline.ts';
import { buildProcedure } from '../../../source/change/build-procedure.ts';
import { resumeRun } from '../../../source/change/engine/open-run.ts';
import { plannedHosts } from '../../../source/change/hooks/state.ts';
import { type ChangeKind, procedures } from '../../../source/change/procedures/index.ts';
import { loadPlan } from '../../../source/disk/plan-file.ts';
import { loadSnapshot } from '../../../source/disk/snapshot-file.ts';
import { readDebt } from '../../../source/host/hooks.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';
import { parseJournal } from '../../../source/journal/parse.ts';
import { parseLockRecord } from '../../../source/lock/parse-record.ts';
import { type LockRecord, serializeRecord } from '../../../source/lock/record.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const stored = 'test/fixtures/stored';
const text = (...path: string[]) => readFileSync(join(stored, ...path), 'utf8');
const filesIn = (folder: string) => readdirSync(join(stored, folder));

it.each(filesIn('plan'))('plan %s opens with every field', (name) => {
  expect(loadPlan(join(stored, 'plan', name))).toMatchObject(JSON.parse(text('plan', name)));
});

it.each(filesIn('snapshot'))('snapshot %s opens with every field', (name) => {
  expect(loadSnapshot(join(stored, 'snapshot', name))).toMatchObject(JSON.parse(text('snapshot', name)));
});

it.each(filesIn('journal'))('log %s opens with every field', (name) => {
  const lines = text('journal', name).trim().split('\n');
  expect(parseJournal(text('journal', name))).toMatchObject({
    entries: lines.map((line) => JSON.parse(line)),
    problems: [],
  });
});

function recordOf(raw: string): LockRecord {
  const read = parseLockRecord(raw);
  if (read.kind !== 'record') throw new Error(JSON.stringify(read));
  return read.record;
}

describe('an unfinished change', () => {
  const h2 = '127.77.0.12';
  const left = (name: string) => recordOf(text('unfinished', name, 'lock.json'));

  it.each(filesIn('unfinished'))('%s keeps its saved state, and is the same in today’s format', (name) => {
    const record = left(name);
    const { notes } = JSON.parse(text('unfinished', name, 'lock.json')).step;
    const kept = Object.entries(notes).filter(([key]) => !/^(attached|applications:)/.test(key));
    expect(record.step?.notes).toMatchObject(Object.fromEntries(kept));
    expect(serializeRecord(record)).not.toMatch(/"attached|runsHooks|needsNewerReader/);
    expect(recordOf(serializeRecord(record))).toEqual(record);
  });

  it.each([
    ['0.4.0-restart', 'start'],
    ['0.5.0-add-without-a-host', 'connect:127.77.0.11'],
    ['0.7.0-maintenance', 'work'],
    ['0.8.0-lists-on-hosts', 'work'],
    ['0.10.0-maintenance', 'work'],
    ['0.10.0-killed-in-drain', 'stop'],
    ['0.11.0-rollback', 'rollback-check'],
  ])('%s resumes at the step %s', (name, step) => {
    const record = left(name);
    const procedure = buildProcedure(
      procedures[record.procedure as ChangeKind],
      record.peers.map((address) => inventoryPeer({ address })),
      inventoryPeer({ address: record.target ?? '' }),
      record.id,
      { params: { saved: record.step?.notes ?? {} } },
    );
    const [run] = resumeRun(record, procedure, 0);
    expect(procedure.steps(run.saved)[run.at]?.id).toBe(step);
  });

  it.each([
    ['only its drain was sent', {}, 'earlier'],
    ['its stop has noted an outage', { outages: [`${h2} 6 - open stop abc`] }, 'this'],
  ])('a restart that was killed counts as sent only after the drain: %s', (_, notes, sent) => {
    const stored = JSON.parse(text('unfinished', '0.10.0-killed-in-drain', 'lock.json'));
    const step = { ...stored.step, notes: { ...stored.step.notes, ...notes } };
    expect(parseLockRecord(JSON.stringify({ ...stored, step }))).toMatchObject({
      record: { step: { id: 'stop', sent } },
    });
  });

  const withShop = ['db-2 attach 10.36.0.1/12', 'shop-2 proxy 10.36.0.2/12', 'web-2 proxy 10.36.0.0/12'];
  it.each([
    ['0.4.0-restart', ['db-2 attach 10.36.0.1/12', 'web-2 proxy 10.36.0.0/12']],
    ['0.7.0-maintenance', withShop],
    ['0.10.0-maintenance', withShop],
  ])('%s knows how the containers were attached', (name, expected) => {
    const baseline = savedBaseline(left(name).step?.notes ?? {}, h2);
    const containers = baseline?.applications
      .filter(isContainer)
      .map(({ name, attachment }) => `${name} ${attachment?.method} ${attachment?.addresses}`);
    expect([containers?.toSorted(), baseline?.isPartial]).toEqual([expected, false]);
  });

  it('leaves the lists that are on the hosts to be read there', () => {
    expect(left('0.8.0-lists-on-hosts').step?.notes).not.toHaveProperty([`applications:${h2}`]);
  });

  it.each(['0.8.0-lists-on-hosts', '0.10.0-maintenance', '0.10.0-killed-in-drain'])(
    '%s still runs its hook after-start',
    (name) => expect(plannedHosts(left(name).step?.notes ?? {}, 'after-start')).toEqual([h2]),
  );

  it.each([
    ['0.8.0-lists-on-hosts', { id: 'd07146-20270103-152514-2147' }],
    ['0.10.0-maintenance', { kind: 'restart-peer', id: 'e32fd1-20270105-121510-f1ee', turn: [h2] }],
    ['0.10.0-killed-in-drain', { kind: 'restart-peer', id: '5b8bf7-20270105-121735-6830', turn: [h2] }],
  ])('%s has left a debt that names its change', (name, occasion) => {
    const owed = text('unfinished', name, 'after-start-owed').trim();
    const fields = new ProbeFields([`= hook-owed ${owed}`]);
    expect(readDebt(fields)?.occasion).toEqual(occasion);
  });

  const base = JSON.parse(text('unfinished', '0.4.0-restart', 'lock.json'));
  it.each<[string, string, object, object]>([
    ['several new hosts', 'add-peers.2', {}, { procedure: 'add-peer' }],
    ['a chosen network', 'bootstrap-network.2.3.4', {}, { procedure: 'bootstrap' }],
    ['a restart without arguments', 'restart-all', {}, { step: { notes: { 'arg:maintenance': ['true'] } } }],
    [
      'a traffic test before the stop',
      'wipe-peer',
      { id: 'traffic', sent: 'nothing' },
      { step: { id: 'preflight' } },
    ],
    ['a traffic test after the stop', 'wipe-peer', { id: 'traffic' }, { step: { id: 'traffic' } }],
    [
      'a forget before the start',
      'replace-dead-peer',
      { id: 'forget:h1', sent: 'this' },
      { step: { id: 'launch', sent: 'earlier' } },
    ],
    [
      'a forget after the start',
      'replace-dead-peer',
      { id: 'forget:h1', notes: { 'forgets-late': ['yes'] } },
      { step: { id: 'forget:h1' } },
    ],
    [
      'only the number of its step',
      'set',
      {},
      {
        step: { place: { index: 3, of: 5 } },
      },
    ],
    [
      'a list of containers that had no room',
      'set',
      { notes: { 'attached-count:h1': ['900'] } },
      { step: { notes: { 'baseline:h1': ['open', '0', '-', 'partial'] } } },
    ],
  ])('of format 2 with %s is converted', (_, procedure, fields, expected) => {
    const step = { index: 3, of: 5, id: 'stop', sent: 'earlier', ...fields };
    expect(recordOf(JSON.stringify({ ...base, procedure, step }))).toMatchObject(expected);
  });
});
