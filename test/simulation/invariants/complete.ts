import { passesPackets } from '../../../source/demo/world/path.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { Person, Site } from '../person.ts';
import type { Host } from '../world/host.ts';
import { listIn } from './files.ts';
import { named } from './history.ts';
import { FIRST_LOOK, troublesOf } from './owners.ts';
import { hasResult } from './result.ts';

/** What is missing from a healthy cluster with the result of the last change that was asked for. */
const flawsOf = ({ hosts, history }: Site): readonly string[] => {
  const wish = [...history.wishes.values()].at(-1);
  const peers = hosts.filter(({ address }) => history.members.has(address));
  const addresses = peers.map(({ address }) => address).sort();
  const demands: Record<string, (host: Host) => unknown> = {
    'runs no weave': ({ weaver }) => weaver,
    "doesn't start weave at boot": ({ machine }) => machine.enabled,
    'lacks a link': ({ weaver }) =>
      [...(weaver?.ends ?? [])].filter(({ link }) => link.established).length === peers.length - 1,
    'has no ring': ({ weaver }) => weaver?.ring.tokens.length,
    'has its containers cut off': ({ machine }) => passesPackets(machine.host),
    'has a wrong PEERS': (host) => `${listIn(host.environmentFile, hosts)?.sort()}` === `${addresses}`,
    'is locked': ({ lock }) => lock.record === null,
    'lacks the result of the change': (host) => wish && hasResult(host, wish, history),
  };
  const strays = hosts.filter((host) => !peers.includes(host) && host.weaver);
  return [
    ...(wish && history.granted.has(wish) ? [] : [`${wish?.kind} never ended as done`]),
    ...(strays.length > 0 ? [`weave runs on ${named(strays)}`] : []),
    ...troublesOf(hosts).map(({ text }) => text),
    ...Object.entries(demands).flatMap(([flaw, holds]) => {
      const flawed = peers.filter((host) => !holds(host));
      return flawed.length > 0 ? `${named(flawed)} ${flaw}` : [];
    }),
  ];
};

/** After a strict run the cluster is complete and healthy, and a new console finds no problem. */
export const demandComplete = async (dora: Person, site: Site, untilDone: () => Promise<void>) => {
  dora.watch(FIRST_LOOK);
  const session = dora.console?.session;
  await untilDone();
  const findings = session ? collectFindings(session.snapshot().view) : [];
  const flaws = [
    ...flawsOf(site),
    ...findings.flatMap(({ severity, title }) => (severity === 'info' ? [] : `a new console says: ${title}`)),
  ];
  if (flaws.length > 0) site.log.violate('complete', `${flaws.join('; ')}.`);
};
