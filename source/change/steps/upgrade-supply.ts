import { hostRef, msg } from '../../base/text/message.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { downloadUrl, type Release, routerImageBeside } from '../../host/release.ts';
import {
  EXIT_HOST_UNCHANGED,
  loadImages,
  placeScript,
  pullImages,
  type ScriptSource,
  sendImages,
  sendScript,
} from '../../remote/upgrade.ts';
import {
  type Check,
  type CheckContext,
  type HostRead,
  mandatoryCheck,
  readsOn,
  withReads,
} from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { lockHeldOn } from '../checks/service/service.ts';
import {
  findImageCopy,
  findTargetScriptPlace,
  hasRoomForImages,
  type ImageSet,
  imagesMissingOnHost,
  imagesOfTarget,
  imagesWithoutDonor,
  type TargetRelease,
  targetImagesPresent,
  targetScriptPresent,
  upgradeFactsOf,
} from '../checks/service/upgrade.ts';
import { commandAction } from './action.ts';
import { perPeerFields, step } from './builders.ts';
import { hostAddresses, type Step } from './step.ts';
import { nothingToUndo } from './undo.ts';

// A release of weave is the `weave` script and its Docker images. These steps bring both to every peer before any is
// stopped. What a peer can't fetch by itself is piped to it through this console, from a host that has it (a "donor").

/**
 * The release that an upgrade or rollback installs, and where its script comes from. The lock record stores all but
 * `text`.
 */
export type UpgradeTarget = {
  readonly release: Release;
  readonly source: 'file' | 'host' | 'download';
  /** The path of the file, or the address of the host. Empty for a download. */
  readonly from: string;
  /** The text of the script. Only the console that read the file has it, and others copy the script from a peer. */
  readonly text?: Secret;
  /** The peers that are out of service. They get the release first. */
  readonly down: readonly HostAddress[];
  /** The one peer to roll back, if not all. */
  readonly only?: HostAddress;
};

/** What an upgrade must bring to the peers, and from where. */
type Supply = {
  /** What the operator has asked for, including where the script comes from. */
  readonly upgrade: UpgradeTarget;
  /** The release to install. Its `place` is `old` in a rollback, where each peer has the script as `weave.old`. */
  readonly target: TargetRelease;
  readonly donors: readonly HostConfig[];
};

/** The images that a host needs, and the hosts that may have them. */
type ImageSupply = { readonly images: ImageSet; readonly donors: readonly HostConfig[] };

/** `{ mayBeOld: true }` lets a check reuse the last reading of each donor. With `{}` the donors are read again. */
type ReadingAge = Pick<HostRead, 'mayBeOld'>;

/** Names the host or the local file that the script of an upgrade comes from. */
export const describeSource = ({ source, from }: UpgradeTarget) => (source === 'host' ? hostRef(from) : from);

/** Sorts the hosts that SSH no longer reaches to the end, because a host may have gone away since it was read. */
const reachableFirst = (context: CheckContext, hosts: readonly HostConfig[]): readonly HostConfig[] => {
  const isAway = ({ address }: HostConfig) => {
    const poll = lookUpHost(context, address).state?.poll;
    return poll?.kind === 'silent' && poll.why.layer === 'ssh';
  };
  return hosts.toSorted((a, b) => Number(isAway(a)) - Number(isAway(b)));
};

/** Returns the fields that all supply steps share. Nothing stops during them, so they are safe to abandon. */
const supplyStepFields = (id: string, title: string, label: string, { address }: HostConfig) =>
  ({
    ...perPeerFields(id, address, (who) => msg`${title} ${who}`, label),
    abandon: { safe: 'always' },
  }) as const;

/** Returns the requests by which a check finds out which scripts and images the donors have. */
export const donorReads = (donors: readonly HostConfig[], age: ReadingAge): readonly HostRead[] =>
  readsOn(hostAddresses(donors), 'upgrade').map((read) => ({ ...read, ...age }));

/** Returns how to copy the target's script from a donor that has it, if there is one. */
export const scriptFromDonor = (
  context: CheckContext,
  donors: readonly HostConfig[],
  target: TargetRelease,
): ScriptSource | undefined => {
  for (const donor of reachableFirst(context, donors)) {
    const place = findTargetScriptPlace(upgradeFactsOf(context, donor.address), target);
    if (place) return { feed: { from: donor.address, command: sendScript(donor, place) } };
  }
  return undefined;
};

/**
 * Returns the step that puts the new script on a peer as `weave.new`: from this console, from a donor, or by
 * download.
 */
