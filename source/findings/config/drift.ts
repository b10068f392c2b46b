import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, joinMessages, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { restartAllTogether } from '../../change/procedures/restart-together.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import type { Severity } from '../../cluster/describe/peer-status.ts';
import { findNewcomers } from '../../cluster/members/newcomers.ts';
import { undecidedMembers } from '../../cluster/members/queries.ts';
import { hasStaleData } from '../../cluster/members/returned-peers.ts';
import {
  CLOCK_LIMIT,
  clockRule,
  clockSpread,
  rangeRule,
  settingsRule,
  startAtBootRule,
  unitRule,
  versionRule,
} from '../../cluster/rules/consistency-rules.ts';
import { encryptionRule, passwordInUseRule, passwordRule } from '../../cluster/rules/password-rules.ts';
import { activePeerListRule, peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import {
  describeProblems,
  failedResults,
  hostsInState,
  type Rule,
  type RuleResult,
} from '../../cluster/rules/rule.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { upgradeProgress } from '../../host/release.ts';
import { adoptionObstacle } from '../../host/startup/peer-list-obstacles.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import type { ConnectionFault } from '../../weave/peer-report.ts';
import {
  type Advice,
  type BrokenLink,
  type FindingContext,
  type Fix,
  findingAbout,
  linkErrorText,
  peersAtFault,
  ruleFailsOn,
  ruleHosts,
  SUGGEST_SYNC,
  suggestChange,
} from '../finding.ts';
import { halfRemovedPeers } from '../membership/unfinished-changes.ts';
import { differInPassword } from '../network/broken-links.ts';
import { lacksFullList } from './launch-setup.ts';
import { adviseOnLockedOutPeers } from './password-advice.ts';
import {
  adviseEditByHand,
  adviseFollowingLists,
  failsOnlyFor,
  onlyFollowsFiles,
} from './peer-list-advice.ts';

// Turns failed consistency rules into findings. Two rules are about the list of peers: `peerListRule` checks PEERS in
// the hosts' files, and `activePeerListRule` the list that each running weave uses. The usual fix is a sync, which
// copies the majority's files to the other hosts.

/** Describes the finding that is made if a rule fails. */
type Alarm = {
  readonly rule: Rule;
  readonly id: string;
  readonly severity: Severity | ((context: FindingContext) => Severity);
  /** The error with which weave refuses links because of this difference. If a link has it, the finding is critical. */
  readonly linkError?: ConnectionFault;
  readonly suggestedChange?: Fix['kind'];
};

/**
 * Returns the severity for a weave that runs with an outdated list of peers. It is only `info` if the hosts' files
 * agree, because weave then gets the right list at its next start.
 */
const activeListSeverity = ({ results, quorum }: FindingContext): Severity => {
  const files = results.get(peerListRule.id) ?? [];
  if (failedResults(files).length > 0) return 'warning';
  const outdated = hostsInState(results.get(activePeerListRule.id), 'problem');
  if (outdated.every((id) => hostsInState(files, 'ok').includes(id))) return 'info';
  // A file that can't be read may have the old list, too. That list matters only until the peers have divided the
  // address range (`ready`), because it sets how many of them must agree on the division.
  return quorum.ipam.phase === 'ready' ? 'info' : 'warning';
};

/**
 * Returns the severity for `rangeRule`, which compares both the address range and the default subnet.
 * Only different ranges are critical, because only they make weave refuse links.
 */
const rangeSeverity = ({ peers }: FindingContext): Severity =>
  new Set(peers.flatMap(({ report }) => report?.ipam?.range || [])).size > 1 ? 'critical' : 'warning';

/** Weave refuses links between clocks that differ by more than `CLOCK_LIMIT`, so the warning comes well before. */
const CLOCK_WARNING = CLOCK_LIMIT / 3;

const clockSeverity = (context: FindingContext): Severity =>
  clockSpread(context.peers) >= CLOCK_WARNING ? 'warning' : 'info';

const alarms = [
  { rule: versionRule, id: 'version-skew', severity: 'warning', linkError: 'version' },
  { rule: rangeRule, id: 'range-mismatch', severity: rangeSeverity, linkError: 'range-mismatch' },
  {
    rule: encryptionRule,
    id: 'password-mismatch',
    severity: 'critical',
    linkError: 'password',
    suggestedChange: restartPeer.kind,
  },
  { rule: passwordRule, id: 'password-mismatch', severity: 'warning', suggestedChange: syncConfig.kind },
  {
    rule: passwordInUseRule,
    id: 'password-mismatch',
    severity: 'warning',
    suggestedChange: restartAllTogether.kind,
  },
  { rule: clockRule, id: 'clock-skew', severity: clockSeverity, linkError: 'clock' },
  { rule: peerListRule, id: 'list-drift', severity: 'warning', suggestedChange: syncConfig.kind },
  {
    rule: activePeerListRule,
    id: 'list-drift',
    severity: activeListSeverity,
    suggestedChange: restartPeer.kind,
  },
  { rule: settingsRule, id: 'list-drift', severity: 'warning', suggestedChange: syncConfig.kind },
  { rule: unitRule, id: 'list-drift', severity: 'info', suggestedChange: syncConfig.kind },
  { rule: startAtBootRule, id: 'unit-not-enabled', severity: 'warning', suggestedChange: syncConfig.kind },
] as const satisfies readonly Alarm[];

/** The peers at fault for links whose ends run with different passwords. */
const findLockedOutPeers = (context: FindingContext): readonly HostAddress[] => {
  const links = context.missingLinks.filter(({ ends }) => differInPassword(context, ...ends));
  return peersAtFault(context, links);
};

/**
 * Whether all files have the same password, and several peers run with another.
 * A restart of one would not help then.
 */
const needsRestartTogether = (context: FindingContext): boolean =>
  ruleHosts(context, passwordRule, 'problem').length === 0 &&
  ruleHosts(context, passwordInUseRule, 'problem').length > 1;

/**
 * Returns special advice for peers whose list of peers differs, or null if the rule's usual advice applies.
 * A wrong PEERS in the file must be corrected before a restart helps. A sync must lock a majority of the entries in
 * PEERS, so if too many of them are no real hosts, the file can only be corrected by hand.
 */
const adviseOnLists = (context: FindingContext, rule: Rule, ids: readonly HostAddress[]): Advice | null => {
  const wrongFiles = ids.filter((id) => ruleFailsOn(context, peerListRule, [id]));
  if (wrongFiles.length === 0) return adviseFollowingLists(context, ids);
  const byHand = adviseEditByHand(context, wrongFiles);
  const isAboutFiles = rule === peerListRule;
  if (byHand)
    return { remedy: isAboutFiles ? byHand : msg`${byHand} ${rule.action}`, suggestedChange: undefined };
  if (isAboutFiles) return null;
  return { remedy: msg`${SYNC_ADVICE} first. ${rule.action}`, suggestedChange: SUGGEST_SYNC };
};

/** What replaces the severity and advice of a difference that is only a step of the running change. */
const ABOUT_TO_BE_CORRECTED = {
  severity: 'info',
  remedy: 'The running change is about to correct this.',
  suggestedChange: undefined,
} as const;

/** What is known about a rule that fails. */
type Difference = {
  readonly alarm: Alarm;
  readonly results: readonly RuleResult[];
  /** The hosts for which the rule fails. */
  readonly differing: readonly HostAddress[];
  /** The hosts for which the rule holds. */
  readonly conforming: readonly HostAddress[];
  /** The peers to blame: those that differ, or else those whose links are refused. */
  readonly culprits: readonly HostAddress[];
  /** A link that weave refuses because of it. */
  readonly refusal: BrokenLink | undefined;
  readonly severity: Severity;
  /** Whether the password keeps the peers from linking. */
  readonly isLockedOut: boolean;
  /** Whether the hosts that differ are a majority that has not joined yet. A sync would copy their settings. */
  readonly isMajorityWrong: boolean;
  /** Whether the rule is one of the two about the list of peers. */
  readonly isAboutLists: boolean;
};

const usualSeverity = (context: FindingContext, { severity }: Alarm): Severity =>
  typeof severity === 'string' ? severity : severity(context);

/** Whether the differing hosts outnumber the conforming ones, although none of them has joined the cluster yet. */
const areNewcomersTheMajority = (
  context: FindingContext,
  rule: Rule,
  differing: readonly HostAddress[],
  conforming: readonly HostAddress[],
): boolean => {
  const judgesEachHostAlone = rule === startAtBootRule || rule === passwordInUseRule;
  if (judgesEachHostAlone) return false;
  const newcomers = findNewcomers(context.reports);
  const areAllNew = differing.every((id) => newcomers.includes(id));
  return areAllNew && conforming.length > 0 && differing.length > conforming.length;
};

/** Collects the evidence for an alarm from the hosts and from their links; null if there is none. */
const findDifference = (context: FindingContext, alarm: Alarm): Difference | null => {
  const { rule, linkError } = alarm;
  const results = context.results.get(rule.id) ?? [];
  const differing = hostsInState(results, 'problem');
  const refusals = context.brokenLinks.filter(({ fault }) => fault === linkError);
  const lockedOutPeers = linkError === 'password' ? findLockedOutPeers(context) : [];
  const unlinked = lockedOutPeers.length > 0 ? lockedOutPeers : peersAtFault(context, refusals);
  const culprits = differing.length > 0 ? differing : unlinked;
  if (culprits.length === 0) return null;

  const conforming = hostsInState(results, 'ok');
  const cutsLinks = refusals.length > 0 || lockedOutPeers.length > 0;
  return {
    alarm,
    results,
    differing,
    conforming,
    culprits,
    refusal: refusals[0],
    severity: cutsLinks ? 'critical' : usualSeverity(context, alarm),
    isLockedOut: cutsLinks && linkError === 'password',
    isMajorityWrong: areNewcomersTheMajority(context, rule, differing, conforming),
    isAboutLists: rule === peerListRule || rule === activePeerListRule,
  };
};

/** Whether another finding covers a difference between lists of peers. */
const isReportedElsewhere = (
  context: FindingContext,
  { alarm, isAboutLists, isMajorityWrong }: Difference,
): boolean => {
  if (!isAboutLists) return false;
  const stale = context.peers.map(({ id }) => id).filter((id) => hasStaleData(context, id));
  // The finding about such a host offers both ways, or the rest of its removal, which a sync would partly undo.
  const halfway = [...undecidedMembers(context), ...halfRemovedPeers(context), ...stale];
  if (failsOnlyFor(context, alarm.rule, halfway)) return true;
  // If no host lists all peers, `reportUneditableLists` says so.
  if (lacksFullList(context)) return true;
  // The finding about the files is enough if the lists in use only repeat their mistakes.
  if (alarm.rule === activePeerListRule) return isMajorityWrong || onlyFollowsFiles(context);
  // `reportUneditableLists` also covers a cluster in which every list is in a unit or container instead of a file.
  const hasListToCopy = context.peers.some(({ facts }) => facts && !adoptionObstacle(facts));
  return !hasListToCopy;
};

const titleOf = ({ alarm: { rule }, results, culprits }: Difference): Message => {
  const headline = rule.headline ?? `${rule.subject} differs`;
  const title = msg`${headline} on ${listHosts(culprits)}`;
  if (rule !== activePeerListRule) return title;
  // Events show only the title, so it has the reason if all peers have the same.
  const [reason, other] = uniqueMessages(failedResults(results).map((result) => result.reason));
  return reason && !other ? msg`${title}: ${reason}` : title;
};

const evidenceOf = ({ alarm, results, refusal, isLockedOut, differing }: Difference): Message => {
  const sentences: Message[] = [...describeProblems(alarm.rule, results)];
  if (refusal) sentences.push(msg`${linkErrorText(refusal)}.`);
  else if (isLockedOut && differing.length === 0)
    sentences.push('Weave runs there with another password than on the other peers.');
  return joinMessages(sentences);
};

/** Returns the change that the alarm suggests, if it helps here. */
const usualFix = ({ alarm: { rule, suggestedChange }, severity, differing }: Difference): Fix | undefined => {
  if (suggestedChange === undefined) return undefined;
  // With an old list in use, a restart only helps if the file is right.
  // `activeListSeverity` gives more than `info` where that is in doubt.
  if (rule === activePeerListRule && severity !== 'info') return undefined;
  const isForOnePeer = suggestedChange === restartPeer.kind;
  return suggestChange(suggestedChange, isForOnePeer ? differing[0] : null);
};

const adviseOnDifference = (context: FindingContext, difference: Difference): Advice => {
  const { alarm, culprits, conforming } = difference;
  const mustRestartTogether = alarm.id === 'password-mismatch' && needsRestartTogether(context);
  const restartTogether = mustRestartTogether ? suggestChange(restartAllTogether.kind, null) : undefined;
  if (difference.isMajorityWrong)
    return {
      remedy: msg`Correct it on ${listHosts(culprits)} to match ${listHosts(conforming)}, then restart weave there.`,
      suggestedChange: restartTogether,
    };
  if (mustRestartTogether) return { remedy: passwordInUseRule.action, suggestedChange: restartTogether };

  const usualAdvice = { remedy: alarm.rule.action, suggestedChange: usualFix(difference) };
  if (difference.isLockedOut) return adviseOnLockedOutPeers(context, culprits) ?? usualAdvice;
  if (difference.isAboutLists) return adviseOnLists(context, alarm.rule, culprits) ?? usualAdvice;
  return usualAdvice;
};

const reportFailedRule = (context: FindingContext, alarm: (typeof alarms)[number]) => {
  const difference = findDifference(context, alarm);
  if (difference === null || isReportedElsewhere(context, difference)) return [];
  const { rule, id } = alarm;
  const { culprits, severity, refusal } = difference;
  const because = evidenceOf(difference);

  // Different versions are expected halfway through an upgrade, as long as the peers still link.
  const upgrade = rule === versionRule && !refusal ? upgradeProgress(context.peers) : null;
  if (upgrade !== null)
    return findingAbout(culprits, {
      id,
      severity: 'info',
      title: `Upgrade: ${upgrade}`,
      because,
      remedy: msg`Go on with ${consoleCommand('upgrade')}, or roll back with ${consoleCommand('upgrade', '--back')}.`,
    });

  const isAboutToBeCorrected = difference.isAboutLists && failsOnlyFor(context, rule, context.relistedHosts);
  const advice = isAboutToBeCorrected ? ABOUT_TO_BE_CORRECTED : adviseOnDifference(context, difference);
  return findingAbout(culprits, {
    id,
    severity,
    subject: [rule.id, ...culprits],
    // Only the default title, "SUBJECT differs", names a setting.
    setting: rule.headline === undefined ? rule.subject : undefined,
    title: titleOf(difference),
    because,
    ...advice,
  });
};

/**
 * Reports the settings that should be the same on all peers but differ, such as PEERS, the version or the password. Of
 * several findings about the password, only the first in `alarms` is kept.
 */
export const reportDrift = memoize((context: FindingContext) => {
  const found = alarms.flatMap((alarm) => reportFailedRule(context, alarm));
  const [first] = found.filter(({ id }) => id === 'password-mismatch');
  return found.filter((finding) => finding.id !== 'password-mismatch' || finding === first);
});
