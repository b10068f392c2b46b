import type { InventoryPeer } from '../../cluster/inventory.ts';
import { downloadAddress } from '../../cluster/release.ts';
import {
  leftAsItWas,
  loadImages,
  placeScript,
  pullImages,
  sendImages,
  sendScript,
} from '../../commands/upgrade.ts';
import { mandatoryCheck, type World } from '../checks/check.ts';
import { hostIn } from '../checks/known-hosts.ts';
import { lockedThere } from '../checks/service.ts';
import {
  factsOf,
  imagesFor,
  imagesThere,
  lacking,
  placeOf,
  roomForImages,
  scriptOn,
  scriptThere,
  type Target,
} from '../checks/upgrade.ts';
import { idsOf, onEachPeer, type Step, sends, step } from './procedure.ts';
import type { Goal } from './upgrade-goal.ts';

/** `donors`: hosts that may have the script or the images. */
type Supply = { readonly goal: Goal; readonly target: Target; readonly donors: readonly InventoryPeer[] };

/** A host may have gone away since it was read. */
const liveFirst = (world: World, hosts: readonly InventoryPeer[]): readonly InventoryPeer[] => {
  const isAway = ({ address }: InventoryPeer) => {
    const poll = hostIn(world, address).state?.poll;
    return Number(poll?.kind === 'silent' && poll.why.layer === 'ssh');
  };
  return hosts.toSorted((a, b) => isAway(a) - isAway(b));
};

const common = (id: string, title: string, { address }: InventoryPeer) =>
  ({ ...onEachPeer(id, address, (who) => `${title} ${who}`), atRest: 'always' }) as const;

const placeStep = (peer: InventoryPeer, { goal, target, donors }: Supply): Step => {
  const command = (world: World) => {
    if (goal.source === 'download')
      return placeScript(peer, target.digest, { address: downloadAddress(target.version) });
    if (goal.text) return placeScript(peer, target.digest, { input: goal.text });
    for (const donor of liveFirst(world, donors)) {
      const place = placeOf(factsOf(world, donor.address), target);
      if (place)
        return placeScript(peer, target.digest, {
          feed: { from: donor.address, command: sendScript(donor, place) },
        });
    }
    return null;
  };
  return step({
    ...common('place', 'Put the new script on', peer),
    why: `It waits beside the old one. It is kept only with sha256 ${target.digest}.`,
    before: [
      lockedThere(peer.address),
      mandatoryCheck('script-source', 'The new script is at hand', (world) =>
        command(world)
          ? null
          : `No host that answers has the script from ${goal.from}. Pause, then start anew with upgrade --from.`,
      ),
    ],
    action: sends(command, [leftAsItWas]),
    after: [scriptThere([peer.address], target)],
    undo: 'Nothing to undo: weave.new is not in use.',
  });
};

const unused = 'Nothing to undo: the images are not in use.';

const pullStep = (peer: InventoryPeer, { target }: Supply): Step =>
  step({
    ...common('pull', 'Pull the images on', peer),
    why: "Weave keeps running. A host that can't pull gets them through SSH in the next step.",
    optional: 'the images are copied through SSH instead',
    before: [
      lockedThere(peer.address),
      scriptThere([peer.address], target),
      roomForImages([peer.address], target),
    ],
    action: {
      kind: 'command',
      command: (world) =>
        pullImages(peer, imagesFor(factsOf(world, peer.address), scriptOn(world, peer.address, target))),
      skipsAt: leftAsItWas,
    },
    after: [imagesThere([peer.address], target)],
    undo: unused,
  });

const copyStep = (peer: InventoryPeer, { target, donors }: Supply, index: number): Step => {
  const id = peer.address;
  const command = (world: World) => {
    const own = factsOf(world, id);
    const from =
      own &&
      liveFirst(world, donors).find(
        ({ address }) => lacking(factsOf(world, address), own, target).length === 0,
      );
    return own && from
      ? loadImages(peer, { from: from.address, command: sendImages(from, imagesFor(own, target)) })
      : null;
  };
  return step({
    ...common('copy', 'Copy missing images to', peer),
    why: 'They pass through this console, from a host that has them. Weave keeps running.',
    needsReadingOf: index === 0 ? idsOf(donors) : [id],
    before: [
      lockedThere(id),
      roomForImages([id], target),
      mandatoryCheck('image-source', 'A host has the images', (world) => {
        const own = factsOf(world, id);
        return !own || command(world)
          ? null
          : `No host has ${imagesFor(own, target).join(', ')} for ${own.architecture}. Bring them to ${id} with docker load.`;
      }),
    ],
    action: sends(command, [leftAsItWas]),
    after: [imagesThere([id], target)],
    undo: unused,
  });
};

/** Brings script and images to the peers while nothing stops. Old images may have been pruned, so the way back needs it, too. */
export const supplySteps = (peers: readonly InventoryPeer[], supply: Supply): readonly Step[] =>
  [...(supply.target.place === 'new' ? [placeStep] : []), pullStep, copyStep].flatMap((stepOn) =>
    peers.map((peer, index) => stepOn(peer, supply, index)),
  );
