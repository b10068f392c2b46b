import { listNames } from '../../base/text/formatting.ts';
import { groupByOwnership } from '../../cluster/ipam/owners.ts';
import { describeAddressConflict } from '../../cluster/ipam/quorum.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  areLinked,
  hasFault,
  isLinked,
  type PeerName,
  type PeerReport,
  ringEntries,
} from '../../weave/peer-report.ts';
import { removalState } from '../saved-state.ts';
import { disagreement, ownsNothing, sameRing } from './addresses.ts';
import {
  type Check,
  type CheckContext,
  check,
  mandatory,
  mandatoryCheck,
  reading,
  unknown,
} from './check.ts';
import { noOtherOwnerMissing, noSignOfLife } from './dead.ts';
import { nameKnown, nameToRemove } from './dead-name.ts';
import { hostIn, nameOf } from './host-lookup.ts';
import { noPartition } from './links.ts';
import { nothingPending } from './peers.ts';
import { byOthers, byReports, reportsOf } from './reports.ts';
import { notRemovedBefore } from './tombstones.ts';

/** The addresses that a peer owns, as they are noted and compared: `10.38.0.0 131072 v2`. */
export const tokensOf = (report: PeerReport, name: PeerName): readonly string[] =>
  ringEntries(report)
    .filter(({ owner }) => owner === name)
    .map(({ token, size, version }) => `${token} ${size} v${version}`)
    .sort();

/** How many addresses the dead peer owned, by the notes. */
export const notedSize = ({ notes }: Pick<CheckContext, 'notes'>): number =>
  (removalState.read(notes).ownedRanges ?? []).reduce(
    (sum, token) => sum + Number(token.split(' ')[1] ?? 0),
    0,
  );

/** The peer that runs rmpeer: the first that answers and is linked with another, or that is alone. */
export const chosenExecutor = (context: CheckContext, others: readonly HostAddress[]): HostAddress | null => {
  const reports = reportsOf(context, others);
  const fit = reports.find(
    (one) =>
      reports.length === 1 || reports.some((other) => other !== one && areLinked(one.report, other.report)),
  );
  return removalState.read(context.notes).executor ?? fit?.id ?? null;
};

/** rmpeer never runs on another peer instead. */
const executorFit = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('executor', 'One remaining peer can run rmpeer', (context) => {
    const on = chosenExecutor(context, others);
    if (on === null) return unknown('No remaining peer answers and is linked with another one.');
    const { report } = hostIn(context, on);
    if (report === null) return `${on} must run rmpeer, and no other peer. Wait until it answers.`;
    if (report.name === nameToRemove(context, id, others)) return `${on} has the same peer name as ${id}.`;
    const reports = reportsOf(context, others);
    const [apart] =
      groupByOwnership(reports).sides.find((group) => !group.some((one) => one.id === on)) ?? [];
    if (apart)
      return `${disagreement({ id: on, report }, apart)}. Wait a few seconds; if it stays, see the findings.`;
    return reports.length > 1 && !reports.some((other) => isLinked(report, other.report.name))
      ? `${on} must run rmpeer and is linked with no other peer. Fix its links first.`
      : null;
  });

/** Versions, too: a dead peer gives nothing away, so none of them may differ. */
const sameTokens = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('tokens', `All agree on the addresses of ${id}`, (context) =>
    byReports(context, others, (reports) => {
      const name = nameToRemove(context, id, others);
      if (name === null) return null;
      const refusing = reports.some(({ report }) => hasFault(report, 'ring-conflict'));
      if (refusing || describeAddressConflict(context.view) !== null)
        return 'Two peers may own the same addresses. Fix that first: see the findings.';
      return new Set(reports.map(({ report }) => tokensOf(report, name).join())).size === 1
        ? null
        : `The peers disagree on what ${id} owns. Wait a few seconds; if it stays, see the findings.`;
    }),
  );

/** For a name that owns nothing rmpeer does nothing, with exit code 0. */
export const inRing = (id: HostAddress, others: readonly HostAddress[]): Check =>
  mandatoryCheck('in-ring', `${id} owns addresses`, (context) =>
    byReports(context, others, (reports) => {
      const name = nameToRemove(context, id, others);
      const without = reports.filter(({ report }) => name === null || tokensOf(report, name).length === 0);
      return without.length === 0
        ? null
        : `By ${listNames(without)}, ${id} owns no addresses: there is nothing to take over.`;
    }),
  );

/** The peer that ran rmpeer owns now what the dead one did. */
export const takenOver = (id: HostAddress, others: readonly HostAddress[]): Check =>
  check('taken-over', `The other peers own all addresses of ${id}`, (context) => {
    const { peerName: name, ownedRanges: owned = [], executor } = removalState.read(context.notes);
    if (name === undefined) return unknown(`The peer name of ${id} is not known.`);
    const on = executor ?? '';
    const heir = nameOf(context, on);
    return byOthers(context, others, (reports) => {
      const wrong = ownsNothing(reports, id, name ?? undefined);
      if (wrong !== null) return wrong;
      const elsewhere = reports.filter(({ report }) =>
        owned.some((noted) => {
          const [token = '', , version = 'v0'] = noted.split(' ');
          const entry = ringEntries(report).find((one) => one.token === token);
          // What the heir passed on since has a still higher version, and a reachable owner.
          const isPassedOn = entry?.known && entry.version > Number(version.slice(1)) + 101;
          return entry?.owner !== heir && !isPassedOn;
        }),
      );
      return elsewhere.length === 0
        ? null
        : `By ${listNames(elsewhere)}, not ${on} has taken over the addresses of ${id}.`;
    });
  });

/** Before a second attempt: the first one ended, and nothing has changed. */
export const didNothing = (others: readonly HostAddress[]): Check =>
  reading(
    others,
    mandatoryCheck('did-nothing', 'The rmpeer that was sent before did nothing', (context) => {
      const { peerName: name = null, executor, ownedRanges = [] } = removalState.read(context.notes);
      const on = executor ?? '';
      const { report, facts } = hostIn(context, on);
      if (name === null || report === null || facts === null || facts.running === null)
        return unknown(`rmpeer may have run on ${on}, which can't be checked now. It is not sent again.`);
      if (facts.running) return `The rmpeer that was sent before still runs on ${on}.`;
      const noted = [...ownedRanges].sort().join();
      const changed = reportsOf(context, others).filter((one) => tokensOf(one.report, name).join() !== noted);
      return changed.length === 0
        ? null
        : `rmpeer was sent before, and changed something by ${listNames(changed)}. It is not sent again.`;
    }),
  );

/** All that must be true when rmpeer is sent. `id`: a host, or an old peer name. `run`: the id of this change. */
export const safeToRemove = (
  id: HostAddress,
  others: readonly HostAddress[],
  run: string,
): readonly Check[] => [
  nameKnown(id, others),
  ...noSignOfLife(id, others),
  noOtherOwnerMissing(id, others),
  mandatory(noPartition(others)),
  mandatory(sameRing(others)),
  sameTokens(id, others),
  executorFit(id, others),
  notRemovedBefore(id, others, run),
  nothingPending(others),
];
