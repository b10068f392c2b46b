import { execFileSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHostKeys, fingerprint } from '../../../source/ssh/login/host-keys.ts';
import { namesMatch } from '../../../source/ssh/login/known-hosts.ts';
import { encodeSshString } from '../../../source/ssh/wire.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { type KeyPair, makeKey, temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
const file = join(folder.path, 'known_hosts');
let ours: KeyPair;
let other: KeyPair;
let ecdsa: KeyPair;
beforeAll(() => {
  ours = makeKey(folder.path, 'ours');
  other = makeKey(folder.path, 'other');
  ecdsa = makeKey(folder.path, 'ecdsa', 'ecdsa');
});
afterAll(() => folder.remove());

const blob = ({ publicKey }: KeyPair) => Buffer.from(publicKey.split(' ')[1] ?? '', 'base64');
const hostAt = (port = 22, knownHosts = [file]) =>
  inventoryPeer({ host: 'h1', user: 'ops', port, knownHosts });
/** What is said about our key if known_hosts has this text; undefined if the key is accepted. */
const problemWith = (text: string, port = 22) => {
  writeFileSync(file, text);
  return createHostKeys().check(hostAt(port), blob(ours))?.why.text;
};

it.each([
  ['H1,h2', 'h1', true],
  ['h1', 'h11', false],
  ['h?', 'h1', true],
  ['*.example', 'h1xexample', false],
  ['*.example,!bad.example', 'bad.example', false],
  ['!bad.example,*.example', 'bad.example', false],
  ['!*.example', 'other', false],
  ['[10.0.0.*]:2222', '[10.0.0.9]:2222', true],
  ['[10.0.0.1]:2222', '[10.0.0.1]:22', false],
])('%s in known_hosts is about %s: %s', (names, name, expected) => {
  expect(namesMatch(names, name)).toBe(expected);
});

describe('a host key is accepted if it', () => {
  it.each([
    ['is one of two known keys', () => `h1 ${other.publicKey}\nh1 ${ours.publicKey}\n`, 22],
    ['is known for the port', () => `[h1]:2222 ${ours.publicKey}\n`, 2222],
    ['is known for port 22, as for ssh', () => `h1 ${ours.publicKey}\n`, 2222],
    [
      'is known, and another key is revoked',
      () => `@revoked h1 ${other.publicKey}\nh1 ${ours.publicKey}`,
      22,
    ],
  ])('%s', (_, text, port) => expect(problemWith(text(), port)).toBeUndefined());

  it('is hashed by ssh-keygen', () => {
    writeFileSync(file, `[h1]:2222 ${ours.publicKey}\n`);
    execFileSync('ssh-keygen', ['-q', '-H', '-f', file], { stdio: 'ignore' });
    expect(createHostKeys().check(hostAt(2222), blob(ours))).toBeNull();
  });

  it('was accepted, until it is revoked', () => {
    writeFileSync(file, '');
    const keys = createHostKeys();
    keys.accept(hostAt(), blob(ours));
    expect(keys.check(hostAt(), blob(ours))).toBeNull();
    writeFileSync(file, `@revoked h1 ${ours.publicKey}\n`);
    expect(keys.check(hostAt(), blob(ours))?.why.text).toContain('marks as revoked');
  });

  it('was added meanwhile', () => {
    writeFileSync(file, '');
    const keys = createHostKeys();
    expect(keys.check(hostAt(), blob(ours))).toMatchObject({ question: { name: 'h1' } });
    appendFileSync(file, `h1 ${ours.publicKey}\n`);
    expect(keys.check(hostAt(), blob(ours))).toBeNull();
  });
});

