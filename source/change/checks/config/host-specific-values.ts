import { clean } from '../../../base/text/clean.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { ADMIN_UNIT_DIR, correspondingPath, findFile } from '../../../cluster/host-layout.ts';
import {
  isHostSpecificListener,
  isHostSpecific as isNameOrAddress,
  type Setting,
} from '../../../host/files/host-specific-settings.ts';
import { redactSettingName } from '../../../host/files/redaction.ts';
import { displayPath, formatLocation } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { withEnvironmentFile, withSystemdFile, withUnitFile } from '../../../host/predicted-facts.ts';
import { settingsInUnit } from '../../../host/startup/copy-unit.ts';
import { analyzeStartup, passedVariables } from '../../../host/startup/startup.ts';
import {
  EXPOSE,
  findVariableUse,
  hostSpecificSettings,
  settingsOfHost,
} from '../../../host/startup/startup-settings.ts';
import {
  type Check,
  type CheckContext,
  type CheckIssue,
  checkOn,
  isSentence,
  mergeIssues,
  warn,
} from '../check.ts';
import { UNKNOWN_HOST } from '../host-lookup.ts';
import {
  type ConfigCopy,
  copiedEnvironmentText,
  copiedUnitFileText,
  prepareConfigCopy,
} from './config-copy.ts';

// When weave's config files are copied from a source host to a target, the source's host-specific settings are left
// out. These are its names and addresses, and any other setting whose value differs on every member. `rules.isOwn`
// recognises both kinds. The check at the end of this file reports those that the target would lack after the copy.
// An issue that is a plain message blocks the change; one wrapped in `warn` doesn't.

/**
 * The target's unit is only replaced if it differs from the source's. This says which settings are compared:
 * `all` when the config is synced, or only those of weave's `launch` when a new host joins.
 */
type ComparedPart = 'all' | 'launch';

const KEEP_SOURCE_PEERS = null;
const MAIN_UNIT_FILE = null;

/** Returns the facts that the target will have once all of its new files are written. */
export const predictFactsAfterCopy = (copy: ConfigCopy, part: ComparedPart): HostFacts => {
  const { to, targetFacts } = copy;
  const { environmentFiles = [], unitFiles = [] } = to.layout ?? {};
  let facts = targetFacts;
  for (const path of [to.environmentFile, ...environmentFiles]) {
    const text = copiedEnvironmentText(copy, path, KEEP_SOURCE_PEERS);
    if (text !== null) facts = withEnvironmentFile(facts, findFile(targetFacts, path)?.name ?? path, text);
  }
  const unit = copiedUnitFileText(copy, MAIN_UNIT_FILE, part);
  if (unit !== null) facts = withUnitFile(facts, `${ADMIN_UNIT_DIR}/${to.unit}`, unit);
  for (const path of unitFiles) {
    const text = copiedUnitFileText(copy, path, part);
    if (text !== null) facts = withSystemdFile(facts, findFile(targetFacts, path)?.name ?? path, text);
  }
  return facts;
};

/** Returns the name of a setting as it may be shown. It is redacted if it could be part of a secret. */
const shownName = (facts: HostFacts, setting: Setting): string => {
  const content = analyzeStartup(facts).variables.get(setting.name)?.file?.content?.reveal();
  return clean(redactSettingName(setting.name, passedVariables(facts), content), 80);
};

/**
 * Whether the target must have a value for one of the source's host-specific settings. Names, addresses and
 * `weave expose` are optional, except for a variable that the unit uses, as in `--nickname $NAME`.
 */
const needsOwnValue = (sourceFacts: HostFacts, setting: Setting): boolean => {
  const isUsedByUnit = findVariableUse(sourceFacts, setting.name) !== undefined;
  const isOptional = isNameOrAddress(setting) || shownName(sourceFacts, setting).startsWith(EXPOSE);
  return isUsedByUnit || !isOptional;
};

/** Returns the issue for a setting that the source has in its unit, and not in an environment file. */
const missingUnitSettingIssue = ({ from, to, sourceFacts }: ConfigCopy, setting: Setting): CheckIssue => {
  const unitDirective = settingsInUnit(sourceFacts).find((inUnit) => inUnit.name === setting.name)?.directive;
  if (!unitDirective) return null;
  const id = to.address;
  const name = shownName(sourceFacts, setting);
  const where = msg`${name} in ${formatLocation(unitDirective)} on ${hostRef(from.address)}`;
  if (needsOwnValue(sourceFacts, setting)) {
    const advice = msg`Copy that file to ${hostRef(id)} with its own value there, and run systemctl daemon-reload: this change keeps the value.`;
    return msg`${where} differs on every host, and ${hostRef(id)} has none. ${advice}`;
  }
  if (name.startsWith(EXPOSE) || isHostSpecificListener(setting) || name === '--host') {
    const advice = msg`If ${hostRef(id)} needs its own, add it there afterwards.`;
    return warn(
      msg`${where} has an address of that host, so ${hostRef(id)} gets the unit without it. ${advice}`,
    );
  }
  return null;
};

