import { isDeepStrictEqual } from 'node:util';
import { isBlocking } from '../../change/checks/result.ts';
import { hasWork } from '../../change/describe/plan-panel.ts';
import { withPlannedState } from '../../change/engine/open-run.ts';
import { currentUnresolvedChecks } from '../../change/engine/preconditions.ts';
import type { Run } from '../../change/engine/run.ts';
import { findProcedure, procedures } from '../../change/procedures/index.ts';
import { isRollingBack } from '../../change/saved-state.ts';
import { type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { needsSync } from '../../cluster/describe/sync-sources.ts';
import { parseDestination } from '../../host/address.ts';
import { currentReading } from '../../host/host-state.ts';
import { isLocked, type LockView } from '../../session/change/lock-view.ts';
import type { ChangeRequest, ChangeService, StartResult } from '../../session/change/model.ts';
import type { Opening } from '../../ui/ui-state.ts';
import { exitCode } from '../exit-code.ts';
import { buildExitSummary, type ExitSummary } from './exit-summary.ts';

// A script goes on after `weave-console remove h2` only if that change was done, or had nothing to do. The console stays
// open for other changes, so this file follows the one that the command line has named.

type Asked = Pick<ChangeRequest, 'target' | 'newHosts' | 'args'> & { readonly kind: string };

/** One call of the change service. A resume doesn't know the arguments of its change. */
type Attempt = {
  readonly how: 'plan' | 'begin' | 'resume';
  readonly asked: Asked;
  readonly result: StartResult;
};

const hostsOf = (request: Asked) =>
  changedHosts(request)
    .map((word) => parseDestination(word).host)
    .sort();

/** Whether an attempt does what `named` says. It may add what that leaves open, such as the source of a sync. */
function fulfils({ asked, result }: Attempt, named: ChangeRequest): boolean {
  const { command } = procedures[named.kind];
  const spec = findProcedure(asked.kind);
  const isChosenForIt = spec?.command === command && spec.isChosen !== undefined;
  if (asked.kind !== named.kind && !isChosenForIt) return false;
  if (named.target !== null && !isDeepStrictEqual(hostsOf(asked), hostsOf(named))) return false;
  // Where the plan offers a choice, a person may modify the arguments. A refusal is never taken for success.
  if (!result.ok || result.maintenance.snapshot().run.procedure.choice) return true;
  const { args = {} } = named;
  return Object.entries(args).every(([key, value]) => !value || isDeepStrictEqual(value, asked.args?.[key]));
}

/** The reasons for which a named change did not start. */
const notStarted = {
  locked: { code: exitCode.locked, why: 'the cluster is locked, or too few peers could be locked' },
  blocked: { code: exitCode.degraded, why: 'a check blocks it' },
  stale: { code: exitCode.degraded, why: 'it differs from the reviewed plan' },
  refused: { code: exitCode.usage, why: "it isn't possible as it was asked for" },
  closed: { code: exitCode.unfinished, why: 'the lock of another change closed its plan' },
  cancelled: { code: exitCode.unfinished, why: 'you cancelled it' },
};

/** A key of `notStarted`, or null if there was nothing to do. */
type Reason = keyof typeof notStarted | null;

function judgePlan(run: Run): Reason {
  if (currentUnresolvedChecks(run).some(isBlocking)) return 'blocked';
  const wasChecked = ['ready', 'blocked'].includes(run.phases[run.at]?.phase ?? '');
  return wasChecked && !hasWork(withPlannedState(run)) ? null : 'cancelled';
}

function judgeAttempt({ result }: Attempt): Reason {
  if (result.ok) return judgePlan(result.maintenance.snapshot().run);
  if (result.differences) return 'stale';
  return result.lock || result.shortage ? 'locked' : 'refused';
}

/** Wraps a change service to follow the change that `opening` names. `summarize` adds its fate to the console's summary. */
export const followNamedChange = (service: ChangeService, opening: Opening) => {
  const attempts: Attempt[] = [];
  let named = opening.request ?? opening.chooses;
  let isRefused = false;
  let lock: LockView | null = null;
  let wasLocked = false;
  const isLockedNow = () => lock !== null && isLocked(lock);
  const closedByLock = new Set<StartResult>();
  const note = (how: Attempt['how'], asked: Asked, result: StartResult): StartResult => {
    attempts.push({ how, asked, result });
    // The screens close a plan as soon as they see a lock, so no person has cancelled one that ends under it.
    if (how === 'plan' && result.ok)
      void result.maintenance.ended.then(() => isLockedNow() && closedByLock.add(result));
    return result;
  };

  const whyNotStarted = (last: Attempt | undefined, view: ClusterView): Reason => {
    if (isLockedNow()) return 'locked';
    if (last) return closedByLock.has(last.result) ? 'closed' : judgeAttempt(last);
    if (isRefused) return 'refused';
    const isNothingToResume = opening.resumes && lock?.kind === 'free' && !wasLocked;
    const isNothingToSync =
      opening.chooses &&
      view.peers.every(({ host }) => currentReading(host)?.kind === 'facts') &&
      !needsSync(view);
    return isNothingToResume || isNothingToSync ? null : 'cancelled';
  };

  const runId = ({ result }: Attempt) => result.ok && result.maintenance.snapshot().run.id;

  const summarizeNamed = (view: ClusterView): ExitSummary => {
    const own = attempts.filter((attempt) => (named ? fulfils(attempt, named) : attempt.how === 'resume'));
    const ids = own.filter(({ how }) => how !== 'plan').map(runId);
    // A change keeps its id when it is resumed.
    const started = attempts.findLast((attempt) => attempt.result.ok && ids.includes(runId(attempt)))?.result;
    if (started?.ok) {
      const model = started.maintenance.snapshot();
      const { code } = buildExitSummary({ model, isLocking: false }, null);
      return { lines: [], code: code || (isRollingBack(model.run) ? exitCode.unfinished : exitCode.done) };
    }
    const reason = whyNotStarted(own.at(-1), view);
    if (reason === null) return { lines: [], code: exitCode.done };
    const { why, code } = notStarted[reason];
    return { lines: [`${named ? procedures[named.kind].command : 'resume'} was not started: ${why}.`], code };
  };

  return {
    service: {
      ...service,
      plan: (request) => note('plan', request, service.plan(request)),
      begin: async (request, ...more) => note('begin', request, await service.begin(request, ...more)),
      resume: async (record, consent) => {
        const { procedure: kind, target, newHosts } = record;
        return note('resume', { kind, target, newHosts }, await service.resume(record, consent));
      },
      lock: async () => {
        lock = await service.lock();
        wasLocked ||= isLocked(lock);
        return lock;
      },
    } satisfies ChangeService,
    /** Is told the named request with the addresses of its hosts, and whether its plan was refused. */
    onOpeningTried: (request: ChangeRequest, wasRefused: boolean): void => {
      named = request;
      isRefused = wasRefused;
    },
    summarize: (summary: ExitSummary, view: ClusterView): ExitSummary => {
      const { lines, code } = summarizeNamed(view);
      // What another change has left behind is more urgent.
      return { lines: [...lines, ...summary.lines], code: summary.code || code };
    },
  };
};
