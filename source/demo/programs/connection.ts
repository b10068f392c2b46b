import type { Machine } from '../machine/machine.ts';
import { type Container, type Host, runningWeaver } from '../world/host.ts';
import { lookUpName, sendPackets } from '../world/traffic.ts';
import { hasStaleFlows } from '../world/transport.ts';
import { printed, result, type StandIn } from './command.ts';
import { weaveIsNotRunning } from './docker-containers.ts';

// The demo's replacement for `connection/inside.sh`, the script that tests DNS and connections from inside a container.

/**
 * Where the demo's services listen, in the notation of /proc/net/tcp: ports 80, 5432, 6379 and 5672, and
 * 127.0.0.1:8080.
 */
const LISTENERS: Readonly<Record<string, string>> = {
  web: '00000000:0050',
  db: '00000000:1538',
  cache: '00000000:18EB',
  queue: '00000000:1628',
  report: '0100007F:1F90',
};

const listenerOf = ({ name }: Container): string => LISTENERS[name.replace(/-.*/, '')] ?? '';
const addressOf = ({ addresses }: Container): string => addresses[0]?.replace(/\/.*/, '') ?? '-';
const linkedContainers = (hosts: Iterable<Host>) =>
  [...hosts].flatMap((host) =>
    host.containers.filter(({ link }) => link !== null).map((container) => ({ host, container })),
  );

/** Simulates a container's DNS lookup. Returns the line `lookup RESULT SERVER SOURCE ADDRESS...`. */
const lookUp = ({ world, host }: Machine, name: string): string => {
  if (lookUpName(host) !== 'ok') return 'lookup silent 172.17.0.1 172.17.0.2';
  const fullName = name.includes('.') ? name.replace(/\.$/, '') : `${name}.weave.local`;
  const hosts = [...world.hosts.values()].filter(runningWeaver);
  const containerAddresses = linkedContainers(hosts)
    .filter(({ container }) => container.dnsNames.includes(fullName))
    .map(({ container }) => addressOf(container));
  const foreignAddresses = hosts
    .flatMap(({ path }) => path.foreignNames)
    .filter((entry) => entry.name === fullName)
    .map(({ address }) => address);
  const found = [...containerAddresses, ...foreignAddresses];
  return found.length > 0
    ? `lookup found 172.17.0.1 - ${found.join(' ')}`
    : 'lookup missing 172.17.0.1 172.17.0.2';
};

/**
 * Simulates a TCP connection to an address, or a ping if `port` is `-`. Returns two words, such as `refused yes`:
 * the result (pinged, open, refused, lost, or no-large if only small packets pass), and whether the address answered
 * ARP (yes, no, or `-` for not known).
 */
const reach = ({ world, host }: Machine, from: Container, address: string, port: string): string => {
  const to = linkedContainers(world.hosts.values()).find(({ container }) => addressOf(container) === address);
  if (to?.container.link !== 'ok' || from.link !== 'ok') return 'lost no';
  const packets = sendPackets(world, host, to.host);
  // After a link has fallen back from fast datapath, the kernel's old flows still send packets the broken way.
  const isStale = [...(host.weaver?.ends ?? [])].some(
    (end) => end.peer.host === to.host && hasStaleFlows(world, end),
  );
  if (packets === 'none' || isStale) return 'lost -';
  const answered = (word: string) => `${packets === 'no-large' ? packets : word} -`;
  if (port === '-') return answered('pinged');
  if (packets === 'no-tcp') return 'lost yes';
  // `00000000:0050` (0.0.0.0:80) becomes 0x0050. A loopback listener gives NaN, and no listener 0: both are refused.
  const openPort = Number(listenerOf(to.container).replace('00000000:', '0x'));
  return Number(port) === openPort ? answered('open') : 'refused yes';
};

/** Answers as `connection/inside.sh` does, but only asks the simulation. No packet is sent. */
export const insideContainer: StandIn = (machine, [pid, request, nameOrPort = '', ...addresses]) => {
  const from = machine.host.containers.find((container) => String(container.pid) === pid);
  if (from === undefined || runningWeaver(machine.host) === null) return weaveIsNotRunning(machine);
  if (request === 'lookup') return printed([lookUp(machine, nameOrPort)]);
  if (request === 'listeners') return result(0, `listeners ${listenerOf(from)}\n`);
  if (request === 'loss') {
    const lostPings = (to: string) => (reach(machine, from, to, '-').startsWith('lost') ? 60 : 0);
    return printed(addresses.map((to) => `loss ${to} ${lostPings(to)}/60`));
  }
  if (request !== 'reach') return result(0);
  const attempts = addresses.map(
    (to) => `to ${to} ${reach(machine, from, to, nameOrPort)} ${addressOf(from)}`,
  );
  return printed(attempts);
};
