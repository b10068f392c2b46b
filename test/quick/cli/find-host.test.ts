import { describe, expect, it } from 'vitest';
import { needsLogin, resolveHost } from '../../../source/cli/find/find-host.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { type HostState, newHostState } from '../../../source/host/host-state.ts';
import { createProblem } from '../../../source/ssh/ssh-problems.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { facts } from '../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { hosts as meshHosts } from '../../support/cluster/mesh.ts';
import { traceAddress, traceWatches } from '../../support/cluster/traces.ts';
import { withNames } from '../../support/screens/host-names.ts';
import { modelOf } from '../../support/screens/models.ts';
import { inventoryOf } from '../../support/session/fleet.ts';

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

it.each(['h5.', `${h5}.`])('ignores the full stop of a pasted sentence: %s', (word) => {
  expect(find(word, ['h1', 'h2', 'h5'])).toBe(h5);
});

it.each([
  ['h5', ['h1', 'h2', 'h5', 'h6'], false, 'It may be 10.77.0.15 or 10.77.0.16. Use the address.'],
  [
    'h5',
    ['h1', 'h2', 'h5'],
    true,
    '"h5" is more than one host: h5 (10.77.0.12), h5 (10.77.0.15). Use the address.',
  ],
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

describe('among long names', () => {
  const names = [
    'fra-production-docker-worker-01',
    'fra-production-docker-worker-02',
    'ams-production-docker-worker-02',
  ];
  const { inventory, view } = withNames({ model: modelOf(meshHosts(3)) }, names).model;

  it('finds a host by its label', () => {
    expect(resolveHost('ams-worker-02', inventory, view).address).toBe('10.0.0.3');
  });

  it.each([
    ['worker-02', `fits more than one host: ${names[1]} (10.0.0.2), ${names[2]} (10.0.0.3).`],
    ['worker-01', `Did you mean ${names[0]} (10.0.0.1)?`],
  ])('refuses a mere part of a name, and names the hosts that have it: %s', (word, message) => {
    expect(() => resolveHost(word, inventory, view)).toThrow(message);
  });
});
