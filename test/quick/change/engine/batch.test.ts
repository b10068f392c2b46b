import { describe, expect, it } from 'vitest';
import { stateToRecord } from '../../../../source/change/engine/run-steps.ts';
import { buildHandover } from '../../../../source/change/history/handover.ts';
import { buildChangeRecord } from '../../../../source/change/history/record.ts';
import type { Outcome } from '../../../../source/remote/command.ts';
import { host, peersLine } from '../../../support/cluster/world.ts';
import {
  lockRecord,
  type PlayedChange,
  playChange,
  procedureFor,
} from '../../../support/plans/played-change.ts';
import { five, member, six } from '../../../support/plans/recorded-changes.ts';

const list = (name: string) => `list:${host(name)}`;
const add = () => playChange(procedureFor('add-peer', host('h6')));
const remove = () => playChange(procedureFor('remove-peer', host('h3')));

const stepsIn = (change: PlayedChange, phase: string): readonly string[] => {
  const { run, steps } = change.snapshot();
  return steps.filter((_, index) => run.phases[index]?.phase === phase).map(({ id }) => id);
};

const why = { kind: 'closed', text: 'the link broke', layer: 'ssh' } as const;
const refused: Outcome = { kind: 'exited', code: 65, stdout: '', stderr: '', took: 1 };

describe('an edit that restarts nothing', () => {
  it.each([
    ['list', 'to one peer, then to the others at once', add, [['h1'], ['h2', 'h3', 'h4', 'h5']]],
    ['connect', 'to all peers at once', add, [five]],
    ['forget', 'to all peers at once', remove, [['h1', 'h2', 'h4', 'h5', 'h6']]],
  ])('%s goes %s, and is verified on each', (edit, _, open, rounds) => {
    const id = (name = '') => `${edit}:${host(name)}`;
    const change = open();
    for (const names of rounds)
      expect(stepsIn(change.until(id(names[0]), 'running'), 'running')).toEqual(names.map(id));
    const { log } = change.until('end', 'done').snapshot();
    for (const step of rounds.flat().map(id)) {
      const kinds = log.filter((entry) => 'step' in entry && entry.step === step).map(({ kind }) => kind);
      expect(kinds.toSorted()).toEqual(['arrived', 'intent', 'outcome', 'verified']);
    }
  });

  it('goes to no other peer if the first does not show it', () => {
    const change = add().until(list('h1'), 'running');
    change.ends({ ...refused, code: 0 });
    change.toQuestion();
    expect(stepsIn(change, 'failed')).toEqual([list('h1')]);
    expect(change.ran.at(-1)).toBe(list('h1'));
  });

  it('goes to no peer that was not confirmed', () => {
    const change = add().until(list('h3'), 'ready');
    expect(change.ran.at(-1)).toBe(list('h2'));
  });

  it('stops before a peer whose file has changed since the confirmation, and asks again', () => {
    const change = add().until(list('h1'), 'running');
    change.fixture.readings.set(host('h4'), member('h4', [peersLine(...five), 'WEAVE_MTU=1200']));
    change.until(list('h2'), 'running');
    expect(stepsIn(change, 'running')).toEqual([list('h2'), list('h3')]);
    change.toQuestion();
    expect(stepsIn(change, 'ready')).toEqual([list('h4')]);
  });

  it.each<[string, Outcome, string]>([
    ['is refused', refused, 'failed'],
    ['has no effect', { ...refused, code: 0 }, 'failed'],
    ['loses its connection', { kind: 'lost', why, stdout: '' }, 'uncertain'],
    ['is not sent', { kind: 'unsent', why }, 'ready'],
  ])('that %s on one peer is repeated only there, and only by a person', (_, outcome, phase) => {
    const change = add().until(list('h2'), 'running');
    change.ends(undefined, { [list('h4')]: outcome });
    const sent = change.ran.length;
    change.pass(60);
    expect(stepsIn(change, phase)).toEqual([list('h4')]);
    expect(change.ran).toHaveLength(sent);
    change.send({ kind: 'retry' });
    change.until(`connect:${host('h1')}`, 'ready');
    expect(change.ran.slice(sent)).toEqual([list('h4')]);
  });

  it('has an undo for each peer that may have changed, and for no other', () => {
    const change = add().until(list('h2'), 'running');
    change.ends(undefined, { [list('h3')]: refused });
    change.toQuestion();
    change.send({ kind: 'pause' });
    const undo = JSON.stringify(buildChangeRecord(change.snapshot().log)?.undo);
    expect(five.filter((name) => undo.includes(name))).toEqual(['h1', 'h2', 'h4', 'h5']);
  });

  it('is read back on all peers before a pause', () => {
    const change = add().until(list('h2'), 'running');
    change.send({ kind: 'pause' });
    change.toQuestion();
    expect(change.snapshot().run.ended?.how).toBe('paused');
    expect(stepsIn(change, 'done').slice(-5)).toEqual(five.map(list));
  });

  it('may have run on all its peers for whoever resumes, who is asked where it is missing', () => {
    const killed = add().until(list('h2'), 'running');
    const { run, log } = killed.snapshot();
    expect(buildHandover(run, log).mayHaveRun).toEqual([expect.stringContaining('4 peers')]);
    const { fixture } = killed;
    for (const name of ['h2', 'h3', 'h5'])
      fixture.readings.set(host(name), member(name, [peersLine(...six), 'WEAVE_MTU=1400']));
    const step = {
      index: run.at + 1,
      of: run.phases.length,
      place: { index: run.at + 1, of: run.phases.length },
      id: list('h2'),
      sent: 'this',
      notes: stateToRecord(run),
    } as const;

    const change = playChange(run.procedure, {
      fixture,
      resumes: { lock: { ...lockRecord, step }, log: [] },
    });
    expect([...change.snapshot().run.sent]).toEqual(expect.arrayContaining(five.map(list)));
    change.pass(10);
    expect([stepsIn(change, 'ready'), change.ran]).toEqual([[list('h4')], []]);
    change.until(`connect:${host('h1')}`, 'ready');
    expect(change.ran).toEqual([list('h4')]);
  });
});

describe('the question about PEERS', () => {
  const connects = five.map((name) => `connect:${host(name)}`);
  const questions = (change: PlayedChange) =>
    change.snapshot().log.flatMap((entry) => (entry.kind === 'intent' && entry.confirmed?.question) || []);

  it.each([
    ['connect', add, ['Configure h6?', 'Start weave on h6?', 'Update PEERS on 5 peers?']],
    [
      'forget',
      remove,
      ['Disable and reset weave on h3?', 'Update PEERS on 5 peers?', 'Delete PEERS and the password on h3?'],
    ],
  ])('also covers the %s that follows', (_, open, asked) => {
    expect(questions(open().until('end', 'done'))).toEqual(asked);
  });

  it('covers no connect if it is answered for one peer at a time', () => {
    const change = add().until(`connect:${host('h1')}`, 'ready');
    expect(change.ran.filter((id) => connects.includes(id))).toEqual([]);
    expect(questions(change.until('end', 'done')).at(-1)).toBe('Connect 5 peers to h6?');
  });

  it('sends no connect while an edit has failed', () => {
    const change = add().until(list('h2'), 'running');
    change.ends(undefined, { [list('h5')]: refused });
    change.pass(60);
    expect(change.ran.at(-1)).toBe(list('h5'));
  });
});
