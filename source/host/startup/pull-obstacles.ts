import { commandLines, type Message, msg, shellRef } from '../../base/text/message.ts';
import { gapIn, type HostGap, unsupported } from '../facts/fact-gaps.ts';
import type { Fetch } from '../facts/images.ts';
import { knownValue } from '../facts/known.ts';
import { formatLocation } from '../files/unit-directives.ts';
import { type HostFacts, hasDataVolume, isContainerRunning } from '../host-facts.ts';
import { DATA_IMAGE, imageNames, isDataImage, isImageName } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type ObstacleResult, possibleObstacle, uncheckedObstacle } from './obstacle.ts';
import { versionGap } from './setup-gaps.ts';
import { routerName } from './startup.ts';

// What weave would have to pull or download while it is down.

/** Returns the tag of the images of the next launch; null if it is not known. */
function nextTag(facts: HostFacts): string | null {
  const version = knownValue(facts.launchImages)?.pinnedTag ?? nextVersion(facts);
  if (version === null || !isImageName(version)) return null;
  return version === 'unreleased' ? 'latest' : version;
}

/** Returns the images of the next launch that Docker is known to lack. They have no owner if that is not known. */
function findMissingImages(facts: HostFacts): readonly string[] {
  const present = knownValue(facts.images);
  const launch = knownValue(facts.launchImages);
  const tag = nextTag(facts);
  if (!present || tag === null) return [];
  const missing = [`weave:${tag}`, `weaveexec:${tag}`].filter((name) => !present.includes(name));
  if (launch?.hasDataImage === false) missing.push(DATA_IMAGE);
  return missing.map((name) => (launch ? `${launch.owner}/${name}` : name));
}

function imageGap(facts: HostFacts): HostGap | null {
  if (nextTag(facts) !== null) return gapIn(facts, 'launchImages');
  return { ...(versionGap(facts) ?? unsupported('their tag is not known')), subject: 'images' };
}

/**
 * Returns how to get these images. A launch only wants some image to have the name of weavedb's, so the earlier one
 * that its container still holds will do. That needs no registry, and no prune deletes it again.
 */
function adviceToFetch(facts: HostFacts, missing: readonly string[]): Message {
  if (!facts.launchImages.known) return 'Run weave setup there first.';
  const dataContainer = `${routerName(facts)}db`;
  const canTag = (name: string) => isDataImage(name) && hasDataVolume(facts);
  const commands = missing.map((name) =>
    canTag(name)
      ? `docker tag $(docker inspect -f '{{.Image}}' --type container ${dataContainer}) ${name}`
      : `docker pull ${name}`,
  );
  if (missing.every(canTag))
    return msg`The image of the container ${dataContainer} will do. Run there:${commandLines(commands)}`;
  return msg`Run there:${commandLines(commands)}Without a registry, use docker save on a host that has the image, and docker load here.`;
}

/** Returns an obstacle if Docker lacks, or may lack, an image that `weave launch` would then pull. */
export function imageObstacle(facts: HostFacts): ObstacleResult {
  if (!facts.images.known)
    return uncheckedObstacle(
      (on) => msg`Whether the images of weave are on ${on} is not known.`,
      msg`Check it with ${shellRef('docker images')}.`,
    );
  const missing = findMissingImages(facts);
  if (missing.length === 0) return imageGap(facts);
  return {
    because: (on) =>
      msg`Docker on ${on} has no image ${missing.join(' or ')}. Weave stays down if the pull fails.`,
    remedy: adviceToFetch(facts, missing),
    // A stopped weave loses nothing by trying.
    weight: isContainerRunning(facts) ? 'fatal' : 'doubt',
  };
}

/** Returns an obstacle if Docker lacks the image in which `weave stop` runs. */
export function stopImageObstacle(facts: HostFacts): ObstacleResult {
  if (!isContainerRunning(facts)) return null;
  const image = findMissingImages(facts).find((name) => name.includes('weaveexec:'));
  if (image === undefined) return imageGap(facts);
  return fatalObstacle(
    (on) => msg`Docker on ${on} has no image ${image}, which weave needs in order to stop.`,
    adviceToFetch(facts, [image]),
  );
}

const describeFetch = (fetch: Fetch): string => {
  const command =
    fetch.command === 'docker run' ? 'docker run with an image that may be missing' : fetch.command;
  return `${command} (${formatLocation(fetch)})`;
};

const MOST_FETCHES_NAMED = 4;

const SETUP = 'weave setup';

/** Returns the images that `weave setup` pulls on one of these occasions; none if it doesn't run, or they are not known. */
export function imagesOfSetup(
  facts: HostFacts,
  occasions: readonly Fetch['runsAt'][] = ['start', 'boot'],
): readonly string[] {
  const runs = knownValue(facts.fetches)?.some(
    ({ command, runsAt, isSuspected }) => command === SETUP && !isSuspected && occasions.includes(runsAt),
  );
  const [launch, tag] = [knownValue(facts.launchImages), nextTag(facts)];
  return runs && launch && tag !== null ? imageNames(launch.owner, tag) : [];
}

/**
 * Returns an obstacle if weave's start, or the boot before it, runs commands that need a registry or another server. A
 * running weave must not be stopped for one that is known to end the start, apart from a `weave setup` whose pull `isTried` first.
 */
export function fetchObstacle(facts: HostFacts, occasion: Fetch['runsAt'], isTried = true): ObstacleResult {
  const all = knownValue(facts.fetches);
  // One check names the gap for both.
  if (all === undefined) return occasion === 'start' ? gapIn(facts, 'fetches') : null;
  const isRunning = isContainerRunning(facts);
  const isCovered = ({ command }: Fetch) =>
    command === SETUP && isRunning && isTried && imagesOfSetup(facts).length > 0;
  const open = all.filter((fetch) => fetch.runsAt === occasion && !isCovered(fetch));
  const fatal = open.filter(({ isSuspected }) => !isSuspected);
  const commands = [...new Set((fatal.length > 0 ? fatal : open).map(describeFetch))];
  if (commands.length === 0) return null;
  const named =
    commands.slice(0, MOST_FETCHES_NAMED).join(', ') +
    (commands.length > MOST_FETCHES_NAMED ? ' and more' : '');
  const when = occasion === 'start' ? 'start of weave' : 'boot';
  const isOnlyDocker = all.every(({ command }) => /^(?:docker|weave) /.test(command));
  const server = isOnlyDocker ? 'registry' : 'server';
  if (fatal.length === 0)
    return possibleObstacle(
      (on) => msg`A ${when} on ${on} may run ${named}. Whether weave starts after a failure is not known.`,
      `If it needs the ${server}, check that this answers there.`,
    );
  const risk = (on: Message) =>
    msg`Each ${when} on ${on} runs ${named}. Weave stays down if that fails, as it does while the ${server} is away.`;
  const cure = `remove that command${isOnlyDocker ? ', or let it fail by - or || true' : ''}`;
  return isRunning
    ? fatalObstacle(risk, `The console can't try that before the stop. First ${cure}.`)
    : possibleObstacle(risk, `Check that the ${server} answers there, or first ${cure}.`);
}
