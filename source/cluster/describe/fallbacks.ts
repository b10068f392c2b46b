import { groupsBy, largestFirst } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { isIpv4 } from '../../host/address.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { fastdpOverhead, fittingMtu, largestFastdpMtu } from '../../weave/fastdp-mtu.ts';
import type { ClusterView } from '../cluster-view.ts';
import { ipsecFaultsOf } from '../encryption.ts';
import { bridgeMtu, trafficPaths } from '../traffic/path-faults.ts';
import { type Fallback, fallbacks, hasStaleFlows } from '../transport.ts';
import { findWeavePort } from '../weave-port.ts';

// Weave carries packets by fast datapath (VXLAN in the kernel). If its heartbeats don't arrive, a link falls back to
// the slower sleeve. This file groups such links, and tells whether IPsec, the MTU or a blocked port is the cause.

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

/** Returns the advice to restart these hosts, so that weave writes its rules for IPsec. */
export function adviseRestartForIpsec(
  { peers }: Pick<ClusterView, 'peers'>,
  hosts: readonly HostAddress[],
): Message {
  const advice = 'Only a start of weave writes these rules. Restart it';
  if (hosts.length === 1) return msg`${advice} there: ${consoleCommand('restart', hostRef(hosts[0]))}.`;
  if (hosts.length === peers.length)
    return msg`${advice} on all peers: ${consoleCommand('restart', '--all')}.`;
  return msg`${advice} on each of these hosts, first: ${consoleCommand('restart', hostRef(hosts[0]))}.`;
}

type Diagnosis = { readonly because: Message; readonly remedy: Message };

/** Returns what keeps IPsec from working on these links; null if nothing is known. They then don't return by themselves. */
function diagnoseIpsec(view: Pick<ClusterView, 'peers'>, ends: readonly Fallback[]): Diagnosis | null {
  const faults = ipsecFaultsOf(view, ends).filter(({ state }) => state !== 'unguarded');
  const paths = trafficPaths(view).filter(({ id }) => faults.some(({ from }) => from === id));
  if (paths.length === 0) return null;
  const idsOf = (some: typeof paths) => some.map(({ id }) => id);
  const lacking = paths.filter(({ facts }) => knownValue(facts.missingIpsecModules)?.includes('esp4'));
  if (lacking.length > 0)
    return {
      because: msg`The kernel of ${listHosts(lacking)} can't load the module esp4, by which fast datapath encrypts. The links are still encrypted.`,
      remedy: msg`Install that module, or allow it in /etc/modprobe.d, and then restart weave there: ${consoleCommand('restart', hostRef(lacking[0]?.id))}. If sleeve is meant: ${consoleCommand('set', 'WEAVE_NO_FASTDP=1')}.`,
    };
  return {
    because: msg`Weave's rules for IPsec don't apply to these links on ${listHosts(paths)}, as after a reload of the firewall.`,
    remedy: msg`${adviseRestartForIpsec(view, idsOf(paths))} If the links stay on sleeve, weave's log there has an error about ipsec.`,
  };
}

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
export const diagnoseFallback = (view: Pick<ClusterView, 'peers'>, ends: readonly Fallback[]): Diagnosis => {
  const byIpsec = diagnoseIpsec(view, ends);
  if (byIpsec) return byIpsec;
  const hosts = ends.flatMap(({ from, to }) => [from, to]);
  const isEncrypted = ends.some(({ transport }) => transport.isEncrypted);
  const sleeveMtu = Math.min(...ends.flatMap(({ transport }) => transport.mtu ?? []));
  // Sleeve adds 62 bytes to each packet, or 86 with encryption.
  const pathMtu = sleeveMtu + (isEncrypted ? 86 : 62);
  const possibleMtu = largestFastdpMtu(pathMtu, isEncrypted);
  const paths = trafficPaths(view).filter(({ id }) => hosts.includes(id));
  // The largest MTU of these hosts' bridges; 0 if none is known.
  const mtu = Math.max(0, ...paths.map((path) => bridgeMtu(path) || 0));
  const isPathMtuTooSmall = possibleMtu < mtu;
  if (isPathMtuTooSmall) {
    const lowerMtu = consoleCommand('set', `WEAVE_MTU=${fittingMtu(pathMtu, isEncrypted)}`);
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
