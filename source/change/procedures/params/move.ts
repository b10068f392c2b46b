import { listNames } from '../../../base/text/formatting.ts';
import { msg } from '../../../base/text/message.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import { allHosts, type ClusterView } from '../../../cluster/cluster-view.ts';
import { editConfigCommand } from '../../../cluster/describe/naming.ts';
import { hostDisplayName } from '../../../cluster/describe/peer-status.ts';
import { ownAddressesOf } from '../../../cluster/members/cluster-address.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { findMoves, isListed, listedAddresses, type Move } from '../../../cluster/members/moves.ts';
import { hostPart, isHostIp, isIp, rangesOverlap } from '../../../host/address.ts';
import { currentReport } from '../../../host/host-state.ts';
import type { AddressChange, HostAddress } from '../../../host/inventory.ts';
import { addressesWithin } from '../../../host/own-addresses.ts';
import { isPeerName, isWeaveAddress } from '../../../remote/weave.ts';
import type { PeerName } from '../../../weave/peer-report.ts';
import type { Arguments, ParamsSpec, StoredParams } from '../../params.ts';
import { defineState, textField } from '../../saved-state.ts';
import { networkOption, parseNetwork } from './cluster-address.ts';

// Turns `move HOST ADDRESS` into the old and the new address of a peer. The old one is what the other hosts have in
// PEERS. The console's own config may know the host by that address, or by a name.

/** A peer's change of address. */
export type MoveParams = AddressChange & {
  /** Its entry in the config afterwards: the new address, unless the config has a name for it. */
  readonly host: HostAddress;
  /** The peer name that it had at the old address; null if nobody knows that any more. */
  readonly name: PeerName | null;
};

const moveState = defineState({
  from: textField('moved-from'),
  to: textField('moved-to'),
  host: textField('moved-host'),
  name: textField('moved-name'),
});

export const storeMove = (move: MoveParams): StoredParams => ({ saved: moveState.write(move) });

const restoreMove = ({ saved }: StoredParams): MoveParams | undefined => {
  const { from, to, host, name } = moveState.read(saved);
  // A null `name` is valid. Undefined means that the field is missing.
  if (!from || !to || !host || name === undefined) return undefined;
  const isValid =
    [from, to].every(isHostIp) && from !== to && isWeaveAddress(host) && (!name || isPeerName(name));
  return isValid ? { from, to, host, name } : undefined;
};

/** A move as it was typed: the peer's name or old address, and its new address or the network of that address. */
type MoveRequest = { readonly typedHost: string } & (
  | { readonly address: string }
  | { readonly network: string }
);

const readArguments = (args: Arguments): MoveRequest => {
  const { host, address } = args;
  const network = parseNetwork(args);
  if (typeof host === 'string' && address === undefined && network !== undefined)
    return { typedHost: host, network };
  if (typeof host !== 'string' || typeof address !== 'string')
    throw new UsageProblem('Name the host and its new address, as in: move h5 10.0.0.18');
  if (!isHostIp(address))
    throw new UsageProblem(
      `${JSON.stringify(address)} is not the IPv4 address of a host, such as 10.0.0.18.`,
    );
  if (host === address) throw new UsageProblem(`${address} is named twice. Name the old address first.`);
  if (network !== undefined && !rangesOverlap(address, network))
    throw new UsageProblem(
      `${address} is not in ${network}. Give either the new address for PEERS, or its network.`,
    );
  return { typedHost: host, address };
};

/**
 * Returns the single address in `found`, which lists a host's new addresses in `network`.
 * Throws UsageProblem if there is none, or several.
 */
const requireOneAddress = (typedHost: string, network: string, found: readonly string[]): string => {
  const [only, other] = found;
  if (only !== undefined && other === undefined) return only;
  const problem =
    only === undefined
      ? `No new address of ${typedHost} in ${network} is known`
      : `${typedHost} has several addresses in ${network}: ${listNames(found)}`;
  throw new UsageProblem(`${problem}. Nothing was changed. Name the address in place of --network.`);
};

/** Returns the old address of the host that `typedHost` names, which is its entry in PEERS. Throws UsageProblem. */
const findOldAddress = (
  typedHost: string,
  view: ClusterView,
  findHost: (typedHost: string) => HostAddress,
): string => {
  const isUsedByPeers = view.peers.some(({ host }) => {
    const listed = listedAddresses(host);
    const dialled = (currentReport(host)?.targets ?? []).map(hostPart);
    return [...listed, ...dialled].includes(typedHost);
  });
  const entry =
    isUsedByPeers && isIp(typedHost) ? typedHost : hostPart(listEntryFor(view, findHost(typedHost)));
  if (isHostIp(entry)) return entry;
  throw new UsageProblem(
    `PEERS has ${typedHost} as ${entry}, which is no IPv4 address. ` +
      'If that is a name, correct it in DNS or /etc/hosts instead.',
  );
};

