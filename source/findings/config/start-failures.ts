import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { lastKnownRange } from '../../cluster/cluster-view.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { hasFastdp } from '../../cluster/transport.ts';
import { hasByteOrderMark, leftoverNames, leftoversOf } from '../../host/host-facts.ts';
import { isRunning } from '../../host/peer-state.ts';
import { bridgeTypeObstacle } from '../../host/startup/bridge-obstacles.ts';
import {
  dockerRulesObstacle,
  reserveObstacle,
  roomObstacle,
} from '../../host/startup/container-obstacles.ts';
import { dockerObstacle, releaseObstacle } from '../../host/startup/docker-obstacles.ts';
import { fileObstacle } from '../../host/startup/file-obstacles.ts';
import { lostScriptObstacle } from '../../host/startup/install-obstacles.ts';
import { leftoverRuleObstacle } from '../../host/startup/iptables-obstacles.ts';
import { launchObstacle } from '../../host/startup/launch-obstacles.ts';
import { nameObstacle, routeObstacle } from '../../host/startup/network-obstacles.ts';
import {
  fatalObstacle,
  groupObstacles,
  type Obstacle,
  possibleObstacle,
} from '../../host/startup/obstacle.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import {
  adviceWithCommands,
  excerpt,
  type FindingContext,
  findingAbout,
  type Member,
  membersWhere,
  ruleFailsOn,
  type Spare,
  SUGGEST_SYNC,
} from '../finding.ts';

// An obstacle is a reason why weave won't start on a host, or not as its files say. It is `fatal` if that is certain.

/** A host of the config: a member of the cluster, or a spare, which is not part of it. */
type AnyHost = Member | Spare;

const isWeaveStopped = (host: AnyHost): boolean => !host.report && !isRunning(host);
const ifFatal = (obstacle: Obstacle | null): Obstacle | null =>
  obstacle?.weight === 'fatal' ? obstacle : null;

/** The most obstacles that one finding explains. */
const MAX_EXPLAINED = 3;

/** The fallback advice. Only one obstacle has no remedy of its own: that the host has Podman in place of Docker. */
const INSTALL_DOCKER = 'Install Docker there.';

/** The title of each finding about obstacles, given the hosts that have them. */
const TITLES = {
  'docker-mismatch': (who: Message) => msg`Weave won't start again on ${who}`,
  'start-will-fail': (who: Message) => msg`Weave won't start again on ${who}`,
  'bridge-type': (who: Message) => msg`Weave won't start again on ${who}`,
  'iptables-mixed': (who: Message) => msg`A reboot will cut off ${who}`,
  'no-new-containers': (who: Message) => msg`New containers can't start on ${who}`,
  'file-misread': (who: Message) => msg`systemd misreads the config file on ${who}`,
  'range-overlap': (who: Message) => msg`A route on ${who} overlaps the IP range`,
  leftover: (who: Message) => msg`${who} has old weave data`,
};

/** Reports the hosts that have an obstacle: in a warning for the members, and in a note for the spares. */
const reportObstacles = (
  { peers, spares }: FindingContext,
  id: keyof typeof TITLES,
  obstacleOn: (host: AnyHost) => Obstacle | null,
  title = TITLES[id],
) =>
  [peers, spares].flatMap((hosts) => {
    const all = groupObstacles(hosts.map((host) => [host.id, obstacleOn(host)]));
    const explained = all.slice(0, MAX_EXPLAINED);
    const found = hosts.filter((host) => all.some((obstacle) => obstacle.hosts.includes(host.id)));
    return findingAbout(found, {
      id,
      severity: hosts === peers ? 'warning' : 'info',
      title: title(listHosts(found)),
      because: joinMessages(explained.map(({ because }) => because)),
      remedy: joinMessages(uniqueMessages(explained.map(({ remedy }) => remedy || INSTALL_DOCKER))),
    });
  });

/** Returns an obstacle if a route overlaps weave's address range. Where weave runs, only a fatal one counts. */
const routeOverlapObstacle = (host: AnyHost, range: string | null): Obstacle | null => {
  const obstacle = host.facts && routeObstacle(host.facts, range);
  if (!isWeaveStopped(host)) return ifFatal(obstacle);
  const error = host.facts?.fatalLogLines.find((line) => /overlaps with existing route/.test(line));
  // The log also has failures that are long fixed, so it counts only if the routes could not be read.
  if (error === undefined || host.facts?.routes.known) return obstacle;
  return fatalObstacle(() => `Last line of its log: ${excerpt(error)}.`, 'Delete the route.');
};

/** Returns an obstacle if a stopped host has old weave data. A member with a unit is meant to keep its data. */
const leftoverObstacle = (host: AnyHost): Obstacle | null => {
  const isPresent = true;
  const parts = host.facts === null ? [] : leftoverNames(leftoversOf(host.facts), isPresent);
  const isMember = 'state' in host;
  const isMemberWithUnit = isMember && host.unit?.load !== 'not-found';
  if (parts.length === 0 || !isWeaveStopped(host) || isMemberWithUnit) return null;
  return possibleObstacle(
    () => `It still has ${parts.join(', ')}, and with it the old name and addresses.`,
    'If nobody needs it, run there before weave starts:',
  );
};

