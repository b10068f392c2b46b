import { memoize } from '../../../base/memoize.ts';
import { correspondingPath, findFile, pathOnHost, withDetectedSetup } from '../../../cluster/host-layout.ts';
import { listEntryFor } from '../../../cluster/members/list-entries.ts';
import { fixedPeers } from '../../../cluster/members/queries.ts';
import { isIpv4, shortName } from '../../../host/address.ts';
import {
  type CopyRules,
  copyEnvironmentFile,
  isSameList,
  withPeerList,
} from '../../../host/files/environment-edit.ts';
import { mergeCopy } from '../../../host/files/environment-merge.ts';
import type { HostSpecificTest } from '../../../host/files/host-specific-settings.ts';
import { isWeaveFile, usedVariables } from '../../../host/files/weave-variables.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { withSecretsRevealed } from '../../../host/predicted-facts.ts';
import {
  copyRules,
  copyUnitText,
  haveSameUnit,
  launchesAlike,
  type NamedHost,
} from '../../../host/startup/copy-unit.ts';
import { linesThatKeepRestart, withServiceLines } from '../../../host/startup/crash-restart.ts';
import { environmentFiles } from '../../../host/startup/effective-unit.ts';
import { withUnitPassword } from '../../../host/startup/retired-files.ts';
import { analyzeStartup, launchPeers, passedVariables } from '../../../host/startup/startup.ts';
import { inferHostSpecificTest, isOfOtherProgram } from '../../../host/startup/startup-settings.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost, resolvePeerList } from '../host-lookup.ts';

// Computes the files that a host gets as copies from another host. Steps write them, and checks verify them. A unit may
// read several environment files.

/**
 * Returns a host's facts with secrets revealed, and the names and address that its files may use. Null if it was not
 * read.
 */
const namedHost = (context: CheckContext, id: HostAddress): NamedHost | null => {
  const { facts, state } = lookUpHost(context, id);
  const address = [id, state?.peer.host, facts?.file.resolved[id]].find((candidate) =>
    isIpv4(candidate ?? ''),
  );
  if (facts === null) return null;
  const names = [facts.hostname, shortName(facts.hostname), address ?? ''] as const;
  return { facts: withSecretsRevealed(facts), names };
};

/** Returns the members whose unit and environment file were both read, so that they can be compared. */
const completeMembers = memoize((context: CheckContext): ReadonlyMap<HostAddress, NamedHost> => {
  const members = new Map<HostAddress, NamedHost>();
  for (const { id } of fixedPeers(context.view)) {
    const host = namedHost(context, id);
    if (host?.facts.unitFile.content && host.facts.file.content) members.set(id, host);
  }
  return members;
});

/** Returns the test for whether a setting is host-specific in this cluster, inferred from the members' files. */
export const hostSpecificTestFor = memoize(
  (context: CheckContext): HostSpecificTest =>
    inferHostSpecificTest([...completeMembers(context).values()].map(({ facts }) => facts)),
);

/** Returns the test for a host's own settings. A joining host counts as a member here, since it may have been one. */
function ownSettingsTest(context: CheckContext, to: HostConfig, facts: HostFacts): HostSpecificTest {
  const amongMembers = hostSpecificTestFor(context);
  if (!to.layout?.isJoining) return amongMembers;
  const amongAll = inferHostSpecificTest([
    ...membersExcept(context, to.address).map((host) => host.facts),
    facts,
  ]);
  return (setting) => amongMembers(setting) || amongAll(setting);
}

/** Returns the members whose files were read, except for `ids`. Their files show what all hosts have in common. */
export const membersExcept = (context: CheckContext, ...ids: readonly HostAddress[]): readonly NamedHost[] =>
  [...completeMembers(context)].filter(([id]) => !ids.includes(id)).map(([, host]) => host);

/**
 * The source and target of a copy of weave's config files. Both hosts were read, and their facts have secrets
 * revealed.
 */
export type ConfigCopy = {
  readonly from: HostConfig;
  readonly to: HostConfig;
  readonly sourceFacts: HostFacts;
  readonly targetFacts: HostFacts;
  /** How host-specific settings are recognised and adapted for the target. */
  readonly rules: CopyRules;
  /** Tells the settings whose value on the target no copy replaces: host-specific ones, and those of other programs. */
  readonly isKept: HostSpecificTest;
};

/** Returns what is needed to copy the files of `from` to the host `to`, or null if either was not read. */
export const prepareConfigCopy = (
  context: CheckContext,
  from: HostAddress,
  to: HostConfig,
): ConfigCopy | null => {
  const source = namedHost(context, from);
  const target = namedHost(context, to.address);
  const peer = lookUpHost(context, from).state?.peer;
  if (!source || !target || !peer) return null;
  const isOwn = ownSettingsTest(context, to, target.facts);
  return {
    from: withDetectedSetup(peer, lookUpHost(context, from).facts ?? source.facts),
    to,
    sourceFacts: source.facts,
    targetFacts: target.facts,
    rules: copyRules(source, target, membersExcept(context, from, to.address), isOwn),
    isKept: (setting) => isOwn(setting) || isOfOtherProgram(setting.name, target.facts, source.facts),
  };
};

/**
 * Whether a member's PEERS omits the member itself and names all other peers, as Weave's guide allows. False
 * if the list names the member. Null if it omits both the member and another peer.
 */
