import { formatIpv4, ipv4Range, rangesOverlap } from './address.ts';
import type { ProbeFields } from './probe-fields.ts';

/** An IPv4 address of a host at which other hosts may reach it, with its subnet in CIDR notation. */
export type OwnAddress = { readonly ip: string; readonly subnet: string };

/** The bridges of weave, Docker and libvirt. Their addresses lead only to the guests of one host. */
const GUEST_BRIDGE = /^(?:weave|docker\d+|docker_gwbridge|br-[\da-f]{12}|virbr\d+)$/;

const MAX_ADDRESSES = 256;

/**
 * Reads the lines of `ip -o -4 addr show`, without loopback. Returns undefined if the host didn't list its addresses.
 */
export const readDeviceAddresses = (fields: ProbeFields) => {
  const lines = fields.all('address');
  if (lines.length === 0) return undefined;
  return lines.slice(0, MAX_ADDRESSES).flatMap((line) => {
    const [, device = '', ip = '', bits = '32'] =
      /^\d+: (\S+) +inet ((?:\d{1,3}\.){3}\d{1,3})(?:\/(\d\d?))? .*scope global/.exec(line) ?? [];
    const cidr = `${ip}/${bits}`;
    const range = ipv4Range(cidr);
    return range === null ? [] : { device, ip, cidr, subnet: `${formatIpv4(range[0])}/${bits}` };
  });
};

/** Reads the addresses at which other hosts may reach this one; undefined if the host didn't list them. */
export const readOwnAddresses = (fields: ProbeFields): readonly OwnAddress[] | undefined =>
  readDeviceAddresses(fields)?.flatMap(({ device, ip, subnet }) =>
    GUEST_BRIDGE.test(device) ? [] : { ip, subnet },
  );

/** Returns those of a host's addresses that are in a network, given in CIDR notation. */
export const addressesWithin = (addresses: readonly OwnAddress[], network: string): readonly string[] => [
  ...new Set(addresses.map(({ ip }) => ip).filter((ip) => rangesOverlap(ip, network))),
];
