import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import ssh2 from 'ssh2';
import { expect, it, onTestFinished } from 'vitest';
import { openChannel } from '../../source/ssh/channel-socket.ts';
import { insideOf, sshClientOf } from '../../source/ssh/ssh-client.ts';
import { noSshd, startSshd } from '../support/sshd.ts';

const [IGNORE, CHANNEL_OPEN] = [2, 90];

it.skipIf(noSshd)('acknowledges what sshd sends after a login, and asks nothing about it', async () => {
  const { port, user, clientKey, stop } = await startSshd();
  onTestFinished(stop);
  const sock = connect(port, '127.0.0.1');
  const client = new ssh2.Client().on('error', () => {});
  const sent = new Set<number | undefined>();
  await new Promise((opened) => {
    client.connect({ sock, username: user, privateKey: readFileSync(clientKey.file) }).once('ready', () => {
      const { _cipher, _packetRW } = insideOf(client)._protocol;
      const encrypt = _cipher.encrypt.bind(_cipher);
      _cipher.encrypt = (packet) => {
        sent.add(packet[_packetRW.write.allocStart]);
        encrypt(packet);
      };
      opened(openChannel(sshClientOf(client, sock), { host: '127.0.0.1', port }));
    });
  });
  sock.destroy();
  expect([...sent]).toEqual([CHANNEL_OPEN, IGNORE]);
});
