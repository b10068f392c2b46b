import { formatIpv4 } from '../../host/address.ts';
import { formatPeer, hasDiscovery, type Weaver } from './host.ts';
import { tokensWithSize } from './ring.ts';
import { formatGoTime } from './timeline.ts';
import { listStaleFlows, usesFastdp } from './transport.ts';
import type { World } from './world.ts';

// Builds the status report of a `Weaver`, a simulated weave router. Its `ends` are its sides of the open links, and its
// `targets` the addresses that it dials.

const UNMEASURED_MTU = 65_535;

/** Returns `Router.Connections` of the report (weave's `status.go`): open connections, then failed and waiting ones. */
export const connections = (world: World, weaver: Weaver) => {
  const encrypted = weaver.options.password !== null;
  // A link uses fast datapath (`fastdp`), with the MTU of the bridge, or `sleeve`, which measures its own.
  const measuredSleeveMtu = encrypted ? 1414 : 1438;
  const open = [...weaver.ends].map((end) => {
    const { address, outbound, link, peer } = end;
    const name = usesFastdp(world, end) ? 'fastdp' : 'sleeve';
    const sleeveMtu = link.established ? measuredSleeveMtu : UNMEASURED_MTU;
    const info = `${name} ${formatPeer(peer)}`;
    return {
      Address: address,
      Outbound: outbound,
      State: link.established ? 'established' : 'pending',
      Info: encrypted ? `encrypted   ${info}` : info,
      Attrs: {
        ...(encrypted ? { encrypted } : {}),
        mtu: name === 'fastdp' ? weaver.host.path.mtu : sleeveMtu,
        name,
      },
    };
  });
  const closed = [...weaver.targets].flatMap(([Address, { state, lastError, tryAfter }]) => {
    const row = (State: string, Info: string) => [{ Address, Outbound: true, State, Info, Attrs: null }];
    if (state === 'attempting') return row(lastError === null ? 'connecting' : 'retrying', lastError ?? '');
    if (state !== 'waiting') return [];
    const next =
      tryAfter === null ? 'never' : formatGoTime(world.epoch + tryAfter, tryAfter - weaver.startedAt);
    return lastError === null
      ? row('waiting', `until: ${next}`)
      : row('failed', `${lastError}, retry: ${next}`);
  });
  return [...open, ...closed];
};

/**
 * Returns the peers in a weaver's report.
 * Of two peers with one name weave knows only one: the connected one, else the newer one.
 */
const peersOf = (weaver: Weaver): Weaver[] => {
  const linked = new Set([...weaver.ends].map(({ peer }) => peer));
  const others = [...weaver.known.keys()].sort(
    (a, b) => Number(linked.has(a)) - Number(linked.has(b)) || a.startedAt - b.startedAt,
  );
  // The map keeps the last peer of each name, so the preferred ones are sorted last.
  return [...new Map([...others, weaver].map((peer) => [peer.name, peer])).values()];
};

/** Returns null for an empty list, as Go's JSON has it. */
const orNull = <T>(items: T[]): T[] | null => (items.length === 0 ? null : items);

/**
 * Builds the JSON status report of a simulated weave router, with the fields that the console asks for. The order of
 * the lists is random, as in weave.
 */
export const buildWeaveReport = (world: World, weaver: Weaver) => {
  const { election, options, ring } = weaver;
  const peers = peersOf(weaver);
  const flows = listStaleFlows(world, weaver);
  const names = new Set(peers.map(({ name }) => name));
  return {
    Ready: true,
    Version: weaver.version,
    Router: {
      Name: weaver.name,
      NickName: weaver.nickname,
      Encryption: options.password !== null,
      ProtocolMinVersion: 1,
      ProtocolMaxVersion: 2,
      PeerDiscovery: hasDiscovery(weaver),
      TerminationCount: weaver.terminations,
      Interface: weaver.host.path.hasFastdp ? 'datapath (via ODP)' : 'vethwe-pcap (via pcap)',
      ...(flows.length > 0 && { OverlayDiagnostics: { fastdp: { Flows: flows } } }),
      Targets: orNull(world.dice.shuffle(weaver.direct)),
      Connections: orNull(world.dice.shuffle(connections(world, weaver))),
      Peers: world.dice.shuffle(peers).map(({ name, nickname }) => ({ Name: name, NickName: nickname })),
    },
    IPAM: {
      Paxos: election && { Elector: true, KnownNodes: election.known.size, Quorum: election.quorum },
      Range: options.range,
      RangeNumIPs: ring.range.size,
      ActiveIPs: weaver.allocated.length,
      DefaultSubnet: options.range,
      Entries: orNull(
        tokensWithSize(ring).map(({ start, size, owner, version }) => ({
          Token: formatIpv4(start),
          Size: size,
          Peer: owner,
          Nickname: ring.nicknames.get(owner) ?? '',
          IsKnownPeer: names.has(owner),
          Version: version,
        })),
      ),
      PendingClaims: null,
      PendingAllocates: null,
    },
  };
};

/** The JSON report of a simulated weave router, as `buildWeaveReport` builds it. */
export type WeaveReport = ReturnType<typeof buildWeaveReport>;
