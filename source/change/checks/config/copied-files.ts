import { mostCommon } from '../../../base/majority.ts';
import { clean } from '../../../base/text/clean.ts';
import { listHosts, listNames } from '../../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../../base/text/message.ts';
import { findFile } from '../../../cluster/host-layout.ts';
import { hasNoFullList } from '../../../cluster/rules/peer-list-rules.ts';
import { copyEnvironmentFile, sharedSettings } from '../../../host/files/environment-edit.ts';
import { parseEnvironmentFile } from '../../../host/files/environment-file.ts';
import type { FileDiff, WrittenFile } from '../../../host/files/file-diff.ts';
import { asSetting, isHostSpecificListener } from '../../../host/files/host-specific-settings.ts';
import { redactSettingName } from '../../../host/files/redaction.ts';
import type { FileState } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { launchPeers, passedVariables } from '../../../host/startup/startup.ts';
import { mentions } from '../../../host/startup/startup-settings.ts';
import { parseLaunchOptions } from '../../../weave/launch-arguments.ts';
import {
  type Check,
  type CheckContext,
  type CheckIssue,
  check,
  checkOn,
  inconclusive,
  mergeIssues,
  predictable,
  warn,
} from '../check.ts';
import {
  addressAndHostname,
  checkFactsOfEach,
  checkHostFacts,
  hostCheck,
  lookUpHost,
  readableHosts,
  resolvePeerList,
  toRuleContext,
  UNKNOWN_HOST,
  unreadableHostIssue,
} from '../host-lookup.ts';
import { whyNotEditable } from '../membership/peer-lists.ts';
import { type ConfigCopy, membersExcept, sourceFile } from './config-copy.ts';

// Checks for copying an environment file from one host (the source, `from`) to another (the target, `id`). Shared
// settings are copied. Host-specific ones, such as a peer's name, stay as the target has them. The `rules` of a
// copy tell the two kinds apart. `facts.file` is a host's environment file with the list of peers (PEERS).
// A check returns null to pass, or a message to block. A plan can run a `predictable` check in advance, on the
// predicted result of earlier steps.

/** The values of settings, by name. */
type Settings = ReadonlyMap<string, string>;

/** Returns the settings in a host's environment file that should be the same on all hosts. */
const sharedFileSettings = (context: CheckContext, id: HostAddress): Settings =>
  sharedSettings(lookUpHost(context, id).facts?.file.content?.reveal() ?? '');

// Whether the file can be copied

/** Checks that the source host has an environment file and a unit that can be copied. */
export const sourceHasFiles = (from: HostAddress): Check =>
  hostCheck(from, 'reference', msg`${hostRef(from)} has the files to copy`, ({ file, unitFile }) => {
    if (file.state === 'unreadable')
      return inconclusive(msg`${file.path} on ${hostRef(from)} can't be read.`);
    if (file.state === 'missing') return msg`${hostRef(from)} has no ${file.path}. Choose another host.`;
    if (file.obstacle !== null)
      return msg`${file.path} on ${hostRef(from)} ${file.obstacle}. Correct it there first.`;
    if (unitFile.content !== null) return null;
    return msg`${hostRef(from)} has no weave unit that can be read. Choose another host.`;
  });

/**
 * Checks that PEERS on the source names all members and nobody else. All hosts get this list, so it must neither drop
 * a peer nor bring back a removed one.
 */
export const sourceListsAllPeers = (from: HostAddress, members: readonly HostAddress[]): Check => {
  const title = msg`PEERS on ${hostRef(from)} names all peers, and nobody else`;
  return hostCheck(from, 'strangers', title, ({ file }, context) => {
    // If no host has a full list, no other source would be better. The check `peersComeFromFile` reports that.
    if (hasNoFullList(toRuleContext(context), members)) return null;
    const listed = resolvePeerList(context, file.peers ?? []);
    const lacks = members.filter((id) => id !== from && !listed.includes(id));
    const extra = listed.filter((host) => !members.includes(host));
    const wrong: Message[] = [];
    if (lacks.length > 0) wrong.push(msg`lacks ${listHosts(lacks)}`);
    if (extra.length > 0) wrong.push(msg`names ${listHosts(extra)}, which is no peer`);
    if (wrong.length === 0) return null;
    return msg`PEERS on ${hostRef(from)} ${joinMessages(wrong, ' and ')}. Choose another host, or correct it there first.`;
  });
};

/** Returns why the file of the host `from`, if any, can't be copied, or `targetFile` can't be replaced; else null. */
function copyIssue(
  context: CheckContext,
  from: HostAddress | null,
  id: HostAddress,
  targetFile: FileState,
): CheckIssue {
  let sourceIssue: CheckIssue = null;
  if (from !== null) {
    const source = lookUpHost(context, from);
    if (source.facts === null) return unreadableHostIssue(source);
    const fileToCopy = source.facts.file;
    if (fileToCopy.state === 'missing') return msg`${hostRef(from)} has no ${fileToCopy.path} to copy.`;
    // The source is only read, so it need not be writable.
    sourceIssue = whyNotEditable(from, { ...fileToCopy, writable: true });
  }
  // The target is replaced, so its content is no obstacle.
  const targetIssue = whyNotEditable(id, { ...targetFile, obstacle: null });
  return mergeIssues([sourceIssue, targetIssue]);
}

