import { mostCommon } from '../../../base/majority.ts';
import { clean } from '../../../base/text/clean.ts';
import { listUpTo } from '../../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../../base/text/message.ts';
import { ADMIN_UNIT_DIR, pathOnHost } from '../../../cluster/host-layout.ts';
import { unitRule } from '../../../cluster/rules/consistency-rules.ts';
import { matchesFilePattern, parseEnvironmentPaths } from '../../../host/files/environment-paths.ts';
import { type FileDiff, fileDiff } from '../../../host/files/file-diff.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import { displayPath } from '../../../host/files/unit-directives.ts';
import { redactUnit } from '../../../host/files/unit-redaction.ts';
import { usedVariables } from '../../../host/files/weave-variables.ts';
import type { HostFacts, UnitFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { unitTexts, withSecretsRevealed } from '../../../host/predicted-facts.ts';
import { haveSameUnit, settingsInUnit } from '../../../host/startup/copy-unit.ts';
import { isAboutRestarts } from '../../../host/startup/crash-restart.ts';
import { fatalObstacle, type Obstacle } from '../../../host/startup/obstacle.ts';
import { withUnitPassword } from '../../../host/startup/retired-files.ts';
import { analyzeStartup, passedVariables } from '../../../host/startup/startup.ts';
import { mentions, settingsOfHost } from '../../../host/startup/startup-settings.ts';
import { hasPlainUnitPaths, needsOfNewUnit, unitName, unitText } from '../../../remote/unit.ts';
import {
  type Check,
  type CheckContext,
  checkOn,
  combineChecks,
  predictable,
  readsOn,
  withReads,
} from '../check.ts';
import {
  addressAndHostname,
  checkHostFacts,
  hostCheck,
  lookUpHost,
  readableHosts,
  toRuleContext,
  UNKNOWN_HOST,
  unreadableHostIssue,
} from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, inconclusive, warn } from '../result.ts';
import { obstaclesToIssues } from '../service/obstacles.ts';
import { checkUnitFacts, maskedUnitMessage, unitCheck } from '../service/service.ts';
import {
  type ConfigCopy,
  copiedUnitFileText,
  hostSpecificTestFor,
  membersExcept,
  prepareConfigCopy,
} from './config-copy.ts';
import { unitReadsPeerList } from './startup.ts';

// Checks of weave's systemd unit on a host that joins the cluster or has its config synced. The host either keeps its
// unit, gets a copy of a member's, or gets the standard unit: the config's `siteUnit`, or the one in weave's guide.
// `predictable` marks one that a plan can run in advance, on the files as earlier steps will leave them.

/** Whether a new host's unit will be replaced by a member's, because their settings for `weave launch` differ. */
function willUnitBeReplaced(context: CheckContext, id: HostAddress): boolean {
  // No host is excepted, so this is the first of all members whose files were read.
  const [anyMember] = membersExcept(context);
  const { facts, state } = lookUpHost(context, id);
  const hasUnitInConfig = Boolean(state?.peer.siteUnit);
  if (!anyMember || !facts || hasUnitInConfig) return false;
  return !haveSameUnit(anyMember.facts, withSecretsRevealed(facts), hostSpecificTestFor(context), 'launch');
}

function hasUnit(context: CheckContext, id: HostAddress): boolean {
  return (lookUpHost(context, id).unit?.load ?? 'not-found') !== 'not-found';
}

/** Whether a host has exactly the standard unit, without drop-ins. */
function hasStandardUnit(context: CheckContext, id: HostAddress): boolean {
  const { facts, state } = lookUpHost(context, id);
  if (state === null || facts?.setup?.dropIns.length) return false;
  return facts?.unitFile.content?.reveal().trimEnd() === unitText(state.peer).trimEnd();
}

/** How many lines a warning quotes of those that a unit has, and of those that it lacks. */
const MAX_QUOTED = 4;

/** Returns the directives of a unit that have an effect. */
const directivesOf = (text: string) =>
  redactUnit(text).filter(({ sets, isProse }) => sets !== null && !isProse);
const wholeUnit = (facts: HostFacts | null): string =>
  facts
    ? unitTexts(facts)
        .map(({ text }) => text)
        .join('\n')
    : '';

