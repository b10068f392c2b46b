import { msg } from '../../base/text/message.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { isVersion } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, possibleObstacle } from './obstacle.ts';

/** Returns an obstacle if the weave script is missing on the host. */
export const scriptObstacle = ({ start: { missingScript } }: HostFacts): Obstacle | null =>
  missingScript === null
    ? null
    : fatalObstacle((on) => msg`${missingScript} is not there on ${on}.`, 'Install weave first.');

/**
 * Returns an obstacle if Docker lacks, or may lack, the images for weave's next start. The obstacle is fatal only if an
 * image is missing while weave runs. Returns null if the version of the next start is not known.
 */
export const imageObstacle = (facts: HostFacts): Obstacle | null => {
  const { images } = facts.start;
  const tag = nextVersion(facts);
  if (!isVersion(tag)) return null;
  const remedy = 'Run weave setup there first.';
  if (images === null)
    return possibleObstacle((on) => msg`Whether the images of weave are on ${on} is not known.`, remedy);
  const missing = [`weave:${tag}`, `weaveexec:${tag}`].filter((image) => !images.includes(image));
  if (missing.length === 0) return null;
  return {
    because: (on) =>
      msg`Docker on ${on} has no image ${missing.join(' or ')}. Weave stays down if the pull fails.`,
    remedy,
    // A stopped weave loses nothing by trying.
    weight: isContainerRunning(facts) ? 'fatal' : 'doubt',
  };
};

/**
 * The free space that Docker needs. Each start makes new containers, but they are small, so only a full disk counts.
 */
const LEAST_FREE_MIB = 16;

/** Returns an obstacle if Docker's disk is full, or if its free space is not known. */
export const diskObstacle = ({ start: { disk } }: HostFacts): Obstacle | null => {
  if (disk === null)
    return possibleObstacle(
      (on) => msg`Docker's free disk space on ${on} is not known.`,
      'Check it with df.',
    );
  if (disk.freeKib >= LEAST_FREE_MIB * 1024) return null;
  return fatalObstacle(
    (on) => msg`The disk of ${disk.folder} on ${on} is full: less than ${LEAST_FREE_MIB} MiB are free.`,
    'Make room for Docker first.',
  );
};