export const peerListOmitsSelf = (context: CheckContext, id: HostAddress): boolean | null => {
  const hosts = new Set(resolvePeerList(context, launchPeers(lookUpHost(context, id).lastFacts) ?? []));
  if (hosts.has(id)) return false;
  const namesAllOthers = fixedPeers(context.view).every((peer) => peer.id === id || hosts.has(peer.id));
  return namesAllOthers ? true : null;
};

/**
 * Returns the PEERS list of the host `from`, adapted for the member `id`. A host may list itself or not, and `id` keeps
 * its own habit. If its list is too incomplete to show one, it follows the habit of `from`.
 */
export const peerListForTarget = (
  context: CheckContext,
  from: HostAddress,
  id: HostAddress,
): readonly string[] => {
  const sourceList = launchPeers(lookUpHost(context, from).lastFacts) ?? [];
  const sourceOmitsSelf = peerListOmitsSelf(context, from);
  const fullList = sourceOmitsSelf ? [listEntryFor(context.view, from), ...sourceList] : sourceList;
  const shouldOmitTarget = peerListOmitsSelf(context, id) ?? sourceOmitsSelf;
  if (!shouldOmitTarget) return fullList;
  const wanted = fullList.filter((entry) => resolvePeerList(context, [entry])[0] !== id);
  const current = launchPeers(lookUpHost(context, id).lastFacts) ?? [];
  const differsAtMostInOrder = current.length === wanted.length && isSameList(current, wanted);
  return differsAtMostInOrder ? current : wanted;
};

/** Returns the file on the source that corresponds to `path` on the target. */
export const sourceFile = ({ from, to, sourceFacts }: ConfigCopy, path: string) => {
  if (path === to.environmentFile) return sourceFacts.file;
  return [...environmentFiles(sourceFacts), ...(sourceFacts.setup?.unitFiles ?? [])].find(
    ({ name }) => correspondingPath(name, from, to) === path,
  );
};

/**
 * Returns the new text of the target's environment file `path`, or null if it can't be copied. If given, `list`
 * replaces the peers in the file that has them. The target keeps all lines that aren't weave's.
 */
export const copiedEnvironmentText = (
  copy: ConfigCopy,
  path: string,
  list: readonly string[] | null,
): string | null => {
  const file = sourceFile(copy, path);
  const source = file?.content?.reveal();
  if (!file || source === undefined) return null;
  const keepsPeerList = list === null || file !== copy.sourceFacts.file || file.peers?.join() === list.join();
  const text = keepsPeerList ? source : withPeerList(source, list, file.variable);
  const target = findFile(copy.targetFacts, path);
  const targetText = target?.content?.reveal() ?? '';
  const adapted = text && copyEnvironmentFile(text, targetText, copy.rules);
  if (adapted === null) return null;
  // In weave's own file, what only the target's old launch line uses goes, too.
  const ofOldLaunch = isWeaveFile(path) ? passedVariables(copy.targetFacts).names : [];
  const isUsedBySource = usedVariables(analyzeStartup(copy.sourceFacts).directives);
  const isUsed = (name: string) => isUsedBySource(name) || ofOldLaunch.includes(name);
  const merged = mergeCopy(adapted, targetText, isUsed, isWeaveFile(path));
  // The unit may fail without the file, and an empty text would write none.
  return merged === '' && target?.state === 'missing' ? '# The unit of weave reads this file.\n' : merged;
};

/**
 * Replaces the source's paths of the weave script and environment file with those that the config sets for
 * the target.
 */
const withConfiguredPaths = (text: string, { from, to }: ConfigCopy): string => {
  let adapted = text;
  for (const setting of ['weave', 'environmentFile'] as const) {
    const isLeftOpenByConfig = to.detect?.includes(setting);
    if (isLeftOpenByConfig) continue;
    const sourcePath = pathOnHost(from[setting], from.layout?.root);
    const targetPath = pathOnHost(to[setting], to.layout?.root);
    adapted = adapted.replaceAll(sourcePath, () => targetPath);
  }
  return adapted;
};

/**
 * Returns the new text of the target's unit (if `path` is null) or of its other systemd file `path`, such as a drop-in.
 * Returns null if the source has no such file. The target keeps its text if the units match already, apart from
 * host-specific settings. `part` says what must match: `all` settings, or those that reach weave's `launch`.
 */
export const copiedUnitFileText = (
  copy: ConfigCopy,
  path: string | null,
  part: 'all' | 'launch',
): string | null => {
  const { sourceFacts, targetFacts, rules, isKept } = copy;
  const file =
    path === null
      ? { name: sourceFacts.unitFile.path, content: sourceFacts.unitFile.content }
      : sourceFile(copy, path);
  if (!file?.content) return null;
  const currentText = (path === null ? targetFacts.unitFile : findFile(targetFacts, path))?.content?.reveal();
  if (currentText !== undefined && haveSameUnit(sourceFacts, targetFacts, isKept, part)) return currentText;
  const copied = withConfiguredPaths(
    copyUnitText(file.content.reveal(), file.name, sourceFacts, targetFacts, { ...rules, isOwn: isKept }),
    copy,
  );
  const kept = linesThatKeepRestart(sourceFacts, targetFacts, {
    oldText: currentText,
    isUnit: path === null,
  });
  const text = withServiceLines(copied, kept);
  if (currentText === undefined || part === 'all') return text;
  // A host that was a member lacks only the password, and keeps the lines that it has of its own.
  const completed = withUnitPassword(sourceFacts, currentText, text);
  return launchesAlike(completed, text, isKept) ? completed : text;
};
