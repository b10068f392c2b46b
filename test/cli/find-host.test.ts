import { expect, it } from 'vitest';
import { needsLogin, resolveHost } from '../../source/cli/find/find-host.ts';
import { buildView } from '../../source/cluster/build-view.ts';
import { type HostState, newHostState } from '../../source/host/host-state.ts';
import { createProblem } from '../../source/ssh/ssh-problems.ts';
import { inventoryOf } from '../support/fleet.ts';
import { file } from '../support/host-mesh.ts';
import { inventoryPeer } from '../support/inventory-peer.ts';
import { facts, traceAddress, traceWatches } from '../support/watches.ts';

const peerName = '82:93:65:46:db:ca';
const h5 = traceAddress('h5');

/** h1 and h2 answer. h5 is dead, and nobody polled it before. `twin`: h2 has the nickname of h5. */
const find = (word: string, names: readonly string[], twin = false) => {
  const hosts = names.map((name) => inventoryPeer({ address: traceAddress(name) }));
  const lastReading = facts({ file: file(names.map(traceAddress)) }) as HostState['lastReading'];
  const states = traceWatches('11-rmpeer/a-h5-dead', names).map((host, index) => {
    if (index === 0) return { ...host, lastReading };
    if (index !== 1 || !twin || host.poll?.kind !== 'report') return host;
    const poll = { ...host.poll, report: { ...host.poll.report, nickname: 'h5' } };
    return { ...host, poll, lastReport: poll };
  });
  return resolveHost(word, inventoryOf(...hosts), buildView('c', states, { now: 1000 })).address;
};

it.each(['h5', peerName, h5])('finds a dead host by what the other peers know: %s', (word) => {
  expect(find(word, ['h1', 'h2', 'h5'])).toBe(h5);
});

it.each([
  ['h5', ['h1', 'h2', 'h5', 'h6'], false, 'It may be any of 10.77.0.15, 10.77.0.16. Use the address.'],
  ['h5', ['h1', 'h2', 'h5'], true, '"h5" is more than one host: 10.77.0.12, 10.77.0.15. Use the address.'],
  ['h9', ['h1', 'h2', 'h5'], false, 'test has no host "h9"'],
])('does not guess: %s among %s', (word, names, twin, message) => {
  expect(() => find(word, names, twin)).toThrow(message);
});

it('does not deny a name while a host wants a login', () => {
  const peer = inventoryPeer();
  const poll = { kind: 'silent', at: 0, why: createProblem('auth', 'No.') } as const;
  const view = buildView('c', [{ ...newHostState(peer), poll }], { now: 1000 });
  expect(needsLogin(view)).toBe(true);
  expect(() => resolveHost('h2', inventoryOf(peer), view)).toThrow(
    'No host that could be read has the name "h2"',
  );
});
