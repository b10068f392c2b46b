import { groupsBy } from '../../base/majority.ts';
import { listHosts, listUpTo, plural } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg, uniqueMessages } from '../../base/text/message.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import { distinctNames, listOrCount, type Placed, type Row } from '../row.ts';
import type { Affected, AffectedConnection, RemoteEnd } from './affected.ts';

/** How many containers in use, and how many of their clients or of the other names, a plan lists. */
const MAX_USED = 2;
const MAX_NAMED = 3;

/** The most other ends that the whole list has for one container. JSON has all. */
const MAX_DETAILED = 50;

export function describeEnd({ address, host, container }: RemoteEnd): Message {
  if (host === null) return address;
  return container === null ? msg`the host ${hostRef(host)}` : msg`${container} on ${hostRef(host)}`;
}

/** The connections of one container in one direction. */
type Use = readonly [AffectedConnection, ...AffectedConnection[]];

const usesIn = ({ connections }: Affected, way: AffectedConnection['direction']): readonly Use[] =>
  groupsBy(
    connections.filter(({ direction }) => direction === way),
    ({ host, container }) => `${host} ${container}`,
  );

const listEnds = (use: Use, most: number): Message =>
  listUpTo(
    groupsBy(use, ({ remote }) => remote.address).map(([{ remote }]) => describeEnd(remote)),
    most,
  );

const describeContainer = ([{ host, container }]: Use): Message => msg`${container} on ${hostRef(host)}`;

function describeServer({ soleNames }: Affected, use: Use): Message {
  const [{ host, names }] = use;
  const [name] = names;
  if (name === undefined) return describeContainer(use);
  const servers = soleNames.find((sole) => sole.name === name)?.hosts;
  if (servers === undefined) return msg`${name} on ${hostRef(host)}, which another host also serves,`;
  return servers.length === 1
    ? msg`${name}, which only ${hostRef(host)} serves,`
    : msg`${name} on ${hostRef(host)}`;
}

function describeSoleNames(
  { hosts }: Affected,
  names: readonly string[],
  most: number,
  isMore = false,
): Message {
  const count = isMore ? plural(names.length, 'more name') : plural(names.length, 'name');
  return hosts.length === 1
    ? msg`Only ${listHosts(hosts)} serves ${count}: ${listUpTo(names, most)}.`
    : msg`No replica stays up for ${count}: ${listUpTo(names, most)}.`;
}

const ONE_MOMENT = "This is one moment's view: no connection doesn't prove that nobody needs a name.";

const distinctEnds = (connections: readonly AffectedConnection[]): readonly Message[] =>
  uniqueMessages(connections.map(({ remote }) => describeEnd(remote)));

/** Returns the containers of these connections if each is both a server and a client, as in a replicated database. */
function mutualUsers({ connections }: Affected): readonly Message[] | null {
  const pairs = connections.map(({ host, container, remote, direction }) => {
    const ends = [
      { host, name: container },
      { host: remote.host ?? '', name: remote.container ?? '' },
    ] as const;
    return direction === 'incoming' ? ends : ([ends[1], ends[0]] as const);
  });
  const distinct = (all: readonly Placed[]) =>
    groupsBy(all, ({ host, name }) => `${host} ${name}`).map(([one]) => one);
  const all = distinct(pairs.flat());
  const isMutual = ([0, 1] as const).every(
    (side) => distinct(pairs.map((pair) => pair[side])).length === all.length,
  );
  return isMutual && all.length > 0 && all.every(({ name }) => name !== '') ? distinctNames(all) : null;
}

function connectionRows(affected: Affected): readonly Row[] {
  const members = mutualUsers(affected);
  if (members)
    return [
      { label: 'In use', text: (most) => msg`${listOrCount(members, most, 'container')} use each other` },
    ];
  const clients = distinctEnds(usesIn(affected, 'incoming').flat());
  if (clients.length > 0)
    return [
      { label: 'In use by', text: (most) => msg`${listOrCount(clients, most, 'client')}, at this moment` },
    ];
  const servers = distinctEnds(affected.connections);
  if (servers.length === 0) return [];
  return [
    { label: 'Talks to', text: (most) => msg`${listOrCount(servers, most, 'server')}, at this moment` },
  ];
}

