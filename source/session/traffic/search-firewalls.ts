import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Reach } from '../../remote/traffic.ts';
import type { TrafficPorts } from './channel.ts';
import type { Endpoint } from './endpoints.ts';
import { findDrops, type Trial } from './find-drops.ts';
import { requestTimeout, type Way } from './way.ts';

/** A kind of packets that can be sent again: its word in a request to an end, and the results that say that it gets lost. */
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

/** Returns as few of these ways as leave every host with one that it sends on, and one that it receives on. */
const fewWays = (ways: readonly Way[]): readonly Way[] => {
  const bySender = new Map(ways.map((way) => [way.from, way]));
  const byReceiver = new Map(ways.map((way) => [way.to, way]));
  return [...new Set([...bySender.values(), ...byReceiver.values()])];
};

const sendBurst = (word: string, ways: readonly Way[]) => {
  const requests = [...Map.groupBy(ways, ({ from }) => from)].map(([sender, own]) => {
    const targets = own.map(({ to }) => to.address).join(' ');
    return sender.channel.ask(`send ${word} ${targets}`, requestTimeout);
  });
  return Promise.all(requests);
};

const sendLookups = (askers: readonly Endpoint[]) =>
  Promise.all(askers.map(({ channel }) => channel.ask('send lookup dns', requestTimeout)));

/** Sends the packets of failed ways and the lookups of `askers` once more, while the hosts at their ends watch their firewalls. */
export const searchFirewalls = (
  view: ClusterView,
  failed: readonly Way[],
  askers: readonly Endpoint[],
  ports: TrafficPorts,
) => {
  const trials: Trial[] = [];
  const ends = new Set<Endpoint>();
  for (const { word, packets, isLost } of bursts) {
    const ways = fewWays(failed.filter(({ reach }) => isLost(reach)));
    if (ways.length > 0) trials.push({ packets, send: () => sendBurst(word, ways) });
    for (const { from, to } of ways) ends.add(from).add(to);
  }
  if (askers.length > 0) trials.push({ packets: 'lookup', send: () => sendLookups(askers) });

  const lookups = new Map<HostAddress, { readonly asker: string; readonly server?: string }>();
  for (const { id, asker, dnsAddress } of askers) if (asker) lookups.set(id, { asker, server: dnsAddress });

  const watchers = [...new Set([...ends, ...askers])].map(({ id }) => id);
  const sought = { ends: [...ends].map(({ address }) => address), lookups, dnsPort: askers[0]?.dnsPort };
  return findDrops(view, watchers, sought, trials, ports);
};
