import { majorityOf } from '../../base/majority.ts';
import { upperFirst } from '../../base/text/formatting.ts';
import { consoleCommand, hasPart, hostRef, type Message, msg, partsOf } from '../../base/text/message.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import { findProcedure, procedures } from '../../change/procedures/index.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import { isPerPeerStepId } from '../../change/steps/step.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import type { Finding } from '../../findings/index.ts';
import type { LockEvidence } from '../../lock/consent.ts';
import type { ChangeNotice } from '../../lock/notice.ts';
import type { LockRecord } from '../../lock/record.ts';
import { describeUnnamedHolder, hasKnownOwner, type LockView, noticeOf } from './lock-view.ts';
import { whyNotResumable } from './resumable.ts';

// Adapts the advice for findings (the problems that the console has diagnosed) to a running or unfinished change.

/** The key or command to see the lock, and the one to resume its change. */
type LockAdvice = { readonly see: Message; readonly resume: Message };

/** The commands to see the lock, and to resume its change. */
export const lockCommands: LockAdvice = { see: consoleCommand('lock'), resume: consoleCommand('resume') };

/** Says what to do first about an unfinished change. Force unlock is for one that can't be resumed. */
export function firstStepAdvice(
  { record, evidence }: Extract<LockView, { kind: 'left-behind' }>,
  { see, resume }: LockAdvice,
): Message {
  if (whyNotResumable(record, evidence) !== null)
    return msg`It can't be resumed from here, so force unlock first: ${see}`;
  // A resume also reaches a host that has moved, and one of the change that the config lacks.
  const moved = Number(findProcedure(record.procedure)?.params?.addressChange !== undefined);
  const isReachedByResume = ({ peer, mayBeAlive }: LockEvidence) =>
    mayBeAlive && changedHosts(record).includes(peer);
  const unread = evidence.filter((one) => one.record === null && !isReachedByResume(one)).length - moved;
  const lacksMajority = unread > 0 && evidence.length - unread < majorityOf(evidence.length);
  if (!lacksMajority || findProcedure(record.procedure)?.runsWithoutMajority)
    return msg`Resume it first: ${resume}`;
  return msg`It can't be resumed until a majority of the peers answers. If they are dead for good, force unlock: ${see}`;
}

/**
 * Whether a finding is about a host that the change works on.
 * `aliases` has the names and addresses of the finding's hosts if the config lacks them.
 */
const isAboutChangedHost = (
  record: LockRecord,
  { peers, aliases = peers, suggestedChange }: Finding,
): boolean => {
  const { target, step } = record;
  if (target !== null) return aliases.some((name) => changedHosts(record).includes(name));
  // A change without a target covers all peers. A finding then counts only if it suggests restarting the peer that
  // the current step works on.
  if (step === null || suggestedChange?.kind !== restartPeer.kind) return false;
  return peers.some((peer) => isPerPeerStepId(step.id, peer));
};

/** Whether a finding may be a passing side effect of the change, on any host. */
const mayBeSideEffect = (record: LockRecord, { id, suggestedChange }: Finding): boolean => {
  // Most changes write PEERS on all peers.
  if (suggestedChange?.kind === syncConfig.kind) return true;
  // A change of all peers leaves them with different settings for a while.
  const changesAllPeers = record.target === null;
  if (changesAllPeers && suggestedChange && procedures[suggestedChange.kind].scope === 'cluster') return true;
  // Healing a split stops all peers of one side, and none of them may start in between.
  // `seeded-apart` is the finding of the split itself.
  if (record.procedure === healSplit.kind) return suggestedChange !== undefined || id === 'seeded-apart';
  return false;
};

function adviceWhileRunning(record: LockRecord, finding: Finding, { see }: LockAdvice): Message {
  const { remedy, suggestedChange, firstAid } = finding;
  const { target, who, procedure } = record;
  const isAboutItsHost = isAboutChangedHost(record, finding);
  const isBeingFixed = isAboutItsHost && procedure === suggestedChange?.kind;
  if (firstAid && !isBeingFixed) return msg`${firstAid} ${remedy}`;
  const subject = target === null ? 'the cluster' : hostRef(target);
  const running = msg`${who} is changing ${subject} now: ${see} shows it.`;
  if (isAboutItsHost) return running;
  return mayBeSideEffect(record, finding) ? msg`Fix it afterwards. ${running}` : remedy;
}

const advisesChange = ({ suggestedChange, remedy }: Finding): boolean =>
  suggestedChange !== undefined || hasPart(remedy, 'command') || hasPart(remedy, 'change');

/** Without the record, nobody knows which hosts a change is about. So it may have caused whatever a change would repair. */
function adviceGivenNotice(notice: ChangeNotice | undefined, finding: Finding): Message {
  if (notice === undefined || !advisesChange(finding)) return finding.remedy;
  const wait = `${upperFirst(describeUnnamedHolder({ notice }))}. That may cause this, so repair nothing before it has ended.`;
  return finding.firstAid ? msg`${finding.firstAid} ${wait}` : wait;
}

/** Returns the advice for somebody who only looks. It has no repair that needs a change, or commands to paste. */
export function adviceForViewer(lock: LockView | null, finding: Finding): Message {
  const { remedy, severity } = finding;
  const hasPastedCommand = partsOf(remedy).some(
    (part) => typeof part !== 'string' && part.kind === 'shell' && !part.isInSentence,
  );
  if (!advisesChange(finding) && !hasPastedCommand) return remedy;
  const notice = noticeOf(lock);
  if (notice) return `${upperFirst(describeUnnamedHolder({ notice }))}. That may cause this.`;
  return severity === 'info' ? '' : 'Tell somebody who may change the cluster.';
}

/**
 * Returns the advice for a finding. While a change is unfinished, that begins with resuming it. If a running or
 * unfinished change may have caused the finding, its own remedy is left out: a manual repair would undo half of the
 * change.
 */
export const adviceGivenLock = (lock: LockView | null, finding: Finding, commands: LockAdvice): Message => {
  const { severity, remedy, suggestedChange, firstAid } = finding;
  if (!hasKnownOwner(lock)) return adviceGivenNotice(noticeOf(lock), finding);
  const { record } = lock;
  if (lock.kind !== 'left-behind') return adviceWhileRunning(record, finding, commands);
  const { target } = record;
  const change = target === null ? 'A change' : msg`A change of ${hostRef(target)}`;
  const resume = msg`${change} is unfinished. ${firstStepAdvice(lock, commands)}.`;
  if (firstAid) return msg`${firstAid} ${resume}`;
  if (isAboutChangedHost(record, finding) || mayBeSideEffect(record, finding)) return resume;
  // No resume brings a host back.
  if (finding.symptom === 'down' || finding.id === 'unseen')
    return advisesChange(finding)
      ? msg`${remedy} No other change can start before the unfinished one has ended.`
      : remedy;
  const isOnlyNote = severity === 'info' && !suggestedChange;
  return isOnlyNote ? remedy : msg`${resume} If that doesn't help: ${remedy}`;
};

/**
 * Returns a finding for JSON. While a change runs or is unfinished, its advice is that of `adviceGivenLock`, and
 * no other change is offered as a fix.
 */
export const findingGivenLock =
  (lock: LockView) =>
  (finding: Finding): Finding =>
    hasKnownOwner(lock) || noticeOf(lock)
      ? {
          ...finding,
          remedy: adviceGivenLock(lock, finding, lockCommands),
          fix: undefined,
          blocked: undefined,
        }
      : finding;
