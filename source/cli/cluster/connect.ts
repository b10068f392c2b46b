import { randomBytes } from 'node:crypto';
import { allHosts, type ClusterView } from '../../cluster/cluster-view.ts';
import { systemClock } from '../../disk/clock.ts';
import { createIdentityStore } from '../../disk/known-peers.ts';
import { loadLastTraffic } from '../../disk/last-traffic.ts';
import type { HostAddress, HostConfig, Inventory } from '../../host/inventory.ts';
import type { ChangingShell, RemoteShell } from '../../ports.ts';
import { createHostPoller } from '../../session/polling/host-poller.ts';
import { withFoundHosts } from '../../session/polling/host-search.ts';
import { pollOnce, verifyPeer } from '../../session/polling/poll-once.ts';
import { createSharedAnswers, type SharedAnswers } from '../../session/polling/shared-answers.ts';
import type { SessionParts } from '../../session/session.ts';
import { createLoginMemory } from '../../ssh/login/login-memory.ts';
import type { Questions } from '../../ssh/login/questions.ts';
import { sudoQuestionsInTerminal } from '../console/ask-sudo.ts';

/**
 * The connections to the hosts of a cluster: the parts for polling, and separate shells for reading and for
 * changing a host.
 */
export type Connections = {
  /** All that `openSession` needs to poll the hosts. */
  readonly parts: SessionParts;
  readonly read: (id: HostAddress) => RemoteShell;
  readonly change: (id: HostAddress) => ChangingShell;
  /** Called periodically with an early view, built from weave's reports, while `withPoll` still reads the hosts. */
  readonly onReports?: (view: ClusterView) => void;
};

/** Prints to stderr why a command takes long, but only in a terminal: scripts get nothing. */
export const printWaitNotice = (text: string): void => {
  if (process.stderr.isTTY) process.stderr.write(`${text}\n`);
};

/** Shows in a terminal what is being done and for how long, once `work` has taken two seconds. */
export const withWaitClock = <T>(text: string, work: Promise<T>): Promise<T> => {
  if (!process.stderr.isTTY) return work;
  let shown = '';
  const tick = (seconds: number): void => {
    shown = `${text}: ${seconds} s`;
    process.stderr.write(`${shown}\r`);
    cancel = systemClock.after(1_000, () => tick(seconds + 1));
  };
  let cancel = systemClock.after(2_000, () => tick(2));
  return work.finally(() => {
    cancel();
    if (shown !== '') process.stderr.write(`${' '.repeat(shown.length)}\r`);
  });
};

const newSalt = (): string => randomBytes(16).toString('hex');

/** Creates the store by which the connections of one command spare the hosts a second probe. */
export const newSharedAnswers = (): SharedAnswers => createSharedAnswers(systemClock, newSalt());

/** All clusters of a command share it, since they may share a bastion. */
const loginMemory = createLoginMemory();

/** The hosts of a cluster, and what they have just answered to the same command. */
export type AskedHosts = { readonly inventory: Inventory; readonly sharedAnswers?: SharedAnswers };

/**
 * Creates the SSH connections to the hosts of an inventory. Each logs in when it is first used, and the caller must end
 * them with `parts.close`. `questions` asks a person for passwords and host keys; without it nobody is asked, except by
 * `sudoQuestions` for sudo's password.
 */
export const connect = async (
  inventory: Inventory,
  questions?: Questions,
  {
    sudoQuestions,
    sharedAnswers,
  }: { readonly sudoQuestions?: Questions; readonly sharedAnswers?: SharedAnswers } = {},
): Promise<Connections> => {
  // Loaded late, because `--help` needs no ssh2.
  const { createFleet } = await import('../../ssh/fleet.ts');
  const agent = process.env.SSH_AUTH_SOCK;
  const fleet = createFleet(inventory, {
    clock: systemClock,
    agent,
    memory: loginMemory,
    questions,
    sudoQuestions,
    verify: (link, login, expected) =>
      verifyPeer(login, createHostPoller(link, { ...login, sudo: 'never' }, systemClock), expected),
    onSlow: questions ? undefined : ({ text }) => printWaitNotice(text),
  });
  // Secrets are compared between hosts by their salted digests, so all hosts get the same salt.
  let cachedSalt = sharedAnswers?.salt;
  const salt = () => (cachedSalt ??= newSalt());
  return {
    parts: {
      inventory,
      clock: systemClock,
      pollerOf: (peer, raw) =>
        createHostPoller(fleet.reach(peer), peer, systemClock, salt, raw, sharedAnswers?.recall(peer)),
      // The copy in a rehearsal has the peer names of the real cluster.
      identityStore: inventory.copy ? undefined : createIdentityStore(),
      retryNow: fleet.retryNow,
      close: fleet.close,
    },
    read: (id) => fleet.peer(id).shell,
    change: fleet.changing,
  };
};

/** Connects for a test that needs root. In a terminal, it asks for sudo's password where that is needed. */
export const connectForTest = (inventory: Inventory): Promise<Connections> =>
  connect(inventory, undefined, { sudoQuestions: sudoQuestionsInTerminal(inventory.hosts.length) });

/**
 * Returns a function that makes a host outside the inventory known to the connections, so that it can be
 * read. It is not polled.
 */
export const outsideHostReacher =
  ({ parts }: Connections, hostAt: (destination: string) => Promise<HostConfig>) =>
  async (destination: string): Promise<HostConfig> => {
    const host = await hostAt(destination);
    // Creating a poller registers the host with the connections.
    parts.pollerOf(host);
    return host;
  };

/** What a command does with the view of one poll. `inventory` also has the members that were found. */
type PolledWork<T> = (view: ClusterView, read: Connections['read'], inventory: Inventory) => T | Promise<T>;

/**
 * Polls every host once, runs `work` on the result, and closes the connections. `wanted`: hosts to wait for, even if
 * they are spares.
 */
export const withPoll = async <T>(
  hosts: Inventory | Connections,
  work: PolledWork<T>,
  ...wanted: readonly string[]
): Promise<T> => {
  const { parts, read, onReports } = 'parts' in hosts ? hosts : await connect(hosts);
  try {
    const view = await pollOnce(parts, wanted, onReports);
    return await work(view, read, withFoundHosts(parts.inventory, view));
  } finally {
    await parts.close();
  }
};

/** Returns a view with the last traffic test. That on this machine is of the real hosts, so a copy brings its own. */
export const withLastTraffic = (view: ClusterView, { parts }: Connections): ClusterView => ({
  ...view,
  traffic: (parts.inventory.copy ? parts.lastTraffic : loadLastTraffic(parts.inventory)) ?? undefined,
});

/** Like `withPoll`, but takes the answers that the command has just got, and keeps the new ones for it. */
export const withSharedPoll = async <T>(
  { inventory, sharedAnswers }: AskedHosts,
  work: PolledWork<T>,
  ...wanted: readonly string[]
): Promise<T> => {
  const rememberAndWork: typeof work = (view, ...rest) => {
    sharedAnswers?.remember(allHosts(view));
    return work(view, ...rest);
  };
  return withPoll(await connect(inventory, undefined, { sharedAnswers }), rememberAndWork, ...wanted);
};
