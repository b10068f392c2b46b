import { Option } from 'commander';
import { upperFirst } from '../base/text/formatting.ts';
import { addClusterOptions } from '../base/text/printed-commands.ts';
import type { Clock } from '../base/time.ts';
import { addPeer } from '../change/procedures/add.ts';
import { runningChange } from '../change/procedures/index.ts';
import type { ClusterView, RunningChange } from '../cluster/cluster-view.ts';
import { addedHosts } from '../cluster/cluster-view.ts';
import { currentContainerCount, formatKnownCount } from '../cluster/containers.ts';
import {
  describeQuorum,
  describeRow,
  hostDisplayName,
  withHostNames,
} from '../cluster/describe/peer-status.ts';
import { describeAddressUse, peerAddressUse } from '../cluster/ipam/address-use.ts';
import { describeLastTest, describeUnchecked } from '../cluster/traffic/describe.ts';
import type { TrafficTest } from '../cluster/traffic/traffic-test.ts';
import { trafficVerdict } from '../cluster/traffic/traffic-test.ts';
import { systemClock } from '../disk/clock.ts';
import { loadLastTraffic } from '../disk/last-traffic.ts';
import { loadSnapshot } from '../disk/snapshot-file.ts';
import { type Finding, fixCommand, remedyLines } from '../findings/finding.ts';
import { collectFindings, describeHealth } from '../findings/index.ts';
import { statusDocument } from '../findings/status-document.ts';
import {
  adviceGivenLock,
  isLocked,
  type LockView,
  lockDocument,
  lockLine,
} from '../session/change/lock-view.ts';
import type { ClusterEvent, Session } from '../session/model.ts';
import { loadCluster } from './choose-cluster.ts';
import { type Connections, connect, withPoll } from './connect.ts';
import { statusExitCode } from './exit-code.ts';
import { readLock } from './lock.ts';
import { addCommonOptions, type CommandLine, type CommonOptions } from './options.ts';
import { replaySnapshot, snapshotOption } from './replay.ts';
import { createFirstReadCheck, withSession } from './session.ts';
import { print, untilStopped } from './terminal.ts';
import { formatTable } from './text-table.ts';

type Options = CommonOptions & {
  readonly once?: boolean;
  readonly watch?: boolean;
  readonly json?: boolean;
  readonly snapshot?: string;
};

/** Registers `status`, which prints the state of the cluster as text or JSON, once or continuously. */
export const statusCommand = ({ program, start }: CommandLine): void => {
  addCommonOptions(program.command('status'))
    .description('print the state of the cluster')
    .addOption(new Option('--once', 'check once (default without a terminal)').conflicts('watch'))
    .option('--watch', 'go on, and print what changes')
    .addOption(new Option('--json', 'as JSON (schema/status.schema.json)').conflicts('plain'))
    .option('--plain', 'as text (default)')
    .addOption(snapshotOption())
    .action((options: Options) => start(runStatus, options));
};

const runStatus = async (options: Options): Promise<number> => {
  const { once = false, json = false } = options;
  if (options.snapshot !== undefined)
    return printStatus(replaySnapshot(loadSnapshot(options.snapshot)), json);
  const { inventory } = await loadCluster(options);
  const isWatch = options.watch ?? (!once && !json && process.stdout.isTTY === true);
  if (!isWatch) return printStatus(await connect(inventory), json);
  const stopped = untilStopped();
  return withSession(inventory, (session, { read }) => stopped.finally(watchStatus(session, read, json)));
};

/** Returns the lines of a finding as `status` prints it, after an empty one. */
export const findingLines = (finding: Finding, view: ClusterView, lock: LockView): readonly string[] => {
  const { severity, title, because, fix, blocked } = finding;
  const remedy = adviceGivenLock(lock, finding, (id) => hostDisplayName(view, id), {
    see: 'weave-console lock',
    resume: 'weave-console resume',
  });
  return [
    '',
    `${severity === 'info' ? 'note' : severity}: ${title}`,
    `  ${because}`,
    ...remedyLines(finding, remedy).map((text) => `  ${text}`),
    ...(fix && !isLocked(lock) ? [`  fix: ${fixCommand(fix)}`] : []),
    ...(blocked && !isLocked(lock) ? [`  blocked now: ${blocked}`] : []),
  ].map((line) => addClusterOptions(line, view.naming));
};

/** All that `status` prints at one moment. */
type Status = {
  readonly view: ClusterView;
  readonly lock: LockView;
  readonly lastTraffic: TrafficTest | null;
  readonly clock: Clock;
};

const hasFailed = (test: TrafficTest | null): boolean => test !== null && trafficVerdict(test) === 'failed';

