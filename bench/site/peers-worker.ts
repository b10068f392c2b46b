// The process that stands in for weave on all hosts, and lets their containers come and go. Arguments: folder, peers.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { projectionPath } from '../../source/remote/report.ts';
import { hostsOf } from './conditions.ts';
import { churnAt } from './containers.ts';
import { createHosts } from './host-files.ts';
import { createWeaveAnswers } from './weave-answers.ts';

/** What the process says once it is ready: weave's port on each host, and the size of all reports together. */
export type PeersReady = { readonly port: number; readonly reportBytes: number };

const [folder = '', size] = process.argv.slice(2);
const hosts = hostsOf(Number(size));

let port = 0;
let reportBytes = 0;
for (const host of hosts) {
  const answer = createWeaveAnswers(host, hosts);
  reportBytes += answer(projectionPath, 0)?.length ?? 0;
  const server = createServer({ keepAliveTimeout: 0, noDelay: true }, ({ url = '' }, response) => {
    const body = answer(url, performance.now());
    // Written without a length, so chunked, as weave does.
    response.writeHead(body === undefined ? 404 : 200, { 'Content-Type': 'text/plain; charset=utf-8' });
    response.write(body ?? '');
    response.end();
  });
  await once(server.listen(port, host.address), 'listening');
  ({ port } = server.address() as AddressInfo);
}

const writeFacts = createHosts(folder, hosts);
const written = new Map<number, number>();
const updateContainers = (): void => {
  for (const host of hosts) {
    const churn = churnAt(host, hosts.length, performance.now());
    if (written.get(host.index) !== churn) writeFacts(host, churn);
    written.set(host.index, churn);
  }
};
updateContainers();
setInterval(updateContainers, 100);

process.send?.({ port, reportBytes } satisfies PeersReady);
process.once('disconnect', () => process.exit(0));
