import { clean } from '../../../base/text/clean.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../../base/text/message.ts';
import { containerLaunch } from '../../../cluster/adoption.ts';
import { pathOnHost } from '../../../cluster/host-layout.ts';
import type { Setting } from '../../../host/files/host-specific-settings.ts';
import { displayPath } from '../../../host/files/unit-directives.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../../host/inventory.ts';
import { ADOPT_COMMAND, adoptionObstacle } from '../../../host/startup/peer-list-obstacles.ts';
import { analyzeStartup, launchOption, launchVariable } from '../../../host/startup/startup.ts';
import { type Check, checkOn, readsOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { competingStarterIssue } from '../membership/adoption.ts';
import { mergeIssues } from '../merge-results.ts';
import { type ConfigCopy, prepareConfigCopy } from './config-copy.ts';
import { predictFactsAfterCopy } from './facts-after-copy.ts';
import { hasUnitDependencies } from './startup.ts';

// The `adopt` command makes each host start weave from a systemd unit, with the list of peers in an environment file.
// A peer that was away at the time keeps its old setup: it may have no unit, and rely on Docker to restart weave's
// container. The `sync` command repairs this by copying the files of an adopted peer. These are the checks for that.

/** Returns the options and variables that weave's container was launched with. */
const settingsOfContainer = (facts: HostFacts): readonly Setting[] => {
  const { options = [], variables = {} } = containerLaunch(facts) ?? {};
  return [
    ...options.map(({ option, value }) => ({ name: `--${option}`, value })),
    ...Object.entries(variables).map(([name, value]) => ({ name, value })),
  ];
};

/** Returns an issue if the target's container has a host-specific value, such as its peer name, that the copy lacks. */
const lostValuesIssue = (copy: ConfigCopy): Message | null => {
  const { to, sourceFacts, targetFacts, rules } = copy;
  const after = predictFactsAfterCopy(copy, 'all');
  const valueAfterCopy = (name: string) =>
    name.startsWith('--') ? launchOption(after, name.slice(2)) : launchVariable(after, name);
  const isHostSpecific = (setting: Setting) => rules.isOwn(setting);
  const lost = settingsOfContainer(targetFacts).filter(
    (setting) => isHostSpecific(setting) && valueAfterCopy(setting.name) !== setting.value,
  );
  if (lost.length === 0) return null;
  const names = lost.map(({ name }) => clean(name, 80)).join(', ');
  // `adopt` refuses to run in a partitioned cluster, so the advice includes a manual fix.
  const byHand = `If the peer is cut off, write that into ${displayPath(to.environmentFile)} there instead, with options in ${sourceFacts.file.variable}.`;
  return msg`The copy would lose ${names}, which only weave's container on ${hostRef(to.address)} has. To keep that, first run ${ADOPT_COMMAND}. ${byHand}`;
};

/** Whether `path` is the source's weave script, and the copied unit will run the target's configured script instead. */
const isReplacedWeaveScript = (path: string, from: HostConfig, to: HostConfig): boolean => {
  // `detect` lists the settings that the config leaves open.
  const hasConfiguredScript = !to.detect?.includes('weave');
  return hasConfiguredScript && path === pathOnHost(from.weave, from.layout?.root);
};

/**
 * Checks that a copy of the unit of `from` can start weave on `to`, where Docker has started it so far.
 * Passes if `to` already has a unit.
 */
export const copyCanReplaceDocker = (from: HostConfig, to: HostConfig): Check => {
  const id = to.address;
  const isNotNeeded = (path: string) => isReplacedWeaveScript(path, from, to);
  const dependencyCheck = hasUnitDependencies(() => from.address, id, isNotNeeded);
  const title = msg`A copied unit can start weave on ${hostRef(id)} in place of Docker`;
  return checkOn(readsOn([id], 'launch'), `replaces-docker:${id}`, title, (context) => {
    const copy = prepareConfigCopy(context, from.address, to);
    if (copy === null || analyzeStartup(copy.targetFacts).list.kind !== 'no-unit') return null;
    return mergeIssues([
      competingStarterIssue(id, copy.targetFacts),
      lostValuesIssue(copy),
      dependencyCheck.run(context),
    ]);
  });
};

/**
 * Whether a host has the obstacle that `adopt` removes: its list of peers is in its unit or only in its container,
 * where changes can't edit it. False if the host was not read.
 */
export const needsAdoption = (facts: HostFacts | null): boolean =>
  facts !== null && adoptionObstacle(facts) !== null;

/**
 * Checks that a peer that comes back in the middle of a sync is already adopted. A sync plans adoption steps only for
 * the peers that it could read at its start.
 */
export const returnedPeerIsAdopted = (id: HostAddress): Check =>
  checkOn([id], 'adopted', msg`${hostRef(id)} needs no adoption`, (context) => {
    if (!needsAdoption(lookUpHost(context, id).facts)) return null;
    return msg`${hostRef(id)} is back, but is not adopted yet. Skip it now, and afterwards run ${consoleCommand('sync')} again.`;
  });
