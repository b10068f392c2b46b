import { listHosts } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg, shellRef } from '../../../base/text/message.ts';
import { groupByOwnership, reportsSeeingPeer } from '../../../cluster/ipam/owners.ts';
import { isGone } from '../../../cluster/members/queries.ts';
import { hasRmpeerNeverStarted, locateTombstone } from '../../../cluster/members/removed-peers.ts';
import { hasDataVolume } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { Tombstone } from '../../../host/tombstone.ts';
import { weaveOn } from '../../../remote/typed-line.ts';
import { type PeerName, ringEntries } from '../../../weave/peer-report.ts';
import { removalState } from '../../saved-state.ts';
import { type Check, type CheckContext, checkFactory, checkOn, mandatoryCheckOn } from '../check.ts';
import { acceptedAbsentPeers, checkHostFacts, lookUpHost, UNKNOWN_HOST } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { answeringPeerReports } from '../reports.ts';
import { type CheckIssue, inconclusive, pass, unreadResult, warnUnless } from '../result.ts';
import { nameToRemove } from './dead-peer-name.ts';

// `weave rmpeer` makes one peer, the "executor", take over the addresses of a dead one. Before that, each peer gets a
// tombstone, which names the dead peer, the executor and the id of the change (`run`). So no peer is removed twice, or
// comes back unnoticed. Messages call a tombstone a "mark", and a host's facts list them as `reclaimed`.

/** Returns the tombstones that a host keeps, or null if they are unknown. */
const tombstonesOnHost = (context: CheckContext, on: HostAddress): readonly Tombstone[] | null => {
  const marks = lookUpHost(context, on).facts?.reclaimed;
  return marks?.known
    ? marks.value.map((mark) => locateTombstone(mark, context.view.identities.hostOnRecord))
    : null;
};

/** Returns the peer names in the tombstones that the host `on` keeps for this address. */
export const tombstonedNames = (
  context: CheckContext,
  on: HostAddress,
  address: HostAddress,
): readonly PeerName[] => {
  const marks = tombstonesOnHost(context, on) ?? [];
  const names = marks.filter((mark) => mark.address === address).map(({ name }) => name);
  return [...new Set(names)];
};

/** Runs `judge` on the tombstones of a host. Returns an unknown result if they can't be read. */
const checkTombstones = (
  context: CheckContext,
  on: HostAddress,
  judge: (marks: readonly Tombstone[]) => CheckIssue,
): CheckIssue =>
  checkHostFacts(context, on, () => {
    const marks = tombstonesOnHost(context, on);
    return marks ? judge(marks) : inconclusive(msg`The marks on ${hostRef(on)} can't be read.`);
  });

const tombstoneCheck = checkFactory(checkTombstones, (on) => [on]);

/** Checks that the host `on` keeps no tombstone for this address. Few hosts ever had one, so a pass isn't shown. */
export const hasNoTombstone = (on: HostAddress, address: HostAddress): Check => ({
  ...tombstoneCheck(on, `unmarked:${on}`, msg`${hostRef(on)} has no mark of ${hostRef(address)}`, (marks) => {
    if (!marks.some((mark) => mark.address === address)) return null;
    return msg`${hostRef(on)} still marks ${hostRef(address)} as removed.`;
  }),
  isQuiet: true,
});

/** Checks that the host `on` keeps no tombstone for these peer names. */
export const namesUnmarked = (
  on: HostAddress,
  namesOf: (context: CheckContext) => readonly PeerName[],
): Check => {
  const title = msg`${hostRef(on)} has no mark of the peer name`;
  return tombstoneCheck(on, `name-unmarked:${on}`, title, (marks, context) => {
    const mark = marks.find(({ name }) => namesOf(context).includes(name));
    return mark ? msg`${hostRef(on)} still marks ${mark.name} as removed.` : null;
  });
};

/** Checks that the host `on` keeps no tombstone for the peer name that this change has removed. */
export const removedNameUnmarked = (on: HostAddress): Check =>
  namesUnmarked(on, ({ saved }) => [removalState.read(saved).peerName ?? []].flat());

function describeOtherExecutor(on: HostAddress, mark: Tombstone, executor: HostAddress | null): Message {
  const marked = mark.executor ? hostRef(mark.executor) : 'nobody';
  const planned = executor ? hostRef(executor) : 'another host';
  return msg`According to the mark on ${hostRef(on)}, ${marked} runs rmpeer. It must not run on ${planned}.`;
}

