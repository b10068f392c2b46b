import { listNames } from '../../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import { render } from '../../../base/text/render.ts';
import type { Millis } from '../../../base/time.ts';
import { lastKnownRange } from '../../../cluster/cluster-view.ts';
import { isIp } from '../../../host/address.ts';
import { gapIn, unsupported } from '../../../host/facts/fact-gaps.ts';
import { knownValue } from '../../../host/facts/known.ts';
import {
  describeUnitFailure,
  type HostFacts,
  hasLastRunFailed,
  isContainerRunning,
} from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { reserveObstacle, roomObstacle, trialObstacle } from '../../../host/startup/container-obstacles.ts';
import { withCopiedFiles } from '../../../host/startup/copied-files.ts';
import { dockerObstacle, releaseObstacle } from '../../../host/startup/docker-obstacles.ts';
import { describeDockerUpdate } from '../../../host/startup/docker-update.ts';
import { fileObstacle } from '../../../host/startup/file-obstacles.ts';
import { scriptObstacle } from '../../../host/startup/install-obstacles.ts';
import { iptablesObstacle, leftoverRuleObstacle } from '../../../host/startup/iptables-obstacles.ts';
import { launchObstacle } from '../../../host/startup/launch-obstacles.ts';
import { nameObstacle, oldNetworkObstacle, routeObstacle } from '../../../host/startup/network-obstacles.ts';
import { nextVersion } from '../../../host/startup/next-version.ts';
import { type Obstacle, undecidedObstacle } from '../../../host/startup/obstacle.ts';
import { lastFailureGap, lastFailureObstacle, portObstacle } from '../../../host/startup/port-obstacles.ts';
import { configGap, versionGap } from '../../../host/startup/setup-gaps.ts';
import { launchPeers } from '../../../host/startup/startup.ts';
import { changeState, type SavedState } from '../../saved-state.ts';
import { wrongRangeReason } from '../addresses/range.ts';
import {
  type Check,
  type CheckContext,
  checkOn,
  mandatory,
  predictable,
  readsOn,
  warningsBlock,
} from '../check.ts';
import { areRead } from '../evidence.ts';
import { factsOfHosts, lookUpHost, UNKNOWN_HOST } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { withDockerCheck } from './docker.ts';
import { imagesPresent, startFetchesNothing, stopHasImage } from './images.ts';
import { type CopySourceLookup, obstacleCheck, obstaclesToIssues } from './obstacles.ts';
import { endsAfterLaunch } from './service.ts';

// Checks that predict whether weave will start on a host.

/** The id and title that the checks of an existing and of a copied environment file share. */
const FILE_READ_CHECK = ['file-read', 'systemd reads all of the environment file'] as const;

/** The id and title of the iptables check, which first starts and upgrades share. */
export const IPTABLES_CHECK = ['iptables', 'Weave will use the iptables of its host'] as const;
/** The id and title that the checks of Docker before a first and a later start share. */
const DOCKER_FITS_CHECK = ['docker-fits', 'Docker and weave fit together'] as const;

const dockerFitsWeave = withDockerCheck(obstacleCheck(...DOCKER_FITS_CHECK, dockerObstacle));
const acceptsSettings = obstacleCheck(
  'settings-valid',
  'Weave takes its options and variables',
  (facts) => launchObstacle(facts) ?? configGap(facts) ?? versionGap(facts),
);
const usesHostIptables = obstacleCheck(
  ...IPTABLES_CHECK,
  (facts) => iptablesObstacle(facts) ?? versionGap(facts) ?? gapIn(facts, 'iptables'),
);
const scriptPresent = obstacleCheck('script', 'The weave script is there', scriptObstacle);
const hasDiskSpace = withDockerCheck(
  obstacleCheck(
    'disk',
    'Docker has free disk space',
    (facts) => roomObstacle(facts) ?? reserveObstacle(facts) ?? gapIn(facts, 'shortages'),
  ),
);
const portsFree = obstacleCheck('ports-free', 'No other program has a port of weave', portObstacle);
const noFailureKnown = obstacleCheck(
  'last-start',
  'No start of weave is known to have failed',
  (facts) => lastFailureObstacle(facts) ?? lastFailureGap(facts),
);
const systemdReadsWholeFile = obstacleCheck(
  ...FILE_READ_CHECK,
  (facts) => fileObstacle(facts) ?? configGap(facts),
);

