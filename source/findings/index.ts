import type { ClusterView } from '../cluster/cluster-view.ts';
import type { Millis } from '../cluster/connection-problem.ts';
import {
  type Described,
  describePeer,
  displayName,
  type Severity,
  withHostNames,
} from '../cluster/describe.ts';
import { hostNow } from '../cluster/host-state.ts';
import type { PeerId } from '../cluster/inventory.ts';
import { memoize } from '../cluster/memoize.ts';
import { addressConflict } from '../cluster/quorum.ts';
import { upgradeProgress } from '../cluster/release.ts';
import { whyBlocked } from '../maintenance/procedures/possible.ts';
import { withNaming } from '../text/commands.ts';
import { plural } from '../text/words.ts';
import { addressConflicts, notPrimed, seededApart } from './addresses.ts';
import { contextOf, type Finding, type FindingContext, type Fix, type Found } from './finding.ts';
import { noLinks, refusedLinks, udpBlocked } from './links.ts';
import { nameCollisions, sameMachine } from './names.ts';
import { addedApart, otherClusters, stalePeers, unknownPeers, unlisted } from './outside.ts';
import { ownersUnreachable } from './owners.ts';
import { hung, noCluster, stopped, unseen } from './peers.ts';
import { configOutdated, differences } from './same.ts';
import { cannotStart } from './start.ts';
import { launchedOtherwise, notUniform, unsupported } from './startup.ts';

/** Causes come before their effects, and what hurts now before what would hurt at the next start. */
const finders: readonly ((context: FindingContext) => Found | readonly Found[])[] = [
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
  notPrimed,
  (context) => differences(context).filter(({ severity }) => severity === 'critical'),
  refusedLinks,
  noLinks,
  udpBlocked,
  unsupported,
  notUniform,
  launchedOtherwise,
  (context) => differences(context).filter(({ severity }) => severity !== 'critical'),
  cannotStart,
  configOutdated,
];

/** Whether the change that runs now fixes this finding. */
export const isBeingFixed = ({ change }: Pick<ClusterView, 'change'>, { cure }: Finding): boolean =>
  cure !== undefined && cure.kind === change?.kind && (cure.target ?? change.target) === change.target;

/** Two hosts that use the same addresses do more harm the longer they run, so people are told during a change, too. */
const DANGERS: readonly string[] = ['not-in-peers', 'removed-came-back', 'ring-divergence', 'seeded-apart'];

export const dangerDuringChange = (view: ClusterView): Finding | undefined =>
  findingsOf(view).find(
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

export const RANK: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, info: 2 };

/** All findings, worst first. Effects of another finding are left out. */
export const findingsOf = memoize((view: ClusterView): readonly Finding[] => {
  const context = contextOf(view);
  const [explained, down] = [new Set<PeerId>(), new Set<PeerId>()];
  const findings: Finding[] = [];
  for (const { culprits, ...finding } of finders.flatMap((find) => find(context))) {
    const { id, severity, peers, cure } = finding;
    const where = culprits ?? peers;
    const isIn = (set: ReadonlySet<PeerId>) => where.length > 0 && where.every((peer) => set.has(peer));
    if (context.isFresh && cure?.kind !== 'bootstrap' && BEFORE_START.includes(id)) continue;
    if (BY_CHANGE.includes(id) && peers.length > 0 && peers.every((peer) => peer === context.changing))
      continue;
    if ((EFFECTS.includes(id) && isIn(explained)) || (WHEN_DOWN.includes(id) && isIn(down))) continue;
    findings.push(finding);
    if (severity === 'critical') for (const peer of where) explained.add(peer);
    if (id === 'unseen' || id === 'owner-unreachable') for (const peer of where) down.add(peer);
  }
  const named = (text: string): string => withNaming(withHostNames(view, text), view.naming);
  const offer = (cure: Fix): Pick<Finding, 'fix' | 'blocked'> => {
    const why = whyBlocked(view, cure.kind, cure.target);
    return why === null ? { fix: cure } : { blocked: named(why) };
  };
  return findings
    .sort((a, b) => RANK[a.severity] - RANK[b.severity])
    .map((one) => ({
      ...one,
      title: named(one.title),
      because: named(one.because),
      remedy: named(one.remedy),
      ...(one.cure && offer(one.cure)),
    }));
});

/** When each finding was first seen, by its title. */
export const followFindings = (
  view: ClusterView,
  before?: ReadonlyMap<string, Millis>,
): ReadonlyMap<string, Millis> =>
  new Map(findingsOf(view).map(({ title }) => [title, before?.get(title) ?? view.at]));

/** The worst problem of the cluster. */
export const describeHealth = (view: ClusterView): Described => {
  const conflict = addressConflict(view);
  if (view.quorum.ipam.phase === 'split') return { tone: 'critical', text: 'SPLIT: 2 clusters' };
  if (conflict !== null) return { tone: 'critical', text: conflict };
  const open = findingsOf(view).filter(({ severity }) => severity !== 'info');
  const [worst] = open;
  if (worst === undefined) {
    // Most findings leave out the target of a running change.
    const target = view.peers.find(({ id, state }) => id === view.change?.target && state !== 'ready');
    if (target) {
      const state =
        hostNow(target.host).unit?.active === 'failed' ? 'failed' : describePeer(target, view).text;
      return { tone: 'warning', text: `${displayName(view, target.id)}: ${state}` };
    }
    // The first reading of a host tells why its weave doesn't answer.
    const checking = view.peers.some(
      ({ state, host }) => state === 'unseen' || (state !== 'ready' && host.reading === null),
    );
    if (checking) return { tone: 'plain', text: 'checking' };
    const upgrade = upgradeProgress(view.peers);
    return { tone: 'good', text: upgrade === null ? 'healthy' : `upgrade: ${upgrade}` };
  }
  const count = plural(open.length, 'finding');
  return {
    tone: worst.severity,
    text: worst.title.length <= 40 ? worst.title : count,
    short: worst.title.length <= 18 ? worst.title : count,
  };
};
