import { expect, it } from 'vitest';
import { describeChange } from '../../../../source/change/describe/describe.ts';
import { questionPanel } from '../../../../source/change/describe/question.ts';
import { openPlan } from '../../../../source/change/engine/open-run.ts';
import { buildTasks, taskPosition } from '../../../../source/change/tasks/tasks.ts';
import { fileOf, host, inspectionOf, notInspected, peersLine } from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';
import { playChange, procedureFor } from '../../../support/plans/played-change.ts';
import { addFixture, five, member } from '../../../support/plans/recorded-changes.ts';
import { changes } from '../../../support/screens/samples.ts';

it('asks for those hosts of a group at once that were shown together', () => {
  const { run, steps, now } = changes.group().snapshot();
  const asks = (...others: readonly string[]) => {
    const phases = run.phases.map((phase) =>
      phase.phase === 'ready'
        ? {
            ...phase,
            question: {
              risks: [],
              steps: new Map([...phase.question.steps].filter(([id]) => !others.includes(id))),
            },
          }
        : phase,
    );
    const { lines, actions } = describeChange({ ...run, phases }, steps, now, { ticket: '' });
    return [lines[0]?.text, actions[0]?.does];
  };
  expect(asks()).toEqual([
    'Update PEERS on 5 peers?',
    'update PEERS on 5 peers, all at once after the first',
  ]);
  expect(asks(`list:${host('h3')}`)).toEqual([
    'Update PEERS on 4 peers?',
    'update PEERS on 4 peers, all at once after the first',
  ]);
  const laterLists = five.slice(1).map((name) => `list:${host(name)}`);
  expect(asks(...laterLists)[0]).toBe('Add h6 to PEERS on h1, then connect 5 peers to h6?');
  expect(asks(...laterLists, ...five.map((name) => `connect:${host(name)}`))[1]).toBe(
    'add h6 to PEERS on h1',
  );
});

it('shows each change of a group, not only that of the first host', () => {
  const fixture = addFixture();
  const set = (name: string, line: string) =>
    fixture.readings.set(host(name), member(name, [peersLine(...five), line]));
  set('h2', 'WEAVE_MTU=1300');
  set('h3', 'WEAVE_MTU=1200');
  const change = playChange(procedureFor('align', host('h1')), { fixture });
  change.toQuestion();
  const { run, steps, now } = change.snapshot();
  const said = describeChange(run, steps, now).lines.map(({ text }) => text);
  expect(said).toEqual(expect.arrayContaining(['- WEAVE_MTU=1300', '- WEAVE_MTU=1200']));
});

it('counts the steps that a person confirms, and no host by itself', () => {
  const { run, steps } = changes.group().snapshot();
  const tasks = buildTasks(run);
  const places = steps.map((_, at) => taskPosition(tasks, at)).map(({ index, of }) => `${index}/${of}`);
  expect([...new Set(places)]).toEqual(['0/4', '1/4', '2/4', '3/4', '4/4', '5/4']);
});

it('plans and counts only the steps that change something', () => {
  const fixture = addFixture();
  const wrong = () => {
    const file = fileOf([peersLine('h1', 'h3', 'h4', 'h5')], { digest: 'c'.repeat(64) });
    fixture.readings.set(host('h3'), inspectionOf('h3', { file }));
  };
  const plan = () => {
    const change = playChange(procedureFor('align', host('h1')), { fixture, plan: true });
    change.pass(3);
    const { run, steps, now } = change.snapshot();
    return describeChange(run, steps, now).lines.map(({ text }) => text);
  };
  expect(plan().join(' ')).toContain('No change is needed.');
  wrong();
  expect(plan().filter((line) => /^\d/.test(line))).toEqual([expect.stringMatching(/^1 {2}Copy .* to h3/)]);
  expect(plan().join(' ')).toContain('You confirm this step.');
});

it('sums up only what was changed, without the step that was skipped on all hosts at once', () => {
  const change = playChange(procedureFor('remove-peer', host('h3')));
  change.until(`forget:${host('h1')}`, 'ready').send({ kind: 'skip', reason: 'no harm' });
  const { run, steps, now, log } = change.until('end', 'done').snapshot();
  const said = describeChange(run, steps, now, { log }).lines.map(({ text }) => text);
  expect(said.find((text) => text.startsWith('Steps run'))).not.toContain('Disconnect');
  expect(said.find((text) => text.startsWith('Skipped'))).toMatch(/Disconnect 5 peers from h3$/);
});

it.each([
  ['evidence', 'only you can check this'],
  ['rmpeer', "can't be undone"],
])('says why a name is typed for %s: %s', (id, why) => {
  const [run] = openPlan(procedureFor('reclaim-peer', host('h5')), 0);
  const step = run.procedure.steps({}).find((one) => one.id === id);
  const ready = {
    phase: 'ready',
    since: 0,
    checks: [],
    confirmationId: 1,
    command: null,
    question: { steps: new Map(), risks: [] },
  } as const;
  expect(textOf(step && questionPanel(run, step, ready).title)).toBe(`your decision: ${why}`);
});

it.each([
  ['a plan', true, null, undefined],
  ['a change that did nothing yet', false, null, 'Free it first: p.'],
  ['a change that is half done', false, 'reset', 'To free it, give this change up: g.'],
])('shows the way from %s to another change that a check advises', (_, plan, step, way) => {
  const change = playChange(procedureFor('remove-peer', host('h3')), { plan });
  if (step) change.until(step, 'ready');
  change.fixture.readings.set(host('h3'), notInspected('h3'));
  change.fixture.reports = {};
  change.pass(3);
  const { run, steps, now } = change.snapshot();
  const text = describeChange(run, steps, now)
    .lines.map((line) => line.text)
    .join('\n');
  expect(text).toContain('weave-console remove-dead');
  expect(/keeps other changes out\. (.*)/.exec(text)?.[1]).toBe(way);
});

it('gives each accepted warning a line of its own at the end', () => {
  const { run, steps, now, log } = playChange(procedureFor('add-peer', host('h6')))
    .until('end', 'done')
    .snapshot();
  const accepted = ['One.', 'Two.'].map(
    (reason) => ({ kind: 'acknowledged', at: '', run: '', step: '', check: '', reason }) as const,
  );
  const { lines } = describeChange(run, steps, now, { log: log.toSpliced(1, 0, ...accepted) });
  expect(lines.map(({ text }) => text).join('\n')).toContain('Warning 1     One.\nWarning 2     Two.\n');
});

it('ends with a note that has no row for what did not happen', () => {
  const { run, steps, now, log } = playChange(procedureFor('add-peer', host('h6')))
    .until('end', 'done')
    .snapshot();
  const rows = (entries: typeof log) =>
    describeChange(run, steps, now, { log: entries }).lines.flatMap(({ label = '', indent }) =>
      indent ? label.trim() : [],
    );
  const withoutUndo = log.map((entry) =>
    entry.kind === 'closed' ? { ...entry, undo: 'Nothing to undo.', parts: undefined } : entry,
  );
  expect(rows(log)).toEqual(['Who', 'When', 'Reason', 'Steps run', 'Undo', 'Log']);
  expect(rows(withoutUndo)).not.toContain('Undo');
});
