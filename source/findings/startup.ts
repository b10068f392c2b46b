import { memoize } from '../base/memoize.ts';
import { names } from '../base/text/words.ts';
import { allHosts } from '../cluster/cluster-view.ts';
import { hostsByEntry } from '../cluster/members/hosts-by-entry.ts';
import { hasNoFullList } from '../cluster/rules/lists.ts';
import { clusterNow } from '../cluster/rules/rule.ts';
import { placeText } from '../host/files/unit-directives.ts';
import { isRunning } from '../host/peer-state.ts';
import { shared } from '../host/startup/start-obstacles.ts';
import { launchOption, startupOf } from '../host/startup/startup.ts';
import {
  adoptionObstacle,
  NO_FULL_LIST,
  unclearObstacle,
  unsupportedWords,
} from '../host/startup/startup-obstacles.ts';
import { about, cureBy, type FindingContext, type Found, type Member, memberOf, which } from './finding.ts';

// Findings about the way in which the peers start weave.

/** Reports peers that this program can only watch, such as those where Kubernetes runs weave. */
export const unsupported = ({ peers }: FindingContext): readonly Found[] =>
  [...Map.groupBy(peers, ({ facts }) => facts?.setup?.platform)].flatMap(([platform, same]) =>
    platform
      ? about(same, {
          id: 'unsupported-setup',
          severity: 'info',
          title: `Changes are not supported on ${names(same)}`,
          because: unsupportedWords(platform, names(same)),
          remedy: 'Change it with the tool that runs weave there.',
        })
      : [],
  );

/** Whether the peers have found each other without a complete list. Their lists differ on purpose then. */
export const lacksFullList = memoize((context: FindingContext): boolean => {
  const { peers, directory, changing, isFresh } = context;
  const cluster = clusterNow(
    peers.map(({ host }) => host),
    hostsByEntry(allHosts(context)),
    changing,
  );
  return !isFresh && peers.some(({ facts }) => facts?.setup) && hasNoFullList(cluster, directory.ids);
});

/** Reports peers whose list of peers a change can't edit, and clusters that must be adopted first. */
export const notUniform = (context: FindingContext): readonly Found[] => {
  const { peers } = context;
  const unclear = shared(peers.map(({ id, facts }) => [id, facts && unclearObstacle(facts)]));
  const movable = shared(peers.map(({ id, facts }) => [id, facts && adoptionObstacle(facts)]));
  const isOpen =
    movable.length + unclear.length === 0 &&
    peers.every(({ facts }) => !facts?.setup?.platform) &&
    lacksFullList(context);
  const [first] = isOpen ? [{ ...NO_FULL_LIST, hosts: peers.map(({ id }) => id) }] : movable;
  return [
    ...unclear.flatMap(({ hosts, because, remedy }) =>
      about(hosts, {
        id: 'setup-unclear',
        severity: 'info',
        title: `Changes can't edit the list of peers on ${names(hosts)}`,
        because,
        remedy,
      }),
    ),
    ...about(isOpen ? peers : movable.flatMap(({ hosts }) => hosts), {
      id: 'not-uniform',
      severity: 'info',
      title: 'Adopt this cluster before you add or remove a peer',
      because: isOpen
        ? NO_FULL_LIST.because
        : movable
            .slice(0, 3)
            .map(({ because }) => because)
            .join(' '),
      remedy: first?.remedy ?? '',
      cure: cureBy('adopt', null),
    }),
  ];
};

const hasUnit = ({ unit }: Member): boolean => unit?.load === 'loaded';
const restartsByDocker = ({ container }: Member): boolean => (container?.restartPolicy || 'no') !== 'no';
/** Whether the unit itself lets Docker restart weave. */
const allowsRestarts = ({ facts }: Member): boolean =>
  facts !== null && launchOption(facts, 'no-restart') === null;

/** Reports peers where weave was started by hand, or where Docker or systemd restarts it automatically. */
export const launchedOtherwise = (context: FindingContext): readonly Found[] => {
  const byHand = which(context, (peer) => {
    const { unit, facts } = peer;
    const isOff = unit?.active === 'inactive' || unit?.active === 'failed';
    const isExpected =
      facts && (startupOf(facts).mode === 'ended' || startupOf(facts).list.kind === 'no-unit');
    return isOff && isRunning(peer) && !isExpected && !(restartsByDocker(peer) && allowsRestarts(peer));
  });
  const restarting = which(context, (peer) => hasUnit(peer) && (peer.unit?.restart || 'no') !== 'no');
  const docker = which(context, (peer) => hasUnit(peer) && restartsByDocker(peer));
  // `adopt` adds the option where it edits the unit.
  const byUnit = which(
    context,
    (peer) =>
      docker.includes(peer.id) && allowsRestarts(peer) && !(peer.facts && adoptionObstacle(peer.facts)),
  );
  const byLaunch = which(
    context,
    (peer) => docker.includes(peer.id) && !allowsRestarts(peer) && !byHand.includes(peer.id),
  );
  const facts = memberOf(context, byUnit[0])?.facts;
  const launch = facts && startupOf(facts).launch?.directive;
  const restarts = { id: 'restart-policy', severity: 'info' } as const;
  const isOff = memberOf(context, byHand[0])?.unit?.enabled !== 'enabled';
  return [
    ...about(byHand, {
      id: 'launched-by-hand',
      // If no host has the unit, this is on purpose.
      severity: context.peers.some(hasUnit) ? 'warning' : 'info',
      title: `Weave was started by hand on ${names(byHand)}`,
      because: `Its unit is not active, so ${isOff ? 'a reboot would not bring weave back' : 'the next start may use other settings'}.`,
      remedy: 'At a good moment run weave stop there, then start it by its unit.',
      cure: cureBy('restart-peer', context.peers.some(hasUnit) ? byHand[0] : undefined),
    }),
    // If all units are the same, this is on purpose.
    ...about(restarting.length < context.peers.filter(hasUnit).length ? restarting : [], {
      ...restarts,
      title: `Automatic restarts of weave on ${names(restarting)}`,
      because: 'The unit has Restart=, unlike the others.',
      remedy: 'Set Restart=no in the unit.',
      cure: cureBy('align', null),
    }),
    ...about(byUnit, {
      ...restarts,
      title: `Docker restarts weave on ${names(byUnit)}`,
      because: `${launch ? placeText(launch) : 'The unit'} launches weave without --no-restart. After a reboot Docker starts it with the list of its last launch.`,
      remedy: 'Add --no-restart after weave launch there, and restart weave at a good moment.',
    }),
    ...about(byLaunch, {
      ...restarts,
      title: `Docker restarts weave on ${names(byLaunch)}`,
      because: 'Its container was launched without --no-restart.',
      remedy: 'At a good moment restart weave by its unit.',
    }),
  ];
};
