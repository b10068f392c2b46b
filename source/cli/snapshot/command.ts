import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import packageJson from '../../../package.json' with { type: 'json' };
import { MAX_LOCK_BYTES } from '../../base/limits.ts';
import { plural } from '../../base/text/formatting.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { buildChangeRecord } from '../../change/history/record.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { journalFolder, lastJournal } from '../../disk/journal.ts';
import { loadLastTraffic } from '../../disk/last-traffic.ts';
import { loadSnapshot, saveSnapshot } from '../../disk/snapshot-file.ts';
import { buildTimeline } from '../../findings/timeline/index.ts';
import { historyParts } from '../../host/history.ts';
import { newHostState, updateHost } from '../../host/host-state.ts';
import type { HostConfig } from '../../host/inventory.ts';
import type { Outcome } from '../../remote/command.ts';
import { readLockCommand } from '../../remote/lock/read.ts';
import { quote } from '../../remote/quote.ts';
import { createHistoryReader } from '../../session/polling/history.ts';
import { viewOfAllMembers } from '../../session/polling/poll-once.ts';
import { openSession } from '../../session/session.ts';
import { anonymizeSnapshot } from '../../snapshot/anonymize.ts';
import { restoreLockOutcome, storedFacts, storedLock, storedReport } from '../../snapshot/answers.ts';
import {
  MOST_SNAPSHOT_PAIRS,
  SNAPSHOT_FORMAT,
  SNAPSHOT_SCHEMA,
  type Snapshot,
  type SnapshotHost,
} from '../../snapshot/format.ts';
import { removeSecrets } from '../../snapshot/remove-secrets.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import { withNamedTarget } from '../cluster/cluster-argument.ts';
import { type Connections, connect, printWaitNotice, withPoll } from '../cluster/connect.ts';
import { askYesNo, detectTerminal, print, requireTerminal } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { readLock } from '../lock.ts';
import {
  addClusterArgument,
  addCommonOptions,
  addDisplayOptions,
  type CommandLine,
  type CommonOptions,
  numberParser,
} from '../options.ts';
import { refuseChange, replaySnapshot } from './replay.ts';

type Options = CommonOptions & {
  readonly output: string;
  readonly anonymous?: boolean;
  readonly watch?: number;
};

/** Registers `snapshot`, which saves the state of a cluster in a file, and `open`, which shows such a file. */
export const snapshotCommands = ({ program, start }: CommandLine): void => {
  addClusterArgument(addCommonOptions(program.command('snapshot')))
    .description('save the state of the cluster, without secrets')
    .requiredOption('-o, --output <FILE>', 'the file to write; it must not exist')
    .option(
      '--watch <SECONDS>',
      'first collect events for this long',
      numberParser('SECONDS', 1, 86_400, { whole: true }),
    )
    .option('--anonymous', 'replace names and addresses with pseudonyms')
    .action((host: string | undefined, options: Options) => start(runSnapshot, { ...options, host }));
  addDisplayOptions(program.command('open'))
    .description('open the console on a snapshot; connects to no host')
    .argument('<FILE>', 'a snapshot')
    .action((file: string, options: CommonOptions) => start(runOpen, { ...options, file }));
};

/** Asks a host what `status` asks, and for its history. `stored` has its raw answers, `state` the parsed ones. */
const recordHost = async (peer: HostConfig, { parts, read }: Connections) => {
  const { address, user, unit, weave, environmentFile } = peer;
  // The poller writes the unparsed answers into this object.
  const raw = { report: '', facts: '' };
  const poller = parts.pollerOf(peer, raw);
  const [poll, reading, lock] = await Promise.all([
    poller.poll(),
    poller.read(),
    read(address).read(readLockCommand(peer), { maxBytes: MAX_LOCK_BYTES }),
  ]);
  const stored: SnapshotHost = {
    address,
    settings: { user, unit, weave, environmentFile },
    report: storedReport(poll, raw.report),
    facts: storedFacts(reading, raw.facts),
    lock: storedLock(lock),
  };
  const polled = updateHost(newHostState(peer), { kind: 'polled', id: address, result: poll });
  const history =
    reading.kind === 'facts'
      ? await createHistoryReader(read, parts.clock)(peer, reading, historyParts)
      : undefined;
  return { stored, state: { ...updateHost(polled, { kind: 'read', id: address, reading }), history } };
};

