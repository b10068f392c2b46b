import { createServer } from 'node:http';
import type { Duplex } from 'node:stream';
import { DNS_NAMES_TEMPLATE } from '../remote/containers.ts';
import { PROJECTION } from '../remote/report.ts';
import { renderSummary, SUMMARY_TEMPLATE } from '../weave/report-summary.ts';
import { formatPeer, type Host, runningWeaver, type Weaver } from './world/host.ts';
import { buildWeaveReport, connections } from './world/report.ts';
import { usesFastdp } from './world/transport.ts';
import type { World } from './world/world.ts';

// Simulates weave's HTTP status port for the demo. A `Weaver` is the simulated weave process of a host.

/** For each Go template that the console sends as `/report?format=`, a function with the same output. */
const renderersByFormat = new Map([
  [PROJECTION, JSON.stringify],
  [SUMMARY_TEMPLATE, renderSummary],
]);

/**
 * Returns the output of `DNS_NAMES_TEMPLATE`. It has a line `CONTAINER_ID REMOVED_AT NAME ADDRESS` for each DNS name,
 * where REMOVED_AT is 0 for a name in use. Then comes a line `uses-sleeve` for each link that has fallen back from the
 * fast datapath (fastdp) to sleeve, weave's slower transport.
 */
const listNames = (world: World, { containers, path, weaver }: Host): string => {
  const removedAt = Math.floor(world.wallAt(world.now) / 1000);
  let answer = '';
  for (const { id, dnsNames, removedDnsNames, addresses } of containers) {
    const [address] = (addresses[0] ?? '0.0.0.0').split('/');
    for (const name of dnsNames) answer += `${id} 0 ${name}. ${address}\n`;
    for (const name of removedDnsNames) answer += `${id} ${removedAt} ${name}. ${address}\n`;
  }
  for (const { owner, name, address } of path.foreignNames) answer += `${owner} 0 ${name}. ${address}\n`;
  for (const end of weaver?.ends ?? [])
    if (path.hasFastdp && !usesFastdp(world, end)) answer += 'uses-sleeve\n';
  return answer;
};

/**
 * Returns the answer to `/ip`: the addresses that weave keeps for containers.
 * Containers attached by the Docker plugin are left out, since weave doesn't store their addresses by container id.
 */
const listAllocations = ({ containers }: Host): string => {
  const owned = containers
    .filter(({ method, addresses }) => addresses.length > 0 && method !== 'plugin')
    .map(({ id, addresses }) => ({ containerid: id, addrs: addresses }));
  return `${JSON.stringify({ owned })}\n`;
};

/** Returns the answer to `/status/peers`, with only this peer and its neighbours. */
const listPeers = (weaver: Weaver): string =>
  [weaver, ...[...weaver.ends].map(({ peer }) => peer)]
    .flatMap((one) => [
      `${formatPeer(one)}\n`,
      ...[...one.ends].map(
        ({ outbound, address, peer, link }) =>
          `   ${outbound ? '->' : '<-'} ${address} ${formatPeer(peer)} ${link.established ? 'established' : 'pending'}\n`,
      ),
    ])
    .join('');

/** Returns the answer to `/status/connections`, without the attributes of each link. */
const listConnections = (world: World, weaver: Weaver): string =>
  connections(world, weaver)
    .map(({ Outbound, Address, State, Info }) => `${Outbound ? '->' : '<-'} ${Address} ${State} ${Info}\n`)
    .join('');

/**
 * Returns a simulated weave's answer to an HTTP GET.
 * It knows `/ip`, `/status/peers` and `/status/connections`, the name in `/status`, and `/report` with the console's templates; the rest is 404.
 * Tests compare it with recorded answers of real peers.
 */
export const reportAnswer = (world: World, weaver: Weaver, path: string) => {
  const { pathname, searchParams } = new URL(path, 'http://weave');
  const format = searchParams.get('format') ?? '';
  if (pathname === '/ip') return { status: 200, body: listAllocations(weaver.host) };
  if (pathname === '/status') return { status: 200, body: `           Name: ${formatPeer(weaver)}\n` };
  if (pathname === '/status/peers') return { status: 200, body: listPeers(weaver) };
  if (pathname === '/status/connections') return { status: 200, body: listConnections(world, weaver) };
  if (pathname === '/report' && format === DNS_NAMES_TEMPLATE)
    return { status: 200, body: listNames(world, weaver.host) };
  const print = renderersByFormat.get(format);
  return pathname === '/report' && print
    ? { status: 200, body: print(buildWeaveReport(world, weaver)) }
    : { status: 404, body: '404 page not found\n' };
};

/** Adds to an SSH channel the methods of a socket that http.Server calls. They do nothing. */
const asSocket = (channel: Duplex): Duplex => {
  const methods = ['setTimeout', 'setNoDelay', 'setKeepAlive', 'ref', 'unref'];
  return Object.assign(channel, Object.fromEntries(methods.map((name) => [name, () => channel])));
};

/**
 * Creates the status port of a simulated host, served on SSH channels.
 * `tick` brings simulated time up to date before each answer.
 */
export const createStatusPort = (world: World, host: Host, tick: () => void) => {
  const channels = new Set<Duplex>();
  const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0 }, (request, response) => {
    tick();
    const weaver = runningWeaver(host);
    // A hung weaver accepts the request and never answers.
    if (weaver === null || weaver.hung) return;
    const { status, body } = reportAnswer(world, weaver, request.url ?? '/');
    response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8' }).end(body);
  });
  const close = () => {
    for (const channel of channels) channel.destroy();
    channels.clear();
  };
  world.onChange((changed) => {
    if (changed === host && runningWeaver(host) === null) close();
  });
  return {
    /** Serves HTTP on the channel that `open` returns. False, and nothing is opened, if weave doesn't run. */
    accept: (open: () => Duplex): boolean => {
      tick();
      if (runningWeaver(host) === null) return false;
      const channel = open();
      channels.add(channel);
      channel.once('close', () => channels.delete(channel));
      channel.on('error', () => {});
      server.emit('connection', asSocket(channel));
      return true;
    },
    close,
  };
};
