import type { NextChange } from '../../change/history/next-change.ts';
import { describeChangeKind, procedures } from '../../change/procedures/index.ts';
import { removeDeadPeer } from '../../change/procedures/remove-dead.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { hostDisplayName } from '../../cluster/describe/peer-status.ts';
import { stageOf } from '../../cluster/members/stages.ts';
import { type Finding, findingsInWorkOrder } from '../../findings/index.ts';
import { argumentsPrompt, askArguments } from './ask-arguments.ts';
import { DISABLED, type KeyBinding, type Ui } from './key-binding.ts';
import { openChangePlan } from './open-plan.ts';
import { whyChangeCannotStart } from './refusals.ts';

// The key that resumes a change with a lock also finishes one that has left none.

export const FINISH_KEY = 'u';

/** Returns the finding that the key acts on. */
export const findChangeToFinish = (view: ClusterView): Finding | undefined =>
  findingsInWorkOrder(view).find(({ finish }) => finish);

/** Says what the key does, as a finding offers it. */
export function describeFinishKey(view: ClusterView, { kind, target, newHosts }: NextChange): string {
  const nameOf = (id: string) => hostDisplayName(view, id);
  const what = describeChangeKind(kind, target && nameOf(target), newHosts?.map(nameOf));
  const mayBeAlive = kind === removeDeadPeer.kind && stageOf(view, target ?? '').evidence !== 'reset';
  return mayBeAlive ? `${what}: only if it is gone for good` : `${what}: do what is left`;
}

function openFinishingPlan(ui: Ui): void {
  const { view } = ui.session.snapshot();
  const change = findChangeToFinish(view)?.finish;
  if (change === undefined) return;
  const procedure = procedures[change.kind];
  const prompt = procedure.scope === 'cluster' ? argumentsPrompt(procedure) : undefined;
  if (!prompt || prompt.isNeeded?.(view) === false) void openChangePlan(ui, change);
  else askArguments(ui, procedure, prompt, (args) => void openChangePlan(ui, { ...change, args }));
}

export const finishKey: KeyBinding = {
  keys: [FINISH_KEY],
  on: ['dashboard', 'findings'],
  help: 'finish what a change has left',
  label: ({ context }) =>
    whyChangeCannotStart(context) === null && findChangeToFinish(context.model.view) ? 'finish' : DISABLED,
  decides: true,
  run: openFinishingPlan,
};
