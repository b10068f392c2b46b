import { groupsBy } from '../base/majority.ts';
import { clean } from '../base/text/clean.ts';
import { formatGauge, type Labels, type Sample } from '../base/text/prometheus.ts';
import type { ClusterView, PeerView } from '../cluster/cluster-view.ts';
import { currentContainerCount } from '../cluster/containers/listing.ts';
import { gapsWithLock } from '../cluster/gaps.ts';
import { addressUse } from '../cluster/ipam/address-use.ts';
import { isInMaintenance } from '../cluster/maintenance.ts';
import { trafficVerdict } from '../cluster/traffic/traffic-test.ts';
import { isBeingChecked } from '../host/peer-state.ts';
import { collectFindings } from './index.ts';
import type { StatusDocument } from './json/status-schema.ts';
import { isKnownVerdict, judgeCluster } from './verdict.ts';

/** What was read of a cluster. */
type Reading = {
  readonly view: ClusterView;
  readonly lock: StatusDocument['lock']['state'];
};

/**
 * The result of checking one cluster, from which its Prometheus metrics are made. `wall` is the time of the check in ms
 * since 1970. `reading` is null if the cluster could not be checked because its config entry is wrong.
 */
export type MeasuredCluster = {
  readonly name: string;
  readonly wall: number;
  readonly reading: Reading | null;
};

type Value = Sample['value'];

type Sampler = (cluster: MeasuredCluster) => readonly Sample[];

/**
 * A metric: its name after `weave_console_`, its help, and its samples for one cluster, without the label `cluster`.
 */
type Metric = readonly [name: string, help: string, samples: Sampler];

const sample = (value: Value, labels: Labels = {}): Sample => ({ labels, value });

const isAnswered = (reading: Reading | null): reading is Reading =>
  reading !== null && isKnownVerdict(judgeCluster(reading.view, reading.lock));

/** Returns no samples for a cluster of which no peer answered: nothing is known about it. */
const ifAnswered =
  (samples: (reading: Reading) => readonly Sample[]): Sampler =>
  ({ reading }) =>
    isAnswered(reading) ? samples(reading) : [];

/** Makes a sampler with one sample for the cluster. A null value means not known, and is not printed. */
const ofCluster = (value: (reading: Reading) => Value) => ifAnswered((reading) => [sample(value(reading))]);

/** Makes a sampler with one sample for each peer. */
const ofPeers = (value: (peer: PeerView) => Value, extraLabels: (peer: PeerView) => Labels = () => ({})) =>
  ifAnswered(({ view }) =>
    view.peers.map((peer) => sample(value(peer), { peer: peer.id, ...extraLabels(peer) })),
  );

const hasReport = ({ host }: PeerView): boolean => host.poll?.kind === 'report';

/** Whether weave's state on a peer is known. It isn't if SSH fails, or if something else answers in its place. */
const isStateKnown = (peer: PeerView): boolean =>
  peer.state !== 'silent' && peer.state !== 'garbled' && !isBeingChecked(peer);

const completeAddressUse = (view: ClusterView) => {
  const use = addressUse(view);
  return use?.isComplete ? use : null;
};

/**
 * All metrics of `status --format prometheus`.
 * Their names and labels never change. docs/monitoring.md lists them, too.
 */
