import { majorityOf } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import { listHosts } from '../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../base/text/message.ts';
import { render } from '../base/text/render.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import { hostDisplayName, nameWithAddress } from '../cluster/describe/peer-status.ts';
import { withDetectedSetups } from '../cluster/host-layout.ts';
import { findOldNames } from '../cluster/identity/old-names.ts';
import {
  fixedPeers,
  hasNoWeaveData,
  hostsForChange,
  isLeftToAdd,
  isStillListed,
} from '../cluster/members/queries.ts';
import { currentReading } from '../host/host-state.ts';
import type { HostAddress, HostConfig, Inventory } from '../host/inventory.ts';
import { runsWeave } from '../host/peer-state.ts';
import { describeUnsupportedPlatform } from '../host/startup/peer-list-obstacles.ts';
import { buildProcedure } from './build-procedure.ts';
import type { CheckContext } from './checks/check.ts';
import type { CheckRecord } from './checks/result.ts';
import { runChecks } from './checks/run-checks.ts';
import { assignWords, type StoredParams } from './params.ts';
import { type NamedHosts, type Procedure, takesNewHosts } from './procedure.ts';
import { type ChangeKind, procedures, targetsOldName } from './procedures/index.ts';
import { requireHost } from './steps/step.ts';

// Turns a request, such as "restart h2", into a procedure. `planChange` first rules out requests that make no sense for
// the cluster (`impossibleReason` and its helpers), and then builds the steps. `preCheckBlockReason` also tries the
// procedure's first step, the pre-check, without contacting a host.

/** The configured hosts of a cluster, and its current state. */
type KnownCluster = { readonly inventory: Pick<Inventory, 'cluster' | 'hosts'>; readonly view: ClusterView };

/** Returns why a host can't be worked on from this config, or null if it can. */
const foreignHostReason = (id: HostAddress, { inventory, view }: KnownCluster): Message | null => {
  if (!inventory.hosts.some(({ address }) => address === id))
    return msg`${hostRef(id)} is no host of ${inventory.cluster}.`;
  const partners = view.elsewhere.get(id)?.map((partner) => hostDisplayName(view, partner));
  if (!partners) return null;
  return `${nameWithAddress(view, id)} is in another cluster, with ${partners.join(' ')}. Take it out of this config.`;
};

/**
 * Returns why these hosts can't be added: one is named twice, is a peer already, or belongs elsewhere. Null
 * if they can.
 */
const newHostsReason = (ids: readonly HostAddress[], knownCluster: KnownCluster): Message | null => {
  const { inventory, view } = knownCluster;
  const isPeer = (id: HostAddress) => view.peers.some((peer) => peer.id === id);
  for (const [index, id] of ids.entries()) {
    if (ids.indexOf(id) < index) return `${nameWithAddress(view, id)} is named twice.`;
    const sameMachine = view.duplicates.find((same) => same.includes(id))?.find((other) => other !== id);
    if (sameMachine !== undefined && !isPeer(id)) {
      const note = isPeer(sameMachine) ? ', which is a peer already' : '';
      return msg`${hostRef(id)} and ${hostRef(sameMachine)} are the same machine${note}.`;
    }
    const foreign = foreignHostReason(id, knownCluster);
    if (foreign !== null) return foreign;
    if (view.peers.some((peer) => peer.id === id && !isLeftToAdd(view, peer)))
      return `${nameWithAddress(view, id)} is already a peer of ${inventory.cluster}.`;
  }
  return null;
};

/** Returns why the peer `old` can't be replaced by the host `next`, or null if it can. */
const replacementReason = (
  old: HostAddress,
  next: HostAddress,
  knownCluster: KnownCluster,
): Message | null => {
  const { inventory, view } = knownCluster;
  const peer = fixedPeers(view).find(({ id }) => id === old);
  const name = nameWithAddress(view, old);
  if (peer === undefined) {
    const advice = msg`To add a host: ${consoleCommand('add', hostRef(next))}`;
    return msg`${name} is not a peer of ${inventory.cluster}, so there is nothing to replace. ${advice}`;
  }
  if (next !== old) return newHostsReason([next], knownCluster);
  if (!runsWeave(peer.host)) return null;
  return `${name} can't replace itself while weave runs there. That is only for a host that was reinstalled, before weave starts on it.`;
};

