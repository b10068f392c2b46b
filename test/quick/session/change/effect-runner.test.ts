import { describe, expect, it } from 'vitest';
import { render } from '../../../../source/base/text/render.ts';
import { withReads } from '../../../../source/change/checks/check.ts';
import { block } from '../../../../source/change/checks/result.ts';
import { openRun } from '../../../../source/change/engine/open-run.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import { checkStep, step } from '../../../../source/change/steps/builders.ts';
import type { Step } from '../../../../source/change/steps/step.ts';
import { undoByHand } from '../../../../source/change/steps/undo.ts';
import { type HostReading, type HostState, newHostState } from '../../../../source/host/host-state.ts';
import type { HostAddress } from '../../../../source/host/inventory.ts';
import type { LockStep } from '../../../../source/lock/record.ts';
import type { HeartbeatAnswers } from '../../../../source/lock/report.ts';
import { unitStop } from '../../../../source/remote/unit.ts';
import { runEffects } from '../../../../source/session/change/effect-runner.ts';
import type { HeldLock } from '../../../../source/session/lock/held-lock.ts';
import { createProblem } from '../../../../source/ssh/ssh-problems.ts';
import { trafficTestOf } from '../../../support/cluster/containers.ts';
import { facts, hostState, told } from '../../../support/cluster/host-state.ts';
import { host, peer, traced } from '../../../support/cluster/world.ts';
import { aRecord } from '../../../support/lock/lock-record.ts';
import { modelOf, sampleSession } from '../../../support/screens/models.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const names = ['h1', 'h2', 'h3'];
const unexpected = () => {
  throw new Error('nothing is sent here');
};
const fails = { id: 'fails', title: 'It fails', run: () => block('It failed.') };
const stop = step({
  id: 'stop',
  title: 'Stop weave',
  why: '',
  on: host('h1'),
  action: { kind: 'command', command: () => unitStop(peer('h1')) },
  postconditions: [fails],
  undo: undoByHand(''),
});

/** A change that is blocked at its pre-check, or has these steps. The test says when a reading ends. */
const open = ({
  steps,
  answers = { hasMajority: true, silent: [] },
  hosts = [],
}: {
  readonly steps?: readonly Step[];
  readonly answers?: HeartbeatAnswers;
  readonly hosts?: readonly HostState[];
} = {}) => {
  const { clock, advance } = fakeClock(100_000);
  const session = sampleSession(modelOf(hosts));
  let checks = 0;
  const announced: LockStep[] = [];
  const left: string[] = [];
  const readings: (() => void)[] = [];
  const look = checkStep({
    id: 'look',
    title: 'Look',
    why: '',
    preconditions: [
      {
        ...withReads(names.map(host), fails),
        run: () => {
          checks += 1;
          return block('It failed.');
        },
      },
    ],
  });
  const procedure: Procedure = {
    kind: 'restart-peer',
    title: 'A change',
    target: null,
    hosts: names.map(peer),
    initialState: {},
    turns: () => [],
    readOptions: unexpected,
    readHost: unexpected,
    steps: () => steps ?? [look],
  };
  const lock: HeldLock = {
    report: () => ({
      kind: 'held',
      record: aRecord(),
      have: 3,
      need: 2,
      why: null,
      unlocked: new Map(),
      result: null,
    }),
    subscribe: () => () => {},
    announce: async (at) => announced.push(at) > 0,
    prove: async () => answers,
    fenceOf: () => ({ ok: true, wrap: (command) => command }),
    leave: async (how) => {
      left.push(how);
      return { kind: 'left' };
    },
  };
  const maintenance = runEffects(openRun('r1', procedure, clock.now()), {
    session,
    clock,
    reason: '',
    readHost: (_: HostAddress) => {
      const at = clock.now();
      return new Promise<HostReading>((resolve) => readings.push(() => resolve(facts({}, at))));
    },
    changing: {
      lock,
      read: () => expect.unreachable(),
      hosts: [],
      shellOf: unexpected,
      testTraffic: async ({ hosts = [] } = {}) => trafficTestOf(hosts),
      entries: [],
      resume: '',
      append: () => {},
      onFinished: () => [],
    },
    onEnded: () => {},
  });
  /** Lets time pass, with a new view of the cluster each second. */
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 1_000) {
      session.set(session.snapshot());
      await advance(1_000);
    }
  };
  const endReadings = async () => {
    for (const end of readings) end();
    await advance(100);
  };
  const confirm = () => {
    const { run } = maintenance.snapshot();
    const phase = run.phases[run.at];
    if (phase?.phase !== 'ready') throw new Error(`it is ${phase?.phase}`);
    maintenance.send({ kind: 'confirmed', confirmationId: phase.confirmationId });
  };
  const counts = () => ({ readings: readings.length, polls: session.asked.length });
  return {
    maintenance,
    session,
    advance,
    pass,
    endReadings,
    confirm,
    counts,
    announced,
    left,
    asked: session.asked,
    checks: () => checks,
  };
};

