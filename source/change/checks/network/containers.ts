import { formatCount, listHosts, plural } from '../../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { Container } from '../../../host/containers.ts';
import { countContainers, survivesReset } from '../../../host/containers.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { analyzeStartup } from '../../../host/startup/startup.ts';
import { type Check, type CheckContext, checkOn, readsOn, withReads } from '../check.ts';
import { checkHostFacts, factsOfHosts, isWeaveStopped } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, warn } from '../result.ts';
import { containersOn } from '../running.ts';
import { describeWhenToMove } from './relocation.ts';

// Warns of the containers that don't get the weave network back by themselves after a change. That depends on
// the `method` by which each joined: `weave attach`, weave's Docker API `proxy`, or its Docker network `plugin`.

/** How many containers a warning lists by name. */
const NAMED_CONTAINERS = 5;

export const listSome = (names: readonly string[], separator = ' ', total = names.length): string => {
  const listed = names.slice(0, NAMED_CONTAINERS).join(separator);
  return total > NAMED_CONTAINERS ? `${listed} and ${formatCount(total - NAMED_CONTAINERS)} more` : listed;
};

/** Returns the containers on the weave network of a host; none if that is not known. */
export const attachedContainers = (context: CheckContext, id: HostAddress): readonly Container[] =>
  containersOn(context, id)?.attached ?? [];

/**
 * Summarises the containers on the weave network of these hosts. A host may list only some, so `total` can exceed the
 * number of `containers`. `names` is a short text with the first few, and `occupied` are the hosts that have any.
 */
export const describeContainers = (context: CheckContext, ids: readonly HostAddress[]) => {
  const occupied = ids.filter((id) => attachedContainers(context, id).length > 0);
  const containers = occupied.flatMap((id) => attachedContainers(context, id));
  const total = factsOfHosts(context, occupied).reduce(
    (sum, { containers: listing }) => sum + (listing?.known ? countContainers(listing.value) : 0),
    0,
  );
  const names = containers.map(({ name }) => name);
  return { containers, total, names: listSome(names, ' ', total), occupied };
};

/** Whether the unit of a host runs `weave reset`, so that each restart deletes weave's bridge. */
export const unitResetsWeave = (context: CheckContext, id: HostAddress): boolean =>
  factsOfHosts(context, [id]).some((facts) => analyzeStartup(facts).resets);

const warnIfContainersUnknown = (context: CheckContext, id: HostAddress) =>
  checkHostFacts(context, id, ({ containers: listing }) => {
    if (listing?.known !== false) return null;
    return warn(msg`Which containers on ${hostRef(id)} use weave is not known: ${listing.because}.`);
  });

/** Returns the warning about the containers of some hosts, or null if they are not at risk. */
export type ContainerRisk = (context: CheckContext, hosts: readonly HostAddress[]) => Message | null;

/** Creates a check that gives one warning for all containers on those of `ids` that are affected. */
export const containerCheck = (
  ids: readonly HostAddress[],
  title: Message,
  isAffected: (context: CheckContext, id: HostAddress) => boolean,
  risks: readonly ContainerRisk[],
): Check =>
  checkOn(readsOn(ids, 'attached'), 'containers', title, (context): CheckIssue => {
    const hosts = ids.filter((id) => isAffected(context, id));
    const issue = mergeIssues([
      ...risks.map((risk) => risk(context, hosts)).map((text) => text && warn(text)),
      ...hosts.map((id) => warnIfContainersUnknown(context, id)),
    ]);
    if (issue?.level !== 'warn') return issue;
    // The text varies as containers come and go.
    return { ...issue, varies: true, key: 'containers' };
  });

/** Says "3 containers on h1 will lose the weave network: a b c". Null if these hosts have none. */
function describeLoss(context: CheckContext, hosts: readonly HostAddress[]): Message | null {
  const { total, names, occupied } = describeContainers(context, hosts);
  if (total === 0) return null;
  return msg`${plural(total, 'container')} on ${listHosts(occupied)} will lose the weave network: ${names}`;
}

/** Names the containers that lose their entry point in a reset, in a sentence to append. Empty if there are none. */
function describeUnstartable(context: CheckContext, hosts: readonly HostAddress[]): string {
  const names = factsOfHosts(context, hosts).flatMap(({ containers }) => {
    const listing = knownValue(containers);
    return (listing?.attached ?? [])
      .filter(({ id, method }) => method === 'proxy' && !survivesReset(listing, id))
      .map(({ name }) => name);
  });
  return names.length > 0
    ? ` A container of weave's proxy can't start again afterwards, even if you stop it now, and must be recreated: ${listSome(names)}.`
    : '';
}

/** A stopped container loses no network, but one of the proxy loses its entry point like a running one. */
const lossOfStopped: ContainerRisk = (context, hosts) => {
  const broken = hosts.flatMap((host) => {
    const listing = containersOn(context, host);
    return (listing?.stoppedProxyIds ?? [])
      .filter((id) => !survivesReset(listing, id))
      .map((id) => ({ host, name: listing?.unattached?.find((one) => one.id === id)?.name ?? id }));
  });
  if (broken.length === 0) return null;
  const owners = listHosts([...new Set(broken.map(({ host }) => host))]);
  return msg`These stopped containers of weave's proxy on ${owners} can never start again after the reset: ${listSome(broken.map(({ name }) => name))}. Recreate any that you still need.`;
};

export const lossByResettingUnit: ContainerRisk = (context, hosts) => {
  const resetting = hosts.filter((id) => unitResetsWeave(context, id));
  const loss = describeLoss(context, resetting);
  return (
    loss &&
    msg`When the unit resets weave at its restart, ${loss}. Only those of weave's proxy get it back. Start each on another host first.${describeUnstartable(context, resetting)}`
  );
};

const lossByReset: ContainerRisk = (context, hosts) => {
  const loss = describeLoss(context, hosts);
  return (
    loss &&
    msg`When weave is reset, ${loss}. ${describeWhenToMove(context, hosts)}${describeUnstartable(context, hosts)}`
  );
};

/**
 * Warns of the containers that won't be back on the weave network after a restart of weave on these hosts. `isSpared`
 * leaves out a host that turns out to need no restart.
 */
export const warnOfContainersAtRestart = (
  ids: readonly HostAddress[],
  { isSpared }: { readonly isSpared?: (context: CheckContext, id: HostAddress) => boolean } = {},
): Check =>
  containerCheck(
    ids,
    msg`No container on ${listHosts(ids)} needs help to come back`,
    (context, id) => !isWeaveStopped(context, id) && !isSpared?.(context, id),
    [lossByResettingUnit],
  );

/** Warns of the containers that lose the weave network when weave is reset on these hosts. */
export const warnOfContainersAtReset = (...ids: readonly HostAddress[]): Check =>
  withReads(
    readsOn(ids, 'placement'),
    containerCheck(ids, msg`No container on ${listHosts(ids)} loses its network`, () => true, [
      lossByReset,
      lossOfStopped,
    ]),
  );