/** Returns a reason if most peers run on an unsupported platform. A minority doesn't count, so it can be removed. */
function unsupportedPlatformReason(view: ClusterView): Message | null {
  const unsupported = view.peers.flatMap(({ id, host }) => {
    // `platform` is set only for an unsupported one.
    const platform = host.lastReading?.facts.setup?.platform;
    return platform ? { id: hostDisplayName(view, id), platform } : [];
  });
  const [first] = unsupported;
  if (!first || unsupported.length < majorityOf(view.peers.length)) return null;
  return describeUnsupportedPlatform(first.platform, listHosts(unsupported));
}

/** Returns a reason if the change needs a peer and the target is none, or if the only peer can't be removed in this way. */
function membershipReason(
  kind: ChangeKind,
  target: HostAddress,
  { inventory, view }: KnownCluster,
): Message | null {
  const { cluster } = inventory;
  const { scope, effect } = procedures[kind];
  const isMember = view.peers.some(({ id }) => id === target);
  const name = nameWithAddress(view, target);
  if (view.roster.observers.has(target) && scope === 'member')
    return `${name} is an observer, which no PEERS names. This console only watches it.`;
  if (!isMember && scope === 'member')
    return msg`${name} is not a peer of ${cluster}. To add it: ${consoleCommand('add', hostRef(target))}`;
  const isLeftToRemove = effect === 'removes' && isStillListed(view, target);
  if (!isMember && effect !== undefined && hasNoWeaveData(view, target) && !isLeftToRemove) {
    const verb = effect === 'resets' ? 'reset' : 'remove';
    return `${name} is not a peer of ${cluster} and has no weave data. There is nothing to ${verb}.`;
  }
  if (effect !== 'removes' || !isMember || view.peers.length > 1) return null;
  if (view.peers[0]?.host.lastReading === null && view.reports.length === 0)
    return `${name} doesn't answer, and no other peer is known here. Name a peer that is up: --peers HOST.`;
  if (procedures[kind].command === 'remove') return null;
  return msg`${name} is the last peer, so no other can take over its addresses. To end the cluster: ${consoleCommand('remove', hostRef(target))}`;
}

/** Returns why a change that takes a target can't apply to this one and these new hosts, or null if it can. */
function targetReason(
  kind: ChangeKind,
  target: HostAddress,
  knownCluster: KnownCluster,
  newHosts: readonly HostAddress[],
): Message | null {
  const { view } = knownCluster;
  const { scope, command } = procedures[kind];
  // The target may be a peer name that no host has any more, but that still owns addresses.
  if (targetsOldName(kind, target)) {
    if (findOldNames(view).some(({ name }) => name === target)) return null;
    return msg`${hostRef(target)} is in use, or owns no addresses.`;
  }
  if (!takesNewHosts(procedures[kind], newHosts.length))
    return `${command}: ${newHosts.length === 0 ? 'which new host?' : 'too many hosts.'}`;

  const isTargetNewHost = scope === 'spare';
  if (isTargetNewHost) return newHostsReason([target, ...newHosts], knownCluster);
  const foreignHost = foreignHostReason(target, knownCluster);
  if (foreignHost !== null) return foreignHost;
  const [replacement] = newHosts;
  if (replacement !== undefined) return replacementReason(target, replacement, knownCluster);
  return membershipReason(kind, target, knownCluster);
}

/** Does the work of `impossibleReason`, and leaves its message to be rendered. */
const findImpossibleReason = (
  kind: ChangeKind,
  target: HostAddress | null,
  knownCluster: KnownCluster,
  newHosts: readonly HostAddress[] = [],
): Message | null => {
  const { view } = knownCluster;
  const { cluster } = knownCluster.inventory;
  const { scope, command, worksOnAnyPlatform } = procedures[kind];
  const platformReason = worksOnAnyPlatform ? null : unsupportedPlatformReason(view);
  if (platformReason !== null) return platformReason;
  if (scope === 'cluster')
    return target === null ? null : `${command} is for all peers of ${cluster}, not for one.`;
  if (target === null) return `${command}: which host?`;
  return targetReason(kind, target, knownCluster, newHosts);
};