/** Reports old weave data, and completes the advice of `leftoverObstacle` with the command that deletes it. */
const reportLeftovers = (context: FindingContext) =>
  reportObstacles(context, 'leftover', leftoverObstacle).map((finding) => ({
    ...finding,
    remedy: adviceWithCommands(finding.remedy, [`${weaveOn(context, finding.peers[0])} reset --force`]),
  }));

/** Reports files that systemd misreads. If a byte order mark is the cause, it suggests a sync of the config. */
const reportMisreadFiles = (context: FindingContext) => {
  const withByteOrderMark = membersWhere(
    context,
    ({ facts }) => facts !== null && hasByteOrderMark(facts.file),
  );
  const findings = reportObstacles(context, 'file-misread', ({ facts }) => facts && fileObstacle(facts));
  return findings.map((finding) => {
    const [firstHost = ''] = finding.peers;
    return withByteOrderMark.includes(firstHost) ? { ...finding, suggestedChange: SUGGEST_SYNC } : finding;
  });
};

/** Reports members that can't resolve a name in their list of peers, by weave's error, its log, or our own lookup. */
const reportUnresolvableNames = (context: FindingContext) => {
  const lookupErrors = context.faults.filter(({ fault }) => fault === 'unresolvable');
  const [firstObstacle] = groupObstacles(
    context.peers.map(({ id, facts }) => [id, nameObstacle(facts?.file.unresolved ?? [])]),
  );
  const peers = membersWhere(context, ({ id, facts, container }) => {
    if (lookupErrors.some(({ from }) => from === id)) return true;
    if (facts === null) return false;
    const diedOfLookup =
      container?.status !== 'running' && facts.fatalLogLines.some((line) => / lookup /.test(line));
    return diedOfLookup || facts.file.unresolved.length > 0;
  });
  const weaveSays = lookupErrors[0] ? `Weave says: ${excerpt(lookupErrors[0].info)}. ` : '';
  return findingAbout(peers, {
    id: 'list-unresolvable',
    title: msg`A name in PEERS doesn't resolve on ${listHosts(peers)}`,
    because: msg`${weaveSays}${firstObstacle?.because ?? 'Weave dies at its next start there.'}`,
    remedy: 'Use addresses in PEERS, or fix name resolution there.',
    suggestedChange: ruleFailsOn(context, peerListRule, peers) ? SUGGEST_SYNC : undefined,
  });
};

const containerObstacle = ({ facts }: AnyHost): Obstacle | null =>
  facts && (roomObstacle(facts) ?? dockerRulesObstacle(facts));

/** Returns why a peer that runs could not start once more with its files. A failed start has a finding of its own. */
const nextStartObstacle = (host: AnyHost): Obstacle | null =>
  host.facts && 'state' in host && host.report
    ? (lostScriptObstacle(host.facts) ?? launchObstacle(host.facts))
    : null;

/** A spare gets the version of Docker's API that it needs from `add`. */
const dockerMismatch = (host: AnyHost): Obstacle | null =>
  host.facts && ifFatal('state' in host ? dockerObstacle(host.facts) : releaseObstacle(host.facts));

/** The bridge of a spare is old data, which has a finding of its own. */
const wrongBridgeObstacle = ({ peers }: FindingContext, host: AnyHost): Obstacle | null =>
  host.facts && 'state' in host
    ? bridgeTypeObstacle(host.facts, { here: host.report?.hasFastdp, anywhere: peers.some(hasFastdp) })
    : null;

/** Reports traffic that rests on a rule which weave won't write again. If the rule may be saved, that is a note. */
function reportLeftoverRules(context: FindingContext) {
  const ofWeight = (weight: Obstacle['weight']) => (host: AnyHost) => {
    const obstacle = host.facts && leftoverRuleObstacle(host.facts);
    return obstacle?.weight === weight ? obstacle : null;
  };
  const notes = reportObstacles(
    context,
    'iptables-mixed',
    ofWeight('doubt'),
    (who) => msg`A reboot may cut off ${who}`,
  );
  return [
    ...reportObstacles(context, 'iptables-mixed', ofWeight('fatal')),
    ...notes.map((note) => ({ ...note, severity: 'info' as const })),
  ];
}

/** Reports what would stop weave from starting on a host, or make it start wrongly. */
export const reportStartObstacles = (context: FindingContext) => {
  const range = context.space.range ?? lastKnownRange(context);
  return [
    ...reportObstacles(context, 'docker-mismatch', dockerMismatch),
    ...reportObstacles(context, 'start-will-fail', nextStartObstacle),
    ...reportObstacles(context, 'bridge-type', (host) => wrongBridgeObstacle(context, host)),
    ...reportLeftoverRules(context),
    ...reportObstacles(context, 'no-new-containers', containerObstacle),
    ...reportObstacles(
      context,
      'no-new-containers',
      (host) => (host.facts && !containerObstacle(host) ? reserveObstacle(host.facts) : null),
      (who) => msg`A disk is nearly full on ${who}`,
    ),
    ...reportMisreadFiles(context),
    ...reportUnresolvableNames(context),
    ...reportObstacles(context, 'range-overlap', (host) => routeOverlapObstacle(host, range)),
    ...reportLeftovers(context),
  ];
};
