import { expect, it, onTestFinished } from 'vitest';
import type { IdentityRecord } from '../../../source/host/identity-record.ts';
import { answersOf, loggedLink, type Machine, machine } from '../../support/cluster/site.ts';
import { scriptedCluster } from '../../support/session/scripted-cluster.ts';

const site = (...states: readonly Machine['state'][]) =>
  [1, 2, 3, 4, 5].map((number) => machine(number, { state: states[number - 4] ?? 'up' }));
const logs = site().map((one) => loggedLink(one, 0));

const watch = (machines: readonly Machine[], answer: () => readonly IdentityRecord[] | null = () => logs) => {
  const calls = { logs: 0, saved: 0 };
  const cluster = scriptedCluster(answersOf(machines), {
    links: async () => {
      calls.logs++;
      return answer();
    },
    identityStore: { load: () => [], save: () => void calls.saved++ },
  });
  onTestFinished(cluster.session.stop);
  const sources = () => {
    const { peers, identities } = cluster.session.snapshot().view;
    return peers.slice(3).map(({ id }) => identities.peerOf(id)?.evidence.source);
  };
  return { ...cluster, calls, sources };
};

it('reads no log of a healthy cluster, and saves it once', async () => {
  const { advance, calls } = watch(site());
  await advance(60_000);
  expect(calls).toEqual({ logs: 0, saved: 1 });
});

it('reads the log of each survivor once for peers that were dead before', async () => {
  const { advance, calls, sources } = watch(site('dead', 'dead'));
  await advance(120_000);
  expect([calls.logs, sources()]).toEqual([3, ['log', 'log']]);
});

it('needs no log for peers that it saw die, even if SSH never reached them', async () => {
  const { advance, become, calls, sources } = watch(site('up', 'no-ssh'));
  await advance(10_000);
  become(answersOf(site('dead', 'dead')));
  await advance(10_000);
  expect([calls.logs, sources()]).toEqual([0, ['session', 'session']]);
});

it('asks again after a minute for logs that could not be read', async () => {
  let answer: typeof logs | null = null;
  const { advance, sources } = watch(site('dead', 'dead'), () => answer);
  await advance(10_000);
  const before = sources();
  answer = logs;
  await advance(60_000);
  expect([before, sources()]).toEqual([
    [undefined, undefined],
    ['log', 'log'],
  ]);
});

it('takes the rows that a change carries', async () => {
  const { advance, session, sources } = watch(site('dead', 'dead'), () => []);
  await advance(10_000);
  session.addSightings(logs);
  expect(sources()).toEqual(['change', 'change']);
});
