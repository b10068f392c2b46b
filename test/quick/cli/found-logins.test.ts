import { expect, it } from 'vitest';
import { loginFinder } from '../../../source/cli/cluster/host-logins.ts';
import type { HostEntry } from '../../../source/disk/config-schema.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const cluster = { user: 'ops', port: 22, identity: ['/keys/prod'], knownHosts: ['/keys/known'] };
const peer = { entry: '127.77.0.15', ip: '127.77.0.15', name: 'aa:aa:aa:aa:aa:05', nickname: null };

/** Returns the logins that are tried for a fifth member, if the config has three hosts with these settings. */
async function loginsFor(own: readonly Partial<HostEntry>[], overrides = {}): Promise<readonly string[]> {
  const hosts = [11, 12, 13].map((n, at) => ({ address: `127.77.0.${n}`, ...own[at] }));
  const login = inventoryPeer({ address: '127.77.0.13', host: '127.77.0.13', user: 'ops', port: 22 });
  const wayIn = { login, entry: login.address, clusterIps: [login.address] };
  const { routes = [] } = await loginFinder(() => ({ ...cluster, hosts }), overrides)(peer, wayIn);
  return routes.map(({ login: { user, host, port, identity, jump } }) =>
    [`${user}@${host}:${port}`, ...identity, ...jump.map((hop) => `through ${hop.host}`)].join(' '),
  );
}

it.each([
  ['the settings of the cluster', [], {}, 'ops@127.77.0.15:22 /keys/prod'],
  ['not those of a single host', [{ user: 'old', port: 2222 }], {}, 'ops@127.77.0.15:22 /keys/prod'],
  ['those that most hosts have', [{}, { port: 2222 }, { port: 2222 }], {}, 'ops@127.77.0.15:2222 /keys/prod'],
  ['those of the command line', [], { user: 'anna' }, 'anna@127.77.0.15:22 /keys/prod'],
])('a member that the config lacks gets %s', async (_, own, overrides, login) => {
  expect(await loginsFor(own, overrides)).toEqual([login, `${login} through 127.77.0.13`]);
});
