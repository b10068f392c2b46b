import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Secret } from '../../../../source/base/text/secret.ts';
import { type Check, readsOn } from '../../../../source/change/checks/check.ts';
import { mergeIssues } from '../../../../source/change/checks/merge-results.ts';
import {
  block,
  type CheckLevel,
  missingHosts,
  warn,
  withCommands,
} from '../../../../source/change/checks/result.ts';
import { confirmationIn } from '../../../../source/change/describe/question.ts';
import { maxContextAge } from '../../../../source/change/engine/evidence.ts';
import { openPlan, openRun, resumeRun } from '../../../../source/change/engine/open-run.ts';
import type { Run, RunEffect, RunEvent } from '../../../../source/change/engine/run.ts';
import { needsNoResume } from '../../../../source/change/engine/stop-rules.ts';
import { transition } from '../../../../source/change/engine/transition.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { type CommandAction, commandAction } from '../../../../source/change/steps/action.ts';
import { waitUpTo } from '../../../../source/change/steps/builders.ts';
import type { Step } from '../../../../source/change/steps/step.ts';
import { undoByHand } from '../../../../source/change/steps/undo.ts';
import { buildTasks } from '../../../../source/change/tasks/tasks.ts';
import type { LockStep } from '../../../../source/lock/record.ts';
import type { Command, Outcome } from '../../../../source/remote/command.ts';
import { host, type Inspection, inspectionOf, worldOf } from '../../../support/cluster/world.ts';
import { textOf } from '../../../support/plans/messages.ts';

const command = (name: string): Command<'changes'> => ({
  name,
  script: 'exec true',
  args: [],
  effect: 'changes',
  timeout: 1_000,
  privileged: true,
});

/** What the checks say, by id. The others pass. */
type Levels = Record<string, CheckLevel>;
let levels: Levels = {};

const check = (id: string, mandatory?: true): Check => ({
  id,
  title: id,
  ...(mandatory && { mandatory }),
  run: () => ({ level: levels[id] ?? 'pass', because: `${id} says ${levels[id] ?? 'pass'}.` }),
});

const stepOf = (id: string, given: Partial<Step> = {}): Step => ({
  id,
  title: id,
  why: '',
  on: host('h1'),
  preconditions: [check(`${id}-before`), check(`${id}-never`, true)],
  action: { kind: 'command', command: () => command(id) },
  postconditions: [check(`${id}-after`)],
  wait: waitUpTo(20_000),
  undo: undoByHand(''),
  ...given,
});
const byHand = { on: null, action: { kind: 'human', instruction: 'reboot it', when: 'it boots' } } as const;
const inGroup = (id: string, given: Partial<Step> = {}) =>
  stepOf(id, { group: { id: 'g', title: () => 'g' }, ...given });
const readingHosts = (hosts: readonly string[]) => ({ reads: readsOn(hosts) });
const stableFor = (time: number) => ({ wait: waitUpTo(20_000, { stableFor: time }) });
const sending = (id: string, more: Partial<CommandAction>) => ({
  action: commandAction(() => command(id), more),
});
const h1Read = (at: number) => [inspectionOf('h1', { at })];

const procedureOf = (...steps: Step[]): Procedure => ({
  kind: 'test',
  title: 'test',
  target: null,
  hosts: [],
  initialState: {},
  turns: () => [],
  readOptions: () => ({}),
  readHost: () => ({ ...command('inspect'), effect: 'reads' }),
  steps: () => steps,
});

const exited = (code: number, stderr = '', stdout = ''): Outcome => ({
  kind: 'exited',
  code,
  stdout,
  stderr,
  took: 1,
});
const why = { kind: 'closed', text: 'the link broke', layer: 'ssh' } as const;
const lost: Outcome = { kind: 'lost', why, stdout: '' };
const unsent: Outcome = { kind: 'unsent', why };
const killed: Outcome = { kind: 'killed', signal: 'KILL', stdout: '', stderr: '', took: 1 };
const fenced = (reason: string) => exited(73, '', `weave-console-fence ${reason}\n`);

/** The result of no step is there yet. */
const todo = { 'a-after': 'block', 'b-after': 'block', 'c-after': 'block' } as const;

/** A run and its clock: each event comes 100 ms after the one before, or as given. */
const drive = (first: readonly [Run, readonly RunEffect[]]) => {
  let now = 0;
  let [run, effects] = first;
  const ran: string[] = [];
  const tell = (event: RunEvent, after = 100) => {
    now += after;
    [run, effects] = transition(run, event, now);
    for (const effect of effects) if (effect.kind === 'run') ran.push(effect.step);
    return effects;
  };
  const phase = () => run.phases[run.at];
  return {
    ran,
    tell,
    run: () => run,
    at: phase,
    phase: () => phase()?.phase ?? 'over',
    effects: () => effects.map(({ kind }) => kind),
    id: (): number => {
      const at = phase();
      return at?.phase === 'ready' ? at.confirmationId : -1;
    },
    see: (given: Levels = {}, after = 100, readings: readonly Inspection[] = []) => {
      levels = given;
      return tell({ kind: 'context', context: worldOf({ now: now + after, readings }) }, after);
    },
    confirm: (given: { typed?: string; group?: true; id?: number } = {}, after = 100) => {
      const at = phase();
      const own = at?.phase === 'ready' ? at.confirmationId : -1;
      return tell({ kind: 'confirmed', confirmationId: given.id ?? own, ...given }, after);
    },
    ends: (outcome: Outcome = exited(0)) => {
      const at = phase();
      return tell({ kind: 'outcome', attempt: at?.phase === 'running' ? at.attempt : -1, outcome });
    },
  };
};
const start = (...steps: Step[]) => drive(openRun('r', procedureOf(...steps), 0));
/** The command of the first step was sent. */
const sent = (...steps: Step[]) => {
  const d = start(...steps);
  d.see(todo);
  d.confirm();
  return d;
};
const resume = (steps: readonly Step[], id: string, sent: LockStep['sent'] = 'earlier', saved = {}) =>
  drive(
    resumeRun(
      { id: 'r', who: 'anna', step: { index: 1, of: 1, place: { index: 1, of: 1 }, id, sent, notes: saved } },
      procedureOf(...steps),
      0,
    ),
  );

