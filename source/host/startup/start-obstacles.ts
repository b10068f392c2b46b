import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts, listNames } from '../../base/text/formatting.ts';
import { changeRef, consoleCommand, type Message, messageKey, msg } from '../../base/text/message.ts';
import { rangesOverlap } from '../address.ts';
import { describeHiddenNames } from '../files/redaction.ts';
import type { Docker, FileFlaw, HostFacts } from '../host-facts.ts';
import { isContainerRunning } from '../host-facts.ts';
import type { HostAddress } from '../inventory.ts';
import {
  compareNumerically,
  iptablesBackend,
  isOlderVersion,
  isVersion,
  LAST_WITH_LEGACY,
  NEWER_API_SINCE,
  NEWEST_VERSION,
} from '../release.ts';
import { analyzeStartup, launchOption, launchVariable } from './startup.ts';

/** A reason why weave won't start on a host, or not as its files say. It is shown to the user. */
export type Obstacle = {
  /** Returns the explanation, given the names of the hosts that have the obstacle. */
  readonly because: (hosts: Message) => Message;
  /** What the user should do about it. */
  readonly remedy: Message;
  /** `fatal`: the problem is certain. `doubt`: weave may start all the same. */
  readonly weight: 'fatal' | 'doubt';
};

type SharedObstacle = Omit<Obstacle, 'because'> & {
  readonly because: Message;
  readonly hosts: readonly HostAddress[];
};

/** Returns a key that is the same for equal obstacles on different hosts: the explanation without host names. */
const obstacleKey = (obstacle: Obstacle | null) => messageKey(obstacle?.because(''));

/** Groups equal obstacles, and returns each once with all hosts that have it. */
export const groupObstacles = (
  found: readonly (readonly [HostAddress, Obstacle | null])[],
): readonly SharedObstacle[] =>
  groupsBy(found, ([, obstacle]) => obstacleKey(obstacle)).flatMap((group) => {
    const [, obstacle] = group[0];
    const hosts = group.map(([id]) => id);
    return obstacle ? { ...obstacle, hosts, because: obstacle.because(listHosts(hosts)) } : [];
  });

type ObstacleFactory = (because: Obstacle['because'], remedy: Message) => Obstacle;

/** Creates an `Obstacle` of weight `fatal`: the problem is certain. */
export const fatalObstacle: ObstacleFactory = (because, remedy) => ({ because, remedy, weight: 'fatal' });
/** Creates an `Obstacle` of weight `doubt`: weave may start all the same. */
export const possibleObstacle: ObstacleFactory = (because, remedy) => ({ because, remedy, weight: 'doubt' });

/**
 * Returns the version of weave that the next start uses: WEAVE_VERSION, or else that of the script; null if not known.
 */
export const nextVersion = (facts: HostFacts): string | null =>
  launchVariable(facts, 'WEAVE_VERSION') ?? (facts.scriptVersion.known ? facts.scriptVersion.value : null);

// Docker refuses a client whose API version is outside its range. Weave has two such clients: the `weave` script, and
// the router in weave's container. DOCKER_API_VERSION sets the version of the script, and reaches the router only if
// WEAVE_DOCKER_ARGS passes it on (`isApiPassed`).

const API_VARIABLE = 'DOCKER_API_VERSION';
/** The API version that weave speaks since `NEWER_API_SINCE`, if nothing is set. */
const DEFAULT_API = '1.24';
/** The API version that weave speaks before `NEWER_API_SINCE`. */
const OLD_WEAVE_API = '1.18';

