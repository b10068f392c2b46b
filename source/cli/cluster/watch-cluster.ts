import { consoleCommand } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { buildChangeRecord } from '../../change/history/record.ts';
import { createCluster } from '../../change/procedures/create.ts';
import { journalFolder, lastJournal } from '../../disk/journal.ts';
import { createTrafficLoader } from '../../disk/last-traffic.ts';
import { auditLogs } from '../../findings/timeline/changes.ts';
import { type HostConfig, type Inventory, withHostConfig } from '../../host/inventory.ts';
import type { Faults } from '../../ports.ts';
import { followLock } from '../../session/change/lock-view.ts';
import { watchPeerLocks } from '../../session/lock/watch-lock.ts';
import type { Session } from '../../session/model.ts';
import type { OverviewSource } from '../../session/overview/overview.ts';
import { createHistoryReader } from '../../session/polling/history.ts';
import { pollHostOnce } from '../../session/polling/poll-once.ts';
import type { HostPoller } from '../../session/polling/polling.ts';
import { openSession } from '../../session/session.ts';
import { createConnectionTester } from '../../session/traffic/test-connection.ts';
import { createTrafficTester, type TrafficTester } from '../../session/traffic/test-traffic.ts';
import { createQuestions } from '../../ssh/login/questions.ts';
import type { ClusterProps } from '../../ui/run.tsx';
import type { Opening } from '../../ui/ui-state.ts';
import { buildExitSummary, trackLastChange } from '../console/exit-summary.ts';
import { followNamedChange } from '../console/named-change.ts';
import type { Terminal } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { resolveTargetInConsole } from '../find/find-host.ts';
import { readLock } from '../lock.ts';
import type { Cluster } from './cluster.ts';
import { type Connections, connect } from './connect.ts';
import { createChangeService, createTrafficKeeper, routeInUse } from './session.ts';

/** How a cluster is reached, and what a console offers for it. */
export type WatchOptions = {
  /** The controls that break simulated hosts. Only a demo or a rehearsal has them. */
  readonly faults?: Faults;
  /** The access to the hosts. The default is SSH. */
  readonly connections?: Connections;
  /**
   * The options that select this cluster in printed commands, such as `--cluster prod`. Null if the cluster is not
   * real: a demo, a rehearsal or a snapshot.
   */
  readonly clusterOptions: string | null;
  /** The first screen of its console. The default is the dashboard. */
  readonly opening?: Opening;
};

/**
 * A cluster that is being polled. Its connections and passwords last until `session.stop`, however often it
 * is opened.
 */
export type WatchedCluster = OverviewSource & {
  /** Returns the props for a console on this cluster. `shell` opens a shell on a real host. */
  readonly consoleProps: (terminal: Terminal, shell: ClusterProps['shell']) => ClusterProps;
  /** Returns the lines that say how its last change ended, and the exit code for that. */
  readonly exitSummary: () => ReturnType<typeof buildExitSummary>;
};

/**
 * Wraps `pollerOf` for the case that the user has named only one host. The first time that SSH reaches the `named`
 * host, its peers are discovered, and `onDiscovered` gets the inventory of the whole cluster.
 */
const withDiscovery = (
  named: HostConfig | undefined,
  pollerOf: (peer: HostConfig) => HostPoller,
  discover: NonNullable<Cluster['discover']>,
  onDiscovered: (inventory: Inventory) => void,
) => {
  let hasStartedDiscovery = false;
  return (peer: HostConfig): HostPoller => {
    const poller = pollerOf(peer);
    if (hasStartedDiscovery || peer.address !== named?.address) return poller;
    return {
      ...poller,
      poll: async (onlyWatching) => {
        const result = await poller.poll(onlyWatching);
        const hasSshFailed = result.kind === 'silent' && result.why.layer === 'ssh';
        if (hasStartedDiscovery || hasSshFailed) return result;
        hasStartedDiscovery = true;
        // Discovery needs the host's files too. They are read now, and the poll that has just come is reused.
        const host = await pollHostOnce(peer, { ...poller, poll: async () => result });
        try {
          const inventory = await discover(host);
          if (inventory !== null) onDiscovered(inventory);
          return result;
        } catch (error) {
          // A failed discovery is shown as the reason why the host gives no answer.
          const why = { kind: 'protocol', layer: 'ssh', text: (error as Error).message } as const;
          return { kind: 'silent', at: result.at, why };
        }
      },
    };
  };
};

/**
 * Copies a text by OSC 52, which also works through ssh and tmux, and returns a notice. The terminal doesn't
 * confirm it.
 */
const copyToClipboard = (text: string): string => {
  process.stdout.write(`\u001b]52;c;${Buffer.from(text, 'utf8').toString('base64')}\u0007`);
  return 'sent to the clipboard of your terminal, if it allows that (OSC 52)';
};

