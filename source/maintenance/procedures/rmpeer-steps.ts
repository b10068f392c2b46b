import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { NO_HOST } from '../../cluster/removed.ts';
import { addMark, marksUnchanged, rmpeerNotRun, weaveRmpeer } from '../../commands/marks.ts';
import { isPeerName, isWeaveAddress } from '../../commands/weave.ts';
import type { Notes, World } from '../checks/check.ts';
import { confirmedLately, notTurnedOn } from '../checks/dead.ts';
import { deadName } from '../checks/dead-name.ts';
import { sameLists } from '../checks/files.ts';
import { asRoot } from '../checks/hosts.ts';
import { awayNow, hostIn, typedName } from '../checks/known-hosts.ts';
import { earlierEnded, marked } from '../checks/marks.ts';
import {
  chosenExecutor,
  didNothing,
  inRing,
  notedSize,
  safeToRemove,
  takenOver,
  tokensOf,
} from '../checks/rmpeer.ts';
import { unitDisabled } from '../checks/service.ts';
import { idsOf, onEachPeer, type Step, sends, step } from './procedure.ts';

/** `id`: the dead host, or an old peer name that no host has. */
type Removal = {
  readonly run: string;
  readonly id: PeerId;
  readonly others: readonly InventoryPeer[];
};

export const removalNotes = (world: World, ids: readonly PeerId[], id: PeerId): Notes => {
  const found = deadName(world, id, ids);
  const { name, nickname } = found.kind === 'known' ? found.ref : { name: null, nickname: '' };
  const executor = chosenExecutor(world, ids);
  const report = executor === null ? null : hostIn(world, executor).report;
  return {
    away: awayNow(world, ids),
    name: name === null ? [] : [name],
    nickname: nickname === '' ? [] : [nickname],
    word: [isPeerName(id) ? id : typedName(world, id, nickname)],
    executor: executor === null ? [] : [executor],
    owned: name === null || report === null ? [] : tokensOf(report, name),
  };
};

export const markStep = ({ run, id }: Removal, peer: InventoryPeer, notes: Notes): Step => {
  const on = peer.address;
  const { away = [] } = notes;
  // The peer that runs rmpeer can't be skipped: no other one does it instead.
  const hasDied = (world: World) =>
    hostIn(world, on).problem !== null && on !== notes.executor?.[0] && !away.includes(on);
  return step({
    ...onEachPeer('mark', on, (who) => `Mark ${id} as removed on ${who}`),
    why: 'So that nobody removes it twice, and all see it if it comes back.',
    optional: away.includes(on)
      ? `${on} is away`
      : (world) => (hasDied(world) ? `only if weave on ${on} is dead, too: check its console` : null),
    takesNotes: (world): Notes => (hasDied(world) ? { away: [...away, on] } : {}),
    before: asRoot(on),
    action: sends((world) => {
      const { name: [name] = [], executor: [executor] = [], nickname: [nickname = ''] = [] } = world.notes;
      return name === undefined || !isPeerName(name) || executor === undefined || !isWeaveAddress(executor)
        ? null
        : addMark(peer, { name, address: isPeerName(id) ? NO_HOST : id, nickname, run, executor });
    }, marksUnchanged),
    after: [marked(on, run)],
    undo: `Delete its line in ${peer.stateDir}/reclaimed on ${on}, but only if rmpeer did not run.`,
  });
};

export const rmpeerStep = ({ run, id, others }: Removal, notes: Notes): Step => {
  const deadHost = isPeerName(id) ? [] : [id];
  const ids = idsOf(others);
  const on = notes.executor?.[0] ?? ids[0] ?? id;
  const executor = others.find(({ address }) => address === on);
  return step({
    id: 'rmpeer',
    title: `Reclaim ${id}'s addresses`,
    why: `${on} gets them. rmpeer runs once, and on no other host.`,
    on,
    needsReadingOf: [...deadHost, ...ids],
    before: [
      ...safeToRemove(id, ids, run),
      ...deadHost.map(notTurnedOn),
      confirmedLately('evidence', id),
      // Whoever resumed this may know fewer peers, and would not ask the others.
      sameLists(ids, { leaving: id }),
      inRing(id, ids),
      ...deadHost.map((host) => unitDisabled(host, { orAway: true })),
      ...asRoot(on),
      ...ids.filter((one) => !notes.away?.includes(one)).map((one) => marked(one, run)),
      earlierEnded(id, ids, run),
    ],
    again: [didNothing(ids)],
    action: {
      kind: 'command',
      command: (world) => {
        const [name] = world.notes.name ?? [];
        return executor === undefined || !isWeaveAddress(on) || name === undefined || !isPeerName(name)
          ? null
          : weaveRmpeer(executor, { name, run });
      },
      unchanged: rmpeerNotRun,
      // The weave script prints this with exit code 0.
      didNothing: (stdout) =>
        /(?<!\d)0+ IPs taken over from /m.test(stdout) && notedSize({ notes }) > 0
          ? `${on} took over no addresses, and ${id} owned ${notedSize({ notes })}. Check again.`
          : null,
    },
    after: [takenOver(id, ids)],
    timeout: 60_000,
    stableFor: 15_000,
    confirm: { kind: 'type', word: notes.word?.[0] ?? id },
    undo: `Not possible. If ${id} ever comes back, reset it before weave starts there.`,
  });
};
