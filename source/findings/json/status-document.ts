import type { Millis } from '../../base/time.ts';
import type { ClusterView, Maintenance, PeerView } from '../../cluster/cluster-view.ts';
import { currentContainerCount } from '../../cluster/containers/listing.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import { sendsEncrypted } from '../../cluster/encryption.ts';
import { listGaps } from '../../cluster/gaps.ts';
import { addressUse, peerAddressUse } from '../../cluster/ipam/address-use.ts';
import { hostsInMaintenance } from '../../cluster/maintenance.ts';
import { stageOf } from '../../cluster/members/stages.ts';
import { changedSinceTest } from '../../cluster/traffic/path-faults.ts';
import { trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import { endsOf } from '../../cluster/transport.ts';
import { textWithCountdown } from '../../host/connection-problem.ts';
import { currentHost } from '../../host/host-state.ts';
import { compareNumerically } from '../../host/release.ts';
import { collectFindings, type Finding } from '../index.ts';
import type { StatusDocument } from './status-schema.ts';

/** A function that adapts the advice of a finding to the state of the lock. */
export type Advise = (finding: Finding) => Finding;

/** `at` is the current time in ISO 8601, and `now` the monotonic time from which ages are counted. */
type StatusOptions = {
  readonly at: string;
  readonly now: Millis;
  readonly lock: StatusDocument['lock'];
  readonly advise?: Advise;
};

/** Makes the output of `status --json`. It has only what is known now, nothing from older reports. */
export function statusDocument(view: ClusterView, { at, now, lock, advise }: StatusOptions): StatusDocument {
  const { ipam, mesh } = view.quorum;
  const { configured, connected, majority, cliques } = mesh;
  const use = addressUse(view);
  const { traffic } = view;
  return {
    schema: 1,
    cluster: view.cluster,
    at,
    peers: view.peers.map((peer) => peerDocument(view, peer, now)),
    quorum: {
      ipam,
      mesh: { configured, connected, majority, cliques: cliques.map((clique) => [...clique]) },
    },
    lock,
    ...(view.maintenance && { maintenance: maintenanceDocument(view, view.maintenance) }),
    notChecked: listGaps(view).map(({ host, subject, cause, because }) => ({
      address: host,
      subject,
      cause,
      because,
    })),
    findings: collectFindings(view).map((finding) => findingDocument(view, advise?.(finding) ?? finding)),
    ...(use && { addresses: { range: use.range, used: use.used, free: use.free, complete: use.isComplete } }),
    ...(traffic && {
      traffic: {
        at: new Date(traffic.wall).toISOString(),
        verdict: trafficVerdict(traffic),
        sample: traffic.isSample,
        stale: changedSinceTest(view).length > 0,
      },
    }),
  };
}

const maintenanceDocument = (view: ClusterView, { title, position, who, reason, since }: Maintenance) => ({
  hosts: [...hostsInMaintenance(view)],
  title,
  position,
  who,
  reason,
  since,
});

export const findingDocument = (view: ClusterView, finding: Finding): StatusDocument['findings'][number] => {
  const { id, severity, title, because, blocked, fix } = finding;
  const change = fix && { kind: fix.kind, target: fix.target, ...(fix.args && { args: [...fix.args] }) };
  return {
    id,
    severity,
    peers: [...finding.peers],
    title,
    because,
    remedy: renderForView(view, finding.remedy),
    ...(finding.repair && { repair: [...finding.repair] }),
    ...(blocked !== undefined && { blocked }),
    ...(change && { fix: change }),
  };
};

function peerDocument(view: ClusterView, peer: PeerView, now: Millis): StatusDocument['peers'][number] {
  const { poll, reading } = peer.host;
  const { facts, container, unit } = currentHost(peer.host);
  const whyNoFacts = reading?.kind === 'none' && reading.why.kind === 'no-shell' ? 'no-shell' : 'none';
  return {
    address: peer.id,
    nickname: peer.nickname,
    name: peer.name,
    state: peer.state,
    stage: stageOf(view, peer.id).stage,
    observer: view.roster.observers.has(peer.id),
    hostname: facts?.hostname || null,
    reach: poll?.kind ?? 'silent',
    facts: facts ? 'read' : whyNoFacts,
    trouble:
      poll?.kind === 'silent'
        ? { kind: poll.why.kind, text: textWithCountdown(poll.why), layer: poll.why.layer }
        : null,
    via: poll && poll.kind !== 'silent' ? poll.via : 'none',
    ageMs: poll ? Math.max(0, Math.round(now - poll.at)) : null,
    version: peer.version,
    unit: unit && { active: unit.active, enabled: unit.enabled },
    container: container?.status ?? null,
    links: peer.links,
    transports: endsOf(view, peer)
      .toSorted((a, b) => compareNumerically(a.to, b.to))
      .map((end) => ({
        to: end.to,
        name: end.transport.name,
        encrypted: sendsEncrypted(view, end),
        mtu: end.transport.mtu,
      })),
    ipam: peer.ipam,
    drift: [...peer.drift],
    seenBy: [...peer.seenBy],
    containers: currentContainerCount(peer.host),
    addresses: peerAddressUse(view, peer),
  };
}
