import { decodeSocketAddress } from './address.ts';
import { readDeviceAddresses } from './own-addresses.ts';
import type { ProbeFields } from './probe-fields.ts';

// Parses which ports and network interfaces (links) a host uses, so that a conflict is seen before weave starts. The
// probe prints sockets in the hex notation of /proc/net/tcp:
//
//   = port-in-use tcp 1A7F 00000000      6783/tcp on all addresses

/** An open port, as in `22/tcp`, and its IPv4 address if it has one. 0.0.0.0 stands for all, and `::` may. */
type Socket = { readonly port: string; readonly address: string | null };

export type InUse = {
  readonly sockets: readonly Socket[];
  /** The links with an address that may be a bridge of Docker. */
  readonly links: readonly string[];
  /** The first IPv4 address of each link. */
  readonly linkAddresses: ReadonlyMap<string, string>;
};

const readSockets = (fields: ProbeFields): readonly Socket[] =>
  fields.all('port-in-use').flatMap((line) => {
    const [, protocol, hexPort, hexAddress = ''] =
      /^(tcp|udp) ([\dA-F]{4})(?: ([\dA-F]+))?$/.exec(line) ?? [];
    if (hexPort === undefined) return [];
    const port = `${Number.parseInt(hexPort, 16)}/${protocol}`;
    const address = decodeSocketAddress(hexAddress) ?? null;
    return { port, address: address !== '::' && address?.includes(':') ? null : address };
  });

/** Reads the ports and links in use from the probe's output; undefined if it was not asked for them. */
export const readInUse = (fields: ProbeFields): InUse | undefined => {
  if (!fields.first('ports-known')) return undefined;
  const linksOf = (routes: readonly string[]) =>
    routes.flatMap((line) => / dev ([\w.-]{1,15})/.exec(line)?.[1] ?? []);
  const routes = fields.all('route');
  const nonDockerLinks = ['weave', ...linksOf(routes.filter((line) => line.startsWith('default')))];
  return {
    sockets: readSockets(fields),
    links: linksOf(routes).filter((link) => !nonDockerLinks.includes(link)),
    linkAddresses: new Map(
      readDeviceAddresses(fields)
        ?.toReversed()
        .map(({ device, ip }) => [device, ip]),
    ),
  };
};
