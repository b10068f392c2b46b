import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import { type Direction, requestTimeout } from './direction.ts';
import type { Endpoint } from './endpoints.ts';
import { findDrops, type Trial } from './find-drops.ts';

// After a traffic test has lost packets, this finds the firewall rules that drop them: it sends the same packets again
// while `findDrops` watches the rules' counters. An endpoint is the test script on one host, and a direction is the
// test from one endpoint to another.

/** A kind of packet to send again. */
type Burst = {
  /** Its name in the `send` request to an endpoint. */
  readonly requestName: string;
  /** Its name for `findDrops`, which doesn't tell large pings from small ones. */
  readonly packetKind: Trial['packets'];
  /** Whether a direction with this test result has lost packets of this kind. */
  readonly isLost: (reach: Reach) => boolean;
};

const bursts: readonly Burst[] = [
  {
    requestName: 'ping',
    packetKind: 'ping',
    isLost: ({ result }) => result === 'none' || result === 'lossy',
  },
  { requestName: 'large', packetKind: 'ping', isLost: ({ result }) => result === 'no-large' },
  {
    requestName: 'tcp',
    packetKind: 'tcp',
    isLost: ({ result, isPingOnly }) => result === 'no-tcp' || (result === 'none' && !isPingOnly),
  },
];

/** Returns a small sample of these directions that still includes every sender and every receiver. */
const sampleDirections = (directions: readonly Direction[]): readonly Direction[] => {
  const bySender = new Map(directions.map((direction) => [direction.from, direction]));
  const byReceiver = new Map(directions.map((direction) => [direction.to, direction]));
  return [...new Set([...bySender.values(), ...byReceiver.values()])];
};

const sendBurst = (requestName: string, directions: readonly Direction[]) => {
  const requests = [...Map.groupBy(directions, ({ from }) => from)].map(([sender, outgoing]) => {
    const targets = outgoing.map(({ to }) => to.address).join(' ');
    return sender.channel.ask(`send ${requestName} ${targets}`, requestTimeout);
  });
  return Promise.all(requests);
};

const sendLookups = (dnsClients: readonly Endpoint[]) =>
  Promise.all(dnsClients.map(({ channel }) => channel.ask('send lookup dns', requestTimeout)));

/**
 * Returns, by host, the firewall rules that drop the packets of the `failed` directions or the DNS lookups of
 * `dnsClients`.
 */
export const searchFirewalls = (
  view: ClusterView,
  failed: readonly Direction[],
  dnsClients: readonly Endpoint[],
  ports: TrafficPorts,
) => {
  const trials: Trial[] = [];
  const probedEndpoints = new Set<Endpoint>();
  for (const { requestName, packetKind, isLost } of bursts) {
    const directions = sampleDirections(failed.filter(({ reach }) => isLost(reach)));
    if (directions.length > 0)
      trials.push({ packets: packetKind, send: () => sendBurst(requestName, directions) });
    for (const { from, to } of directions) probedEndpoints.add(from).add(to);
  }
  if (dnsClients.length > 0) trials.push({ packets: 'lookup', send: () => sendLookups(dnsClients) });

  // `asker` is the source address of an endpoint's lookups, and `server` their destination.
  const lookups = new Map<HostAddress, { readonly asker: string; readonly server?: string }>();
  for (const { id, asker, dnsAddress } of dnsClients)
    if (asker) lookups.set(id, { asker, server: dnsAddress });

  const watchedHosts = [...new Set([...probedEndpoints, ...dnsClients])].map(({ id }) => id);
  const watchedPackets = {
    ends: [...probedEndpoints].map(({ address }) => address),
    lookups,
    dnsPort: dnsClients[0]?.dnsPort,
  };
  return findDrops(view, watchedHosts, watchedPackets, trials, ports);
};
