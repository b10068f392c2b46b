import { endpointOf, hostPart, isIpv4 } from '../../cluster/address.ts';
import { changedList, type ListChange, withChange } from '../../cluster/environment-edit.ts';
import { listValue } from '../../cluster/environment-file.ts';
import type { InventoryPeer, PeerId } from '../../cluster/inventory.ts';
import { peersIn } from '../../cluster/launch-arguments.ts';
import { startupOf } from '../../cluster/startup.ts';
import { editUnchanged } from '../../commands/edit-file.ts';
import { thenRemoveMarks } from '../../commands/marks.ts';
import { isWeaveAddress, weaveConnect, weaveForget } from '../../commands/weave.ts';
import type { Notes, World } from '../checks/check.ts';
import { fileEditable, fileLists, listOf } from '../checks/files.ts';
import { addressPlain } from '../checks/hosts.ts';
import { awayNow, clusterOf, hostIn, hostsInList } from '../checks/known-hosts.ts';
import { forgotten, inTargets } from '../checks/links.ts';
import { markedNames, unmarked } from '../checks/marks.ts';
import { answers } from '../checks/peers.ts';
import { reportsOf } from '../checks/reports.ts';
import { fileEdit } from './file-steps.ts';
import { onEachPeer, type Plan, type Step, sends, step } from './procedure.ts';

/** Adds the target to PEERS on one member, or removes it. An added peer also loses its mark as a removed one. */
export const listStep = (
  { id: run, target }: Plan,
  peer: InventoryPeer,
  how: 'add' | 'remove',
  notes: Notes,
): Step => {
  const [on, id] = [peer.address, target.address];
  /** The file may call the host by a name, or by several. */
  const changeIn = (world: World, words: readonly string[]): ListChange => {
    const own = words.filter((word) => hostsInList(world, [word])[0] === id);
    return how === 'add' ? { add: own[0] ?? notes.entry?.[0] ?? id } : { remove: own };
  };
  const { command, diff, predict, undo } = fileEdit(run, on, {
    text: (world) => {
      const file = hostIn(world, on).facts?.file;
      const text = file?.state === 'missing' ? '' : file?.content?.reveal();
      if (!file || text === undefined) return null;
      return withChange(text, changeIn(world, peersIn(listValue(text, file.variable))), file.variable);
    },
  });
  const wanted = (world: World): readonly string[] => {
    const list = listOf(world, on) ?? [];
    return notes.list ?? changedList(list, changeIn(world, list));
  };
  const away = notes.away ?? [];
  const later = `${on} is away. Correct PEERS there before weave starts again.`;
  // Who overrides the plan's refusal must be able to go on.
  const byHand = (world: World) => {
    const { facts } = hostIn(world, on);
    return facts && startupOf(facts).list.kind !== 'file'
      ? `Correct the list of peers on ${on} by hand.`
      : null;
  };
  return step({
    id: `list:${on}`,
    title: how === 'add' ? `Add ${id} to PEERS on ${on}` : `Remove ${id} from PEERS on ${on}`,
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on,
    file: peer.environmentFile,
    diff,
    predict,
    group: { id: 'lists', title: (hosts) => `Update PEERS on ${hosts} peers` },
    // A host that dies now must not block the change, and keep the lock, for ever.
    optional: away.includes(on)
      ? later
      : (world) => (hostIn(world, on).problem === null ? byHand(world) : later),
    takesNotes: (world): Notes =>
      away.includes(on) || awayNow(world, [on]).length === 0 ? {} : { away: [...away, on] },
    before: [fileEditable(on)],
    action: sends((world) => {
      const write = command(world);
      const marked = how === 'add' ? markedNames(world, on, id) : [];
      return write === null || marked.length === 0 ? write : thenRemoveMarks(write, peer, marked);
    }, editUnchanged),
    after: [fileLists(on, wanted), ...(how === 'add' ? [unmarked(on, id)] : [])],
    undo,
  });
};

/**
 * The `IP:PORT` that other peers connect to, by their outbound connections. Once the peer is gone, these no longer name it.
 */
const endpointsOf = (world: World, id: PeerId, others: readonly PeerId[]): readonly string[] => {
  const { name } = hostIn(world, id);
  const rows = reportsOf(world, others).flatMap(({ report }) =>
    report.connections.filter(({ outbound, peer }) => outbound && peer !== null && peer.name === name),
  );
  return [...new Set([...(isIpv4(id) ? [`${id}:6783`] : []), ...rows.map(({ address }) => address)])];
};

/** The targets of `on` that mean `id`. `weave forget` needs exactly these strings, and is silent about any other. */
export const targetStrings = (
  world: World,
  on: PeerId,
  id: PeerId,
  others: readonly PeerId[],
): readonly string[] => {
  const endpoints = endpointsOf(world, id, others);
  const isIt = (target: string): boolean => {
    const host = clusterOf(world).hostOf(target);
    return host === null
      ? hostPart(target) === hostIn(world, id).nickname || endpoints.includes(endpointOf(target))
      : host === id;
  };
  return reportsOf(world, [on]).flatMap(({ report }) => report.targets.filter(isIt));
};

/** How the other peers connect to this one. To be noted while it is there. */
export const targetNotes = (world: World, id: PeerId, others: readonly PeerId[]): Notes => ({
  addresses: endpointsOf(world, id, others),
  ...Object.fromEntries(others.map((on) => [`targets:${on}`, targetStrings(world, on, id, others)])),
});

export const connectStep = (peer: InventoryPeer, address: PeerId): Step =>
  step({
    ...onEachPeer('connect', peer.address, (who) => `Connect ${who} to ${address}`),
    why: `${address} is linked already. With this, a broken link comes back faster.`,
    optional: 'harmless, the next restart does the same',
    needsReadingOf: [],
    before: [answers(peer.address)],
    action: sends(() => (isWeaveAddress(address) ? weaveConnect(peer, address) : null)),
    after: [inTargets(peer.address, address)],
    undo: `weave forget ${address} on ${peer.address}.`,
  });

const forgetStep = (peer: InventoryPeer, id: PeerId, notes: Notes): Step => {
  const on = peer.address;
  const noted = notes[`targets:${on}`] ?? [];
  // For a peer that was away then: the address, as PEERS has it.
  const strings = noted.length === 0 ? [id] : noted;
  return step({
    ...onEachPeer('forget', on, (who) => `Disconnect ${who} from ${id}`),
    why: `Weave stops trying to connect to ${id}. Other links stay.`,
    optional: `harmless, weave keeps looking for ${id} until its next restart`,
    needsReadingOf: [],
    before: [answers(on), addressPlain(strings)],
    action: sends(() => (strings.every(isWeaveAddress) ? weaveForget(peer, strings) : null)),
    after: [forgotten(on, id, strings)],
    undo: `weave connect ${strings.join(' ')} on ${on}.`,
  });
};

/** First the files, then the links: after a restart weave connects again to what PEERS names. */
export const forgetSteps = (plan: Plan, notes: Notes): readonly Step[] => [
  ...plan.others.map((peer) => listStep(plan, peer, 'remove', notes)),
  ...plan.others.map((peer) => forgetStep(peer, plan.target.address, notes)),
];
