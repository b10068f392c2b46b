import { listUpTo } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { type ContainerAction, reviveContainers } from '../../remote/revive.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../checks/check.ts';
import { checkHostFacts } from '../checks/host-lookup.ts';
import { inconclusive } from '../checks/result.ts';
import { lockHeldOn } from '../checks/service/service.ts';
import { defineState, flagField } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { step, waitUpTo } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { requireHost, type Step } from '../steps/step.ts';
import { type ChangeScope, isMaintenance, type Turn } from '../steps/turn.ts';
import { nothingToUndo } from '../steps/undo.ts';
import { containerActions } from './advice.ts';
import { isContainer, isInTurn, savedBaseline } from './baseline.ts';
import { type Comparison, compareOn } from './compare.ts';
import { isAbsence } from './health.ts';
import { isListOnHost } from './host-lists.ts';
import { isRunning, workloadOn } from './workload.ts';

// The step that starts or attaches the containers which a reboot, or a restart of Docker, has left behind.

/** Set at the start of weave. No plan has the step, since it depends on the work that a person will do. */
const state = defineState({ hasStep: flagField('revive') });

const MAX_NAMED = 5;

function actionsFor(
  context: CheckContext,
  { host, application, current, verdict }: Comparison,
): readonly ContainerAction[] {
  if (
    !isContainer(application) ||
    application.unit !== null ||
    current?.id !== application.id ||
    !isAbsence(verdict)
  )
    return [];
  const { attachment } = application;
  // Weave's proxy may yet attach a container that has just started. Nothing repeats a `weave attach`.
  const staysDetached =
    attachment?.method === 'attach' || verdict.state === 'lost' || verdict.state === 'failed';
  const isLeft = isRunning(current)
    ? !current.link && staysDetached
    : ['exited', 'created'].includes(current.status);
  return isLeft ? containerActions(context, host, current, attachment, false) : [];
}

/** Old addresses are claimed before weave gives out new ones. Any other container may need the network of these. */
const ORDER = ['attach', 'plugin', 'proxy'];

function turnOf({ application }: Comparison): number {
  const turn = isContainer(application) ? ORDER.indexOf(application.attachment?.method ?? '') : -1;
  return turn < 0 ? ORDER.length : turn;
}

/** Returns what brings back the containers of a host that ran before its stop, and that nothing else will start. */
export const revivalOf = (context: CheckContext, id: HostAddress): readonly ContainerAction[] =>
  compareOn(context, id)
    .toSorted((a, b) => turnOf(a) - turnOf(b))
    .flatMap((one) => actionsFor(context, one));

const noneIsLeftBehind = (id: HostAddress): Check =>
  checkOn(
    readsOn([id], 'applications'),
    'none-left-behind',
    msg`No container on ${hostRef(id)} is left to start or attach`,
    (context) =>
      checkHostFacts(context, id, () => {
        if (!workloadOn(context, id).containers)
          return inconclusive(msg`Which containers run on ${hostRef(id)} is not known.`);
        const names = [...new Set(revivalOf(context, id).map(({ name }) => name))];
        if (names.length === 0) return null;
        return msg`${listUpTo(names, MAX_NAMED)} on ${hostRef(id)} ${names.length === 1 ? 'is' : 'are'} not back yet.`;
      }),
  );

export function reviveStep(host: HostConfig): Step {
  const id = host.address;
  const command = (context: CheckContext) => {
    const actions = revivalOf(context, id);
    return actions.length > 0 ? reviveContainers(host, actions) : null;
  };
  return step({
    id: `containers:${id}`,
    title: msg`Bring back containers on ${hostRef(id)}`,
    label: 'bring them back',
    why: "They ran before your work, and don't come back by themselves.",
    on: id,
    optional: 'they stay as they are',
    preconditions: [lockHeldOn(id)],
    // A second `weave attach` after one by hand would give the container two addresses.
    rechecksAfterWait: true,
    action: commandAction(command, { isRare: true }),
    postconditions: [noneIsLeftBehind(id)],
    wait: waitUpTo(30_000),
    undo: nothingToUndo('they ran before'),
  });
}

/** Plans that step at the start of a maintenance, if the host had containers. */
export function planContainersStep(turn: Turn, { saved }: ChangeScope): Safeguard | undefined {
  const id = turn.start?.on;
  if (!id || !isMaintenance(turn) || !isInTurn(saved, id)) return undefined;
  // A resumed change may have yet to read the host's list.
  if (!isListOnHost(saved, id) && !savedBaseline(saved, id)?.applications.some(isContainer)) return undefined;
  return { reads: readsOn([id], 'applications'), saveState: () => state.write({ hasStep: true }, id) };
}

export function containersStep(turn: Turn, { saved, hosts }: ChangeScope): Step | undefined {
  const id = turn.start?.on;
  return id && isMaintenance(turn) && state.read(saved, id).hasStep
    ? reviveStep(requireHost(hosts, id))
    : undefined;
}