/** Opens a session whose inventory is completed later: by discovered peers, and by hosts whose ssh_config is slow. */
function openGrowingSession(
  { inventory, discover, late: hostsAwaitingSshConfig }: Cluster,
  parts: Connections['parts'],
): Session {
  // Before discovery, the inventory has only the named host, followed by any hosts that a change is to add.
  const [named, ...hostsToAdd] = inventory.hosts;
  const onDiscovered = (found: Inventory) =>
    session.setInventory({ ...found, hosts: hostsToAdd.reduce(withHostConfig, found.hosts) });
  const pollerOf = discover ? withDiscovery(named, parts.pollerOf, discover, onDiscovered) : parts.pollerOf;
  const session: Session = openSession({ ...parts, pollerOf, hasLabels: true });
  for (const pending of hostsAwaitingSshConfig) void pending.then(session.setLogin);
  return session;
}

/** Connects to a cluster and starts to poll it. The caller must stop its session. */
export const watchCluster = async (
  cluster: Cluster,
  { faults, clusterOptions, opening, connections: given }: WatchOptions,
): Promise<WatchedCluster> => {
  const { inventory, save, sharedAnswers } = cluster;
  const questions = createQuestions();
  const connections = given ?? (await connect(inventory, questions, { sharedAnswers }));
  // Traffic tests are loaded from disk and saved there only for a real cluster. A snapshot brings its own.
  const isReal = clusterOptions !== null;
  // The hosts' history is read only once a console opens: the overview shows no timeline, and a snapshot stores it.
  let needsHistory = false;
  const parts = {
    ...connections.parts,
    ...(isReal && { loadTraffic: createTrafficLoader() }),
    // A demo leaves nothing behind.
    ...(faults && { identityStore: undefined }),
    history: {
      read: createHistoryReader(connections.read, connections.parts.clock),
      isWanted: () => needsHistory,
    },
  };
  const session = openGrowingSession(cluster, parts);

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

  const howToResume = isReal ? render(consoleCommand('resume'), { clusterOptions }) : 'u on the dashboard';
  const changes = inventory.readOnly
    ? null
    : trackLastChange(createChangeService(connections, session, cluster, howToResume, keepTraffic));
  const namesChange = opening?.request || opening?.chooses || opening?.resumes;
  const named = changes && namesChange ? followNamedChange(changes.service, opening) : null;
  const service = (named ?? changes)?.service ?? null;
  const lockViewer = watchPeerLocks(parts.clock);
  const readLockWithoutService = async () => {
    const now = session.snapshot();
    return followLock(session, await readLock(now.view, connections.read, lockViewer));
  };
  const readLastRecord = () => buildChangeRecord(lastJournal(journalFolder(), inventory.cluster));
  const readCurrentLock = service?.lock ?? readLockWithoutService;

  return {
    session,
    readLock: readCurrentLock,
    isAsking: () => questions.current() !== null,
    consoleProps: (terminal, shell) => {
      needsHistory = inventory.copy?.kind !== 'snapshot';
      return {
        session,
        faults: faults ?? null,
        service,
        opening,
        onOpeningTried: named?.onOpeningTried,
        readLock: readCurrentLock,
        // The logs of a demo are about earlier demos.
        lastRecord: isReal ? readLastRecord() : null,
        readLastRecord,
        bell: terminal.bell && inventory.bell !== false,
        findTarget: (kind, word) => resolveTargetInConsole(kind, word, session.snapshot()),
        options: terminal,
        save: save ? () => save((id) => routeInUse(session, id)?.kind) : null,
        questions,
        shell: async (peer) => {
          if (inventory.copy) return `A ${inventory.copy.kind} has no shell.`;
          return faults ? 'The demo has no shell.' : shell(routeInUse(session, peer.address)?.login ?? peer);
        },
        // In a ticket, a rehearsal must not pass for the real change.
        copy: (text) => copyToClipboard(inventory.copy?.kind === 'rehearsal' ? `# REHEARSAL\n${text}` : text),
        testTraffic,
        testConnection: tester
          ? createConnectionTester(session, { ...connections, clock: parts.clock })
          : undefined,
        wall: parts.clock.wall,
      };
    },
    exitSummary: () => {
      if (changes === null) return { lines: [], code: exitCode.done };
      const lastChangeAndLock = changes.left();
      const { view } = session.snapshot();
      const namesOtherHost = isReal && view.naming !== inventory.naming;
      const options = (namesOtherHost && view.naming) || clusterOptions;
      const summary = buildExitSummary({ ...lastChangeAndLock, audits: auditLogs(view) }, options);
      const { lines, code } = named?.summarize(summary, view) ?? summary;
      const run = lastChangeAndLock.model?.run;
      const isCreated = run?.procedure.kind === createCluster.kind && run.ended?.how === 'finished';
      return { lines: isCreated && cluster.howToReopen ? [...lines, cluster.howToReopen()] : lines, code };
    },
  };
};