/** Warns of the directives in which a host's unit differs from those of the `others`, or else from the standard unit. */
function differentUnitWarning(
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): CheckIssue {
  const { facts, state } = lookUpHost(context, id);
  const own = wholeUnit(facts);
  if (own === '' || state === null) return inconclusive(msg`The unit file on ${hostRef(id)} can't be read.`);
  const usual = mostCommon(others.map((other) => wholeUnit(lookUpHost(context, other).facts) || null));
  const { lines } = fileDiff(directivesOf(usual ?? unitText(state.peer)), directivesOf(own));
  const quoted = (verb: string, sign: string) => {
    const found = lines.filter((line) => line.startsWith(sign)).map((line) => `“${line.slice(2).trim()}”`);
    return found.length === 0 ? [] : msg`It ${verb} ${listUpTo(found, MAX_QUOTED)}.`;
  };
  if (lines.length === 0) return null;
  const differences = joinMessages([quoted('has', '+'), quoted('lacks', '-')].flat());
  return warn(
    msg`${hostRef(id)} keeps its unit, which differs from ${usual ? 'that of the others' : 'the standard unit'}. ${differences}`,
  );
}

/**
 * Checks the weave units that the new `hosts` already have. It blocks if a unit is masked, and warns if a host will
 * keep a unit that differs from the others. `members` is empty when a cluster is being created.
 */
export const existingUnitsUsable = (hosts: readonly HostAddress[], members: readonly HostAddress[]): Check =>
  checkOn([...members, ...hosts], 'unit', 'The weave unit can be used as it is', (context) => {
    const newHosts = readableHosts(context, hosts);
    if (newHosts.length === 0) return unreadableHostIssue(lookUpHost(context, hosts[0] ?? UNKNOWN_HOST));
    const hostsWithUnit = [...readableHosts(context, members), ...newHosts].filter((id) =>
      hasUnit(context, id),
    );
    const comparisons = unitRule.check(toRuleContext(context), hostsWithUnit);
    const willMatchOthers = (id: HostAddress): boolean => {
      const matchesNow = comparisons.some(({ host, state }) => host === id && state === 'ok');
      if (members.length > 0) {
        // A match proves nothing if there was no second unit to compare with.
        const isOnlyUnit = hostsWithUnit.length === 1;
        return willUnitBeReplaced(context, id) || (matchesNow && !isOnlyUnit);
      }
      if (!matchesNow) return false;
      // In a new cluster, hosts without a unit get the standard one, so this unit must then match that, too.
      return newHosts.every((host) => hasUnit(context, host)) || hasStandardUnit(context, id);
    };
    const unitIssue = (id: HostAddress, { load, enabled }: UnitFacts): CheckIssue => {
      if (load === 'not-found') return null;
      if (load === 'masked' || enabled === 'masked') return maskedUnitMessage(id);
      if (willMatchOthers(id)) return null;
      // In a new cluster, the hosts without a unit get the standard one.
      const getsStandard = members.length === 0 && hostsWithUnit.length < newHosts.length;
      return differentUnitWarning(
        context,
        id,
        getsStandard ? [] : hostsWithUnit.filter((other) => other !== id),
      );
    };
    return mergeIssues(newHosts.map((id) => checkUnitFacts(context, id, (unit) => unitIssue(id, unit))));
  });

/**
 * Checks that a copy can replace the host's unit: it is not masked, and has no drop-in that the source lacks, because
 * a copy deletes none. A drop-in may stay if its settings are host-specific, or about restarts.
 */
export const unitReplaceable = (
  getCopy: (context: CheckContext) => ConfigCopy | null,
  { address: id, layout }: HostConfig,
): Check => {
  const title = msg`The unit file on ${hostRef(id)} can be replaced`;
  return predictable(
    unitCheck(id, 'unit-replaceable', title, ({ load, enabled }, context) => {
      const copy = getCopy(context);
      if (load === 'masked' || enabled.startsWith('masked')) return maskedUnitMessage(id);
      if (load === 'not-found' || copy === null) return null;
      const { targetFacts, rules, from } = copy;
      if (targetFacts.unitFile.content === null)
        return inconclusive(msg`The unit file on ${hostRef(id)} can't be read.`);
      // The drop-ins of a former member still fit its unit, if that only gets the password back.
      const text = layout?.isJoining && copiedUnitFileText(copy, null, 'launch');
      if (text && text === withUnitPassword(copy.sourceFacts, targetFacts.unitFile.content.reveal(), text))
        return null;
      const uncopiedSetting = settingsInUnit(targetFacts).find((setting) => {
        const path = pathOnHost(setting.directive.path, targetFacts.setup?.root);
        const isDropIn = path.startsWith(`${ADMIN_UNIT_DIR}/`) && path.endsWith('.conf');
        const isCopied = layout?.unitFiles.includes(path);
        if (!isDropIn || isCopied) return false;
        return !rules.isOwn(setting) && !isAboutRestarts(setting.directive);
      });
      if (uncopiedSetting === undefined) return null;
      const advice = 'Make these the same by hand.';
      return msg`${hostRef(id)} has the drop-in ${displayPath(uncopiedSetting.directive.path)}, and ${hostRef(from.address)} doesn't. ${advice}`;
    }),
  );
};

