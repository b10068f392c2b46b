import { UsageProblem } from '../base/text/usage-problem.ts';
import { formatLabeledValue, progressFacts } from '../change/describe/record.ts';
import { handoverFromLock } from '../change/history/handover.ts';
import type { ClusterView } from '../cluster/cluster-view.ts';
import { allHosts } from '../cluster/cluster-view.ts';
import { hostDisplayName } from '../cluster/describe/peer-status.ts';
import { lockMembers } from '../cluster/members/queries.ts';
import { type ConnectionProblem, reasonMayBeAlive } from '../host/connection-problem.ts';
import { currentReading } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { wasRead } from '../host/peer-state.ts';
import type { PeerLock } from '../lock/answers.ts';
import { type LockEvidence, minorityRecordWarning } from '../lock/consent.ts';
import { excludedPeers } from '../lock/record.ts';
import { buildLockView, groupMessagesByText, type LockView, lockLine } from '../session/change/lock-view.ts';
import { waitUntil } from '../session/emitter.ts';
import { readLockStatus } from '../session/lock/lock-client.ts';
import { unknownHost } from '../session/lock/lock-effects.ts';
import { type LockViewer, viewPeerLock } from '../session/lock/watch-lock.ts';
import { localIdentity } from '../ssh/local-identity.ts';
import { loadCluster, refuseReadOnly, withClusterArgument } from './cluster/choose-cluster.ts';
import { type Connections, withPoll } from './cluster/connect.ts';
import { createChangeService, withSession } from './cluster/session.ts';
import { print, untilStopped } from './console/terminal.ts';
import { exitCode } from './exit-code.ts';
import {
  addClusterArgument,
  addCommonOptions,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  parseReason,
} from './options.ts';

// The commands `lock` and `unlock`. The cluster's lock lets one change run at a time, and must be held on a majority of
// the peers. Each locked peer has a lock file (`record`), which stays if the console dies, and a `lease`, which is busy
// only while the console's session lives. A lock file without a session is `left-behind`: its change is unfinished.

type LockOptions = CommonOptions & { readonly target?: string };
type UnlockOptions = LockOptions & { readonly id: string; readonly reason: string };

/** Registers `lock` and `unlock`. */
export const lockCommands = ({ program, start }: CommandLine): void => {
  addClusterArgument(addCommonOptions(program.command('lock')))
    .description('print who is changing the cluster, or what is unfinished')
    .action((target: string | undefined, options: CommonOptions) => start(showLock, { ...options, target }));
  addClusterArgument(addCommonOptions(program.command('unlock')))
    .description("force unlock: end a change that can't be resumed")
    .requiredOption('--id <SIX>', 'the first six characters of the id that lock prints')
    .requiredOption('--reason <TEXT>', 'the reason, which is recorded on every peer', parseReason)
    .action((target: string | undefined, options: UnlockOptions) => start(unlock, { ...options, target }));
};

/**
 * Reads the cluster's lock from its peers without taking it. A host that `view` shows as unreadable isn't
 * asked again.
 */
export const readLock = async (
  view: ClusterView,
  read: Connections['read'],
  viewer: LockViewer = viewPeerLock,
): Promise<LockView> => {
  /** Whether a read timed out on a host that is reachable, but slow. */
  let hasTimedOut = false;
  const noteProblem = ({ kind, answered }: ConnectionProblem) => {
    hasTimedOut ||= kind === 'timeout' && answered === true;
  };
  const readPeer = (id: HostAddress): Promise<PeerLock> | PeerLock => {
    const peer = allHosts(view).find((host) => host.peer.address === id)?.peer;
    const host = view.peers.find((peer) => peer.id === id)?.host;
    const reading = host && (currentReading(host) ?? host.reading);
    if (peer === undefined) return unknownHost;
    const isUnreadable = reading?.kind === 'none';
    if (!isUnreadable) return viewer(read(id), peer, noteProblem);
    noteProblem(reading.why);
    const mayBeAlive = reasonMayBeAlive(reading.why) !== null;
    return {
      kind: mayBeAlive ? 'unknown' : 'unreachable',
      why: reading.why.sharedText ?? reading.why.text,
    };
  };
  const members = lockMembers(view);
  const { who, host } = localIdentity();
  const lock = buildLockView(await readLockStatus(/* peers to ask */ members, members, readPeer), {
    who: `${who}@${host}`,
    session: null,
  });
  if (hasTimedOut && (lock.kind === 'too-few' || lock.kind === 'unknown')) return { ...lock, timedOut: true };
  return lock;
};

/** Returns the lock unchanged, or throws UsageProblem if the lock file has a later format. */
export const refuseNewerLock = (lock: LockView): LockView => {
  if (lock.kind === 'broken' && lock.isNewer) throw new UsageProblem(`${lock.why} Nothing was changed.`);
  return lock;
};

function describeLockFile({ record, recordAge }: LockEvidence): string {
  if (record === null) return 'not known';
  if (record === 'none') return 'no lock file';
  if (record === 'broken') return 'an unreadable lock file';
  return recordAge === null ? 'lock file' : `lock file, ${recordAge}s old`;
}