const routeCheck = obstacleCheck('range-free', 'No route overlaps the IP range', (facts, { view }) => {
  const { routes } = facts;
  if (routes.known) return routeObstacle(facts, lastKnownRange(view));
  return undecidedObstacle((on) => msg`The routes of ${on} are not known: ${routes.because}.`);
});
const noRouteOverlaps: typeof routeCheck = (...hosts) => warningsBlock(routeCheck(...hosts));

/** Checks that Docker has no network of an earlier weave with another subnet. `chosen` is a range that is in no file yet. */
export const noOldNetwork = (chosen?: string) =>
  obstacleCheck('old-network', 'Docker has no network of another subnet', (facts, { view }) =>
    oldNetworkObstacle(facts, chosen ?? lastKnownRange(view)),
  );

function untestedNamesObstacle(facts: HostFacts): Obstacle | null {
  const names = (launchPeers(facts) ?? []).filter((entry) => !isIp(entry) && !facts.file.resolved[entry]);
  if (names.length === 0) return null;
  return undecidedObstacle((on) => msg`Whether ${on} resolves ${listNames(names)} is not known.`);
}

const peerListResolves = obstacleCheck(
  'resolves',
  'Every entry of PEERS resolves',
  (facts) => nameObstacle(facts.file.unresolved) ?? untestedNamesObstacle(facts) ?? configGap(facts),
);

/** Checks by a trial that the weave script runs on these hosts. A full disk has a check of its own, with better advice. */
export const scriptWorks = (ids: readonly HostAddress[], { starts = true } = {}): Check => ({
  ...obstacleCheck('trial', 'The weave script works in a trial', (facts) => {
    if (roomObstacle(facts)) return { subject: 'trial', ...unsupported('a disk is full or read-only') };
    // What a passed trial leaves in doubt is only about a start.
    return !starts && knownValue(facts.trial)?.kind === 'passed' ? null : trialObstacle(facts);
  })(ids),
  reads: readsOn(ids, 'trial'),
});

/** Warns if a reboot of these hosts would cut their containers off. It never blocks: the cure needs a reboot, too. */
export const trafficOutlastsReboot = obstacleCheck(
  'reboot-traffic',
  'No traffic rests on a rule that a reboot deletes',
  (facts) => {
    const obstacle = leftoverRuleObstacle(facts);
    if (obstacle) return { ...obstacle, weight: 'doubt' };
    return isContainerRunning(facts) ? gapIn(facts, 'firewall') : null;
  },
);

/** Returns the checks that `weave reset` can run on the host. The usual facts are enough, without those of `starts`. */
export const willReset = (id: HostAddress): readonly Check[] => [
  ...[dockerFitsWeave([id]), hasDiskSpace([id])].map((one) => ({ ...one, reads: readsOn([id]) })),
  scriptWorks([id], { starts: false }),
];

/** Returns the checks that apply to any weave version. A plan also runs the `predictable` ones on the files that earlier steps will write. */
const hostAllowsStart = (ids: readonly HostAddress[]): readonly Check[] => [
  hasDiskSpace(ids),
  predictable(portsFree(ids)),
  peerListResolves(ids),
  predictable(noRouteOverlaps(ids)),
  predictable(mandatory(systemdReadsWholeFile(ids))),
  predictable(acceptsSettings(ids)),
];

/** Checks that the installed weave version has its script and images, and works with the host's Docker. */
const installedVersionStarts = (ids: readonly HostAddress[]): readonly Check[] => [
  predictable(dockerFitsWeave(ids)),
  predictable(scriptPresent(ids)),
  imagesPresent(ids),
];

/** Checks that weave will start on these hosts with the files that they have. The pre-check uses it. */
export const willStart = (ids: readonly HostAddress[]): readonly Check[] => [
  ...installedVersionStarts(ids),
  startFetchesNothing(ids),
  noFailureKnown(ids),
  scriptWorks(ids),
  ...hostAllowsStart(ids),
];

/**
 * Removes the checks of the hosts' current settings. A change that replaces the settings checks the new ones instead,
 * since it may be the repair for settings with which weave can't start.
 */
export const exceptPresentSettings = (checks: readonly Check[]): readonly Check[] =>
  checks.filter(
    ({ id }) =>
      !['settings-valid', 'ports-free', 'last-start', 'bridge-type', FILE_READ_CHECK[0]].includes(id),
  );

/**
 * Checks that the hosts allow a start of weave, for an upgrade: whether the installed version would start
 * doesn't matter.
 */
export const willStartAnyVersion = (ids: readonly HostAddress[]): readonly Check[] => [
  predictable(scriptPresent(ids)),
  stopHasImage(ids),
  ...hostAllowsStart(ids),
];

