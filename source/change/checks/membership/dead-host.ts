import { hostsWithVerb, namesWithVerb } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { Millis } from '../../../base/time.ts';
import { formatPeerRef } from '../../../cluster/describe/identity.ts';
import { isProof } from '../../../cluster/identity/evidence.ts';
import { findOldNames } from '../../../cluster/identity/old-names.ts';
import { type HostReport, reportsSeeingPeer } from '../../../cluster/ipam/owners.ts';
import { isIp } from '../../../host/address.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { assessLiveness, type Liveness } from '../../../host/peer-state.ts';
import { isPeerName } from '../../../remote/weave.ts';
import { removalState } from '../../saved-state.ts';
import {
  type Check,
  type CheckContext,
  checkOn,
  isOnlyPlanned,
  mandatoryCheck,
  mandatoryCheckOn,
} from '../check.ts';
import { acceptedAbsentPeers, lookUpHost, weavePeerName, withoutLeftOutHosts } from '../host-lookup.ts';
import { answeringPeerReports, checkAvailableReports, noAnswerIssue } from '../reports.ts';
import { type CheckIssue, inconclusive, unreadResult, warn, warnUnless, wrongChange } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { findDeadPeerName, findUnidentifiedOwners, nameToRemove, peerNameUnused } from './dead-peer-name.ts';
import { adviseExpulsion, isExpelled } from './expulsion.ts';

// Checks that the host `id` is really dead before one of the remaining peers (`others`) takes over its addresses with
// `weave rmpeer`. Weave also runs that for a living peer, whose addresses then have two owners for good. So nearly all
// of these checks are mandatory: nobody can override a failure, though a person can accept a mere `warn`. Instead of a
// host, `id` can be a peer name that no host has.

/** Returns null if the host is dead, the sentence `ifAlive` if it lives, and an unknown result otherwise. */
const livenessIssue = (id: HostAddress, life: Liveness, ifAlive: Message): CheckIssue => {
  if (life.state === 'unknown') return inconclusive(life.why);
  if (life.state === 'unread') return unreadResult(msg`${hostRef(id)} was not checked yet.`);
  return life.state === 'alive' ? ifAlive : null;
};

/** Returns the command with which a person stops and disables weave on the host. */
const disableUnitCommand = (context: CheckContext, id: HostAddress): string => {
  const { lastFacts, state } = lookUpHost(context, id);
  const unit = lastFacts?.setup?.unit ?? state?.peer.unit ?? 'weave';
  return `systemctl disable --now ${unit}`;
};

/** Whether rmpeer may have begun. The peer that runs it first notes that in its tombstone (mark of the removal). */
const mayHaveRunRmpeer = (context: CheckContext): boolean => {
  const { peerName: name, executor = null } = removalState.read(context.saved);
  if (executor === null) return false;
  const tombstones = lookUpHost(context, executor).facts?.reclaimed;
  if (!tombstones?.known) return true;
  return tombstones.value.some((tombstone) => tombstone.name === name && tombstone.begun);
};

/** Returns what to do about a host that turns out to be alive. While our lock is held, no other change can start. */
const adviceIfAlive = (context: CheckContext, id: HostAddress): Message => {
  if (isOnlyPlanned(context)) return msg`To remove a live peer: ${consoleCommand('remove', hostRef(id))}.`;
  const goOn = `To go on, stop it there: ${disableUnitCommand(context, id)}.`;
  if (mayHaveRunRmpeer(context)) return goOn;
  return `${goOn} To keep it, give this change up (g).`;
};

/** Whether a host answers SSH, and refuses us or is no longer the one that we know. */
const isLockedOut = (context: CheckContext, id: HostAddress): boolean =>
  ['auth', 'host-key'].includes(lookUpHost(context, id).problem?.kind ?? '');

/** Checks that neither weave's report nor the host's facts show that weave runs there. */
const hostShowsNoLife = (id: HostAddress): Check =>
  mandatoryCheckOn([id], 'dead', msg`Nothing shows that weave runs on ${hostRef(id)}`, (context) => {
    const { report, silence: pollFailure, state } = lookUpHost(context, id);
    // A reinstalled host runs under a new peer name. It is the `successor` of its old one, which still owns addresses.
    const old = findOldNames(context.view).find(({ successor }) => successor === id);
    if (old)
      return msg`Weave on ${hostRef(id)} is running. To remove its old name: ${consoleCommand('remove-dead', old.name)}.`;

    const advice = adviceIfAlive(context, id);
    // An answer that can't be parsed fails the poll, but is still a sign of life.
    const answersGarbled = pollFailure !== null && state?.poll?.kind === 'garbled';
    if (report !== null || answersGarbled)
      return wrongChange(msg`Weave on ${hostRef(id)} answers, so it is alive. ${advice}`);
    // With neither a report nor a failure, weave was not polled recently, so the result is unknown.
    if (pollFailure === null) return noAnswerIssue(context, id);

    // The poll has failed, so go by what SSH shows of the host.
    if (isExpelled(context, id)) return null;
    const life = assessLiveness(lookUpHost(context, id));
    if (life.state === 'unknown' && isLockedOut(context, id))
      return { ...inconclusive(life.why), details: [adviseExpulsion(context, id)] };
    return livenessIssue(id, life, msg`Weave still runs on ${hostRef(id)}. ${advice}`);
  });

