import { names } from '../base/text/words.ts';
import { lastRange } from '../cluster/cluster-view.ts';
import { lists } from '../cluster/rules/lists.ts';
import { hasByteOrderMark, leftoverNames } from '../host/host-facts.ts';
import { isRunning } from '../host/peer-state.ts';
import {
  dockerObstacle,
  doubt,
  fatal,
  fileObstacle,
  nameObstacle,
  type Obstacle,
  routeObstacle,
  shared,
} from '../host/startup/start-obstacles.ts';
import {
  about,
  cureBy,
  type FindingContext,
  type Found,
  fails,
  type Member,
  quote,
  type Spare,
  which,
} from './finding.ts';

type AnyHost = Member | Spare;

const isOff = (host: AnyHost): boolean => !host.report && !isRunning(host);
const ifFatal = (obstacle: Obstacle | null): Obstacle | null =>
  obstacle?.weight === 'fatal' ? obstacle : null;

/** The most obstacles that one finding explains. */
const MAX_EXPLAINED = 3;

/** Reports the hosts that have an obstacle: in a warning for the members, and in a note for the spares. */
const reportObstacles = (
  { peers, spares }: FindingContext,
  id: string,
  title: (hosts: string) => string,
  obstacleOn: (host: AnyHost) => Obstacle | null,
): readonly Found[] =>
  [peers, spares].flatMap((hosts) => {
    const all = shared(hosts.map((host) => [host.id, obstacleOn(host)]));
    const explained = all.slice(0, MAX_EXPLAINED);
    const found = hosts.filter((host) => all.some((one) => one.hosts.includes(host.id)));
    return about(found, {
      id,
      severity: hosts === peers ? 'warning' : 'info',
      title: title(names(found)),
      because: explained.map(({ because }) => because).join(' '),
      remedy: [...new Set(explained.map(({ remedy }) => remedy || 'Install Docker there.'))].join(' '),
    });
  });

const routeOverlapObstacle = (host: AnyHost, range: string | null): Obstacle | null => {
  const obstacle = host.facts && routeObstacle(host.facts, range);
  if (!isOff(host)) return ifFatal(obstacle);
  const error = host.facts?.lastWords.find((words) => /overlaps with existing route/.test(words));
  // The log also has failures that are long fixed.
  if (error === undefined || host.facts?.routes.known) return obstacle;
  return fatal(() => `Weave said last: ${quote(error)}.`, 'Delete the route.');
};

/** Returns an obstacle if a stopped host has old weave data. A member with a unit is meant to keep its data. */
const leftoverObstacle = (host: AnyHost): Obstacle | null => {
  const parts = host.facts === null ? [] : leftoverNames(host.facts.leftovers, true);
  if (parts.length === 0 || !isOff(host) || ('state' in host && host.unit?.load !== 'not-found')) return null;
  return doubt(
    () => `It still has ${parts.join(', ')}, and with it the old name and addresses.`,
    'If nobody needs it: weave reset --force there, before weave starts.',
  );
};

const reportUnresolvableNames = (context: FindingContext): readonly Found[] => {
  const refusals = context.faults.filter(({ fault }) => fault === 'unresolvable');
  const [first] = shared(
    context.peers.map(({ id, facts }) => [id, nameObstacle(facts?.file.unresolved ?? [])]),
  );
  const peers = which(
    context,
    ({ id, facts, container }) =>
      refusals.some(({ from }) => from === id) ||
      (facts?.file.unresolved.length ?? 0) > 0 ||
      (container?.status !== 'running' && facts?.lastWords.some((words) => / lookup /.test(words)) === true),
  );
  return about(peers, {
    id: 'list-unresolvable',
    title: `A name in PEERS doesn't resolve on ${names(peers)}`,
    because: `${refusals[0] ? `Weave says: ${quote(refusals[0].info)}. ` : ''}${first?.because ?? 'Weave dies at its next start there.'}`,
    remedy: 'Use addresses in PEERS, or fix name resolution there.',
    cure: fails(context, lists, peers) ? cureBy('align', null) : undefined,
  });
};

/** Reports what would stop weave from starting on a host, or make it start wrongly. */
export const cannotStart = (context: FindingContext): readonly Found[] => {
  const range = context.space.range ?? lastRange(context);
  const marked = which(context, ({ facts }) => facts !== null && hasByteOrderMark(facts.file));
  return [
    ...reportObstacles(
      context,
      'docker-mismatch',
      (who) => `Weave won't start again on ${who}`,
      ({ facts }) => facts && ifFatal(dockerObstacle(facts)),
    ),
    ...reportObstacles(
      context,
      'file-misread',
      (who) => `systemd misreads the config file on ${who}`,
      ({ facts }) => facts && fileObstacle(facts),
    ).map((found) =>
      marked.includes(found.peers[0] ?? '') ? { ...found, cure: cureBy('align', null) } : found,
    ),
    ...reportUnresolvableNames(context),
    ...reportObstacles(
      context,
      'range-overlap',
      (who) => `A route on ${who} overlaps the IP range`,
      (host) => routeOverlapObstacle(host, range),
    ),
    ...reportObstacles(context, 'leftover', (who) => `${who} has old weave data`, leftoverObstacle),
  ];
};