/**
 * Checks that the file `path` can be written on the host `id`, and that the environment file of the host `from`
 * can be copied. `from` is null if nothing is copied. It is `UNKNOWN_HOST` if the source is not known yet.
 */
export const canWriteCopiedFile = (from: HostAddress | null, id: HostAddress, path: string): Check => {
  const title = msg`The file on ${hostRef(id)} can be written`;
  return predictable(
    checkOn(from ? [id, from] : [id], 'new-file', title, (context) => {
      if (from === UNKNOWN_HOST) return inconclusive('Which host to copy from is not known.');
      return checkHostFacts(context, id, (facts) => {
        const targetFile = findFile(facts, path);
        if (targetFile === undefined)
          return inconclusive(msg`${path} on ${hostRef(id)} was not read. Open the plan again.`);
        return copyIssue(context, from, id, targetFile);
      });
    }),
  );
};

/**
 * Returns a check that warns if a file copied from the host `from` has content that its diff hides, such as secrets, or
 * runs other programs as root. A person must then accept that content.
 */
export const warnOfHiddenContent = (
  from: HostAddress,
  diff: (context: CheckContext) => FileDiff | null,
): Check =>
  predictable(
    check('hidden', msg`All that comes from ${hostRef(from)} is shown`, (context) => {
      const { hidden = [], runs: programSettings = [], named: unredactedText } = diff(context) ?? {};
      if (hidden.length + programSettings.length === 0) return null;
      const sentences: Message[] = [];
      if (hidden.length > 0)
        sentences.push(msg`Copied from ${hostRef(from)} and not shown: ${hidden.join(', ')}.`);
      if (programSettings.length > 0)
        sentences.push(
          msg`These settings decide which programs run as root. Copied from ${hostRef(from)}: ${programSettings.join(', ')}.`,
        );
      // `about` ties the user's acceptance to the full text of these settings, so it doesn't cover other values.
      return { ...warn(joinMessages(sentences)), about: unredactedText };
    }),
  );

// Whether the target keeps its own name and address

/** Returns the names of the settings in an environment file that make weave listen on an address of its own host. */
const hostSpecificListeners = (text = ''): readonly string[] =>
  parseEnvironmentFile(text)
    .entries.flatMap((entry) => [entry, ...parseLaunchOptions(entry.value).map(asSetting)])
    .filter(isHostSpecificListener)
    .map(({ name }) => name);

type CopyLookup = (context: CheckContext) => ConfigCopy | null;
type WrittenFileLookup = (context: CheckContext) => WrittenFile | null;

/** The shared settings of a file, and the host that they come from. */
type HostSettings = { readonly host: HostAddress; readonly settings: Settings };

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

/** Lists the names of settings for a message. A name that may be part of a secret in `fileText` is redacted. */
const listRedacted = ({ sourceFacts }: ConfigCopy, names: readonly string[], fileText = ''): string =>
  names.map((name) => clean(redactSettingName(name, passedVariables(sourceFacts), fileText), 80)).join(', ');

/**
 * Returns `newText` with the host-specific values of `oldText` put in, or null if that can't be done safely.
 * `derive` leaves a setting as it is if `oldText` has no value for it.
 */
const withOldHostValues = ({ rules }: ConfigCopy, oldText: string, newText: string): string | null =>
  copyEnvironmentFile(newText, oldText, { ...rules, derive: ({ value }) => value });

/** Whether the target's new file keeps the host-specific values of its old file, such as its nickname. */
function keepsHostSpecificValues(copy: ConfigCopy, oldText: string, newText: string | undefined): boolean {
  // Without a new text, only test that the old values can be carried over at all.
  if (newText === undefined) return withOldHostValues(copy, oldText, '') !== null;
  // If the new text has the old values already, putting them in changes nothing.
  return withOldHostValues(copy, oldText, newText) === newText;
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
 * source. Two peers that start with the same name break the mesh.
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

      const ofTarget = { host: id, settings: sharedSettings(oldText, rules) };
      // The shared settings of the new text are those that came from the source.
      const ofSource = { host: from, settings: sharedSettings(newText ?? '', rules) };
      const sourceText = sourceFile(copy, path)?.content?.reveal();
      const takenFromSource = listRedacted(
        copy,
        identitySettings(context, copy, ofSource, ofTarget),
        sourceText,
      );
      const lostByTarget = listRedacted(copy, identitySettings(context, copy, ofTarget, ofSource), oldText);
      if (takenFromSource !== '')
        return msg`The file on ${hostRef(from)} has its own name or address in ${takenFromSource}. Edit the file by hand.`;
      if (lostByTarget !== '')
        return msg`The file on ${hostRef(id)} has its own name or address in ${lostByTarget}. Edit the file by hand.`;

      return warnOfUncopiedListeners({ from, id, path }, sourceText, newText);
    }),
  );