/** Whether the host refuses SSH connections. Unless a firewall does that, the host is on, and weave may run there. */
export const refusesSsh = (context: CheckContext, id: HostAddress): boolean =>
  lookUpHost(context, id).problem?.kind === 'refused';

const SEEN_STOPPED = 'you switched it off, or saw on its own screen that weave is stopped';

/** Checks that the supposedly dead host does not refuse SSH, which would suggest that it is switched on. */
export const warnIfSshRefused = (id: HostAddress): Check =>
  checkOn([id], 'refused', msg`${hostRef(id)} does not refuse SSH`, (context) => {
    if (!refusesSsh(context, id) || isExpelled(context, id)) return null;
    return warnUnless(
      SEEN_STOPPED,
      msg`${hostRef(id)} refuses SSH: the host is on, or a firewall refuses for it.`,
    );
  });

/**
 * Returns a check that warns if the supposedly dead host refuses SSH now but did not at the pre-check, because somebody
 * may have switched it on since.
 */
export const warnIfTurnedOn = (id: HostAddress): Check =>
  checkOn([id], 'turned-on', msg`${hostRef(id)} was not turned on since the first check`, (context) => {
    if (refusesSsh(context, id) && !removalState.read(context.saved).refusedSsh?.includes(id))
      return warnUnless(
        SEEN_STOPPED,
        msg`${hostRef(id)} refuses SSH now, so the host may have been turned on.`,
      );
    return null;
  });

/** Finds a peer in weave's reports whose name belongs to none of `hosts`. */
const findPeerBesides = (
  context: CheckContext,
  reports: readonly HostReport[],
  hosts: readonly HostAddress[],
) => {
  const knownNames = hosts.map((host) => weavePeerName(context, host));
  return reports.flatMap(({ report }) => report.peers).find(({ name }) => !knownNames.includes(name));
};

/** Adds the way to expel a host that the others see, in the plan of its removal, if nobody can log in there. */
const orExpulsion = (context: CheckContext, id: HostAddress, seen: Message): Message =>
  isOnlyPlanned(context) && lookUpHost(context, id).problem
    ? msg`${seen} ${adviseExpulsion(context, id)}`
    : seen;

/** Checks that no other peer sees the supposedly dead host, or an unidentified peer that may be that host. */
export const noPeerSeesDeadHost = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('unseen', msg`No other peer sees ${hostRef(id)}`, (context) =>
    checkAvailableReports(context, others, (reports) => {
      const deadName = findDeadPeerName(context, id);
      const unidentifiedPeer = findPeerBesides(context, reports, others);
      // We would recognize the host in the reports by a peer name that is proved, or by its IP address in a link.
      const wouldRecognizeHost =
        deadName.kind === 'known' && (!deadName.evidence || isProof(deadName.evidence) || isIp(id));
      if (unidentifiedPeer && !wouldRecognizeHost) {
        const advice = 'If so, it is alive: fix SSH first.';
        const seen = msg`The others see ${formatPeerRef(unidentifiedPeer)}, which may be ${hostRef(id)}. ${advice}`;
        return orExpulsion(context, id, seen);
      }

      if (deadName.kind !== 'known') return null;
      const { name } = deadName.ref;
      const namesake = reports.find(({ report }) => report.name === name);
      if (namesake) return msg`${hostRef(namesake.id)} itself has the peer name ${name}, so it is alive.`;
      const seeing = reportsSeeingPeer(reports, name);
      if (seeing.length === 0) return null;
      const seen = msg`${hostsWithVerb(seeing, 'still sees', 'still see')} ${hostRef(id)}: it is alive, or has only just died. Wait a minute.`;
      return orExpulsion(context, id, seen);
    }),
  );