export const metrics: readonly Metric[] = [
  [
    'check_timestamp_seconds',
    'When the cluster was checked.',
    ({ wall }) => [sample(Math.floor(wall / 1000))],
  ],
  [
    'check_success',
    'Whether any peer could be asked. If not, the state of the cluster is unknown.',
    ({ reading }) => [sample(isAnswered(reading))],
  ],
  [
    'healthy',
    'Whether all peers are ready, nothing worse than a note was found, no reading failed, and no change is unfinished.',
    ofCluster(({ view, lock }) => judgeCluster(view, lock) === 'healthy'),
  ],
  [
    'quorum',
    'Whether a majority of the peers are linked with each other.',
    ofCluster(({ view: { quorum, isFresh } }) =>
      isFresh || quorum.mesh.majorityState === 'unknown' ? null : quorum.mesh.majorityState === 'held',
    ),
  ],
  [
    'findings',
    'The number of findings of each severity.',
    ifAnswered(({ view }) =>
      ['critical', 'warning', 'info'].map((severity) =>
        sample(collectFindings(view).filter((finding) => finding.severity === severity).length, { severity }),
      ),
    ),
  ],
  [
    'finding_active',
    'Is 1 for each kind of finding that is present.',
    ifAnswered(({ view }) => collectFindings(view).map(({ id, severity }) => sample(1, { id, severity }))),
  ],
  [
    'not_checked',
    'The number of hosts on which a subject was not checked, for each cause. For the lock it is 1.',
    ifAnswered(({ view, lock }) =>
      groupsBy(gapsWithLock(view, lock), ({ subject, cause }) => `${subject} ${cause}`).map((same) =>
        sample(same.length, { subject: same[0].subject, cause: same[0].cause }),
      ),
    ),
  ],
  [
    'lock_state',
    'Is 1 for the state that the maintenance lock is in, and 0 for the others.',
    ifAnswered(({ lock }) =>
      lock === 'unknown'
        ? []
        : ['free', 'held', 'left-behind', 'unreadable'].map((state) => sample(state === lock, { state })),
    ),
  ],
  [
    'maintenance_since_timestamp_seconds',
    'When the current turn of a running change began. Its labels say who does what, and why.',
    ifAnswered(({ view: { maintenance } }) => {
      if (!maintenance) return [];
      const { since, who, title, position, reason } = maintenance;
      return [sample(Math.floor(Date.parse(since) / 1000) || null, { who, title, position, reason })];
    }),
  ],
  ['peers', 'The number of peers.', ofCluster(({ view }) => view.quorum.mesh.configured)],
  [
    'addresses_used',
    'Container addresses in use.',
    ofCluster(({ view }) => completeAddressUse(view)?.used ?? null),
  ],
  [
    'addresses_free',
    'Container addresses that are free.',
    ofCluster(({ view }) => completeAddressUse(view)?.free ?? null),
  ],
  [
    'peer_info',
    'Is 1 for each peer. Its labels have the nickname and the version of weave, or are empty.',
    ofPeers(
      () => 1,
      ({ nickname, version }) => ({
        nickname: clean(nickname ?? '', 255),
        version: clean(version ?? '', 100),
      }),
    ),
  ],
  ['peer_check_success', 'Whether the state of weave on the peer could be found out.', ofPeers(isStateKnown)],
  [
    'peer_ready',
    'Whether the peer is ready.',
    ofPeers((peer) => (isStateKnown(peer) ? peer.state === 'ready' : null)),
  ],
  [
    'peer_maintenance',
    'Whether a running change has the peer in its turn.',
    ifAnswered(({ view, lock }) =>
      lock === 'unknown' ? [] : view.peers.map(({ id }) => sample(isInMaintenance(view, id), { peer: id })),
    ),
  ],
  [
    'peer_links',
    'The links to other peers that the peer has established.',
    ofPeers((peer) => (hasReport(peer) ? peer.links.established : null)),
  ],
  [
    'peer_links_expected',
    'The links to other peers that the peer should have.',
    ofPeers((peer) => (hasReport(peer) ? peer.links.expected : null)),
  ],
  [
    'peer_containers',
    'Running containers of the peer on the weave network.',
    ofPeers(({ host }) => currentContainerCount(host)),
  ],
  [
    'traffic_test_success',
    'Whether the last traffic test from this machine passed.',
    ({ reading }) => {
      const verdict = reading?.view.traffic ? trafficVerdict(reading.view.traffic) : 'unknown';
      return [sample(verdict === 'unknown' ? null : verdict === 'ok')];
    },
  ],
  [
    'traffic_test_timestamp_seconds',
    'When the last traffic test from this machine ran.',
    ({ reading }) => [sample(reading?.view.traffic ? Math.floor(reading.view.traffic.wall / 1000) : null)],
  ],
];

/** Formats the metrics of these clusters as lines of Prometheus' text format. What is unknown has no sample. */
export const formatMetrics = (clusters: readonly MeasuredCluster[]): readonly string[] =>
  metrics.flatMap(([name, help, samplesOf]) =>
    formatGauge({
      name: `weave_console_${name}`,
      help,
      samples: clusters.flatMap((cluster) =>
        samplesOf(cluster).map(({ labels, value }) => ({
          labels: { cluster: labelFor(cluster.name), ...labels },
          value,
        })),
      ),
    }),
  );

/**
 * Returns the label for a cluster.
 * A valid name stays exactly as it is, so that two clusters never get the same label.
 */
const labelFor = (name: string): string => (/\p{C}/u.test(name) ? clean(JSON.stringify(name), 255) : name);
