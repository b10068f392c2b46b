import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import type { Docker } from '../facts/docker.ts';
import { knownValue } from '../facts/known.ts';
import type { HostFacts } from '../host-facts.ts';
import { isOlderVersion, isVersion, NEWER_API_SINCE, NEWEST_VERSION } from '../release.ts';
import { isTooNew, neededApi, spokenApis, withApiOption } from './docker-api.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, uncheckedObstacle } from './obstacle.ts';
import { analyzeStartup, launchVariable } from './startup.ts';

/** The API version that weave speaks before `NEWER_API_SINCE`. */
const OLD_WEAVE_API = '1.18';

const UPGRADE_FIRST = msg`Install weave ${NEWER_API_SINCE} or later first: ${consoleCommand('upgrade', '--download', NEWEST_VERSION)}.`;

const apiRemedy = (facts: HostFacts, docker: Docker): string => {
  const { variables } = analyzeStartup(facts);
  const apiSetting = variables.get(API_VARIABLE);
  // The variable is set in an environment `file`, at a `place` in the unit, or not at all.
  const { path } = apiSetting?.file ?? apiSetting?.place ?? facts.file;
  const api = neededApi(docker);
  if (api === null) return `Remove ${API_VARIABLE}, also from ${DOCKER_ARGS_VARIABLE}, in ${path}.`;
  const option = withApiOption('', api);
  return variables.get(DOCKER_ARGS_VARIABLE)?.value
    ? `Set ${API_VARIABLE}=${api} in ${path}, and give ${DOCKER_ARGS_VARIABLE} the option ${option}.`
    : `Set ${API_VARIABLE}=${api} and ${DOCKER_ARGS_VARIABLE}="${option}" in ${path}.`;
};

const refusal = (facts: HostFacts, docker: Docker, api: string) => (on: Message) =>
  msg`Weave ${nextVersion(facts) ?? ''} can't start with Docker ${docker.version} on ${on}: client version ${api} is too old.`;

const unknownFit = ({ version, oldestApi }: Docker): Obstacle =>
  uncheckedObstacle(
    (on) => msg`Whether weave starts with Docker ${version} on ${on} is not known.`,
    `It must speak API ${oldestApi}.`,
  );

/**
 * Returns why the Docker of a host refuses its release of weave, or may, whatever API version is set.
 * `newerWeave` is the advice on how to get another release.
 */
export const releaseObstacle = (facts: HostFacts, newerWeave: Message = UPGRADE_FIRST): Obstacle | null => {
  const docker = knownValue(facts.docker);
  if (docker === 'podman')
    return fatalObstacle((on) => msg`The docker command on ${on} is Podman, and weave needs Docker.`, '');
  if (docker === undefined)
    return uncheckedObstacle(
      (on) => msg`The version of Docker on ${on} is not known.`,
      'It may refuse weave.',
    );
  if (!isOlderVersion(OLD_WEAVE_API, docker.oldestApi)) return null;
  const weaveVersion = nextVersion(facts);
  if (!isVersion(weaveVersion)) return unknownFit(docker);
  if (!isOlderVersion(weaveVersion, NEWER_API_SINCE)) return null;
  return fatalObstacle(refusal(facts, docker, OLD_WEAVE_API), newerWeave);
};

/** Returns why the Docker of a host refuses weave with the files that the host has, or may; null if it accepts it. */
export const dockerObstacle = (facts: HostFacts): Obstacle | null => {
  const docker = knownValue(facts.docker);
  const ofRelease = releaseObstacle(facts);
  if (docker === undefined || docker === 'podman') return ofRelease;
  // The docker commands in the script of every release obey the variable.
  const apiSetting = launchVariable(facts, API_VARIABLE);
  if (apiSetting !== null && isTooNew(apiSetting, docker)) {
    const reason = `${API_VARIABLE} is ${apiSetting}, and this Docker takes at most ${docker.newestApi}`;
    return fatalObstacle(
      (on) => msg`Weave can't start with Docker ${docker.version} on ${on}: ${reason}.`,
      apiRemedy(facts, docker),
    );
  }
  if (ofRelease !== null) return ofRelease;
  const tooOld = spokenApis(facts).find((api) => isOlderVersion(api, docker.oldestApi));
  if (tooOld === undefined) return null;
  // The file may set the version.
  if (facts.file.state === 'unreadable') return unknownFit(docker);
  return fatalObstacle(refusal(facts, docker, tooOld), apiRemedy(facts, docker));
};