/** Whether any of `members` sees `host`. If the host's peer name is unknown, any unidentified peer counts. */
const mayBeSeen = (context: CheckContext, host: HostAddress, members: readonly HostAddress[]): boolean => {
  const reports = answeringPeerReports(context, members);
  const name = weavePeerName(context, host);
  if (name === null) return findPeerBesides(context, reports, members) !== undefined;
  return reportsSeeingPeer(reports, name).length > 0;
};

/** Checks that each remaining peer answers. A silent peer must seem dead too, and a person must accept its absence. */
const othersAnswerOrAreDead = (id: HostAddress, others: readonly HostAddress[]): readonly Check[] =>
  others.map((other) =>
    mandatoryCheckOn([other], symptomId('told', other), msg`${hostRef(other)} answers`, (context) => {
      const host = lookUpHost(context, other);
      const hasPollFailed = host.silence !== null;
      // This passes if the peer has answered, and is unknown if it was not polled recently.
      if (!hasPollFailed) return noAnswerIssue(context, other);

      const life = assessLiveness(host, mayBeSeen(context, other, [id, ...others]));
      const alive = msg`${hostRef(other)} is alive but doesn't answer: it may still see ${hostRef(id)}. Fix it first.`;
      const issue = livenessIssue(other, life, alive);
      if (issue !== null) return issue;

      // To go on without a host in the middle of a change doesn't declare it dead.
      if (withoutLeftOutHosts(context, acceptedAbsentPeers(context)).includes(other)) return null;
      const risk = msg`If it is alive and cut off together with ${hostRef(id)}, both hand out the same addresses.`;
      return warnUnless('it is stopped', msg`${hostRef(other)} doesn't answer either. ${risk}`);
    }),
  );

/**
 * Returns a check that warns if an unidentified owner of addresses is unreachable besides the dead peer `id`.
 * That owner may be alive, and cut off together with `id`.
 */
export const noOtherOwnerMissing = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck(symptomId('strangers'), 'No other owner of addresses is missing', (context) => {
    // One of them may be the dead peer itself, which `deadPeerNameKnown` asks about first.
    if (findDeadPeerName(context, id).kind === 'unknown') return null;
    const dead = nameToRemove(context, id);
    const missing = findUnidentifiedOwners(context, others, id).filter(({ name }) => name !== dead);
    if (missing.length === 0) return null;
    return warnUnless(
      'weave is stopped there',
      `${namesWithVerb(missing.map(formatPeerRef), 'owns', 'own')} addresses and can't be reached either.`,
    );
  });

/** How long a person's confirmation that a host is dead stays valid. */
const maxConfirmationAge: Millis = 30 * 60_000;

/**
 * Returns a check that warns unless a person confirmed the host's death at `step`, in this session and in the last 30
 * minutes. A plan needs no confirmation. Nor does a host that can be read over SSH, since its facts show whether weave
 * runs. That doesn't hold if it `isReinstalled`: a new installation shows nothing of the former one.
 */
export const deathRecentlyConfirmed = (step: string, id: HostAddress, isReinstalled = false): Check =>
  mandatoryCheck('said', msg`Somebody confirmed that ${hostRef(id)} is dead`, (context) => {
    const confirmedAt = context.doneByHand?.get(step);
    const isPlan = context.doneByHand === undefined;
    if (isPlan) return null;
    if (!isReinstalled && lookUpHost(context, id).facts !== null) return null;
    if (confirmedAt !== undefined && context.now - confirmedAt <= maxConfirmationAge) return null;
    const reason = confirmedAt === undefined ? 'The change has been interrupted' : 'Too much time has passed';
    return warn(msg`${reason} since somebody confirmed that ${hostRef(id)} is dead. Check it once more.`);
  });

/** Checks that weave does not run again on a host that was removed as dead. Two peers would use the same addresses. */
export const deadHostNotBack = (id: HostAddress): Check =>
  checkOn([id], 'not-back', msg`Weave does not run on ${hostRef(id)}`, (context) => {
    const { report, container } = lookUpHost(context, id);
    if (report !== null || container?.status === 'running') {
      const advice = msg`Stop it now: ${disableUnitCommand(context, id)}.`;
      return msg`${hostRef(id)} is back, and weave there still uses its old addresses. ${advice}`;
    }
    return null;
  });

/**
 * Returns the checks that neither the dead host nor any other peer shows that it lives, and that each other
 * peer answers or seems dead, too. `id` is a host or an old peer name.
 */
export const noSignOfLife = (id: HostAddress, others: readonly HostAddress[]): readonly Check[] => [
  isPeerName(id) ? peerNameUnused(id, others) : hostShowsNoLife(id),
  noPeerSeesDeadHost(id, others),
  ...othersAnswerOrAreDead(id, others),
];
