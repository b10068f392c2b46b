import { lookup } from 'node:dns/promises';
import {
  describeListedPeers,
  type ListedPeer,
  ownClusterAddresses,
} from '../../cluster/members/listed-peers.ts';
import type { ListedMembers } from '../../cluster/members/members.ts';
import { type HostEntry, isAddress, jumpSchema } from '../../disk/config-schema.ts';
import { isIp, rangesOverlap, shortName } from '../../host/address.ts';
import type { HostState } from '../../host/host-state.ts';
import { formatHostPort, type Route } from '../../host/inventory.ts';
import type { SshConfig, SshTarget } from '../../ssh/ssh-config.ts';

/** A route with the entry of the config that takes it, in place of its resolved settings. */
export type PlannedRoute = Omit<Route, 'login'> & { readonly entry: HostEntry };

/** The entry of a host, and its routes if there is more than one to try. */
export type PlannedHost = { readonly entry: HostEntry; readonly routes?: readonly PlannedRoute[] };

type LoginSettings = Pick<HostEntry, 'user' | 'port' | 'jump' | 'identity'>;

/** How to reach the cluster of the one host that was named. */
export type Discovery = {
  readonly hosts: readonly PlannedHost[];
  /** The settings of the named host, which hosts get that have none in ssh_config. */
  readonly inherited: LoginSettings;
  /** Plans the login to a host that is no peer yet. */
  readonly newHost: (address: string) => Promise<PlannedHost>;
};

/** A host name that only matches `Host *` in ssh_config, and so gives the settings that all hosts share. */
const ANY_HOST = 'nobody.invalid';

const resolveHere = (name: string): Promise<readonly string[]> =>
  lookup(name, { all: true }).then(
    (found) => found.map(({ address }) => address),
    () => [],
  );

/** Returns the questions that discovery asks of ssh_config. `given`: what the command line says about every host. */
const sshConfigQueries = (sshConfig: SshConfig, given: Omit<SshTarget, 'host'>) => {
  const way = (host: string) => sshConfig.way({ ...given, host });
  const settingsOf = (host: string): Readonly<Record<string, unknown>> => {
    const { user, port, proxyJump, identity } = way(host) ?? {};
    return { user, port, jump: given.jump ?? proxyJump, identity };
  };
  /** Returns the settings that a host has, and not every host. */
  const ownSettings = (host: string): LoginSettings => {
    const usual = settingsOf(ANY_HOST);
    const isOwn = ([key, value]: [string, unknown]) =>
      value !== undefined && JSON.stringify(value) !== JSON.stringify(usual[key]);
    return Object.fromEntries(Object.entries(settingsOf(host)).filter(isOwn));
  };
  const hasOwnSettings = (host: string) => Object.keys(ownSettings(host)).length > 0;
  const hasHostName = (host: string) => (way(host)?.host ?? host).toLowerCase() !== host.toLowerCase();
  const hasProxyCommand = (host: string) => way(host)?.ssh.hasProxyCommand === true;
  return {
    learn: (hosts: readonly string[]) =>
      sshConfig.learn([...hosts, ANY_HOST].map((host) => ({ ...given, host }))),
    ownSettings,
    hasOwnSettings,
    hasEntry: (host: string) =>
      hasHostName(host) || hasOwnSettings(host) || (hasProxyCommand(host) && !hasProxyCommand(ANY_HOST)),
    /** Whether this machine itself looks the name up. */
    isDirect: (host: string) =>
      !hasHostName(host) && way(host)?.proxyJump === undefined && !hasProxyCommand(host),
  };
};

/**
 * Returns the names by which ssh_config may know a peer. They come from the cluster, so only an entry of the
 * user's own makes one count.
 */
const possibleAliases = ({ entry, nickname }: ListedPeer): readonly string[] => {
  const names = [nickname ?? entry, entry].flatMap((name) => [name, shortName(name)]);
  return [...new Set(names)].filter((name) => name !== entry && isAddress(name) && !isIp(name));
};