const statusPage = ({ view, lock, lastTraffic, clock }: Status): readonly string[] => [
  `${view.cluster}: ${describeHealth(view).text}${describeHealth(view).tone === 'good' && hasFailed(lastTraffic) ? ', but the last traffic test failed' : ''}`,
  describeQuorum(view).text,
  addClusterOptions(
    lockLine(lock, (id) => hostDisplayName(view, id)),
    view.naming,
  ),
  '',
  ...formatTable([
    ['PEER', 'ADDRESS', 'STATE', 'LINKS', 'ADDRESSES', 'CONFIG', 'VERSION', 'CONTAINERS', 'USED', 'FREE'],
    ...view.peers.map((peer) => {
      const { name, address, state, links, share, files } = describeRow(view, peer);
      const { used, free } = peerAddressUse(view, peer);
      const counts = [currentContainerCount(peer.host), used, free].map(formatKnownCount);
      return [name, address, state.text, links, share, files.text, peer.version ?? '-', ...counts];
    }),
  ]),
  '',
  ...describeAddressUse(view),
  `${upperFirst(describeLastTest(lastTraffic, clock.wall()).text)}.${hasFailed(lastTraffic) ? addClusterOptions(' To test again: weave-console traffic', view.naming) : ''}`,
  ...describeUnchecked(view).flatMap((text) => ['', withHostNames(view, text)]),
  ...collectFindings(view).flatMap((finding) => findingLines(finding, view, lock)),
];

const formatJson = ({ view, lock, lastTraffic, clock }: Status, space?: number): string => {
  const at = new Date(clock.wall()).toISOString();
  const document = statusDocument(view, { at, now: clock.now(), lock: lockDocument(lock), lastTraffic });
  return JSON.stringify(document, null, space);
};

/**
 * Returns the running change as far as it adds hosts, so that these aren't reported as unknown peers. What other changes
 * do is real, and stays in the status.
 */
const runningAdd = (lock: LockView): RunningChange | null => {
  const record = lock.kind === 'held' ? lock.record : null;
  const [target, ...newHosts] = addedHosts(
    record && runningChange(record.procedure, record.target, record.newHosts),
  );
  return target === undefined ? null : runningChange(addPeer.kind, target, newHosts);
};

const printStatus = (connections: Connections, asJson: boolean): Promise<number> =>
  withPoll(connections, async (polled, read) => {
    const { inventory, clock } = connections.parts;
    if (inventory.copy?.kind === 'snapshot' && !asJson) print(`Snapshot of ${inventory.copy.takenAt}`);
    const lock = await readLock(inventory, polled, read);
    const view = { ...polled, change: runningAdd(lock) };
    const lastTraffic = inventory.copy ? (connections.parts.lastTraffic ?? null) : loadLastTraffic(inventory);
    const status = { view, lock, lastTraffic, clock };
    print(...(asJson ? [formatJson(status, 2)] : statusPage(status)));
    return statusExitCode(view, lockDocument(lock).state);
  });

/** Formats an event: `2026-11-22T12:00:00.000Z 10.0.0.11: ...` */
const eventText = ({ wall, peer, text }: ClusterEvent): string =>
  `${new Date(wall).toISOString()} ${peer ?? 'cluster'}: ${text}`;

/** How often `status --watch` reads the lock and the last traffic test, in ms. */
const lockInterval = 10_000;

/**
 * Prints a line of JSON for each interval; or the state once, and then a line for each event. Returns a function that
 * stops it.
 */
const watchStatus = (session: Session, read: Connections['read'], asJson: boolean): (() => void) => {
  const isRead = createFirstReadCheck();
  let lock: LockView | null = null;
  let lockReadAt = Number.NEGATIVE_INFINITY;
  let lastTraffic: TrafficTest | null = null;
  let printedAt: number | null = null;
  let lastEvent = 0;
  const describeLock = (view: LockView) =>
    lockLine(view, (id) => hostDisplayName(session.snapshot().view, id));
  const update = (): void => {
    const { inventory, view, events, now } = session.snapshot();
    if (printedAt === null && !isRead(view, now)) return;
    if (now - lockReadAt >= lockInterval) {
      lockReadAt = now;
      if (asJson || printedAt === null) lastTraffic = loadLastTraffic(inventory);
      void readLock(inventory, view, read).then((next) => {
        if (lock !== null && !asJson && describeLock(next) !== describeLock(lock)) print(describeLock(next));
        lock = next;
        session.setChange(runningAdd(next));
        update();
      });
    }
    if (lock === null || (asJson && printedAt !== null && now - printedAt < inventory.interval)) return;
    const status = { view: { ...view, change: runningAdd(lock) }, lock, lastTraffic, clock: systemClock };
    if (asJson) print(formatJson(status));
    else if (printedAt === null) print(...statusPage(status));
    else {
      const fresh = events.filter(({ at }) => at > lastEvent);
      print(...fresh.reverse().map(eventText));
    }
    printedAt = now;
    lastEvent = events[0]?.at ?? lastEvent;
  };
  return session.subscribe(update);
};
