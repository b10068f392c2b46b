import type { PeerId } from '../../cluster/inventory.ts';
import { agreementOf } from '../../cluster/owners.ts';
import {
  areLinked,
  entriesOf,
  hasFault,
  isLinked,
  type PeerName,
  type PeerReport,
} from '../../cluster/peer-report.ts';
import { addressConflict } from '../../cluster/quorum.ts';
import { names } from '../../text/words.ts';
import { disagreement, ownsNothing, sameRing } from './addresses.ts';
import { type Check, check, mandatory, mandatoryCheck, unknown, type World } from './check.ts';
import { noOtherOwnerMissing, noSignOfLife } from './dead.ts';
import { nameKnown, nameToRemove } from './dead-name.ts';
import { hostIn, nameOf } from './known-hosts.ts';
import { noPartition } from './links.ts';
import { notRemovedBefore } from './marks.ts';
import { nothingPending } from './peers.ts';
import { byOthers, byReports, reportsOf } from './reports.ts';

/** The addresses that a peer owns, as they are noted and compared: `10.38.0.0 131072 v2`. */
export const tokensOf = (report: PeerReport, name: PeerName): readonly string[] =>
  entriesOf(report)
    .filter(({ owner }) => owner === name)
    .map(({ token, size, version }) => `${token} ${size} v${version}`)
    .sort();

/** How many addresses the dead peer owned, by the notes. */
export const notedSize = ({ notes }: Pick<World, 'notes'>): number =>
  (notes.owned ?? []).reduce((sum, token) => sum + Number(token.split(' ')[1] ?? 0), 0);

/** The peer that runs rmpeer: the first that answers and is linked with another, or that is alone. */
export const chosenExecutor = (world: World, others: readonly PeerId[]): PeerId | null => {
  const reports = reportsOf(world, others);
  const fit = reports.find(
    (one) =>
      reports.length === 1 || reports.some((other) => other !== one && areLinked(one.report, other.report)),
  );
  return world.notes.executor?.[0] ?? fit?.id ?? null;
};

/** rmpeer never runs on another peer instead. */
const executorFit = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('executor', 'One remaining peer can run rmpeer', (world) => {
    const on = chosenExecutor(world, others);
    if (on === null) return unknown('No remaining peer answers and is linked with another one.');
    const { report } = hostIn(world, on);
    if (report === null) return `${on} must run rmpeer, and no other peer. Wait until it answers.`;
    if (report.name === nameToRemove(world, id, others)) return `${on} has the same peer name as ${id}.`;
    const reports = reportsOf(world, others);
    const [apart] = agreementOf(reports).sides.find((group) => !group.some((one) => one.id === on)) ?? [];
    if (apart)
      return `${disagreement({ id: on, report }, apart)}. Wait a few seconds; if it stays, see the findings.`;
    return reports.length > 1 && !reports.some((other) => isLinked(report, other.report.name))
      ? `${on} must run rmpeer and is linked with no other peer. Fix its links first.`
      : null;
  });

/** Versions, too: a dead peer gives nothing away, so none of them may differ. */
const sameTokens = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('tokens', `All agree on the addresses of ${id}`, (world) =>
    byReports(world, others, (reports) => {
      const name = nameToRemove(world, id, others);
      if (name === null) return null;
      const refusing = reports.some(({ report }) => hasFault(report, 'ring-conflict'));
      if (refusing || addressConflict(world.view) !== null)
        return 'Two peers may own the same addresses. Fix that first: see the findings.';
      return new Set(reports.map(({ report }) => tokensOf(report, name).join())).size === 1
        ? null
        : `The peers disagree on what ${id} owns. Wait a few seconds; if it stays, see the findings.`;
    }),
  );

/** For a name that owns nothing rmpeer does nothing, with exit code 0. */
export const inRing = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('in-ring', `${id} owns addresses`, (world) =>
    byReports(world, others, (reports) => {
      const name = nameToRemove(world, id, others);
      const without = reports.filter(({ report }) => name === null || tokensOf(report, name).length === 0);
      return without.length === 0
        ? null
        : `By ${names(without)}, ${id} owns no addresses: there is nothing to take over.`;
    }),
  );

/** The peer that ran rmpeer owns now what the dead one did. */
export const takenOver = (id: PeerId, others: readonly PeerId[]): Check =>
  check('taken-over', `The other peers own all addresses of ${id}`, (world) => {
    const { name, owned = [], executor } = world.notes;
    if (name === undefined) return unknown(`The peer name of ${id} is not known.`);
    const on = executor?.[0] ?? '';
    const heir = nameOf(world, on);
    return byOthers(world, others, (reports) => {
      const wrong = ownsNothing(reports, id, name[0]);
      if (wrong !== null) return wrong;
      const elsewhere = reports.filter(({ report }) =>
        owned.some((noted) => {
          const [token = '', , version = 'v0'] = noted.split(' ');
          const entry = entriesOf(report).find((one) => one.token === token);
          // What the heir passed on since has a still higher version, and a reachable owner.
          const isPassedOn = entry?.known && entry.version > Number(version.slice(1)) + 101;
          return entry?.owner !== heir && !isPassedOn;
        }),
      );
      return elsewhere.length === 0
        ? null
        : `By ${names(elsewhere)}, not ${on} has taken over the addresses of ${id}.`;
    });
  });

/** Before a second attempt: the first one ended, and nothing has changed. */
export const didNothing = (others: readonly PeerId[]): Check =>
  mandatoryCheck('did-nothing', 'The rmpeer that was sent before did nothing', (world) => {
    const [[name], [on = '']] = [world.notes.name ?? [], world.notes.executor ?? []];
    const { report, facts } = hostIn(world, on);
    if (name === undefined || report === null || facts === null || facts.running === null)
      return unknown(`rmpeer may have run on ${on}, which can't be checked now. It is not sent again.`);
    if (facts.running) return `The rmpeer that was sent before still runs on ${on}.`;
    const noted = [...(world.notes.owned ?? [])].sort().join();
    const changed = reportsOf(world, others).filter((one) => tokensOf(one.report, name).join() !== noted);
    return changed.length === 0
      ? null
      : `rmpeer was sent before, and changed something by ${names(changed)}. It is not sent again.`;
  });

/** All that must be true when rmpeer is sent. `id`: a host, or an old peer name. `run`: the id of this change. */
export const safeToRemove = (id: PeerId, others: readonly PeerId[], run: string): readonly Check[] => [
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