describe('the end of a watch', () => {
  const [h1, h2] = [host('h1'), host('h2')];
  const checking = (reads: Step['reads']) => stepOf('b', { on: null, action: { kind: 'check-only' }, reads });
  const bothRead = (at: number, options = {}) =>
    ['h1', 'h2'].map((name) => ({ ...inspectionOf(name, { at }), options }));
  /** The result of step `a` has held since 400, and is watched for 5 s. */
  const watched = (...later: Step[]) => {
    // The first step of a change would read the facts of all later ones.
    const d = start(stepOf('done'), stepOf('a', stableFor(5_000)), ...later);
    d.see(todo, 0);
    d.see(todo);
    d.confirm();
    d.ends();
    expect(d.see({ 'b-after': 'block' })).toEqual([{ kind: 'evaluate', after: 4_000 }]);
    expect(d.see({ 'b-after': 'block' })).toEqual([]);
    return d;
  };

  it.each<[string, Step, readonly string[]]>([
    ['for a check that follows', checking(readsOn([h1, h2])), [h1, h2]],
    ['not for a check that needs more facts', checking(readsOn([h1, h2], 'names')), []],
    [
      'for the write of a file',
      stepOf('b', { ...readingHosts([h2]), ...sending('b', { file: { path: '/a', diff: () => null } }) }),
      [h2],
    ],
    ['not for another command', stepOf('b', readingHosts([h1, h2])), []],
  ])('reads hosts a second ahead, %s', (_, next, hosts) => {
    expect(watched(next).see({ 'b-after': 'block' }, 3_900)).toEqual([
      { kind: 'inspect', hosts },
      { kind: 'evaluate', after: 1_000 },
    ]);
  });

  it('waits for those readings, and the check then needs no others', () => {
    const d = watched(checking(readsOn([h1, h2])));
    d.see({}, 3_900);
    d.see({}, 1_000, bothRead(4_399));
    expect([d.run().at, d.phase()]).toEqual([1, 'verifying']);
    d.see({}, 100, bothRead(4_400));
    expect([d.at(), d.effects()]).toEqual([
      { phase: 'checking', since: 4_400 },
      ['journal', 'record', 'evaluate'],
    ]);
  });

  it('is not brought forward by readings that come early', () => {
    const d = watched(checking(readsOn([h1, h2])));
    d.see({}, 3_900);
    d.see({}, 999, bothRead(4_400));
    expect([d.run().at, d.phase()]).toEqual([1, 'verifying']);
  });

  it('reads again if the result has broken off meanwhile', () => {
    const d = watched(checking(readsOn([h1, h2])));
    d.see({}, 3_900);
    d.see(todo, 100, bothRead(4_400));
    d.see({}, 100, bothRead(4_400));
    expect(d.see({}, 4_000, bothRead(4_400))[0]).toEqual({ kind: 'inspect', hosts: [h1, h2] });
  });

  it.each([
    ['lack some of its facts', 1_000, { files: true }],
    ['are 10 s old', 10_000, {}],
  ])('leaves the check to read for itself if the readings %s', (_, delay, options) => {
    const d = watched(checking(readsOn([h1, h2])));
    d.see({}, 3_900);
    d.see({}, delay, bothRead(4_400, options));
    expect([d.run().at, d.effects()]).toEqual([2, ['journal', 'record', 'inspect']]);
  });
});