/** Collects events for `seconds`, then reads every host once. Returns the snapshot, with secrets removed. */
export const takeSnapshot = async (options: CommonOptions, seconds = 0): Promise<Snapshot> => {
  const { inventory } = await loadCluster(options);
  const connections = await connect(inventory);
  const lastChange = buildChangeRecord(lastJournal(journalFolder(), inventory.cluster));
  const session = seconds > 0 ? openSession(connections.parts) : null;
  if (session) printWaitNotice(`Collecting events for ${seconds} s.`);
  await sleep(seconds * 1000);
  const seen = session?.snapshot().events ?? [];
  const disconnect = session?.stop ?? connections.parts.close;
  const answers = new Map<string, ReturnType<typeof recordHost>>();
  let recorded: Awaited<ReturnType<typeof recordHost>>[] = [];
  const view = await viewOfAllMembers(connections.parts, async (hosts) => {
    for (const peer of hosts)
      if (!answers.has(peer.address)) answers.set(peer.address, recordHost(peer, connections));
    recorded = await Promise.all(hosts.flatMap(({ address }) => answers.get(address) ?? []));
    return recorded.map(({ state }) => state);
  }).finally(disconnect);

  const wall = connections.parts.clock.wall();
  const identityRecords = view.identities.sources.records;
  // The lock is judged from the recorded answers, without asking the hosts again.
  const lockAnswers = new Map(recorded.map(({ stored }) => [stored.address, restoreLockOutcome(stored)]));
  const replayingShell = (id: string) => ({ read: async () => lockAnswers.get(id) as Outcome });
  const lock = await readLock(view, replayingShell);
  const records = lastChange ? [lastChange] : [];
  const traffic = loadLastTraffic(inventory);
  return removeSecrets({
    format: SNAPSHOT_FORMAT,
    schema: SNAPSHOT_SCHEMA,
    version: packageJson.version,
    at: new Date(wall).toISOString(),
    cluster: inventory.cluster,
    events: [...buildTimeline({ view, wall, seen, firstSeen: new Map(), records, lock })],
    ...(traffic && traffic.pairs.length <= MOST_SNAPSHOT_PAIRS && { traffic }),
    ...(identityRecords && { records: identityRecords }),
    hosts: recorded.map(({ stored }) => stored),
  });
};

/** Counts the peers and the other hosts (spares) that answered: `4 of 5 peers and 2 of 2 spares`. */
const countAnswers = ({ hosts }: Snapshot, { peers, outside }: ClusterView): string => {
  // A stored answer has `lines` (the host's facts) or `json` (weave's report) only if the request succeeded.
  const answered = hosts.filter(({ facts, report }) => 'lines' in facts || 'json' in report);
  const count = (ids: readonly string[], noun: string) =>
    `${answered.filter(({ address }) => ids.includes(address)).length} of ${plural(ids.length, noun)}`;
  const spares = outside.map(({ peer }) => peer.address);
  const members = peers.map(({ id }) => id);
  return count(members, 'peer') + (spares.length > 0 ? ` and ${count(spares, 'spare')}` : '');
};

/** Returns the lines that tell a person what a snapshot contains, before it is written. */
const describeContents = (
  { cluster, events, traffic }: Snapshot,
  answers: string,
  { isAnonymous }: { readonly isAnonymous: boolean },
): readonly string[] => [
  `${cluster}: ${answers} answered. The snapshot has:`,
  "  weave's reports: peers, links, address range and shares",
  '  PEERS, settings and launch lines without secrets, unit states, versions and the lock',
  `  the containers on weave with their names, ids, addresses and DNS names${traffic ? ', and the last traffic test' : ''}`,
  `  ${plural(events.length, 'event')}: the timeline, with who made each change and its ticket`,
  isAnonymous
    ? '  other names and addresses in place of those of hosts, peers and people, and other names and ids for containers'
    : '  names, addresses, routes, users, paths and errors (--anonymous hides these)',
  'It has no passwords, no keys and no digests of them.',
];

const runSnapshot = async (options: Options & { readonly host: string | undefined }): Promise<number> => {
  const { output, host, anonymous: isAnonymous = false } = options;
  if (existsSync(output)) throw new UsageProblem(`${output} exists already. Name a new file.`);
  const taken = await takeSnapshot(withNamedTarget(host, options), options.watch);
  // Only a view tells peers from spares, so one is built by replaying the snapshot. No host is asked.
  const answers = await withPoll(replaySnapshot(taken), (view) => countAnswers(taken, view));
  print(...describeContents(taken, answers, { isAnonymous }));
  if (detectTerminal(process, options).interactive && !(await askYesNo(`Write ${output}?`))) {
    print('Nothing was written.');
    return exitCode.unfinished;
  }
  saveSnapshot(output, isAnonymous ? anonymizeSnapshot(taken) : taken);
  print(`Saved. To look at it: weave-console open ${quote(output)}`);
  return exitCode.done;
};

const runOpen = async ({ file, ...options }: CommonOptions & { readonly file: string }): Promise<number> => {
  const connections = replaySnapshot(loadSnapshot(file));
  const adviceWithoutTerminal = `To print the state: weave-console status --snapshot ${quote(file)}`;
  const terminal = requireTerminal(options, 'open', adviceWithoutTerminal);
  const { inventory } = connections.parts;
  const { openConsole } = await import('../console/open-console.tsx');
  // The inventory of a snapshot is complete, so no host comes `late`, and none can be added or moved.
  const cluster = {
    inventory,
    late: [],
    whole: async () => inventory,
    hostAt: refuseChange,
    addHost: refuseChange,
    movedHost: refuseChange,
    moveHost: refuseChange,
  };
  return openConsole(cluster, terminal, { connections, clusterOptions: null });
};