const dockerOf = ({ start: { docker } }: HostFacts): Docker | null => (docker === 'podman' ? null : docker);
const isTooNew = (api: string, { newestApi }: Docker): boolean =>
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
  const weave = nextVersion(facts);
  // Such a release starts only with DOCKER_API_VERSION, which the unreadable file may or may not set.
  const dependsOnUnreadableFile = (release: string) =>
    facts.file.state === 'unreadable' && !isOlderVersion(release, NEWER_API_SINCE) && !accepts(DEFAULT_API);
  if (!isVersion(weave) || dependsOnUnreadableFile(weave))
    return possibleObstacle(
      (on) => msg`Whether weave starts with Docker ${version} on ${on} is not known.`,
      `It must speak API ${oldestApi}.`,
    );
  const refuses = (api: string) => (on: Message) =>
    msg`Weave ${weave} can't start with Docker ${version} on ${on}: client version ${api} is too old.`;
  if (isOlderVersion(weave, NEWER_API_SINCE))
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
  const obstacle = dockerObstacle({ ...facts, start: { ...facts.start, docker: { version, oldestApi } } });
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
 * Returns an obstacle if this weave and its host use different kinds of iptables.
 * The router then puts its rules in other tables than Docker's, or dies at its start.
 */
export const iptablesObstacle = (facts: HostFacts, weave = nextVersion(facts)): Obstacle | null => {
  const { iptables } = facts.start;
  if (!isVersion(weave)) return null;
  if (iptablesBackend(weave) === 'legacy') {
    if (iptables !== 'nft' || !facts.start.needsWeaveRules) return null;
    const risk = "Docker's policy may then drop all packets between containers.";
    return possibleObstacle(
      (on) => msg`iptables on ${on} uses nf_tables, and weave ${weave} writes legacy rules. ${risk}`,
      'Switch the host to iptables-legacy and reboot it first, or use weave 2.9.0 or later.',
    );
  }
  if (iptables === null)
    return possibleObstacle(
      (on) => msg`The iptables backend on ${on} is not known, and weave ${weave} needs nft.`,
      'Check that iptables -V there says nf_tables.',
    );
  if (iptables !== 'legacy') return null;
  const risk = 'Weave may not start, or traffic may be dropped.';
  return possibleObstacle(
    (on) => msg`iptables on ${on} is legacy, and weave ${weave} always uses nft. ${risk}`,
    `Use weave ${LAST_WITH_LEGACY}, or switch the host to iptables-nft and reboot it first.`,
  );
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

/** The address range that weave uses without `--ipalloc-range`. */
export const DEFAULT_RANGE = '10.32.0.0/12';

/**
 * Returns an obstacle if a route of the host overlaps weave's address range.
 * `running` is the range that the cluster uses.
 * `weave launch` refuses an overlap with its default range, and only warns of one with a given range.
 */
export const routeObstacle = memoize((facts: HostFacts, running: string | null): Obstacle | null => {
  const { routes, file, start } = facts;
  const option = launchOption(facts, 'ipalloc-range');
  const range = option ?? running ?? DEFAULT_RANGE;
  const overlapping = routes.known ? routes.value.filter((route) => rangesOverlap(route, range)) : [];
  if (overlapping.length === 0) return null;
  const overlap = (on: Message) =>
    msg`The route to ${listNames(overlapping)} on ${on} overlaps weave's range ${range}.`;
  const remedy = 'Delete the route, or give all peers another --ipalloc-range.';
  const mayHaveExplicitRange =
    option !== null || start.isRangeGiven || range !== DEFAULT_RANGE || file.state === 'unreadable';
  if (mayHaveExplicitRange)
    return possibleObstacle((on) => msg`${overlap(on)} Traffic may go the wrong way.`, remedy);
  return fatalObstacle((on) => msg`${overlap(on)} Weave can't start there.`, remedy);
});

/** Returns an obstacle if there are names in PEERS that don't resolve on a host. */
export const nameObstacle = (unresolved: readonly string[]): Obstacle | null => {
  if (unresolved.length === 0) return null;
  const names = listNames(unresolved.toSorted());
  const verb = unresolved.length === 1 ? "doesn't" : "don't";
  return fatalObstacle(
    (on) => msg`${names} ${verb} resolve on ${on} by /etc/hosts or DNS, so weave can't start there.`,
    'Use addresses in PEERS, or fix name resolution there.',
  );
};

/** Before this version of systemd, a comment that ends with a backslash continues on the next line. */
const COMMENTS_END_SINCE = 254;

const FLAWS: Readonly<Record<FileFlaw['kind'], { readonly what: string; readonly remedy: Message }>> = {
  'byte-order-mark': {
    what: 'begins with a byte order mark',
    remedy: msg`${changeRef('Sync the config')}: that removes the mark.`,
  },
  'continued-comment': {
    what: `is a comment that ends with \\, so systemd before ${COMMENTS_END_SINCE} skips the next line`,
    remedy: 'Remove the \\ there.',
  },
  'trailing-comment': {
    what: 'ends with a comment, which systemd takes as part of the value',
    remedy: 'Put the comment on a line of its own.',
  },
  'not-utf-8': { what: 'is not UTF-8, so systemd drops the whole file', remedy: 'Save it as UTF-8.' },
};

/** A flaw with the path of its file. `affected` names the variable that is misread, or is "its settings". */
type LocatedFlaw = FileFlaw & { readonly path: string; readonly affected: string };

/** Returns the flaws in a host's environment files that matter with its version of systemd. */
const findFlaws = (facts: HostFacts): readonly LocatedFlaw[] => {
  // A systemd of unknown version counts as old.
  const continuesComments = (facts.start.systemd ?? 0) < COMMENTS_END_SINCE;
  const flaws: LocatedFlaw[] = [];
  for (const file of new Set([facts.file, ...analyzeStartup(facts).files])) {
    // A flaw that names no variable affects the whole file. In the file with the peers, their variable matters most.
    const affectedByDefault = file === facts.file ? facts.file.variable : 'its settings';
    for (const flaw of file.flaws) {
      if (flaw.kind === 'continued-comment' && !continuesComments) continue;
      flaws.push({
        ...flaw,
        path: file.path,
        affected: describeHiddenNames(flaw.variable) || affectedByDefault,
      });
    }
  }
  return flaws;
};

/**
 * Returns an obstacle if systemd misreads an environment file of the host.
 * Flaws that would isolate the peer come first.
 */
export const fileObstacle = (facts: HostFacts): Obstacle | null => {
  const listVariable = facts.file.variable;
  const flaws = findFlaws(facts);
  const isolatesPeer = ({ affected }: LocatedFlaw) =>
    [listVariable, 'WEAVE_PASSWORD', 'WEAVE_PORT'].includes(affected);
  const flaw = flaws.find(isolatesPeer) ?? flaws[0];
  if (flaw === undefined) return null;
  const { what, remedy } = FLAWS[flaw.kind];
  const describe = (on: Message) => msg`Line ${flaw.line} of ${flaw.path} on ${on} ${what}`;
  if (flaw.kind === 'trailing-comment') {
    const isPassword = flaw.affected === 'WEAVE_PASSWORD';
    return {
      because: (on) => msg`${describe(on)} of ${flaw.affected}.`,
      remedy: isPassword ? msg`${remedy} That changes the password, so do it on all hosts.` : remedy,
      weight: flaw.affected === listVariable ? 'fatal' : 'doubt',
    };
  }
  const result = flaw.affected === listVariable ? ', as a cluster of its own' : '';
  return {
    because: (on) => msg`${describe(on)}. Weave would start without ${flaw.affected}${result}.`,
    remedy,
    weight: isolatesPeer(flaw) ? 'fatal' : 'doubt',
  };
};

/**
 * Returns the facts of a host as they will be with a copy of another host's unit and files.
 * A copy has no byte order mark.
 */
export const withCopiedFiles = (
  target: HostFacts,
  { file, start, setup, unitFile }: HostFacts,
): HostFacts => ({
  ...target,
  file: { ...file, flaws: file.flaws.filter(({ kind }) => kind !== 'byte-order-mark') },
  setup,
  unitFile,
  start: { ...target.start, isApiPassed: start.isApiPassed, isRangeGiven: start.isRangeGiven },
});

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