const placeScriptStep = (peer: HostConfig, { upgrade, target, donors }: Supply): Step => {
  const command = (context: CheckContext) => {
    // Not every peer may reach the internet, so a download is the last choice, for a console that lacks the text.
    const download = upgrade.source === 'download' ? { address: downloadUrl(target.version) } : undefined;
    const source = upgrade.text
      ? { input: upgrade.text }
      : (scriptFromDonor(context, donors, target) ?? download);
    return source ? placeScript(peer, target.digest, source) : null;
  };
  return step({
    ...supplyStepFields('place', 'Put the new script on', 'put new script', peer),
    why: `It is stored beside the old script, if it has sha256 ${target.digest}.`,
    preconditions: [
      lockHeldOn(peer.address),
      withReads(
        donorReads(donors, { mayBeOld: true }),
        mandatoryCheck('script-source', 'The new script is at hand', (context) => {
          if (command(context)) return null;
          const advice = 'Pause, then start again with upgrade --from.';
          return msg`No host that answers has the script from ${describeSource(upgrade)}. ${advice}`;
        }),
      ),
    ],
    action: commandAction(command, { unchanged: [EXIT_HOST_UNCHANGED] }),
    postconditions: [targetScriptPresent([peer.address], target)],
    undo: nothingToUndo('weave.new is not in use'),
  });
};

const undoImages = nothingToUndo('the images are not in use');

/** Returns the step that pulls the release's images on a peer. If the pull fails, the step counts as skipped. */
export const pullImagesStep = (
  peer: HostConfig,
  { images }: ImageSupply,
  checks: readonly Check[] = [],
): Step =>
  step({
    ...supplyStepFields('pull', 'Pull the images on', 'pull images', peer),
    why: "Weave keeps running. A host that can't pull gets them through SSH in the next step.",
    optional: 'the images are copied through SSH instead',
    preconditions: [lockHeldOn(peer.address), ...checks, hasRoomForImages([peer.address], images)],
    action: commandAction(
      (context) => pullImages(peer, images.names(upgradeFactsOf(context, peer.address))),
      {
        fallback: { code: EXIT_HOST_UNCHANGED, step: `copy:${peer.address}`, couldNot: 'pull' },
      },
    ),
    postconditions: [targetImagesPresent([peer.address], images)],
    undo: undoImages,
  });

/** Returns the step that copies missing images from a donor to a peer through SSH. */
export const copyImagesStep = (peer: HostConfig, { images, donors }: ImageSupply, age: ReadingAge): Step => {
  const id = peer.address;
  const command = (context: CheckContext) => {
    const upgradeFacts = upgradeFactsOf(context, id);
    if (!upgradeFacts) return null;
    // A donor may have lost an image to a prune that the peer still has.
    const missing = imagesMissingOnHost(upgradeFacts, images);
    const copy = findImageCopy(context, reachableFirst(context, donors), upgradeFacts, missing);
    if (copy === null) return null;
    const { copied, dataImage } = copy;
    const feed = copied && { from: copied.from.address, command: sendImages(copied.from, copied.names) };
    const tag =
      dataImage === undefined
        ? undefined
        : { source: routerImageBeside(dataImage, images.version), name: dataImage };
    return loadImages(peer, feed, copied?.names ?? [], tag);
  };
  return step({
    ...supplyStepFields('copy', 'Copy missing images to', 'copy images', peer),
    why: 'They pass through this console, from a host that has them. Weave keeps running.',
    preconditions: [
      lockHeldOn(id),
      hasRoomForImages([id], images),
      withReads(
        donorReads(donors, age),
        mandatoryCheck('image-source', 'A host has the images', (context) => {
          const upgradeFacts = upgradeFactsOf(context, id);
          if (!upgradeFacts || command(context)) return null;
          const lacking = imagesWithoutDonor(
            context,
            donors,
            upgradeFacts,
            imagesMissingOnHost(upgradeFacts, images),
          );
          const advice = msg`Without a registry, bring the images to ${hostRef(id)} with docker load.`;
          return msg`No host has ${lacking} for ${upgradeFacts.architecture}. ${advice}`;
        }),
      ),
    ],
    action: commandAction(command, { unchanged: [EXIT_HOST_UNCHANGED] }),
    postconditions: [targetImagesPresent([id], images)],
    undo: undoImages,
  });
};

/**
 * Returns the steps that bring a release's script and images to the peers while weave keeps running. A
 * rollback needs the image steps, too, because the old images may have been pruned.
 */
export const distributeReleaseSteps = (peers: readonly HostConfig[], supply: Supply): readonly Step[] => {
  const { target, donors } = supply;
  const imageSupply = { images: imagesOfTarget(target), donors };
  return [
    ...(target.place === 'new' ? peers.map((peer) => placeScriptStep(peer, supply)) : []),
    ...peers.map((peer) => pullImagesStep(peer, imageSupply, [targetScriptPresent([peer.address], target)])),
    // The donors are read again only for the first peer. Doing so for each would take quadratic time.
    ...peers.map((peer, index) => copyImagesStep(peer, imageSupply, index === 0 ? {} : { mayBeOld: true })),
  ];
};