describe('a step starts', () => {
  it('only by its own confirmation, once, with the command that was shown', () => {
    let name = 'one';
    const d = start(stepOf('a', { action: { kind: 'command', command: () => command(name) } }));
    expect(d.effects()).toEqual(['record', 'inspect']);
    d.see(todo);
    const id = d.id();
    d.confirm({ id: id + 1 });
    expect(d.phase()).toBe('ready');
    name = 'two';
    expect(d.confirm({ id })).toMatchObject([{ kind: 'run', on: host('h1'), command: { name: 'one' } }]);
    d.confirm({ id });
    expect(d.ran).toEqual(['a']);
  });

  it.each<[string, (change: () => void) => Partial<Step>]>([
    ['command', (isNew) => ({ action: { kind: 'command', command: () => command(`${isNew()}`) } })],
    [
      'standard input',
      (isNew) => ({
        action: {
          kind: 'command',
          command: () => ({ ...command('a'), input: new Secret(`${isNew()}`) }),
        },
      }),
    ],
  ])('never by an old confirmation after a change of its %s', (_, given) => {
    let text = 'one';
    const d = start(
      stepOf(
        'a',
        given(() => text),
      ),
    );
    d.see(todo);
    const id = d.id();
    d.see(todo);
    expect(d.id()).toBe(id);
    text = 'two';
    d.see(todo);
    expect(d.id()).toBeGreaterThan(id);
    d.see({ ...todo, 'a-before': 'warn' });
    d.see(todo);
    d.confirm({ id });
    expect(d.ran).toEqual([]);
  });

  it('only with a fresh world and fresh readings, begun after it arrived', () => {
    const d = start(stepOf('a', { ...readingHosts([host('h1')]) }));
    d.see(todo, 1_000, h1Read(-1));
    expect(d.phase()).toBe('checking');
    d.see(todo, 100, h1Read(500));
    d.confirm({}, maxContextAge + 1);
    expect(d.phase()).toBe('ready');
    d.see(todo, 60_000, h1Read(500));
    expect(d.confirm()).toEqual([{ kind: 'inspect', hosts: [host('h1')], renews: true }]);
    d.see(todo, 100, h1Read(71_000));
    d.confirm();
    expect(d.ran).toEqual(['a']);
  });

  it('only by the exact word if it can not be undone', () => {
    const d = start(stepOf('a', { confirmWord: 'h3' }));
    d.see(todo);
    for (const typed of [undefined, '', 'H3', 'h3 ']) d.confirm({ typed });
    expect(d.ran).toEqual([]);
    d.confirm({ typed: 'h3' });
    expect(d.ran).toEqual(['a']);
  });

  it.each([
    ['without the word that was just typed for a manual step', 'h3', ['b']],
    ['not without another word than that one', 'h4', []],
  ])('%s', (_, confirmWord, ran) => {
    const d = start(
      stepOf('a', { ...byHand, confirmWord: 'h3', postconditions: [] }),
      stepOf('b', { confirmWord }),
    );
    d.see(todo);
    d.confirm({ typed: 'h3' });
    d.see(todo);
    d.see(todo);
    d.confirm();
    expect(d.ran).toEqual(ran);
  });

  it('not if its command can not be made, whatever is overridden', () => {
    const d = start(stepOf('a', { action: { kind: 'command', command: () => null } }));
    d.see(todo);
    d.tell({ kind: 'overridden', check: 'command', reason: 'I must', typed: 'prod' });
    expect(d.phase()).toBe('blocked');
  });

  it('not if its result is there already', () => {
    const d = start(stepOf('a'), stepOf('b'));
    d.see();
    expect(d.run().phases[0]).toEqual({ phase: 'done', already: true });
    expect([d.effects(), d.ran]).toEqual([['journal', 'record', 'evaluate'], []]);
  });

  it('never in a plan', () => {
    const look = stepOf('look', { on: null, action: { kind: 'check-only' } });
    const d = drive(openPlan(procedureOf(look, stepOf('a')), 0));
    d.see({ 'look-before': 'block' });
    expect(d.phase()).toBe('blocked');
    d.see(todo);
    d.confirm({ group: true });
    d.see(todo);
    expect([d.run().at, d.phase(), d.ran]).toEqual([0, 'ready', []]);
  });
});

