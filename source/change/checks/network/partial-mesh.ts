import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../../base/text/message.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { isPartialMesh } from '../../../cluster/partial-mesh.ts';
import { hasDataVolume } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { launchPeers } from '../../../host/startup/startup.ts';
import { hasRing } from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import { lookUpHost, resolvePeerList, toRuleContext } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { warn } from '../result.ts';

// Checks for a partial mesh: a cluster in which some peers have no direct link on purpose, because they run with
// `--no-discovery` and don't list each other. Other peers relay their traffic.

/** Whether two peers are not meant to have a direct link. */
export const areIndirect = ({ view }: CheckContext, a: HostAddress, b: HostAddress): boolean =>
  view.peers.find(({ id }) => id === a)?.indirect?.has(b) === true;

/**
 * Whether a peer of a partial mesh finds its way back after a restart: it dials another peer, or one dials
 * it. It must also still have its address data (the ring), or it could form a new cluster with the few peers it lists.
 */
export const rejoinsPartialMesh = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): boolean => {
  if (!isPartialMesh(toRuleContext(context), [id, ...others])) return false;
  const { facts, report } = lookUpHost(context, id);
  const reports = others.flatMap((other) => lookUpHost(context, other).report ?? []);
  const isPrimed = report ? hasRing(report) : reports.some(hasRing);
  if (!isPrimed || !facts) return false;
  const isDataVolumeGone = hasDataVolume(facts) === false;
  if (isDataVolumeGone) return false;
  const dials = resolvePeerList(context, launchPeers(facts) ?? []).some((host) => others.includes(host));
  return dials || reports.some(({ targets }) => resolvePeerList(context, targets).includes(id));
};

/** Returns the groups into which the running peers fall without the peer `gone`. */
const groupsWithout = ({ peers }: ClusterView, gone: HostAddress): readonly (readonly HostAddress[])[] => {
  const links = new Map<HostAddress, readonly HostAddress[]>();
  for (const { id, reported } of peers) {
    if (reported && id !== gone) links.set(id, reported.established);
  }
  const unvisited = new Set(links.keys());
  const groups: HostAddress[][] = [];
  for (const first of unvisited) {
    unvisited.delete(first);
    // A breadth-first search: the group grows while it is walked.
    const group = [first];
    for (const id of group) {
      for (const neighbour of links.get(id) ?? []) {
        if (unvisited.delete(neighbour)) group.push(neighbour);
      }
    }
    groups.push(group);
  }
  return groups;
};

/**
 * Warns if one of these peers is the only way between others in a partial mesh, so that its restart cuts them
 * off, too.
 */
export const warnOfOnlyRelay = (ids: readonly HostAddress[]): Check =>
  check('only-relay', 'The other peers stay connected meanwhile', (context) => {
    if (!context.view.peers.some(({ indirect }) => indirect)) return null;
    return mergeIssues(
      ids.map((id) => {
        const groups = groupsWithout(context.view, id);
        if (groups.length < 2 || lookUpHost(context, id).report === null) return null;
        return warn(
          msg`Only ${hostRef(id)} connects ${joinMessages(groups.map(listHosts), ' | ')}. Their containers can't reach each other while it is stopped.`,
        );
      }),
    );
  });
