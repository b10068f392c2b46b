import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { hostRef, msg } from '../../../../source/base/text/message.ts';
import { formatLine } from '../../../../source/base/text/render.ts';
import { buildProcedure } from '../../../../source/change/build-procedure.ts';
import { changeMarkdown, changePage } from '../../../../source/change/describe/record.ts';
import { stateToRecord } from '../../../../source/change/engine/run-steps.ts';
import { buildHandover, handoverFromLock } from '../../../../source/change/history/handover.ts';
import { buildChangeRecord, type ChangeRecord } from '../../../../source/change/history/record.ts';
import { procedures } from '../../../../source/change/procedures/index.ts';
import { formatJournalLine } from '../../../../source/journal/entry.ts';
import { shortenForHandover } from '../../../../source/journal/handover.ts';
import { parseJournal } from '../../../../source/journal/parse.ts';
import { parseLockRecord } from '../../../../source/lock/parse-record.ts';
import { unitText } from '../../../../source/remote/unit.ts';
import { fileOf, host, peer, spareOf, traced, unitFileOf } from '../../../support/cluster/world.ts';
import {
  lockRecord,
  type PlayedChange,
  playChange,
  procedureFor,
} from '../../../support/plans/played-change.ts';
import { addFixture, five } from '../../../support/plans/recorded-changes.ts';
import { changes, models } from '../../../support/screens/samples.ts';
import { frame, plain, type Shown } from '../../../support/screens/scenes.ts';

const list = (name: string) => `list:${host(name)}`;
const adding = (given: Parameters<typeof playChange>[1] = {}) =>
  playChange(procedureFor('add-peer', host('h6')), given);

/** From the text of the log, as `history` reads it. */
const recordIn = (text: string): ChangeRecord => {
  const { entries, problems } = parseJournal(text);
  const record = buildChangeRecord(entries);
  if (record === null || problems.length > 0) throw new Error(`no record: ${problems}`);
  return record;
};
const logged = (change: PlayedChange) => recordIn(change.snapshot().log.map(formatJournalLine).join(''));
const screenOf = (shown: Omit<Shown, 'model'>) =>
  plain(frame({ model: models.healthy(), ...shown }, 119, 40).join('\n'));
const shownOf = (change: PlayedChange) => screenOf({ change, at: { screen: 'change' } });

/** The lock that a change leaves, as it is read from a peer. */
const lockOf = (
  change: PlayedChange,
  handover: unknown = buildHandover(change.snapshot().run, change.snapshot().log),
) => {
  const { run, steps } = change.snapshot();
  const step = {
    ...lockRecord.step,
    id: steps[run.at]?.id,
    sent: 'earlier',
    saved: stateToRecord(run),
    handover,
  };
  const read = parseLockRecord(JSON.stringify({ schema: 3, ...lockRecord, step }));
  if (read.kind !== 'record') throw new Error(JSON.stringify(read));
  return read.record;
};

/** h2 runs another version, which warns. Pauses when two peers have the new PEERS. */
const paused = (): PlayedChange => {
  const fixture = addFixture();
  fixture.reports[host('h2')] = { ...traced('18-golden-add/0-before', 'h2'), version: '2.8.0' };
  const change = adding({ fixture }).until(list('h2'), 'ready').until(list('h2'), 'running');
  change.send({ kind: 'pause' });
  change.toQuestion();
  return change;
};

describe('an add with a warning, a pause, and a resume by somebody else', () => {
  it.each(['same', 'another'])('has this text for the ticket: %s log', async (which) => {
    const first = paused();
    const log = which === 'same' ? first.snapshot().log : [];
    const record = logged(
      adding({ fixture: first.fixture, resumes: { lock: lockOf(first), log } }).until('end', 'done'),
    );
    expect(record.people).toEqual(['ops1@bastion', 'ops2@bastion']);
    expect(record.accepted.join()).toContain('2.8.0');
    await expect(`${changeMarkdown(record).join('\n')}\n`).toMatchFileSnapshot(
      `../../../golden/ticket-${which}-log.txt`,
    );
  });

  it('tells who pauses and who resumes the same, from the lock alone', () => {
    const change = paused();
    const view = { kind: 'left-behind', whose: 'other', evidence: [], record: lockOf(change) } as const;
    for (const text of [shownOf(change), screenOf({ at: { screen: 'lock' }, lock: { view } })]) {
      expect(text).toContain(
        'Done          Configure h6, Start weave on h6, Update PEERS on 2 peers (h1 h2)',
      );
      expect(text).toContain('May have run  nothing');
      expect(text).toContain(
        'Not done      Update PEERS on 3 peers (h3 h4 h5), Connect 5 peers to h6, Final check',
      );
    }
    expect(shownOf(change)).toContain('weave-console resume --cluster prod');
    expect(logged(change).steps.at(-1)).toMatchObject({ result: 'partly done', hosts: ['h1', 'h2'] });
  });

  it('has a readable lock, whatever a peer makes of the hand-over', () => {
    const change = paused();
    expect(handoverFromLock(lockOf(change, { done: 7 })).mayHaveRun).toEqual(['step 3']);
    const hostile = { ...lockOf(change).step?.handover, done: ['\u001B[2Jall'] };
    expect(handoverFromLock(lockOf(change, hostile)).done).toEqual(['all']);
    expect(shortenForHandover(Array(300).fill('x'.repeat(900))).slice(3)).toEqual(['and 297 more']);
  });
});

