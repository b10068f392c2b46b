import { buildChangeRecord } from '../change/history/record.ts';
import { systemClock } from '../disk/clock.ts';
import { journalFolder, lastJournal } from '../disk/journal.ts';
import { loadLastTraffic } from '../disk/last-traffic.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { Faults } from '../ports.ts';
import { followLock } from '../session/change/lock-view.ts';
import { pollHostOnce } from '../session/polling/poll-once.ts';
import type { HostPoller } from '../session/polling/polling.ts';
import { openSession } from '../session/session.ts';
import type { TrafficTester } from '../session/traffic/test-traffic.ts';
import { createTrafficTester } from '../session/traffic/test-traffic.ts';
import { createQuestions } from '../ssh/login/questions.ts';
import type { Opening } from '../ui/ui-state.ts';
import type { Cluster } from './cluster.ts';
import { type Connections, connect } from './connect.ts';
import { buildExitSummary, trackLastChange } from './exit-summary.ts';
import { resolveTargetInConsole } from './find-host.ts';
import { readLock } from './lock.ts';
import { createChangeService, createTrafficKeeper } from './session.ts';
import { openShell } from './shell.ts';
import { print, stopSignals, type Terminal, wrapForTerminal } from './terminal.ts';

type ConsoleOptions = {
  readonly faults?: Faults;
  /** Runs at the end, also after a signal, instead of printing what is unfinished. */
  readonly onLeave?: () => Promise<void>;
  /** The access to the hosts. The default is SSH. */
  readonly connections?: Connections;
  /** The first screen. The default is the grid. */
  readonly opening?: Opening;
  /** The command that resumes an unfinished change; null if the cluster ends with the console. */
  readonly resume: string | null;
};

/** Ends by this signal as if nobody had handled it, so that the parent process sees that. */
const endBySignal = (signal: NodeJS.Signals): Promise<never> => {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  return new Promise(() => {});
};

/**
 * Wraps the pollers of a cluster of which one host was named. As soon as that host answers, `adopt` gets its whole
 * cluster.
 */
const withDiscovery = (
  pollerOf: (peer: HostConfig) => HostPoller,
  discover: NonNullable<Cluster['discover']>,
  adopt: (inventory: Parameters<typeof connect>[0]) => void,
) => {
  let isDone = false;
  return (peer: HostConfig): HostPoller => {
    const poller = pollerOf(peer);
    if (isDone) return poller;
    return {
      ...poller,
      poll: async (onlyWatching) => {
        const result = await poller.poll(onlyWatching);
        if (isDone || (result.kind === 'silent' && result.why.layer === 'ssh')) return result;
        isDone = true;
        const host = await pollHostOnce(peer, { ...poller, poll: async () => result });
        try {
          const inventory = await discover(host);
          if (inventory !== null) adopt(inventory);
          return result;
        } catch (error) {
          const why = { kind: 'protocol', layer: 'ssh', text: (error as Error).message } as const;
          return { kind: 'silent', at: result.at, why };
        }
      },
    };
  };
};

/**
 * Copies a text by OSC 52, which also works through ssh and tmux, and returns a notice. The terminal doesn't confirm it.
 */
const copyToClipboard = (text: string): string => {
  process.stdout.write(`\u001b]52;c;${Buffer.from(text, 'utf8').toString('base64')}\u0007`);
  return 'sent to the clipboard of your terminal, if it allows that (OSC 52)';
};

/**
 * Shows the console until a person quits, then prints how the last change ended and returns the exit code. After
 * SIGINT, SIGTERM or SIGHUP it doesn't return: the process ends by that signal.
 */
export const openConsole = async (
  cluster: Cluster,
  terminal: Terminal,
  { faults, opening, resume, onLeave, connections: given }: ConsoleOptions,
): Promise<number> => {
  const { inventory, discover, save } = cluster;
  const questions = createQuestions();
  const connections = given ?? (await connect(inventory, questions));
  // The traffic of a demo or a rehearsal says nothing about a real cluster, and a snapshot has its own test.
  const isReal = resume !== null;
  const parts = isReal
    ? { ...connections.parts, lastTraffic: loadLastTraffic(inventory) }
    : connections.parts;
  const session = openSession(
    discover === undefined
      ? parts
      : {
          ...parts,
          pollerOf: withDiscovery(parts.pollerOf, discover, (found) => session.setInventory(found)),
        },
  );
  for (const coming of cluster.late)
    void coming.then((peer) => {
      const now = session.snapshot().inventory;
      session.setInventory({
        ...now,
        hosts: now.hosts.map((one) => (one.address === peer.address ? peer : one)),
      });
    });
  const keepTraffic = isReal ? createTrafficKeeper(session) : () => {};
  const tester = inventory.readOnly
    ? null
    : createTrafficTester(session, { ...connections, clock: parts.clock }, keepTraffic);
  const testTraffic: TrafficTester | null =
    tester &&
    ((request) => {
      questions.allowSudo();
      return tester(request);
    });
  const work = inventory.readOnly
    ? null
    : trackLastChange(
        createChangeService(connections, session, cluster, resume ?? 'u on the grid', keepTraffic),
      );
  const watchLock = async () => {
    const now = session.snapshot();
    return followLock(session, await readLock(now.inventory, now.view, connections.read));
  };
  const leave = new AbortController();
  let signalled: NodeJS.Signals | null = null;
  let isInShell = false;
  const onSignal = (signal: NodeJS.Signals): void => {
    // Until ssh has taken over the terminal, its Ctrl-C comes here.
    if (isInShell && signal === 'SIGINT') return;
    signalled ??= signal;
    leave.abort();
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  let code = 0;
  try {
    // The hosts accept their connections while the screens are loaded.
    await new Promise((dialled) => process.nextTick(dialled));
    const { runConsole } = await import('../ui/run.tsx');
    await runConsole({
      session,
      faults: faults ?? null,
      service: work?.service ?? null,
      readLock: work?.service.lock ?? watchLock,
      // The logs of a demo are about earlier demos.
      lastRecord: resume === null ? null : buildChangeRecord(lastJournal(journalFolder(), inventory.cluster)),
      readLastRecord: () => buildChangeRecord(lastJournal(journalFolder(), inventory.cluster)),
      bell: terminal.bell && inventory.bell !== false,
      opening,
      findTarget: (kind, word) => resolveTargetInConsole(kind, word, session.snapshot()),
      options: terminal,
      save: save ?? null,
      questions,
      shell: async (peer) => {
        if (inventory.copy) return `A ${inventory.copy.kind} has no shell.`;
        isInShell = true;
        return openShell(peer).finally(() => {
          isInShell = false;
        });
      },
      // In a ticket, a rehearsal must not pass for the real change.
      copy: (text) => copyToClipboard(inventory.copy?.kind === 'rehearsal' ? `# REHEARSAL\n${text}` : text),
      testTraffic,
      now: systemClock.now,
      wall: parts.clock.wall,
      leave: leave.signal,
    });
  } finally {
    // The state of the change is printed even if a screen failed.
    const left = work === null ? null : buildExitSummary(work.left(), resume);
    if (onLeave) await onLeave();
    else print(...wrapForTerminal(left?.lines ?? []));
    code = left?.code ?? 0;
    if (signalled !== null) await endBySignal(signalled);
    for (const signal of stopSignals) process.removeListener(signal, onSignal);
    await session.stop();
  }
  return code;
};
