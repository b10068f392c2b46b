import { hostRef, msg } from '../../../base/text/message.ts';
import type { Setting } from '../../../host/files/host-specific-settings.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import { formatLocation } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostConfig } from '../../../host/inventory.ts';
import { settingsInUnit } from '../../../host/startup/copy-unit.ts';
import { analyzeStartup, passedVariables } from '../../../host/startup/startup.ts';
import { hostSpecificSettings, settingsOfHost } from '../../../host/startup/startup-settings.ts';
import { type Check, checkOn } from '../check.ts';
import { UNKNOWN_HOST } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, isSentence as isBlockingMessage } from '../result.ts';
import type { CopySourceLookup } from '../service/obstacles.ts';
import { type ConfigCopy, prepareConfigCopy } from './config-copy.ts';
import { type ComparedPart, predictFactsAfterCopy } from './facts-after-copy.ts';
import { issueForMissingSetting } from './missing-setting.ts';

// A check that runs before weave's config (its systemd unit and environment files) is copied from a source host to a
// target host.
//
// A setting is a variable or an option of `weave launch`. Some are host-specific: a host's names and addresses, and
// any other setting whose value differs on every host. `rules.isOwn` recognises them. They are never copied, so the
// check looks for two problems:
//
//   missing  The source has such a setting, and the target has no value for it. For example, the unit runs
//            `weave launch --nickname $NAME`, h1 has NAME=h1, and the new host h2 has no NAME.
//   lost     The target has such a setting in its own unit, and the copy would overwrite it.

/** Whether an option takes its value from a variable, as `--nickname` does in `--nickname $NAME`. */
const takesValueFromVariable = (facts: HostFacts, setting: Setting): boolean =>
  analyzeStartup(facts).options.some(({ option, valueFrom }) => `--${option}` === setting.name && valueFrom);

/** Whether a host already has a unit and settings for weave. */
const isConfigured = (facts: HostFacts): boolean =>
  Boolean(facts.unitFile.content) && settingsOfHost(facts).size > 0;

/** Returns the issues for the source's host-specific settings for which the target will have no value. */
const issuesForMissingSettings = (
  copy: ConfigCopy,
  settingsAfterCopy: ReadonlyMap<string, string>,
  part: ComparedPart,
): readonly CheckIssue[] => {
  const { sourceFacts, targetFacts, rules } = copy;
  const issues: CheckIssue[] = [];
  for (const setting of hostSpecificSettings(sourceFacts, rules.isOwn)) {
    const targetHasValue = Boolean(settingsAfterCopy.get(setting.name));
    if (targetHasValue) continue;
    // The variable is a setting too, and is reported in place of the option.
    if (takesValueFromVariable(sourceFacts, setting)) continue;
    issues.push(issueForMissingSetting(copy, setting));
  }

  // A peer that is only being synced already runs without the optional settings, so it gets no warnings about them.
  const isSync = part === 'all';
  if (isSync && isConfigured(targetFacts)) return issues.filter(isBlockingMessage);
  return issues;
};

/** Returns an issue for each host-specific setting in the target's unit that the copy would remove. */
const issuesForLostSettings = (
  { to, targetFacts, isKept }: ConfigCopy,
  settingsAfterCopy: ReadonlyMap<string, string>,
): readonly CheckIssue[] =>
  settingsInUnit(targetFacts)
    .filter((setting) => isKept(setting) && !settingsAfterCopy.has(setting.name))
    .map(({ name, directive }) => {
      const redactedName = listSettingNames([name], passedVariables(targetFacts));
      const advice = 'Edit the unit there by hand.';
      return msg`The copy would lose ${redactedName} in ${formatLocation(directive)} on ${hostRef(to.address)}. ${advice}`;
    });

/**
 * Returns the check that the host `to` has its own value for each host-specific setting after the copy, and loses none.
 * `findSource` picks the host to copy from when the check runs.
 */
export const hasHostSpecificValues = (
  findSource: CopySourceLookup,
  to: HostConfig,
  part: ComparedPart,
): Check => {
  const title = msg`${hostRef(to.address)} has all values that differ from host to host`;
  return checkOn([to.address], 'own-values', title, (context) => {
    const copy = prepareConfigCopy(context, findSource(context) ?? UNKNOWN_HOST, to);
    // One of the two hosts was not read, so there is nothing to compare.
    if (copy === null) return null;
    // If the console's own config supplies a unit (`siteUnit`), a joining host gets that one instead of a copy.
    const isJoining = part === 'launch';
    if (isJoining && to.siteUnit !== null) return null;

    const settingsAfterCopy = settingsOfHost(predictFactsAfterCopy(copy, part));
    return mergeIssues([
      ...issuesForMissingSettings(copy, settingsAfterCopy, part),
      ...issuesForLostSettings(copy, settingsAfterCopy),
    ]);
  });
};
