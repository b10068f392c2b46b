import { passesPackets } from '../../../source/demo/world/path.ts';
import type { Person, Site } from '../person.ts';
import type { Host } from '../world/host.ts';
import { listIn } from './files.ts';
import { named } from './history.ts';
import { isBackWithoutLink, troublesOf } from './owners.ts';

const HEALTHY = '[dashboard, lock free]';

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
    ...(screen.trim() === HEALTHY ? [] : ['the console shows a problem']),
    ...troublesOf(hosts).map(({ text }) => text),
    ...Object.entries(demands).flatMap(([flaw, holds]) => {
      const flawed = peers.filter((host) => !holds(host));
      return flawed.length > 0 ? `${named(flawed)} ${flaw}` : [];
    }),
  ];
}

const CONFIG_ADVICE = /both "address" \(as in PEERS\) and "host"|correct its address in the config/;

const DEAD_HOST_ADVICE = /dead for good, take it out of the config/;

const hasRead = ({ operator }: Person, advice: RegExp): boolean =>
  [...(operator?.screens ?? [])].some((screen) => advice.test(screen));

/** The manual tells whoever starts a removed host to have it in the config. */
function reasonToEditConfig(person: Person, { hosts, history }: Site): string | null {
  if (hasRead(person, CONFIG_ADVICE)) return 'as advised';
  const showsNothing = person.operator?.lastScreen.trim() === HEALTHY;
  return showsNothing && hosts.some((host) => isBackWithoutLink(host, hosts, history))
    ? 'for a host that no peer sees'
    : null;
}

/**
 * Following the screens has led to a healthy cluster, even if no majority of the peers lives. If the first console was
 * killed, a new one takes over.
 */
export const demandWayOut = async (
  people: readonly Person[],
  site: Site,
  untilDone: () => Promise<void>,
): Promise<void> => {
  const { hosts, history, log } = site;
  const dora = people.at(-1) as Person;
  dora.followScreens();
  await untilDone();
  const screen = dora.operator?.lastScreen ?? '';
  const peers = hosts.filter(
    ({ isDead, weaver, address }) => !isDead && (weaver !== null || history.members.has(address)),
  );
  if (peers.length === 0) return log.count('bad days', 'without a living peer');
  const flaws = flawsOf(site, peers, screen);
  if (flaws.length === 0) return log.count('bad days', 'led to a healthy cluster');
  const why = reasonToEditConfig(dora, site);
  if (why && dora.editConfig(why)) return demandWayOut(people, site, untilDone);
  if (hasRead(dora, DEAD_HOST_ADVICE) && dora.dropDeadHosts()) return demandWayOut(people, site, untilDone);
  log.violate('way-out', `${flaws.join('; ')}. The last screen:\n${screen}`);
};
