import { errorMessage } from '../../base/text/formatting.ts';
import type { Clock } from '../../base/time.ts';
import { openRun, resumeRun } from '../../change/engine/open-run.ts';
import type { StoredParams } from '../../change/params.ts';
import { buildProcedureForCluster, impossibleReason, planChange } from '../../change/planning.ts';
import { type NamedHosts, takesNewHosts } from '../../change/procedure.ts';
import {
  type ChangeKind,
  describeChangeKind,
  isChangeKind,
  procedures,
} from '../../change/procedures/index.ts';
import { changeState, type SavedState } from '../../change/saved-state.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { hostsForChange, lockMembers } from '../../cluster/members/members.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import { type HostAddress, type HostConfig, type Inventory, withHostConfig } from '../../host/inventory.ts';
import { minorityRecordWarning, validateTakeover } from '../../lock/consent.ts';
import { FORCE_UNLOCK } from '../../lock/note.ts';
import type { LockRecord } from '../../lock/record.ts';
import { inRecordedOrder } from '../../lock/record.ts';
import { mergeVoters } from '../../lock/votes.ts';
import { isPeerName } from '../../remote/weave.ts';
import { waitUntil } from '../emitter.ts';
import type { LockRequest, LockStatus } from '../lock/lock-client.ts';
import type { Session } from '../model.ts';
import { addressChangeOf, createAddressFollower } from './address-change.ts';
import { buildLockView, followLock, type LockView } from './lock-view.ts';
import { type ChangeRequest, type ChangeService, type ChangeServiceParts, refuse } from './model.ts';
import { adoptRecordedNames } from './recorded-names.ts';
import { differencesFromReview, STALE_PLAN } from './reviewed-plan.ts';
import { startLockedChange, startPlan } from './start.ts';
import { lockChangedMessage, type MinorityPolicy, takeLock } from './take-lock.ts';

/** How long a change waits for the files of slow hosts, in ms. */
const filesReadTimeout = 20_000;

/** Waits until the PEERS files were read, since they say who is a member, but at most for `filesReadTimeout`. */
const untilFilesRead = async (session: Session, clock: Clock): Promise<void> => {
  const { promise: tooLate, resolve } = Promise.withResolvers<boolean>();
  let cancel = clock.after(filesReadTimeout, () => {
    // By now it is known whether a host is slow.
    const extraTime = filesReadTimeout * (waitFactor(session.snapshot().view) - 1);
    if (extraTime > 0) cancel = clock.after(extraTime, () => resolve(false));
    else resolve(false);
  });
  await waitUntil(session, () => session.filesRead() || null, tooLate);
  cancel();
};

/**
 * Says that a change needs a majority of the peers; null if it can run without. `instead`: what to do if there is none.
 */
const majorityRequirement = (kind: ChangeKind, instead: string): string | null =>
  procedures[kind].runsWithoutMajority
    ? null
    : `To ${describeChangeKind(kind, null)}, a majority of the peers must answer. ${instead}`;

/** Returns the hosts that a change names. A target that is only a weave peer name is left out. */
const targetHosts = (named: NamedHosts): readonly HostAddress[] =>
  changedHosts(named).filter((id) => !isPeerName(id));

/** Whether this release's procedure takes such a target and this many new hosts. */
const acceptsHosts = (
  kind: ChangeKind,
  target: HostAddress | null,
  newHosts: readonly HostAddress[],
): boolean => {
  const needsTarget = procedures[kind].scope !== 'cluster';
  const hasTarget = target !== null;
  return hasTarget === needsTarget && takesNewHosts(procedures[kind], newHosts.length);
};

const shownLockRecord = (view: LockView) => ('record' in view ? view.record : null);

/**
 * Returns the parameters of an unfinished change, and resolves again those that are not in its lock record: a secret,
 * and the host to copy from.
 */
const resumedParams = async (
  { resolveParams }: ChangeServiceParts,
  kind: ChangeKind,
  saved: SavedState,
): Promise<StoredParams> => {
  const { substituteFrom, sourceHostFrom } = procedures[kind].params ?? {};
  const substitute = substituteFrom && (await resolveParams(kind, substituteFrom))?.secret;
  const args = sourceHostFrom?.(saved);
  // The change may no longer need that host. If it does, its step says what is missing.
  const source = args && (await resolveParams(kind, args).catch(() => undefined));
  return { saved, substitute, sourceHost: source?.sourceHost };
};

type TargetAndReason = Pick<ChangeRequest, 'target' | 'newHosts' | 'reason'>;

