import { lookup } from 'node:dns/promises';
import { type HostEntry, isAddress, jumpSchema } from '../../disk/config-schema.ts';
import { isIp, shortName } from '../../host/address.ts';
import { formatHostPort, type ListedPeer, loginName, type Route, type WayIn } from '../../host/inventory.ts';
import type { SshConfig, SshTarget } from '../../ssh/ssh-config.ts';

// A host that a person has named lists its peers in PEERS, often by private addresses that this machine can't reach.
// Discovery plans which SSH logins to try for each of them.

/** A way to reach a host, as a config entry that is not yet resolved against ssh_config. */
export type PlannedRoute = Omit<Route, 'login'> & { readonly entry: HostEntry };

/** The entry of a host, and its routes if there is more than one to try. */
export type PlannedHost = { readonly entry: HostEntry; readonly routes?: readonly PlannedRoute[] };

type LoginSettings = Pick<HostEntry, 'user' | 'port' | 'jump' | 'identity'>;

/** How to reach the peers that a named host lists. */
export type Discovery = {
  readonly hosts: readonly PlannedHost[];
  /** The login settings of the named host. Hosts without settings in ssh_config inherit them. */
  readonly inherited: LoginSettings;
  /** Plans the login to a host that is no peer yet. */
  readonly newHost: (address: string) => Promise<PlannedHost>;
};

/** A host name that only matches `Host *` in ssh_config, and so gives the settings that all hosts share. */
const ANY_HOST = 'nobody.invalid';

/** Looks a name up on this machine. Returns no address if that fails. */
const resolveHere = (name: string): Promise<readonly string[]> =>
  lookup(name, { all: true }).then(
    (found) => found.map(({ address }) => address),
    () => [],
  );

/** Returns the questions that discovery asks of ssh_config. `cliSettings` apply to every host. */
const sshConfigQueries = (sshConfig: SshConfig, cliSettings: Omit<SshTarget, 'host'>) => {
  const resolvedLogin = (host: string) => sshConfig.settingsOf({ ...cliSettings, host });
  const settingsOf = (host: string): Readonly<Record<string, unknown>> => {
    const { user, port, proxyJump, identity } = resolvedLogin(host) ?? {};
    return { user, port, jump: cliSettings.jump ?? proxyJump, identity };
  };
  /** Returns the settings in which a host differs from `Host *`. */
  const specificSettings = (host: string): LoginSettings => {
    const sharedSettings = settingsOf(ANY_HOST);
    const isSpecific = ([key, value]: [string, unknown]) =>
      value !== undefined && JSON.stringify(value) !== JSON.stringify(sharedSettings[key]);
    return Object.fromEntries(Object.entries(settingsOf(host)).filter(isSpecific));
  };
  const hasSpecificSettings = (host: string) => Object.keys(specificSettings(host)).length > 0;
  const hasHostName = (host: string) =>
    (resolvedLogin(host)?.host ?? host).toLowerCase() !== host.toLowerCase();
  const hasProxyCommand = (host: string) => resolvedLogin(host)?.ssh.hasProxyCommand === true;
  return {
    /** Reads ssh_config for these hosts. It must have finished before any question about them is asked. */
    learn: (hosts: readonly string[]) =>
      sshConfig.learn([...hosts, ANY_HOST].map((host) => ({ ...cliSettings, host }))),
    specificSettings,
    hasSpecificSettings,
    /** Whether ssh_config says more about this host than about any other. */
    hasEntry: (host: string) => {
      if (hasHostName(host) || hasSpecificSettings(host)) return true;
      return hasProxyCommand(host) && !hasProxyCommand(ANY_HOST);
    },
    /** Whether this machine itself looks the name up. */
    isResolvedHere: (host: string) =>
      !hasHostName(host) && resolvedLogin(host)?.proxyJump === undefined && !hasProxyCommand(host),
  };
};

/** Whether a text is a valid host name. `isAddress` accepts both host names and IP addresses. */
const isHostName = (text: string): boolean => isAddress(text) && !isIp(text);

/**
 * Returns the names by which ssh_config may know a peer. They come from the cluster, so a name is used only if the
 * user's ssh_config has an entry for it.
 */
const possibleAliases = ({ entry: address, nickname }: ListedPeer): readonly string[] => {
  const names = [nickname ?? address, address].flatMap((name) => [name, shortName(name)]);
  return [...new Set(names)].filter((name) => name !== address && isHostName(name));
};

