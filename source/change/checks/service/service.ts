import { endSentence, listNames } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { findStarters } from '../../../host/applications/starters.ts';
import { knownValue } from '../../../host/facts/known.ts';
import { startsAtBoot, type UnitFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { isHalfStarted } from '../../../host/peer-state.ts';
import { FORK_SINCE, isOlderVersion } from '../../../host/release.ts';
import { ADOPT_COMMAND } from '../../../host/startup/peer-list-obstacles.ts';
import { analyzeStartup, launchOption, launchVariable } from '../../../host/startup/startup.ts';
import { weaveOn } from '../../../remote/typed-line.ts';
import { unitStop } from '../../../remote/unit.ts';
import type { SavedState } from '../../saved-state.ts';
import { hostState } from '../../saved-state.ts';
import {
  amendResults,
  type Check,
  type CheckContext,
  checkFactory,
  checkOn,
  combineChecks,
  mandatory,
  mandatoryCheck,
  predictable,
} from '../check.ts';
import { checkHostFacts, isWeaveStopped, lookUpHost, withoutLeftOutHosts } from '../host-lookup.ts';
import { block, type CheckIssue, inconclusive, unchecked, warn, withCommands } from '../result.ts';
import { applicationsOn } from '../running.ts';
import { dockerOutageIssue } from './docker.ts';

// Checks around a stop, start or reboot. Weave runs in a Docker container that a systemd unit launches, and either can
// be up without the other. A unit's `load`, `active` and `enabled` are systemd's own words for its state. A plan can
// run a `predictable` check in advance, on the predicted result of earlier steps.

/** Runs `run` on what systemd reports about a host's weave unit. Returns an unknown result if that is not known. */
export const checkUnitFacts = (
  context: CheckContext,
  id: HostAddress,
  run: (unit: UnitFacts) => CheckIssue,
): CheckIssue =>
  checkHostFacts(context, id, ({ unit }) => {
    if (unit.known) return run(unit.value);
    return inconclusive(msg`The unit of ${hostRef(id)} is not known: ${unit.because}.`);
  });

/** Creates a check of one host's weave unit. Its result is unknown if the state of the unit is. */
export const unitCheck = checkFactory(checkUnitFacts, (id) => [id]);

/** Creates a check of the states of a host's weave unit and weave container together. */
const unitAndContainerCheck = checkFactory<HostAddress, Record<'active' | 'container' | 'enabled', string>>(
  (context, id, run) =>
    checkHostFacts(context, id, (facts) => {
      const { unit, container } = facts;
      if (!unit.known || !container.known)
        return (
          dockerOutageIssue(id, facts) ??
          inconclusive(msg`Whether weave runs on ${hostRef(id)} is not known.`)
        );
      const active = unit.value.active || 'inactive';
      const enabled = unit.value.enabled || 'not enabled';
      return run({ active, enabled, container: container.value.status });
    }),
  (id) => [id],
);

/** Returns the message that a host's unit is masked and must be unmasked first. */
export const maskedUnitMessage = (id: HostAddress): Message =>
  msg`The unit of ${hostRef(id)} is masked. Run systemctl unmask there first.`;

const whyNotLoaded = (id: HostAddress, { load }: UnitFacts): Message | null => {
  if (load === 'loaded') return null;
  return load === 'masked' ? maskedUnitMessage(id) : msg`${hostRef(id)} has no weave unit (${load}).`;
};

export const unitLoaded = (id: HostAddress): Check =>
  predictable(
    unitCheck(id, 'unit-loaded', msg`${hostRef(id)} has a weave unit`, (unit, context) => {
      const { facts } = lookUpHost(context, id);
      const why = whyNotLoaded(id, unit);
      if (why && facts && analyzeStartup(facts).list.kind === 'no-unit')
        return msg`${why} To give it one: ${ADOPT_COMMAND}.`;
      return why;
    }),
  );

/** Checks that the host's unit is loaded and has an [Install] section, which `systemctl enable` needs. */
export const unitCanBeEnabled = (id: HostAddress): Check =>
  predictable(
    unitCheck(id, 'can-be-enabled', msg`The unit of ${hostRef(id)} can be enabled`, (unit) => {
      if (unit.enabled === 'static') {
        const advice = 'Add WantedBy=multi-user.target to it on the peers.';
        return msg`The unit of ${hostRef(id)} has no [Install] section, so it can't be enabled. ${advice}`;
      }
      return whyNotLoaded(id, unit);
    }),
  );

/** Whether the host's unit exits once it has launched weave, so that it is inactive while weave runs. */
export const endsAfterLaunch = (context: CheckContext, id: HostAddress): boolean => {
  const { facts } = lookUpHost(context, id);
  return facts !== null && analyzeStartup(facts).mode === 'ended';
};

/** Whether Docker brings weave back by itself, because the unit launches it without `--no-restart`. */
const restartsByDocker = (context: CheckContext, id: HostAddress): boolean => {
  const { facts, container } = lookUpHost(context, id);
  const restartPolicy = container?.restartPolicy || 'no';
  return restartPolicy !== 'no' && launchOption(facts, 'no-restart') === null;
};

/**
 * Whether weave would keep running on the host after `systemctl stop` of its unit. False if the host's setup was not
 * read.
 */
export const outlivesUnit = (context: CheckContext, id: HostAddress): boolean => {
  const { facts, unit } = lookUpHost(context, id);
  if (facts === null || !facts.setup) return false;
  const unitStopsWeave = analyzeStartup(facts).stops;
  return !unitStopsWeave || endsAfterLaunch(context, id) || unit?.active !== 'active';
};

/** Checks that the unit and the container of weave run on the host and, unless `atBoot` is false, start at boot. */
export const unitRuns = (id: HostAddress, { atBoot = true } = {}): Check => {
  const title = msg`Weave runs on ${hostRef(id)}${atBoot ? ' and starts at boot' : ''}`;
  return unitAndContainerCheck(id, 'unit-runs', title, (state, context) => {
    const { active, container, enabled } = state;
    const isUnitHealthy = active === 'active' || (active === 'inactive' && endsAfterLaunch(context, id));
    const isRunning = isUnitHealthy && container === 'running';
    if (isRunning && (!atBoot || startsAtBoot(enabled))) return null;
    return msg`On ${hostRef(id)} the unit is ${active} and ${enabled}, the container ${container}. See its log.`;
  });
};

/** Checks that neither the unit nor the container of weave runs on the host. */
export const weaveStopped = (id: HostAddress): Check => {
  const title = msg`Weave is stopped on ${hostRef(id)}`;
  return unitAndContainerCheck(id, 'stopped', title, ({ active, container }, context) => {
    if (isWeaveStopped(context, id)) return null;
    const applications = applicationsOn(context, id);
    const starters = applications ? findStarters(applications, 'pause').map(({ name }) => name) : [];
    const because = msg`Weave on ${hostRef(id)} is not stopped: the unit is ${active}, the container ${container}.`;
    if (starters.length === 0) return because;
    return msg`${because} It is started by ${listNames(starters)}. Stop that first, and start it again after the change.`;
  });
};

/**
 * Checks that weave has stayed stopped since an earlier step stopped it. A reboot may have started it again,
 * and the stop step is not repeated.
 */
export const weaveStillStopped = (host: HostConfig): Check =>
  amendResults('block', mandatory(weaveStopped(host.address)), (result) => {
    const because = msg`${result.because} It has started again since this change stopped it.`;
    return withCommands({ ...result, because }, host.address, [`${unitStop(host).says}`]);
  });

/** Whether weave is down, and a unit with `Restart=` is starting it. That may go on for minutes, and a stop ends it. */
function mayKeepTrying(context: CheckContext, id: HostAddress): boolean {
  const { unit, container } = lookUpHost(context, id);
  return unit?.active === 'activating' && (unit.restart || 'no') !== 'no' && container?.status !== 'running';
}

/**
 * Checks that a running weave was not started by hand, because `systemctl stop` would not stop it then. It blocks, too,
 * while the unit or container is changing state. A host without a unit passes, as does a weave that Docker restarts.
 */
export const managedBySystemd = (id: HostAddress): Check => {
  const title = msg`The unit runs weave on ${hostRef(id)}`;
  return unitAndContainerCheck(id, 'under-unit', title, ({ active, container }, context) => {
    if (isWeaveStopped(context, id) || active === 'active' || mayKeepTrying(context, id)) return null;
    const isUnitDown = active === 'inactive' || active === 'failed';
    if (container !== 'running' || !isUnitDown)
      return msg`The unit of ${hostRef(id)} is ${active}, the container ${container}. Wait until that ends.`;
    // Weave runs while its unit is down. Only a failed start and two setups lead to that without a start by hand.
    if (isHalfStarted(lookUpHost(context, id))) return null;
    if (endsAfterLaunch(context, id) || restartsByDocker(context, id)) return null;
    // Without a unit, another check says what to do.
    if (lookUpHost(context, id).unit?.load === 'not-found') return null;
    const because = msg`Weave on ${hostRef(id)} was started by hand. Stop it first.`;
    return withCommands(block(because), id, [`${weaveOn(context.view, id)} stop`]);
  });
};

/**
 * Checks that weave starts at boot on the host. It only warns, and passes a host without a loaded unit. With
 * `enabling`, which says that a step has just enabled the unit, it blocks in both cases.
 */
export const enabledAtBoot = (id: HostAddress, { enabling = false } = {}): Check => {
  const title = msg`Weave starts at boot on ${hostRef(id)}`;
  return unitCheck(id, enabling ? 'unit-enabled' : `enabled:${id}`, title, (unit) => {
    if (startsAtBoot(unit.enabled)) return null;
    if (!enabling && unit.load !== 'loaded') return null;
    const level = enabling ? block : warn;
    return level(
      msg`Weave doesn't start at boot on ${hostRef(id)}: its unit is ${unit.enabled || 'not enabled'}.`,
    );
  });
};

/**
 * Checks that weave doesn't start at boot on the host. With `orAway` it passes for a host that SSH can't reach,
 * because a person has vouched for that host.
 */
export const unitDisabled = (id: HostAddress, { orAway = false } = {}): Check =>
  predictable(
    checkOn([id], 'disabled', msg`Weave doesn't start at boot on ${hostRef(id)}`, (context) => {
      if (orAway && lookUpHost(context, id).problem !== null) return null;
      return checkUnitFacts(context, id, ({ enabled, load }) => {
        if (load === 'not-found' || !enabled.startsWith('enabled')) return null;
        const runtime = enabled === 'enabled-runtime' ? ' --runtime' : '';
        const advice = msg`Run systemctl disable${runtime} there.`;
        return msg`The unit of ${hostRef(id)} is ${enabled}: it could start weave again. ${advice}`;
      });
    }),
  );

/**
 * Returns a check that warns if the host has no weave unit, because it is then unknown what might start weave
 * again.
 */
export const warnIfNoUnit = (id: HostAddress): Check =>
  unitCheck(id, 'restart-policy', msg`Nothing restarts weave on ${hostRef(id)}`, ({ load }) => {
    if (load !== 'not-found') return null;
    return warn(msg`Weave on ${hostRef(id)} was started by hand. Make sure that nothing starts it again.`);
  });

/**
 * Checks that this session holds the maintenance lock on the host, which otherwise refuses commands that change it. A
 * reboot ends the lock there. The check always passes while the change is only planned.
 */
export const lockHeldOn = (id: HostAddress): Check =>
  mandatoryCheck('locked', msg`The lock is held on ${hostRef(id)}`, ({ unlocked }) => {
    const why = unlocked?.get(id);
    if (why === undefined) return null;
    return msg`The lock is not held on ${hostRef(id)}: ${endSentence(why)} The console is taking it again.`;
  });

export const lockHeldOnAll = (ids: readonly HostAddress[]): Check =>
  mandatory(
    combineChecks('locked', 'The lock is held on every host', (context) =>
      withoutLeftOutHosts(context, ids).map(lockHeldOn),
    ),
  );

/** Returns the host's boot id as saved state, so that `hasRebooted` can compare it later. */
export const captureBootId = (context: CheckContext, id: HostAddress): SavedState => {
  const { facts } = lookUpHost(context, id);
  if (!facts?.bootId.known) return {};
  return hostState.write({ bootId: facts.bootId.value, ...knownValue(facts.userspace) }, id);
};

/** Whether systemd has started all services again on the same kernel. Only the readings of a change tell. */
function hasSoftRebooted(context: CheckContext, id: HostAddress): boolean {
  const before = hostState.read(context.saved, id);
  const now = knownValue(lookUpHost(context, id).facts?.userspace);
  return (['userspace', 'sysinit'] as const).some(
    (mark) => before[mark] && now?.[mark] && before[mark] !== now[mark],
  );
}

/** Returns the newer of a host's two readings: the one for this change, and the one from polling. */
function newestReading(context: CheckContext, id: HostAddress) {
  const ofChange = context.readings.get(id);
  const polled = lookUpHost(context, id).state?.lastReading;
  if (ofChange === undefined) return polled;
  return polled && polled.at > ofChange.at ? polled : ofChange;
}

/**
 * Checks that the host's boot id differs from the saved one. It uses the newest reading, because polling may see the
 * reboot before the change reads the host again. A soft reboot counts, unless the reboot is to delete weave's bridge.
 */
export const hasRebooted = (id: HostAddress, { needsNewKernel = false } = {}): Check =>
  checkOn([id], 'rebooted', msg`${hostRef(id)} has rebooted`, (context) => {
    const newest = newestReading(context, id);
    const boot = newest?.kind === 'facts' ? newest.facts.bootId : undefined;
    const before = hostState.read(context.saved, id).bootId ?? undefined;
    if (boot === undefined) return msg`${hostRef(id)} doesn't answer yet.`;
    if (!boot.known || before === undefined)
      return inconclusive(msg`${hostRef(id)} answers. Whether it has rebooted is not known.`);
    if (boot.value !== before) return null;
    if (!hasSoftRebooted(context, id)) return msg`${hostRef(id)} answers, and has not rebooted yet.`;
    return needsNewKernel
      ? msg`${hostRef(id)} has had only a soft reboot, which keeps weave's bridge. Reboot it fully, without /run/nextroot.`
      : null;
  });

export const isRebooted = (context: CheckContext, id: HostAddress): boolean =>
  hasRebooted(id).run(context).level === 'pass';

/**
 * Returns a check that warns if weave still runs on a host that is to reboot, because the reboot would cut its links
 * abruptly. It passes if the host can't be read or has rebooted already.
 */
export const stoppedBeforeReboot = (id: HostAddress): Check =>
  checkOn([id], 'down', msg`Weave is stopped on ${hostRef(id)}`, (context) => {
    if (lookUpHost(context, id).facts === null || isWeaveStopped(context, id)) return null;
    if (isRebooted(context, id)) return null;
    // Docker doesn't answer while a person restarts or upgrades it.
    const { report, container, facts } = lookUpHost(context, id);
    // Docker is spared only while weave's port is closed. If that has opened since, the next reading tells why.
    if (facts?.container.known === false && facts.container.reason === 'docker-spared') return null;
    if (report === null && container === null)
      return unchecked(msg`Weave doesn't answer on ${hostRef(id)}, and Docker can't be asked now.`);
    return warn(msg`Weave still runs on ${hostRef(id)}: a reboot would cut its links at once.`);
  });

/**
 * Returns a check that warns if the installed weave script has another version than the running weave, so
 * that a restart doesn't upgrade by accident. It blocks if that script would abort at the old container,
 * whose image is from another Docker Hub account.
 */
export const restartsWithSameVersion = (id: HostAddress): Check =>
  checkOn([id], `version:${id}`, msg`${hostRef(id)} comes back with the same version`, (context) => {
    const { report, facts } = lookUpHost(context, id);
    const installed = facts?.scriptVersion;
    if (!report || !facts || !installed?.known || report.version === installed.value) return null;
    // Releases from `FORK_SINCE` on come from a fork, with another default account on Docker Hub.
    const crossesFork =
      isOlderVersion(report.version, FORK_SINCE) !== isOlderVersion(installed.value, FORK_SINCE);
    const changesImageOwner = crossesFork && !launchVariable(facts, 'DOCKERHUB_USER');
    if (changesImageOwner) {
      const advice = msg`Use ${consoleCommand('upgrade', '--from', hostRef(id))}.`;
      return msg`${hostRef(id)} runs weave ${report.version}, and its script of ${installed.value} would abort at the old container. ${advice}`;
    }
    return warn(msg`${hostRef(id)} runs weave ${report.version} and comes back with ${installed.value}.`);
  });
