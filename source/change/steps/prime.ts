import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, hostRef, msg } from '../../base/text/message.ts';
import { fullName, stoppedPeers } from '../../cluster/describe/peer-status.ts';
import { describeElection, describePrimeStopped } from '../../cluster/describe/prime-progress.ts';
import { mayStillBePriming, readElection } from '../../cluster/ipam/election.ts';
import { waitFactor } from '../../cluster/slow-hosts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { primeNotStartedCodes, weavePrime } from '../../remote/weave.ts';
import { ipamPhase, ringEntries } from '../../weave/peer-report.ts';
import { cutOffFromRing, describeCutOffFromRing, sameRing } from '../checks/addresses/addresses.ts';
import { type Check, type CheckContext, check } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { weaveAnswers } from '../checks/membership/peers.ts';
import { answeringPeerReports } from '../checks/reports.ts';
import { inconclusive, warn } from '../checks/result.ts';
import { commandAction } from './action.ts';
import { step, waitUpTo } from './builders.ts';
import type { Progress, Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// `weave prime` starts the election in which a quorum of peers first divides the IP range among themselves.

/** Returns the check that the addresses are allocated, and that all peers that answer agree on them. */
const addressesAllocated = (ids: readonly HostAddress[]): Check =>
  check('ring-there', 'Addresses are allocated, and all reachable peers agree', (context) => {
    const unpolled = ids.filter((id) => {
      const { report, silence: whyNoAnswer } = lookUpHost(context, id);
      return report === null && whyNoAnswer === null;
    });
    if (unpolled.length > 0) return inconclusive(msg`Still checking ${listHosts(unpolled)}.`);
    const reports = answeringPeerReports(context, ids);
    const nobodyHasRing =
      reports.length > 0 && reports.every(({ report }) => ringEntries(report).length === 0);
    if (nobodyHasRing) return 'Addresses are not allocated yet.';
    return sameRing(ids).run(context);
  });

/** Returns the peers, other than the primed one, that get the addresses only once they have a link. */
const cutOffPeers = (context: CheckContext, primed: HostAddress, ids: readonly HostAddress[]) =>
  cutOffFromRing(answeringPeerReports(context, ids)).filter((id) => id !== primed);

/** Returns `addressesAllocated` without the peers that are cut off, which a prime needs no more than stopped ones. */
export const allocatedWhereLinked = (primed: HostAddress, ids: readonly HostAddress[]): Check => ({
  ...addressesAllocated(ids),
  run: (context) => {
    const cutOff = cutOffPeers(context, primed, ids);
    return addressesAllocated(ids.filter((id) => !cutOff.includes(id))).run(context);
  },
});

export const warnOfCutOffPeers = (primed: HostAddress, ids: readonly HostAddress[]): Check => ({
  ...check('ring-spreads', 'Every running peer has a link to the addresses', (context) => {
    const cutOff = cutOffPeers(context, primed, ids);
    return cutOff.length === 0
      ? null
      : warn(msg`${describeCutOffFromRing(cutOff)} No second prime is needed.`);
  }),
  isQuiet: true,
});

/** How long prime may take to show in a report, in ms. An earlier poll doesn't prove that it has ended. */
const primeStartGrace = 20_000;

/**
 * Returns why the prime begun at `since` no longer waits: weave on its host was stopped or restarted.
 * Otherwise null.
 */
const primeEndedReason = (context: CheckContext, id: HostAddress, since: number): string | null => {
  const poll = lookUpHost(context, id).state?.poll;
  if (!poll || poll.at < since + primeStartGrace) return null;
  const name = fullName(context.view, id);
  // On a slow host, weave also looks idle while the command is still starting.
  const hasHadTime = poll.at >= since + primeStartGrace * waitFactor(context.view);
  if (hasHadTime && poll.kind === 'report' && ipamPhase(poll.report) === 'idle')
    return `weave prime no longer waits on ${name}: weave was restarted there. Prime again.`;
  if (context.view.peers.find((peer) => peer.id === id)?.state !== 'stopped') return null;
  return describePrimeStopped(name);
};

const FIX_LISTED_PROBLEMS = { text: 'Fix what is listed here' };

/** Returns the request to start `shortfall` of the stopped peers. The first of them is the one offered to start. */
const askToStart = (stopped: readonly HostAddress[], shortfall: number): Progress['help'] => {
  const [start] = stopped;
  if (shortfall === 1) return { text: msg`Start ${allHostRefs(stopped, ' or ')}`, start };
  if (shortfall < stopped.length) return { text: msg`Start ${shortfall} of ${allHostRefs(stopped)}`, start };
  return { text: msg`Start ${allHostRefs(stopped)}`, start };
};

/**
 * Returns what a prime on `id` needs from the operator: start stopped peers to reach the quorum, or fix the
 * problems that its progress lists. Null if there is nothing to do but wait.
 */
const neededPrimeHelp = ({ view }: CheckContext, id: HostAddress): Progress['help'] => {
  const election = readElection(view, id);
  if (election === null) return null;
  const { allocated: peersByRing, missing: unseenPeers, quorum, up: seenCount } = election;
  const cannotSucceed = election.split || !election.answers || election.phase === 'absent';
  if (cannotSucceed) return FIX_LISTED_PROBLEMS;

  // `peersByRing` groups the peers that answer: `agree` have the most common ring, the rest another one or none.
  const ringExists = peersByRing.agree.length > 0;
  if (ringExists) {
    // No quorum is needed any more. The ring only has to spread, which a missing link can prevent.
    const answeringPeers = Object.values(peersByRing).flat();
    const missesAnsweringPeer = answeringPeers.some((host) => unseenPeers.includes(host));
    return missesAnsweringPeer && !election.done ? FIX_LISTED_PROBLEMS : null;
  }

  const shortfall = (quorum ?? 0) - seenCount;
  if (shortfall <= 0) return null;
  const stopped = stoppedPeers(view);
  return stopped.length === 0 ? FIX_LISTED_PROBLEMS : askToStart(stopped, shortfall);
};

/** Returns the state of a prime on `id`. */
const primeProgress = (context: CheckContext, id: HostAddress): Progress => {
  const { view } = context;
  const election = readElection(view, id);
  return {
    waitsFor: election === null ? [] : describeElection(view, election).map(({ text }) => text),
    help: neededPrimeHelp(context, id),
    stillRuns: mayStillBePriming(view, id) ? `weave prime keeps waiting on ${fullName(view, id)}.` : null,
  };
};

/**
 * Returns the step that runs `weave prime` on `target` and waits until all of `ids` that answer agree on the
 * addresses.
 */
export const primeStep = (
  target: HostConfig,
  ids: readonly HostAddress[],
  { timeout = Number.POSITIVE_INFINITY, ...overrides }: Partial<Step> & { readonly timeout?: number } = {},
): Step => {
  const id = target.address;
  return step({
    id: 'prime',
    title: msg`Prime ${hostRef(id)}`,
    why: 'Allocates the addresses, once. It waits until more than half of the peers are up.',
    on: id,
    preconditions: [weaveAnswers(id)],
    action: commandAction(() => weavePrime(target), { unchanged: primeNotStartedCodes }),
    postconditions: [weaveAnswers(id), allocatedWhereLinked(id, ids)],
    wait: waitUpTo(timeout, {
      failFastReason: (context, since) => primeEndedReason(context, id, since),
      progress: (context) => primeProgress(context, id),
    }),
    undo: nothingToUndo('', 'Priming again does no harm.'),
    ...overrides,
  });
};
