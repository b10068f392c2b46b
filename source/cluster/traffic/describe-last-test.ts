import { formatTimeAgo, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { loginWaitsFor } from '../../host/host-state.ts';
import type { ClusterView } from '../cluster-view.ts';
import { changedSinceTest } from './path-faults.ts';
import { type TrafficTest, trafficVerdict } from './traffic-test.ts';

/** Returns the time since a test ended. `now` is wall-clock time. */
export const testAge = (test: TrafficTest, now: number): number => now - test.wall - test.tookMs;

/** Returns the peers that passed the last test, and whose weave doesn't answer now. */
const silentSinceTest = ({ peers, traffic }: Pick<ClusterView, 'peers' | 'traffic'>) =>
  peers.filter(({ id, host: { poll } }) => {
    const isSilent = poll !== null && poll.kind !== 'report' && loginWaitsFor(poll) === undefined;
    return isSilent && traffic?.hosts.some((host) => host.id === id && host.notTested === null);
  });

/** Returns the peers that run weave, and had no part in the last test. */
const missedByTest = ({ peers, traffic }: Pick<ClusterView, 'peers' | 'traffic'>) => {
  const tested = new Set(traffic?.hosts.map(({ id }) => id));
  return peers.filter(({ id, host }) => host.poll?.kind === 'report' && !tested.has(id));
};

/** Returns when traffic was last proved, or what the last test found instead. `now` is wall-clock time. */
export const describeLastTest = (view: Pick<ClusterView, 'peers' | 'traffic'>, now: number) => {
  const { traffic: test } = view;
  const verdict = test && trafficVerdict(test);
  const isStale = describeStaleness(view).length > 0;
  const ago = test && formatTimeAgo(testAge(test, now));
  const words = {
    ok: isStale ? `tested ${ago}, now outdated` : `proved ${ago}`,
    failed: `failed ${ago}`,
    unknown: `test incomplete, ${ago}`,
  };
  const result = verdict ? words[verdict] : 'not tested';
  const needsAttention = verdict === 'failed' || verdict === 'unknown' || isStale;
  const tone = needsAttention ? 'warning' : 'plain';
  return { tone, result, isStale, text: `traffic ${result}` } as const;
};

/** Says why a test that has passed no longer proves anything; nothing if it does. */
export const describeStaleness = (view: Pick<ClusterView, 'peers' | 'traffic'>): readonly Message[] => {
  if (!view.traffic || trafficVerdict(view.traffic) !== 'ok') return [];
  const changed = changedSinceTest(view);
  const silent = silentSinceTest(view);
  const reasons: Message[] = [];
  if (silent.length > 0)
    reasons.push(msg`Since the last test, weave on ${listHosts(silent)} has stopped answering.`);
  const missed = missedByTest(view);
  if (missed.length > 0) reasons.push(msg`The last test left out ${listHosts(missed)}.`);
  if (changed.length > 0)
    reasons.push(
      msg`Since the last test, the rules on ${listHosts(changed)} have changed, or a new fault has appeared there. To test again: ${consoleCommand('traffic')}`,
    );
  return reasons;
};