/** Checks that the unit to be written for a host without one has valid paths and reads the environment file. */
export const newUnitWorks = (host: HostConfig): Check =>
  checkOn([host.address], 'plain-paths', msg`The unit works on ${hostRef(host.address)}`, (context) => {
    if (!hasPlainUnitPaths(host))
      return msg`A path in the config of ${hostRef(host.address)} can't stand in a unit file.`;
    const text = unitText(host);
    const files = parseEnvironmentPaths(
      text,
      unitName(host.unit),
      lookUpHost(context, host.address).facts?.hostname ?? '',
    );
    const readsEnvironmentFile =
      text.includes(host.environmentFile) ||
      files.some(({ path }) => matchesFilePattern(path, host.environmentFile));
    if (readsEnvironmentFile) return null;
    // The guide's unit is generated with this file in it, so the fault is in the config's `siteUnit`.
    return `${host.siteUnit?.path} doesn't name ${host.environmentFile}: weave would start without PEERS.`;
  });

/** Returns what a host lacks for the unit that it will get, if it has no unit yet. */
const newUnitObstacle = (host: HostConfig, { unit, setup }: HostFacts): Obstacle | null => {
  const lacks = needsOfNewUnit(host).filter((name) => setup?.has.get(name) === false);
  if (lacks.length === 0 || !unit.known || unit.value.load !== 'not-found') return null;
  return fatalObstacle(
    (on) => msg`The new unit can't start on ${on} without ${lacks.join(' and ')}.`,
    host.siteUnit
      ? 'Install that first.'
      : 'Install Docker from a package that has both, which the snap does not. Or set unitFile in the config to a unit that suits this Docker.',
  );
};

/** Checks that these hosts have the programs and units that a standard or configured unit needs. */
export const newUnitsCanStart = (hosts: readonly HostConfig[]): Check =>
  checkOn(
    readsOn(
      hosts.map(({ address }) => address),
      'starts',
    ),
    'unit-needs',
    'The hosts have all that the unit runs',
    (context) =>
      mergeIssues(
        obstaclesToIssues(
          hosts.map((host) => {
            const { facts } = lookUpHost(context, host.address);
            return [host.address, facts && newUnitObstacle(host, facts)];
          }),
        ),
      ),
  );

/** Checks that the unit that each new host has, or will get, reads the environment file. */
export const unitsReadEnvironmentFile = (hosts: readonly HostConfig[]): Check =>
  withReads(
    hosts.map(({ address }) => address),
    combineChecks('units-work', 'The weave unit reads the environment file', (context) =>
      hosts.flatMap((host) => {
        const load = lookUpHost(context, host.address).unit?.load;
        if (load === 'loaded') return unitReadsPeerList(host.address);
        return load === 'not-found' ? newUnitWorks(host) : [];
      }),
    ),
  );

/** Checks that the unit copied to `id` doesn't name the source host, except in lines that other members have, too. */
export const copiedUnitIsPortable = (
  from: HostAddress,
  id: HostAddress,
  text: (context: CheckContext) => string | undefined,
): Check =>
  predictable(
    hostCheck(from, 'unit-fits', msg`The unit file works on ${hostRef(id)}`, (_, context) => {
      const otherUnits = membersExcept(context, from, id).map(
        ({ facts }) => analyzeStartup(facts).directives,
      );
      const isInOtherUnits = (line: string) =>
        otherUnits.some((directives) =>
          directives.some(({ value }) => value !== '' && line.trim().endsWith(value)),
        );
      const namesOnlySource = (line: string) =>
        mentions(line, addressAndHostname(context, from)) && !mentions(line, addressAndHostname(context, id));
      const settingLines = redactUnit(text(context) ?? '').filter(
        ({ sets: settingName }) => settingName !== null,
      );
      const lineNamingSource = settingLines.find(
        (line) => namesOnlySource(line.text) && !isInOtherUnits(line.text),
      );
      if (lineNamingSource === undefined) return null;
      const advice = msg`Write the unit on ${hostRef(id)} by hand.`;
      return msg`The unit of ${hostRef(from)} names its own host: ${clean(lineNamingSource.shown.trim(), 160)}. ${advice}`;
    }),
  );