export function affectedRows(affected: Affected): readonly Row[] {
  const names = affected.soleNames.map(({ name, isInUse }) => (isInUse ? `${name} (in use)` : name));
  const inUse = affected.soleNames.filter(({ isInUse }) => isInUse).length;
  const count = `${plural(names.length, 'name')}${inUse > 0 ? `, ${inUse} in use` : ''}`;
  const soleNames: Row = {
    label: 'No replica',
    text: (most) => (most === 0 ? count : listUpTo(names, most)),
  };
  return [...connectionRows(affected), ...(names.length > 0 ? [soleNames] : [])];
}

/** Sums up who is affected in a few sentences, however many there are. `whereAll` says how to see the whole list. */
export function summarizeAffected(affected: Affected, whereAll: string): readonly Message[] {
  const [used, using] = [usesIn(affected, 'incoming'), usesIn(affected, 'outgoing')];
  const shown = used.slice(0, MAX_USED);
  const shownClients = using.slice(0, MAX_USED - shown.length);
  const said = shown.map(([{ names }]) => names[0]);
  const otherNames = affected.soleNames.map(({ name }) => name).filter((name) => !said.includes(name));
  const rest = [
    used.length > shown.length ? `${plural(used.length - shown.length, 'more container')} in use` : [],
    using.length > shownClients.length
      ? `${plural(using.length - shownClients.length, 'container')} connected to other hosts`
      : [],
  ].flat();
  const lines = [
    ...shown.map((use) => msg`${describeServer(affected, use)} is in use by ${listEnds(use, MAX_NAMED)}.`),
    ...shownClients.map((use) => msg`${describeContainer(use)} is connected to ${listEnds(use, MAX_NAMED)}.`),
    ...(otherNames.length > 0
      ? [describeSoleNames(affected, otherNames, MAX_NAMED, otherNames.length < affected.soleNames.length)]
      : []),
  ];
  const gaps = describeGaps(affected.gaps);
  if (lines.length === 0 && rest.length === 0) return gaps;
  const more =
    rest.length > 0 ? `${whereAll} lists them all, with ${rest.join(' and ')}.` : `${whereAll} has all.`;
  const isCut =
    rest.length > 0 ||
    otherNames.length > MAX_NAMED ||
    [...shown, ...shownClients].some((use) => use.length > MAX_NAMED);
  const areAllRead = affected.gaps.every(({ subject }) => subject === 'names');
  const moment =
    affected.connections.length === 0 && areAllRead
      ? "No client on another host is connected at this moment, which doesn't prove that nobody needs them."
      : ONE_MOMENT;
  return [...lines, isCut ? `${moment} ${more}` : moment, ...gaps];
}

const listPorts = (use: Use): string =>
  [...new Set(use.map(({ port, protocol }) => `${port}/${protocol}`))].slice(0, MAX_NAMED * 2).join(' ');

export function listAffected(affected: Affected): readonly Message[] {
  const names = affected.soleNames.map(({ name }) => name);
  const lines = [
    ...usesIn(affected, 'incoming').map((use) => {
      const called = use[0].names.length > 0 ? ` (${listUpTo(use[0].names, MAX_NAMED)})` : '';
      return msg`${describeContainer(use)}${called} is in use at ${listPorts(use)} by ${listEnds(use, MAX_DETAILED)}.`;
    }),
    ...usesIn(affected, 'outgoing').map(
      (use) =>
        msg`${describeContainer(use)} is connected to ${listEnds(use, MAX_DETAILED)}, at ${listPorts(use)}.`,
    ),
    ...(names.length > 0 ? [describeSoleNames(affected, names, MAX_DETAILED * 10)] : []),
  ];
  return [...lines, ...(lines.length > 0 ? [ONE_MOMENT] : []), ...describeGaps(affected.gaps)];
}
