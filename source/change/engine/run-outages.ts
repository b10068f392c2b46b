import type { Millis } from '../../base/time.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import type { HostConfig } from '../../host/inventory.ts';
import type { LoggedOutage } from '../../journal/outage.ts';
import { payDebtLine } from '../../remote/hooks.ts';
import { typedSystemctl, unitStart } from '../../remote/unit.ts';
import { expectedUnits } from '../applications/baseline.ts';
import type { CheckContext } from '../checks/check.ts';
import { plannedHosts } from '../hooks/state.ts';
import {
  beginOutage,
  type HostOutage,
  restartedPeersSeeing,
  runsOldWeave,
  savedOutages,
  settleOutage,
  withOutages,
} from '../outages/outages.ts';
import type { SavedState } from '../saved-state.ts';
import { restOfJob } from '../steps/job.ts';
import { restartCommand } from '../steps/restart-together.ts';
import { receivingHosts, type Step, stepHosts, stopsWeave } from '../steps/step.ts';
import { outagesOf } from './expected-outages.ts';
import { restartsTogether } from './missed-restart.ts';
import type { Run } from './run.ts';
import { allSteps } from './run-update.ts';

// Keeps the outages in the saved state of a run up to date.

/** Returns the context with the run's latest saved state. Its own copy of that lags until the next poll. */
const withLatestState = ({ saved }: Run, context: CheckContext): CheckContext =>
  context.saved === saved ? context : { ...context, saved };

const settledOutages = (run: Run, context: CheckContext | null): readonly HostOutage[] =>
  savedOutages(run.saved).map((outage) => (context ? settleOutage(context, outage, run.id) : outage));

/** Returns the outages without those of a stop that has turned out to have run nowhere. */
function realOutages(run: Run, given: CheckContext): readonly HostOutage[] {
  const context = withLatestState(run, given);
  return settledOutages(run, context).filter(
    ({ host, open }) => !open || open.isMissed || !runsOldWeave(context, host),
  );
}

/** Returns an outage as it is once its host gets the command again: nobody knows yet whether it misses that, too. */
const withNewAttempt = (outage: HostOutage, { id }: Step): HostOutage =>
  outage.open?.isMissed ? { ...outage, open: { step: id, oldStart: outage.open.oldStart } } : outage;

/** Returns the saved state just before this step is sent. An outage that is still open goes on. */
export function withOutagesOfStep(run: Run, step: Step, now: Millis): SavedState {
  const { context, saved } = run;
  if (context === null || !stopsWeave(step) || step.staysStopped) return saved;
  const receivers = receivingHosts(step, context);
  const earlier = realOutages(run, context).map((outage) =>
    receivers.includes(outage.host) ? withNewAttempt(outage, step) : outage,
  );
  const begun = outagesOf(run, [step, ...restOfJob(allSteps(run), step)]).flatMap(({ hosts, lasts }) =>
    hosts
      .filter((id) => !earlier.some(({ host, open }) => open && host === id))
      .flatMap((host) => beginOutage(context, { host, announced: lasts }, step.id, now)),
  );
  return withOutages(saved, [...earlier, ...begun]);
}

/** Returns the saved state after the command of this step has certainly not run. */
export const withoutOutagesOfStep = ({ saved, sent }: Run, { id }: Step): SavedState =>
  withOutages(
    saved,
    savedOutages(saved).filter(({ open }) => open?.step !== id || sent.has(id)),
  );

/** Returns the saved state at the end of a step. */
export const withSettledOutages = (run: Run, context: CheckContext): SavedState =>
  withOutages(run.saved, realOutages(run, context));

/** Returns what the log says of an outage whose end was not seen: how it came about, and what ends it. */
function openOutageFields(
  run: Run,
  context: CheckContext | null,
  host: HostConfig,
  open: NonNullable<HostOutage['open']>,
): Partial<LoggedOutage> {
  const step = allSteps(run).find(({ id }) => id === open.step);
  const units = expectedUnits(run.saved, host.address);
  // The old weave may still run there, and `systemctl start` would then do nothing.
  const isTogether = open.isMissed || (step !== undefined && restartsTogether(step));
  const isCutOff = open.isMissed && (!context || restartedPeersSeeing(context, host.address).length === 0);
  // A change that is given up names its debts among its next steps.
  const owes = !run.isGivenUp && plannedHosts(run.saved, 'after-start').includes(host.address);
  const occasion = { kind: run.procedure.kind, id: run.id, turn: step ? stepHosts(step) : [host.address] };
  return {
    startCommand: (isTogether ? restartCommand(host, context) : unitStart(host)).says,
    ...(units.length > 0 && { unitsCommand: typedSystemctl('start', ...units) }),
    ...(owes && { hookCommand: payDebtLine(host, occasion) }),
    isJob: step?.job !== undefined,
    ...(isTogether && { isTogether }),
    ...(isCutOff && { isCutOff }),
  };
}

/** Returns the outages of a run as they are known now. */
export function currentOutages(run: Run): readonly LoggedOutage[] {
  const context = run.context && withLatestState(run, run.context);
  return settledOutages(run, context).flatMap(({ open, since, ...outage }) => {
    const host = run.procedure.hosts.find(({ address }) => address === outage.host);
    if (host === undefined) return [];
    // Its links from another address show that weave is back, although nobody can read since when.
    const hasMoved = context !== null && findMoves(context.view).some((move) => move.host === host.address);
    return {
      ...outage,
      since: since === null ? null : new Date(since * 1000).toISOString(),
      ...(open && !hasMoved && openOutageFields(run, context, host, open)),
    };
  });
}
