import { expect, it } from 'vitest';
import { requireDestination } from '../../../source/cli/cluster/destination.ts';
import { withLoginOf } from '../../../source/host/address.ts';

it.each([
  ['a user with a domain', 'ssh://ops%40corp.example@web', { user: 'ops@corp.example' }],
  ['a Windows account, and the port', 'ssh://CORP%5Cops@web:22', { user: 'CORP\\ops', port: 22 }],
  ['the port, which wins over ssh_config', 'ssh://web:22', { port: 22 }],
  ['no escape outside a URL', 'ops%40corp@web', { user: 'ops%40corp' }],
])('reads %s, also for another name of the host', (_, word, login) => {
  expect(requireDestination(word)).toEqual({ address: 'web', ...login });
  expect(requireDestination(withLoginOf(word, 'db'))).toEqual({ address: 'db', ...login });
});

it.each([
  ['a broken escape', 'ssh://ops%4@web'],
  ['an escaped option', 'ssh://%2Dv@web'],
  ['an escaped line end', 'ssh://ops%0A@web'],
])('refuses %s', (_, word) => {
  expect(() => requireDestination(word)).toThrow('is not an address');
});
