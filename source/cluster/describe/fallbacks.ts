import { groupsBy, largestFirst } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { isIpv4 } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ClusterView } from '../cluster-view.ts';
import { bridgeMtu, trafficPaths } from '../traffic/path-faults.ts';
import { type Fallback, fallbacks, hasStaleFlows } from '../transport.ts';
import { findWeavePort } from '../weave-port.ts';

// Weave carries packets by fast datapath (VXLAN in the kernel). If its heartbeats don't arrive, a link falls back to
// the slower sleeve. This file groups such links, and tells a path with too small an MTU from a blocked port.

/** Links that fell back from fast datapath to sleeve, and that have one host in common, and so probably one cause. */
type FallbackGroup = {
  readonly host: HostAddress;
  readonly partners: readonly HostAddress[];
  /** The ends of these links that use sleeve. Each end of a link falls back by itself. */
  readonly ends: readonly Fallback[];
};

/** Groups fallbacks around the hosts that most of them involve. */
export const groupFallbacks = (all: readonly Fallback[]): readonly FallbackGroup[] => {
  const byHost = all.flatMap((end) => [
    { host: end.from, partner: end.to, end },
    { host: end.to, partner: end.from, end },
  ]);
  const [busiest] = groupsBy(byHost, ({ host }) => host).sort(largestFirst);
  if (busiest === undefined) return [];
  const { host } = busiest[0];
  return [
    {
      host,
      partners: [...new Set(busiest.map(({ partner }) => partner))],
      ends: busiest.map(({ end }) => end),
    },
    ...groupFallbacks(all.filter(({ from, to }) => from !== host && to !== host)),
  ];
};

/** Groups the fallbacks with stale flows: cached kernel rules that still send containers' packets by fast datapath. */
export const groupStaleLinks = (view: Pick<ClusterView, 'peers'>): readonly FallbackGroup[] =>
  groupFallbacks(fallbacks(view).filter((end) => hasStaleFlows(view, end)));

/** Returns the headline for the links of a host that use sleeve. */
export const describeFallbacks = (host: HostAddress, partners: readonly HostAddress[]): Message => {
  const links = partners.length > 1 ? 'links' : 'link';
  return msg`The ${links} of ${hostRef(host)} to ${listHosts(partners)} fell back to sleeve`;
};

/** Returns how many bytes fast datapath adds to each packet of a container. */
const fastdpOverhead = (isEncrypted: boolean): number => (isEncrypted ? 84 : 50);

/**
 * Returns the largest MTU of fast datapath on a path where sleeve has measured `sleeveMtu`.
 * Sleeve adds 62 bytes to each packet, or 86 with encryption. ESP pads to a multiple of 4.
 */
const largestFastdpMtu = (sleeveMtu: number, isEncrypted: boolean): number => {
  const room = sleeveMtu + (isEncrypted ? 86 : 62) - fastdpOverhead(isEncrypted);
  return isEncrypted ? Math.floor(room / 4) * 4 : room;
};

/** Returns the advice to check by ping that the path of a link carries packets of `size` bytes. */
const pathMtuAdvice = ({ from, address }: Fallback, size: number): Message => {
  // The headers of IP and ICMP take 28 bytes.
  const ping = `ping -c 3 -M do -s ${size - 28} ${address}`;
  return msg`If that is open, check on ${hostRef(from)} that the path carries ${size} bytes:${commandLines([ping])}`;
};

/**
 * Returns the likely reason why these links don't use fast datapath, and its cure.
 * Sleeve's measurement of the path MTU may be outdated: it notices a smaller MTU only when it carries large packets.
 */
export const diagnoseFallback = (
  view: Pick<ClusterView, 'peers'>,
  ends: readonly Fallback[],
): { readonly because: Message; readonly remedy: Message } => {
  const hosts = ends.flatMap(({ from, to }) => [from, to]);
  const isEncrypted = ends.some(({ transport }) => transport.isEncrypted);
  const sleeveMtu = Math.min(...ends.flatMap(({ transport }) => transport.mtu ?? []));
  const possibleMtu = largestFastdpMtu(sleeveMtu, isEncrypted);
  const paths = trafficPaths(view).filter(({ id }) => hosts.includes(id));
  // The largest MTU of these hosts' bridges; 0 if none is known.
  const mtu = Math.max(0, ...paths.map((path) => bridgeMtu(path) || 0));
  const isPathMtuTooSmall = possibleMtu < mtu;
  if (isPathMtuTooSmall) {
    const lowerMtu = consoleCommand('set', `WEAVE_MTU=${possibleMtu - (possibleMtu % 4)}`);
    return {
      because:
        `The path between these hosts has room for an MTU of ${possibleMtu} inside weave, ` +
        `and fast datapath is set to ${mtu}.`,
      remedy: msg`Raise the MTU of that path, or lower that of weave: ${lowerMtu}`,
    };
  }

  const port = `UDP port ${findWeavePort(view, ...hosts) + 1}`;
  const needed = isEncrypted ? `${port} and ESP (IP protocol 50)` : port;
  const because =
    "The heartbeats of fast datapath don't arrive. " +
    `Something blocks ${needed}, or the MTU of the path has shrunk.`;
  const openPort =
    `Open ${needed} between these hosts, in both directions. ` +
    'The links then return to fast datapath by themselves.';
  const end = ends.find(({ address }) => isIpv4(address));
  if (end === undefined || mtu === 0) return { because, remedy: openPort };
  return { because, remedy: msg`${openPort} ${pathMtuAdvice(end, mtu + fastdpOverhead(isEncrypted))}` };
};
