import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import { adoptCluster } from '../../change/procedures/adopt.ts';
import { fixedPeers, undecidedPeers } from '../../cluster/members/queries.ts';
import { isPartialMesh } from '../../cluster/partial-mesh.ts';
import { hasNoFullList } from '../../cluster/rules/peer-list-rules.ts';
import { createRuleContext } from '../../cluster/rules/rule.ts';
import { formatLocation } from '../../host/files/unit-directives.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isHalfStarted, isRunning, wasRead } from '../../host/peer-state.ts';
import { groupObstacles } from '../../host/startup/obstacle.ts';
import {
  adoptionObstacle,
  describeUnsupportedPlatform,
  manualFixObstacle,
  NO_FULL_LIST,
} from '../../host/startup/peer-list-obstacles.ts';
import { analyzeStartup, launchOption } from '../../host/startup/startup.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import {
  adviceWithCommands,
  type FindingContext,
  findingAbout,
  findMember,
  type Member,
  membersWhere,
  suggestChange,
  suggestRestart,
  unitOn,
} from '../finding.ts';

// Findings about the way in which the peers start weave. To "adopt" a cluster is to move each host's list of peers into
// an environment file, where the console's changes can edit it.

const unsupportedPlatformOf = ({ facts }: Member) => facts?.setup?.platform;

/** Reports peers that this program can only watch, such as those where Kubernetes runs weave. */
export const reportUnsupportedPlatforms = ({ peers }: FindingContext) =>
  [...Map.groupBy(peers, unsupportedPlatformOf)].flatMap(([platform, group]) =>
    platform
      ? findingAbout(group, {
          id: 'unsupported-setup',
          severity: 'info',
          title: msg`Changes are not supported on ${listHosts(group)}`,
          because: describeUnsupportedPlatform(platform, listHosts(group)),
          remedy: 'Change it with the tool that runs weave there.',
        })
      : [],
  );

/**
 * Whether every host's list of peers (the variable PEERS) is incomplete, so that weave relies on discovery to find the
 * other peers. Returns false if too few lists are known to tell.
 */
export const lacksFullList = memoize((context: FindingContext): boolean => {
  const { changing, isFresh: hasWeaveNeverRun } = context;
  const peers = fixedPeers(context);
  const ids = peers.map(({ id }) => id);
  const members = peers.map(({ host }) => host);
  const cluster = createRuleContext(members, context.identities.hostOf, [
    ...changing,
    ...undecidedPeers(context),
  ]);
  // In a partial mesh, hosts have discovery turned off and leave each other out, so short lists are intended.
  if (isPartialMesh(cluster, ids)) return false;
  if (hasWeaveNeverRun) return false;
  const isAnySetupKnown = peers.some(({ facts }) => facts?.setup);
  return isAnySetupKnown && hasNoFullList(cluster, ids);
});

/** Reasons why the console can't edit a list of peers, each with the hosts to which it applies. */
type Obstacles = readonly {
  readonly hosts: readonly HostAddress[];
  readonly because: Message;
  readonly remedy: Message;
}[];

/** Returns one finding for each obstacle that the operator must remove by hand. */
const adviseManualFixes = (obstacles: Obstacles) =>
  obstacles.flatMap(({ hosts, because, remedy }) =>
    findingAbout(hosts, {
      id: 'setup-unclear',
      severity: 'info',
      title: msg`Changes can't edit the list of peers on ${listHosts(hosts)}`,
      because,
      remedy,
    }),
  );

const MAX_EXPLAINED_OBSTACLES = 3;

/** Returns a single finding for all obstacles that `adopt` removes, or none if there are no obstacles. */
const adviseAdoption = (obstacles: Obstacles) => {
  const hostsToAdopt = obstacles.flatMap(({ hosts }) => hosts);
  return findingAbout(hostsToAdopt, {
    id: 'not-uniform',
    subject: [],
    severity: 'info',
    title: 'Adopt this cluster before you add or remove a peer',
    because: joinMessages(obstacles.slice(0, MAX_EXPLAINED_OBSTACLES).map(({ because }) => because)),
    remedy: obstacles[0]?.remedy ?? '',
    suggestedChange: suggestChange(adoptCluster.kind, null),
  });
};

