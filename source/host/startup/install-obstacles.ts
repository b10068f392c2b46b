import { msg } from '../../base/text/message.ts';
import { isReadAsRoot } from '../facts/account.ts';
import { unsupported } from '../facts/fact-gaps.ts';
import { knownValue } from '../facts/known.ts';
import { displayPath } from '../files/unit-directives.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { isVersion } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, type ObstacleResult, uncheckedObstacle } from './obstacle.ts';
import { versionGap } from './setup-gaps.ts';
import { analyzeStartup } from './startup.ts';

/** Returns an obstacle if the weave script is missing on the host. */
export const scriptObstacle = ({ start: { missingScript } }: HostFacts): Obstacle | null =>
  missingScript === null
    ? null
    : fatalObstacle((on) => msg`${missingScript} is not there on ${on}.`, 'Install weave first.');

/** Returns an obstacle if the script that the unit launches is gone. The facts of polling are enough for that. */
export function lostScriptObstacle(facts: HostFacts): Obstacle | null {
  const { scriptVersion, setup } = facts;
  // Without root, a script in a closed folder seems to be missing.
  if (scriptVersion.known || scriptVersion.reason !== 'missing' || !isReadAsRoot(facts)) return null;
  const launched = analyzeStartup(facts).launch?.script.text;
  if (!launched?.startsWith('/') || !setup?.script?.endsWith(launched)) return null;
  return fatalObstacle(
    (on) => msg`The unit on ${on} runs ${displayPath(launched)}, which is not there.`,
    'Copy the weave script of the same version there from another peer.',
  );
}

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
