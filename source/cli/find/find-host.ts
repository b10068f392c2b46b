import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { Arguments } from '../../change/params.ts';
import { impossibleReason } from '../../change/planning.ts';
import type { NamedHosts } from '../../change/procedure.ts';
import { type ChangeKind, chooseKind, procedures, targetsOldName } from '../../change/procedures/index.ts';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { hostsNamed } from '../../cluster/describe/names.ts';
import { fullName, nameWithAddress } from '../../cluster/describe/peer-status.ts';
import { findOldNames } from '../../cluster/identity/old-names.ts';
import { isIp } from '../../host/address.ts';
import type { HostConfig, Inventory } from '../../host/inventory.ts';
import type { Model } from '../../session/model.ts';
import { type AskedHosts, type Connections, withSharedPoll, withWaitClock } from '../cluster/connect.ts';

// Turns the words by which a command line names hosts into their addresses. The `resolve` functions look a word up in
// a given view of the cluster. The `find` functions first get a view from `withSharedPoll`, and pass it the words so that it
// also waits for the named hosts if they are not members.

/**
 * Whether the SSH login to any host failed at authentication or at the host key check. The name of such a host may be
 * unknown until a person answers the login's question.
 */
export const needsLogin = (view: ClusterView): boolean =>
  allHosts(view).some(({ poll }) => poll?.kind === 'silent' && ['auth', 'host-key'].includes(poll.why.kind));

/** Finds a host by its address, nickname, peer name or label. Throws UsageProblem if there is none, or several. */
export const resolveHost = (word: string, inventory: Inventory, view: ClusterView): HostConfig => {
  const { hosts } = inventory;
  const quoted = JSON.stringify(word);
  const found = hostsNamed(word, hosts, view);
  const [match, secondMatch] = found;
  const list = (some: readonly HostConfig[]) =>
    some.map(({ address }) => nameWithAddress(view, address)).join(', ');
  if (secondMatch)
    throw new UsageProblem(`${quoted} is more than one host: ${list(found)}. Use the address.`);
  if (match) return match;

  // No host matches, so the rest only picks the most helpful error.
  // Weave still knows a dead peer by name as an owner of addresses, but not which host that is.
  const nameless = view.peers.filter(({ nickname }) => nickname === null).map(({ id }) => id);
  const namesOwner = view.identities
    .unclaimedOwners()
    .some(({ name, nickname }) => [name, nickname].includes(word));
  if (namesOwner && nameless.length > 0)
    throw new UsageProblem(
      `${quoted} is unreachable, and nothing on record says which host it is. It may be ${nameless.join(' or ')}. Use the address.`,
    );
  if (needsLogin(view))
    throw new UsageProblem(
      `No host that could be read has the name ${quoted}. Use its address: ${list(hosts)}.`,
    );
  // A part of a name is only suggested: a change must not begin on a guess.
  const similar = hosts.filter(
    ({ address }) => word !== '' && fullName(view, address).toLowerCase().includes(word.toLowerCase()),
  );
  if (similar.length > 1)
    throw new UsageProblem(
      `${quoted} fits more than one host: ${list(similar)}. Use the full name or the address.`,
    );
  const hint = similar.length === 1 ? `Did you mean ${list(similar)}?` : `It has: ${list(hosts)}.`;
  throw new UsageProblem(`${inventory.cluster} has no host ${quoted}. ${hint}`);
};

/**
 * Returns the old names that `word` may mean; none if this kind of change can't target one. An old name is a weave
 * peer name that no member has any more, as after a reinstallation. `isSure` is false while a member whose peer name
 * is unknown might still have it.
 */
const matchingOldNames = (kind: ChangeKind, word: string, view: ClusterView) =>
  findOldNames(view).filter(({ name, nickname, isSure }) => {
    if (!targetsOldName(kind, name)) return false;
    return name === word.toLowerCase() || (isSure && nickname === word);
  });

/** Returns the target that `word` names: a host's address, or for `remove-dead` an old name. Throws UsageProblem. */
export const resolveTarget = (kind: ChangeKind, word: string, inventory: Inventory, view: ClusterView) => {
  const oldNames = matchingOldNames(kind, word, view);
  const isSurelyOldName = oldNames.some(({ name, isSure }) => isSure && name === word);
  const meansHost = !isSurelyOldName && hostsNamed(word, inventory.hosts, view).length > 0;
  const [oldName] = oldNames;
  if (meansHost || oldName === undefined) return resolveHost(word, inventory, view).address;
  if (oldNames.length > 1) {
    const names = oldNames.map(({ name }) => name).join(', ');
    throw new UsageProblem(`${JSON.stringify(word)} had several peer names: ${names}. Use one of them.`);
  }
  return oldName.name;
};