/** Whether the named host was reached at another address than the peers use for it. */
const hasSeparateLogin = async (named: HostState, listed: ListedMembers): Promise<boolean> => {
  const loginIps = await resolveHere(named.peer.host);
  const clusterIps = ownClusterAddresses(named, listed);
  if (loginIps.length === 0 || clusterIps.length === 0) return named.peer.host !== listed.itself;
  return !loginIps.some((ip) => clusterIps.includes(ip));
};

/**
 * Plans the logins to the peers that the host `named` lists: at their addresses in PEERS, by their names in
 * ssh_config, or through that host.
 */
export const planLogins = async (
  named: HostState,
  listed: ListedMembers,
  given: Omit<SshTarget, 'host'>,
  sshConfig: SshConfig,
): Promise<Discovery> => {
  const { address: word, user, port } = named.peer;
  const ssh = sshConfigQueries(sshConfig, given);
  const peers = describeListedPeers(named, listed).filter(({ entry }) => isAddress(entry));
  await ssh.learn([word, ...peers.flatMap((peer) => [peer.entry, ...possibleAliases(peer)])]);
  const inherited = peers.some(({ entry }) => ssh.hasOwnSettings(entry)) ? {} : ssh.ownSettings(word);
  const isSeparate = await hasSeparateLogin(named, listed);

  // To go through the named host, it becomes the last jump host.
  const namedHop = `${user}@${formatHostPort({ host: word, port })}`;
  const hasJump = given.jump !== undefined && given.jump !== 'none';
  const jump = hasJump ? `${given.jump},${namedHop}` : namedHop;
  const jumpRoutes = (address: string): readonly PlannedRoute[] => {
    if (!jumpSchema.safeParse(jump).success) return [];
    return [{ kind: 'jump', through: listed.itself ?? word, entry: { address, ...inherited, jump } }];
  };

  /**
   * Returns the entry for the address in PEERS. A name that only the peers can resolve is reached by the
   * address that they find.
   */
  const directEntry = async ({ entry: address, ip }: ListedPeer): Promise<HostEntry> => {
    const isUnknown =
      ip !== null && isAddress(ip) && ssh.isDirect(address) && (await resolveHere(address)).length === 0;
    return { address, ...(isUnknown && { host: ip }), ...inherited };
  };

  const planPeer = async (peer: ListedPeer): Promise<PlannedHost> => {
    const { entry: address, name, ip } = peer;
    const entry = await directEntry(peer);
    const isLinked = name !== null;
    // On one network, a peer that has no link and doesn't answer is down. Further routes would only cost time.
    if (ssh.hasEntry(address) || (!isSeparate && !isLinked)) return { entry };
    const expected = { name, ip };
    const alias = possibleAliases(peer).find(ssh.hasEntry);
    const byAlias: PlannedRoute[] = alias
      ? [{ kind: 'ssh-config', expected, entry: { address, host: alias } }]
      : [];
    if (!isSeparate)
      return { entry, routes: [{ kind: 'direct', entry }, ...byAlias, ...jumpRoutes(address)] };
    // From here, a private address may lead nowhere, or to a machine on another network.
    const direct: PlannedRoute = { kind: 'direct', entry, expected, isUnlikely: true };
    return { entry, routes: [...byAlias, direct, ...jumpRoutes(address)] };
  };

  const planMember = (address: string): PlannedHost | Promise<PlannedHost> => {
    const peer = peers.find(({ entry }) => entry === address);
    if (peer !== undefined) return planPeer(peer);
    return { entry: { address, ...(address !== word && { host: word }), ...inherited } };
  };

  return {
    hosts: await Promise.all(listed.members.filter(isAddress).map(planMember)),
    inherited,
    newHost: async (address) => {
      await ssh.learn([address]);
      const entry = { address, ...(!ssh.hasOwnSettings(address) && inherited) };
      const isNeighbour = named.lastReading?.facts.addresses?.some(({ subnet }) =>
        rangesOverlap(subnet, address),
      );
      if (!isNeighbour || ssh.hasEntry(address)) return { entry };
      return { entry, routes: [{ kind: 'direct', entry }, ...jumpRoutes(address)] };
    },
  };
};
