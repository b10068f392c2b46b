import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { type Command, commandLine } from '../../../source/remote/command.ts';
import { weaveConnect, weaveForget } from '../../../source/remote/weave.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const connect = (peer: HostConfig) => weaveConnect(peer, '10.0.0.3');

/** Returns a host with the real curl, and a control port that answers with `status` and `body`. */
async function hostWithControlPort({ status = 200, body = '' } = {}) {
  const { path, remove } = temporaryFolder();
  const requests: string[] = [];
  const server = createServer(async (request, response) => {
    requests.push(`${request.method} ${request.url} ${await text(request)}`);
    response.writeHead(status).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = () => new Promise((resolve) => server.close(resolve));
  onTestFinished(() => close().then(remove));
  const { port } = server.address() as AddressInfo;

  const [bin, called] = [join(path, 'bin'), join(path, 'called')];
  mkdirSync(bin);
  for (const name of ['/bin/sh', '/usr/bin/env', '/usr/bin/head', '/usr/bin/tr', '/bin/sed', '/usr/bin/curl'])
    symlinkSync(name, join(bin, name.replace(/.*\//, '')));
  const tool = (name: string, script: string) =>
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  tool('systemctl', 'exit 1');
  tool('weave', `echo "weave $*" >${called}`);
  tool('docker', `echo "docker $1 $2 $3" >${called}; shift 3; exec /usr/bin/curl "$@"`);
  const files = { weave: join(bin, 'weave'), environmentFile: join(path, 'settings') };
  const peer = { ...inventoryPeer(files), controlAddress: { host: '127.0.0.1', port } };

  async function run(command: Command, env: Readonly<Record<string, string>> = {}) {
    // Without the PATH that each script adds, the host has only the programs above.
    const script = command.script.replace(/^(export )?PATH=.*/m, '');
    const child = spawn('/bin/dash', ['-c', commandLine({ ...command, script }, { sudo: false })], {
      env: { PATH: bin, HOME: path, ...env },
    });
    const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    return {
      code,
      stderr,
      requests,
      called: existsSync(called) ? readFileSync(called, 'utf8').trim() : null,
    };
  }
  return { path, bin, port, peer, run, close };
}

describe('the request of weave connect and weave forget', () => {
  const sent = { code: 0, stderr: '', requests: ['POST /connect peer=10.0.0.3'], called: null };

  it.each<[string, (peer: HostConfig) => Command]>([
    ['POST /connect peer=10.0.0.3', connect],
    ['POST /connect peer=h3.example.com&peer=h4:6790', (on) => weaveConnect(on, 'h3.example.com', 'h4:6790')],
    ['POST /forget peer=[fd00::3]:6783&peer=h3', (on) => weaveForget(on, ['[fd00::3]:6783', 'h3'])],
  ])('is %s, and needs neither the weave script nor Docker', async (request, command) => {
    const { peer, run } = await hostWithControlPort();
    expect(await run(command(peer))).toEqual({ ...sent, requests: [request] });
  });

  it("goes to the unit's WEAVE_HTTP_ADDR if the config has no address", async () => {
    const { peer, port, run } = await hostWithControlPort();
    writeFileSync(peer.environmentFile, `WEAVE_HTTP_ADDR=127.0.0.1:${port}\n`);
    expect(await run(connect({ ...peer, controlAddress: inventoryPeer().controlAddress }))).toEqual(sent);
  });

  it('ignores a proxy and ~/.curlrc', async () => {
    const [{ path, peer, run }, proxy] = [await hostWithControlPort(), await hostWithControlPort()];
    writeFileSync(join(path, '.curlrc'), 'data = "replace=true"\n');
    expect(await run(connect(peer), { http_proxy: `http://127.0.0.1:${proxy.port}` })).toEqual(sent);
  });

  it("is sent by the curl in weave's container if the host has none", async () => {
    const { bin, peer, run } = await hostWithControlPort();
    rmSync(join(bin, 'curl'));
    writeFileSync(peer.environmentFile, 'WEAVE_CONTAINER_NAME=router\n');
    expect(await run(connect(peer))).toEqual({ ...sent, called: 'docker exec router curl' });
  });

  it("fails with weave's words, and is not sent again", async () => {
    const { peer, run } = await hostWithControlPort({ status: 400, body: 'lookup h200: no such host\n' });
    const stderr = 'lookup h200: no such host\nHTTP status 400\n';
    expect(await run(connect(peer))).toEqual({ ...sent, code: 1, stderr });
  });

  it('is left to the weave script if the port is closed', async () => {
    const { peer, run, close } = await hostWithControlPort();
    await close();
    expect(await run(connect(peer))).toMatchObject({
      code: 0,
      stderr: '',
      requests: [],
      called: 'weave connect 10.0.0.3',
    });
  });
});