/**
 * Returns why this kind of change can't apply to this target, such as adding a host that is a peer already. Null if it
 * can.
 */
export const impossibleReason = (
  kind: ChangeKind,
  target: HostAddress | null,
  knownCluster: KnownCluster,
  newHosts: readonly HostAddress[] = [],
): string | null => {
  const why = findImpossibleReason(kind, target, knownCluster, newHosts);
  return why && render(why, { clusterOptions: knownCluster.view.naming, isShown: true });
};

/**
 * Builds the procedure of a change, with the setup (paths, unit) that was detected on each host. `id` is the id of the
 * run.
 */
export const buildProcedureForCluster = (
  { inventory, view }: KnownCluster,
  { kind, target, newHosts = [], params }: NamedHosts & { kind: ChangeKind; params?: StoredParams },
  id: string,
  members: readonly HostConfig[],
): Procedure => {
  const hosts = withDetectedSetups(view, inventory.hosts);
  const hostOrPeerName = hosts.find(({ address }) => address === target) ?? target;
  return buildProcedure(procedures[kind], withDetectedSetups(view, members), hostOrPeerName, id, {
    params,
    knownHosts: hosts,
    observers: [...view.roster.observers],
    newHosts: newHosts.map((address) => requireHost(hosts, address)),
  });
};

/** The run id of a procedure that is only planned. */
const PLACEHOLDER_RUN_ID = 'plan';

/** Returns the procedure of a change as it would run now, or a sentence that says why the change is impossible. */
export const planChange = (
  kind: ChangeKind,
  target: HostAddress | null,
  knownCluster: KnownCluster,
  params = procedures[kind].params?.resolveFromView?.({}, knownCluster.view),
  newHosts?: readonly HostAddress[],
) => {
  const why = impossibleReason(kind, target, knownCluster, newHosts);
  if (why !== null) return why;
  const members = hostsForChange(procedures[kind].members, knownCluster.inventory, knownCluster.view);
  return buildProcedureForCluster(
    knownCluster,
    { kind, target, newHosts, params },
    PLACEHOLDER_RUN_ID,
    members,
  );
};

/** Returns a check context made only of what polling has read, without saved state. */
const polledContext = memoize((view: ClusterView): CheckContext => {
  const readings = allHosts(view).flatMap((host) => {
    const reading = currentReading(host);
    return reading === null ? [] : [[host.peer.address, reading] as const];
  });
  return { now: view.at, view, readings: new Map(readings), saved: {} };
});

/** Whether a result on polled data predicts a refusal: it blocks, or a mandatory check can't judge a host it read. */
const predictsRefusal = ({ level, mandatory, unread }: CheckRecord) =>
  level === 'block' || (level === 'unknown' && mandatory && !unread);

/**
 * Returns why a change is impossible or its pre-check would block, judged only by polled data, or null. Without a
 * target, the procedure's default target is used. `words` are the positional arguments of the change's command.
 */
export const preCheckBlockReason = (
  view: ClusterView,
  kind: ChangeKind,
  target: HostAddress | null,
  words: readonly string[] = [],
): Message | null => {
  const hosts = allHosts(view).map(({ peer }) => peer);
  const spec = procedures[kind];
  let chosenTarget = target;
  if (chosenTarget === null && spec.scope !== 'cluster') chosenTarget = spec.defaultTarget?.(view) ?? null;
  let params: StoredParams | undefined;
  try {
    params = spec.params?.resolveFromView?.(assignWords(spec.params.args, words).args, view);
  } catch (error) {
    if (error instanceof UsageProblem) return error.text;
    throw error;
  }
  const knownCluster = { inventory: { cluster: view.cluster, hosts }, view };
  const plan = planChange(kind, chosenTarget, knownCluster, params);
  // The change is impossible. `plan` has the reason as plain text, but the caller needs it as a Message.
  if (typeof plan === 'string') return findImpossibleReason(kind, chosenTarget, knownCluster);
  const [preCheck] = plan.steps(plan.initialState);
  const results = runChecks(
    preCheck?.preconditions.filter((condition) => !condition.onlyInPlan) ?? [],
    polledContext(view),
  );
  return results.find(predictsRefusal)?.because ?? null;
};
