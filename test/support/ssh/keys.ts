import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { requirements } from '../runner/requirements.ts';

/** A temporary folder; `remove` when the test is over. */
export const temporaryFolder = (): { readonly path: string; readonly remove: () => void } => {
  const path = mkdtempSync(join(tmpdir(), 'weave-console-test-'));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
};

export type KeyPair = { readonly file: string; readonly publicKey: string };

/** For a machine without OpenSSH. Now and then ssh2 makes an Ed25519 key that it can't read itself. */
const writeKeyWithSsh2 = (file: string, type: string, passphrase: string): void => {
  const bits = type === 'rsa' ? 2048 : 256;
  const options = { bits, ...(passphrase && { passphrase, cipher: 'aes256-ctr', rounds: 1 }) };
  const pair = ssh2.utils.generateKeyPairSync(type as 'rsa', options);
  if (ssh2.utils.parseKey(pair.private, passphrase) instanceof Error)
    writeKeyWithSsh2(file, type, passphrase);
  else {
    writeFileSync(file, pair.private, { mode: 0o600 });
    writeFileSync(`${file}.pub`, `${pair.public}\n`);
  }
};

/** Makes a key, with the system's ssh-keygen if there is one; `publicKey` is `TYPE BASE64`. ssh2 blocks for each round of a passphrase, so there is only one. */
export const makeKey = (folder: string, name: string, type = 'ed25519', passphrase = ''): KeyPair => {
  const file = join(folder, name);
  if (requirements.ssh.isMet())
    execFileSync('ssh-keygen', ['-q', '-t', type, '-a', '1', '-N', passphrase, '-C', name, '-f', file]);
  else writeKeyWithSsh2(file, type, passphrase);
  return { file, publicKey: readFileSync(`${file}.pub`, 'utf8').split(/\s/).slice(0, 2).join(' ') };
};
