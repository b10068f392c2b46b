import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import ssh2 from 'ssh2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openChannel } from '../../source/ssh/channel-socket.ts';
import { insideOf, sshClientOf } from '../../source/ssh/ssh-client.ts';
import { noSshd, startSshd } from '../support/sshd.ts';

const [IGNORE, DEBUG, KEXINIT, GLOBAL_REQUEST, CHANNEL_OPEN] = [2, 4, 20, 80, 90];

/** With an open channel. `sent`: the types of all messages since the login. */
const loggedIn = async () => {
  const { port, user, clientKey, stop } = await startSshd();
  onTestFinished(stop);
  const sock = connect(port, '127.0.0.1');
  onTestFinished(() => void sock.destroy());
  const client = new ssh2.Client().on('error', () => {});
  const sent: (number | undefined)[] = [];
  const open = () => openChannel(client, { host: '127.0.0.1', port });
  await new Promise((opened) => {
    client.connect({ sock, username: user, privateKey: readFileSync(clientKey.file) }).once('ready', () => {
      const { _cipher, _packetRW } = insideOf(client)._protocol;
      const { allocStart } = _packetRW.write;
      const encrypt = _cipher.encrypt.bind(_cipher);
      _cipher.encrypt = (packet) => {
        sent.push(packet[allocStart]);
        encrypt(packet);
      };
      sshClientOf(client, sock);
      opened(open());
    });
  });
  const protocol = insideOf(client)._protocol;
  const rekey = () => (protocol as unknown as { rekey(): void }).rekey();
  return { sent, open, rekey, receive: protocol._packetRW.read.read };
};

const note = Buffer.of(DEBUG, 0, 0, 0, 0, 0, 0, 0, 0, 0);

describe.skipIf(noSshd)('what sshd sends after a login', () => {
  it('is acknowledged, and nothing is asked about it', async () => {
    expect([...new Set((await loggedIn()).sent)]).toEqual([CHANNEL_OPEN, IGNORE]);
  });

  it.each([
    ['once if it came together', false, [IGNORE]],
    ['never while keys are exchanged', true, [KEXINIT]],
  ])('is acknowledged %s', async (_, exchangesKeys, answers) => {
    const { sent, open, rekey, receive } = await loggedIn();
    await open();
    sent.length = 0;
    if (exchangesKeys) rekey();
    receive(note);
    receive(note);
    expect(sent).toEqual(answers);
  });

  it('leaves a request intact that is made while keys are exchanged', async () => {
    const { open, rekey } = await loggedIn();
    await open();
    rekey();
    await expect(open()).resolves.toBeDefined();
  }, 5000);

  it.each(['keepalive@openssh.com', 'hostkeys-00@openssh.com'])(
    'is left to ssh2 if %s wants a reply',
    async (name) => {
      const request = Buffer.of(GLOBAL_REQUEST, 0, 0, 0, name.length, ...Buffer.from(name), 1);
      expect((await loggedIn()).receive(request)).toEqual(request);
    },
  );
});
