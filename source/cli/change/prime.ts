import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { primePeer } from '../../change/procedures/prime.ts';
import { renderForView } from '../../cluster/describe/names.ts';
import type { StatusText } from '../../cluster/describe/peer-status.ts';
import { describeElection } from '../../cluster/describe/prime-progress.ts';
import {
  type Election,
  findPrimingPeer,
  isPrimeWaiting,
  mayStillBePriming,
  readElection,
} from '../../cluster/ipam/election.ts';
import { systemClock } from '../../disk/clock.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ChangeService } from '../../session/change/model.ts';
import { waitUntil } from '../../session/emitter.ts';
import { createFirstReadCheck } from '../../session/first-read.ts';
import type { Session } from '../../session/model.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import { createChangeService, withSession } from '../cluster/session.ts';
import { print, untilStopped } from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { resolveHost } from '../find/find-host.ts';
import { lockPage, refuseNewerLock } from '../lock.ts';
import { type CommonOptions, formatCommandLine } from '../options.ts';
import { runUnattended } from './unattended.ts';

// `weave prime` holds the election in which a quorum of peers first divides (allocates) the addresses. This file runs
// or watches it for scripts, which have no terminal.

/** Returns the exit code for the state of a prime, or null while it is still waiting or its state is unknown. */
const primeExitCode = (election: Election | null): number | null => {
  if (election === null || election.split) return exitCode.failed;
  if (election.done) return exitCode.done;
  const isAllocationSpreading = election.allocated.agree.length > 0;
  if (isAllocationSpreading) return null;
  const isPeerStateKnown = election.answers || election.stopped;
  return isPeerStateKnown && !isPrimeWaiting(election) ? exitCode.noQuorum : null;
};

type Options = CommonOptions & { readonly reason: string; readonly absent?: readonly string[] };

/**
 * Creates a function that prints what prime waits for, with the time (UTC), and returns the election. It leaves out the
 * lines whose short form is the same as at the previous call.
 */
const createElectionPrinter = (session: Session, peer: HostAddress): (() => Election | null) => {
  let previousKeys = new Set<string>();
  return () => {
    const { view } = session.snapshot();
    const election = readElection(view, peer);
    const lines: readonly Omit<StatusText, 'tone'>[] = election
      ? describeElection(view, election)
      : [{ text: `${peer} is not a peer of this cluster` }];
    const time = new Date(systemClock.wall()).toISOString();
    const keyOf = ({ text, short }: Omit<StatusText, 'tone'>) => short ?? text;
    for (const line of lines) if (!previousKeys.has(keyOf(line))) print(`${time} ${line.text}`);
    previousKeys = new Set(lines.map(keyOf));
    return election;
  };
};

/** Prints the progress of a prime on `peer` until it has a result or `stop` resolves. Returns the exit code. */
const watchPrime = async (session: Session, peer: HostAddress, stop: Promise<number>): Promise<number> => {
  const printProgress = createElectionPrinter(session, peer);
  const code = await waitUntil(session, () => primeExitCode(printProgress()), stop);
  const { view } = session.snapshot();
  const advice = msg`weave prime keeps waiting on ${hostRef(peer)}. To watch it: ${consoleCommand('prime')}`;
  if (code === exitCode.unfinished && mayStillBePriming(view, peer)) print(renderForView(view, advice));
  return code;
};

/** Takes the lock and runs weave prime on `target` unattended, printing its progress. Returns the exit code. */
const runPrime = async (
  session: Session,
  service: ChangeService,
  target: HostAddress,
  options: Options,
  stop: Promise<number>,
): Promise<number> => {
  const { inventory, view } = session.snapshot();
  const { reason } = options;
  const absent = (options.absent ?? []).map((word) => resolveHost(word, inventory, view).address);
  const begun = await service.begin({ kind: primePeer.kind, target, reason });
  if (!begun.ok) {
    // If the lock is the obstacle, describe it. `refuseNewerLock` throws if the lock file has a later format.
    const lockLines = begun.lock && lockPage(refuseNewerLock(begun.lock), view, options);
    print(`${begun.why} Nothing was changed.`, ...(lockLines ?? []));
    return lockLines === null ? exitCode.failed : exitCode.locked;
  }
  const change = begun.maintenance;
  const printProgress = createElectionPrinter(session, target);
  change.subscribe(() => {
    const { sent, ended } = change.snapshot().run;
    const wasCommandSent = sent.size > 0;
    if (wasCommandSent || ended?.how === 'finished') printProgress();
  });
  const reasonWords = reason ? ['--reason', reason] : [];
  const commandWithAbsentPeers = (ids: readonly HostAddress[]) =>
    formatCommandLine(['prime', target, '--absent', ids.join(','), ...reasonWords], options);
  return runUnattended(change, { absent, formatCommand: commandWithAbsentPeers }, stop);
};

/**
 * Runs `prime` without a terminal: prints what weave prime waits for, until addresses are allocated. With a
 * host, it first runs weave prime there without a confirmation, unless the cluster is read-only or all peers
 * already agree on the allocation. Returns the exit code.
 */
export const primeWithoutTerminal = async (options: Options, host: string | null): Promise<number> => {
  const cluster = await loadCluster(options);
  return withSession(cluster.inventory, async (session, connections) => {
    session.pollFast();
    const isRead = createFirstReadCheck();
    const stop = untilStopped();
    // Wait until the hosts were read once. Null keeps `waitUntil` waiting, and `stop` ends it with an exit code.
    const isReady = () => (isRead(session.snapshot().view, session.snapshot().now) ? true : null);
    const readyOrExitCode = await waitUntil<true | number>(session, isReady, stop);
    if (readyOrExitCode !== true) return exitCode.unfinished;
    const { inventory, view } = session.snapshot();
    const { peers, space } = view;
    const target = host === null ? null : resolveHost(host, inventory, view).address;
    const peerWithAllocation = space.rings[0]?.reporters[0];
    const peer = target ?? findPrimingPeer({ peers }) ?? peerWithAllocation ?? peers[0]?.id;
    if (peer === undefined || !peers.some((peer) => peer.host.poll?.kind === 'report')) {
      print('No peer answers.');
      return exitCode.noAnswer;
    }
    const isOnlyWatching = target === null || inventory.readOnly || readElection(view, peer)?.done;
    if (isOnlyWatching) return watchPrime(session, peer, stop);
    return runPrime(session, createChangeService(connections, session, cluster), target, options, stop);
  });
};