/** Checks that weave will still start, just before a stop or start. */
export const willStillStart = (...ids: readonly HostAddress[]): readonly Check[] => [
  ...installedVersionStarts(ids),
  ...hostAllowsStart(ids),
];

/**
 * Checks that systemd on each target will read all of the copied environment file. A flaw is reported for the source
 * host, where it must be corrected.
 */
export const systemdReadsCopiedFile = (ids: readonly HostAddress[], copySource: CopySourceLookup): Check =>
  checkOn(readsOn(ids, 'starts'), ...FILE_READ_CHECK, (context) => {
    const { id: sourceId, facts: source } = lookUpHost(context, copySource(context) ?? UNKNOWN_HOST);
    if (source === null) return null;
    const obstacles = factsOfHosts(context, ids).map((facts) => fileObstacle(withCopiedFiles(facts, source)));
    const firstObstacle = obstacles.find((obstacle) => obstacle !== null);
    if (!firstObstacle) return null;
    return mergeIssues(obstaclesToIssues([[sourceId, firstObstacle]]));
  });

/**
 * Checks that weave will start on new hosts with the copied files. Script and images have steps of their own, and the
 * copy gets the API version that Docker needs. `newerWeave` is the advice if no version helps.
 */
export const willStartWithCopy = (
  ids: readonly HostAddress[],
  copySource: CopySourceLookup,
  newerWeave?: Message,
): readonly Check[] => [
  withDockerCheck(obstacleCheck(...DOCKER_FITS_CHECK, (facts) => releaseObstacle(facts, newerWeave)))(
    ids,
    copySource,
  ),
  usesHostIptables(ids, copySource),
  startFetchesNothing(ids, copySource),
  portsFree(ids, copySource),
  hasDiskSpace(ids),
  scriptWorks(ids),
  noRouteOverlaps(ids, copySource),
  noOldNetwork()(ids, copySource),
  systemdReadsCopiedFile(ids, copySource),
];

/**
 * Returns the hosts' notices about Docker updates as saved state. The lock record has little room, so each notice
 * is stored once, as `update:N` = `[notice, ...hosts]`.
 */
const captureDockerUpdates = (context: CheckContext, ids: readonly HostAddress[]): SavedState => {
  const hostsByNotice = Map.groupBy(ids, (id) => {
    const { facts } = lookUpHost(context, id);
    if (facts === null) return null;
    return render(describeDockerUpdate(facts) ?? '', { clusterOptions: context.view.naming });
  });
  const saved: Record<string, readonly string[]> = {};
  for (const [index, [notice, group]] of [...hostsByNotice].entries()) {
    if (notice) saved[`update:${index}`] = [notice, ...group];
  }
  return saved;
};

/** Returns the notice about a Docker update that was saved for the host, if any. */
export const savedDockerUpdateNotice = (saved: SavedState, id: HostAddress): string | undefined => {
  for (const [key, values] of Object.entries(saved)) {
    const [notice] = values;
    if (key.startsWith('update:') && values.includes(id)) return notice;
  }
  return undefined;
};

/**
 * Returns, as saved state, the weave versions that the hosts will start next, and their notices about Docker
 * updates.
 */
export const captureVersions = (context: CheckContext, ids: readonly HostAddress[]): SavedState => {
  const versions = factsOfHosts(context, ids).flatMap((facts) => nextVersion(facts) ?? []);
  return {
    ...captureDockerUpdates(context, ids),
    ...changeState.write({ nextVersions: [...new Set(versions)] }),
  };
};

/**
 * Returns the `failFastReason` of a step that starts weave on `id`. It ends the wait, which began at `since`, if
 * the unit is down again or weave runs with another IP range. It returns null while the start may still succeed.
 */
export const startFailureReason =
  (id: HostAddress) =>
  (context: CheckContext, since: Millis): Message | null => {
    const { unit, facts, container } = lookUpHost(context, id);
    const wrongRange = wrongRangeReason(context, id, since);
    if (wrongRange !== null) return wrongRange;
    // A unit that exits after the launch is inactive although weave runs.
    if (endsAfterLaunch(context, id) && container?.status === 'running') return null;
    const isReadingOld = !areRead(context, [id], since);
    if (unit === null || isReadingOld) return null;
    const isUnitDown = unit.active === 'inactive' || hasLastRunFailed(unit);
    if (isUnitDown)
      return msg`Weave did not start on ${hostRef(id)}. ${describeUnitFailure(unit, facts?.lastLine ?? null)}`;
    return null;
  };
