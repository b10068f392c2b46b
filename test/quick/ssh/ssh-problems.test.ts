import { expect, it } from 'vitest';
import { problemFromSshStderr } from '../../../source/ssh/ssh-problems.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

it('tells why ssh failed, without its warning of a key exchange that is not post-quantum', () => {
  const stderr = [
    '** WARNING: connection is not using a post-quantum key exchange algorithm.',
    '** This session may be vulnerable to "store now, decrypt later" attacks.',
    '** The server may need to be upgraded. See https://openssh.com/pq.html',
    'ops@h1: Permission denied (publickey).',
    '',
  ].join('\r\n');
  expect(problemFromSshStderr(inventoryPeer({ user: 'ops', host: 'h1' }), stderr)).toMatchObject({
    kind: 'auth',
    text: expect.stringContaining(
      'did not log in to ops@h1:22: ops@h1: Permission denied (publickey). To try it',
    ),
  });
});

it.each([
  [
    'a refused key',
    'Host key verification failed.',
    /^The ProxyCommand has refused the key of a host on the way/,
  ],
  ['any other failure', 'sh: 1: exec: corkscrew: not found', /^Fix the ProxyCommand/],
])('advises on %s in a ProxyCommand, and holds nothing against the host', (_, said, help) => {
  const peer = { ...inventoryPeer({ user: 'ops', host: 'h1' }), ssh: { hasProxyCommand: true } };
  expect(problemFromSshStderr(peer, `${said}\r\nConnection closed by UNKNOWN port 65535\r\n`)).toMatchObject({
    kind: 'unreachable',
    unasked: true,
    help: expect.stringMatching(help),
  });
});