describe('readings of the hosts', () => {
  it('are renewed when they are old, but never twice at a time, and are checked together', async () => {
    const { pass, endReadings, counts, checks } = open();
    await endReadings();
    expect(counts()).toEqual({ readings: 3, polls: 1 });
    await pass(16_000);
    expect(counts().readings).toBe(6);
    const before = checks();
    await endReadings();
    expect(checks() - before).toBe(1);
    expect(counts()).toEqual({ readings: 6, polls: expect.any(Number) });
    expect(counts().polls).toBeLessThanOrEqual(5);
  });

  it('are repeated if a person asks for that while they run', async () => {
    const { maintenance, endReadings, counts } = open();
    maintenance.send({ kind: 'retry' });
    expect(counts()).toEqual({ readings: 3, polls: 2 });
    await endReadings();
    expect(counts().readings).toBe(6);
  });
});

describe("the answers to a step's poll", () => {
  /** A view in which each peer has answered a poll that began at this time. The step's own began at 100,000. */
  const polledAt = (...starts: number[]) =>
    modelOf(
      names.map((name, at) =>
        hostState(host(name), {
          ...told(traced('03-primed-5of5/b-with-ips', name), 100_010),
          took: 100_010 - (starts[at] ?? 0),
        }),
      ),
    );

  it.each([
    ['at once if all peers have answered', [100_000, 100_000, 100_005], 1],
    ['later if one answer is from an earlier poll', [100_000, 99_999, 100_005], 0],
  ])('are checked %s', async (_, starts, early) => {
    const { session, advance, endReadings, checks } = open();
    await endReadings();
    const before = checks();
    for (let view = 0; view < 3; view++) {
      session.set(polledAt(...starts));
      await advance(100);
    }
    expect(checks() - before).toBe(early);
    await advance(500);
    expect(checks() - before).toBe(early + 1);
  });
});

it('releases the lock if nothing was changed', async () => {
  const { maintenance, pass, announced, left } = open();
  await pass(1_000);
  expect(announced).toMatchObject([{ id: 'look', sent: 'nothing' }]);
  maintenance.send({ kind: 'pause' });
  await maintenance.ended;
  expect(left).toEqual(['release']);
});

it('tells the peers at each step whether nothing was done yet, only earlier steps, or this one', async () => {
  const work = step({
    id: 'work',
    title: 'Work',
    why: '',
    on: null,
    action: { kind: 'human', instruction: 'Work.', when: 'it is done' },
    undo: undoByHand(''),
  });
  const { pass, confirm, announced } = open({ steps: [work, stop] });
  await pass(1_000);
  confirm();
  await pass(5_000);
  expect(announced.map(({ id, sent }) => `${id} ${sent}`)).toEqual([
    'work nothing',
    'work this',
    'stop earlier',
  ]);
});

it.each([
  ['a majority of the peers', { hasMajority: false, silent: [host('h1')] }],
  [host('h1'), { hasMajority: true, silent: [host('h1')] }],
])('sends no command if the lock is not proven right before it on %s', async (where, answers) => {
  const { maintenance, pass, confirm, announced } = open({ steps: [stop], answers });
  await pass(1_000);
  confirm();
  await pass(1_000);
  expect(announced[1]).toMatchObject({ id: 'stop', sent: 'this', place: { index: 1, of: 1 } });
  const [phase] = maintenance.snapshot().run.phases;
  expect(phase).toMatchObject({ phase: 'failed', changed: 'no' });
  expect(phase && 'why' in phase && render(phase.why)).toBe(
    `It was not sent: the lock did not answer on ${where}.`,
  );
});

it('takes back that a command may have run, once it knows that it was not sent', async () => {
  const { pass, confirm, announced } = open({ steps: [stop], answers: { hasMajority: false, silent: [] } });
  await pass(1_000);
  confirm();
  await pass(3_000);
  expect(announced.map(({ sent }) => sent)).toEqual(['nothing', 'this', 'earlier']);
});

it('repeats a refused login only if a person asks for that', () => {
  const poll = { kind: 'silent', at: 0, why: createProblem('auth', 'No.') } as const;
  const { maintenance, asked } = open({
    hosts: [newHostState(peer('h1')), { ...newHostState(peer('h2')), poll }],
  });
  maintenance.send({ kind: 'retry' });
  expect(asked).toEqual([`look ${host('h1')}`, 'retry all']);
});

it('marks only the poll that a person asks for as a manual retry', () => {
  const { maintenance, asked } = open({ hosts: [newHostState(peer('h1'))] });
  maintenance.send({ kind: 'retry' });
  expect(asked).toEqual(['look all', 'retry all']);
});
