import { msg } from '../../base/text/message.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { unitTakeOver } from '../../remote/take-over.ts';
import { unitName } from '../../remote/unit.ts';
import { type CheckContext, passesIf } from '../checks/check.ts';
import { lookUpHost, mustStayOut } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { type PlannedFacts, pendingTakeOver, unitManagesWeave } from '../checks/membership/adoption.ts';
import { unitLoaded } from '../checks/service/service.ts';
import { commandAction } from './action.ts';
import { perPeerFields, step, waitUpTo } from './builders.ts';
import type { Step } from './step.ts';
import { nothingToUndo, undoByCommands } from './undo.ts';

// On a host that is being adopted, Docker may still be what starts weave's container at boot. Once the host has its
// systemd unit and environment file, the step in this file puts the unit in charge, without restarting weave.

/**
 * Returns the step that makes systemd, instead of Docker, responsible for starting the running weave.
 * @param plannedFacts Predicts the state of the host once its new unit and environment file are written.
 */
export const takeOverStep = (
  host: HostConfig,
  plannedFacts: PlannedFacts,
  { preconditions = [], ...overrides }: Partial<Step>,
): Step => {
  const id = host.address;
  const takeOverNeeds = (context: CheckContext) => {
    const after = plannedFacts(context);
    return after ? pendingTakeOver(context, id, after) : null;
  };
  return step({
    ...perPeerFields('take-over', id, (who) => msg`Hand weave over to the unit on ${who}`, 'hand weave over'),
    why: 'Weave keeps running. From now on systemd starts it at boot, not Docker.',
    preconditions: [...canRunAsRoot(id), unitLoaded(id), ...preconditions],
    action: commandAction((context) => {
      const need = takeOverNeeds(context);
      return need && unitTakeOver(host, need);
    }),
    postconditions: [passesIf((context) => mustStayOut(context, id), unitManagesWeave(id, plannedFacts))],
    wait: waitUpTo(20_000, { stableFor: 2_000 }),
    undo: (context) => {
      const { unit, container } = lookUpHost(context, id);
      const commands: string[] = [];
      if (takeOverNeeds(context)?.endsDockerRestarts)
        commands.push(`docker update --restart=${container?.restartPolicy} weave`);
      if (unit?.enabled !== 'enabled') commands.push(`systemctl disable ${unitName(host.unit)}`);
      return commands.length === 0 ? nothingToUndo() : undoByCommands(id, ...commands);
    },
    ...overrides,
  });
};