describe('a host key is refused if it', () => {
  it.each([
    ['is known for another port only', () => `[h1]:2222 ${ours.publicKey}\n`, 22, 'is not known'],
    ['has changed', () => `# one\nh1 ${other.publicKey}\n`, 22, `has changed: it showed ssh-ed25519 SHA256:`],
    ['has another type than the known one', () => `h1 ${ecdsa.publicKey}\n`, 22, 'has changed'],
    ['is revoked', () => `h1 ${ours.publicKey}\n@revoked * ${ours.publicKey}\n`, 22, ':2 marks as revoked'],
    [
      'is revoked for port 22',
      () => `[h1]:2222 ${ours.publicKey}\n@revoked h1 ${ours.publicKey}\n`,
      2222,
      ':2 marks as revoked',
    ],
    [
      'is revoked for the port',
      () => `@revoked [h1]:2222 ${ours.publicKey}\nh1 ${ours.publicKey}\n`,
      2222,
      ':1 marks as revoked',
    ],
  ])('%s', (_, text, port, why) => {
    expect(problemWith(text(), port)).toContain(why);
    expect(problemWith(text(), port)).toContain('Nothing was sent');
  });

  const holding = (text: string) => {
    writeFileSync(file, text);
    return file;
  };

  it('is unknown. Then all that may help is named', () => {
    const malformed = [
      'h1 ssh-ed25519',
      `@trusted h1 ${ours.publicKey}`,
      `h1 ssh-rsa ${ours.publicKey.split(' ')[1]}`,
    ];
    const why = problemWith(`${malformed.join('\n')}\n@cert-authority h1 ${ours.publicKey}\n`);
    expect(why).toContain(`it showed ssh-ed25519 ${fingerprint(blob(ours))}`);
    expect(why).toContain(`There is no line for it in ${file}`);
    expect(why).toContain(`${file}:1 is malformed; ${file}:2 is malformed; ${file}:3 is malformed`);
    expect(why).toContain(`${file}:4 names a certificate authority`);
  });

  it.each([
    ['a folder', () => folder.path, 'it is a folder, not a file'],
    ['a device', () => '/dev/zero', 'it is a device, not a file'],
    ['too large', () => holding('#'.repeat(33e6)), 'it is too large: the limit is 32 MB'],
    ['all line ends', () => holding('\n'.repeat(1e6)), 'it has too many lines: the limit is 500,000'],
  ])('is not offered for acceptance if known_hosts is %s', (_, make, why) => {
    const path = make();
    expect(createHostKeys().check(hostAt(22, [path]), blob(ours))).toMatchObject({
      why: {
        text: `The host key of h1 can't be checked, since ${path} can't be used: ${why}. Nothing was sent.`,
      },
      question: null,
    });
  });

  it('is unknown. Then a command adds it', () => {
    const advice = (knownHosts: string[], port: number) =>
      createHostKeys().check(hostAt(port, knownHosts), blob(ours))?.why.text;
    writeFileSync(file, '');
    const spaced = join(folder.path, 'my hosts');
    expect(advice([file], 2222)).toContain(`once: ssh -p 2222 -o 'UserKnownHostsFile=${file}' ops@h1`);
    expect(advice([spaced], 22)).toContain(`once: ssh -p 22 -o 'UserKnownHostsFile="${spaced}"' ops@h1`);
    expect(advice(['/dev/null'], 22)).toMatch(
      /can't keep it: for that, use a file such as ~\/.ssh\/known_hosts.$/,
    );
  });
});

it('prints fingerprints as ssh-keygen does', () => {
  const printed = execFileSync('ssh-keygen', ['-lf', `${ours.file}.pub`], { encoding: 'utf8' });
  expect(printed.split(' ')[1]).toBe(fingerprint(blob(ours)));
});

it.each([
  ['ecdsa', ['ecdsa-sha2-nistp256', 'ssh-ed25519']],
  ['rsa', ['rsa-sha2-512', 'rsa-sha2-256']],
])('asks first for the type of key that is known, and never for SHA-1: %s', (type, first) => {
  writeFileSync(file, `h1 ${makeKey(folder.path, `known-${type}`, type).publicKey}\n`);
  const algorithms = createHostKeys().algorithms(hostAt());
  expect(algorithms.slice(0, 2)).toEqual(first);
  expect(algorithms).not.toContain('ssh-rsa');
});

it('leaves a host to ssh if known_hosts has only a key of a newer type', () => {
  const type = 'ssh-mldsa44-ed25519';
  writeFileSync(
    file,
    `h1 ${type} ${Buffer.concat([encodeSshString(type), encodeSshString('x')]).toString('base64')}\n`,
  );
  expect(createHostKeys().check(hostAt(), blob(ours))).toMatchObject({
    why: { kind: 'host-key', text: expect.stringMatching(/^The host key of h1 could not be verified: /) },
    question: null,
    fallbackReason: `its host key has the type ${type}`,
  });
});
