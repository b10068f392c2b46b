import { memoize } from '../../base/memoize.ts';
import { correspondingPath, findFile, pathOnHost, withDetectedSetup } from '../../cluster/host-layout.ts';
import { listEntryFor } from '../../cluster/members/list-entries.ts';
import { isIpv4, shortName } from '../../host/address.ts';
import {
  type CopyRules,
  copyEnvironmentFile,
  isSameList,
  withPeerList,
} from '../../host/files/environment-edit.ts';
import type { HostSpecificTest } from '../../host/files/host-specific-settings.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { withSecretsRevealed } from '../../host/predicted-facts.ts';
import { copyRules, copyUnitText, haveSameUnit, type NamedHost } from '../../host/startup/copy-unit.ts';
import { environmentFiles, launchPeers } from '../../host/startup/startup.ts';
import { inferHostSpecificTest } from '../../host/startup/startup-settings.ts';
import type { CheckContext } from './check.ts';
import { hostIn, hostsInList } from './host-lookup.ts';

// The texts that a host gets when it is given the files of another one. Steps write them, and checks judge them.

const namedHost = (context: CheckContext, id: HostAddress): NamedHost | null => {
  const { facts, state } = hostIn(context, id);
  const address = [id, state?.peer.host, ...(facts?.file.resolved[id] ? [facts.file.resolved[id]] : [])].find(
    (one) => isIpv4(one ?? ''),
  );
  return (
    facts && {
      facts: withSecretsRevealed(facts),
      names: [facts.hostname, shortName(facts.hostname), address ?? ''],
    }
  );
};

/** The members that have a unit and a file to compare. */
const completeMembers = memoize((context: CheckContext): ReadonlyMap<HostAddress, NamedHost> => {
  const hosts = context.view.peers.map(({ id }) => [id, namedHost(context, id)] as const);
  return new Map(
    hosts.flatMap(([id, host]) =>
      host?.facts.unitFile.content && host.facts.file.content ? [[id, host]] : [],
    ),
  );
});

/** What belongs to one host in this cluster, by the contents of the members' files. */
export const ownRuleIn = memoize(
  (context: CheckContext): HostSpecificTest =>
    inferHostSpecificTest([...completeMembers(context).values()].map(({ facts }) => facts)),
);

/** The other members, to tell what all have in common. */
export const membersBut = (context: CheckContext, ...ids: readonly HostAddress[]): readonly NamedHost[] =>
  [...completeMembers(context)].flatMap(([id, host]) => (ids.includes(id) ? [] : host));

/** A source and a target that were both read. Their facts are `revealed`. */
export type Copy = {
  readonly from: HostConfig;
  readonly to: HostConfig;
  readonly theirs: HostFacts;
  readonly ours: HostFacts;
  readonly rules: CopyRules;
};

export const copyBetween = (context: CheckContext, from: HostAddress, to: HostConfig): Copy | null => {
  const [source, target, peer] = [
    namedHost(context, from),
    namedHost(context, to.address),
    hostIn(context, from).state?.peer,
  ];
  if (!source || !target || !peer) return null;
  return {
    from: withDetectedSetup(peer, hostIn(context, from).facts ?? source.facts),
    to,
    theirs: source.facts,
    ours: target.facts,
    rules: copyRules(source, target, membersBut(context, from, to.address), ownRuleIn(context)),
  };
};

/** Whether the list of a member names the others only, as Weave's guide allows. Null if it lacks more than itself. */
export const omitsItself = (context: CheckContext, id: HostAddress): boolean | null => {
  const hosts = new Set(hostsInList(context, launchPeers(hostIn(context, id).lastFacts) ?? []));
  if (hosts.has(id)) return false;
  return context.view.peers.every((peer) => peer.id === id || hosts.has(peer.id)) || null;
};

/** The list of `from` for another member, with or without that host: as its own list is, or else as that of `from`. */
export const listInOwnForm = (
  context: CheckContext,
  from: HostAddress,
  id: HostAddress,
): readonly string[] => {
  const list = launchPeers(hostIn(context, from).lastFacts) ?? [];
  const all = omitsItself(context, from) ? [listEntryFor(context.view, from), ...list] : list;
  if (!(omitsItself(context, id) ?? omitsItself(context, from))) return all;
  const wanted = all.filter((entry) => hostsInList(context, [entry])[0] !== id);
  const own = launchPeers(hostIn(context, id).lastFacts) ?? [];
  return own.length === wanted.length && isSameList(own, wanted) ? own : wanted;
};

/** The source's file for `path` on the target. */
export const sourceFile = ({ from, to, theirs }: Copy, path: string) =>
  path === to.environmentFile
    ? theirs.file
    : [...environmentFiles(theirs), ...(theirs.setup?.unitFiles ?? [])].find(
        ({ name }) => correspondingPath(name, from, to) === path,
      );

/** The environment file `path` of the target. `list` replaces the peers in the file that has them. */
export const environmentText = (copy: Copy, path: string, list: readonly string[] | null): string | null => {
  const file = sourceFile(copy, path);
  const source = file?.content?.reveal();
  if (!file || source === undefined) return null;
  const isSame = list === null || file !== copy.theirs.file || file.peers?.join() === list.join();
  const text = isSame ? source : withPeerList(source, list, file.variable);
  return text && copyEnvironmentFile(text, findFile(copy.ours, path)?.content?.reveal() ?? '', copy.rules);
};

/** Paths that the config sets for the target win over those of the source. */
const withConfiguredPaths = (text: string, { from, to }: Copy): string =>
  (['weave', 'environmentFile'] as const).reduce((rest, setting) => {
    const [theirs, ours] = [
      pathOnHost(from[setting], from.layout?.root),
      pathOnHost(to[setting], to.layout?.root),
    ];
    return to.detect?.includes(setting) ? rest : rest.replaceAll(theirs, () => ours);
  }, text);

/**
 * The unit of the target, or its drop-in or target `path`. It stays as it is if the units are the same in `part`. Null if
 * the source has no such file.
 */
export const unitText = (copy: Copy, path: string | null, part: 'all' | 'launch'): string | null => {
  const { theirs, ours, rules } = copy;
  const file =
    path === null ? { name: theirs.unitFile.path, content: theirs.unitFile.content } : sourceFile(copy, path);
  if (!file?.content) return null;
  const own = (path === null ? ours.unitFile : findFile(ours, path))?.content?.reveal();
  if (own !== undefined && haveSameUnit(theirs, ours, rules.isOwn, part)) return own;
  return withConfiguredPaths(copyUnitText(file.content.reveal(), file.name, theirs, ours, rules), copy);
};