describe('checks', () => {
  it('block, until a warning is accepted by its sentence, or another one is overridden with a reason', () => {
    const d = start(stepOf('a'));
    for (const level of ['block', 'unknown', 'warn'] as const) {
      d.see({ ...todo, 'a-before': level });
      expect(d.phase()).toBe('blocked');
    }
    const entry = {
      kind: 'acknowledged',
      step: 'a',
      check: 'a-before',
      reason: 'a-before says warn.',
      parts: { reason: [['a-before says warn.']] },
    };
    expect(d.tell({ kind: 'acknowledged', check: 'a-before' })[0]).toEqual({ kind: 'journal', entry });
    expect(d.phase()).toBe('ready');
    d.see({ ...todo, 'a-before': 'block' });
    d.tell({ kind: 'acknowledged', check: 'a-before' });
    d.tell({ kind: 'overridden', check: 'a-before', reason: ' ', typed: 'prod' });
    for (const typed of ['Prod', 'pro', ''])
      d.tell({ kind: 'overridden', check: 'a-before', reason: 'known', typed });
    expect(d.phase()).toBe('blocked');
    d.tell({ kind: 'overridden', check: 'a-before', reason: 'known', typed: 'prod' });
    expect(d.phase()).toBe('ready');
    d.see({ ...todo, 'a-before': 'unknown' });
    expect(d.phase()).toBe('blocked');
  });

  const away = (name: string, why: string) => missingHosts([host(name)], block(`${name}: ${why}.`));
  const closed = (why: string, key = 'port') => ({ ...block(`The port is closed (${why}).`), key });
  it.each([
    ['another error of a silent host', 'ready', [away('h1', 'no route'), closed('timeout')]],
    ['another wording under the same key', 'ready', [away('h1', 'timeout'), closed('unreachable')]],
    ['fewer faults', 'ready', [closed('timeout')]],
    ['one more silent host', 'blocked', [away('h1', 'timeout'), away('h2', 'timeout')]],
    ['another key', 'blocked', [closed('timeout', 'other port')]],
    ['one more sentence', 'blocked', [closed('timeout'), block('The disk is full.')]],
  ])('that were overridden, and then report %s, leave the step %s', (_, phase, later) => {
    let issues = [away('h1', 'timeout'), closed('timeout')];
    const d = start(
      stepOf('a', {
        preconditions: [{ id: 'ports', title: '', run: () => mergeIssues(issues) ?? block('') }],
      }),
    );
    d.see(todo);
    d.tell({ kind: 'overridden', check: 'ports', reason: 'known', typed: 'prod' });
    issues = later;
    d.see(todo);
    expect(d.phase()).toBe(phase);
  });

  it('ask again if only the command under an accepted warning changes', () => {
    let pasted = 'docker start a';
    const run = () => withCommands(warn('A container is lost.'), host('h1'), [pasted]);
    const d = start(stepOf('a', { preconditions: [{ id: 'lost', title: '', run }] }));
    d.see(todo);
    d.tell({ kind: 'acknowledged', check: 'lost' });
    expect(d.phase()).toBe('ready');
    pasted = 'docker start b';
    d.see(todo);
    expect(d.phase()).toBe('blocked');
  });

  it.each([
    ['the same sentence', 'ready', 'block', {}],
    ['another sentence', 'blocked', 'unknown', {}],
    ['checks alone', 'blocked', 'block', { action: { kind: 'check-only' } }],
  ] as const)('that were overridden leave a later step with %s %s', (_, phase, level, more) => {
    const first = stepOf('a', { action: { kind: 'check-only' } });
    const d = start(first, stepOf('b', { preconditions: first.preconditions, ...more }));
    d.see({ ...todo, 'b-after': 'block', 'a-before': 'block' });
    d.tell({ kind: 'overridden', check: 'a-before', reason: 'known', typed: 'prod' });
    d.see({ 'b-after': 'block', 'a-before': level });
    expect([d.run().at, d.phase()]).toEqual([1, phase]);
  });

  it('that were overridden in the plan keep the reason in the log of the change', () => {
    const plan = start(stepOf('a'));
    plan.see({ ...todo, 'a-before': 'block' });
    plan.tell({ kind: 'overridden', check: 'a-before', reason: 'CHG-99', typed: 'prod' });
    const [, effects] = openRun('r', procedureOf(stepOf('a')), 0, plan.run());
    const entry = {
      kind: 'override',
      step: 'a',
      check: 'a-before',
      reason: 'CHG-99',
      parts: { reason: [['CHG-99']] },
    };
    expect(effects[0]).toEqual({ kind: 'journal', entry });
  });

  it('can not be overridden if they are mandatory', () => {
    const d = start(stepOf('a'));
    d.see({ ...todo, 'a-never': 'block' });
    d.tell({ kind: 'overridden', check: 'a-never', reason: 'I must', typed: 'prod' });
    expect(d.phase()).toBe('blocked');
  });

  it.each([
    ['the same sentence', 'ready', 'One.', {}],
    ['another sentence', 'blocked', 'Two.', {}],
    ['the same sentence of a mandatory check', 'blocked', 'One.', { mandatory: true }],
  ] as const)('that warned in the pre-check leave a later step with %s %s', (_, phase, later, more) => {
    const saying = (because: string) => [
      { id: 'risk', title: '', run: () => ({ level: 'warn', because }) as const, ...more },
    ];
    const d = start(
      stepOf('a', { action: { kind: 'check-only' }, preconditions: saying('One.') }),
      stepOf('b', { preconditions: saying(later) }),
    );
    d.see({ ...todo, 'b-after': 'block' });
    d.tell({ kind: 'acknowledged', check: 'risk' });
    d.see({ ...todo, 'b-after': 'block' });
    expect(d.phase()).toBe(phase);
  });

  it('that warn of bytes are accepted for exactly these, on the next host, too', () => {
    const about = (id: string, bytes: () => string) => {
      const run = () => ({ level: 'warn', because: 'Hidden.', about: new Secret(bytes()) }) as const;
      return inGroup(id, { preconditions: [{ id: 'hidden', title: '', run }] });
    };
    let second = 'x';
    const accept = () => {
      const d = start(
        about('a', () => 'x'),
        about('b', () => second),
      );
      d.see(todo);
      d.tell({ kind: 'acknowledged', check: 'hidden' });
      d.confirm({ group: true });
      d.ends();
      d.see({ 'b-after': 'block' });
      d.see(todo);
      return d;
    };
    expect(accept().ran).toEqual(['a', 'b']);
    second = 'y';
    const d = accept();
    expect([d.ran, d.phase()]).toEqual([['a'], 'blocked']);
  });
});

it.each([
  ['all hosts of the question, if each may be skipped', { optional: 'no harm' }, 'skipped', 'ready'],
  ['one host, if another may not', {}, 'ready', 'waiting'],
])('a skip is for %s', (_, second, b, c) => {
  const d = start(inGroup('a', { optional: 'no harm' }), inGroup('b', second), stepOf('c'));
  d.see(todo);
  d.tell({ kind: 'skip', reason: 'no harm' });
  d.see(todo);
  d.see(todo);
  expect([d.run().phases.map(({ phase }) => phase), d.ran]).toEqual([['skipped', b, c], []]);
});