/** Returns the target and the new hosts that these words name. Throws UsageProblem. */
export const resolveHosts = (
  kind: ChangeKind,
  words: readonly string[],
  inventory: Inventory,
  view: ClusterView,
): NamedHosts => {
  const [target = null, ...newHosts] = words.map((word) => resolveTarget(kind, word, inventory, view));
  return { target, newHosts };
};

/** Returns the arguments of a change, with those that follow from the word for its target. */
export const withImpliedArguments = (
  kind: ChangeKind,
  [word]: readonly string[],
  args: Arguments,
  view: ClusterView,
): Arguments => {
  const implied = word === undefined ? {} : (procedures[kind].params?.impliedBy?.(word, view) ?? {});
  return {
    ...args,
    ...Object.fromEntries(Object.entries(implied).filter(([key]) => args[key] === undefined)),
  };
};

const isConfiguredAddress = (word: string, { hosts }: Inventory): boolean =>
  hosts.some(({ address }) => address === word);

/**
 * Resolves the target of a change, and polls the cluster for that unless `word` is a configured address. Throws
 * UsageProblem.
 */
export const findTarget = async (kind: ChangeKind, word: string, cluster: AskedHosts): Promise<string> => {
  if (isConfiguredAddress(word, cluster.inventory)) return word;
  return withSharedPoll(cluster, (view, _, inventory) => resolveTarget(kind, word, inventory, view), word);
};

/**
 * Resolves the target of a change like `findTarget`, but returns `word` unresolved if the login to any host failed at
 * authentication or at the host key. The console then asks the login questions and calls `resolveTargetInConsole`.
 */
export const findTargetForConsole: typeof findTarget = async (kind, word, cluster) => {
  if (isConfiguredAddress(word, cluster.inventory)) return word;
  return withSharedPoll(
    cluster,
    (view, _, inventory) => (needsLogin(view) ? word : resolveTarget(kind, word, inventory, view)),
    word,
  );
};

/**
 * Resolves the target and the new hosts of a change like `findTargetForConsole`. Throws UsageProblem also if
 * the change is impossible for them, as for a host that is named twice.
 */
export const findHostsForConsole = async (
  { kind, args }: { readonly kind: ChangeKind; readonly args: Arguments },
  words: readonly string[],
  cluster: AskedHosts,
  isLocked: (view: ClusterView, read: Connections['read']) => Promise<boolean>,
): Promise<NamedHosts & { readonly args: Arguments }> => {
  const [first, ...more] = words;
  if (first === undefined) return { target: null, args };
  if (more.length === 0 && isConfiguredAddress(first, cluster.inventory)) return { target: first, args };
  const resolveAll = async (view: ClusterView, read: Connections['read'], inventory: Inventory) => {
    if (needsLogin(view)) return { target: first, newHosts: more, args };
    const hosts = resolveHosts(kind, words, inventory, view);
    const chosen = chooseKind(kind, hosts, view);
    const why =
      more.length === 0 ? null : impossibleReason(chosen, hosts.target, { inventory, view }, hosts.newHosts);
    // Another, half-done change may make this one look impossible. So a locked cluster opens, and shows its lock.
    if (why !== null && !(await isLocked(view, read))) throw new UsageProblem(why);
    return { ...hosts, args: withImpliedArguments(kind, words, args, view) };
  };
  return withWaitClock('Reading the hosts', withSharedPoll(cluster, resolveAll, ...words));
};

/** Resolves a target that `findTargetForConsole` has left open, from the model of the console. Throws UsageProblem. */
export const resolveTargetInConsole = (kind: ChangeKind, word: string, { inventory, view }: Model): string =>
  isConfiguredAddress(word, inventory) ? word : resolveTarget(kind, word, inventory, view);

/**
 * Returns the hosts of the cluster that have this name, or this address to log in to. For a name, it polls
 * the cluster.
 */
export const findHostsNamed = async (word: string, cluster: AskedHosts): Promise<readonly HostConfig[]> => {
  const { inventory } = cluster;
  const isLoginOfSomeRoute = inventory.hosts.some(({ routes }) =>
    routes?.some(({ login }) => login.host === word),
  );
  if (isIp(word) && !isLoginOfSomeRoute) return inventory.hosts.filter(({ host }) => host === word);
  return withSharedPoll(cluster, (view, _, { hosts }) => hostsNamed(word, hosts, view), word);
};
