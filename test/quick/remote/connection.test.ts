import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { parseAttempt, parseListeners, parseLookup } from '../../../source/remote/connection.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(() => folder.remove());

/** Answers as BIND's nslookup does. The server .1 is silent, .2 fails, and the others know one name in each of two domains. */
const nslookup = `#!/bin/sh
echo "Server: $5"; echo "Address: $5#53"
case "$5 $4" in
*'.1 '*) echo ';; connection timed out; no servers could be reached' ;;
*'.2 '*) echo "** server can't find $4: SERVFAIL" ;;
*' db.weave.local.') printf 'Name:\\t%s\\nAddress: %s\\n' "$4" 10.32.0.2 "$4" 10.32.0.3 ;;
*' db.weave.local.corp.') printf 'Name:\\t%s\\nAddress: 10.9.9.9\\n' "$4" ;;
*) echo "** server can't find $4: NXDOMAIN" ;;
esac`;

/** Runs the script for a container with these files and tools. Its "pid" leads from /proc to the test's folder. */
const inside = async (files: Record<string, string>, ...request: string[]) => {
  const etc = join(folder.path, 'root/etc');
  mkdirSync(etc, { recursive: true });
  for (const name of ['hosts', 'hostname', 'resolv.conf'])
    writeFileSync(join(etc, name), `${files[name] ?? ''}\n`);
  for (const [name, text] of Object.entries({
    nslookup,
    ip: files.ip ?? '#!/bin/sh\necho "$3 via 172.17.0.1 dev eth0 src 172.17.0.2"',
    busybox: files.busybox ?? '#!/bin/sh\necho PING x; exit 1',
  }))
    writeFileSync(join(folder.path, name), text, { mode: 0o755 });
  const env = { PATH: `${folder.path}:${process.env.PATH}` };
  const words = ['connection/inside.sh', `..${folder.path}`, ...request];
  return (await promisify(execFile)('sh', words, { env, cwd: 'source/remote/scripts' })).stdout;
};

describe('inside a container', needs('Linux', 'curl'), () => {
  const [silent, failing, good] = [1, 2, 3].map((last) => `nameserver 10.0.0.${last}\n`);
  const both = 'found 10.0.0.3 10.32.0.2,10.32.0.3';
  it.each([
    [
      'in /etc/hosts first',
      'db',
      { hosts: '# 10.1.1.1 db\n::1 db\n10.2.2.2 other DB # x', 'resolv.conf': `${good}` },
      'found null 10.2.2.2',
    ],
    ['with the search list', 'db', { 'resolv.conf': `search corp weave.local.\n${good}` }, both],
    [
      'with the domain of the host name',
      'db',
      { hostname: 'app.weave.local', 'resolv.conf': `${good}` },
      both,
    ],
    ['whole first, if it has dots', 'db.weave.local', { 'resolv.conf': `search corp\n${good}` }, both],
    [
      'whole last, with ndots',
      'db.weave.local',
      { 'resolv.conf': `search corp\noptions ndots:5\n${good}` },
      'found 10.0.0.3 10.9.9.9',
    ],
    [
      'without the search list, if it ends in a dot',
      'db.',
      { 'resolv.conf': `search weave.local\n${good}` },
      'missing 10.0.0.3 ',
    ],
    ['at the next server', 'db.weave.local', { 'resolv.conf': `${silent}${failing}${good}` }, both],
    [
      'in vain, and blames the silent server',
      'other',
      { 'resolv.conf': `${silent}${good}` },
      'silent 10.0.0.1 ',
    ],
  ])('a name is looked up %s', async (_, name, files, expected) => {
    const lookup = parseLookup(await inside(files, 'lookup', name));
    expect(`${lookup?.result} ${lookup?.server} ${lookup?.addresses}`).toBe(expected);
  });

  it.each([
    ['carries the MTU of the link', 'dev ethwe', 1376, 1376, 'pinged'],
    ['carries one byte less', 'dev ethwe', 1376, 1375, 'no-large'],
    ['carries 1500 bytes over sleeve', 'dev ethwe', 65_535, 1500, 'pinged'],
    ['carries less over sleeve', 'dev ethwe', 65_535, 1499, 'no-large'],
    ['leads through a router, which may drop large pings', 'via 172.17.0.1 dev eth0', 1500, 1000, 'pinged'],
  ])('a ping is judged on a path that %s', async (_, route, mtu, carried, result) => {
    const tools = {
      ip: `#!/bin/sh\n[ "$1" = route ] && echo "$3 ${route} src 10.32.0.7" || echo "7: $4: <UP> mtu ${mtu} state UP"`,
      busybox: `#!/bin/sh\necho PING x; [ $(($7 + 28)) -le ${carried} ]`,
    };
    expect(parseAttempt(await inside(tools, 'reach', '-', '10.32.0.2'), '10.32.0.2').result).toBe(result);
  });

  it('a connection sends no data, and a closed port is told from an open one', async () => {
    const received = Promise.withResolvers<unknown[]>();
    const server = createServer((socket) => received.resolve(socket.toArray())).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const reach = async () =>
      parseAttempt(await inside({}, 'reach', `${port}`, '127.0.0.1'), '127.0.0.1').result;
    expect(parseListeners(await inside({}, 'listeners'))).toContainEqual({ address: '127.0.0.1', port });
    expect([await reach(), await received.promise]).toEqual(['open', []]);
    await once(server.close(), 'close');
    expect(await reach()).toBe('refused');
  });
});
