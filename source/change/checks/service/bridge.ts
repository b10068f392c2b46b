import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { hasFastdp } from '../../../cluster/transport.ts';
import { gapIn } from '../../../host/facts/fact-gaps.ts';
import { isContainerRunning } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import {
  bridgeTypeObstacle,
  fallbackObstacle,
  modulesObstacle,
} from '../../../host/startup/bridge-obstacles.ts';
import { withCopiedFiles } from '../../../host/startup/copied-files.ts';
import { type Check, checkOn, predictable } from '../check.ts';
import { hostsWhere, lookUpHost, readableHosts } from '../host-lookup.ts';
import { warn } from '../result.ts';
import { type CopySourceLookup, checkObstacles, obstacleCheck } from './obstacles.ts';

// Checks of the type of weave's bridge. They are not part of `willStart`, since a reset and a reboot delete the bridge.

/** Checks that weave will accept the bridge that it has left. An unreadable host is left to the checks beside it. */
export const bridgeFits = (ids: readonly HostAddress[]): Check => ({
  ...predictable(
    checkOn(ids, 'bridge-type', 'Weave will accept its bridge', (context) =>
      checkObstacles(
        readableHosts(context, ids).map((id) => lookUpHost(context, id)),
        (facts, { report }) =>
          bridgeTypeObstacle(facts, {
            here: report?.hasFastdp,
            anywhere: context.view.peers.some(hasFastdp),
          }) ?? (isContainerRunning(facts) ? gapIn(facts, 'bridge') : null),
      ),
    ),
  ),
  isQuiet: true,
});

/** Checks that new hosts can make the bridge that the copied files ask for. A new cluster gets the setting that its kernels need. */
export const canMakeBridge = (
  ids: readonly HostAddress[],
  copySource: CopySourceLookup,
  { isNewCluster }: { readonly isNewCluster: boolean },
): Check => ({
  ...obstacleCheck(
    'openvswitch',
    'Weave can make its bridge',
    (facts) => modulesObstacle(facts) ?? (isNewCluster ? null : fallbackObstacle(facts)),
  )(ids, copySource),
  isQuiet: true,
  onlyInPlan: true,
});

/** Warns if the files of `from` ask for another bridge than hosts have, whose own files fit. */
export const warnOfOtherBridge = (from: HostAddress, ids: readonly HostAddress[]): Check => ({
  ...checkOn([from], 'copy-fits-bridge', 'The copied files fit every bridge', (context) => {
    const source = lookUpHost(context, from).facts;
    const misfits = hostsWhere(
      context,
      ids,
      (facts) => source && !bridgeTypeObstacle(facts) && bridgeTypeObstacle(withCopiedFiles(facts, source)),
    );
    if (misfits.length === 0) return null;
    return warn(
      msg`The files of ${hostRef(from)} ask for another type of bridge than on ${listHosts(misfits)}, where weave could then start only after a reboot.`,
    );
  }),
  isQuiet: true,
});
