import { goneWithout } from '../../lock/record.ts';
import { openPlan } from '../../maintenance/open-run.ts';
import { isChangeKind } from '../../maintenance/procedures/index.ts';
import type { Next } from '../../maintenance/run-steps.ts';
import type { Procedure } from '../../maintenance/step.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import { hostReaderOf } from '../read-host.ts';
import type { Maintenance, MaintenanceModel, ServiceParts } from './model.ts';
import { performRun } from './performer.ts';

/** Runs the checks of a change that didn't start. It has no lock and no way to change anything. */
export const startPlan = ({ session, clock, read }: ServiceParts, procedure: Procedure): Maintenance => {
  const endPolling = session.pollAsMembers(procedure.hosts.map(({ address }) => address));
  return performRun(openPlan(procedure, clock.now()), {
    session,
    clock,
    reason: '',
    readHost: hostReaderOf(procedure, read, clock),
    changing: null,
    onEnded: endPolling,
  });
};

/** Whether a person watches what the current step waits for. */
const isWatched = ({ run, steps }: MaintenanceModel): boolean =>
  run.ended === null &&
  steps[run.at]?.waitsFor !== undefined &&
  ['running', 'verifying', 'uncertain'].includes(run.phases[run.at]?.phase ?? '');

/** Starts a change whose lock is held. */
export const startChange = (
  parts: ServiceParts,
  lock: HeldLock,
  procedure: Procedure,
  first: Next,
  how: 'new' | 'resumed',
): Maintenance => {
  const { session, clock, who, host, version } = parts;
  const { id } = first[0];
  const { view } = session.snapshot();
  const { record } = lock.report();
  const { kind, target } = procedure;
  const missing = goneWithout(record);
  const journal = parts.openJournal(id);
  journal.append({
    kind: 'opened',
    at: new Date(clock.wall()).toISOString(),
    run: id,
    how,
    cluster: view.cluster,
    procedure: kind,
    target,
    members: view.peers.map((peer) => peer.id),
    who,
    host,
    version,
    reason: record.reason,
    lock: record.id,
    epoch: record.epoch,
    ...(missing.length === 0 ? {} : { missing: [...missing] }),
  });
  if (isChangeKind(kind)) session.setChange({ kind, target });
  const endPolling = session.pollAsMembers(procedure.hosts.map(({ address }) => address));
  let endFastPolling: (() => void) | null = null;
  const maintenance = performRun(first, {
    session,
    clock,
    reason: record.reason,
    readHost: hostReaderOf(procedure, parts.read, clock),
    changing: {
      lock,
      shellOf: parts.change,
      append: journal.append,
      onFinished: () => {
        if (kind === 'add-peer' && target !== null) parts.onAdded(target);
      },
    },
    onEnded: () => {
      endFastPolling?.();
      endPolling();
      journal.close();
      session.setChange(null);
    },
  });
  maintenance.subscribe(() => {
    if (isWatched(maintenance.snapshot())) endFastPolling ??= session.pollFast();
    else {
      endFastPolling?.();
      endFastPolling = null;
    }
  });
  return maintenance;
};
