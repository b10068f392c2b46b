import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import {
  consoleCommand,
  hostRef,
  joinMessages,
  type Message,
  msg,
  uniqueMessages,
} from '../../base/text/message.ts';
import { restartPeer } from '../../change/procedures/restart.ts';
import { restartAllTogether } from '../../change/procedures/restart-together.ts';
import { syncConfig } from '../../change/procedures/sync.ts';
import type { Severity } from '../../cluster/describe/peer-status.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { findNewcomers } from '../../cluster/members/newcomers.ts';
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
import { describeProblems, failedResults, hostsInState, type Rule } from '../../cluster/rules/rule.ts';
import { isIpv4 } from '../../host/address.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { upgradeProgress } from '../../host/release.ts';
import { adoptionObstacle } from '../../host/startup/peer-list-obstacles.ts';
import type { ConnectionFault } from '../../weave/peer-report.ts';
import {
  type Advice,
  type FindingContext,
  type Fix,
  findingAbout,
  linkErrorText,
  peersAtFault,
  type RawFinding,
  ruleFailsOn,
  ruleHosts,
  SUGGEST_SYNC,
  suggestChange,
} from '../finding.ts';
import { differInPassword } from '../network/broken-links.ts';
import { lacksFullList } from './launch-setup.ts';
import { adviseOnLockedOutPeers } from './password-advice.ts';
import { adviseEditByHand, isMendedByChange, onlyFollowsFiles } from './peer-list-advice.ts';

/** Describes the finding that is made if a rule fails. */
type Alarm = {
  readonly rule: Rule;
  readonly id: string;
  readonly severity: Severity | ((context: FindingContext) => Severity);
  /** The error with which weave refuses links because of this difference. If a link has it, the finding is critical. */
  readonly refused?: ConnectionFault;
  readonly suggestedChange?: Fix['kind'];
};

/** Returns the severity of an old list in a running peer. It matters only if the next start doesn't fix it. */
const targetSeverity = ({ results, quorum }: FindingContext): Severity => {
  const files = results.get(peerListRule.id) ?? [];
  const isKnown = files.some(({ state }) => state !== 'unknown');
  const isSame = isKnown && failedResults(files).length === 0;
  return isSame || (!isKnown && quorum.ipam.phase === 'ready') ? 'info' : 'warning';
};

/**
 * Returns the severity of different ranges. Weave links peers with different default subnets, but not with different
 * ranges.
 */
const rangeSeverity = ({ peers }: FindingContext): Severity =>
  new Set(peers.flatMap(({ report }) => report?.ipam?.range || [])).size > 1 ? 'critical' : 'warning';

const clockSeverity = (context: FindingContext): Severity =>
  clockSpread(context.peers) >= CLOCK_LIMIT / 3 ? 'warning' : 'info';

const alarms = [
  { rule: versionRule, id: 'version-skew', severity: 'warning', refused: 'version' },
  { rule: rangeRule, id: 'range-mismatch', severity: rangeSeverity, refused: 'range-mismatch' },
  {
    rule: encryptionRule,
    id: 'password-mismatch',
    severity: 'critical',
    refused: 'password',
    suggestedChange: restartPeer.kind,
  },
  { rule: passwordRule, id: 'password-mismatch', severity: 'warning', suggestedChange: syncConfig.kind },
  {
    rule: passwordInUseRule,
    id: 'password-mismatch',
    severity: 'warning',
    suggestedChange: restartAllTogether.kind,
  },
  { rule: clockRule, id: 'clock-skew', severity: clockSeverity, refused: 'clock' },
  { rule: peerListRule, id: 'list-drift', severity: 'warning', suggestedChange: syncConfig.kind },
  { rule: activePeerListRule, id: 'list-drift', severity: targetSeverity, suggestedChange: restartPeer.kind },
  { rule: settingsRule, id: 'list-drift', severity: 'warning', suggestedChange: syncConfig.kind },
  { rule: unitRule, id: 'list-drift', severity: 'info', suggestedChange: syncConfig.kind },
  { rule: startAtBootRule, id: 'unit-not-enabled', severity: 'warning', suggestedChange: syncConfig.kind },
] as const satisfies readonly Alarm[];

