import { type Message, msg } from '../../base/text/message.ts';
import { knownFact } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { isOlderVersion, isVersion, NEWER_API_SINCE } from '../release.ts';
import { dockerOf, isTooNew } from './docker-api.ts';
import { dockerObstacle } from './docker-obstacles.ts';
import { nextVersion } from './next-version.ts';

/** Returns the oldest API version that this version of Docker accepts by default. */
const oldestApiOf = (version: string): string => {
  if (isOlderVersion(version, '25')) return '1.12';
  if (isOlderVersion(version, '29')) return '1.24';
  if (isOlderVersion(version, '29.3')) return '1.44';
  // Docker 29.3 lowered the minimum again.
  return '1.40';
};

/**
 * Returns sentences that say which Docker a package update would install, and whether weave starts with that Docker.
 * Returns null if no update is known, or if the version of weave is not known.
 */
export const describeDockerUpdate = (facts: HostFacts): Message | null => {
  const version = facts.dockerUpdate;
  const weave = nextVersion(facts);
  if (version === undefined || !isVersion(weave)) return null;
  const oldestApi = oldestApiOf(version);
  const obstacle = dockerObstacle({ ...facts, docker: knownFact({ version, oldestApi }) });
  const update = `An update would bring Docker ${version}.`;
  if (obstacle === null) return `${update} Weave ${weave} starts with it.`;

  const warning = msg`${update} Weave ${weave} won't start with it. ${obstacle.remedy}`;
  // If the remedy is to set DOCKER_API_VERSION, the installed Docker may be too old for the new value.
  const installed = dockerOf(facts);
  if (installed && isTooNew(oldestApi, installed) && !isOlderVersion(weave, NEWER_API_SINCE))
    return msg`${warning} Do that after the update: Docker ${installed.version} refuses this value.`;
  return warning;
};

/**
 * Returns a warning that names the Docker versions that break these versions of weave, for a user who is about to
 * update packages. Returns null if none of `versions` is a release number.
 */
export const dockerUpgradeWarning = (versions: readonly string[]): string | null => {
  const releases = versions.filter(isVersion);
  const old = releases.find((version) => isOlderVersion(version, NEWER_API_SINCE));
  if (old !== undefined) return `Careful with updates: weave ${old} won't start on Docker 25 or later.`;
  return releases.length === 0
    ? null
    : 'Careful with updates: on Docker 29 or later weave may need DOCKER_API_VERSION.';
};
