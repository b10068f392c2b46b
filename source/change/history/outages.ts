import { findMoves } from '../../cluster/members/moves.ts';
import type { HostConfig } from '../../host/inventory.ts';
import type { LoggedJointOutage, LoggedOutage } from '../../journal/outage.ts';
import { payDebtLine } from '../../remote/hooks.ts';
import { typedSystemctl, unitStart } from '../../remote/unit.ts';
import { expectedUnits } from '../applications/baseline.ts';
import type { CheckContext } from '../checks/check.ts';
import { restartsTogether, settledOutages, withLatestState } from '../engine/outages.ts';
import type { Run } from '../engine/run.ts';
import { allSteps } from '../engine/run-update.ts';
import { plannedHosts } from '../hooks/state.ts';
import { type HostOutage, restartedPeersSeeing } from '../outages/outages.ts';
import { restartCommand } from '../steps/restart-together.ts';
import { stepHosts } from '../steps/step.ts';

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

export const loggedJointOutagesOf = ({ jointOutages = [] }: Run): readonly LoggedJointOutage[] =>
  jointOutages.map(({ hosts, isWholeSite, atMost, since, until }) => ({
    hosts,
    isWholeSite,
    announced: atMost / 1000,
    seconds: until === undefined ? null : Math.ceil((until - since) / 1000),
  }));