describe('the result of a command', () => {
  it('must be seen, and stay true without a gap in which nobody looked', () => {
    const d = sent(stepOf('a', stableFor(5_000)));
    d.ends();
    d.see(todo);
    d.see({}, 1_000);
    d.see({}, 4_000);
    d.see(todo, 500);
    d.see({}, 500);
    d.see({}, maxContextAge + 1);
    expect(d.phase()).toBe('verifying');
    d.see({}, 5_000);
    expect(d.run().phases[0]).toMatchObject({ phase: 'done', already: false });
  });

  it('fails if it does not come in time, with the last words of the command; it may come later', () => {
    const d = sent(stepOf('a'));
    d.ends(exited(1, 'noise\n\u001b[31mERROR: weave is not running\u001b[0m\n'));
    d.see(todo, 20_000);
    expect(d.phase()).toBe('verifying');
    d.see(todo, 1);
    expect(d.at()).toMatchObject({
      phase: 'failed',
      changed: 'maybe',
      why: 'It ended with exit code 1 (ERROR: weave is not running), and its result is still missing: a-after says block.',
    });
    d.tell({ kind: 'retry' });
    d.see();
    // Its own command made the change.
    expect([d.run().phases[0], d.ran]).toMatchObject([{ phase: 'done', already: false }, ['a']]);
  });

  it('is unknown, not failed, if nobody could see it', () => {
    const hidden = sent(stepOf('a'));
    hidden.ends();
    hidden.see({ 'a-after': 'unknown' }, 21_000);
    expect(hidden.phase()).toBe('uncertain');
    const d = start(stepOf('a', { ...readingHosts([host('h1')]) }));
    d.see(todo, 1_000, h1Read(500));
    d.confirm();
    expect(d.ends()).toEqual([{ kind: 'inspect', hosts: [host('h1')] }]);
    // What was read before the command proves nothing.
    d.see({}, 100, h1Read(500));
    expect(d.phase()).toBe('verifying');
    expect(d.see(todo, 6_000, h1Read(1_300))).toEqual([
      { kind: 'inspect', hosts: [host('h1')], renews: true },
    ]);
    for (const after of [20_000, 100]) d.see(todo, after, h1Read(500));
    expect(d.phase()).toBe('uncertain');
    d.see({}, 1_000, h1Read(28_000));
    d.see({}, 1_000, h1Read(29_000));
    expect(d.run().phases[0]).toMatchObject({ phase: 'done', already: false });
  });

  it('is unknown after a broken link: it is never sent again by itself, and done once it is seen', () => {
    const d = sent(stepOf('a', stableFor(2_000)), stepOf('b'));
    d.ends(lost);
    for (let second = 0; second < 90; second += 1) d.see(todo, 1_000);
    expect([d.phase(), d.ran]).toEqual(['uncertain', ['a']]);
    d.see();
    expect(d.phase()).toBe('verifying');
    d.see({}, 2_000);
    expect([d.run().phases[0]?.phase, d.ran]).toEqual(['done', ['a']]);
  });

  it.each([
    ['was not sent', unsent, 'It was not sent: the link broke'],
    ['refused', exited(65, 'The file has changed.\n'), 'The file has changed.'],
    ['met a running one', fenced('busy'), /^A command that was sent before still runs on 10\.77\.0\.11/],
  ])('is that nothing changed if the command %s', (_, outcome, text) => {
    const action = { kind: 'command', command: () => command('a'), unchanged: [65] } as const;
    const d = sent(stepOf('a', { action }));
    d.ends(outcome);
    const phase = d.at();
    expect(phase).toMatchObject({ phase: 'failed', changed: 'no' });
    expect(phase && 'why' in phase && textOf(phase.why)).toMatch(text);
    d.tell({ kind: 'retry' });
    expect(d.phase()).toBe('checking');
  });

  it('is awaited before a pause; after a failure it does not pause', () => {
    const pausing = (code: number) => {
      const d = sent(stepOf('a', { optional: 'may' }), stepOf('b'));
      for (const event of [{ kind: 'retry' }, { kind: 'skip', reason: 'x' }, { kind: 'pause' }] as const)
        expect(d.tell(event)).toEqual([]);
      d.tell({ kind: 'outcome', attempt: 0, outcome: exited(0) });
      expect([d.phase(), d.run().ended]).toEqual(['running', null]);
      d.ends(exited(code));
      return d;
    };
    const d = pausing(0);
    d.see();
    expect([d.effects(), d.run().at, d.run().ended?.how]).toEqual([
      ['journal', 'record', 'close'],
      1,
      'paused',
    ]);
    const failed = pausing(1);
    failed.see(todo, 21_000);
    expect([failed.phase(), failed.run().ended, failed.run().pausing]).toEqual(['failed', null, false]);
  });

  it('may take hours if the step has no time limit, unless the command failed or nothing can come', () => {
    const hopeless = () => (levels['a-hopeless'] ? 'Nobody is asked any more.' : null);
    const endless = (outcome?: Outcome) => {
      const d = sent(stepOf('a', { wait: waitUpTo(Number.POSITIVE_INFINITY, { failFastReason: hopeless }) }));
      d.ends(outcome);
      return d;
    };
    const d = endless();
    d.see(todo, 36_000_000);
    expect(d.phase()).toBe('verifying');
    d.see({ ...todo, 'a-hopeless': 'block' });
    expect(d.at()).toMatchObject({ phase: 'failed', why: 'Nobody is asked any more.' });
    for (const [outcome, how] of [
      [exited(52), 'It ended with exit code 52'],
      [{ ...killed, signal: 'KI\u001b[31mLL' }, 'It was killed (KILL)'],
    ] as const) {
      const bad = endless(outcome);
      bad.see(todo, 21_000);
      expect(bad.at()).toMatchObject({ phase: 'failed', why: expect.stringContaining(how) });
    }
  });
});

