import { rmSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { needs } from '../../support/runner/requirements.ts';
import { fleetOf, hello, peerBehind, readCommand } from '../../support/session/fleet.ts';
import { startSshd } from '../../support/ssh/sshd.ts';

describe('a connection on which sshd renews the keys', needs('sshd'), () => {
  it.each([
    ['while commands start and send data', () => {}],
    ['after known_hosts was removed', rmSync],
  ])('stays open %s', async (_, meanwhile) => {
    const sshd = await startSshd(['RekeyLimit 16K']);
    const peer = peerBehind(sshd);
    const fleet = fleetOf([peer]);
    onTestFinished(async () => {
      await fleet.close();
      await sshd.stop();
    });
    const { shell } = fleet.peer(peer.address);
    await shell.read(hello);
    meanwhile(sshd.knownHosts);
    const text = 'x'.repeat(20_000);
    const copy = readCommand('copies', 'cat', { input: new Secret(text) });
    const copyOften = async () => {
      for (let round = 0; round < 10; round++) {
        const outcome = await shell.read(copy);
        expect('why' in outcome ? outcome.why.text : outcome.stdout === text).toBe(true);
      }
    };
    await Promise.all([copyOften(), copyOften(), copyOften()]);
  });
});
