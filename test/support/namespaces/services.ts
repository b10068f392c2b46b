/** Stands in for weaveDNS and weave's HTTP API on a host of `host.sh`. It prints `up`, and ends with its input. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';

const [container = ''] = process.argv.slice(2);

const dns = createSocket('udp4', (query, from) => {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const header = [0x85, 0x80, 0, 1, 0, 1, 0, 0, 0, 0];
  const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, ...container.split('.').map(Number)];
  const answer = Buffer.from([...query.subarray(0, 2), ...header, ...question, ...record]);
  // A rule that drops the answer makes this fail.
  dns.send(answer, from.port, from.address, () => {});
}).bind(53, '172.17.0.1');

const api = createServer(({ url = '' }, response) => {
  if (url === '/ip') response.write(`{"owned":[{"containerid":"plain","addrs":["${container}/12"]}]}`);
  if (url.includes('.Domain')) response.write('172.17.0.1:53 weave.local.\nplain.weave.local.\n');
  response.end();
}).listen(6784, '127.0.0.1');

await Promise.all([once(dns, 'listening'), once(api, 'listening')]);
process.stdout.write('up\n');
process.stdin.on('end', () => process.exit()).resume();
