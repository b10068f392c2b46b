import { majorityOf } from '../../../source/base/majority.ts';
import { passesPackets } from '../../../source/demo/world/path.ts';
import type { Person, Site } from '../person.ts';
import type { Host } from '../world/host.ts';
import { listIn } from './files.ts';
import { named } from './history.ts';
import { troublesOf } from './owners.ts';

/** The ways on that the manual has for a cluster without a majority. */
const WAY_WITHOUT_MAJORITY = /remove-dead|force unlock|without a majority/i;

/** Returns what is missing from a healthy cluster of the living hosts that nobody has removed. */
function flawsOf({ hosts, history }: Site, peers: readonly Host[], screen: string): readonly string[] {
  const addresses = peers.map(({ address }) => address).sort();
  const demands: Record<string, (host: Host) => unknown> = {
    'runs no weave': ({ weaver }) => weaver,
    "doesn't start weave at boot": ({ machine }) => machine.enabled,
    'lacks a link': ({ weaver }) =>
      [...(weaver?.ends ?? [])].filter(({ link }) => link.established).length === peers.length - 1,
    'has its containers cut off': ({ machine }) => passesPackets(machine.host),
    'has a wrong PEERS': (host) =>
      `${[...new Set([host.address, ...(listIn(host.environmentFile, hosts) ?? [])])].sort()}` ===
      `${addresses}`,
    'was removed, and is back': ({ address, machine }) =>
      !(history.gone.has(address) && machine.host.weaver?.running),
  };
  return [
    ...(screen.trim() === '[dashboard, lock free]' ? [] : ['the console shows a problem']),
    ...troublesOf(hosts).map(({ text }) => text),
    ...Object.entries(demands).flatMap(([flaw, holds]) => {
      const flawed = peers.filter((host) => !holds(host));
      return flawed.length > 0 ? `${named(flawed)} ${flaw}` : [];
    }),
  ];
}

/**
 * Whether no majority of the peers lives. A dead host counts until its removal has reached the PEERS of every other peer,
 * and a living one only while it is a peer.
 */
function lacksMajority({ hosts, history }: Site): boolean {
  const listedBy = (some: readonly Host[]) => {
    const listed = new Set(some.flatMap(({ environmentFile }) => listIn(environmentFile, hosts) ?? []));
    return hosts.filter(({ address }) => listed.has(address));
  };
  const voters = listedBy(listedBy(hosts.filter(({ isDead }) => !isDead))).filter(
    ({ isDead, weaver, address }) => isDead || weaver !== null || history.members.has(address),
  );
  return voters.length > 0 && voters.filter(({ isDead }) => !isDead).length < majorityOf(voters.length);
}

/** Following the screens has led to a healthy cluster. If the first console was killed, a new one takes over. */
export const demandWayOut = async (people: readonly Person[], site: Site, untilDone: () => Promise<void>) => {
  const { hosts, history, log } = site;
  const dora = people.at(-1) as Person;
  dora.followScreens();
  await untilDone();
  const screen = dora.operator?.lastScreen ?? '';
  const fail = (why: string) => log.violate('way-out', `${why}. The last screen:\n${screen}`);
  const peers = hosts.filter(
    ({ isDead, weaver, address }) => !isDead && (weaver !== null || history.members.has(address)),
  );
  if (peers.length === 0) return log.count('bad days', 'without a living peer');
  const flaws = flawsOf(site, peers, screen);
  if (flaws.length === 0) return log.count('bad days', 'led to a healthy cluster');
  if (!lacksMajority(site)) return fail(flaws.join('; '));
  log.count('bad days', 'without a majority');
  if (![...(dora.operator?.screens ?? [])].some((one) => WAY_WITHOUT_MAJORITY.test(one)))
    fail('Without a majority, the screen names no way on');
};