/**
 * Checks that the host `on` has the dead peer's tombstone from this change (`run`), naming the saved executor
 * of rmpeer. `orWasAbsent` excuses a host that has missed its step and is back, since no later step would mark it.
 */
export const tombstoneWritten = (on: HostAddress, run: string, { orWasAbsent = false } = {}): Check =>
  checkOn([on], `marked:${on}`, msg`The peer is marked as removed on ${hostRef(on)}`, (context) => {
    const { peerName: name, executor = null, ownedRanges } = removalState.read(context.saved);
    if (name === undefined) return inconclusive('The peer name is not known.');
    // Null was saved for a peer that owns no addresses, which needs no tombstone.
    if (name === null) return null;
    return checkTombstones(context, on, (marks) => {
      const ofThisRun = marks.find((mark) => mark.name === name && mark.run === run);
      // No rmpeer is sent for a peer that owns nothing, so the mark of an earlier change will do.
      if (ownedRanges?.length === 0 && marks.some((mark) => mark.name === name)) return null;
      if (ofThisRun === undefined)
        return orWasAbsent && acceptedAbsentPeers(context).includes(on)
          ? pass(msg`${hostRef(on)} was away, and the marks on the other peers are enough`)
          : msg`The peer is not marked as removed on ${hostRef(on)} yet.`;
      if (ofThisRun.executor === executor) return null;
      return describeOtherExecutor(on, ofThisRun, executor);
    });
  });

/** Returns the dead peer's name, all tombstones by host, and the tombstones that other changes wrote for this peer. */
const findEarlierTombstones = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
  run: string,
) => {
  const name = nameToRemove(context, id);
  const marksByHost = new Map(others.map((on) => [on, tombstonesOnHost(context, on) ?? []]));
  const earlier = [...marksByHost].flatMap(([on, all]) =>
    all
      .filter((mark) => mark.run !== run && (name ? mark.name === name : mark.address === id))
      .map((mark) => ({ on, mark })),
  );
  return { name, marksByHost, earlier };
};

const ownsAddresses = (context: CheckContext, id: HostAddress, others: readonly HostAddress[]): boolean =>
  answeringPeerReports(context, others).some(({ report }) =>
    ringEntries(report).some(({ owner }) => owner === nameToRemove(context, id)),
  );

/** Whether the executor of a tombstone was itself removed as dead. What it has not told the others is lost with it. */
const isExecutorGone = ({ view }: CheckContext, others: readonly HostAddress[], { executor }: Tombstone) =>
  executor !== null && !others.includes(executor) && isGone(view, executor);

const describeOutdatedMark = (id: HostAddress): Message =>
  msg`${hostRef(id)} has joined again, and still has the mark of an earlier removal. Delete that first: ${consoleCommand('sync')}.`;

/**
 * Whether the earlier rmpeer has ended, only its executor can have run one, and all peers agree on what the stopped peer
 * owns now. That peer may have come back with ranges of which nobody knew. If the same executor takes these, they
 * have no second owner.
 */
function isLeftToExecutor(
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
  mark: Tombstone,
): boolean {
  const { name, executor } = mark;
  if (executor === null || !others.includes(executor)) return false;
  const running = lookUpHost(context, executor).facts?.running;
  const reports = answeringPeerReports(context, others);
  const namesOnlyExecutor = (on: HostAddress) =>
    tombstonesOnHost(context, on)?.every((other) => other.name !== name || other.executor === executor);
  return (
    running?.known === true &&
    !running.value &&
    tombstonesOnHost(context, executor)?.some((own) => own.name === name && own.begun) === true &&
    others.every(namesOnlyExecutor) &&
    reports.length === others.length &&
    groupByOwnership(reports).sides.length === 1 &&
    reports.every(({ report }) => ringEntries(report).every(({ owner, known }) => known || owner === name)) &&
    reportsSeeingPeer(reports, name).length === 0 &&
    lookUpHost(context, id).report === null
  );
}

