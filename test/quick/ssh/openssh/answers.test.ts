import { expect, it } from 'vitest';
import { Secret } from '../../../../source/base/text/secret.ts';
import { createPasswords } from '../../../../source/ssh/login/passwords.ts';
import type { Question } from '../../../../source/ssh/login/questions.ts';
import { createPromptAnswerer } from '../../../../source/ssh/openssh/answers.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';

const where = 'ops@h1:22';
const login = (typed: string[], passwords = createPasswords(), ssh = {}) => {
  const asked: Question[] = [];
  const answer = createPromptAnswerer(
    inventoryPeer({ user: 'ops', host: 'h1', port: 22, ssh }),
    passwords,
    async (question) => {
      asked.push(question);
      const text = typed.shift();
      return text === undefined ? null : { secret: new Secret(text), forAll: false };
    },
  );
  return { answer, asked };
};

const text = { kind: 'text', about: '', hidden: true, sharable: false };

it.each([
  ["ops@h1's password: ", 'x', { ...text, text: "ops@h1's password", sharable: true }],
  ['(ops@h1) Code\u001b[31m: ', 'x', { ...text, text: expect.stringMatching(/^Code[^\u001b]*$/) }],
  ["Enter passphrase for key '/k': ", 'x', { ...text, text: "Enter passphrase for key '/k'" }],
  [
    'Confirm user presence for key ED25519-SK SHA256:abc',
    'x',
    { ...text, text: expect.anything(), about: 'Touch your hardware key.' },
  ],
  [
    "The authenticity of host '[h1]:2222 ([10.0.0.1]:2222)' can't be established.\nED25519 key fingerprint is SHA256:ab+/1.\nThis key is not known by any other names.\nAre you sure you want to continue connecting (yes/no/[fingerprint])? ",
    'yes',
    { kind: 'host-key', name: '[h1]:2222', print: 'ED25519 SHA256:ab+/1' },
  ],
])('asks a person: %s', async (question, expected, shown) => {
  const { answer, asked } = login(['x']);
  expect(await answer(question)).toBe(expected);
  expect(asked).toEqual([{ where, ...shown }]);
  expect(await login([]).answer(question)).toBeNull();
});

it('reuses a password until it is refused, and no passphrase if a host could ask for it', async () => {
  const passwords = createPasswords();
  const first = login(['wrong', 'right', 'phrase'], passwords);
  expect(await first.answer('Password: ')).toBe('wrong');
  expect(await first.answer('Password: ')).toBe('right');
  expect(first.asked).toMatchObject([{ about: '' }, { about: 'That was not accepted.' }]);
  expect(await first.answer('Enter passphrase for key: ')).toBe('phrase');
  const second = login([], passwords);
  expect(await second.answer('Password: ')).toBe('right');
  expect(await second.answer('Enter passphrase for key: ')).toBeNull();
});

it('gives the password of a host to no other host on the way', async () => {
  const { answer, asked } = login(['one', 'two'], createPasswords(), { hasProxyCommand: true });
  expect(await answer("ops@jump's password: ")).toBe('one');
  expect(await answer("ops@h1's password: ")).toBe('two');
  expect(asked).toMatchObject([{ sharable: false }, { sharable: true }]);
});
