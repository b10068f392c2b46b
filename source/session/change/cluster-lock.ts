import { clean } from '../../base/text/clean.ts';
import type { NamedHosts } from '../../change/procedure.ts';
import { type ChangeKind, describeChangeKind, procedures } from '../../change/procedures/index.ts';
import { removalState } from '../../change/saved-state.ts';
import { type ClusterView, changedHosts } from '../../cluster/cluster-view.ts';
import { reviseIdentities } from '../../cluster/identity/identities.ts';
import { sightingsOf } from '../../cluster/identity/sightings.ts';
import { addressInCluster } from '../../cluster/members/cluster-address.ts';
import { lockMembers } from '../../cluster/members/queries.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { reasonMayBeAlive } from '../../host/connection-problem.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { boundedIdentities, MAX_REASON } from '../../lock/record.ts';
import { isPeerName } from '../../remote/weave.ts';
import type { LockRequest, LockStatus } from '../lock/lock-client.ts';
import { unknownHost } from '../lock/lock-effects.ts';
import { watchPeerLocks } from '../lock/watch-lock.ts';
import { findHostConfig, untilFilesRead } from './change-hosts.ts';
import { buildLockView } from './lock-view.ts';
import type { ChangeRequest, ChangeServiceParts } from './model.ts';
import { type MinorityPolicy, takeLock } from './take-lock.ts';

/**
 * Says that a change needs a majority of the peers; null if it can run without. `instead`: what to do if there is none.
 */
export const majorityRequirement = (kind: ChangeKind, instead: string): string | null =>
  procedures[kind].runsWithoutMajority
    ? null
    : `To ${describeChangeKind(kind, null)}, a majority of the peers must answer. ${instead}`;

/** Returns the hosts that a change names. A target that is only a weave peer name is left out. */
const targetHosts = (named: NamedHosts): readonly HostAddress[] =>
  changedHosts(named).filter((id) => !isPeerName(id));

/** Returns the rows for the lock record. If not all fit, those of the target and of missing peers matter most. */
function identitiesToCarry(view: ClusterView, target: HostAddress | null, wall: number) {
  const answering = new Set(view.reports.map(({ id }) => id));
  const rank = ({ id }: { readonly id: HostAddress }) => (id === target ? 0 : 1 + Number(answering.has(id)));
  return boundedIdentities(sightingsOf(view.identities, wall).toSorted((a, b) => rank(a) - rank(b)));
}

type TargetAndReason = Pick<ChangeRequest, 'target' | 'newHosts' | 'reason' | 'params'>;

/** Says who the hosts of a change are. Only a person's choice of its peer may tell which entry of PEERS a dead target has. */
function identifyHosts(view: ClusterView, { target, newHosts = [], params }: TargetAndReason) {
  if (target === null) return {};
  const { chosenName: name } = removalState.read(params?.saved ?? {});
  const identities = reviseIdentities(view.identities, { choice: name ? { id: target, name } : undefined });
  const peer = identities.peerOf(target);
  return {
    addresses: [target, ...newHosts].map((id) => addressInCluster({ ...view, identities }, id)),
    peerName: peer && peer.evidence.source !== 'guess' && isPeerName(peer.name) ? peer.name : undefined,
  };
}

/**
 * Creates a console's access to the cluster's lock, which is stored on the peers and needs a majority of their votes.
 * `onTaken` is called whenever this console has taken it.
 */
export const createClusterLock = (parts: ChangeServiceParts, onTaken: () => void) => {
  const { session, clock, who, host, version } = parts;
  const me = `${who}@${host}`;
  const lockClient = parts.lockClient({
    get: (id) => {
      const peer = findHostConfig(session, id);
      if (peer === null) return undefined;
      const limitFactor = () => waitFactor(session.snapshot().view);
      // A host's config includes the folders of its lock files.
      return { read: parts.read(id), change: parts.change(id), folders: peer, limitFactor };
    },
  });
  const members = () => lockMembers(session.snapshot().view);

  /** The session name in the lock that this console took last; null before the first. */
  let ownSession: string | null = null;
  const toLockView = (status: LockStatus) => buildLockView(status, { who: me, session: ownSession });

  /** Reads the lock on all members, and on the hosts that a change names. */
  const read = async (named: NamedHosts = { target: null }) => {
    // The hosts' PEERS files say who is a member.
    await untilFilesRead(session, clock);
    const status = await lockClient.status([...members(), ...targetHosts(named)], members());
    return { status, view: toLockView(status) };
  };

  const viewer = watchPeerLocks(clock);
  /** Returns the lock to show, at less cost to the hosts than `read`. */
  const watch = async () => {
    await untilFilesRead(session, clock);
    const status = await lockClient.status(members(), members(), (id) => {
      const peer = findHostConfig(session, id);
      if (peer === null) return unknownHost;
      // The wait for a host that is off would keep the news of all others back.
      const poll = session.snapshot().view.peers.find((one) => one.id === id)?.host.poll;
      const isOff =
        poll?.kind === 'silent' && poll.why.layer === 'ssh' && reasonMayBeAlive(poll.why) === null;
      return isOff
        ? { kind: 'unreachable', why: poll.why.sharedText ?? poll.why.text }
        : viewer(parts.read(id), peer);
    });
    return toLockView(status);
  };

  /** Takes the lock, or returns why it was refused. */
  const take = async (request: LockRequest, minority: MinorityPolicy) => {
    const taken = await takeLock(lockClient, clock, request, minority, toLockView);
    if (taken.ok) {
      ownSession = taken.lock.report().record.session;
      onTaken();
    }
    return taken;
  };

  /** Builds the request for a change that works on `hosts`, in that order. They vote, as do members and targets. */
  const buildRequest = (
    procedure: string,
    hosts: readonly HostConfig[],
    change: TargetAndReason,
  ): LockRequest => {
    const { target, newHosts, reason } = change;
    const { view } = session.snapshot();
    const order = hosts.map(({ address }) => address);
    const membersAndHosts = [...new Set([...members(), ...order])];
    const mainHost = findHostConfig(session, target) ?? hosts[0];
    return {
      cluster: view.cluster,
      who: me,
      // The SSH user. A forced unlock names no host, and so has none.
      user: mainHost?.user ?? '',
      version,
      procedure,
      target,
      ...(newHosts?.length ? { newHosts } : {}),
      reason: clean(reason, MAX_REASON),
      peers: [...membersAndHosts, ...targetHosts({ target, newHosts })],
      members: membersAndHosts,
      order,
      identities: identitiesToCarry(view, target, clock.wall()),
      ...identifyHosts(view, change),
    };
  };

  return { read, watch, take, buildRequest };
};

/** A console's access to the cluster's lock. */
export type ClusterLock = ReturnType<typeof createClusterLock>;