/** Returns the issue of a tombstone whose rmpeer may have begun, although no peer that answers shows its result. */
function earlierRmpeerIssue(
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
  mark: Tombstone,
): CheckIssue {
  if (context.view.outdatedMarks.some(({ name }) => name === mark.name)) return describeOutdatedMark(id);
  const executor = mark.executor === null ? 'some peer' : hostRef(mark.executor);
  const problem = msg`${hostRef(id)} is marked as removed, and ${executor} may have run rmpeer for it`;
  if (isExecutorGone(context, others, mark))
    return warnUnless(
      'it stays off until it is reset',
      msg`${problem}. No other peer has heard of that, and ${executor} was removed as dead.`,
    );
  if (mark.name === nameToRemove(context, id) && isLeftToExecutor(context, id, others, mark))
    return msg`${problem}. It still owns addresses, but no change runs rmpeer twice. If nothing else blocks this plan and weave stays stopped on ${hostRef(id)}, run ${shellRef(`${weaveOn(context.view, mark.executor ?? undefined)} rmpeer ${mark.name}`)} on ${executor}, and on no other host. Then check again.`;
  const isExecutorDown = mark.executor !== null && lookUpHost(context, mark.executor).report === null;
  const advice = isExecutorDown
    ? msg`Bring ${executor} back, or if it is dead for good, remove it first: ${consoleCommand('remove-dead', executor)}.`
    : msg`See ${shellRef(`weave-console history show ${mark.run}`)}.`;
  return msg`${problem}. rmpeer must never run twice. ${advice}`;
}

/**
 * Checks that no other change has run rmpeer for this peer, because a second one gives the same addresses to two peers.
 * An earlier tombstone is harmless if its rmpeer certainly never began, or if the peer owns nothing any more, since
 * none is sent then.
 */
export const notRemovedBefore = (id: HostAddress, others: readonly HostAddress[], run: string): Check =>
  mandatoryCheckOn(others, 'not-before', msg`${hostRef(id)} was not removed before`, (context) => {
    const { marksByHost, earlier } = findEarlierTombstones(context, id, others, run);
    const mayHaveBegun = earlier.filter(({ mark }) => !hasRmpeerNeverStarted(marksByHost, mark));
    if (mayHaveBegun.length > 0 && ownsAddresses(context, id, others))
      return mergeIssues(mayHaveBegun.map(({ mark }) => earlierRmpeerIssue(context, id, others, mark)));
    const unknown = answeringPeerReports(context, others).filter(
      (peer) => tombstonesOnHost(context, peer.id) === null,
    );
    if (unknown.length === 0) return null;
    const wasReadAttempted = unknown.some((host) => context.readings.has(host.id));
    const makeResult = wasReadAttempted ? inconclusive : unreadResult;
    return makeResult(msg`Whether ${hostRef(id)} was removed before is not known on ${listHosts(unknown)}.`);
  });

/**
 * Checks that no `weave rmpeer` that an earlier change sent for this peer can still run. Each earlier executor must
 * have a tombstone of this change (`run`), which is written under our lock, and only if the earlier rmpeer never began.
 */
export const noEarlierRmpeerPending = (id: HostAddress, others: readonly HostAddress[], run: string): Check =>
  mandatoryCheckOn(others, 'earlier-ended', 'No earlier rmpeer can still run', (context) => {
    const { name, earlier } = findEarlierTombstones(context, id, others, run);
    const pendingExecutors = earlier
      .filter(({ mark }) => mark.name === name && !isExecutorGone(context, others, mark))
      .map(({ mark }) => mark.executor ?? UNKNOWN_HOST)
      .filter((on) => !tombstonesOnHost(context, on)?.some((mark) => mark.name === name && mark.run === run));
    if (pendingExecutors.length === 0) return null;
    return msg`An earlier rmpeer may still run on ${listHosts([...new Set(pendingExecutors)])}. Mark the peer there first.`;
  });

/**
 * Checks that the host was not removed as dead, or has been reset since. With its old data it would take back
 * addresses that belong to other peers now.
 */
export const notRemovedAsDead = (id: HostAddress): Check =>
  checkOn([id], 'not-reclaimed', msg`${hostRef(id)} was not removed`, (context) => {
    // Once its weave is stopped, nothing may show any more that the mark is out of date.
    if (context.view.outdatedMarks.some(({ address }) => address === id)) return describeOutdatedMark(id);
    const mark = context.view.removed.find(({ address }) => address === id);
    if (mark === undefined) return null;
    const isWeaveDataGone = hasDataVolume(lookUpHost(context, id).facts) === false;
    if (isWeaveDataGone) return null;
    const advice = msg`Reset it first: ${consoleCommand('reset', hostRef(id))}.`;
    return msg`${hostRef(id)} was removed (${mark.run}), and its addresses belong to others now. ${advice}`;
  });
