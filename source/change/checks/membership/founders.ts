import { majorityOf, mostCommon } from '../../../base/majority.ts';
import { hostsWithVerb, listHosts } from '../../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../../base/text/message.ts';
import { detectPartition } from '../../../cluster/partitions.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { changeState, defineState, listField, type SavedState } from '../../saved-state.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import { lookUpHost, presentPeers } from '../host-lookup.ts';
import { hostsReachable } from '../hosts.ts';
import { mergeIssues } from '../merge-results.ts';
import { fullMesh } from '../network/links.ts';
import { failedPortProbes, isClosed, type PeerEntries, portsIssue } from '../network/network.ts';
import { answeringPeerReports } from '../reports.ts';
import { block, type CheckResult, warn } from '../result.ts';

// The founders are the hosts of a new cluster. Like `weave prime`, its creation needs only a majority of them.

// Before the first prime, no change can remove a dead host: it owns nothing, and the others may be too few for a lock.
const DEAD_FOUNDER_ADVICE =
  'If a host is dead for good, take it out of the config, and out of PEERS on any host that has it.';

const leavesMajority = (ids: readonly HostAddress[], missing: readonly HostAddress[]): boolean =>
  ids.length - missing.length >= majorityOf(ids.length);

const closedProbes = (context: CheckContext, ids: readonly HostAddress[], entries: PeerEntries) =>
  failedPortProbes(context, ids, [], entries).filter(isClosed);

/** Returns the hosts that SSH doesn't reach, and those without which all others reach each other. None if no majority is left. */
export function missingFounders(
  context: CheckContext,
  ids: readonly HostAddress[],
  entries: PeerEntries,
): readonly HostAddress[] {
  const missing = ids.filter((id) => lookUpHost(context, id).problem !== null);
  // The address of such a host can only be read there, and a guess would stay in PEERS.
  if (missing.length > 0 && entries.needsReadings) return [];
  let ends = closedProbes(context, ids, entries).map(({ on, to }) => [to, on]);
  for (let worst = mostCommon(ends.flat()); worst; worst = mostCommon(ends.flat())) {
    const cutOff = worst;
    missing.push(cutOff);
    ends = ends.filter((pair) => !pair.includes(cutOff));
  }
  return leavesMajority(ids, missing) ? ids.filter((id) => missing.includes(id)) : [];
}

/** Checks that the founders can be reached, and warns once of a minority that can't, or that is cut off. */
export function majorityCanFound(ids: readonly HostAddress[], entries: PeerEntries): Check {
  const reachable = hostsReachable(ids);
  const run: Check['run'] = (context) => {
    const result = reachable.run(context);
    const missing = missingFounders(context, ids, entries);
    if (missing.length === 0)
      return result.level === 'block' ? { ...result, details: [DEAD_FOUNDER_ADVICE] } : result;
    const ports = portsIssue(context, closedProbes(context, ids, entries), (id) =>
      entries.chosen(context, id),
    );
    const causes = mergeIssues([result, ports]);
    const outlook = msg`The others are a majority, and go on. ${hostsWithVerb(missing, 'stays', 'stay')} in PEERS, and can be added later.`;
    return {
      ...warn(joinMessages([causes?.because ?? '', outlook])),
      ...(causes?.details && { details: causes.details }),
      causes: missing.map((id) => `${id} is missing`),
    };
  };
  return { ...reachable, run };
}

/** The founders that run weave, but had no link to the majority. */
const linkState = defineState({ unlinked: listField('unlinked') });

/** Returns the state in which the change goes on without these hosts. */
export function withoutFounders({ saved }: CheckContext, ids: readonly HostAddress[]): SavedState {
  if (ids.length === 0) return {};
  const { absentPeers = [], leftOutHosts = [] } = changeState.read(saved);
  const also = (earlier: readonly HostAddress[]) => [...new Set([...earlier, ...ids])];
  return changeState.write({ absentPeers: also(absentPeers), leftOutHosts: also(leftOutHosts) });
}

/** Returns the started founders that don't see the majority; none unless there is one. */
export function unlinkedFounders(context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] {
  const {
    state,
    parts: [largest = [], ...rest],
  } = detectPartition(answeringPeerReports(context, presentPeers(context, ids)));
  return state === 'split' && largest.length >= majorityOf(ids.length) ? rest.flat().map(({ id }) => id) : [];
}

/** Returns the state in which the change goes on without the founders that have no link. */
export function captureUnlinkedFounders(context: CheckContext, ids: readonly HostAddress[]): SavedState {
  const unlinked = unlinkedFounders(context, ids);
  if (unlinked.length === 0) return {};
  const { unlinked: earlier = [] } = linkState.read(context.saved);
  return {
    ...withoutFounders(context, unlinked),
    ...linkState.write({ unlinked: [...earlier, ...unlinked] }),
  };
}

const describeUnlinked = (ids: readonly HostAddress[], verb: string): Message =>
  msg`Weave runs on ${listHosts(ids)}, but ${verb} no link to the majority. It joins by itself once the network lets it.`;

/** Names the founders that had no link, for the end of the change. */
export function describeUnlinkedFounders(saved: SavedState): readonly Message[] {
  const { unlinked } = linkState.read(saved);
  return unlinked ? [describeUnlinked(unlinked, 'had')] : [];
}

/** Checks that a majority with the host `needed` is fully linked, and warns of the founders that are cut off from it. */
export const majorityLinked = (ids: readonly HostAddress[], needed?: HostAddress): Check => {
  const all = fullMesh(ids, block);
  return check(all.id, all.title, (context) => {
    const unlinked = unlinkedFounders(context, ids);
    if (unlinked.length === 0 || unlinked.some((id) => id === needed)) return all.run(context);
    const rest = ids.filter((id) => !unlinked.includes(id));
    const warning = {
      ...warn(describeUnlinked(unlinked, 'has')),
      causes: unlinked.map((id) => `${id} is missing`),
    };
    return mergeIssues([fullMesh(rest, block).run(context), warning]);
  });
};

/** Adds the way on to a result that asks for a prime, if too few peers are up for one. */
export function withAdviceIfTooFew({ view }: CheckContext, result: CheckResult): CheckResult {
  const { configured, majority, answering } = view.quorum.mesh;
  if (answering >= majority) return result;
  const lack = `Prime needs ${majority} peers, and weave answers on ${answering} of ${configured}.`;
  // As a detail, this would hide the finding that says how to start a host that is not dead.
  const because = msg`${result.because} ${lack} ${DEAD_FOUNDER_ADVICE} Then restart weave where it runs.`;
  return { ...result, because };
}
