import { endSentence, listNames } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { gapIn } from '../facts/fact-gaps.ts';
import { knownValue } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { fatalObstacle, type Obstacle, type ObstacleResult, possibleObstacle } from './obstacle.ts';

// Every command of the weave script is a container. So a host on which none can start can't start, stop or reset weave.

/** Returns an obstacle if a file system that each new container needs is full. */
export function roomObstacle(facts: HostFacts): Obstacle | null {
  const shortages = knownValue(facts.shortages)?.filter(({ of }) => of !== 'user-space') ?? [];
  const of = shortages[0]?.of;
  if (of === undefined) return null;
  const folders = listNames([
    ...new Set(shortages.filter((one) => one.of === of).map(({ folder }) => folder)),
  ]);
  return of === 'space'
    ? fatalObstacle((on) => msg`The disk of ${folders} on ${on} is full.`, 'Free some space there first.')
    : fatalObstacle(
        (on) => msg`The disk of ${folders} on ${on} has no free inodes.`,
        'Delete files there first. df -i shows the inodes.',
      );
}

/** Returns a possible obstacle if only root can still write to such a file system. A trial shows whether that is enough. */
export function reserveObstacle(facts: HostFacts): Obstacle | null {
  const folders =
    knownValue(facts.shortages)?.flatMap(({ of, folder }) => (of === 'user-space' ? folder : [])) ?? [];
  if (folders.length === 0) return null;
  return possibleObstacle(
    (on) => msg`The disk of ${listNames(folders)} on ${on} is full, except for what it reserves for root.`,
    'Free some space there soon.',
  );
}

/** Returns an obstacle if Docker's own firewall rules were flushed. Weave puts its rules back, and Docker doesn't. */
export const dockerRulesObstacle = ({ start }: HostFacts): Obstacle | null =>
  start.lacksDockerRules
    ? fatalObstacle(
        (on) => msg`Docker's own iptables rules are gone on ${on}, as after a reload of the firewall.`,
        'Restart Docker there, which may stop its containers. Keep the firewall from flushing all rules.',
      )
    : null;

const proxyRemedy = (path: string): string =>
  `${path} gives containers a web proxy, which weave then asks for its own router. Add 127.0.0.1 to "noProxy" there.`;

/** Returns an obstacle if the trial of the weave script has failed, and a gap if it has not run. */
export function trialObstacle(facts: HostFacts): ObstacleResult {
  if (!facts.trial.known) return gapIn(facts, 'trial');
  const trial = facts.trial.value;
  const { clientProxy } = facts.start;
  if (trial.kind === 'passed') {
    // Only a running router can be asked for its status, so a trial may miss the proxy.
    if (clientProxy === undefined || trial.hasAskedRouter) return null;
    return possibleObstacle((on) => msg`A start of weave on ${on} may hang.`, proxyRemedy(clientProxy));
  }
  const result =
    trial.kind === 'timed-out'
      ? 'ran out of time.'
      : endSentence(`failed${trial.error ? `: “${trial.error}”` : ''}`);
  return fatalObstacle(
    (on) => msg`The weave script doesn't work on ${on}. A trial of weave ${trial.subcommand} ${result}`,
    clientProxy && trial.subcommand === 'status'
      ? proxyRemedy(clientProxy)
      : `Fix that first. To try it there as root: weave ${trial.subcommand}`,
  );
}