/** Whether the named host was reached at another address than the peers use for it. */
const hasSeparateLogin = async ({ login, entry, clusterIps }: WayIn): Promise<boolean> => {
  const loginIps = await resolveHere(login.host);
  // Without IP addresses to compare, the login's host is compared with the host's own entry in PEERS.
  if (loginIps.length === 0 || clusterIps.length === 0) return login.host !== entry;
  return !loginIps.some((ip) => clusterIps.includes(ip));
};

/**
 * Plans the logins to the `peers` of the host `named`. Each gets up to three routes: directly to its address in PEERS,
 * by its alias in ssh_config, and with the named host as a jump host. `given`: the settings from the config and the
 * command line, which win over ssh_config.
 */
export const planLogins = async (
  named: WayIn,
  peers: readonly ListedPeer[],
  given: Omit<SshTarget, 'host'> & { readonly identity?: readonly string[] },
  sshConfig: SshConfig,
): Promise<Discovery> => {
  const { user, port } = named.login;
  const typedHost = loginName(named.login);
  const cliSettings = { user: given.user, port: given.port, jump: given.jump };
  const ssh = sshConfigQueries(sshConfig, cliSettings);
  await ssh.learn([typedHost, ...peers.flatMap((peer) => [peer.entry, ...possibleAliases(peer)])]);
  // If ssh_config has settings for the other peers too, those of the named host are taken to be for it alone.
  const arePeersInSshConfig = peers.some(({ entry: address }) => ssh.hasSpecificSettings(address));
  const { identity, ...login } = arePeersInSshConfig ? {} : ssh.specificSettings(typedHost);
  const inherited = { ...login, ...(identity && !given.identity && { identity }) };
  const hasSeparateLoginAddress = await hasSeparateLogin(named);

  // To go through the named host, it becomes the last jump host.
  const namedHop = `${user}@${formatHostPort({ host: typedHost, port })}`;
  const hasJump = cliSettings.jump !== undefined && cliSettings.jump !== 'none';
  const jump = hasJump ? `${cliSettings.jump},${namedHop}` : namedHop;
  const jumpRoutes = (address: string): readonly PlannedRoute[] => {
    if (!jumpSchema.safeParse(jump).success) return [];
    return [{ kind: 'jump', through: named.entry ?? typedHost, entry: { address, ...inherited, jump } }];
  };

  /**
   * Returns the config entry for the address in PEERS. A name that only the peers can resolve is reached by
   * the address that they find.
   */
  const directEntry = async ({ entry: address, ip }: ListedPeer): Promise<HostEntry> => {
    const resolvesOnlyOnPeers =
      ip !== null &&
      isAddress(ip) &&
      ssh.isResolvedHere(address) &&
      (await resolveHere(address)).length === 0;
    return { address, ...(resolvesOnlyOnPeers && { host: ip }), ...inherited };
  };

  /** Plans the routes to another peer, the most promising first. */
  const planPeer = async (peer: ListedPeer): Promise<PlannedHost> => {
    const { entry: address, name, ip } = peer;
    const entry: HostEntry = await directEntry(peer);
    if (ssh.hasEntry(address)) return { entry };
    // Weave's name for a peer is known only if the named host's report shows a link to it.
    const isLinked = name !== null;
    // This machine reaches the named host at its address in PEERS, so it should reach the others at theirs. One that
    // doesn't answer there and has no link is down, and further routes would only cost time.
    if (!hasSeparateLoginAddress && !isLinked) return { entry };

    // A route with `expected` may lead to another machine, which must then prove to be this peer.
    const expected = { name, ip };
    const alias = possibleAliases(peer).find(ssh.hasEntry);
    const byAlias: PlannedRoute[] = alias
      ? [{ kind: 'ssh-config', expected, entry: { address, host: alias } }]
      : [];
    if (!hasSeparateLoginAddress)
      return { entry, routes: [{ kind: 'direct', entry }, ...byAlias, ...jumpRoutes(address)] };
    // This machine seems to be outside the peers' network, so their address may lead nowhere, or to another machine.
    const direct: PlannedRoute = { kind: 'direct', entry, expected, isUnlikely: true };
    return { entry, routes: [...byAlias, direct, ...jumpRoutes(address)] };
  };

  return {
    hosts: await Promise.all(peers.map(planPeer)),
    inherited,
    newHost: async (address) => {
      await ssh.learn([address]);
      const entry = { address, ...(!ssh.hasSpecificSettings(address) && inherited) };
      if (ssh.hasEntry(address)) return { entry };
      return { entry, routes: [{ kind: 'direct', entry }, ...jumpRoutes(address)] };
    },
  };
};
