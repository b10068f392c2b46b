import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { lastKnownRange } from '../../cluster/cluster-view.ts';
import { peerListRule } from '../../cluster/rules/peer-list-rules.ts';
import { hasByteOrderMark, leftoverNames } from '../../host/host-facts.ts';
import { isRunning } from '../../host/peer-state.ts';
import {
  dockerObstacle,
  fatalObstacle,
  fileObstacle,
  groupObstacles,
  nameObstacle,
  type Obstacle,
  possibleObstacle,
  routeObstacle,
} from '../../host/startup/start-obstacles.ts';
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

type AnyHost = Member | Spare;

const isOff = (host: AnyHost): boolean => !host.report && !isRunning(host);
const ifFatal = (obstacle: Obstacle | null): Obstacle | null =>
  obstacle?.weight === 'fatal' ? obstacle : null;

/** The most obstacles that one finding explains. */
const MAX_EXPLAINED = 3;

/** The title of each finding about obstacles, given the hosts that have them. */
const TITLES = {
  'docker-mismatch': (who: Message) => msg`Weave won't start again on ${who}`,
  'file-misread': (who: Message) => msg`systemd misreads the config file on ${who}`,
  'range-overlap': (who: Message) => msg`A route on ${who} overlaps the IP range`,
  leftover: (who: Message) => msg`${who} has old weave data`,
};

/** Reports the hosts that have an obstacle: in a warning for the members, and in a note for the spares. */
const reportObstacles = (
  { peers, spares }: FindingContext,
  id: keyof typeof TITLES,
  obstacleOn: (host: AnyHost) => Obstacle | null,
) =>
  [peers, spares].flatMap((hosts) => {
    const all = groupObstacles(hosts.map((host) => [host.id, obstacleOn(host)]));
    const explained = all.slice(0, MAX_EXPLAINED);
    const found = hosts.filter((host) => all.some((obstacle) => obstacle.hosts.includes(host.id)));
    return findingAbout(found, {
      id,
      severity: hosts === peers ? 'warning' : 'info',
      title: TITLES[id](listHosts(found)),
      because: joinMessages(explained.map(({ because }) => because)),
      remedy: joinMessages(uniqueMessages(explained.map(({ remedy }) => remedy || 'Install Docker there.'))),
    });
  });

const routeOverlapObstacle = (host: AnyHost, range: string | null): Obstacle | null => {
  const obstacle = host.facts && routeObstacle(host.facts, range);
  if (!isOff(host)) return ifFatal(obstacle);
  const error = host.facts?.fatalLogLines.find((line) => /overlaps with existing route/.test(line));
  // The log also has failures that are long fixed.
  if (error === undefined || host.facts?.routes.known) return obstacle;
  return fatalObstacle(() => `Last line of its log: ${excerpt(error)}.`, 'Delete the route.');
};

/** Returns an obstacle if a stopped host has old weave data. A member with a unit is meant to keep its data. */
const leftoverObstacle = (host: AnyHost): Obstacle | null => {
  const parts = host.facts === null ? [] : leftoverNames(host.facts.leftovers, true);
  const isMember = 'state' in host;
  const isMemberWithUnit = isMember && host.unit?.load !== 'not-found';
  if (parts.length === 0 || !isOff(host) || isMemberWithUnit) return null;
  return possibleObstacle(
    () => `It still has ${parts.join(', ')}, and with it the old name and addresses.`,
    'If nobody needs it, run there before weave starts:',
  );
};

const reportUnresolvableNames = (context: FindingContext) => {
  const refusals = context.faults.filter(({ fault }) => fault === 'unresolvable');
  const [first] = groupObstacles(
    context.peers.map(({ id, facts }) => [id, nameObstacle(facts?.file.unresolved ?? [])]),
  );
  const peers = membersWhere(context, ({ id, facts, container }) => {
    if (refusals.some(({ from }) => from === id)) return true;
    if (facts === null) return false;
    const diedOfLookup =
      container?.status !== 'running' && facts.fatalLogLines.some((line) => / lookup /.test(line));
    return diedOfLookup || facts.file.unresolved.length > 0;
  });
  const weaveSays = refusals[0] ? `Weave says: ${excerpt(refusals[0].info)}. ` : '';
  return findingAbout(peers, {
    id: 'list-unresolvable',
    title: msg`A name in PEERS doesn't resolve on ${listHosts(peers)}`,
    because: msg`${weaveSays}${first?.because ?? 'Weave dies at its next start there.'}`,
    remedy: 'Use addresses in PEERS, or fix name resolution there.',
    suggestedChange: ruleFailsOn(context, peerListRule, peers) ? SUGGEST_SYNC : undefined,
  });
};

/** Reports what would stop weave from starting on a host, or make it start wrongly. */
export const reportStartObstacles = (context: FindingContext) => {
  const range = context.space.range ?? lastKnownRange(context);
  const withByteOrderMark = membersWhere(
    context,
    ({ facts }) => facts !== null && hasByteOrderMark(facts.file),
  );
  return [
    ...reportObstacles(context, 'docker-mismatch', ({ facts }) => facts && ifFatal(dockerObstacle(facts))),
    ...reportObstacles(context, 'file-misread', ({ facts }) => facts && fileObstacle(facts)).map((found) =>
      withByteOrderMark.includes(found.peers[0] ?? '') ? { ...found, suggestedChange: SUGGEST_SYNC } : found,
    ),
    ...reportUnresolvableNames(context),
    ...reportObstacles(context, 'range-overlap', (host) => routeOverlapObstacle(host, range)),
    ...reportObstacles(context, 'leftover', leftoverObstacle).map((found) => ({
      ...found,
      remedy: adviceWithCommands(found.remedy, ['weave reset --force']),
    })),
  ];
};
