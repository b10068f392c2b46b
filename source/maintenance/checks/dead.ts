import { isIp } from '../../cluster/address.ts';
import type { Millis } from '../../cluster/connection-problem.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { oldNames } from '../../cluster/old-names.ts';
import { agreementOf, whoSees } from '../../cluster/owners.ts';
import {
  areLinked,
  entriesOf,
  hasFault,
  isLinked,
  type PeerName,
  type PeerReport,
} from '../../cluster/peer-report.ts';
import { type Life, lifeOf } from '../../cluster/peer-state.ts';
import { addressConflict } from '../../cluster/quorum.ts';
import { isPeerName } from '../../commands/weave.ts';
import { names, say } from '../../text/words.ts';
import { disagreement, ownsNothing, sameRing } from './addresses.ts';
import {
  type Check,
  check,
  type Issue,
  mandatory,
  mandatoryCheck,
  unknown,
  unread,
  type World,
  warn,
} from './check.ts';
import { deadName, nameKnown, nameToRemove, nobodyHas, refWords, unknownOwners } from './dead-name.ts';
import { away, hostIn, nameOf } from './known-hosts.ts';
import { noPartition } from './links.ts';
import { notRemovedBefore } from './marks.ts';
import { nothingPending } from './peers.ts';
import { byOthers, byReports, notAnswering, reportsOf } from './reports.ts';

// `weave rmpeer` of a living peer gives its addresses to a second owner for good, and doesn't refuse it. So nearly all of
// these checks are mandatory.

const unlessDead = (id: PeerId, life: Life, ifAlive: string): Issue => {
  if (life.state === 'unknown') return unknown(life.why);
  if (life.state === 'unread') return unread(`${id} was not checked yet.`);
  return life.state === 'alive' ? ifAlive : null;
};

const isDead = (id: PeerId): Check =>
  mandatoryCheck('dead', `Nothing shows that weave runs on ${id}`, (world) => {
    const { report, silence, state } = hostIn(world, id);
    const old = oldNames(world.view).find(({ successor }) => successor === id);
    if (old) return `Weave on ${id} lives. To remove its old name: weave-console remove-dead ${old.name}.`;
    const advice = `To remove a live peer: weave-console remove ${id}.`;
    if (report !== null || (silence !== null && state?.poll?.kind === 'garbled'))
      return `Weave on ${id} answers, so it lives. ${advice}`;
    if (silence === null) return notAnswering(world, id);
    return unlessDead(id, lifeOf(hostIn(world, id)), `Weave still runs on ${id}. ${advice}`);
  });

/** A host that refuses connections is on, so weave may run there. */
export const refusesSsh = (world: World, id: PeerId): boolean =>
  hostIn(world, id).problem?.kind === 'refused';

const onlyIfStopped = 'Accept only if you switched it off, or saw on its own screen that weave is stopped.';

export const notRefused = (id: PeerId): Check =>
  check('refused', `${id} does not refuse SSH`, (world) =>
    refusesSsh(world, id) ? warn(`${id} refuses SSH, so the host is on. ${onlyIfStopped}`) : null,
  );

/** By the notes of the first check, where a person accepted what was true then. */
export const notTurnedOn = (id: PeerId): Check =>
  check('turned-on', `${id} was not turned on since the first check`, (world) =>
    refusesSsh(world, id) && !world.notes.refused?.includes(id)
      ? warn(`${id} refuses SSH now, so the host was turned on. ${onlyIfStopped}`)
      : null,
  );

export const unseen = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('unseen', `No other peer sees ${id}`, (world) =>
    byReports(world, others, (reports) => {
      const found = deadName(world, id, others);
      // A peer without addresses is no missing owner, so only this shows that it lives. Links name it only by its IP.
      const members = others.map((one) => nameOf(world, one));
      const stranger = reports
        .flatMap(({ report }) => report.peers)
        .find(({ name }) => !members.includes(name));
      if (stranger && !(found.kind === 'known' && (found.sure || isIp(id))))
        return `The others see ${refWords(stranger)}, which may be ${id}. If so, it lives: fix SSH first.`;
      if (found.kind !== 'known') return null;
      const { name } = found.ref;
      const twin = reports.find(({ report }) => report.name === name);
      if (twin) return `${twin.id} itself has the peer name ${name}, so it lives.`;
      const seeing = whoSees(reports, name);
      return seeing.length === 0
        ? null
        : `${say(seeing, 'still sees', 'still see')} ${id}: it lives, or died just now. Wait a minute.`;
    }),
  );

/** One check for each other peer. One that doesn't answer must be as dead as the one that is removed. */
const othersTell = (id: PeerId, others: readonly PeerId[]): readonly Check[] =>
  others.map((one) =>
    mandatoryCheck(`told:${one}`, `${one} answers`, (world) => {
      if (hostIn(world, one).silence === null) return notAnswering(world, one);
      const reports = reportsOf(world, [id, ...others]);
      const name = nameOf(world, one);
      const known = [id, ...others].map((member) => nameOf(world, member));
      // If its name is unknown, any peer that is not a member here may be it.
      const seeing =
        name !== null
          ? whoSees(reports, name)
          : reports.filter(({ report }) => report.peers.some((peer) => !known.includes(peer.name)));
      const life = unlessDead(
        one,
        lifeOf(hostIn(world, one), seeing.length > 0),
        `${one} lives and doesn't answer: it may still see ${id}. Fix it first.`,
      );
      return life !== null || away(world).includes(one)
        ? life
        : warn(
            `${one} doesn't answer either. If it lives, cut off with ${id}, both hand out the same addresses. Accept only if it is stopped.`,
          );
    }),
  );

/** Another missing owner may be cut off together with the dead peer, and live. */
const noOtherOwnerMissing = (id: PeerId, others: readonly PeerId[]): Check =>
  mandatoryCheck('strangers', 'No other owner of addresses is missing', (world) => {
    const dead = nameToRemove(world, id, others);
    const missing = unknownOwners(world, others, id).filter(({ name }) => name !== dead);
    return missing.length === 0
      ? null
      : warn(
          `${say(missing.map(refWords), 'owns', 'own')} addresses and can't be reached either. Accept only if weave is stopped there.`,
        );
  });

const confirmationHolds: Millis = 30 * 60_000;

/** A person must have confirmed the death in this session, and not long ago, unless SSH shows it. */
export const confirmedLately = (step: string, id: PeerId): Check =>
  mandatoryCheck('said', `Somebody confirmed that ${id} is dead`, (world) => {
    const at = world.doneByHand?.get(step);
    if (world.doneByHand === undefined || hostIn(world, id).facts !== null) return null;
    return at !== undefined && world.now - at <= confirmationHolds
      ? null
      : warn(`It is long ago that somebody confirmed that ${id} is dead. Check it once more.`);
  });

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

/** Two peers use the same addresses while a host that was removed as dead is back. */
export const notBack = (id: PeerId): Check =>
  check('not-back', `Weave does not run on ${id}`, (world) => {
    const { report, container } = hostIn(world, id);
    return report !== null || container?.status === 'running'
      ? `${id} is back, and weave there still uses its old addresses. Stop it now: systemctl disable --now weave.`
      : null;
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

export const noSignOfLife = (id: PeerId, others: readonly PeerId[]): readonly Check[] => [
  isPeerName(id) ? nobodyHas(id, others) : isDead(id),
  unseen(id, others),
  ...othersTell(id, others),
];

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
