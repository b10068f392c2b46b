import { expect, it } from 'vitest';
import type { HostState } from '../../../source/host/host-state.ts';
import type { HostConfig, Route } from '../../../source/host/inventory.ts';
import { wrongHostProblem } from '../../../source/host/routes.ts';
import { connectByRoutes } from '../../../source/ssh/routed-host.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { down, problem } from '../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { hosts } from '../../support/cluster/mesh.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

const routes = [
  { kind: 'ssh-config', expected: { name: 'B', ip: null } },
  { kind: 'direct', isUnlikely: true },
  { kind: 'jump' },
].map((route) => ({ ...route, login: inventoryPeer({ host: route.kind }) })) as Route[];

/** Connects by the three routes. `ends` has the end of each: `open`, `stranger`, or a kind of problem. A command says where it ran. */
const connect = (ends: string[]) => {
  const endOf = ({ host }: HostConfig) => ends[routes.findIndex(({ kind }) => kind === host)] ?? '';
  const connectTo = (login: HostConfig) => ({
    logIn: async () =>
      ['open', 'stranger'].includes(endOf(login))
        ? null
        : problem({ kind: endOf(login) as never, text: `${login.host}: ${endOf(login)}.` }),
    changing: { change: async () => login.unresolved?.text ?? `ran by ${login.host}` },
  });
  const verify = async (_: unknown, login: HostConfig) =>
    endOf(login) === 'stranger' ? problem({ text: 'Another host.' }) : null;
  const host = connectByRoutes(inventoryPeer(), routes, {
    connectTo: connectTo as never,
    verify,
    clock: fakeClock().clock,
  });
  return { ...host, run: () => host.changing.change({} as never) };
};

it.each([
  ['the first route that works is taken', ['open', 'open', 'open'], 'ran by ssh-config'],
  ['routes that reach no sshd are passed over', ['dns', 'timeout', 'open'], 'ran by jump'],
  ['a host that is not the peer gets no command', ['stranger', 'unreachable', 'open'], 'ran by jump'],
  ['a host key that is refused ends the search', ['host-key', 'open', 'open'], 'ssh-config: host-key.'],
  ['a login that is refused ends the search', ['auth', 'open', 'open'], 'ssh-config: auth.'],
  [
    'the failure of an unlikely route is not reported',
    ['stranger', 'timeout', 'refused'],
    'Another host. jump: refused.',
  ],
])('%s', async (_, ends, expected) => {
  expect(await connect(ends).run()).toBe(expected);
});

it('searches until a route works, and then keeps that route', async () => {
  const ends = ['timeout', 'timeout', 'timeout'];
  const host = connect(ends);
  expect(await host.run()).toBe('ssh-config: timeout.');
  ends[2] = 'open';
  expect(await host.run()).toBe('ran by jump');
  ends[0] = 'open';
  expect(await host.run()).toBe('ran by jump');
  expect(host.link.route?.()?.kind).toBe('jump');
});

const [running] = hosts(1, { 0: { addresses: known([{ ip: '10.0.0.1', subnet: '10.0.0.0/24' }]) } }) as [
  HostState,
];
const stopped = { ...running, poll: down };

it.each([
  ['its peer name proves a running peer', running, { name: 'A', ip: null }, true],
  ['the same address in another cluster proves nothing', running, { name: 'B', ip: '10.0.0.1' }, false],
  ['a host without weave is not a peer that runs', stopped, { name: 'A', ip: '10.0.0.1' }, false],
  ['its address proves a stopped peer', stopped, { name: null, ip: '10.0.0.1' }, true],
  ['a host without the address is not that peer', stopped, { name: null, ip: '10.0.0.2' }, false],
  ['without anything to compare, nothing is proved', stopped, { name: null, ip: null }, false],
])('%s', (_, state, expected, isProved) => {
  expect(wrongHostProblem(state, expected) === null).toBe(isProved);
});