/** Reports peers whose list of peers a change can't edit, and clusters that must be adopted first. */
export const reportUneditableLists = (context: FindingContext) => {
  const { peers } = context;
  const manualObstacles = groupObstacles(
    peers.map(({ id, facts }) => [id, facts && manualFixObstacle(facts)]),
  );
  const adoptionObstacles = groupObstacles(
    peers.map(({ id, facts }) => [id, facts && adoptionObstacle(facts)]),
  );
  const areAllEditable =
    adoptionObstacles.length === 0 && manualObstacles.length === 0 && !peers.some(unsupportedPlatformOf);
  // A peer that was just found may have the complete list, as one does that is half added.
  const areAllRead = peers.every((peer) => wasRead(peer) || context.changing.includes(peer.id));
  // Even editable lists need `adopt` if none of them is complete.
  const reasonsToAdopt =
    areAllEditable && areAllRead && lacksFullList(context)
      ? [{ ...NO_FULL_LIST, hosts: peers.map(({ id }) => id) }]
      : adoptionObstacles;
  return [...adviseManualFixes(manualObstacles), ...adviseAdoption(reasonsToAdopt)];
};

const hasUnit = ({ unit }: Member): boolean => unit?.load === 'loaded';
const hasDockerRestartPolicy = ({ container }: Member): boolean =>
  (container?.restartPolicy || 'no') !== 'no';

/** Whether the systemd unit runs `weave launch` without --no-restart, which gives the container a restart policy. */
const unitOmitsNoRestart = ({ facts }: Member): boolean =>
  facts !== null && launchOption(facts, 'no-restart') === null;

/** Whether the unit has failed only because Docker had started weave already, as it does at each boot. */
export const wasStartedByDockerFirst = (peer: Member): boolean =>
  isHalfStarted(peer) &&
  isRunning(peer) &&
  hasDockerRestartPolicy(peer) &&
  unitOmitsNoRestart(peer) &&
  / is already running/.test(peer.facts?.lastLine ?? '');

/** Whether somebody ran `weave launch` by hand, judging by weave running while its systemd unit is not active. */
const wasLaunchedByHand = (peer: Member): boolean => {
  const { unit, facts } = peer;
  const isUnitOff = unit?.active === 'inactive' || unit?.active === 'failed';
  if (!isUnitOff || !isRunning(peer) || isHalfStarted(peer)) return false;
  // The unit may have launched the container earlier, and Docker restarted it since.
  if (hasDockerRestartPolicy(peer) && unitOmitsNoRestart(peer)) return false;
  const startup = facts && analyzeStartup(facts);
  // An inactive unit is normal if it exits after launching weave, or if no unit launches weave at all.
  const isInactiveByDesign = startup?.mode === 'ended' || startup?.list.kind === 'no-unit';
  return !isInactiveByDesign;
};

const isUnitEnabled = (context: FindingContext, id: HostAddress | undefined): boolean =>
  findMember(context, id)?.unit?.enabled === 'enabled';

/** Returns the finding for peers that were launched by hand, and whose units have the same name and state at boot. */
const describeLaunchByHand = (context: FindingContext, byHand: readonly HostAddress[]) => {
  const isDisabled = !isUnitEnabled(context, byHand[0]);
  return findingAbout(byHand, {
    id: 'launched-by-hand',
    // If no host has the unit, this is on purpose.
    severity: context.peers.some(hasUnit) ? 'warning' : 'info',
    title: msg`Weave was started by hand on ${listHosts(byHand)}`,
    because: `Its unit is not active, so ${isDisabled ? 'a reboot would not bring weave back' : 'the next start may use other settings'}.`,
    remedy: adviceWithCommands('At a good moment, stop it and start it by its unit, on one host at a time:', [
      `${weaveOn(context, byHand[0])} stop`,
      `systemctl start ${unitOn(context, byHand[0])}`,
    ]),
    suggestedChange: suggestRestart(context.peers.some(hasUnit) ? byHand[0] : undefined),
  });
};

