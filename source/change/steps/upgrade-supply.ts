import type { HostConfig } from '../../host/inventory.ts';
import { downloadUrl } from '../../host/release.ts';
import {
  EXIT_HOST_UNCHANGED,
  loadImages,
  placeScript,
  pullImages,
  sendImages,
  sendScript,
} from '../../remote/upgrade.ts';
import type { HostRead } from '../checks/check.ts';
import { type CheckContext, mandatoryCheck, readsOn, withReads } from '../checks/check.ts';
import { hostIn } from '../checks/host-lookup.ts';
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
import type { UpgradeTarget } from '../procedures/upgrade-params.ts';
import { idsOf, nothingToUndo, onEachPeer, type Step, sends, step } from './step.ts';

/** `donors`: hosts that may have the script or the images. */
type Supply = {
  readonly goal: UpgradeTarget;
  readonly target: Target;
  readonly donors: readonly HostConfig[];
};

/** A host may have gone away since it was read. */
const liveFirst = (context: CheckContext, hosts: readonly HostConfig[]): readonly HostConfig[] => {
  const isAway = ({ address }: HostConfig) => {
    const poll = hostIn(context, address).state?.poll;
    return Number(poll?.kind === 'silent' && poll.why.layer === 'ssh');
  };
  return hosts.toSorted((a, b) => isAway(a) - isAway(b));
};

const common = (id: string, title: string, { address }: HostConfig) =>
  ({ ...onEachPeer(id, address, (who) => `${title} ${who}`), safeToAbandon: 'always' }) as const;

const donorReads = (donors: readonly HostConfig[], age: Pick<HostRead, 'mayBeOld'>): readonly HostRead[] =>
  readsOn(idsOf(donors), 'upgrade').map((read) => ({ ...read, ...age }));

const placeStep = (peer: HostConfig, { goal, target, donors }: Supply): Step => {
  const command = (context: CheckContext) => {
    if (goal.source === 'download')
      return placeScript(peer, target.digest, { address: downloadUrl(target.version) });
    if (goal.text) return placeScript(peer, target.digest, { input: goal.text });
    for (const donor of liveFirst(context, donors)) {
      const place = placeOf(factsOf(context, donor.address), target);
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
    preconditions: [
      lockedThere(peer.address),
      withReads(
        donorReads(donors, { mayBeOld: true }),
        mandatoryCheck('script-source', 'The new script is at hand', (context) =>
          command(context)
            ? null
            : `No host that answers has the script from ${goal.from}. Pause, then start anew with upgrade --from.`,
        ),
      ),
    ],
    action: sends(command, [EXIT_HOST_UNCHANGED]),
    postconditions: [scriptThere([peer.address], target)],
    undo: nothingToUndo('weave.new is not in use'),
  });
};

const unused = nothingToUndo('the images are not in use');

const pullStep = (peer: HostConfig, { target }: Supply): Step =>
  step({
    ...common('pull', 'Pull the images on', peer),
    why: "Weave keeps running. A host that can't pull gets them through SSH in the next step.",
    optional: 'the images are copied through SSH instead',
    preconditions: [
      lockedThere(peer.address),
      scriptThere([peer.address], target),
      roomForImages([peer.address], target),
    ],
    action: {
      kind: 'command',
      command: (context) =>
        pullImages(peer, imagesFor(factsOf(context, peer.address), scriptOn(context, peer.address, target))),
      skipsAt: EXIT_HOST_UNCHANGED,
    },
    postconditions: [imagesThere([peer.address], target)],
    undo: unused,
  });

const copyStep = (peer: HostConfig, { target, donors }: Supply, index: number): Step => {
  const id = peer.address;
  const command = (context: CheckContext) => {
    const own = factsOf(context, id);
    const from =
      own &&
      liveFirst(context, donors).find(
        ({ address }) => lacking(factsOf(context, address), own, target).length === 0,
      );
    return own && from
      ? loadImages(peer, { from: from.address, command: sendImages(from, imagesFor(own, target)) })
      : null;
  };
  return step({
    ...common('copy', 'Copy missing images to', peer),
    why: 'They pass through this console, from a host that has them. Weave keeps running.',
    preconditions: [
      lockedThere(id),
      roomForImages([id], target),
      // Reading every donor for every peer would take time by the square of the cluster's size.
      withReads(
        donorReads(donors, index === 0 ? {} : { mayBeOld: true }),
        mandatoryCheck('image-source', 'A host has the images', (context) => {
          const own = factsOf(context, id);
          return !own || command(context)
            ? null
            : `No host has ${imagesFor(own, target).join(', ')} for ${own.architecture}. Bring them to ${id} with docker load.`;
        }),
      ),
    ],
    action: sends(command, [EXIT_HOST_UNCHANGED]),
    postconditions: [imagesThere([id], target)],
    undo: unused,
  });
};

/** Brings script and images to the peers while nothing stops. Old images may have been pruned, so the way back needs it, too. */
export const supplySteps = (peers: readonly HostConfig[], supply: Supply): readonly Step[] =>
  [...(supply.target.place === 'new' ? [placeStep] : []), pullStep, copyStep].flatMap((stepOn) =>
    peers.map((peer, index) => stepOn(peer, supply, index)),
  );
