import { commandLines, consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { keepDataCommand } from '../../../host/containers.ts';
import { hasDataVolume, isContainerRunning } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { routerName } from '../../../host/startup/startup.ts';
import { countOwnedAddresses, type PeerReport, ringEntries } from '../../../weave/peer-report.ts';
import type { SavedState } from '../../saved-state.ts';
import { hostState } from '../../saved-state.ts';
import { type Check, type CheckContext, check, checkOn } from '../check.ts';
import { hostCheck, identitiesOf, isWeaveStopped, lookUpHost, weavePeerName } from '../host-lookup.ts';
import { unitResetsWeave } from '../network/containers.ts';
import { answeringPeerReports, checkAvailableReports, noAnswerIssue } from '../reports.ts';
import { block, type CheckIssue, inconclusive, warn } from '../result.ts';
import { dockerOutageIssue } from '../service/docker.ts';

// Checks that a restart keeps the IP addresses that a peer owns, and hands out to containers. It knows an owner by its
// peer name, not by its host.

/**
 * Checks that a peer other than `id` owns addresses, so that containers can still get one while `id` is stopped. It
 * passes if there are no other peers, weave is already stopped on `id`, or no addresses are allocated yet.
 */
export const notSoleAddressOwner = (id: HostAddress, others: readonly HostAddress[]): Check =>
  checkOn([id], 'others-own', msg`${hostRef(id)} is not the only owner of addresses`, (context) => {
    if (others.length === 0 || isWeaveStopped(context, id)) return null;
    const name = weavePeerName(context, id);
    return checkAvailableReports(context, [id, ...others], (reports) => {
      const rings = reports.map(({ report }) => ringEntries(report)).filter((entries) => entries.length > 0);
      if (rings.length === 0) return null;
      if (name === null)
        return inconclusive(
          msg`The peer name of ${hostRef(id)} is not known, so its addresses cannot be counted.`,
        );
      const allShowAnotherOwner = rings.every((entries) =>
        entries.some(({ owner, size }) => owner !== name && size > 0),
      );
      if (allShowAnotherOwner) return null;
      const advice = 'Start a container on another peer first.';
      return msg`${hostRef(id)} owns all addresses: no other peer could hand out any. ${advice}`;
    });
  });

/**
 * Returns the highest number of addresses that any peer says the host owns, or null if none answers. The others are
 * asked because a host that lost its data doesn't know it itself.
 */
export const maxReportedAddressCount = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): number | null => {
  // A guess counts here, since it can only make the caller more careful.
  const name =
    lookUpHost(context, id).report?.name ??
    weavePeerName(context, id) ??
    identitiesOf(context).peerOf(id)?.name;
  const sums = answeringPeerReports(context, [id, ...others]).map(({ report }) =>
    ringEntries(report)
      .filter(({ owner }) => owner === name)
      .reduce((sum, { size }) => sum + size, 0),
  );
  return sums.length === 0 ? null : Math.max(...sums);
};

/**
 * Returns, as saved state, what can't be read after a stop: the peer's name, its address count, and whether it was
 * stopped.
 */
export const captureBeforeRestart = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): SavedState => {
  const name = weavePeerName(context, id);
  const owned = maxReportedAddressCount(context, id, others) ?? 0;
  // A field that is undefined is not saved.
  const wasStopped = isWeaveStopped(context, id) || undefined;
  return hostState.write({ wasStopped, peerName: name ?? undefined, addressCount: owned || undefined }, id);
};

/**
 * Checks that a host that owns addresses still has its weave data. Without it, it would hand out addresses that are in
 * use.
 */
export const hasWeaveData = (id: HostAddress, others: readonly HostAddress[]): Check =>
  hostCheck(id, 'ring-kept', msg`${hostRef(id)} keeps its weave data`, (facts, context) => {
    const outage = dockerOutageIssue(id, facts);
    if (outage) return outage;
    const hasData = hasDataVolume(facts);
    if (hasData) return null;
    if (hasData === undefined)
      return inconclusive(msg`Whether ${hostRef(id)} has its weave data (weavedb) is not known.`);
    const owned = maxReportedAddressCount(context, id, others);
    if (owned === null)
      return inconclusive(
        msg`${hostRef(id)} has no weave data (weavedb). Whether it owns addresses is not known.`,
      );
    if (owned === 0) return null;
    const router = routerName(facts);
    if (isContainerRunning(facts))
      return msg`The container ${router}db is gone on ${hostRef(id)}, so weave would start without its data and hand out used addresses again. It still has the data now. To keep it, run there before weave stops:${commandLines([keepDataCommand(router)])}`;
    const advice = msg`To let it join as a new peer: ${consoleCommand('replace', hostRef(id), hostRef(id))}.`;
    return msg`${hostRef(id)} owns ${owned} addresses and has lost its data (weavedb): it would hand out used ones again. ${advice}`;
  });

/** Checks that the peer answers with its saved peer name. Under another name it would not own its addresses. */
export const peerNameUnchanged = (id: HostAddress): Check =>
  check('same-name', msg`${hostRef(id)} has its old peer name`, (context) => {
    const { report } = lookUpHost(context, id);
    const before = hostState.read(context.saved, id).peerName ?? undefined;
    if (report === null) return noAnswerIssue(context, id);
    if (before === undefined || report.name === before) return null;
    const advice = msg`Start it with --name ${before}.`;
    return msg`${hostRef(id)} came back as ${report.name}, and its addresses belong to ${before}. ${advice}`;
  });

/** Compares how many addresses a peer owns with the number from before its restart. See `addressesRestored`. */
function addressCountIssue(
  context: CheckContext,
  id: HostAddress,
  report: PeerReport,
  exactly: boolean,
): CheckIssue {
  const before = hostState.read(context.saved, id).addressCount ?? 0;
  const now = countOwnedAddresses(report, report.name);
  if (before === 0 || before === now) return null;
  if (!exactly && now > 0) return null;
  const text = msg`${hostRef(id)} owned ${before} addresses, and owns ${now} now.`;
  const isResetByUnit = unitResetsWeave(context, id);
  if (exactly) return warn(isResetByUnit ? msg`${text} Its unit runs weave reset.` : text);
  return isResetByUnit ? null : block(text);
}

/**
 * Checks the addresses of a restarted peer that owned some before. By default it blocks if the peer owns none now. With
 * `exactly`, which is for the end of a change, it only warns, but of any difference in their number.
 * It never blocks where the unit resets weave: the plan has warned of that loss, and no wait would undo it.
 */
export const addressesRestored = (id: HostAddress, { exactly = false } = {}): Check =>
  check(exactly ? `share:${id}` : 'share-back', msg`${hostRef(id)} has its addresses`, (context) => {
    const { report } = lookUpHost(context, id);
    if (report === null) return noAnswerIssue(context, id, exactly ? inconclusive : block);
    return addressCountIssue(context, id, report, exactly);
  });