/** Returns the issue for a host-specific setting that the source has and the target lacks. Null if that is harmless. */
const missingSettingIssue = (copy: ConfigCopy, setting: Setting): CheckIssue => {
  const { from, to, sourceFacts } = copy;
  const { variables, options } = analyzeStartup(sourceFacts);
  // An option may stand inside a variable, as in OPTIONS="--nickname h1".
  const containingVariable = options.find(({ option }) => `--${option}` === setting.name)?.holder;
  const file = variables.get(containingVariable ?? setting.name)?.file;
  if (!file) return missingUnitSettingIssue(copy, setting);
  // Another check, `keepsOwnIdentity`, warns of the optional settings.
  if (!needsOwnValue(sourceFacts, setting)) return null;

  const id = to.address;
  const name = shownName(sourceFacts, setting);
  const path = file === sourceFacts.file ? to.environmentFile : correspondingPath(file.name, from, to);
  const example = containingVariable ? `${clean(containingVariable, 80)}="${name} VALUE"` : `${name}=VALUE`;
  const isNameRedacted = name !== setting.name;
  const line = isNameRedacted ? msg`that line of ${hostRef(from.address)}` : example;
  const advice = msg`Write ${line} with its own value into ${displayPath(path)} on ${hostRef(id)}: this change keeps it.`;
  return msg`${name} differs on every host, and ${hostRef(id)} has none. ${advice}`;
};

/** Returns the issues for the source's host-specific settings for which the target will have no value. */
const issuesForMissingSettings = (
  copy: ConfigCopy,
  settingsAfterCopy: ReadonlyMap<string, string>,
  part: ComparedPart,
): readonly CheckIssue[] => {
  const { sourceFacts, targetFacts, rules } = copy;
  // An option that takes its value from a variable is reported under the name of that variable.
  const comesFromVariable = ({ name }: Setting) =>
    analyzeStartup(sourceFacts).options.some(
      (argument) => `--${argument.option}` === name && argument.valueFrom,
    );
  const issues = hostSpecificSettings(sourceFacts, rules.isOwn)
    .filter((setting) => !settingsAfterCopy.get(setting.name) && !comesFromVariable(setting))
    .map((setting) => missingSettingIssue(copy, setting));
  // A configured peer already does without these settings, so drop the warnings and keep the blocking messages.
  const currentSettings = settingsOfHost(targetFacts);
  const isConfiguredPeer = part === 'all' && targetFacts.unitFile.content && currentSettings.size > 0;
  return isConfiguredPeer ? issues.filter(isSentence) : issues;
};

/** Returns an issue for each host-specific setting in the target's unit that the copy would remove. */
const issuesForLostSettings = (
  { to, targetFacts, rules }: ConfigCopy,
  settingsAfterCopy: ReadonlyMap<string, string>,
): readonly CheckIssue[] =>
  settingsInUnit(targetFacts)
    .filter((setting) => rules.isOwn(setting) && !settingsAfterCopy.has(setting.name))
    .map(({ name, directive }) => {
      const redactedName = clean(redactSettingName(name, passedVariables(targetFacts)), 80);
      const advice = 'Edit the unit there by hand.';
      return msg`The copy would lose ${redactedName} in ${formatLocation(directive)} on ${hostRef(to.address)}. ${advice}`;
    });

/**
 * Checks that a host that gets the files of `from` has its own value for each host-specific setting, and loses none.
 */
export const hasHostSpecificValues = (
  from: (context: CheckContext) => HostAddress | null,
  to: HostConfig,
  part: ComparedPart,
): Check => {
  const title = msg`${hostRef(to.address)} has all values that differ from host to host`;
  return checkOn([to.address], 'own-values', title, (context) => {
    const copy = prepareConfigCopy(context, from(context) ?? UNKNOWN_HOST, to);
    if (copy === null) return null;
    const getsUnitFromConfig = to.siteUnit !== null && part === 'launch';
    if (getsUnitFromConfig) return null;
    const settingsAfterCopy = settingsOfHost(predictFactsAfterCopy(copy, part));
    return mergeIssues([
      ...issuesForMissingSettings(copy, settingsAfterCopy, part),
      ...issuesForLostSettings(copy, settingsAfterCopy),
    ]);
  });
};
