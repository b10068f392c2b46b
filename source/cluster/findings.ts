import type { ClusterView } from './cluster-view.ts';
import { withHostNames } from './describe.ts';
import type { FindingContext } from './finding-context.ts';
import { addressConflicts, notPrimed, seededApart } from './findings/addresses.ts';
import { noLinks, refusedLinks, udpBlocked } from './findings/links.ts';
import { nameCollisions, sameMachine } from './findings/names.ts';
import { otherClusters } from './findings/other-clusters.ts';
import { addedApart, stalePeers, unknownPeers, unlisted } from './findings/outside.ts';
import { ownersUnreachable } from './findings/owners.ts';
import { hung, launchedOtherwise, noCluster, stopped, unseen } from './findings/peers.ts';
import { configOutdated, differences } from './findings/same.ts';
import { cannotStart } from './findings/start.ts';
import type { PeerId } from './inventory.ts';

/** info: good to know. warning: fix it. critical: fix it before any change. */
export type Severity = 'info' | 'warning' | 'critical';

/** The changes that can fix a finding, as `status --json` calls them. */
export const fixKinds = ['bootstrap', 'prime', 'reclaim-peer', 'restart-peer', 'align', 'wipe-peer'] as const;

/** `target` is null if the change is about the whole cluster. For `reclaim-peer` it may be an old peer name. */
export type Fix = { readonly kind: (typeof fixKinds)[number]; readonly target: PeerId | null };

/** A problem for people. Scripts match on the ids, so they never change. */
export type Finding = {
  readonly id: string;
  readonly severity: Severity;
  readonly peers: readonly PeerId[];
  readonly title: string;
  readonly because: string;
  readonly remedy: string;
  readonly fix?: Fix;
};

/** `culprits`: the peers with the cause, if not all of `peers`. */
export type Found = Finding & { readonly culprits?: readonly PeerId[] };

/** Causes come before their effects. */
const finders: readonly ((context: FindingContext) => readonly Found[])[] = [
  stalePeers,
  addedApart,
  unlisted,
  otherClusters,
  unknownPeers,
  seededApart,
  addressConflicts,
  nameCollisions,
  sameMachine,
  noCluster,
  hung,
  stopped,
  ownersUnreachable,
  unseen,
  launchedOtherwise,
  notPrimed,
  differences,
  refusedLinks,
  noLinks,
  udpBlocked,
  cannotStart,
  configOutdated,
];

/** Whether the change that runs now fixes this finding. */
export const isBeingFixed = ({ change }: Pick<ClusterView, 'change'>, { fix }: Finding): boolean =>
  fix !== undefined && fix.kind === change?.kind && (fix.target ?? change.target) === change.target;

/** Two hosts that use the same addresses do more harm the longer they run, so people are told during a change, too. */
const DANGERS: readonly string[] = ['not-in-peers', 'removed-came-back', 'ring-divergence', 'seeded-apart'];

export const dangerDuringChange = (view: ClusterView): Finding | undefined =>
  view.findings.find(
    (finding) =>
      finding.severity === 'critical' && DANGERS.includes(finding.id) && !isBeingFixed(view, finding),
  );

const LINKS = ['udp-blocked', 'tcp-refused', 'tcp-timeout', 'tcp-no-route', 'link-refused'];

/** Effects of a critical finding about the same peer. */
const EFFECTS: readonly string[] = [
  'ring-divergence',
  'weaver-hangs',
  'owner-unreachable',
  'all-owners-unreachable',
  'awaiting-consensus',
  ...LINKS,
];

/** Effects of a peer that is down. */
const WHEN_DOWN: readonly string[] = ['unseen', ...LINKS];

/** What a running change causes on its target. */
const BY_CHANGE: readonly string[] = [
  ...LINKS,
  'unseen',
  'weaver-hangs',
  'owner-unreachable',
  'awaiting-consensus',
  'list-drift',
];

/** What creating the cluster fixes. */
const BEFORE_START: readonly string[] = ['tcp-refused', 'unit-failed', 'list-drift', 'password-mismatch'];

const ORDER: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, info: 2 };

/** All findings, worst first. Effects of another finding are left out. */
export const findAll = (context: FindingContext): readonly Finding[] => {
  const [explained, down] = [new Set<PeerId>(), new Set<PeerId>()];
  const findings: Finding[] = [];
  for (const { culprits, ...finding } of finders.flatMap((find) => find(context))) {
    const { id, severity, peers, fix } = finding;
    const where = culprits ?? peers;
    const isIn = (set: ReadonlySet<PeerId>) => where.length > 0 && where.every((peer) => set.has(peer));
    if (context.isFresh && fix?.kind !== 'bootstrap' && BEFORE_START.includes(id)) continue;
    if (BY_CHANGE.includes(id) && peers.length > 0 && peers.every((peer) => peer === context.changing))
      continue;
    if ((EFFECTS.includes(id) && isIn(explained)) || (WHEN_DOWN.includes(id) && isIn(down))) continue;
    findings.push(finding);
    if (severity === 'critical') for (const peer of where) explained.add(peer);
    if (id === 'unseen' || id === 'owner-unreachable') for (const peer of where) down.add(peer);
  }
  const named = (text: string): string => withHostNames(context.view, text);
  return findings
    .sort((a, b) => ORDER[a.severity] - ORDER[b.severity])
    .map((one) => ({
      ...one,
      title: named(one.title),
      because: named(one.because),
      remedy: named(one.remedy),
    }));
};
