import { listHosts } from '../../../base/text/formatting.ts';
import {
  consoleCommand,
  hostRef,
  joinMessages,
  type Message,
  msg,
  shellRef,
} from '../../../base/text/message.ts';
import { knownFact, knownValue } from '../../../host/facts/known.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { FORK_SINCE, imageNames, isDataImage, isOlderVersion, type Release } from '../../../host/release.ts';
import { dockerObstacle } from '../../../host/startup/docker-obstacles.ts';
import { iptablesObstacle } from '../../../host/startup/iptables-obstacles.ts';
import {
  fatalObstacle,
  type Obstacle,
  possibleObstacle,
  undecidedObstacle,
} from '../../../host/startup/obstacle.ts';
import { launchVariable } from '../../../host/startup/startup.ts';
import { type ScriptPlace, scriptPlaces, type UpgradeFacts } from '../../../host/upgrade-facts.ts';
import { type Check, type CheckContext, check, checkOn, mandatory, readsOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { peerCheck } from '../reports.ts';
import { block, inconclusive, warn } from '../result.ts';
import { symptomId } from '../symptoms.ts';
import { checkObstacles } from './obstacles.ts';
import { IPTABLES_CHECK } from './start.ts';

// Checks for an upgrade. A release of weave is a shell script, and the Docker images that this script starts. A host
// has up to three scripts, each in a "place": the `installed` one, the `new` one that waits beside it as `weave.new`,
// and the `old` one that is kept as `weave.old` for a rollback.

const NO_REMEDY = '';

/** The release to install, and which script holds it on each host: `weave.new`, or `weave.old` for a rollback. */
export type TargetRelease = Release & { readonly place: 'new' | 'old' };

/** Returns what a host reported about its weave scripts and images, if that was read. */
export const upgradeFactsOf = (context: CheckContext, id: HostAddress): UpgradeFacts | undefined =>
  knownValue(lookUpHost(context, id).facts?.upgrade);

/**
 * Returns which of a host's weave scripts is the target release: `installed`, or else `target.place` (`weave.new` or
 * `weave.old`). Undefined if neither is. A rollback compares versions, not digests: each host gets its own old script
 * back.
 */
export const findTargetScriptPlace = (
  facts: UpgradeFacts | undefined,
  target: TargetRelease,
): ScriptPlace | undefined => {
  const isRollback = target.place === 'old';
  const isTarget = (script: Release | undefined) =>
    isRollback ? script?.version === target.version : script?.digest === target.digest;
  const candidates = scriptPlaces.filter((place) => place === 'installed' || place === target.place);
  return candidates.find((place) => isTarget(facts?.scripts[place]));
};

/** Returns the host's own script of the target release, if it has one. */
function findTargetScript(facts: UpgradeFacts | undefined, target: TargetRelease): Release | undefined {
  const place = findTargetScriptPlace(facts, target);
  return place && facts?.scripts[place];
}

/**
 * Returns the target release as the host's own copy of its weave script describes it, or `target` if the host
 * has no such script.
 */
export const targetReleaseOnHost = (context: CheckContext, id: HostAddress, target: TargetRelease): Release =>
  findTargetScript(upgradeFactsOf(context, id), target) ?? target;

/** The Docker images of one version of weave. Their `names` may depend on the settings of a host. */
export type ImageSet = {
  readonly version: string;
  readonly names: (upgradeFacts: UpgradeFacts | undefined) => readonly string[];
};

/** Returns the images that a host needs to run the target release, as its own copy of that script names them. */
export const imagesOfTarget = (target: TargetRelease): ImageSet => ({
  version: target.version,
  names: (upgradeFacts) => {
    const script = findTargetScript(upgradeFacts, target) ?? target;
    const dockerHubUser = upgradeFacts?.owner ?? script.owner;
    return imageNames(dockerHubUser, script.version);
  },
});

/**
 * Returns the images that `supplier` lacks for the architecture of `recipient`, which may be the same host.
 * Nothing runs in weavedb, so its architecture doesn't matter.
 */
const findMissingImages = (
  supplier: UpgradeFacts | undefined,
  recipient: UpgradeFacts,
  images: readonly string[],
): readonly string[] =>
  images.filter((image) => {
    if (isDataImage(image)) return !supplier?.images?.has(image);
    const imageArchitecture = supplier?.images?.get(image);
    return imageArchitecture !== recipient.architecture;
  });

/** Returns the images of the set that a host lacks for its own architecture. */
export const imagesMissingOnHost = (upgradeFacts: UpgradeFacts, images: ImageSet): readonly string[] =>
  findMissingImages(upgradeFacts, upgradeFacts, images.names(upgradeFacts));

/** Returns the first of `hosts` that has all these images for the architecture of `recipient`. */
const findImageHolder = (
  context: CheckContext,
  hosts: readonly HostConfig[],
  recipient: UpgradeFacts,
  images: readonly string[],
): HostConfig | undefined =>
  hosts.find(
    ({ address }) => findMissingImages(upgradeFactsOf(context, address), recipient, images).length === 0,
  );

/** How a host gets its missing images without a registry. */
export type ImageCopy = {
  /** The images that it gets from another host, if any. */
  readonly copied: { readonly from: HostConfig; readonly names: readonly string[] } | null;
  /** Set if no host has the image of weavedb. Nothing runs in that, so any image under its name will do. */
  readonly dataImage?: string;
};

/** Returns how `recipient` can get these images from one of `hosts`; null if it can't. */
export function findImageCopy(
  context: CheckContext,
  hosts: readonly HostConfig[],
  recipient: UpgradeFacts,
  missing: readonly string[],
): ImageCopy | null {
  const copyOf = (names: readonly string[]) => {
    const from = findImageHolder(context, hosts, recipient, names);
    return from ? { from, names } : null;
  };
  const whole = copyOf(missing);
  if (whole) return { copied: whole };
  const dataImage = missing.find(isDataImage);
  if (dataImage === undefined) return null;
  if (missing.length === 1) return { copied: null, dataImage };
  const copied = copyOf(missing.filter((name) => name !== dataImage));
  return copied && { copied, dataImage };
}

/** Returns the images for whose lack `findImageCopy` has found no way. */
export function imagesWithoutDonor(
  context: CheckContext,
  hosts: readonly HostConfig[],
  recipient: UpgradeFacts,
  missing: readonly string[],
): string {
  const needed = missing.filter((name) => !isDataImage(name));
  const nowhere = needed.filter((name) => !findImageHolder(context, hosts, recipient, [name]));
  return nowhere.length > 0 ? nowhere.join(' or ') : `both ${needed.join(' and ')}`;
}

/** Whether Docker reported its images and its architecture. */
const hasImageFacts = (upgradeFacts?: UpgradeFacts): upgradeFacts is UpgradeFacts =>
  Boolean(upgradeFacts?.images && upgradeFacts.architecture);

/** Creates a check that looks for an obstacle to the upgrade on each host. `running` is the version that it has now. */
export const upgradeObstacleCheck = (
  id: string,
  title: Message,
  ids: readonly HostAddress[],
  obstacle: (upgradeFacts: UpgradeFacts, facts: HostFacts, running: string | undefined) => Obstacle | null,
): Check =>
  checkOn(readsOn(ids, 'starts', 'upgrade'), id, title, (context) =>
    checkObstacles(
      ids.map((host) => lookUpHost(context, host)),
      (facts, { report }) => {
        const upgrade = knownValue(facts.upgrade);
        if (!hasImageFacts(upgrade))
          return undecidedObstacle((on) => msg`Docker on ${on} doesn't list its images.`);
        return obstacle(upgrade, facts, report?.version ?? upgrade.scripts.installed?.version);
      },
    ),
  );

/**
 * Checks that every host has the target release's script, either installed or beside it as `weave.new` or
 * `weave.old`.
 */
export const targetScriptPresent = (ids: readonly HostAddress[], target: TargetRelease): Check => {
  const { version, place } = target;
  const missing =
    place === 'old'
      ? fatalObstacle(
          (on) => msg`No weave.old of ${version} is on ${on}.`,
          msg`Upgrade to the old script instead: ${consoleCommand('upgrade', '--from', 'FILE')}.`,
        )
      : fatalObstacle((on) => msg`No weave.new with the checksum of the plan is on ${on}.`, NO_REMEDY);
  const title = `The script of ${version} is there`;
  return mandatory(
    upgradeObstacleCheck('next-script', title, ids, (upgradeFacts) =>
      findTargetScriptPlace(upgradeFacts, target) ? null : missing,
    ),
  );
};

export const targetScriptInstalled = (id: HostAddress, target: TargetRelease): Check => {
  const title = msg`${hostRef(id)} has the script of ${target.version}`;
  return upgradeObstacleCheck('script-installed', title, [id], (upgradeFacts) => {
    if (findTargetScriptPlace(upgradeFacts, target) === 'installed') return null;
    return fatalObstacle((on) => msg`${on} still has another weave script.`, NO_REMEDY);
  });
};

export const weaveContainerRemoved = (id: HostAddress): Check =>
  checkOn([id], 'container-gone', msg`The stopped container is gone on ${hostRef(id)}`, (context) => {
    const { container } = lookUpHost(context, id);
    if (container === null)
      return inconclusive(msg`Whether the container weave is still on ${hostRef(id)} is not known.`);
    if (container.status === 'absent') return null;
    return msg`The container weave is still on ${hostRef(id)}. Run ${shellRef('docker rm weave')} there to see why.`;
  });

/** Checks that every host has the Docker images of the target release, for its own architecture. */
export const targetImagesPresent = (ids: readonly HostAddress[], images: ImageSet): Check =>
  mandatory(
    upgradeObstacleCheck('next-images', `The images of ${images.version} are there`, ids, (upgradeFacts) => {
      const missing = imagesMissingOnHost(upgradeFacts, images);
      if (missing.length === 0) return null;
      return fatalObstacle(
        (on) => msg`Docker on ${on} lacks ${missing.join(', ')} for ${upgradeFacts.architecture}.`,
        NO_REMEDY,
      );
    }),
  );

export const runsVersion = (id: HostAddress, { version }: Release): Check =>
  peerCheck(block)(id, symptomId('runs', id), msg`${hostRef(id)} runs weave ${version}`, (report) =>
    report.version === version ? null : msg`${hostRef(id)} runs weave ${report.version}, not ${version}.`,
  );

/**
 * The free disk space that loading the images needs. Docker unpacks an archive first, so they need their size
 * twice.
 */
const ROOM_MIB = 512;

/** Checks that every host that lacks images of the target release has the disk space to load them. */
export const hasRoomForImages = (ids: readonly HostAddress[], images: ImageSet): Check =>
  upgradeObstacleCheck('image-room', 'Docker has room for the images', ids, (upgradeFacts, facts) => {
    const disk = knownValue(facts.disk);
    if (!disk || disk.freeKib >= ROOM_MIB * 1024) return null;
    if (imagesMissingOnHost(upgradeFacts, images).length === 0) return null;
    return fatalObstacle(
      (on) => msg`The disk of ${disk.folder} on ${on} is too full for the images.`,
      `Free ${ROOM_MIB} MiB there first.`,
    );
  });

/** Checks that the target release works with each host's Docker, and that each unit will really launch that release. */
export const targetReleaseWillStart = (
  ids: readonly HostAddress[],
  { version }: Release,
): readonly Check[] => [
  upgradeObstacleCheck('docker-fits', `Docker and weave ${version} fit together`, ids, (_, facts) =>
    dockerObstacle({ ...facts, scriptVersion: knownFact(version) }),
  ),
  upgradeObstacleCheck(
    'unit-follows',
    `The unit will start weave ${version}`,
    ids,
    ({ owner: dockerHubUser, otherScript }, facts) => {
      const removeSetting = 'Remove that setting first.';
      const pinned =
        knownValue(facts.launchImages)?.pinnedTag ?? launchVariable(facts, 'WEAVE_VERSION') ?? version;
      if (pinned !== version)
        return fatalObstacle(
          (on) => msg`WEAVE_VERSION keeps ${on} on ${pinned}, with any script.`,
          removeSetting,
        );
      // Releases from `FORK_SINCE` on are published by a fork, not by weaveworks.
      if (dockerHubUser === 'weaveworks' && !isOlderVersion(version, FORK_SINCE))
        return fatalObstacle(
          (on) => msg`DOCKERHUB_USER on ${on} is weaveworks, which has no ${version}.`,
          removeSetting,
        );
      // `otherScript` is set if the unit launches another script than the one in the config, which is upgraded.
      if (otherScript === null) return null;
      return fatalObstacle(
        (on) => msg`The unit on ${on} launches ${otherScript}.`,
        'Set "weave" in the config to that path.',
      );
    },
  ),
];

/** Returns what speaks against going from `running` to `version`: a skipped major version, or a downgrade. */
function versionStepObstacle(
  running: string,
  version: string,
  place: TargetRelease['place'],
): Obstacle | null {
  const runningMajor = Number.parseInt(running, 10);
  const targetMajor = Number.parseInt(version, 10);
  if (Math.abs(targetMajor - runningMajor) > 1)
    return fatalObstacle(
      (on) => msg`Weave ${version} can't link with ${running} on ${on}: only neighboring major versions do.`,
      `Bring all peers to ${runningMajor + Math.sign(targetMajor - runningMajor)}.x first.`,
    );
  if (place === 'new' && isOlderVersion(version, running))
    return possibleObstacle(
      (on) => msg`Weave ${version} is older than ${running} on ${on}.`,
      'That is a downgrade.',
    );
  return null;
}

/**
 * Checks that the target release may follow the running version and fits each host's iptables. It warns of a downgrade
 * and of mixed architectures. Only the plan runs these checks.
 */
export const targetReleaseCompatible = (
  ids: readonly HostAddress[],
  { version, place }: TargetRelease,
): readonly Check[] => [
  mandatory(
    upgradeObstacleCheck('version-step', `Weave ${version} may follow what runs`, ids, (_, __, running) =>
      versionStepObstacle(running ?? version, version, place),
    ),
  ),
  upgradeObstacleCheck(...IPTABLES_CHECK, ids, (_, facts) => iptablesObstacle(facts, version)),
  check('architectures', 'All hosts have the same architecture', (context) => {
    const hostsByArchitecture = Map.groupBy(ids, (id) => upgradeFactsOf(context, id)?.architecture);
    const kinds: Message[] = [];
    for (const [architecture, hosts] of hostsByArchitecture) {
      if (architecture) kinds.push(msg`${architecture} on ${listHosts(hosts)}`);
    }
    if (kinds.length < 2) return null;
    return warn(
      msg`The architectures differ: ${joinMessages(kinds, ', ')}. Each needs a host that has the images or can pull them.`,
    );
  }),
];
