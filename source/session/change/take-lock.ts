import { endSentence, upperFirst } from '../../base/text/formatting.ts';
import type { Clock, Millis } from '../../base/time.ts';
import { consentToSurvivors, whyMajorityRequired } from '../../lock/consent.ts';
import type { LockRefusal } from '../../lock/state.ts';
import { mergeVoters, type TooFewDecision } from '../../lock/votes.ts';
import type { HeldLock } from '../lock/held-lock.ts';
import type { LockClient, LockRequest, LockStatus } from '../lock/lock-client.ts';
import type { LockView } from './lock-view.ts';
import { type Refusal, refuse, type TypedConsent } from './model.ts';

/** Whether the lock may be taken without a majority of the peers, and a person's consent to that. */
export type MinorityPolicy = {
  /** Why this work always needs a majority; null if it doesn't. */
  readonly forbidden: string | null;
  readonly consent: TypedConsent | undefined;
};

const sentence = (clause: string): string => endSentence(upperFirst(clause));

/** The refusal for a lock that is no longer the one that was shown. */
export const lockChangedMessage = 'The lock has changed in the meantime: check it again.';

/**
 * Says how many peers can be locked and how many are needed. `ofMembers` is set if enough hosts can be locked, but too
 * few of them are members already, as opposed to hosts that are being added.
 */
const describeShortage = ({ have, need, ofMembers }: TooFewDecision, { peers }: LockRequest): string => {
  if (ofMembers)
    return `${ofMembers.have} of its ${ofMembers.count} current peers can be locked, ${ofMembers.need} are needed`;
  return `${have} of ${mergeVoters(peers).length} can be locked, ${need} are needed`;
};

const describeRefusal = (why: LockRefusal | null, request: LockRequest): string => {
  const failed = 'The cluster could not be locked';
  if (why?.kind === 'too-few') return `${failed}: ${describeShortage(why, request)}.`;
  const isOutdated = why?.kind === 'raced' && request.takeover !== undefined;
  return isOutdated ? lockChangedMessage : `${failed}.`;
};

/** Returns the refusal if it is for too few peers, which a person's consent may overcome. */
const shortageOf = (why: LockRefusal | null): TooFewDecision | undefined =>
  why?.kind === 'too-few' ? why : undefined;

const isTemporary = (why: LockRefusal | null): boolean => {
  const isBeingTaken = why?.kind === 'held' && why.by === null;
  return why?.kind === 'too-soon' || isBeingTaken;
};

/** Returns the wait before the next try. A random one keeps two consoles from colliding again. */
const retryDelay = (why: LockRefusal | null, clock: Clock): Millis => {
  const wait = why?.kind === 'too-soon' ? why.wait : 300 + 700 * clock.random();
  return Math.min(wait, 2000);
};

const retryTime = 15_000;

/**
 * Takes the cluster's lock, or returns a `Refusal` with the lock's current state. Retries for 15 s if another session
 * is just taking the lock, or if it is too soon for a takeover.
 */
export const takeLock = async (
  lockClient: LockClient,
  clock: Clock,
  request: LockRequest,
  { forbidden, consent }: MinorityPolicy,
  toLockView: (status: LockStatus) => LockView,
): Promise<{ readonly ok: true; readonly lock: HeldLock } | Refusal> => {
  /** Refuses with the lock's current state. With a shortage of peers, `whyNot` is set if consent would not help. */
  const refuseNow = async (message: string, shortage?: TooFewDecision): Promise<Refusal> => {
    const view = toLockView(await lockClient.status(request.peers, request.members));
    if (shortage === undefined) return refuse(message, view);
    const obstacle = forbidden ?? whyMajorityRequired(shortage);
    return refuse(message, view, { seen: shortage, whyNot: obstacle === null ? null : sentence(obstacle) });
  };
  let wanted = request;
  if (consent !== undefined) {
    // A person was shown the shortage, and typed the cluster's name to go on with the remaining peers (`survivors`).
    const { seen: shortage, typed } = consent;
    if (forbidden !== null) return refuseNow(sentence(forbidden), shortage);
    const consentOrProblem = consentToSurvivors(shortage, typed, request.cluster);
    if (typeof consentOrProblem === 'string') return refuseNow(sentence(consentOrProblem), shortage);
    wanted = { ...request, survivors: consentOrProblem };
  }
  const started = clock.now();
  for (;;) {
    // A takeover waits until the previous holder has been silent for long enough. All time in this loop counts as
    // silence, because the holder's return would have ended the loop with a refusal.
    const taken = await lockClient.acquire({ ...wanted, silentFor: clock.now() - started });
    if (taken.ok) return taken;
    const why = taken.result.kind === 'refused' ? taken.result.why : null;
    if (!isTemporary(why) || clock.now() > started + retryTime)
      return refuseNow(describeRefusal(why, request), shortageOf(why));
    const wait = retryDelay(why, clock);
    await new Promise<void>((resolve) => clock.after(wait, resolve));
  }
};
