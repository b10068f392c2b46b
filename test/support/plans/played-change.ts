import { buildProcedure } from '../../../source/change/build-procedure.ts';
import type { CheckContext } from '../../../source/change/checks/check.ts';
import { confirmationIn } from '../../../source/change/describe/question.ts';
import { type CheckDecisions, openPlan, openRun, resumeRun } from '../../../source/change/engine/open-run.ts';
import { unresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import type { Run, RunEffect, RunEvent, StepPhase } from '../../../source/change/engine/run.ts';
import type { RunUpdate } from '../../../source/change/engine/run-update.ts';
import { transition } from '../../../source/change/engine/transition.ts';
import { buildLogEntry, loggedOutcome } from '../../../source/change/history/entries.ts';
import { handoverFromLock } from '../../../source/change/history/handover.ts';
import type { Procedure } from '../../../source/change/procedure.ts';
import { procedures, runningChange } from '../../../source/change/procedures/index.ts';
import { testScope } from '../../../source/change/steps/reads.ts';
import { shareQuestion, trafficOf } from '../../../source/change/steps/step.ts';
import type { HostAddress } from '../../../source/host/inventory.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { LockRecord } from '../../../source/lock/record.ts';
import type { Outcome } from '../../../source/remote/command.ts';
import type {
  ActiveChange,
  ChangeRequest,
  ChangeService,
  ChangeState,
  HumanEvent,
} from '../../../source/session/change/model.ts';
import { trafficTestOf } from '../cluster/containers.ts';
import { host, peer, worldOf } from '../cluster/world.ts';
import {
  addFixture,
  type Fixture,
  five,
  playAdd,
  playRemove,
  removeFixture,
  six,
} from './recorded-changes.ts';
import { exampleParams } from './steps.ts';

type Sent = Extract<RunEffect, { kind: 'run' }>;

const withBatch = (effect: Sent): readonly Sent[] => [
  effect,
  ...(effect.batch ?? []).map((one) => ({ ...effect, ...one })),
];

const done: Outcome = { kind: 'exited', code: 0, stdout: '', stderr: '', took: 700 };

const record: LockRecord = {
  id: 'fae146b0c2',
  epoch: 1,
  session: 's-4711aa',
  cluster: 'prod',
  who: 'ops1@bastion',
  user: 'ops1',
  version: '0.3.0',
  procedure: 'add-peer',
  target: host('h6'),
  step: { index: 4, of: 15, place: { index: 3, of: 5 }, id: `list:${host('h1')}`, sent: 'this' },
  reason: 'CHG-77',
  startedAt: '2026-11-23 03:02:07',
  beat: 812,
  peers: five.map(host),
  survivors: null,
};

export const lockRecord = record;

/** What the hosts of a change are like at this moment, and the view that a console makes of them. */
const lookAt = (fixture: Fixture, now: number, console: Parameters<typeof worldOf>[0]): CheckContext => {
  const readings = [...fixture.readings.values()].map((one) => ({ ...one, at: now }));
  return worldOf({ ...console, now, looks: fixture.reports, outside: fixture.outside, readings });
};

/** A change or its plan by the program's own rules, on recorded hosts and a clock that only a test moves. */
export type PlayedChange = ActiveChange & {
  readonly fixture: Fixture;
  /** Commands that were sent: `STEP`. */
  readonly ran: string[];
  readonly sent: HumanEvent[];
  /** Seconds go by; everything is looked at in each. */
  pass(seconds?: number): void;
  /** The command that runs ends so, with what it does to the hosts where it ended well. `exceptions` are by step, for a batch. */
  ends(outcome?: Outcome, exceptions?: Readonly<Record<string, Outcome>>): void;
  /** Lets time pass and commands end until a person is asked, or it is over. */
  toQuestion(): void;
  /** Lets time pass and commands end until the step at hand is in this phase; confirms whatever comes before. */
  until(step: string, phase: StepPhase['phase']): PlayedChange;
};

const playsOf = (kind: string): ((fixture: Fixture) => (effect: Sent) => void) => {
  if (kind === 'add-peer') return playAdd;
  return kind === 'remove-peer' ? playRemove : () => () => {};
};

const fixtureOf = (kind: string): Fixture => (kind === 'remove-peer' ? removeFixture() : addFixture());

export const procedureFor = (kind: ChangeRequest['kind'], target: HostAddress | null): Procedure =>
  buildProcedure(
    procedures[kind],
    (kind === 'remove-peer' ? six : five).map(peer),
    target === null ? null : peer(`h${target.slice(-1)}`),
    'fae146',
    kind.startsWith('restart') ? exampleParams(kind) : {},
  );

export function playChange(
  procedure: Procedure,
  {
    fixture = fixtureOf(procedure.kind),
    plan = false,
    reason = 'CHG-77',
    decided,
    resumes,
  }: {
    /** The lock that `ops2` takes over, and the log that their machine has. */
    readonly resumes?: { readonly lock: LockRecord; readonly log: readonly JournalEntry[] };
    readonly fixture?: Fixture;
    readonly plan?: boolean;
    readonly reason?: string;
    readonly decided?: CheckDecisions;
  } = {},
): PlayedChange {
  let now = resumes ? 700_000 : 100_000;
  let running: Sent | null = null;
  let model: ChangeState | null = null;
  let seen: CheckContext | undefined;
  const underWay = plan ? undefined : runningChange(procedure.kind, procedure.target);
  let over = () => {};
  const ran: string[] = [];
  const sent: HumanEvent[] = [];
  const listeners = new Set<() => void>();
  const ended = new Promise<void>((resolve) => {
    over = resolve;
  });
  let run: Run;
  const stamp = () => ({ at: new Date(Date.UTC(2026, 10, 23, 3) + now).toISOString(), run: 'fae146' });
  const session = resumes
    ? ({ how: 'resumed', who: 'ops2', epoch: 2, handover: handoverFromLock(resumes.lock) } as const)
    : ({ how: 'new', who: 'ops1', epoch: 1 } as const);
  const { cluster, version, id: lock } = record;
  const about = { cluster, version, lock, reason, procedure: procedure.kind, target: procedure.target };
  let log: readonly JournalEntry[] = plan
    ? []
    : [
        ...(resumes?.log ?? []),
        { kind: 'opened', ...stamp(), ...session, ...about, host: 'bastion', members: [] },
      ];
  const take = ([next, effects]: RunUpdate): void => {
    run = next;
    model = null;
    for (const effect of effects) {
      if (!plan && effect.kind !== 'inspect' && effect.kind !== 'evaluate' && effect.kind !== 'interrupt') {
        const moment = { log, at: stamp().at, resume: 'weave-console resume --cluster prod' };
        const logged = effect.kind === 'run' ? withBatch(effect) : [effect];
        log = [
          ...log,
          ...logged.map((one) => buildLogEntry(one, run, { ...moment, confirmed: confirmationIn(one) })),
        ];
      }
      if (effect.kind !== 'run') continue;
      running = effect;
      ran.push(...withBatch(effect).map(({ step }) => step));
    }
    if (run.ended !== null) over();
    for (const listener of listeners) listener();
  };
  const tell = (event: RunEvent): void => take(transition(run, event, now));
  const opened = plan ? openPlan(procedure, now) : openRun('fae146', procedure, now, decided);
  take(resumes ? resumeRun({ ...resumes.lock, id: 'fae146' }, procedure, now) : opened);
  const change: PlayedChange = {
    fixture,
    ran,
    sent,
    ended,
    snapshot: () => {
      const steps = procedure.steps(run.saved);
      model ??= {
        run,
        steps,
        log,
        output: [],
        reason,
        now,
      };
      return model;
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    send: (event) => {
      sent.push(event);
      tell(event);
    },
    pass: (seconds = 1) => {
      for (let second = 0; second < seconds; second += 1) {
        now += 1_000;
        const step = procedure.steps(run.saved)[run.at];
        const traffic = step && trafficOf(step);
        const test = traffic && (fixture.traffic ?? trafficTestOf(traffic.hosts));
        // Whoever resumes finds PEERS half changed.
        seen = lookAt(fixture, now, { change: underWay, earlier: seen, anyMembers: resumes !== undefined });
        tell({
          kind: 'context',
          context: {
            ...seen,
            ...(test && { traffic: { step: step.id, at: now, scope: testScope(traffic, seen), test } }),
          },
        });
      }
    },
    ends: (outcome = done, exceptions = {}) => {
      const effect = running;
      if (effect === null) throw new Error('no command runs');
      running = null;
      const { attempt } = effect;
      const outcomes = withBatch(effect).map((one) => {
        const own = exceptions[one.step] ?? outcome;
        if (own === done) playsOf(procedure.kind)(fixture)(one);
        log = [...log, { kind: 'outcome', ...stamp(), step: one.step, attempt, ...loggedOutcome(own) }];
        return { step: one.step, outcome: own };
      });
      tell({
        kind: 'outcome',
        attempt,
        outcome: exceptions[effect.step] ?? outcome,
        batch: outcomes.slice(1),
      });
    },
    toQuestion: () => {
      for (let turn = 0; turn < 500 && run.ended === null; turn += 1) {
        change.pass();
        const at = run.phases[run.at];
        const step = procedure.steps(run.saved)[run.at];
        if (at?.phase === 'running') change.ends();
        else if (at?.phase === 'ready' || at?.phase === 'failed' || at?.phase === 'uncertain') return;
        else if (at?.phase === 'blocked' && step && unresolvedChecks(run, step, at.checks).length > 0) return;
      }
    },
    until: (id, phase) => {
      for (let turn = 0; turn < 500; turn += 1) {
        const step = procedure.steps(run.saved)[run.at];
        const at = run.phases[run.at];
        const wanted = procedure.steps(run.saved).find((one) => one.id === id);
        if ((step?.id ?? 'end') === id && (at?.phase ?? 'done') === phase) return change;
        if (at?.phase === 'ready' && step !== undefined)
          tell({
            kind: 'confirmed',
            confirmationId: at.confirmationId,
            ...(step.confirmWord !== undefined && { typed: step.confirmWord }),
            // A step that is confirmed with its group never gets a question of its own.
            group: phase !== 'ready' || !wanted || !shareQuestion(step, wanted),
          });
        else if (at?.phase === 'running') change.ends();
        else if (at?.phase === 'blocked' && step !== undefined)
          for (const { check, level } of unresolvedChecks(run, step, at.checks))
            if (level === 'warn') tell({ kind: 'acknowledged', check });
        change.pass();
      }
      throw new Error(`${id} was never ${phase}: ${JSON.stringify(run.phases[run.at])}`);
    },
  };
  return change;
}

export type PlayedMaintenance = ChangeService & {
  readonly asked: string[];
  /** The plan or change that was opened last. */
  readonly change: () => PlayedChange;
};

const noDecisions = { acknowledged: new Map(), accepted: [], overridden: new Map() };

/** Plans and begins changes on recorded hosts; `over` replaces what a test wants to go another way. */
export function playMaintenance(
  over: Partial<ChangeService> = {},
  fixture?: (kind: string) => Fixture,
): PlayedMaintenance {
  const asked: string[] = [];
  let last: PlayedChange | null = null;
  const open = (request: ChangeRequest, more: { plan?: boolean; decided?: CheckDecisions }) => {
    last = playChange(procedureFor(request.kind, request.target), {
      reason: request.reason,
      ...(fixture && { fixture: fixture(request.kind) }),
      ...more,
    });
    return { ok: true, maintenance: last } as const;
  };
  const noted = <A extends readonly unknown[], R>(what: string, does: (...args: A) => R) => {
    return (...args: A): R => {
      const [first] = args as unknown as readonly [{ kind?: string; target?: string | null }?];
      asked.push([what, first?.kind, first?.target].filter(Boolean).join(' '));
      return does(...args);
    };
  };
  const refused = { ok: false, why: 'The test did not expect this.', lock: null, shortage: null } as const;
  return {
    asked,
    change: () => {
      if (last === null) throw new Error('no change was opened');
      return last;
    },
    prepare: over.prepare ?? (async () => {}),
    resolveParams: async (kind) => exampleParams(kind).params,
    forget: () => {},
    plan: noted('plan', over.plan ?? ((request) => open(request, { plan: true }))),
    lock: over.lock ?? (async () => ({ kind: 'free' })),
    begin: noted(
      'begin',
      over.begin ??
        (async (request, _, decided) => {
          // The rest of the plan's run is not taken along.
          const { acknowledged, accepted, overridden } = decided ?? noDecisions;
          return open(request, { decided: { acknowledged, accepted, overridden } });
        }),
    ),
    resume: noted('resume', over.resume ?? (async () => refused)),
    breakLock: noted('unlock', over.breakLock ?? (async () => refused)),
  };
}