function describeSession({ lease }: LockEvidence): string {
  if (lease === null) return 'not known';
  return lease.kind === 'busy' ? 'active' : 'not active';
}

/** Returns a line for each peer that could be read, then one for each reason why others could not. */
function evidenceLines(
  evidence: readonly LockEvidence[],
  nameOf: (id: HostAddress) => string,
): readonly string[] {
  const lines: string[] = [];
  const problems: [name: string, problem: string][] = [];
  for (const onPeer of evidence) {
    const name = nameOf(onPeer.peer);
    if (onPeer.problem !== null) problems.push([name, onPeer.problem]);
    else lines.push(`${name}: ${describeLockFile(onPeer)}; session ${describeSession(onPeer)}`);
  }
  return [...lines, ...groupMessagesByText(problems)].map((text) => `  ${text}`);
}

const lacksMajority = ({ kind }: LockView): boolean => kind === 'too-few' || kind === 'unknown';

/** Says what to do about an unfinished change, or about a lock without a majority. */
function adviceLines(lock: LockView, options: CommonOptions): readonly string[] {
  if (lock.kind === 'left-behind')
    return [
      ...progressFacts(handoverFromLock(lock.record)).map(formatLabeledValue),
      'To finish it, or to give it up with g, resume it:',
      `  ${formatCommandLine(['resume'], options)}`,
      "Only if it can't be resumed, repair the cluster by hand and force unlock:",
      `  ${formatCommandLine(['unlock', '--id', lock.record.id.slice(0, 6)], options)} --reason TEXT`,
    ];
  if (!lacksMajority(lock)) return [];
  const lines = ['Too few peers can be locked, so no change can start. Fix that first.'];
  if (lock.kind === 'too-few' && lock.evidence.some(({ problem }) => problem === null)) {
    const removeDead = formatCommandLine(['remove-dead', 'PEER'], options);
    lines.push(`If the missing peers are dead for good: ${removeDead}`, 'Then press o on the lock screen.');
  }
  return lines;
}

/** Formats the output of `lock`: who has the lock, what each peer shows, and what to do next. */
export const lockPage = (
  lock: LockView,
  cluster: Pick<ClusterView, 'peers' | 'outside'>,
  options: CommonOptions,
): readonly string[] => {
  const nameOf = (id: HostAddress) => hostDisplayName(cluster, id);
  if (lock.kind === 'free') return [lockLine(lock, { host: nameOf })];
  const isUnfinished = lock.kind === 'left-behind';
  const record = 'record' in lock ? lock.record : null;
  const lines = [lacksMajority(lock) ? 'lock not known' : lockLine(lock, { host: nameOf })];
  if (record !== null) {
    const { id, startedAt, version } = record;
    const excluded = excludedPeers(record);
    const minorityWarning = isUnfinished && minorityRecordWarning(record, lock.evidence);
    lines.push(`  lock ${id}, since ${startedAt || 'just now'}, weave-console ${version}`);
    if (excluded.length > 0)
      lines.push(`  without a majority: ${excluded.map(nameOf).join(', ')} did not answer`);
    if (minorityWarning) lines.push(`  ${minorityWarning}`);
  }
  lines.push(...evidenceLines(lock.evidence, nameOf));
  lines.push(...adviceLines(lock, options));
  return lines;
};

const showLock = async (given: LockOptions): Promise<number> => {
  const options = await withClusterArgument(given);
  const { inventory } = await loadCluster(options);
  return withPoll(inventory, async (view, read) => {
    const lock = refuseNewerLock(await readLock(view, read));
    print(...lockPage(lock, view, options));
    return lock.kind === 'free' ? exitCode.done : exitCode.locked;
  });
};

const unlock = async (given: UnlockOptions): Promise<number> => {
  const options = await withClusterArgument(given);
  const cluster = await loadCluster(options);
  refuseReadOnly(cluster, options);
  return withSession(cluster.inventory, async (session, connections) => {
    // Every host in PEERS has a vote, so the lists of all peers are read first. Null keeps `waitUntil` waiting.
    const areRead = () => (session.snapshot().view.peers.every(wasRead) ? true : null);
    const readOrExitCode = await waitUntil<true | number>(session, areRead, untilStopped());
    if (readOrExitCode !== true) return exitCode.unfinished;
    const service = createChangeService(connections, session, cluster);
    const answer = await service.breakLock(refuseNewerLock(await service.lock()), options.id, options.reason);
    if (answer.ok) {
      print('Unlocked. What the change did so far stays as it is: check the cluster.');
      return exitCode.done;
    }
    print(answer.why);
    if (answer.lock !== null) print(...lockPage(answer.lock, session.snapshot().view, options));
    const mayGoOnWithoutMajority = answer.shortage?.whyNot === null;
    if (mayGoOnWithoutMajority)
      print(`If the missing peers are dead: open ${formatCommandLine([], options)} and press l, x and o.`);
    return answer.lock?.kind === 'free' ? exitCode.done : exitCode.locked;
  });
};
