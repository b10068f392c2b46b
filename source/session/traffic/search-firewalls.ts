import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import { type Direction, requestTimeout } from './direction.ts';
import type { Endpoint } from './endpoints.ts';
import { findDrops, type Trial } from './find-drops.ts';

/** A kind of packet to resend. `word` names it in a `send` request, and `isLost` tells if a result shows its loss. */
type Burst = {
  readonly word: string;
  readonly packets: Trial['packets'];
  readonly isLost: (reach: Reach) => boolean;
};

const bursts: readonly Burst[] = [
  { word: 'ping', packets: 'ping', isLost: ({ result }) => result === 'none' || result === 'lossy' },
  { word: 'large', packets: 'ping', isLost: ({ result }) => result === 'no-large' },
  {
    word: 'tcp',
    packets: 'tcp',
    isLost: ({ result, isPingOnly }) => result === 'no-tcp' || (result === 'none' && !isPingOnly),
  },
];

/** Returns a small sample of these directions that still includes every sender and every receiver. */
const sampleDirections = (directions: readonly Direction[]): readonly Direction[] => {
  const bySender = new Map(directions.map((direction) => [direction.from, direction]));
  const byReceiver = new Map(directions.map((direction) => [direction.to, direction]));
  return [...new Set([...bySender.values(), ...byReceiver.values()])];
};

const sendBurst = (word: string, directions: readonly Direction[]) => {
  const requests = [...Map.groupBy(directions, ({ from }) => from)].map(([sender, outgoing]) => {
    const targets = outgoing.map(({ to }) => to.address).join(' ');
    return sender.channel.ask(`send ${word} ${targets}`, requestTimeout);
  });
  return Promise.all(requests);
};

const sendLookups = (askers: readonly Endpoint[]) =>
  Promise.all(askers.map(({ channel }) => channel.ask('send lookup dns', requestTimeout)));

/**
 * Sends the packets of failed directions and the lookups of `askers` once more, while the hosts at their ends watch
 * their firewalls.
 */
export const searchFirewalls = (
  view: ClusterView,
  failed: readonly Direction[],
  askers: readonly Endpoint[],
  ports: TrafficPorts,
) => {
  const trials: Trial[] = [];
  const ends = new Set<Endpoint>();
  for (const { word, packets, isLost } of bursts) {
    const directions = sampleDirections(failed.filter(({ reach }) => isLost(reach)));
    if (directions.length > 0) trials.push({ packets, send: () => sendBurst(word, directions) });
    for (const { from, to } of directions) ends.add(from).add(to);
  }
  if (askers.length > 0) trials.push({ packets: 'lookup', send: () => sendLookups(askers) });

  const lookups = new Map<HostAddress, { readonly asker: string; readonly server?: string }>();
  for (const { id, asker, dnsAddress } of askers) if (asker) lookups.set(id, { asker, server: dnsAddress });

  const watchers = [...new Set([...ends, ...askers])].map(({ id }) => id);
  const sought = { ends: [...ends].map(({ address }) => address), lookups, dnsPort: askers[0]?.dnsPort };
  return findDrops(view, watchers, sought, trials, ports);
};
