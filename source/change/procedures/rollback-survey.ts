import { mostCommon } from '../../base/majority.ts';
import { DEFAULT_PORT } from '../../host/address.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { factsAfterEdit, hasBackup, restoreBackup } from '../../host/startup/settings-edit.ts';
import { launchOption, launchVariable } from '../../host/startup/startup.ts';
import { expectedUnits } from '../applications/baseline.ts';
import { compareOn } from '../applications/compare.ts';
import { isAbsence } from '../applications/health.ts';
import { noteWeaveIsBack } from '../applications/turns.ts';
import type { CheckContext } from '../checks/check.ts';
import { acceptedAbsentPeers, factsOfHosts, hostsWhere, isSeen, lookUpHost } from '../checks/host-lookup.ts';
import { linkedWithAllPeers } from '../checks/network/links.ts';
import { hasPassedTest, withoutHosts } from '../checks/network/traffic.ts';
import { isBlocking } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import { wasStartedSince } from '../checks/service/together.ts';
import { hostsAreReady } from '../hooks/checks.ts';
import { activeHosts } from '../hooks/state.ts';
import {
  changeState,
  defineState,
  hostState,
  listField,
  numberField,
  type SavedState,
  saveEach,
} from '../saved-state.ts';
import { checkStep } from '../steps/builders.ts';
import { ROLLBACK_CHECK_ID, type Step } from '../steps/step.ts';

// The first step of a rollback. It finds out what the change has left behind, and so which peers restart in which order.

export const surveyState = defineState({
  /** The running peers that restart one at a time, in their order. */
  turns: listField('back-turns'),
  /** Those of them that are out of service although their weave runs, or were never proved to be back in it. */
  ailing: listField('back-ailing'),
  /** Weave's port in the old files. */
  port: numberField('back-port'),
});

/** The change that is rolled back. */
export type UndoneChange = {
  readonly id: string;
  readonly kind: string;
  /** Set if it restarts one peer at a time. */
  readonly isRolling?: boolean;
  readonly changesPort?: boolean;
};

/** The key under which the pre-check saves weave's start times. Another time later means that weave has restarted. */
export const BEFORE_CHANGE = 'change';

/** Whether a host is known to have no weave at work, so that a restart takes nothing away. */
export function isDown(context: CheckContext, id: HostAddress): boolean {
  const { container, silence } = lookUpHost(context, id);
  if (container === null) return false;
  return container.status !== 'running' || (silence !== null && !isSeen(context, id));
}

export const withOldFiles = (facts: HostFacts, runId: string): HostFacts =>
  factsAfterEdit(facts, restoreBackup(runId)) ?? facts;

/** Returns the peers to restart: those saved as such, and those of `ids` that may have met the new files otherwise, as at a reboot. */
export function findReachedPeers(
  context: CheckContext,
  runId: string,
  ids: readonly HostAddress[],
): readonly HostAddress[] {
  const { restartedPeers = [] } = changeState.read(context.saved);
  const hasGoneDown = (id: HostAddress) =>
    isDown(context, id) && !hostState.read(context.saved, id).wasStopped;
  const others = hostsWhere(
    context,
    ids,
    (facts, id) =>
      hasBackup(facts, runId) && (wasStartedSince(context, BEFORE_CHANGE, id) || hasGoneDown(id)),
  );
  return [...new Set([...restartedPeers, ...others])];
}

/** Whether the test of this step has found no host with which the traffic of `id` is as good as before. */
function isCutOff({ traffic, saved }: CheckContext, id: HostAddress): boolean {
  if (traffic?.step !== ROLLBACK_CHECK_ID) return false;
  const partners = traffic.test.hosts.map((host) => host.id).filter((other) => other !== id);
  const apartFrom = (partner: HostAddress) => partners.filter((other) => other !== partner);
  return !partners.some((one) => hasPassedTest(withoutHosts(traffic.test, apartFrom(one)), id, saved));
}

function oldPort(context: CheckContext, runId: string, all: readonly HostAddress[]): number {
  const ports = factsOfHosts(context, all)
    .map((facts) => withOldFiles(facts, runId))
    .map((old) => Number(launchOption(old, 'port') ?? launchVariable(old, 'WEAVE_PORT')) || DEFAULT_PORT);
  return mostCommon(ports) ?? DEFAULT_PORT;
}

/** Returns the survey of the peers `all`, which are in the order of the change. */
export function surveyStep(change: UndoneChange, all: readonly HostAddress[], saved: SavedState): Step {
  const { id: runId, kind, isRolling, changesPort } = change;
  const restarted = isRolling ? (changeState.read(saved).restartedPeers ?? []) : [];
  const readyOn = (id: HostAddress) =>
    restarted.includes(id) && activeHosts(saved, 'ready').includes(id)
      ? [hostsAreReady([id], { kind, id: runId, turn: [id] })]
      : [];
  const isAiling = (context: CheckContext, id: HostAddress) => {
    const untouched = all
      .filter((other) => other !== id && ![...restarted, ...acceptedAbsentPeers(context)].includes(other))
      .filter((other) => lookUpHost(context, other).report !== null);
    const links = untouched.length > 0 ? [linkedWithAllPeers(id, untouched)] : [];
    return (
      runChecks([...links, ...readyOn(id)], context).some(isBlocking) ||
      compareOn(context, id).some(({ verdict }) => isAbsence(verdict)) ||
      isCutOff(context, id)
    );
  };
  return checkStep({
    id: ROLLBACK_CHECK_ID,
    title: 'Pre-check of the rollback',
    why: 'The peers must be able to come back with the old files.',
    // The test only tells which of several peers to mend first.
    action: { kind: 'check-only', traffic: restarted.length > 1 ? { hosts: all } : undefined },
    reads: all.flatMap((host) => [
      { host, extraFacts: ['backups', 'applications'], units: expectedUnits(saved, host) },
      ...readyOn(host).flatMap(({ reads = [] }) => reads),
    ]),
    preconditions: [],
    saveState: (context) => {
      const reached = findReachedPeers(context, runId, all);
      // The peer that was changed last is the likeliest to need the rollback.
      const running = all
        .filter((id) => isRolling && reached.includes(id) && !isDown(context, id))
        .toReversed();
      const unproved = running.filter((id) => changeState.read(saved).unprovedPeers?.includes(id));
      const ailing = [...new Set([...running.filter((id) => isAiling(context, id)), ...unproved])];
      return {
        // The proof of an interrupted turn would have noted this. Until then, no guard misses an application.
        ...saveEach(isRolling ? all : [], (id) => (isDown(context, id) ? {} : noteWeaveIsBack(context, id))),
        ...changeState.write({ restartedPeers: reached }),
        ...surveyState.write({
          turns: [...new Set([...ailing, ...running])],
          ailing,
          port: changesPort ? oldPort(context, runId, all) : undefined,
        }),
      };
    },
  });
}