/** Checks that the unit file on the host is as the diff showed it, and that systemd has loaded it. */
export const unitWritten = (id: HostAddress, diff: (context: CheckContext) => FileDiff | null): Check => {
  const title = msg`The unit file on ${hostRef(id)} is as it was shown`;
  return predictable(
    hostCheck(id, 'unit-alike', title, ({ unit, unitFile }, context) => {
      if (!unit.known || unit.value.load !== 'loaded')
        return msg`${hostRef(id)} has no weave unit that systemd can load.`;
      // The diff is computed anew against the unit as it is now, so it is empty after a successful write.
      const differingLines = diff(context)?.lines.length;
      if (differingLines === undefined)
        return inconclusive(msg`The unit file on ${hostRef(id)} can't be compared.`);
      if (differingLines > 0) return msg`The unit file on ${hostRef(id)} is not what it should be.`;
      const isLoadedBySystemd = unitFile.unread === false;
      if (isLoadedBySystemd) return null;
      return msg`systemd on ${hostRef(id)} has not read the new unit file yet.`;
    }),
  );
};

/** Returns the options and variables in which the launches of two hosts differ, except for host-specific ones. */
function launchDifferences({
  sourceFacts: source,
  targetFacts: target,
  isKept,
}: ConfigCopy): readonly string[] {
  const sourceSettings = settingsOfHost(source);
  const targetSettings = settingsOfHost(target);
  const [ofSource, ofTarget] = [analyzeStartup(source), analyzeStartup(target)];
  // A copy leaves the target its other variables.
  const variables = [
    ...ofSource.variables.keys(),
    ...[...ofTarget.variables.keys()].filter(usedVariables(ofTarget.directives)),
  ];
  const names = new Set([...sourceSettings.keys(), ...targetSettings.keys()]);
  return [...names].filter((name) => {
    const reachesWeave = name.startsWith('--') || variables.includes(name);
    if (!reachesWeave) return false;
    // This option only decides whether Docker restarts weave's container.
    if (name === '--no-restart') return false;
    if (sourceSettings.get(name) === targetSettings.get(name)) return false;
    const values = [sourceSettings.get(name), targetSettings.get(name)];
    return !values.some((value) => value !== undefined && isKept({ name, value }));
  });
}

/**
 * Checks that the host gives weave the same options and variables as `from` does, except for host-specific ones and
 * `--no-restart`.
 */
export const launchesLikeSource = (from: HostAddress, host: HostConfig): Check => {
  const id = host.address;
  const title = msg`${hostRef(id)} launches weave as ${hostRef(from)} does`;
  return predictable(
    hostCheck(id, 'same-launch', title, (_, context) =>
      checkHostFacts(context, from, (source) => {
        const copy = prepareConfigCopy(context, from, host);
        if (copy === null) return inconclusive(msg`${hostRef(from)} is no longer a host of this cluster.`);
        const differing = launchDifferences(copy);
        if (differing.length === 0) return null;
        // A peer without the fast datapath still links, by sleeve, and the test of its traffic finds lost packets.
        if (differing.every((name) => name === 'WEAVE_NO_FASTDP')) {
          const advice = 'If that is not meant, correct its files first.';
          return warn(
            msg`WEAVE_NO_FASTDP differs between ${hostRef(id)} and ${hostRef(from)}. The links of ${hostRef(id)} will use sleeve, and lose large packets unless both have the same WEAVE_MTU. ${advice}`,
          );
        }
        const names = listSettingNames(differing, passedVariables(source));
        return msg`${hostRef(id)} would launch weave with another ${names} than ${hostRef(from)}. Correct its unit first.`;
      }),
    ),
  );
};