describe('the confirmation of a group', () => {
  const grant = (...steps: Step[]) => {
    const d = start(...steps);
    d.see(todo);
    d.confirm({ group: true });
    d.ends();
    d.see({ ...todo, 'a-after': 'pass' });
    return d;
  };
  const shown = (d: ReturnType<typeof drive>) => {
    const at = d.at();
    return at?.phase === 'ready' ? [...at.question.steps.keys()] : null;
  };

  it('covers the steps that were shown with it, but for those that need no change', () => {
    const d = start(inGroup('a'), inGroup('b'), inGroup('c'));
    d.see({ 'a-after': 'block', 'c-after': 'block' });
    expect(shown(d)).toEqual(['a', 'c']);
    const all = grant(inGroup('a'), inGroup('b'));
    all.see(todo);
    expect(all.ran).toEqual(['a', 'b']);
  });

  it.each<[string, Step, Levels]>([
    ['another group', stepOf('b', { group: { id: 'other', title: () => '' } }), {}],
    ['a typed word', inGroup('b', { confirmWord: 'x' }), {}],
    ['a manual step', inGroup('b', { action: byHand.action }), {}],
    ['a warning', inGroup('b'), { 'b-before': 'warn' }],
    ['an unknown', inGroup('b'), { 'b-before': 'unknown' }],
  ])('does not cover %s, not even when that is over', (_, next, given) => {
    const d = grant(inGroup('a'), next);
    d.see({ ...todo, ...given });
    d.see(todo);
    expect([d.ran, d.phase()]).toEqual([['a'], 'ready']);
  });

  it.each<[string, string, string, readonly string[]]>([
    ['the same', '+ A=1', 'x', ['a', 'b']],
    ['another line', '+ A=2', 'x', ['a']],
    ['another password', '+ A=1', 'y', ['a']],
  ])('covers only the diff that was on the screen: then %s', (_, line, secret, ran) => {
    let now = ['+ A=1', 'x'];
    const diff = (text: () => readonly string[]) => () => ({
      lines: [text()[0] ?? ''],
      whole: new Secret(text()[1] ?? ''),
      hidden: [],
      hiddenLines: [],
      added: [],
      runs: [],
      peerLists: [],
      managedBy: null,
      named: new Secret(''),
    });
    const d = start(
      inGroup('a', sending('a', { file: { path: '/f', diff: diff(() => ['+ B=1', 'x']) } })),
      inGroup('b', sending('b', { file: { path: '/f', diff: diff(() => now) } })),
    );
    d.see(todo);
    d.confirm({ group: true });
    now = [line, secret];
    d.ends();
    d.see({ ...todo, 'a-after': 'pass' });
    d.see(todo);
    expect(d.ran).toEqual(ran);
  });

  it.each<[string, (d: ReturnType<typeof drive>) => void]>([
    [
      'an accepted warning',
      (d) => {
        d.see({ ...todo, 'b-before': 'warn' });
        d.tell({ kind: 'acknowledged', check: 'b-before' });
      },
    ],
    [
      'a skipped step',
      (d) => {
        d.see({ ...todo, 'b-before': 'block' });
        d.tell({ kind: 'skip', reason: 'away' });
      },
    ],
    [
      'a late world',
      (d) => {
        levels = todo;
        d.tell({ kind: 'context', context: worldOf({ now: 500 }) }, maxContextAge + 500);
      },
    ],
  ])('ends with %s', (_, event) => {
    const d = grant(inGroup('a'), inGroup('b', { optional: 'may' }), inGroup('c'));
    event(d);
    d.see(todo);
    expect([d.ran, d.phase()]).toEqual([['a'], 'ready']);
  });

  it('ends with an exit code', () => {
    const d = start(inGroup('a'), inGroup('b'));
    d.see(todo);
    d.confirm({ group: true });
    d.ends(exited(3));
    d.see({ ...todo, 'a-after': 'pass' });
    d.see(todo);
    expect(d.ran).toEqual(['a']);
  });
});

describe('the lock', () => {
  const suspended = { kind: 'lock', lock: { kind: 'suspended', why: 'h2 is gone' } } as const;
  const gone = { kind: 'lock', lock: { kind: 'lost', why: 'ann has it' } } as const;
  const held = { kind: 'lock', lock: { kind: 'held' } } as const;

  it('holds everything back while it is suspended', () => {
    const d = sent(stepOf('a'), stepOf('b', { optional: 'may' }));
    d.tell(suspended);
    d.ends();
    d.see();
    expect([d.phase(), d.effects()]).toEqual(['verifying', []]);
    d.tell(held);
    expect(d.run().at).toBe(1);
    d.tell(suspended);
    d.see(todo);
    expect([d.phase(), d.tell({ kind: 'skip', reason: 'x' })]).toEqual(['blocked', []]);
  });

  it('ends the run for good once it is lost; a running command is awaited', () => {
    const d = start(stepOf('a'));
    d.see(todo);
    const id = d.id();
    d.tell(gone);
    expect(d.effects()).toEqual(['journal', 'close']);
    d.tell(held);
    d.confirm({ id });
    expect([d.run().ended?.how, d.ran]).toEqual(['lost-lock', []]);
    const running = sent(stepOf('a'));
    running.tell(gone);
    expect(running.run().ended).toBeNull();
    running.tell(held);
    running.ends(lost);
    expect([running.run().ended?.how, running.effects()]).toEqual(['lost-lock', ['journal', 'close']]);
  });

  it('is lost if the fence meets the record of somebody else', () => {
    const d = sent(stepOf('a'));
    d.ends(fenced('record'));
    expect([d.at(), d.run().lock.kind, d.run().ended?.how]).toMatchObject([
      { phase: 'failed', changed: 'no' },
      'lost',
      'lost-lock',
    ]);
  });
});

