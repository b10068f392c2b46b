import { formatIpv4, hostPart, ipv4Range, isIpv4 } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';

// A host may have one IP address for SSH, which the config has, and another in PEERS. A host that has never answered
// can't say which entry of PEERS is its own, so this file guesses that if no record tells.

const toNumber = (ip: string): number => ipv4Range(ip)?.[0] ?? 0;

/** Returns the entries of a host's PEERS, and the addresses to which the names among them resolve there. */
const resolvedEntries = ({ lastReading }: HostState): readonly string[] => {
  const facts = lastReading?.facts;
  const entries = launchPeers(facts) ?? [];
  return [...entries, ...Object.values(facts?.file.resolved ?? {})];
};

/**
 * Returns the addresses in PEERS of hosts that were never read, and that the config has only by their login addresses.
 * That works where a site numbers its hosts alike in both networks, as in 10.0.0.14 and 10.0.1.14.
 * At least two peers must show that, and none may differ.
 */
export const inferFromNumbering = (
  hosts: readonly HostState[],
): readonly (readonly [ip: string, id: HostAddress])[] => {
  const withIpLogin = hosts.filter(({ peer }) => isIpv4(peer.host));
  const unread = withIpLogin.filter(
    ({ lastReading, lastReport }) => lastReading === null && lastReport === null,
  );
  if (unread.length === 0) return [];
  const entries = new Set(hosts.flatMap(resolvedEntries));
  const listed = new Set([...entries].map(hostPart));
  // For each host that was read: its address in PEERS minus its login address.
  const offsets = withIpLogin.flatMap(({ peer, lastReading }) => {
    const listedAddress = knownValue(lastReading?.facts.addresses)?.find(({ ip }) => listed.has(ip));
    return listedAddress ? toNumber(listedAddress.ip) - toNumber(peer.host) : [];
  });
  const [offset = 0] = offsets;
  const isConsistent = offsets.length >= 2 && offsets.every((other) => other === offset);
  if (offset === 0 || !isConsistent) return [];
  return unread.flatMap(({ peer }) => {
    const ip = formatIpv4(toNumber(peer.host) + offset);
    return listed.has(ip) && !listed.has(peer.address) ? [[ip, peer.address] as const] : [];
  });
};