it('says what may have run, and what was typed for it', () => {
  const change = changes.unknown();
  change.send({ kind: 'pause' });
  const { handover, steps, undo } = logged(change);
  expect(handover?.mayHaveRun).toEqual(['Reset weave on h3']);
  expect(steps.at(-1)?.confirmed.at(-1)).toMatchObject({
    question: 'Disable and reset weave on h3?',
    typed: 'h3',
  });
  expect(undo.map(formatLine)).toEqual(['Not possible. To have the peer back, add it again.']);
});

it.each([
  [
    true,
    ['h1', 'h2', 'h3', 'h4', 'h5'],
    ['$ weave connect 10.77.0.16', "Its request goes straight to weave's control port."],
  ],
  [false, ['h1'], null],
])('has the lines, the file and the hosts that were confirmed; for all: %s', (group, hosts, connect) => {
  const change = changes.group();
  const screen = shownOf(change);
  change.send({ kind: 'confirmed', confirmationId: change.snapshot().run.lastNumber, group });
  const [confirmed] = logged(change).steps.at(-1)?.confirmed ?? [];
  const lines = [expect.stringMatching(/^- PEERS/), expect.stringMatching(/^\+ PEERS/)];
  expect(confirmed).toMatchObject({
    who: 'ops1@bastion',
    shown: [{ hosts, file: '/etc/sysconfig/weave', lines }, ...(connect ? [{ hosts, lines: connect }] : [])],
  });
  for (const text of [confirmed?.question, ...(confirmed?.shown.flatMap((one) => one.lines) ?? [])])
    expect(screen).toContain(text);
});

it.each([
  ['/usr/local/etc/weave.env', 'cd /usr/local/etc'],
  ['/srv/config/hosts/web1/weave/env', 'cd /srv/config/hosts/web1/weave'],
])('has the whole of %s, on the screen and in the record', (path, undo) => {
  const [fixture, target] = [addFixture(), { ...peer('h6'), environmentFile: path }];
  const file = fileOf(['WEAVE_MTU=1400'], { name: path, path });
  const unitFile = unitFileOf({ lines: unitText(target).split('\n').slice(0, -1) });
  fixture.readings.set(host('h6'), spareOf('h6', { file, unitFile }));

  const procedure = buildProcedure(procedures['add-peer'], five.map(peer), target, 'r1');
  const change = playChange(procedure, { fixture }).until('write-file', 'ready');
  const screen = shownOf(change);
  const record = changePage(logged(change.until('write-file', 'running'))).join('\n');
  for (const text of [screen, record])
    for (const whole of [` ${path} on h6`, ` ${undo}\n`]) expect(text).toContain(whole);
});

it('undoes a new file by deleting it, and a command that changed nothing not at all', () => {
  expect(shownOf(adding().until('write-file', 'ready'))).toContain(
    'Undo: On h6, as root:\n    rm /etc/sysconfig/weave',
  );
  expect(logged(changes.failed()).undo.map(formatLine)).toEqual([
    'On h6: systemctl disable weave.service  then weave reset',
    'On h6, as root:',
    '  rm /etc/sysconfig/weave',
  ]);
});

