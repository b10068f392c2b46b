import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import ssh2 from 'ssh2';

// The least that a Node.js program must do before it can ask anything: start, and log in to every peer. It checks no host key.

const [port, username, identity = '', ...hosts] = process.argv.slice(2);
const privateKey = readFileSync(identity);

await Promise.all(
  hosts.map((host) => {
    const client = new ssh2.Client().connect({
      host,
      port: Number(port),
      username,
      privateKey,
      readyTimeout: 0,
      authHandler: ['publickey'],
      algorithms: { cipher: ['aes128-gcm@openssh.com'] },
    });
    return once(client.setNoDelay(true), 'ready');
  }),
);
process.exit(0);