describe('a resumed change', () => {
  const steps = [stepOf('a'), stepOf('b'), stepOf('c')];

  it('continues at its step, and counts the steps as the other console did', () => {
    const d = resume(steps, 'c', 'earlier', { unchanged: ['a'] });
    expect(d.run().phases.map(({ phase }) => phase)).toEqual(['done', 'done', 'checking']);
    d.see(todo);
    const tasks = buildTasks(d.run());
    expect(tasks.map(({ title, phase }) => `${textOf(title)} ${phase}`)).toEqual(['b done', 'c ready']);
    const here = start(...steps);
    for (let seen = 0; seen < 2; seen += 1) here.see({ 'b-after': 'block' });
    here.confirm();
    here.ends();
    expect(here.see()).toContainEqual({ kind: 'record', step: 'c', saved: { unchanged: ['a'] } });
  });

  it('never repeats a command that may have run', () => {
    const d = resume(steps, 'b', 'this');
    d.see(todo);
    expect([d.phase(), d.ran]).toEqual(['uncertain', []]);
  });

  const copying = [
    stepOf('look', { action: { kind: 'check-only' } }),
    stepOf('a', sending('a', { file: { path: '/f', isCopy: true } })),
    stepOf('b'),
  ];
  it.each([
    ['a step was skipped', steps, 'c', 'earlier', { skipped: ['a'] }, 2, ['b']],
    ['the step is unknown', steps, 'z', 'this', {}, 0, ['a', 'b', 'c']],
    ['the record says from which host to copy', copying, 'a', 'this', { template: ['h2'] }, 0, ['a']],
    ['it started again before', copying, 'look', 'earlier', {}, 0, ['a', 'b']],
  ] as const)('knows where to go on, and what may have run, if %s', (_, all, id, sent, saved, at, ran) => {
    const d = resume(all, id, sent, saved);
    expect([d.run().at, d.phase(), [...d.run().sent]]).toEqual([at, 'checking', ran]);
    expect(d.run().saved).not.toHaveProperty('template');
  });

  it('asks for the rest of a group at once: it reads all hosts first', () => {
    const group = ['a', 'b', 'c'].map((id, at) => inGroup(id, { ...readingHosts([host(`h${at + 1}`)]) }));
    const d = resume(group, 'b');
    const read = (...names: string[]) => names.map((name) => inspectionOf(name, { at: 50 }));
    d.see({ ...todo, 'd-after': 'block' }, 100, read('h2'));
    expect(d.phase()).toBe('checking');
    d.see({ ...todo, 'd-after': 'block' }, 100, read('h2', 'h3'));
    const at = d.at();
    expect(at?.phase === 'ready' && [...at.question.steps.keys()]).toEqual(['b', 'c']);
  });
});

describe('a pause', () => {
  const look = stepOf('look', { on: null, action: { kind: 'check-only' } });
  const checked = () => {
    const d = start(look, stepOf('a'));
    d.see();
    d.see(todo);
    return d;
  };

  it('leaves nothing to resume as long as nothing was sent or done by hand', () => {
    expect(needsNoResume(checked().run())).toBe(true);
    expect(needsNoResume(resume([look, stepOf('a')], 'look', 'nothing').run())).toBe(true);
    for (const outcome of [null, lost, fenced('busy'), exited(0)]) {
      const d = checked();
      d.confirm();
      if (outcome !== null) d.ends(outcome);
      expect(needsNoResume(d.run())).toBe(false);
    }
    expect(needsNoResume(sent(stepOf('a', byHand)).run())).toBe(false);
    expect(needsNoResume(resume([stepOf('a'), stepOf('b')], 'b').run())).toBe(false);
  });
});

describe('a manual step', () => {
  it('is in the journal, and waits for its result', () => {
    const d = start(stepOf('a', byHand), stepOf('b'));
    d.see(todo);
    const [said] = d.confirm();
    expect(said).toMatchObject({ kind: 'said', step: 'a', words: 'it boots' });
    expect(said && confirmationIn(said)).toEqual({
      question: 'a?',
      shown: [{ hosts: [], lines: ['reboot it.'] }],
    });
    d.see(todo);
    expect([d.run().context?.doneByHand, d.ran]).toEqual([new Map([['a', 200]]), []]);
    d.see();
    expect(d.run().phases[0]?.phase).toBe('done');
  });

  it('needs no more than a word if nothing else can show its result', () => {
    const d = start(
      stepOf('a', { ...byHand, postconditions: [], ...readingHosts([host('h1')]) }),
      stepOf('b'),
    );
    d.see({}, 100, h1Read(50));
    d.confirm();
    d.see(todo, 100, h1Read(50));
    expect(d.run().at).toBe(1);
  });

  it.each<[string, Partial<Step>, number]>([
    ['it is optional', { ...byHand, optional: 'only worked on' }, 1],
    ['it is optional now', { ...byHand, optional: () => 'gone' }, 1],
    ['it is not', byHand, 0],
    ['it is not now', { ...byHand, optional: () => null }, 0],
    ['it is a command that ran', { optional: 'harmless' }, 0],
  ])('can be skipped while it waits: %s', (_, given, at) => {
    const d = sent(stepOf('a', given), stepOf('b'));
    d.ends();
    d.see(todo);
    d.tell({ kind: 'skip', reason: '  ' });
    expect(d.phase()).toBe('verifying');
    d.tell({ kind: 'skip', reason: 'no reboot was needed' });
    expect(d.run().at).toBe(at);
  });
});

