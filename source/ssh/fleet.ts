import { createQueue, createQueues } from '../base/queue.ts';
import { type HostAddress, type HostConfig, type Inventory, isNewlyResolved } from '../host/inventory.ts';
import type { ChangingShell, PeerLink, RetryOptions } from '../ports.ts';
import { type ConnectionParts, createConnection } from './connection.ts';
import type { Connection, LoginMemory } from './connection-types.ts';
import { createExec, type Exec } from './exec.ts';
import { createHostKeys } from './login/host-keys.ts';
import { createKeyring } from './login/login-keys.ts';
import { createLoginMemory } from './login/login-memory.ts';
import { createPasswords } from './login/passwords.ts';
import { connectByRoutes, type HostAccess, type PeerVerifier } from './routed-host.ts';
import { createChangingShell, createShell } from './shells.ts';
import { formatDestination } from './ssh-problems.ts';
import { createTimeLimits } from './time-limits.ts';
import { createTunnel } from './tunnel.ts';

/** The most concurrent logins to one sshd. It drops logins from the 10th on (MaxStartups), and others log in, too. */
const loginsAtOnce = 8;

/** Reading commands start in groups of this size, counted over all hosts. */
const readsAtOnce = 4;
const msBetweenReadGroups = 8;

/**
 * The dependencies of `createFleet`: the clock, the queue of login questions, a callback for slow logins, the SSH
 * agent.
 */
export type FleetParts = Pick<ConnectionParts, 'clock' | 'questions' | 'onSlow'> & {
  /** Asks for sudo's password where nobody is asked about logins. */
  readonly sudoQuestions?: ConnectionParts['questions'];
  /** What the logins of other fleets have found out. */
  readonly memory?: LoginMemory;
  /** The socket of an SSH agent. */
  readonly agent?: string;
  /** Checks that one of a host's `routes` (other ways to log in) leads to it. Without this, routes are ignored. */
  readonly verify?: PeerVerifier;
};

/** SSH connections to all hosts. Each opens when it is first used. */
export interface Fleet {
  /** Returns read-only access to a host. Throws if the host is not known. */
  peer(id: HostAddress): PeerLink;
  /**
   * Like `peer`, but registers a host that is not known yet. A known host gets a new connection if it has other login
   * settings now.
   */
  reach(peer: HostConfig): PeerLink;
  /** Returns the shell for commands that change a host. A read-only session must not get it. */
  changing(id: HostAddress): ChangingShell;
  /** Ends the wait after failed logins, for these hosts or for all. */
  retryNow(ids?: readonly HostAddress[], options?: RetryOptions): void;
  close(): Promise<void>;
}

/** Creates the connections to the hosts of an inventory. They share passwords, keys and jump hosts. */
export const createFleet = (
  inventory: Inventory,
  {
    clock,
    agent,
    questions,
    sudoQuestions = questions,
    onSlow,
    verify,
    memory = createLoginMemory(),
  }: FleetParts,
): Fleet => {
  const parts = {
    clock,
    onSlow,
    memory,
    passwords: createPasswords(),
    hostKeys: createHostKeys(),
    keyring: createKeyring(agent),
    logins: createQueues(loginsAtOnce),
  };
  const readQueue = createQueue(readsAtOnce, { clock, gap: msBetweenReadGroups });
  const jumps = new Map<string, Connection>();

  /** Returns the connection to the last jump host before a host. All hosts behind that jump host share it. */
  const jumpTo = (peer: HostConfig): Connection | undefined => {
    const last = peer.jump.at(-1);
    if (last === undefined) return undefined;
    const key = JSON.stringify([peer.jump, peer.identity, peer.knownHosts]);
    // Unless it has its own, a jump host uses the keys and known_hosts files of the host behind it.
    const jumpHost = { ...peer, ssh: undefined, ...last, jump: peer.jump.slice(0, -1) };
    const connection =
      jumps.get(key) ?? createConnection(jumpHost, { ...parts, questions, jump: jumpTo(jumpHost) });
    jumps.set(key, connection);
    return connection;
  };

  const connectBySettings = (peer: HostConfig): HostAccess => {
    const jump = jumpTo(peer);
    const connection = createConnection(peer, { ...parts, questions, jump });
    // A second connection, for a host that limits its sessions (MaxSessions). It never prompts the user.
    const spare = createConnection(peer, { ...parts, jump });
    const limits = createTimeLimits(peer, clock);
    const exec = createExec(connection, peer, { ...parts, questions: sudoQuestions, spare, limits });
    const read: Exec = (...args) => readQueue(() => exec(...args));
    return {
      where: peer.unresolved ? null : connection.where,
      link: {
        shell: createShell(read),
        tunnel: createTunnel(connection, limits, clock),
        slowness: limits.slowness,
        bySystemSsh: connection.bySystemSsh,
      },
      changing: createChangingShell(exec),
      logIn: () => connection.open().then((login) => (login.kind === 'open' ? null : login.why)),
      retryNow: (options) => {
        // Every jump host on the way has a wait of its own.
        for (let hops = peer.jump.length; hops > 0; hops--)
          jumpTo({ ...peer, jump: peer.jump.slice(0, hops) })?.retryNow();
        // Only a person ends the wait of `spare`. A change calls this every few seconds for each host whose first
        // connection works. If only new logins are refused, as with one-time codes, fail2ban would soon ban this machine.
        if (options?.isManual) spare.retryNow();
        connection.retryNow();
        exec.retry(options);
      },
      close: () => Promise.all([connection.close(), spare.close()]),
    };
  };
  const connectTo = (peer: HostConfig): HostAccess => {
    const logins = peer.routes?.map(({ login }) => login) ?? [peer];
    if (peer.isFound) for (const login of logins) parts.passwords.found(formatDestination(login));
    return peer.routes && verify
      ? connectByRoutes(peer, peer.routes, { connectTo: connectBySettings, verify, clock })
      : connectBySettings(peer);
  };
  const initialHosts = inventory.hosts.map((peer) => ({ address: peer.address, access: connectTo(peer) }));
  const hosts = new Map(initialHosts.map(({ address, access }) => [address, access]));
  const configs = new Map(inventory.hosts.map((peer) => [peer.address, peer]));

  /** Reuses the connection of an inventory host with the same SSH destination, or else creates one. */
  const accessForNewAddress = (peer: HostConfig): HostAccess => {
    const sameDestination = initialHosts.find(({ access }) => access.where === formatDestination(peer));
    return sameDestination ? sameDestination.access : connectTo(peer);
  };

  const requireHost = (id: HostAddress) => {
    const host = hosts.get(id);
    if (host === undefined) throw new Error(`${id} is not in the inventory of ${inventory.cluster}`);
    return host;
  };
  return {
    peer: (id) => requireHost(id).link,
    reach: (peer) => {
      const [before, old] = [configs.get(peer.address), hosts.get(peer.address)];
      if (before && old && isNewlyResolved(before, peer)) {
        hosts.set(peer.address, connectTo(peer));
        if (![...hosts.values()].includes(old)) void old.close();
      }
      configs.set(peer.address, peer);
      const host = hosts.get(peer.address) ?? accessForNewAddress(peer);
      hosts.set(peer.address, host);
      return host.link;
    },
    changing: (id) => requireHost(id).changing,
    retryNow: (ids = [...hosts.keys()], options) => {
      for (const id of ids) hosts.get(id)?.retryNow(options);
    },
    close: async () => {
      await Promise.all([...hosts.values()].map((host) => host.close()));
      // Close the farthest jump host first, since its disconnect message travels through the nearer ones.
      for (const jump of [...jumps.values()].reverse()) await jump.close();
    },
  };
};
