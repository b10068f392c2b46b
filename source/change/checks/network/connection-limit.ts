import { consoleCommand, msg } from '../../../base/text/message.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { connectionLimit, runningConnectionLimit } from '../../../host/startup/connection-limit.ts';
import { nextOptions } from '../../../host/startup/launch-obstacles.ts';
import { nextVersion } from '../../../host/startup/next-version.ts';
import { fatalObstacle } from '../../../host/startup/obstacle.ts';
import { type Check, check } from '../check.ts';
import { lookUpHost, UNKNOWN_HOST } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CopySourceLookup, obstaclesToIssues } from '../service/obstacles.ts';

// Weave refuses connections beyond its `--conn-limit`, and each peer needs one to every other. So a cluster can outgrow
// the limit when hosts are added.

/**
 * Checks that weave's connection limit lets the `members` and the new `hosts`, which get the files of
 * `copySource`, all link.
 */
export const connectionLimitAllows = (
  hosts: readonly HostAddress[],
  members: readonly HostAddress[],
  copySource: CopySourceLookup,
): Check =>
  check('conn-limit', "Weave's connection limit allows all links", (context) => {
    const needed = members.length + hosts.length - 1;
    const source = copySource(context) ?? hosts[0] ?? UNKNOWN_HOST;
    // The new hosts get the files of `source`, so there the limit of its next start counts, too.
    const limitOf = (id: HostAddress): number => {
      const host = lookUpHost(context, id);
      const running = runningConnectionLimit(host) ?? Number.POSITIVE_INFINITY;
      if (id !== source || host.facts === null) return running;
      return Math.min(
        running,
        connectionLimit(nextOptions(host.facts)('conn-limit'), nextVersion(host.facts)),
      );
    };
    const restartAdvice = members.length > 0 ? msg`, then run ${consoleCommand('restart', '--all')}` : '';
    const obstacleOn = (id: HostAddress) => {
      const limit = limitOf(id);
      if (limit >= needed) return null;
      return fatalObstacle(
        (on) =>
          msg`The connection limit of weave on ${on} is ${limit}, and each peer will need ${needed} links.`,
        msg`Give weave launch --conn-limit ${2 * needed} there${restartAdvice}.`,
      );
    };
    return mergeIssues(
      obstaclesToIssues([...new Set([...members, source])].map((id) => [id, obstacleOn(id)])),
    );
  });
