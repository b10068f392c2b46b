import { hostRef, msg } from '../../../base/text/message.ts';
import { findFile } from '../../../cluster/host-layout.ts';
import { copyEnvironmentFile, sharedSettings } from '../../../host/files/environment-edit.ts';
import { parseEnvironmentFile } from '../../../host/files/environment-file.ts';
import { asSetting, isHostSpecificListener } from '../../../host/files/host-specific-settings.ts';
import { listSettingNames } from '../../../host/files/redaction.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { passedVariables } from '../../../host/startup/startup.ts';
import { mentions } from '../../../host/startup/startup-settings.ts';
import { parseLaunchOptions } from '../../../weave/launch-arguments.ts';
import { type Check, type CheckContext, check, predictable } from '../check.ts';
import { addressAndHostname } from '../host-lookup.ts';
import { warn } from '../result.ts';
import { type ConfigCopy, membersExcept, sourceFile } from './config-copy.ts';
import type { WrittenFileLookup } from './copied-files.ts';

// The check that a host (the target, `id`) keeps its own name and address when it gets the environment file of another
// (the source, `from`). The `rules` of the copy sort settings into shared ones, which are copied, and host-specific ones,
// which stay as the target has them. Three things can go wrong:
// 1. The target's host-specific values, such as its nickname, can't be kept in the new file. This blocks.
// 2. A setting counts as shared, but holds the name or address of one of the two hosts. This blocks, too.
// 3. The source listens on an address of its own, which isn't copied. This warns.

/** Returns the names of the settings in an environment file that make weave listen on an address of its own host. */
const hostSpecificListeners = (text = ''): readonly string[] =>
  parseEnvironmentFile(text)
    .entries.flatMap((entry) => [entry, ...parseLaunchOptions(entry.value).map(asSetting)])
    .filter(isHostSpecificListener)
    .map(({ name }) => name);

type CopyLookup = (context: CheckContext) => ConfigCopy | null;

/** The shared settings of a file, and the host that they come from. */
type HostSettings = { readonly host: HostAddress; readonly settings: ReadonlyMap<string, string> };

/** Matches a `--name` or `--nickname` option. */
const SETS_NAME = /(?:^|[\s"'])--?(?:nick)?name(?:[\s="']|$)/;

/**
 * Returns the names of the settings that count as shared, but really identify their `owner`: no other host has the same
 * value, and the value sets a peer's name or mentions the owner. `counterpart` is the other host of the copy.
 */
function identitySettings(
  context: CheckContext,
  { rules }: ConfigCopy,
  owner: HostSettings,
  counterpart: HostSettings,
): readonly string[] {
  const settingsOfMembers = membersExcept(context, owner.host, counterpart.host).map(({ facts }) =>
    sharedSettings(facts.file.content?.reveal() ?? '', rules),
  );
  const settingsElsewhere = [counterpart.settings, ...settingsOfMembers];
  const mentionsOnlyOwner = (value: string) =>
    mentions(value, addressAndHostname(context, owner.host)) &&
    !mentions(value, addressAndHostname(context, counterpart.host));
  const names: string[] = [];
  for (const [name, value] of owner.settings) {
    const isUnique = settingsElsewhere.every((settings) => settings.get(name) !== value);
    if (isUnique && (SETS_NAME.test(value) || mentionsOnlyOwner(value))) names.push(name);
  }
  return names;
}

/** The message for a host whose name or address is in these settings, which a copy would treat as shared. */
const identityInSharedSettings = (host: HostAddress, settingNames: string) =>
  msg`The file on ${hostRef(host)} has its own name or address in ${settingNames}. Edit the file by hand.`;

/**
 * Returns `newText` with the host-specific values of `oldText` put in, or null if that can't be done safely.
 * `derive` leaves a setting as it is if `oldText` has no value for it.
 */
const withOldHostValues = ({ rules }: ConfigCopy, oldText: string, newText: string): string | null =>
  copyEnvironmentFile(newText, oldText, { ...rules, derive: ({ value }) => value });

const sortedLines = (text: string): string => text.split('\n').filter(Boolean).sort().join('\n');

/** Whether the target's new file keeps the host-specific values of its old file, such as its nickname. */
function keepsHostSpecificValues(copy: ConfigCopy, oldText: string, newText: string | undefined): boolean {
  // Without a new text, only test that the old values can be carried over at all.
  if (newText === undefined) return withOldHostValues(copy, oldText, '') !== null;
  // If the new text has the old values already, putting them in changes nothing.
  const withOldValues = withOldHostValues(copy, oldText, newText);
  return withOldValues !== null && sortedLines(withOldValues) === sortedLines(newText);
}

/** Warns of settings that make weave listen on an address of the source, and that the target's new text lacks. */
function warnOfUncopiedListeners(
  { from, id, path }: { from: HostAddress; id: HostAddress; path: string },
  sourceText: string | undefined,
  newText: string | undefined,
) {
  const uncopied = hostSpecificListeners(sourceText).filter(
    (name) => !hostSpecificListeners(newText).includes(name),
  );
  if (uncopied.length === 0) return null;
  const advice = msg`If ${hostRef(id)} needs its own, set it in ${path} first.`;
  return warn(msg`Not copied: ${uncopied.join(', ')}, with the address of ${hostRef(from)}. ${advice}`);
}

/**
 * Checks that a copied environment file leaves the target its own name and address, and doesn't give it those of the
 * source. Two peers that start with the same name break the mesh. The check returns null to pass, or a message to block.
 */
export const keepsOwnIdentity = (
  getCopy: CopyLookup,
  id: HostAddress,
  path: string,
  written: WrittenFileLookup,
): Check =>
  predictable(
    check('stays-itself', msg`${hostRef(id)} keeps its own name and address`, (context) => {
      const copy = getCopy(context);
      if (copy === null) return null;
      const { rules } = copy;
      const from = copy.from.address;
      const oldText = findFile(copy.targetFacts, path)?.content?.reveal() ?? '';
      const newText = written(context)?.text.reveal();
      if (!keepsHostSpecificValues(copy, oldText, newText))
        return msg`${path} on ${hostRef(id)} can't keep its own name or address. Edit it by hand.`;

      const sourceText = sourceFile(copy, path)?.content?.reveal();
      // The shared settings of the new text are those that came from the source.
      const ofSource = { host: from, settings: sharedSettings(newText ?? '', rules) };
      const ofTarget = { host: id, settings: sharedSettings(oldText, rules) };

      const passed = passedVariables(copy.sourceFacts);
      const copiedFromSource = identitySettings(context, copy, ofSource, ofTarget);
      if (copiedFromSource.length > 0)
        return identityInSharedSettings(from, listSettingNames(copiedFromSource, passed, sourceText));

      const lostByTarget = identitySettings(context, copy, ofTarget, ofSource);
      if (lostByTarget.length > 0)
        return identityInSharedSettings(id, listSettingNames(lostByTarget, passed, oldText));

      return warnOfUncopiedListeners({ from, id, path }, sourceText, newText);
    }),
  );
