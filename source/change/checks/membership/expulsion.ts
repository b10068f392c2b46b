import { commandLines, consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { hostPart, isHostIp } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { defineState, listField, type SavedState } from '../../saved-state.ts';
import type { CheckContext } from '../check.ts';
import { isAddressOfHost, lookUpHost, resolvePeerList, weavePeerName } from '../host-lookup.ts';

// Expels a peer on which nobody can stop weave, such as a stolen one. A person cuts it off on each other peer, and it is
// then removed as dead. A null route does that whatever firewall a host has, and the probe sees it. Only a new password
// keeps the host out if it gets another address.

/** The null routes by which the other peers had cut the host off at the pre-check. */
const state = defineState({ routes: listField('null-routes') });

/** Returns the addresses at which the peers are linked with a host, or dial it. Those of other hosts are left out. */
function addressesOf(context: CheckContext, id: HostAddress): readonly string[] {
  const { view } = context;
  const name = weavePeerName(context, id);
  const dialled = view.reports
    .flatMap(({ report }) => report.connections)
    .filter(({ peer, address }) => peer?.name === name || isAddressOfHost(context, address, id))
    .map(({ address }) => address);
  const isOfOtherPeer = (address: string) =>
    view.peers.some((peer) => peer.id !== id && resolvePeerList(context, [address]).includes(peer.id));
  return [...new Set([listEntryFor(view, id), ...dialled].map(hostPart))]
    .filter((address) => isHostIp(address) && !isOfOtherPeer(address))
    .sort();
}

/** Returns the way to expel a host that SSH doesn't reach. It names no removal yet, which must wait for the cut. */
export function adviseExpulsion(context: CheckContext, id: HostAddress): Message {
  if (isExpelled(context, id))
    return msg`${hostRef(id)} is cut off by null routes. Wait a minute, until no peer sees it.`;
  const addresses = addressesOf(context, id);
  const commands = (addresses.length > 0 ? addresses : ['ADDRESS']).map(
    (ip) => `ip route add unreachable ${ip}`,
  );
  return msg`If ${hostRef(id)} is stolen or out of your hands, expel it. Cut it off as root on each other peer:${commandLines(commands)}A minute later, open this plan again. It then leads on to the removal and a new password.`;
}

/** Returns the addresses of a host to which each other peer that answers has a null route. */
function nullRoutesTo(context: CheckContext, id: HostAddress): readonly string[] {
  const routes = context.view.peers
    .map((peer) => lookUpHost(context, peer.id))
    .filter((other) => other.id !== id && other.report !== null)
    .map(({ lastFacts }) => lastFacts?.nullRoutes ?? []);
  return (routes[0] ?? []).filter(
    (address) => isAddressOfHost(context, address, id) && routes.every((own) => own.includes(address)),
  );
}

/** Whether a host that SSH doesn't reach was cut off on purpose, so that it no longer matters whether it lives. */
export const isExpelled = (context: CheckContext, id: HostAddress): boolean =>
  lookUpHost(context, id).problem !== null && nullRoutesTo(context, id).length > 0;

/** Returns the next step for a host that was cut off on purpose, and that no peer sees any more; null for any other. */
export const adviceIfExpelled = (context: CheckContext, id: HostAddress): Message | null =>
  isExpelled(context, id)
    ? msg`${hostRef(id)} is cut off by null routes. Remove it, and then change the password: ${consoleCommand('remove-dead', hostRef(id))}.`
    : null;

export const captureExpulsion = (context: CheckContext, id: HostAddress): SavedState =>
  isExpelled(context, id) ? state.write({ routes: nullRoutesTo(context, id) }) : {};

/** Whether the pre-check has found the host cut off on purpose. */
export const wasExpelled = (saved: SavedState): boolean => state.read(saved).routes !== undefined;

/** Says what is left to do about an expelled host; undefined for any other. */
export function describeExpulsion(saved: SavedState, id: HostAddress): Message | undefined {
  const { routes } = state.read(saved);
  if (routes === undefined) return undefined;
  const commands = commandLines(routes.map((address) => `ip route del unreachable ${address}`));
  return msg`${hostRef(id)} can link again from another address, or when a peer reboots, until the cluster has a new password. Only after that, run on each peer:${commands}`;
}