/** The peers at fault for links whose ends run with different passwords. */
const lockedOut = (context: FindingContext): readonly HostAddress[] => {
  const links = context.missingLinks.filter(({ ends }) => differInPassword(context, ...ends));
  return peersAtFault(context, links);
};

/** Whether all files have the same password, and several peers run with another. A restart of one would not help then. */
const needsRestartTogether = (context: FindingContext): boolean =>
  ruleHosts(context, passwordRule, 'problem').length === 0 &&
  ruleHosts(context, passwordInUseRule, 'problem').length > 1;

/**
 * Returns special advice for peers whose list of peers differs, or null if the rule's usual advice applies. A wrong PEERS in
 * the file must be corrected before a restart helps, and by hand if a sync could not get the lock.
 */
const adviseOnLists = (context: FindingContext, rule: Rule, ids: readonly HostAddress[]): Advice | null => {
  const wrongFiles = ids.filter((id) => ruleFailsOn(context, peerListRule, [id]));
  if (wrongFiles.length === 0) return null;
  const byHand = adviseEditByHand(context, wrongFiles);
  if (rule === peerListRule) return byHand ? { remedy: byHand, suggestedChange: undefined } : null;
  return {
    remedy: msg`${byHand ?? 'Sync the config first.'} ${rule.action}`,
    suggestedChange: byHand ? undefined : SUGGEST_SYNC,
  };
};

/** What replaces the severity and advice of a difference that is only a step of the running change. */
const STILL_TO_COME = {
  severity: 'info',
  remedy: 'The running change is about to correct this.',
  suggestedChange: undefined,
} as const;

const reportFailedRule = (context: FindingContext, alarm: Alarm & Pick<(typeof alarms)[number], 'id'>) => {
  const { rule, id, severity, refused, suggestedChange } = alarm;
  const results = context.results.get(rule.id) ?? [];
  const differing = hostsInState(results, 'problem');
  const usual = hostsInState(results, 'ok');
  // A sync goes by the majority, so it doesn't help where that has not joined the cluster yet.
  const newcomers =
    rule === startAtBootRule || rule === passwordInUseRule ? [] : findNewcomers(context.reports);
  const isOutvoted =
    differing.length > usual.length && usual.length > 0 && differing.every((id) => newcomers.includes(id));
  if (isOutvoted && rule === activePeerListRule) return [];
  // `reportUneditableLists` covers these: a sync has no list to copy.
  const isAboutLists = differing.length > 0 && (rule === peerListRule || rule === activePeerListRule);
  const canSync = () => context.peers.some(({ facts }) => facts && !adoptionObstacle(facts));
  if (isAboutLists && (lacksFullList(context) || (rule === peerListRule && !canSync()))) return [];
  if (rule === activePeerListRule && onlyFollowsFiles(context)) return [];
  const refusals = context.brokenLinks.filter(({ fault }) => fault === refused);
  const [example] = refusals;
  const shutOut = refused === 'password' ? lockedOut(context) : [];
  const peers = [differing, shutOut].find(({ length }) => length > 0) ?? peersAtFault(context, refusals);
  const isCut = example !== undefined || shutOut.length > 0;
  const level = isCut ? 'critical' : typeof severity === 'string' ? severity : severity(context);
  const isLockedOut = isCut && refused === 'password';
  const isByPassword = isLockedOut && differing.length === 0;
  const because = joinMessages([
    ...describeProblems(rule, results),
    ...(example ? [msg`${linkErrorText(example)}.`] : []),
    ...(isByPassword && !example ? ['Weave runs there with another password than on the other peers.'] : []),
  ]);
  const upgrade = rule === versionRule && !example ? upgradeProgress(context.peers) : null;
  if (upgrade !== null)
    return findingAbout(peers, {
      id,
      severity: 'info',
      title: `Upgrade: ${upgrade}`,
      because,
      remedy: msg`Go on with ${consoleCommand('upgrade')}, or roll back with ${consoleCommand('upgrade', '--back')}.`,
    });
  const isTogether = id === 'password-mismatch' && needsRestartTogether(context);
  // Events show only the title.
  const [reason, other] = uniqueMessages(
    rule === activePeerListRule ? failedResults(results).map((one) => one.reason) : [],
  );
  return findingAbout(peers, {
    id,
    severity: level,
    subject: [rule.id, ...peers],
    setting: rule.headline === undefined ? rule.subject : undefined,
    title: msg`${rule.headline ?? `${rule.subject} differs`} on ${listHosts(peers)}${reason && !other ? msg`: ${reason}` : ''}`,
    because,
    remedy: isOutvoted
      ? msg`Correct it on ${listHosts(peers)} to match ${listHosts(usual)}, then restart weave there.`
      : isTogether
        ? passwordInUseRule.action
        : rule.action,
    // With an old list in use, a restart only helps if the file is right.
    suggestedChange: isTogether
      ? suggestChange(restartAllTogether.kind, null)
      : suggestedChange && !isOutvoted && (rule !== activePeerListRule || level === 'info')
        ? suggestChange(suggestedChange, suggestedChange === restartPeer.kind ? differing[0] : null)
        : undefined,
    ...(isLockedOut && !isOutvoted && !isTogether && adviseOnLockedOutPeers(context, peers)),
    ...(isAboutLists && !isOutvoted && adviseOnLists(context, rule, peers)),
    ...(isAboutLists && isMendedByChange(context, rule) && STILL_TO_COME),
  });
};

