import { listNames } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { type ClusterAddress, ownAddressesOf } from '../../../cluster/members/cluster-address.ts';
import { findPeerNetwork } from '../../../cluster/members/peer-network.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { CheckContext } from '../check.ts';
import { block, type CheckIssue, inconclusive, warn } from '../result.ts';

// A new host may have several IP addresses, and one must go into PEERS. These functions say what is wrong if none can
// be chosen, or if the host doesn't have the one given with --address.

const listOwnAddresses = ({ view }: CheckContext, id: HostAddress): string =>
  listNames(ownAddressesOf(view, id)?.map(({ ip }) => ip) ?? []) || 'no IPv4 address';

/**
 * Returns why a new host has no clear address in the cluster, or null. `howToChoose` completes a sentence of
 * advice.
 */
export const unclearAddressIssue = (
  context: CheckContext,
  id: HostAddress,
  address: ClusterAddress,
  howToChoose: string,
): CheckIssue => {
  switch (address.kind) {
    case 'unknown': {
      const advice = msg`Install iproute2 on ${hostRef(id)}.`;
      return inconclusive(
        msg`The addresses of ${hostRef(id)} are not known, because "ip addr" listed none there. ${advice}`,
      );
    }
    case 'none': {
      const advice = msg`Connect it to that network, or ${howToChoose}.`;
      return block(
        msg`${hostRef(id)} has no address on the peers' network (${listNames(address.networks)}). It has ${listOwnAddresses(context, id)}. ${advice}`,
      );
    }
    case 'behind-nat': {
      const advice = msg`To give the address that the NAT forwards to it, ${howToChoose}.`;
      return block(
        msg`The peers are behind a NAT: none has its address in PEERS on an interface. The public address of ${hostRef(id)} is not known, since ${address.ip} is only its inner one. ${advice}`,
      );
    }
    case 'several': {
      const advice = msg`To choose one, ${howToChoose}.`;
      return block(
        msg`${hostRef(id)} has several addresses that could go into PEERS: ${listNames(address.ips)}. ${advice}`,
      );
    }
    default:
      return null;
  }
};

/** Returns what speaks against the address that a person has given for a new host, or null. */
export const givenAddressIssue = (context: CheckContext, id: HostAddress, ip: string): CheckIssue => {
  const hostAddresses = ownAddressesOf(context.view, id);
  if (hostAddresses === undefined || hostAddresses.some((address) => address.ip === ip)) return null;
  if (findPeerNetwork(context.view).listed.includes(ip))
    return block(
      msg`${ip} is the address of a peer. ${hostRef(id)} has ${listOwnAddresses(context, id)}. Correct --address.`,
    );
  return warn(
    msg`${hostRef(id)} has ${listOwnAddresses(context, id)}, but not ${ip}. That is right only if a NAT forwards ${ip} to it.`,
  );
};
