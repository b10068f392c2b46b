import { msg } from '../../base/text/message.ts';
import { unsupported } from '../facts/fact-gaps.ts';
import { knownValue } from '../facts/known.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { isVersion } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, type ObstacleResult, uncheckedObstacle } from './obstacle.ts';
import { versionGap } from './setup-gaps.ts';

/** Returns an obstacle if the weave script is missing on the host. */
export const scriptObstacle = ({ start: { missingScript } }: HostFacts): Obstacle | null =>
  missingScript === null
    ? null
    : fatalObstacle((on) => msg`${missingScript} is not there on ${on}.`, 'Install weave first.');

/**
 * Returns an obstacle if Docker lacks, or may lack, the images for weave's next start. The obstacle is fatal only if an
 * image is missing while weave runs. Returns a gap if the version of the next start is not known.
 */
export const imageObstacle = (facts: HostFacts): ObstacleResult => {
  const images = knownValue(facts.images);
  const tag = nextVersion(facts);
  if (!isVersion(tag))
    return { ...(versionGap(facts) ?? unsupported(`weave ${tag} is no release`)), subject: 'images' };
  const remedy = 'Run weave setup there first.';
  if (images === undefined)
    return uncheckedObstacle((on) => msg`Whether the images of weave are on ${on} is not known.`, remedy);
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
