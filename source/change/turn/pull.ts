import { msg } from '../../base/text/message.ts';
import { isContainerRunning } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { imagesOfSetup } from '../../host/startup/pull-obstacles.ts';
import { EXIT_HOST_UNCHANGED, pullImages } from '../../remote/upgrade.ts';
import { type CheckContext, readsOn } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { hostsReachable } from '../checks/hosts.ts';
import { startFetches } from '../checks/service/images.ts';
import { lockHeldOn } from '../checks/service/service.ts';
import { defineState, listField } from '../saved-state.ts';
import { commandAction } from '../steps/action.ts';
import { alsoSaving, perPeerFields, step } from '../steps/builders.ts';
import type { Safeguard } from '../steps/safeguard.ts';
import { requireHost, type Step } from '../steps/step.ts';
import {
  type ChangeScope,
  isMaintenance,
  isRestart,
  type Turn,
  takesPeerOut,
  turnHosts,
} from '../steps/turn.ts';
import { nothingToUndo } from '../steps/undo.ts';

// A start that runs `weave setup` fails without the registry. So the same pull is tried while weave still runs.

const pullState = defineState({ hosts: listField('pulling') });

const risksPull = (turn: Turn): boolean => isRestart(turn) && takesPeerOut(turn);

/** Makes the pre-check save the running peers whose start will pull. */
export const withPullPlan = (preCheck: Step, { turns }: ChangeScope): Step =>
  alsoSaving(preCheck, (context) => {
    const hosts = turns.filter(risksPull).flatMap((turn) =>
      turnHosts(turn).filter((id) => {
        const { facts } = lookUpHost(context, id);
        const occasions = isMaintenance(turn) ? undefined : (['start'] as const);
        return facts && isContainerRunning(facts) && imagesOfSetup(facts, occasions).length > 0;
      }),
    );
    return hosts.length > 0 ? pullState.write({ hosts }) : {};
  });

const pullingHosts = (turn: Turn, { saved }: ChangeScope): readonly HostAddress[] =>
  risksPull(turn) ? turnHosts(turn).filter((id) => pullState.read(saved).hosts?.includes(id)) : [];

/** Checks at the stop that no unit has got a pull or download since the pre-check. */
export const noUntriedFetch = (turn: Turn, change: ChangeScope): Safeguard | undefined =>
  risksPull(turn)
    ? { preconditions: [startFetches(pullingHosts(turn, change).length > 0)(turnHosts(turn))] }
    : undefined;

/** Returns the steps that try the pulls of a turn. That of a single peer is confirmed with the step after it. */
export function pullTrialSteps(turn: Turn, change: ChangeScope): readonly Step[] {
  const next = turn.edits?.[0] ?? turn.stop;
  const trialOn = (id: HostAddress): Step => {
    const pull = (context: CheckContext) => {
      const { facts } = lookUpHost(context, id);
      return (
        facts && pullImages(requireHost(change.hosts, id), turn.images?.(context) ?? imagesOfSetup(facts))
      );
    };
    return step({
      ...perPeerFields('try-pull', id, (who) => msg`Try the pull on ${who}`, 'try pull'),
      ...(next?.on === id && { group: next.group, optional: next.optional }),
      why: 'The unit runs weave setup, so weave starts again only if the registry answers. Weave keeps running.',
      abandon: next?.abandon?.safe && { ...next.abandon, safe: 'always' },
      reads: readsOn([id], turn.images ? 'upgrade' : 'starts'),
      preconditions: [hostsReachable([id]), lockHeldOn(id)],
      action: commandAction(pull, { unchanged: [EXIT_HOST_UNCHANGED] }),
      undo: nothingToUndo(),
    });
  };
  return pullingHosts(turn, change).map(trialOn);
}