/** Throws UsageProblem unless the config will lead to the host after its move. */
function requireConfigEntry(view: ClusterView, id: HostAddress, { from, to }: AddressChange): void {
  const entry = allHosts(view).find(({ peer }) => peer.address === id || peer.address === from)?.peer;
  if (entry === undefined)
    throw new UsageProblem(
      msg`The config has neither ${from} nor ${to}. Add ${to} first: ${editConfigCommand(view)}`,
    );
  const isRewrittenByMove = entry.address === from;
  const sshGoesToOldAddress = entry.host === from;
  if (sshGoesToOldAddress && !isRewrittenByMove) {
    const advice = msg`Correct that first, in your ssh_config or with: ${editConfigCommand(view)}`;
    throw new UsageProblem(msg`SSH reaches ${id} at its old address ${from}. ${advice}`);
  }
}

/**
 * Returns the host at the old address and its peer name, each null if it is not known. Throws UsageProblem if the new
 * address belongs to another peer.
 */
function identifyPeer(
  typedHost: string,
  view: ClusterView,
  { from, to }: AddressChange,
  detectedMove: Move | undefined,
) {
  const { hostOf } = view.identities;
  const hostAtOld = detectedMove?.host ?? hostOf(from);
  const hostAtNew = hostOf(to);
  const peerNameOf = (id: HostAddress | null) => view.peers.find((peer) => peer.id === id)?.name ?? null;
  // An unsure detection is trusted only if the person named the peer itself, and not just its old address.
  const trustsDetection = detectedMove && (detectedMove.isSure || typedHost !== from);
  const name = trustsDetection ? detectedMove.name : peerNameOf(hostAtOld);
  const isSamePeer = hostAtNew === hostAtOld || (name !== null && peerNameOf(hostAtNew) === name);
  // If one PEERS has both addresses, they belong to two peers, unless both are known to lead to the same one.
  const areBothListed = isListed(view, from, to);
  if (areBothListed && !isSamePeer) {
    const which = hostAtNew === null ? '' : `, ${hostDisplayName(view, hostAtNew)}`;
    throw new UsageProblem(
      `${to} is the address of another peer${which}. Check the new address of ${typedHost}.`,
    );
  }
  return { hostAtOld, name };
}

/** Finds out which peer has moved from where. Throws UsageProblem. */
const resolveMove = (
  args: Arguments,
  view: ClusterView,
  findHost: (typedHost: string) => HostAddress,
): StoredParams => {
  const request = readArguments(args);
  const { typedHost } = request;
  // The console may have noticed the move by itself.
  const detectedMove = findMoves(view).find(({ from, host, nickname, name }) =>
    [from, host, nickname, name].includes(typedHost),
  );
  const from = detectedMove?.from ?? findOldAddress(typedHost, view, findHost);
  const addressIn = (network: string): string => {
    if (detectedMove && rangesOverlap(detectedMove.to, network)) return detectedMove.to;
    const addresses = ownAddressesOf(view, detectedMove?.host ?? findHost(typedHost)) ?? [];
    return requireOneAddress(
      typedHost,
      network,
      addressesWithin(addresses, network).filter((ip) => ip !== from),
    );
  };
  const to = 'address' in request ? request.address : addressIn(request.network);
  if (from === to)
    throw new UsageProblem(
      `${typedHost} is known at ${to} already. If a peer still has its old address, name that.`,
    );

  const { hostAtOld, name } = identifyPeer(typedHost, view, { from, to }, detectedMove);
  // A host that the config knows by a name keeps that entry.
  const host = hostAtOld !== null && hostAtOld !== from ? hostAtOld : to;
  requireConfigEntry(view, host, { from, to });
  return storeMove({ from, to, host, name: name !== null && isPeerName(name) ? name : null });
};

/** The arguments of `move`, and how the peer and its old address are found. */
export const moveParams: ParamsSpec<MoveParams> = {
  args: {
    host: { syntax: '<HOST>', description: 'the peer that has moved: its name, or its old address' },
    address: { syntax: '<ADDRESS>', description: 'the IP address that it has now', replacedBy: 'network' },
    network: networkOption,
  },
  example: { host: '127.77.0.15', address: '127.78.0.15' },
  validate: readArguments,
  resolve: (args, { view, findHost }) => resolveMove(args, view, (typedHost) => findHost(typedHost).address),
  // For a move that a finding suggests. That names the host by its address, which needs no lookup.
  resolveFromView: (args, view) => resolveMove(args, view, (typedHost) => typedHost),
  restore: restoreMove,
  addressChange: (stored) => {
    const move = restoreMove(stored);
    // The config changes only if it has the host by its address, and not by a name.
    return move?.host === move?.to ? move : undefined;
  },
  toArguments: (saved) => {
    const { from, to } = moveState.read(saved);
    return { host: from ?? undefined, address: to ?? undefined };
  },
};