describe('a command that must not run twice', () => {
  const once = (given: Partial<Step> = {}) =>
    stepOf('a', { ...sending('a', { retryChecks: [check('a-again', true)] }), ...given });
  const stands = { ...todo, 'a-again': 'block' } as const;

  it.each([
    ['ended', exited(1)],
    ['was lost', lost],
    ['was killed', killed],
  ])('is sent again only if it is shown to have done nothing: it %s', (_, outcome) => {
    const d = sent(once());
    d.ends(outcome);
    d.see(stands, 25_000);
    d.tell({ kind: 'retry' });
    d.see(stands);
    d.tell({ kind: 'overridden', check: 'a-again', reason: 'I am sure', typed: 'prod' });
    expect([d.phase(), d.ran]).toEqual(['blocked', ['a']]);
    d.see(todo);
    d.confirm();
    // A later attempt that did not run changes nothing about the first.
    d.ends(fenced('busy'));
    d.tell({ kind: 'retry' });
    d.see(stands);
    expect([d.phase(), d.ran]).toEqual(['blocked', ['a', 'a']]);
  });

  it('may be sent again if it certainly did not run', () => {
    for (const outcome of [unsent, fenced('busy')]) {
      const d = sent(once());
      d.ends(outcome);
      d.tell({ kind: 'retry' });
      d.see(stands);
      expect(d.phase()).toBe('ready');
    }
  });

  it('counts as sent after a resume', () => {
    const d = resume([once()], 'a', 'this');
    d.tell({ kind: 'retry' });
    d.see(stands);
    expect(d.phase()).toBe('blocked');
  });

  it('fails at once if its output says that it did nothing', () => {
    const didNothing = (stdout: string) => (stdout === '0\n' ? 'Nothing was done.' : null);
    const step = once({ action: { kind: 'command', command: () => command('a'), didNothing } });
    const phaseAfter = (outcome: Outcome) => {
      const d = sent(step);
      d.ends(outcome);
      return d.at();
    };
    expect(phaseAfter(exited(0, '', '0\n'))).toMatchObject({ phase: 'failed', why: 'Nothing was done.' });
    expect(phaseAfter(exited(0, '', '5\n'))).toMatchObject({ phase: 'verifying' });
    expect(phaseAfter(exited(1, '', '0\n'))).toMatchObject({ phase: 'verifying' });
  });
});

describe('whatever happens in whatever order', () => {
  const ids = ['a', 'b', 'c'].flatMap((id) => [`${id}-before`, `${id}-never`, `${id}-after`]);
  const level = fc.constantFrom<CheckLevel>('pass', 'pass', 'warn', 'block', 'unknown');
  const checkId = fc.constantFrom(...ids);
  /** Makes an event of the run as it is. */
  type Make = (run: Run, now: number) => RunEvent;
  const phaseOf = (run: Run) => run.phases[run.at];
  const event = fc.oneof(
    fc.array(level, { minLength: 9, maxLength: 9 }).map(
      (given): Make =>
        (_, now) => {
          levels = Object.fromEntries(ids.map((id, at) => [id, given[at] ?? 'pass']));
          return { kind: 'context', context: worldOf({ now }) };
        },
    ),
    fc.tuple(fc.integer({ min: 0, max: 2 }), fc.boolean()).map(
      ([off, group]): Make =>
        (run) => {
          const phase = phaseOf(run);
          const id = phase?.phase === 'ready' ? phase.confirmationId : -1;
          return { kind: 'confirmed', confirmationId: id - off, group };
        },
    ),
    fc.constantFrom(exited(0), exited(2), lost, unsent, fenced('record')).map(
      (outcome): Make =>
        (run) => {
          const phase = phaseOf(run);
          return { kind: 'outcome', attempt: phase?.phase === 'running' ? phase.attempt : 1, outcome };
        },
    ),
    checkId.map(
      (check): Make =>
        () => ({ kind: 'overridden', check, reason: 'known', typed: 'prod' }),
    ),
    checkId.map(
      (check): Make =>
        () => ({ kind: 'acknowledged', check }),
    ),
    fc.constantFrom('held' as const, 'suspended' as const, 'lost' as const).map(
      (kind): Make =>
        () => ({ kind: 'lock', lock: kind === 'held' ? { kind } : { kind, why: 'w' } }),
    ),
    fc.constantFrom<RunEvent>({ kind: 'retry' }, { kind: 'skip', reason: 'r' }).map(
      (one): Make =>
        () =>
          one,
    ),
  );

  it('runs a command only by its confirmation or that of its group, with the lock, and past no check', () => {
    fc.assert(
      fc.property(fc.array(event, { maxLength: 60 }), (events) => {
        const steps = [inGroup('a'), inGroup('b', { optional: 'may' }), stepOf('c', stableFor(1_000))];
        let [run] = openRun('r', procedureOf(...steps), 0);
        const used = new Set<number>();
        events.forEach((make, index) => {
          const now = 700 * (index + 1);
          const before = run;
          const phase = phaseOf(before);
          const given = make(before, now);
          const [next, effects] = transition(before, given, now);
          const runs = effects.filter((effect) => effect.kind === 'run');
          expect(runs.length).toBeLessThanOrEqual(1);
          for (const { attempt, step } of runs) {
            expect([before.lock.kind, before.ended, used.has(attempt)]).toEqual(['held', null, false]);
            used.add(attempt);
            expect(levels[`${step}-never`] ?? 'pass').not.toMatch(/block|unknown/);
            if (given.kind === 'confirmed')
              expect(phase).toMatchObject({ phase: 'ready', confirmationId: given.confirmationId });
            else {
              expect([given.kind, before.consent.given?.steps.has(step)]).toEqual(['world', true]);
              expect(levels[`${step}-before`] ?? 'pass').toBe('pass');
            }
          }
          if (before.ended !== null) expect([next, effects]).toEqual([before, []]);
          if (before.lock.kind === 'lost') expect(next.lock.kind).toBe('lost');
          if (before.lock.kind !== 'held' && given.kind !== 'lock')
            expect(effects.filter(({ kind }) => kind === 'record' || kind === 'run')).toEqual([]);
          if (phase?.phase === 'uncertain') expect(next.phases[before.at]?.phase).not.toBe('running');
          run = next;
        });
      }),
      { numRuns: 2_000 },
    );
  });
});
