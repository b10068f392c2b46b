import { hostsWithVerb, listHosts } from '../../../base/text/formatting.ts';
import { hostRef, msg } from '../../../base/text/message.ts';
import { groupByOwnership } from '../../../cluster/ipam/owners.ts';
import { findSides, formatSides } from '../../../cluster/ipam/sides.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { areLinked, hasRing } from '../../../weave/peer-report.ts';
import {
  type Check,
  type CheckContext,
  check,
  combineChecks,
  mandatory,
  mandatoryCheck,
  passesIf,
} from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { weaveFullyRemoved } from '../hosts.ts';
import { answeringPeerReports } from '../reports.ts';
import { warn } from '../result.ts';
import { weaveStillStopped } from '../service/service.ts';

// Checks for healing a split cluster. Its groups of peers, the "sides", were seeded apart: each created its own ring.
// Rings can't be merged, so one side is kept. The peers of the other sides are stopped and reset, which deletes their
// ring, and then join the kept side.

/** The members of a split cluster: those that are left alone, and those that are reset. */
export type Split = { readonly kept: readonly HostAddress[]; readonly reset: readonly HostAddress[] };

/** Whether the peer is linked with a kept peer, and agrees with it on who owns the addresses. */
const hasJoined = (context: CheckContext, id: HostAddress, { kept }: Split): boolean => {
  const { report } = lookUpHost(context, id);
  if (report === null || !hasRing(report)) return false;
  return answeringPeerReports(context, kept).some((keptPeer) => {
    if (!hasRing(keptPeer.report) || !areLinked(report, keptPeer.report)) return false;
    const { sides } = groupByOwnership([{ id, report }, keptPeer]);
    return sides.length === 1;
  });
};

/**
 * Returns the check, changed so that it passes once the peer has joined the kept side. A peer joins early if its host
 * reboots after the reset, and must then not be stopped or reset again.
 */
export const unlessJoined = (id: HostAddress, split: Split, original: Check): Check =>
  passesIf(
    (context) => hasJoined(context, id, split),
    original,
    msg`${hostRef(id)} has joined the kept side.`,
  );

/** Checks that the peers to reset are exactly those that are not on the kept side now. */
export const sidesAsPlanned = ({ kept, reset }: Split): Check => {
  const title = msg`${hostsWithVerb(reset, 'was', 'were')} seeded apart from the others`;
  return mandatoryCheck('sides', title, ({ view }) => {
    const sides = findSides(view);
    const [keptSide, ...furtherKeptSides] = sides.filter((side) => side.some((id) => kept.includes(id)));
    const peersOnOtherSides = sides.filter((side) => side !== keptSide).flat();
    const isResetAsPlanned =
      peersOnOtherSides.length === reset.length && peersOnOtherSides.every((id) => reset.includes(id));
    const areKeptOnOneSide = keptSide !== undefined && furtherKeptSides.length === 0;
    if (areKeptOnOneSide && isResetAsPlanned) return null;
    const current = sides.length > 0 ? msg`: ${formatSides(sides)}` : '';
    return msg`The sides have changed since this was planned${current}. Start the change again.`;
  });
};

/** Warns if a side that is reset has more peers than the one that is kept. */
export const warnIfLargerSideIsReset = ({ kept }: Split): Check =>
  check('larger-side', 'No larger side is reset', ({ view }) => {
    const sides = findSides(view);
    const keptSide = sides.find((side) => side.some((id) => kept.includes(id)));
    // `findSides` returns the largest side first.
    const [largest = []] = sides;
    if (keptSide === undefined || keptSide.length >= largest.length) return null;
    return warn(
      msg`The larger side is reset: ${listHosts(largest)}. Only ${hostsWithVerb(keptSide, 'is', 'are')} kept.`,
    );
  });

/**
 * Checks that the peers to reset see only members. Any other peer would keep their old data, and hand it back
 * to them.
 */
export const noStrangerOnResetSide = ({ kept, reset }: Split): Check =>
  mandatoryCheck('whole-side', 'Every peer of the side to reset is a member', (context) => {
    const members = new Set([...kept, ...reset].map((id) => lookUpHost(context, id).name));
    const strangers = answeringPeerReports(context, reset).flatMap(({ report }) =>
      report.peers.filter(({ name }) => !members.has(name)).map(({ name, nickname }) => nickname || name),
    );
    if (strangers.length === 0) return null;
    return msg`The side of ${listHosts(reset)} also has ${listHosts([...new Set(strangers)])}, which is no member and would give the old data back. Stop weave there first.`;
  });

/**
 * Checks that weave is stopped on each of these peers of the side to reset. One that runs would hand the old
 * data to a peer that comes back empty.
 */
export const sideStopped = (hosts: readonly HostConfig[], split: Split): Check => {
  const checks = hosts.map((host) => unlessJoined(host.address, split, weaveStillStopped(host)));
  const ids = hosts.map(({ address }) => address);
  return mandatory(combineChecks('side-stopped', msg`Weave is stopped on ${listHosts(ids)}`, checks));
};

/** Checks that none of these peers has its old data any more: it is reset, or has joined the kept side. */
export const oldDataGone = (ids: readonly HostAddress[], split: Split): Check =>
  combineChecks(
    'old-data-gone',
    msg`The old weave data is gone from ${listHosts(ids)}`,
    ids.map((id) => unlessJoined(id, split, weaveFullyRemoved(id))),
  );

/** Checks that at least one kept peer answers and has address data, without which the reset peers would start empty. */
export const keptSideHasAddresses = ({ kept }: Split): Check =>
  mandatoryCheck('kept-side', 'The kept side has its address data', (context) => {
    if (answeringPeerReports(context, kept).some(({ report }) => hasRing(report))) return null;
    return msg`No peer of the kept side answers with address data. Start weave on ${listHosts(kept)} first.`;
  });
