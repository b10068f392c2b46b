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
import { type Check, checkOn, mergeIssues, readsOn } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { competingStarterIssue } from '../membership/adoption.ts';
import { type ConfigCopy, prepareConfigCopy } from './config-copy.ts';
import { predictFactsAfterCopy } from './host-specific-values.ts';
import { hasUnitDependencies } from './startup.ts';

// The checks of `sync` for a peer that missed `adopt`, and now gets the files of an adopted one.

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
  const lost = settingsOfContainer(targetFacts).filter(
    (setting) => rules.isOwn(setting) && valueAfterCopy(setting.name) !== setting.value,
  );
  if (lost.length === 0) return null;
  const names = lost.map(({ name }) => clean(name, 80)).join(', ');
  // `adopt` needs all links, so there must be a way without it.
  const byHand = `If the peer is cut off, write that into ${displayPath(to.environmentFile)} there instead, with options in ${sourceFacts.file.variable}.`;
  return msg`The copy would lose ${names}, which only weave's container on ${hostRef(to.address)} has. To keep that, first run ${ADOPT_COMMAND}. ${byHand}`;
};

/** Checks that the unit of `from` can take the place of Docker on a host that runs weave without a unit. */
export const copyCanReplaceDocker = (from: HostConfig, to: HostConfig): Check => {
  const id = to.address;
  // If the config names the host's own weave script, the copied unit runs that one.
  const isReplacedInCopy = (path: string) =>
    !to.detect?.includes('weave') && path === pathOnHost(from.weave, from.layout?.root);
  const hasPrograms = hasUnitDependencies(() => from.address, id, isReplacedInCopy);
  const title = msg`A copied unit can start weave on ${hostRef(id)} in place of Docker`;
  return checkOn(readsOn([id], 'launch'), `replaces-docker:${id}`, title, (context) => {
    const copy = prepareConfigCopy(context, from.address, to);
    if (copy === null || analyzeStartup(copy.targetFacts).list.kind !== 'no-unit') return null;
    return mergeIssues([
      competingStarterIssue(id, copy.targetFacts),
      lostValuesIssue(copy),
      hasPrograms.run(context),
    ]);
  });
};

/** Whether a host was read, and has its list of peers in its unit or only in its container. */
export const needsAdoption = (facts: HostFacts | null): boolean =>
  facts !== null && adoptionObstacle(facts) !== null;

/** Checks that a peer that was away when the sync began needs no adoption, for which that sync has no step. */
export const returnedPeerIsAdopted = (id: HostAddress): Check =>
  checkOn([id], 'adopted', msg`${hostRef(id)} needs no adoption`, (context) => {
    if (!needsAdoption(lookUpHost(context, id).facts)) return null;
    return msg`${hostRef(id)} is back, but is not adopted yet. Skip it now, and afterwards run ${consoleCommand('sync')} again.`;
  });
