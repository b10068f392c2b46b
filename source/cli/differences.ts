import type { ClusterView } from '../cluster/cluster-view.ts';
import { describeRow } from '../cluster/describe.ts';
import { hostNow } from '../cluster/host-state.ts';
import { findingsOf } from '../findings/index.ts';
import { type Snapshot, takenAt } from '../snapshot/format.ts';
import { withPoll } from './connect.ts';
import { replay } from './replay.ts';

const peerFacts = (
  view: ClusterView,
): ReadonlyMap<string, Readonly<Record<string, string | null | undefined>>> =>
  new Map(
    view.peers.map((peer) => {
      const { name, state, links, share, files } = describeRow(view, peer);
      const { facts } = hostNow(peer.host);
      const docker = facts?.start.docker;
      return [
        peer.id,
        {
          name,
          'peer name': peer.name,
          state: state.text,
          links,
          addresses: share,
          config: files.text,
          PEERS: facts?.file.peers?.toSorted().join(' '),
          weave: peer.version,
          Docker: docker === 'podman' ? docker : docker?.version,
        },
      ];
    }),
  );

const findingsOnlyIn = (view: ClusterView, other: ClusterView): readonly string[] =>
  findingsOf(view)
    .filter(
      ({ id, peers }) =>
        !findingsOf(other).some(
          (one) => one.id === id && `${one.peers.toSorted()}` === `${peers.toSorted()}`,
        ),
    )
    .map(({ title }) => title);

/** How the peers and findings of `after` differ, as indented lines. */
export const differences = (before: ClusterView, after: ClusterView): readonly string[] => {
  const [old, now] = [peerFacts(before), peerFacts(after)];
  const ofPeer = (id: string): readonly string[] => {
    const [was, is] = [old.get(id), now.get(id)];
    if (!was || !is) return [`${id}: ${is ? 'a new peer' : 'no longer a peer'}`];
    return Object.keys(was)
      .filter((key) => was[key] !== is[key])
      .map((key) => `${id}: ${key} ${is[key] ?? 'unknown'} (was ${was[key] ?? 'unknown'})`);
  };
  return [
    ...[...new Set([...old.keys(), ...now.keys()])].flatMap(ofPeer),
    ...findingsOnlyIn(after, before).map((title) => `new finding: ${title}`),
    ...findingsOnlyIn(before, after).map((title) => `finding is gone: ${title}`),
  ].map((line) => `  ${line}`);
};

export const differencesSince = async (snapshot: Snapshot, view: ClusterView): Promise<readonly string[]> => {
  const lines = await withPoll(replay(snapshot), (before) => differences(before, view));
  return [
    `Since the snapshot of ${takenAt(snapshot)}:`,
    ...(lines.length > 0 ? lines : ['  peers, shares, versions and findings are the same']),
  ];
};
