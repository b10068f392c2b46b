import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import type { Docker, HostFacts } from '../host-facts.ts';
import {
  compareNumerically,
  isOlderVersion,
  isVersion,
  NEWER_API_SINCE,
  NEWEST_VERSION,
} from '../release.ts';
import { withCopiedFiles } from './copied-files.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, obstacleKey, possibleObstacle } from './obstacle.ts';
import { analyzeStartup, launchVariable } from './startup.ts';

// Docker refuses a client whose API version is outside its range. Weave has two such clients: the `weave` script, and
// the router in weave's container. DOCKER_API_VERSION sets the version of the script, and reaches the router only if
// WEAVE_DOCKER_ARGS passes it on (`isApiPassed`).

const API_VARIABLE = 'DOCKER_API_VERSION';
/** The API version that weave speaks since `NEWER_API_SINCE`, if nothing is set. */
const DEFAULT_API = '1.24';
/** The API version that weave speaks before `NEWER_API_SINCE`. */
const OLD_WEAVE_API = '1.18';

/** Returns the Docker of a host; null if it is not known, or is Podman. */
export const dockerOf = ({ start: { docker } }: HostFacts): Docker | null =>
  docker === 'podman' ? null : docker;

/** Whether this API version is above the range that the Docker accepts. */
export const isTooNew = (api: string, { newestApi }: Docker): boolean =>
  newestApi !== undefined && isOlderVersion(newestApi, api);

/**
 * Returns advice on the API version that suits this Docker, and also the Docker of `source`, whose files this host
 * gets.
 */
const apiRemedy = (facts: HostFacts, docker: Docker, source?: HostFacts): string => {
  const sourceDocker = source && dockerOf(source);
  const dockers = sourceDocker ? [docker, sourceDocker] : [docker];
  // Each Docker has a minimum version, so the highest minimum is the lowest version that can suit all.
  const minimums = dockers.map(({ oldestApi }) => oldestApi).toSorted(compareNumerically);
  const api = minimums.at(-1) ?? DEFAULT_API;
  const apiSetting = analyzeStartup(facts).variables.get(API_VARIABLE);
  // The variable is set in an environment `file`, at a `place` in the unit, or not at all.
  const whereSet = apiSetting?.file ?? apiSetting?.place;
  const { path } = whereSet ?? facts.file;
  const place = source ? `${path} on ${source.hostname}, which is copied` : path;
  if (source && dockers.some((candidate) => isTooNew(api, candidate)))
    return (
      `The files are copied from ${source.hostname}, and no API version suits both Dockers. ` +
      'Update the older Docker first.'
    );
  return isOlderVersion(DEFAULT_API, api)
    ? `Set ${API_VARIABLE}=${api} and WEAVE_DOCKER_ARGS="-e ${API_VARIABLE}=${api}" in ${place}.`
    : `Remove ${API_VARIABLE}, also from WEAVE_DOCKER_ARGS, in ${place}.`;
};

/**
 * Returns why the Docker of a host refuses weave, or may; null if it accepts it. If the files in `facts` are copies,
 * `source` is the host that they come from.
 */
export const dockerObstacle = (facts: HostFacts, source?: HostFacts): Obstacle | null => {
  const { docker } = facts.start;
  if (docker === 'podman')
    return fatalObstacle((on) => msg`The docker command on ${on} is Podman, and weave needs Docker.`, '');
  if (docker === null)
    return possibleObstacle(
      (on) => msg`The version of Docker on ${on} is not known.`,
      'It may refuse weave.',
    );
  const { version, newestApi } = docker;
  // The docker commands in the script of every release obey the variable.
  const apiSetting = launchVariable(facts, API_VARIABLE);
  if (apiSetting !== null && isTooNew(apiSetting, docker)) {
    const reason = `${API_VARIABLE} is ${apiSetting}, and this Docker takes at most ${newestApi}`;
    return fatalObstacle(
      (on) => msg`Weave can't start with Docker ${version} on ${on}: ${reason}.`,
      apiRemedy(facts, docker, source),
    );
  }
  return oldApiObstacle(facts, docker, apiSetting, source);
};

/** Returns an obstacle if weave's API version is, or may be, too old. `apiSetting` is its DOCKER_API_VERSION. */
const oldApiObstacle = (
  facts: HostFacts,
  docker: Docker,
  apiSetting: string | null,
  source?: HostFacts,
): Obstacle | null => {
  const { version, oldestApi } = docker;
  const accepts = (api: string) => !isOlderVersion(api, oldestApi);
  if (accepts(OLD_WEAVE_API)) return null;
  const weaveVersion = nextVersion(facts);
  // If Docker refuses the default API, a newer weave needs DOCKER_API_VERSION, which an unreadable file may set.
  const dependsOnUnreadableFile = (release: string) =>
    facts.file.state === 'unreadable' && !isOlderVersion(release, NEWER_API_SINCE) && !accepts(DEFAULT_API);
  if (!isVersion(weaveVersion) || dependsOnUnreadableFile(weaveVersion))
    return possibleObstacle(
      (on) => msg`Whether weave starts with Docker ${version} on ${on} is not known.`,
      `It must speak API ${oldestApi}.`,
    );
  const refuses = (api: string) => (on: Message) =>
    msg`Weave ${weaveVersion} can't start with Docker ${version} on ${on}: client version ${api} is too old.`;
  if (isOlderVersion(weaveVersion, NEWER_API_SINCE))
    return fatalObstacle(
      refuses(OLD_WEAVE_API),
      msg`Install weave ${NEWER_API_SINCE} or later first: ${consoleCommand('upgrade', '--download', NEWEST_VERSION)}.`,
    );
  const scriptApi = apiSetting ?? DEFAULT_API;
  const routerApi = facts.start.isApiPassed ? scriptApi : DEFAULT_API;
  if (!accepts(scriptApi)) return fatalObstacle(refuses(scriptApi), apiRemedy(facts, docker, source));
  if (!accepts(routerApi)) return fatalObstacle(refuses(routerApi), apiRemedy(facts, docker, source));
  return null;
};

/** Returns a key that is the same for hosts that set the Docker API version alike. */
const apiSettingKey = (facts: HostFacts): string =>
  `${launchVariable(facts, API_VARIABLE)} ${facts.start.isApiPassed}`;

/**
 * Returns the obstacle that a host would newly get from the Docker API version in the files of `source`; null if none.
 */
export const copiedApiObstacle = (target: HostFacts, source: HostFacts): Obstacle | null => {
  if (apiSettingKey(target) === apiSettingKey(source)) return null;
  const obstacle = dockerObstacle(withCopiedFiles(target, source), source);
  const existsAlready =
    obstacle?.weight === 'fatal' && obstacleKey(obstacle) === obstacleKey(dockerObstacle(target));
  return existsAlready ? null : obstacle;
};

/**
 * Returns the variables that differ between these hosts because only some of their Dockers need them.
 * Making them the same would stop weave.
 */
export const dockerSpecificVariables = (hosts: readonly HostFacts[]): readonly string[] => {
  const isNeeded = hosts.some((facts) =>
    isOlderVersion(DEFAULT_API, dockerOf(facts)?.oldestApi ?? DEFAULT_API),
  );
  return isNeeded && new Set(hosts.map(apiSettingKey)).size > 1 ? [API_VARIABLE, 'WEAVE_DOCKER_ARGS'] : [];
};
