import type { PeerId } from '../../cluster/inventory.ts';
import { majorityOf } from '../../cluster/majority.ts';
import { agreementOf, type Reported } from '../../cluster/owners.ts';
import { entriesOf, ownedBy } from '../../cluster/peer-report.ts';
import { hasStaleData } from '../../cluster/removed.ts';
import { hasStaleRing, isProven } from '../../cluster/ring-conflicts.ts';
import { names } from '../../text/words.ts';
import { disagreement, ownedThere, sameRing } from './addresses.ts';
import { type Check, check, type Issue, mandatoryCheck, unknown, type World, warn } from './check.ts';
import { unknownOwners } from './dead-name.ts';
import { hostIn, nameOf } from './known-hosts.ts';
import { noPartition } from './links.ts';
import { markedNames } from './marks.ts';
import { reportsOf } from './reports.ts';

/** The peer whose data is reset. `others`: the members that stay as they are. */
export type Stale = {
  readonly id: PeerId;
  readonly others: readonly PeerId[];
  /** A member joins the others anew. A host that is none stays out. */
  readonly member: boolean;
};

const count = (world: World, { others, member }: Stale) => {
  const notInConfig = world.view.missingInConfig.count;
  return { there: reportsOf(world, others).length, all: others.length + (member ? 1 : 0) + notInConfig };
};

/** The host may have joined another cluster while this change was paused. */
export const inNoOtherCluster = ({ id }: Stale): Check =>
  mandatoryCheck('other-cluster', `${id} is in no other cluster`, ({ view }) =>
    view.elsewhere.has(id) ? `${id} is in another cluster. Take it out of this config.` : null,
  );

/** The data of the larger side stays. */
export const notLargerPart = (stale: Stale): Check =>
  mandatoryCheck('larger-part', `${stale.id} is not the larger side`, (world) => {
    const { there, all } = count(world, stale);
    if (there === 0) return `No other peer answers: ${stale.id} may have the only data that is left.`;
    return 2 * there < all
      ? `Only ${there} of ${all} other peers answer. Bring back the missing ones first.`
      : null;
  });

/** Of two peers neither is a majority: a person has to know whose data is right. */
export const othersMajority = (stale: Stale): Check =>
  check('majority', 'The others are a majority', (world) => {
    const { there, all } = count(world, stale);
    return there >= majorityOf(all)
      ? null
      : `${there} of ${all} peers are no majority. Override only if you know that ${stale.id} has the wrong data.`;
  });

const agreeing = (world: World, others: readonly PeerId[]): readonly (readonly PeerId[])[] =>
  agreementOf(reportsOf(world, others)).sides.map((group) => group.map(({ id }) => id));

/** Else it would be chance whose data the peer gets. */
export const othersAgree = (stale: Stale): Check => {
  const { id, others } = stale;
  const same = sameRing(others, { byTokens: true });
  return mandatoryCheck('others-agree', same.title, (world) => {
    const result = same.run(world);
    const [most = [], ...rest] = agreeing(world, others);
    return result.level === 'block' && rest.length > 0 && most.length >= majorityOf(count(world, stale).all)
      ? `${result.because} If ${names(rest.flat())} is stale, too: stop weave there, and reset it after ${id}.`
      : result;
  });
};

/** Those of the others that agree see each other. */
export const othersConnected = ({ others }: Stale): Check => ({
  ...noPartition(others),
  run: (world) => noPartition(agreeing(world, others)[0] ?? others).run(world),
});

/** Whether the data differs for good. Gossip alone may be some seconds behind. */
const differsForGood = (world: World, { id, others }: Stale, own: Reported, theirs: Reported): boolean => {
  const refuses = (one: Reported, other: Reported) =>
    one.report.connections.some(
      ({ fault, peer, address }) =>
        (fault === 'seeded-apart' || fault === 'ring-conflict') &&
        (peer === null ? address.startsWith(`${other.id}:`) : peer.name === other.report.name),
    );
  return (
    hasStaleRing(own.report, theirs.report) ||
    reportsOf(world, others).some((other) => refuses(own, other) || refuses(other, own)) ||
    others.some((on) => markedNames(world, on, id).includes(own.report.name)) ||
    hasStaleData(world.view, id) ||
    world.view.conflicts.some((conflict) => isProven(conflict) && conflict.peers.includes(id)) ||
    world.view.faults.some(({ fault, from }) => fault === 'ring-conflict' && from === id)
  );
};

const byOwnReport = (world: World, stale: Stale, own: Reported, theirs: Reported): Issue => {
  const { id, member } = stale;
  if (entriesOf(own.report).length === 0)
    return member ? `${id} has no address data, so there is nothing to reset. See its links instead.` : null;
  if (agreementOf([own, theirs]).sides.length > 1)
    return differsForGood(world, stale, own, theirs)
      ? null
      : `${disagreement(own, theirs)}. That may pass: check again in a minute.`;
  return member || ownedBy(theirs.report, own.report.name) > 0
    ? `${id} agrees with the other peers, so its data is not stale. To remove it: weave-console remove ${id}.`
    : null;
};

/** What the others say it owns. Null if its name is unknown and it may be an owner that nobody knows. */
const shareOf = (world: World, { id, others }: Stale, { report }: Reported): number | null => {
  const name = nameOf(world, id) ?? others.flatMap((on) => markedNames(world, on, id))[0];
  if (name !== undefined) return ownedBy(report, name);
  const share = ownedThere(world, id, others);
  return share === 0 && unknownOwners(world, others, id).length > 0 ? null : share;
};

const mayOwn = (world: World, { id, others, member }: Stale): Issue => {
  const owners = unknownOwners(world, others, id).map(({ name, nickname }) => nickname || name);
  const words = `${id} may be ${owners.join(' or ')}, which owns addresses.`;
  return member
    ? unknown(`${words} Start weave there, and check again.`)
    : warn(`${words} Accept only if it is not.`);
};

/** The others count on nothing that a reset deletes. */
export const inMinority = (stale: Stale): Check =>
  mandatoryCheck('minority', `The data of ${stale.id} is stale`, (world) => {
    const { id, others } = stale;
    const [other] = reportsOf(world, others);
    if (other === undefined) return unknown('No other peer answers.');
    const { report } = hostIn(world, id);
    if (report !== null) return byOwnReport(world, stale, { id, report }, other);
    const share = shareOf(world, stale, other);
    if (share === null) return mayOwn(world, stale);
    return share > 0
      ? `${id} is down and owns ${share} addresses. Start it (systemctl start), and check again.`
      : null;
  });

/** A member gets its addresses back by its name. A host that stays out must own none. */
export const nothingOrphaned = (stale: Stale): Check =>
  mandatoryCheck('orphans', 'No addresses get lost', (world) => {
    const [other] = reportsOf(world, stale.others);
    if (other === undefined) return unknown('No other peer answers.');
    const share = stale.member ? 0 : shareOf(world, stale, other);
    if (share === 0) return null;
    return share === null
      ? mayOwn(world, stale)
      : `${stale.id} still owns ${share} addresses. Stop weave there, then: weave-console remove-dead ${stale.id}.`;
  });
