import { hostAndPort, isIpv4 } from '../../cluster/address.ts';
import type { PeerId } from '../../cluster/inventory.ts';
import { groupsBy } from '../../cluster/majority.ts';
import { nameObstacle } from '../../cluster/start-obstacles.ts';
import { firewallPorts, portAfterCopy, portOf } from '../../cluster/weave-port.ts';
import { names } from '../../text/words.ts';
import { type Check, check, type Issue, unknown, type World, worst } from './check.ts';
import { hostIn, readable } from './known-hosts.ts';
import { issuesOf } from './start.ts';

/** How PEERS calls a host. */
export type EntryIn = (world: World, host: PeerId) => string;

/** All entries on the new hosts, and the new ones on the members. */
export const listResolves = (hosts: readonly PeerId[], members: readonly PeerId[], entryIn: EntryIn): Check =>
  check('resolves', 'Every entry of PEERS resolves', (world) => {
    const all = [...members, ...hosts];
    const entries = (on: PeerId, answer: false | null): readonly string[] =>
      (hosts.includes(on) ? all : hosts)
        .map((host) => entryIn(world, host))
        .filter(
          (entry) => (hostIn(world, on).facts?.resolves.get(entry) ?? (isIpv4(entry) || null)) === answer,
        );
    const asked = readable(world, all);
    const open = Map.groupBy(asked, (on) => names(entries(on, null)));
    return worst([
      ...issuesOf(asked.map((on) => [on, nameObstacle(entries(on, false))])),
      ...[...open].map(([words, on]) =>
        words === '' ? null : unknown(`Whether ${names(on)} can resolve ${words} is not known.`),
      ),
    ]);
  });

type Way = { readonly on: PeerId; readonly to: PeerId; readonly port: number; readonly reach: string };

/** Ways that fail for the same reason, so that one sentence is true of all their hosts. */
const byFailure = (ways: readonly Way[]): readonly (readonly Way[])[] =>
  groupsBy(ways, ({ port, reach }) => `${port} ${reach}`).flatMap<readonly Way[]>((same) => {
    const byTarget = groupsBy(same, ({ to }) => to);
    const { size } = new Set(same.flatMap(({ on, to }) => [on, to]));
    if (size > 2 && same.length === size * (size - 1)) return [same];
    return groupsBy(byTarget, (some) => some.map(({ on }) => on).join()).map((some) => some.flat());
  });

const issueOf = (world: World, ways: readonly Way[]): Issue => {
  const [first] = ways;
  if (first === undefined) return null;
  const { port, reach } = first;
  const hostsAt = (end: 'on' | 'to') => names([...new Set(ways.map((way) => way[end]))]);
  if (reach === 'open')
    return `Something listens on port ${port} of ${hostsAt('to')} already.${ways.every(({ to }) => hostIn(world, to).report === null) ? ' Stop it first.' : ''}`;
  const where = `port ${port} of ${ways.some(({ to }) => to === first.on) ? 'each other' : hostsAt('to')}`;
  return reach === 'unknown'
    ? unknown(`Whether ${hostsAt('on')} can reach ${where} is not known.`)
    : `${hostsAt('on')} can't reach ${where} (${reach}).`;
};

/** Both ways between the new hosts and all others. Where nothing listens yet, a refusal is fine. */
export const portsOpen = (hosts: readonly PeerId[], members: readonly PeerId[], entryIn: EntryIn): Check =>
  check('ports', "Weave's port is open between all hosts", (world) => {
    const [fresh, old] = [readable(world, hosts), readable(world, members)];
    const newPort = portAfterCopy(world.view, hosts, members);
    const wrong = [...old, ...fresh].flatMap((to): readonly Way[] => {
      const [isNew, entry] = [fresh.includes(to), entryIn(world, to)];
      const { port } = hostAndPort(entry, isNew ? newPort : portOf(world.view, to));
      const fine = isNew ? ['refused'] : hostIn(world, to).report === null ? ['open', 'refused'] : ['open'];
      return (isNew ? [...old, ...fresh] : fresh)
        .map((on) => ({ on, to, port, reach: hostIn(world, on).facts?.reaches.get(entry) ?? 'unknown' }))
        .filter(({ on, reach }) => on !== to && !fine.includes(reach));
    });
    const closed = wrong.filter(({ reach }) => reach !== 'open' && reach !== 'unknown');
    return worst([
      ...byFailure(wrong).map((ways) => issueOf(world, ways)),
      ...closed.map(({ port }) => `Open ${firewallPorts(port)}.`),
    ]);
  });