it.each([
  [['ports'], 'Overridden    The check "h6 is fit for ports". Reason: seen'],
  [['ports', 'disk', 'docker'], 'Overridden    3 checks. Reason: seen'],
])('sums up the overrides of %j in the note, and has them whole in the record', (checks, row) => {
  const h6 = hostRef(host('h6'));
  const overridden = new Map(
    checks.map((check) => [
      `preflight/${check}`,
      {
        check,
        title: msg`${h6} is fit for ${check}`,
        mandatory: false,
        level: 'block' as const,
        because: msg`${h6} is cut off.`,
        reason: 'seen',
      },
    ]),
  );
  const change = adding({ decided: { acknowledged: new Map(), accepted: [], overridden } }).until(
    'end',
    'done',
  );
  expect(shownOf(change)).toContain(row);
  expect(shownOf(change)).not.toContain('is cut off');
  expect(logged(change).accepted).toContain(
    'Overridden: "h6 is fit for ports". Reason: seen (The check said: h6 is cut off.)',
  );
});

describe('a peer that was away at the start, and is back at the resume', () => {
  const because = msg`Weave on ${hostRef(host('h4'))} doesn't answer. It is left out.`;
  const check = `seen:${host('h4')}`;
  const warning = { check, title: 'h4 answers', mandatory: false, level: 'warn', because } as const;
  const pausedWithoutH4 = () => {
    const decided = {
      acknowledged: new Map([[`preflight/${check}`, warning]]),
      accepted: [],
      overridden: new Map(),
    };
    const change = adding({ decided }).until(list('h2'), 'ready').until(list('h2'), 'running');
    change.send({ kind: 'pause' });
    change.toQuestion();
    return change;
  };

  it('is not called left out on the screen of the resume', () => {
    const view = {
      kind: 'left-behind',
      whose: 'other',
      evidence: [],
      record: lockOf(pausedWithoutH4()),
    } as const;
    const screen = screenOf({ at: { screen: 'lock' }, lock: { view } });
    expect(screen).toContain('Weave on h4 did not answer at that time.');
    expect(screen).not.toContain('left out');
  });

  it.each([
    ['same', '1 warning of the plan; see the log'],
    ['another', '1 warning or override before the resume; see the log'],
  ])('nor in the note or the record: %s log', (which, count) => {
    const first = pausedWithoutH4();
    const log = which === 'same' ? first.snapshot().log : [];
    const change = adding({ fixture: first.fixture, resumes: { lock: lockOf(first), log } }).until(
      'end',
      'done',
    );
    expect(shownOf(change)).toContain(count);
    expect([shownOf(change), ...changeMarkdown(logged(change))].join('\n')).not.toMatch(/left out/i);
  });

  it('is named in the note of another log if it has missed a step', () => {
    const first = pausedWithoutH4();
    const handover = { ...lockOf(first).step?.handover, skipped: ['Update PEERS on h1'] };
    const change = adding({ fixture: first.fixture, resumes: { lock: lockOf(first, handover), log: [] } });
    expect(shownOf(change.until('end', 'done'))).toContain('Skipped       Update PEERS on h1');
  });
});

it('says of a prime that nobody watches any more that it goes on', () => {
  const change = changes.priming();
  change.send({ kind: 'pause' });
  expect(logged(change)).toMatchObject({
    result: 'stopped watching',
    remember: 'weave prime keeps waiting on h1.',
    resume: undefined,
  });
});

describe.each(['34ef388', '15eb60d'])('a log of %s', (release) => {
  const folder = `test/fixtures/released/${release}/journal`;
  it.each(readdirSync(folder))('%s gives a record of what it has, and no more', (name) => {
    const text = readFileSync(`${folder}/${name}`, 'utf8');
    const markdown = changeMarkdown(recordIn(text)).join('\n');
    expect(markdown).not.toMatch(/confirmed "|Undo|Continue|Not done|undefined/);
    const sent = parseJournal(text).entries.filter((entry) => entry.kind === 'intent');
    expect(sent.length).toBeGreaterThan(0);
    for (const { command, says = 'Sent to' } of sent)
      expect(markdown).toContain(
        release === '34ef388' ? command.replaceAll('\t', ' ').replace(/^/gm, '    ') : says,
      );
  });
});

it('counts a step as no change if its command was sent and then skipped, as a pull without a registry is', () => {
  const change = adding().until('end', 'done');
  const log = change
    .snapshot()
    .log.map((entry) =>
      entry.kind === 'verified' && entry.step.startsWith('connect:')
        ? { ...entry, kind: 'skipped' as const, check: '', reason: 'it failed' }
        : entry,
    );
  const shown = shownOf({ ...change, snapshot: () => ({ ...change.snapshot(), log }) });
  expect(shown).toMatch(/Steps run +Configure h6, Start weave on h6, Update PEERS on 5 peers +┃/);
  expect(shown).toMatch(/Skipped +Connect 5 peers to h6/);
});
