import { messageKey } from '../../base/text/message.ts';
import { lastKnownRange } from '../../cluster/cluster-view.ts';
import { type HostFacts, isContainerRunning } from '../../host/host-facts.ts';
import { withSecretsRevealed } from '../../host/predicted-facts.ts';
import { dockerObstacle } from '../../host/startup/docker-obstacles.ts';
import { fileObstacle } from '../../host/startup/file-obstacles.ts';
import { labelObstacle } from '../../host/startup/install-obstacles.ts';
import { emptiedOptionObstacle, launchObstacle } from '../../host/startup/launch-obstacles.ts';
import { nameObstacle, routeObstacle } from '../../host/startup/network-obstacles.ts';
import { isGap, type Obstacle, type ObstacleResult } from '../../host/startup/obstacle.ts';
import { portObstacle } from '../../host/startup/port-obstacles.ts';
import { analyzeStartup, launchPeers } from '../../host/startup/startup.ts';
import { type Check, type CheckContext, check, onlyInPlan } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { asResult, isBlocking, partsOfResult } from '../checks/result.ts';
import { runChecks } from '../checks/run-checks.ts';
import { obstaclesToIssues } from '../checks/service/obstacles.ts';
import { type StepPlanner, tryAhead } from './look-ahead.ts';

// Judges every change that edits a unit or an environment file by its result: weave must start with the files that each
// host will have, even if the change itself starts nothing. `build-procedure.ts` gives this check to all of them.

type StartRule = (facts: HostFacts, context: CheckContext) => ObstacleResult;

/** The reasons for a failed start that can be told from a host's files. */
const START_RULES: readonly StartRule[] = [
  (facts) => launchObstacle(facts, 'After this change, weave'),
  fileObstacle,
  labelObstacle,
  dockerObstacle,
  portObstacle,
  (facts) => nameObstacle(facts.file.unresolved.filter((name) => launchPeers(facts)?.includes(name))),
  (facts, { view }) => routeObstacle(facts, lastKnownRange(view)),
];

/** Returns what a rule is certain of. Doubts and gaps are left to the checks before a start. */
function certainObstacle(rule: StartRule, facts: HostFacts, context: CheckContext): Obstacle | null {
  const found = rule(facts, context);
  return found && !isGap(found) && found.weight === 'fatal' ? found : null;
}

/** Whether weave was launched by hand or by Docker, so that no unit has shown that it can start weave. */
function runsOutsideUnit(facts: HostFacts): boolean {
  const { list, mode } = analyzeStartup(facts);
  const isInactive = facts.unit.known && facts.unit.value.active === 'inactive';
  return list.kind === 'no-unit' || (isContainerRunning(facts) && isInactive && mode !== 'ended');
}

/**
 * Returns the obstacles of a host after the change. One that its unit has now only warns, since the change makes nothing
 * worse, and may be urgent.
 */
function obstaclesAfter(before: HostFacts, after: HostFacts, context: CheckContext): readonly Obstacle[] {
  if (after === before && !runsOutsideUnit(before)) return [];
  const emptied = emptiedOptionObstacle(before, after);
  if (emptied) return [emptied];
  return START_RULES.flatMap((rule): Obstacle | readonly [] => {
    const found = certainObstacle(rule, after, context);
    if (found === null) return [];
    const old = certainObstacle(rule, withSecretsRevealed(before), context);
    const isOld = old !== null && messageKey(old.because('')) === messageKey(found.because(''));
    return isOld && !runsOutsideUnit(before) ? { ...found, weight: 'doubt' } : found;
  });
}

/** Returns the check that weave can start with the files as the change leaves them. `checks` are the others of the pre-check. */
export const startsAfterChange = (planSteps: StepPlanner, checks: readonly Check[]): Check => ({
  ...onlyInPlan(
    check('result-starts', 'Weave can start with the files as this change leaves them', (context) => {
      const { results, refusals } = tryAhead(planSteps(context));
      const found = [...results].flatMap(([id, after]) =>
        obstaclesAfter(lookUpHost(context, id).facts ?? after, after, context).map(
          (one) => [id, one] as const,
        ),
      );
      if (found.length === 0) return null;
      const blocking = runChecks(checks, context).filter(isBlocking);
      const isBlocked = blocking.length > 0 || refusals.length > 0;
      const said = blocking.flatMap(partsOfResult).map(({ because }) => messageKey(because));
      // Another check may have found the same, and a warning beside a block helps nobody.
      const issues = obstaclesToIssues(found.filter(([, { weight }]) => weight === 'fatal' || !isBlocked));
      return mergeIssues(
        issues.filter((issue) => issue && !said.includes(messageKey(asResult(issue).because))),
      );
    }),
  ),
  precedesLookAhead: true,
});
