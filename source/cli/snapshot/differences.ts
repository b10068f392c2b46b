import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeRow } from '../../cluster/describe/peer-status.ts';
import { collectFindings, type Finding } from '../../findings/index.ts';
import { knownValue } from '../../host/facts/known.ts';
import { currentHost } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { formatSnapshotTime, type Snapshot } from '../../snapshot/format.ts';
import { withPoll } from '../cluster/connect.ts';
import { replaySnapshot } from './replay.ts';

/** Returns the facts of a peer that are compared, by the name that is printed; null if it is no peer. */
const comparedFacts = (
  view: ClusterView,
  id: HostAddress,
): Record<string, string | null | undefined> | null => {
  const peer = view.peers.find((peer) => peer.id === id);
  if (peer === undefined) return null;
  const { name, state, links, share, files } = describeRow(view, peer);
  const { facts } = currentHost(peer.host);
  const docker = knownValue(facts?.docker);
  return {
    name,
    'peer name': peer.name,
    state: state.text,
    links,
    addresses: share,
    config: files.text,
    PEERS: launchPeers(facts)?.toSorted().join(' '),
    weave: peer.version,
    Docker: docker === 'podman' ? docker : docker?.version,
  };
};

/** Returns the titles of the findings that `view` has and `other` lacks. */
const findingsOnlyIn = (view: ClusterView, other: ClusterView): readonly string[] => {
  const keyOf = ({ id, peers }: Finding) => `${id} ${peers.toSorted()}`;
  const others = collectFindings(other).map(keyOf);
  return collectFindings(view)
    .filter((finding) => !others.includes(keyOf(finding)))
    .map(({ title }) => title);
};

/** Describes how the peers and findings of `after` differ from `before`, as indented lines. */
export const describeDifferences = (before: ClusterView, after: ClusterView): readonly string[] => {
  const peerDifferences = (id: string): readonly string[] => {
    const oldFacts = comparedFacts(before, id);
    const newFacts = comparedFacts(after, id);
    if (!oldFacts || !newFacts) return [`${id}: ${newFacts ? 'a new peer' : 'no longer a peer'}`];
    return Object.keys(oldFacts)
      .filter((key) => oldFacts[key] !== newFacts[key])
      .map((key) => `${id}: ${key} ${newFacts[key] ?? 'unknown'} (was ${oldFacts[key] ?? 'unknown'})`);
  };
  const ids = new Set([...before.peers, ...after.peers].map(({ id }) => id));
  return [
    ...[...ids].flatMap(peerDifferences),
    ...findingsOnlyIn(after, before).map((title) => `new finding: ${title}`),
    ...findingsOnlyIn(before, after).map((title) => `finding is gone: ${title}`),
  ].map((line) => `  ${line}`);
};

/** The pauses between the attempts of `compareUntilSettled`, in ms. */
const SETTLE_DELAYS = [2_000, 3_000, 4_000];

/**
 * Calls `compare` until it finds no differences, at most four times, and returns the last result. It serves to compare
 * a real cluster with a simulated copy that has just started, whose peers need some seconds to show the same faults.
 */
export const compareUntilSettled = async (
  compare: () => Promise<readonly string[]>,
  wait: (delay: number) => Promise<unknown>,
): Promise<readonly string[]> => {
  let lines = await compare();
  for (const delay of SETTLE_DELAYS) {
    if (lines.length === 0) break;
    await wait(delay);
    lines = await compare();
  }
  return lines;
};

/** Describes how the cluster has changed since a snapshot was taken, as lines to print. */
export const differencesSince = async (snapshot: Snapshot, view: ClusterView): Promise<readonly string[]> => {
  if (!snapshot.hosts.some(({ address }) => view.peers.some(({ id }) => id === address)))
    return ['The snapshot has none of these peers: it is anonymous, or from another cluster.'];
  const lines = await withPoll(replaySnapshot(snapshot), (before) => describeDifferences(before, view));
  return [
    `Since the snapshot of ${formatSnapshotTime(snapshot)}:`,
    ...(lines.length > 0 ? lines : ['  peers, shares, versions and findings are the same']),
  ];
};
