import { expect, it } from 'vitest';
import type { HostState } from '../../../../source/host/host-state.ts';
import type { HostConfig } from '../../../../source/host/inventory.ts';
import type { PeerLink } from '../../../../source/ports.ts';
import { createHostPoller } from '../../../../source/session/polling/host-poller.ts';
import { createSharedAnswers } from '../../../../source/session/polling/shared-answers.ts';
import { facts, silent } from '../../../support/cluster/host-state.ts';
import { mesh } from '../../../support/cluster/mesh.ts';
import { fakeClock } from '../../../support/session/fake-clock.ts';

const [host] = mesh(1).map((polled) => ({ ...polled, reading: facts() })) as [HostState];

/** What differs on the host when it was asked, and in its config when it is asked again, `after` so many ms. */
type Case = { state?: Partial<HostState>; peer?: Partial<HostConfig>; after?: number };

function recall({ state, peer, after = 0 }: Case) {
  const { clock } = fakeClock((host.poll?.at ?? 0) + after);
  const answers = createSharedAnswers(clock, 'salt');
  answers.remember([{ ...host, ...state }]);
  return answers.recall({ ...host.peer, ...peer });
}

it.each<[string, Case, boolean]>([
  ['are used again', { after: 10_000 }, true],
  ['are used under the address that PEERS has for it', { peer: { address: 'other' } }, true],
  ['are not used when they are old', { after: 10_001 }, false],
  ['are not used for another account', { peer: { user: 'other' } }, false],
  ['are not used for another unit', { peer: { unit: 'other.service' } }, false],
  ['are not used if it was silent', { state: { poll: silent() } }, false],
  [
    'are not used if a program ran out of time',
    { state: { reading: facts({ timedOut: ['docker'] }) } },
    false,
  ],
])('the answers of a host %s', (_, given, isUsed) => {
  expect(recall(given) !== undefined).toBe(isUsed);
});

it('a poller asks the host from its second poll and reading on', async () => {
  const asked: string[] = [];
  const why = { kind: 'closed', layer: 'ssh', text: 'Gone.' } as const;
  const link: PeerLink = {
    shell: {
      read: async ({ name }) => {
        asked.push(name);
        return { kind: 'unsent', why };
      },
    },
    tunnel: {
      get: async () => {
        asked.push('report');
        return { kind: 'failed', why };
      },
    },
  };
  const poller = createHostPoller(link, host.peer, fakeClock().clock, undefined, undefined, recall({}));
  expect([await poller.poll(), await poller.read(), asked]).toEqual([host.poll, host.reading, []]);
  expect([await poller.poll(), await poller.read(), asked]).toMatchObject([
    { kind: 'silent' },
    { kind: 'none' },
    ['report', 'probe'],
  ]);
});