/** Creates the service that plans, starts and resumes the changes of a session's cluster. */
export const openChangeService = (parts: ChangeServiceParts): ChangeService => {
  const { session, clock, who, host, version } = parts;
  const me = `${who}@${host}`;
  const findHostConfig = (id: HostAddress | null): HostConfig | null =>
    session.snapshot().inventory.hosts.find(({ address }) => address === id) ?? null;
  const lockClient = parts.lockClient({
    get: (id) => {
      const peer = findHostConfig(id);
      return peer === null ? undefined : { read: parts.read(id), change: parts.change(id), folders: peer };
    },
  });
  const members = () => lockMembers(session.snapshot().view);
  const participatingHosts = (kind: ChangeKind): readonly HostConfig[] => {
    const { inventory, view } = session.snapshot();
    return hostsForChange(procedures[kind].members, inventory, view);
  };
  const procedureFor = (change: ChangeRequest, id: string, hosts: Inventory['hosts']) =>
    buildProcedureForCluster(session.snapshot(), change, id, hosts);

  const addresses = createAddressFollower(parts);

  /** The session name in the lock that this console took last; null before the first. */
  let ownSession: string | null = null;
  const toLockView = (status: LockStatus) => buildLockView(status, { who: me, session: ownSession });
  const readLock = async (named: NamedHosts = { target: null }) => {
    await untilFilesRead(session, clock);
    const status = await lockClient.status([...members(), ...targetHosts(named)], members());
    return { status, view: toLockView(status) };
  };
  const take = async (request: LockRequest, minority: MinorityPolicy) => {
    const taken = await takeLock(lockClient, clock, request, minority, toLockView);
    if (taken.ok) {
      ownSession = taken.lock.report().record.session;
      temporaryHosts.clear();
      addresses.keep();
    }
    return taken;
  };
  const buildLockRequest = (
    procedure: string,
    hosts: readonly HostConfig[],
    { target, newHosts, reason }: TargetAndReason,
  ): LockRequest => {
    const order = hosts.map(({ address }) => address);
    const voters = [...new Set([...members(), ...order])];
    return {
      cluster: session.snapshot().view.cluster,
      who: me,
      user: (findHostConfig(target) ?? hosts[0])?.user ?? '',
      version,
      procedure,
      target,
      ...(newHosts?.length ? { newHosts } : {}),
      reason,
      peers: [...voters, ...targetHosts({ target, newHosts })],
      members: voters,
      order,
    };
  };

  /** Targets that the config doesn't have, and whose change was not started. */
  const temporaryHosts = new Set<HostAddress>();
  const prepare = async (target: HostAddress | null): Promise<void> => {
    if (target !== null && !isPeerName(target) && findHostConfig(target) === null) {
      const host = await parts.hostAt(target);
      const { inventory } = session.snapshot();
      if (findHostConfig(host.address) === null) temporaryHosts.add(host.address);
      session.setInventory({ ...inventory, hosts: withHostConfig(inventory.hosts, host) });
    }
    await untilFilesRead(session, clock);
  };

  /**
   * Returns `USER@HOST` for a target outside the config that this same person named with a special SSH user, and
   * otherwise `id` unchanged. A colleague who resumes the change logs in with their own user.
   */
  const withRecordedUser = (
    id: HostAddress | null,
    { who: owner, user, target }: LockRecord,
  ): string | null => {
    const isOwnNewHost =
      id !== null && id === target && owner === me && !isPeerName(id) && findHostConfig(id) === null;
    const isUserInConfig = session.snapshot().inventory.hosts.some((config) => config.user === user);
    return isOwnNewHost && user !== '' && !isUserInConfig ? `${user}@${id}` : id;
  };

  return {
    prepare,
    resolveParams: addresses.resolveParams,
    forget: (target) => {
      const { inventory } = session.snapshot();
      const hosts = inventory.hosts.filter(({ address }) => address !== target);
      if (temporaryHosts.delete(target)) session.setInventory({ ...inventory, hosts });
    },
    plan: ({ kind, target, newHosts, params }) => {
      const plan = planChange(kind, target, session.snapshot(), params, newHosts);
      if (typeof plan === 'string') {
        addresses.cancel(params);
        return refuse(plan);
      }
      const maintenance = startPlan(parts, plan);
      void maintenance.ended.then(() => addresses.cancel(params));
      return { ok: true, maintenance };
    },
    lock: async () => followLock(session, (await readLock()).view),
    begin: async (change, consent, decided) => {
      const { kind, target, newHosts, reviewed } = change;
      await untilFilesRead(session, clock);
      const problem = impossibleReason(kind, target, session.snapshot(), newHosts);
      if (problem !== null) return refuse(problem);
      const hosts = participatingHosts(kind);
      const forbidden = majorityRequirement(kind, 'Remove the dead peers first.');
      const taken = await take(buildLockRequest(kind, hosts, change), { forbidden, consent });
      if (!taken.ok) return taken;
      const { id } = taken.lock.report().record;
      const differences = reviewed
        ? await differencesFromReview(parts, change, reviewed).catch((error) => [errorMessage(error)])
        : [];
      if (differences.length > 0) {
        await taken.lock.leave('release');
        return { ...refuse(STALE_PLAN, (await readLock()).view), differences };
      }
      const built = procedureFor(change, id, hosts);
      const review = changeState.write({ reviewedPlan: reviewed?.checksum });
      const procedure = { ...built, initialState: { ...built.initialState, ...review } };
      return startLockedChange(parts, taken.lock, openRun(id, procedure, clock.now(), decided));
    },
    resume: async (shown, consent) => {
      const { status, view } = await readLock(shown);
      const record = view.kind === 'left-behind' ? view.record : null;
      const { takeover } = status;
      if (record === null || takeover === null || record.id !== shown.id || record.epoch !== shown.epoch)
        return refuse(lockChangedMessage, view);
      const { id, procedure: kind, target, newHosts = [], reason } = record;
      const cannotResume = (why: string) => refuse(`${why} Force unlock, then start the change again.`, view);
      const minorityWarning = minorityRecordWarning(record, status.evidence);
      if (minorityWarning !== null) return cannotResume(`${minorityWarning} So it can't be resumed.`);
      if (!isChangeKind(kind) || !acceptsHosts(kind, target, newHosts))
        return cannotResume(
          `${record.who} began this with another version, and this one can't resume it. Nothing was changed now.`,
        );
      const params = await resumedParams(parts, kind, record.step?.notes ?? {});
      if (procedures[kind].params && procedures[kind].params.restore(params) === undefined)
        return cannotResume(
          `The lock doesn't have the arguments of this ${procedures[kind].command}, so it can't be resumed.`,
        );
      await addresses.follow(addressChangeOf(kind, params));
      // Before weave runs, only the lock record says which hosts the new cluster has.
      const isCreation = procedures[kind].members === 'new';
      await adoptRecordedNames(session, record);
      for (const peer of isCreation ? record.peers : [target, ...newHosts])
        await prepare(withRecordedUser(peer, record));
      const participants = isCreation
        ? record.peers.map(findHostConfig).filter((config) => config !== null)
        : participatingHosts(kind);
      const hosts = inRecordedOrder(participants, record);
      const added = hosts.map(({ address }) => address).filter((peer) => !record.peers.includes(peer));
      const unknown = record.peers.filter((peer) => findHostConfig(peer) === null);
      if (added.length > 0 && unknown.length > 0)
        return refuse(
          `This change has ${unknown.join(' ')}, and the config here has ${added.join(' ')} instead. If that host has moved, correct its address in the config, and then resume.`,
          view,
        );
      if (added.length > 0)
        return cannotResume(
          `${added.join(' ')} became a peer after ${record.who} started this, and was not checked.`,
        );
      const request = buildLockRequest(kind, hosts, record);
      const forbidden = majorityRequirement(kind, 'Force unlock, then remove the dead peers.');
      // A peer that is being removed counts as it did at the start, although PEERS may lack it by now. That is safe for
      // one host only: majorities of two lists that differ by one host always overlap.
      const isRemoval = procedures[kind].effect === 'removes' && newHosts.length === 0;
      const leaving = record.peers.filter((peer) => isRemoval && peer === target);
      const peers = [...request.peers, ...record.peers];
      const voters = mergeVoters(request.members ?? request.peers, leaving);
      const taken = await take(
        { ...request, peers, members: voters, takeover: { consent: takeover, step: record.step } },
        { forbidden, consent },
      );
      if (!taken.ok) return taken;
      const procedure = procedureFor({ kind, target, newHosts, reason, params }, id, hosts);
      return startLockedChange(parts, taken.lock, resumeRun(record, procedure, clock.now()), record);
    },
    breakLock: async (shown, typed, reason, consent) => {
      const { status, view } = await readLock();
      const { takeover } = status;
      if (view.kind === 'held')
        return refuse('A console is still running this change. Nothing was unlocked.', view);
      if (takeover === null) return refuse('There is no unfinished change to unlock.', view);
      const before = shownLockRecord(shown);
      const now = shownLockRecord(view);
      if (before?.id !== now?.id || before?.epoch !== now?.epoch) return refuse(lockChangedMessage, view);
      const { cluster } = session.snapshot().view;
      const problem = validateTakeover(takeover, { typed, reason, cluster });
      if (problem !== null) return refuse(problem, view);
      const request = buildLockRequest(FORCE_UNLOCK, [], { target: null, reason });
      const taken = await take(
        { ...request, takeover: { consent: takeover, step: null } },
        { forbidden: null, consent },
      );
      if (!taken.ok) return taken;
      await taken.lock.leave('release');
      return { ok: true };
    },
  };
};