/**
 * Reports the settings that should be the same on all peers but differ, such as PEERS, the version or the password. Of
 * several findings about the password, only the first in `alarms` is kept.
 */
export const reportDrift = memoize((context: FindingContext) => {
  const found = alarms.flatMap((alarm) => reportFailedRule(context, alarm));
  const [first] = found.filter(({ id }) => id === 'password-mismatch');
  return found.filter((one) => one.id !== 'password-mismatch' || one === first);
});

/** Returns a hint for a config that a colleague's move has left behind: it has one lost host, and lacks one peer. */
const moveHint = ({ spares }: FindingContext, lacking: readonly string[]): Message => {
  const lost = spares.filter(({ id, host }) => isIpv4(id) && host.reading?.kind !== 'facts');
  const [[from], [to = '']] = [lost, lacking];
  return from && lost.length === 1 && lacking.length === 1 && isIpv4(to)
    ? msg` If it is the new address of ${hostRef(from.id)}: ${consoleCommand('move', hostRef(from.id), to)}.`
    : '';
};

/** Reports peers that PEERS names, but that the config of this console doesn't have. */
export const reportUnconfiguredPeers = (context: FindingContext): RawFinding<'list-drift'> | [] => {
  const { missingInConfig, elsewhere, quorum } = context;
  const hosts = missingInConfig.hosts.filter(
    (id) => !elsewhere.has(id) && !findMoves(context).some(({ from }) => from === id),
  );
  if (hosts.length === 0) return [];
  const { majorityState, connected, configured, majority } = quorum.mesh;
  const isShort = majorityState !== 'held' && missingInConfig.count > 0;
  const [it, is] = hosts.length === 1 ? ['it', 'is'] : ['them', 'are'];
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return {
    id: 'list-drift',
    severity: isShort ? 'warning' : 'info',
    peers: [],
    subject: ['not-in-config', ...hosts],
    title: msg`${listHosts(hosts)} ${is} not in the config here`,
    because: `${where} names ${it}.${isShort ? ` ${connected} of ${configured} peers are linked, ${majority} needed.` : ''}`,
    remedy: msg`Add ${it} to the config here. After a removal: remove ${it} from PEERS, too.${moveHint(context, hosts)}`,
  };
};
