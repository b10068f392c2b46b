import { resumeRun } from '../../change/engine/open-run.ts';
import type { StoredParams } from '../../change/params.ts';
import { buildProcedureForCluster } from '../../change/planning.ts';
import { type ChangeKind, isChangeKind, procedures } from '../../change/procedures/index.ts';
import type { SavedState } from '../../change/saved-state.ts';
import type { AddressChange, HostAddress, HostConfig } from '../../host/inventory.ts';
import { type LockRecord, recordedHosts } from '../../lock/record.ts';
import { isPeerName } from '../../remote/weave.ts';
import type { Session } from '../model.ts';
import { addressChangeOf } from './address-change.ts';
import { findHostConfig, participatingHosts } from './change-hosts.ts';
import { type ClusterLock, majorityRequirement } from './cluster-lock.ts';
import {
  type ChangeRequest,
  type ChangeService,
  type ChangeServiceParts,
  refuse,
  type StartResult,
  type TypedConsent,
} from './model.ts';
import { adoptRecordedNames } from './recorded-names.ts';
import { withRecordedVoters } from './recorded-voters.ts';
import { whyNotResumable } from './resumable.ts';
import { startLockedChange } from './start.ts';
import { lockChangedMessage } from './take-lock.ts';

// A change that was interrupted leaves its lock record on the peers, with its procedure, hosts, step and saved state.
// Any console can rebuild the change from that record, take the lock over, and go on.

/** What resuming a change needs from the change service. */
type ResumeContext = {
  readonly parts: ChangeServiceParts;
  readonly clusterLock: ClusterLock;
  /** Makes the session watch a host, also one that is no member. */
  readonly prepareHost: ChangeService['prepare'];
  /** Makes the session watch a moved host at its new address. Does nothing without a move. */
  readonly followMovedHost: (change: AddressChange | undefined) => Promise<void>;
};

/** Ends a refusal with the only way out of a change that can't be resumed. */
const withUnlockAdvice = (why: string): string => `${why} Force unlock, then start the change again.`;

/**
 * Returns the parameters of an unfinished change: its saved state, and two values that the lock record doesn't store.
 * `substitute` is a newly generated password, since the original is never saved. `sourceHost` is the host to copy from.
 */
const resumedParams = async (
  { resolveParams }: ChangeServiceParts,
  kind: ChangeKind,
  saved: SavedState,
): Promise<StoredParams> => {
  const { substituteFrom: newPasswordArgs, sourceHostFrom } = procedures[kind].params ?? {};
  const substitute = newPasswordArgs && (await resolveParams(kind, newPasswordArgs))?.secret;
  const sourceArgs = sourceHostFrom?.(saved);
  // A failure is ignored, since the change may be past the copying. If it isn't, the step reports what is missing.
  const source = sourceArgs && (await resolveParams(kind, sourceArgs).catch(() => undefined));
  return { saved, substitute, sourceHost: source?.sourceHost };
};

/**
 * Returns `USER@HOST` for a new host that this same person named with a special SSH user, and
 * otherwise `id` unchanged. A colleague who resumes the change logs in with their own user.
 */
const withRecordedUser = (
  { session, who, host }: ChangeServiceParts,
  id: HostAddress | null,
  record: LockRecord,
): string | null => {
  if (id === null || id !== record.target) return id;
  const isSamePerson = record.who === `${who}@${host}`;
  // A target may also be given by weave's peer name, which is no host to log in to.
  const isOutsideConfig = !isPeerName(id) && findHostConfig(session, id) === null;
  const isUserInConfig = session.snapshot().inventory.hosts.some(({ user }) => user === record.user);
  const hasSpecialUser = record.user !== '' && !isUserInConfig;
  return isSamePerson && isOutsideConfig && hasSpecialUser ? `${record.user}@${id}` : id;
};

/** Returns why the change can't go on with these members, if any of them was not there at its start; otherwise null. */
const whyMembersDiffer = (
  session: Session,
  members: readonly HostConfig[],
  record: LockRecord,
): string | null => {
  const notInRecord = members.map(({ address }) => address).filter((peer) => !record.peers.includes(peer));
  if (notInRecord.length === 0) return null;
  const unmatched = record.peers.filter((peer) => findHostConfig(session, peer) === null);
  if (unmatched.length > 0)
    return `This change has ${unmatched.join(' ')}, and the config here has ${notInRecord.join(' ')} instead. If that host has moved, correct its address in the config, and then resume.`;
  return withUnlockAdvice(
    `${notInRecord.join(' ')} became a peer after ${record.who} started this, and was not checked.`,
  );
};

/**
 * Takes over the lock of an unfinished change, and continues that change from its lock record. `shown`: the record that
 * the person saw. `minorityConsent`: the person's consent to go on without a majority of the peers.
 */
export const resumeUnfinishedChange = async (
  { parts, clusterLock, prepareHost, followMovedHost }: ResumeContext,
  shown: LockRecord,
  minorityConsent?: TypedConsent,
): Promise<StartResult> => {
  const { session, clock } = parts;

  session.addSightings(shown.identities);

  // 1. The lock must still be the one that was shown. Each takeover raises its epoch.
  const { status, view } = await clusterLock.read(shown);
  const { takeover } = status;
  if (view.kind !== 'left-behind' || takeover === null) return refuse(lockChangedMessage, view);
  const { record } = view;
  if (record.id !== shown.id || record.epoch !== shown.epoch) return refuse(lockChangedMessage, view);

  // 2. Its record must describe a change that can be rebuilt.
  const { id, procedure: kind, target, newHosts = [], reason } = record;
  const obstacle = whyNotResumable(record, status.evidence);
  if (obstacle !== null || !isChangeKind(kind)) return refuse(withUnlockAdvice(obstacle ?? ''), view);
  const params = await resumedParams(parts, kind, record.step?.notes ?? {});

  // 3. Watch the hosts of the change, under the addresses that the record has for them.
  await followMovedHost(addressChangeOf(kind, params));
  await adoptRecordedNames(session, record);
  for (const peer of [target, ...newHosts]) await prepareHost(withRecordedUser(parts, peer, record));
  // Before weave runs, only the lock record says which hosts the new cluster has.
  const members = procedures[kind].members === 'new' ? null : participatingHosts(session, kind);
  const memberProblem = members && whyMembersDiffer(session, members, record);
  if (memberProblem) return refuse(memberProblem, view);
  const recorded = recordedHosts(record) ?? members?.map(({ address }) => address) ?? record.peers;
  for (const peer of recorded) await prepareHost(peer);
  const hosts = recorded.flatMap((peer) => findHostConfig(session, peer) ?? []);

  // 4. Take the lock over, and go on at the recorded step.
  const { identities } = session.snapshot().view;
  const request = withRecordedVoters(clusterLock.buildRequest(kind, hosts, record), kind, record, identities);
  const whyMajorityIsRequired = majorityRequirement(kind, 'Force unlock, then remove the dead peers.');
  const minorityPolicy = { forbidden: whyMajorityIsRequired, consent: minorityConsent };
  const taken = await clusterLock.take(
    { ...request, takeover: { consent: takeover, step: record.step } },
    minorityPolicy,
  );
  if (!taken.ok) return taken;
  const change: ChangeRequest = { kind, target, newHosts, reason, params };
  const procedure = buildProcedureForCluster(session.snapshot(), change, id, hosts);
  return startLockedChange(parts, taken.lock, resumeRun(record, procedure, clock.now()), {
    resumedRecord: record,
  });
};
