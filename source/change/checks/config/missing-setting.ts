import { clean } from '../../../base/text/clean.ts';
import { hostRef, msg, shellRef } from '../../../base/text/message.ts';
import { correspondingPath } from '../../../cluster/host-layout.ts';
import {
  isHostSpecificListener,
  isHostSpecific as isNameOrAddress,
  type Setting,
} from '../../../host/files/host-specific-settings.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import { displayPath, formatLocation } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import { settingsInUnit } from '../../../host/startup/copy-unit.ts';
import { analyzeStartup, passedVariables } from '../../../host/startup/startup.ts';
import { EXPOSE, findVariableUse } from '../../../host/startup/startup-settings.ts';
import { type CheckIssue, warn } from '../result.ts';
import type { ConfigCopy } from './config-copy.ts';

// Weave's config is copied from a source host (`from`) to a target (`to`), except for the settings whose values belong
// to one host only. This file decides what to tell the user if the target has no value for such a setting:
//
//   a plain message  blocks the change: the target needs a value, as for NAME in `weave launch --nickname $NAME`
//   warn(message)    the target works without it, but the user may want one, as for the address of `weave expose`
//   null             there is nothing to say
//
// The advice depends on where the source has the setting: in its systemd unit, or in an environment file.

/** Returns the name of a setting as it may be shown. It is redacted if it could be part of a secret. */
const shownName = (facts: HostFacts, setting: Setting): string => {
  const fileText = analyzeStartup(facts).variables.get(setting.name)?.file?.content?.reveal();
  return listSettingNames([setting.name], passedVariables(facts), fileText);
};

/** Whether the target must have a value of its own for one of the source's host-specific settings. */
const isRequired = (sourceFacts: HostFacts, setting: Setting): boolean => {
  // The target gets the same unit, so it needs each variable that the unit uses, as in `--nickname $NAME`.
  if (findVariableUse(sourceFacts, setting.name) !== undefined) return true;
  // Weave has defaults for its own name and addresses.
  if (isNameOrAddress(setting)) return false;
  // `weave expose` gives the host itself an address on the weave network, which is optional.
  if (shownName(sourceFacts, setting).startsWith(EXPOSE)) return false;
  return true;
};

/** Returns the issue for a setting that the source has in its unit, and not in an environment file. */
const issueForSettingInUnit = ({ from, to, sourceFacts }: ConfigCopy, setting: Setting): CheckIssue => {
  const directive = settingsInUnit(sourceFacts).find(({ name }) => name === setting.name)?.directive;
  if (!directive) return null;
  const target = hostRef(to.address);
  const name = shownName(sourceFacts, setting);
  const settingOnSource = msg`${name} in ${formatLocation(directive)} on ${hostRef(from.address)}`;

  if (isRequired(sourceFacts, setting)) {
    const advice = msg`Copy that file to ${target} with its own value there, and run ${shellRef('systemctl daemon-reload')}: this change keeps the value.`;
    return msg`${settingOnSource} differs on every host, and ${target} has none. ${advice}`;
  }

  const isAddressOfSource = name.startsWith(EXPOSE) || isHostSpecificListener(setting) || name === '--host';
  if (!isAddressOfSource) return null;
  const advice = msg`If ${target} needs its own, add it there afterwards.`;
  return warn(
    msg`${settingOnSource} has an address of that host, so ${target} gets the unit without it. ${advice}`,
  );
};

/** Returns the issue for a host-specific setting that the source has and the target lacks. Null if that is harmless. */
export const issueForMissingSetting = (copy: ConfigCopy, setting: Setting): CheckIssue => {
  const { from, to, sourceFacts } = copy;
  const { variables, options } = analyzeStartup(sourceFacts);
  // An option may stand inside a variable, as in OPTIONS="--nickname h1".
  const containingVariable = options.find(({ option }) => `--${option}` === setting.name)?.holder;
  const environmentFile = variables.get(containingVariable ?? setting.name)?.file;
  if (!environmentFile) return issueForSettingInUnit(copy, setting);
  // Another check, `keepsOwnIdentity`, warns of the optional settings.
  if (!isRequired(sourceFacts, setting)) return null;

  // Tell the user which line to write into which file on the target.
  const target = hostRef(to.address);
  const name = shownName(sourceFacts, setting);
  const isMainFile = environmentFile === sourceFacts.file;
  const targetPath = isMainFile ? to.environmentFile : correspondingPath(environmentFile.name, from, to);
  const example = containingVariable ? `${clean(containingVariable, 80)}="${name} VALUE"` : `${name}=VALUE`;
  const isNameRedacted = name !== setting.name;
  const line = isNameRedacted ? msg`that line of ${hostRef(from.address)}` : example;
  const advice = msg`Write ${line} with its own value into ${displayPath(targetPath)} on ${target}: this change keeps it.`;
  return msg`${name} differs on every host, and ${target} has none. ${advice}`;
};