/** Reports peers where weave was started by hand. Peers share a finding only if its text is true of each. */
const reportLaunchByHand = (context: FindingContext) => {
  const byHand = membersWhere(context, wasLaunchedByHand);
  const groups = groupsBy(byHand, (id) => `${unitOn(context, id)} ${isUnitEnabled(context, id)}`);
  return groups.flatMap((group) => describeLaunchByHand(context, group));
};

const reportRestartsByUnit = (context: FindingContext) => {
  const settingOf = ({ unit }: Member) => unit?.restart || 'no';
  // If all units are the same, this is on purpose.
  if (new Set(context.peers.filter(hasUnit).map(settingOf)).size < 2) return [];
  const restarting = membersWhere(context, (peer) => hasUnit(peer) && settingOf(peer) !== 'no');
  return findingAbout(restarting, {
    id: 'restart-policy',
    severity: 'info',
    subject: ['unit', ...restarting],
    title: msg`Automatic restarts of weave on ${listHosts(restarting)}`,
    because: 'The units differ in Restart=, by which weave comes back after a crash.',
    remedy: 'Unless that is intended, give all units the same Restart=.',
  });
};

const reportRestartsByDocker = (context: FindingContext) => {
  const restartedByDocker = context.peers.filter((peer) => hasUnit(peer) && hasDockerRestartPolicy(peer));
  const failed = restartedByDocker.filter(wasStartedByDockerFirst);
  // Other hosts that still need adoption are left out, because `adopt` adds --no-restart when it edits their unit.
  const unitLacksOption = restartedByDocker.filter(
    (peer) =>
      failed.includes(peer) || (unitOmitsNoRestart(peer) && !(peer.facts && adoptionObstacle(peer.facts))),
  );
  // Here the unit is right, but the container was launched without the option. A launch by hand has its own finding.
  const onlyContainerLacksOption = restartedByDocker.filter(
    (peer) => !unitOmitsNoRestart(peer) && !wasLaunchedByHand(peer),
  );
  const facts = unitLacksOption[0]?.facts;
  const launch = facts && analyzeStartup(facts).launch?.directive;
  const effect =
    failed.length > 0
      ? msg` That is why the unit has failed on ${listHosts(failed)}, although weave runs.`
      : '';
  const common = { id: 'restart-policy', severity: 'info' } as const;
  return [
    ...findingAbout(unitLacksOption, {
      ...common,
      severity: failed.length > 0 ? 'warning' : 'info',
      title: msg`Docker restarts weave on ${listHosts(unitLacksOption)}`,
      because: msg`${launch ? formatLocation(launch) : 'The unit'} launches weave without --no-restart. After a reboot Docker starts it with the list of its last launch. If the unit then fails, no unit that requires it starts.${effect}`,
      remedy: adviceWithCommands(
        'Add --no-restart after weave launch there by hand. A crashed weave then comes back only by Restart= in the unit. Weave needs a restart afterwards. First run:',
        ['systemctl daemon-reload'],
      ),
    }),
    ...findingAbout(onlyContainerLacksOption, {
      ...common,
      title: msg`Docker restarts weave on ${listHosts(onlyContainerLacksOption)}`,
      because: 'Its container was launched without --no-restart.',
      remedy: 'At a good moment restart weave by its unit.',
      suggestedChange: suggestRestart(onlyContainerLacksOption[0]?.id),
    }),
  ];
};

/**
 * Reports peers where weave was started by hand, where Docker restarts it, or whose units differ in `Restart=`.
 */
export const reportLaunchOutsideUnit = (context: FindingContext) => [
  ...reportLaunchByHand(context),
  ...reportRestartsByUnit(context),
  ...reportRestartsByDocker(context),
];
