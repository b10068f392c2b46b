import { listHosts } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type CheckContext, passesIf } from '../checks/check.ts';
import { withoutLeftOutHosts } from '../checks/host-lookup.ts';
import { savedOutages } from '../outages/outages.ts';
import { alsoChecking } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import type { Step } from '../steps/step.ts';
import { type ChangeScope, hostsAwaitingRepair, type Turn, turnHosts } from '../steps/turn.ts';
import { hostsAreReady } from './checks.ts';
import { activeHosts, mayRunWeave, occasionOf } from './state.ts';

const hostsWithReady = ({ saved }: ChangeScope): readonly HostAddress[] =>
  withoutLeftOutHosts({ saved }, activeHosts(saved, 'ready'));

/** Whether weave is down already on the hosts of a turn. Waiting for `ready` would only keep it so. */
function isUnderWay(context: CheckContext, turn: Turn): boolean {
  const isDown = (id: HostAddress) => !mayRunWeave(context, id);
  const isHalfRestarted = savedOutages(context.saved).some(
    ({ open }) => open?.isMissed && open.step === turn.stop?.id,
  );
  const isRetryOfStart = context.isRetry === true && turnHosts(turn).some(isDown);
  return isHalfRestarted || isRetryOfStart || turnHosts(turn).every(isDown);
}

/** Holds the stop of a turn, or a step that leads up to it, until the hook `ready` passes. One question `announces` that. */
export function readyGuard(turn: Turn, change: ChangeScope, announces: boolean): Safeguard | undefined {
  const ids = hostsWithReady(change);
  if (ids.length === 0) return undefined;
  const check = passesIf(
    (context) => isUnderWay(context, turn),
    hostsAreReady(ids, occasionOf(turn, change)),
    'The hook ready holds up no host that is out of service already',
  );
  const proviso = announces ? msg`The hook ready must pass first on ${listHosts(ids)}.` : undefined;
  return { preconditions: [check], proviso, rechecksAfterWait: true };
}

/** Makes the step that proves a turn wait for the hook `ready`. */
export function withReadyHookAfter(step: Step, turn: Turn, change: ChangeScope): Step {
  const spared = hostsAwaitingRepair(turn, change);
  const ids = hostsWithReady(change).filter((id) => !spared.includes(id));
  return ids.length === 0 ? step : alsoChecking(step, [hostsAreReady(ids, occasionOf(turn, change))]);
}
