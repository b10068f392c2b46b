import { clean } from '../../base/text/clean.ts';
import type { Message } from '../../base/text/message.ts';
import type { Clock } from '../../base/time.ts';
import { withoutLeftOutHosts } from '../../change/checks/host-lookup.ts';
import { hostPosition, hostTurns } from '../../change/describe/maintenance.ts';
import type { Run } from '../../change/engine/run.ts';
import { findProcedure } from '../../change/procedures/index.ts';
import { failedStepOf, hasBegunToEdit, hostsInTurn } from '../../change/tasks/current-turn.ts';
import { renderForRun, titleOfChange, withFullNames } from '../../change/tasks/titles.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { addressInCluster } from '../../cluster/members/cluster-address.ts';
import type { LockRecord, LockStep } from '../../lock/record.ts';

/** Says for the lock record what a change is doing now. `record` is the one that it has written last. */
export function buildActivity(
  run: Run,
  sent: LockStep['sent'],
  { record, view, clock }: { readonly record: LockRecord; readonly view: ClusterView; readonly clock: Clock },
): LockStep['activity'] {
  const last = record.step?.activity;
  // Until a resumed change has read its hosts, it doesn't know their names. It checks a failed step anew.
  if (run.context === null && last) return { ...last, failedStep: undefined };
  const isCreation = findProcedure(run.procedure.kind)?.members === 'new';
  const hosts = isCreation ? withoutLeftOutHosts(run, record.peers) : hostsInTurn(run, sent === 'this');
  const isAll = record.peers.every((id) => hosts.includes(id));
  const turn = isAll ? 'all' : hosts.map((id) => addressInCluster(view, id));
  const toText = (title: Message) => clean(renderForRun(withFullNames(run), title), 200);
  const failed = failedStepOf(run);
  return {
    title: toText(titleOfChange(run)),
    host: hostPosition(hostTurns(run, clock.now())),
    turn,
    since: last && `${last.turn}` === `${turn}` ? last.since : new Date(clock.wall()).toISOString(),
    edits: hasBegunToEdit(run) || last?.edits === true,
    failedStep: failed && toText(failed.title),
  };
}