// The result of the copy

/** Whether the last digit of the octal mode, which is for all other users, has the read bit. */
const isWorldReadable = ({ mode }: FileState): boolean => /[4-7]$/.test(mode ?? '');

/**
 * Whether the write would put a secret into a `target` that every user on its host can read. A setting that
 * `target` has already doesn't count, unless it is copied from a `source` that is private.
 */
export const exposesSecret = (
  { diff }: WrittenFile,
  target: FileState | undefined,
  source?: FileState,
): boolean => {
  if (target === undefined || !isWorldReadable(target)) return false;
  const isSourcePrivate = source !== undefined && !isWorldReadable(source);
  const addedSecretNames = diff.hidden;
  return addedSecretNames.some((name) => isSourcePrivate || target.settings[name] === undefined);
};

/** Checks that the file `path` on the host now has the content that the diff showed. */
export const fileWritten = (id: HostAddress, path: string, written: WrittenFileLookup): Check =>
  predictable(
    hostCheck(id, 'same-settings', msg`The file on ${hostRef(id)} is as it was shown`, (_, context) => {
      // The diff is computed anew against the file as it is now, so it is empty after a successful write.
      const differingLines = written(context)?.diff.lines.length;
      if (differingLines === undefined)
        return inconclusive(msg`What ${path} on ${hostRef(id)} should be is not known.`);
      return differingLines === 0 ? null : msg`${path} on ${hostRef(id)} is not what it should be.`;
    }),
  );

/** Checks that all readable hosts have the same environment file, byte for byte, except for host-specific settings. */
export const sameEnvironmentFiles = (ids: readonly HostAddress[]): Check =>
  predictable(
    check('same-files', 'Every host has the same environment file', (context) => {
      const hostsRead = readableHosts(context, ids).filter((id) => lookUpHost(context, id).facts !== null);
      const files = hostsRead.map((id) => {
        const text = lookUpHost(context, id).facts?.file.content?.reveal() ?? '';
        // A copy onto an empty file leaves out the host-specific settings.
        return { id, sharedText: copyEnvironmentFile(text, '') };
      });
      const usualText = mostCommon(files.map(({ sharedText }) => sharedText));
      const differing = files.filter(({ sharedText }) => sharedText !== usualText).map(({ id }) => id);
      if (differing.length === 0) return null;
      return msg`The environment file on ${listHosts(differing)} differs from the others. Make them the same by hand.`;
    }),
  );

// Copying one file to all hosts of a new cluster

/**
 * Returns the host whose environment file has the most shared settings, or null if no host has a file. A new
 * cluster copies that file to all hosts.
 */
export const hostWithMostSettings = (
  context: CheckContext,
  ids: readonly HostAddress[],
): HostAddress | null =>
  readableHosts(context, ids)
    .filter((id) => lookUpHost(context, id).facts?.file.state === 'there')
    .toSorted((a, b) => sharedFileSettings(context, b).size - sharedFileSettings(context, a).size)[0] ?? null;

/**
 * Checks that every environment file can be replaced by the one with the most settings, without losing or
 * changing any.
 */
export const noSettingLost = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'files-fit', 'No setting in the files gets lost', (context) => {
    const from = hostWithMostSettings(context, ids);
    const kept = from === null ? new Map() : sharedFileSettings(context, from);
    return checkFactsOfEach(context, readableHosts(context, ids), ({ file }, id) => {
      const differing = [...sharedFileSettings(context, id)].filter(
        ([name, value]) => kept.get(name) !== value,
      );
      if (differing.length === 0) return whyNotEditable(id, file);
      const content = file.content?.reveal();
      const names = differing
        .map(([name]) => clean(redactSettingName(name, undefined, content), 80))
        .join(', ');
      const advice = 'Make them the same by hand.';
      return msg`${file.path} on ${hostRef(id)} sets ${names} otherwise than ${hostRef(from)}. ${advice}`;
    });
  });

/**
 * Returns a check that warns if PEERS on a readable host names a host outside `ids`, because the new list drops that
 * entry.
 */
export const noPeerEntryDropped = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'strangers', 'PEERS names nobody else', (context) =>
    mergeIssues(
      readableHosts(context, ids).map((host) => {
        const others = resolvePeerList(context, launchPeers(lookUpHost(context, host).facts) ?? []).filter(
          (entry) => !ids.includes(entry),
        );
        if (others.length === 0) return null;
        return warn(
          msg`PEERS on ${hostRef(host)} names ${listNames(others)}, which the config here doesn't have. The new list drops it.`,
        );
      }),
    ),
  );
