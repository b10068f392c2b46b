import { isIpv4, rangesOverlap } from '../address.ts';
import { readDeviceAddresses, readOwnAddresses } from '../own-addresses.ts';
import { readInUse } from '../ports-in-use.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from '../probe-fields.ts';
import { allOf, type Disguise, drop, keep } from './disguise.ts';
import { defineFact, readFact } from './fact.ts';
import { knownFact, knownIfParsed, unknownFact } from './known.ts';

const IPV4_DESTINATION = /^\d{1,3}(?:\.\d{1,3}){1,3}(?:\/\d{1,2})?$/;

/**
 * Returns the destinations in `ip route list` that lead over weave's bridge, or those that don't.
 * The default route is left out.
 */
const routeDestinations = (
  fields: ProbeFields,
  { isOverWeave }: { readonly isOverWeave: boolean },
): readonly string[] =>
  fields.all('route').flatMap((line) => {
    const words = line.trim().split(/\s+/);
    const usesWeaveBridge = words[words.indexOf('dev') + 1] === 'weave';
    if (usesWeaveBridge !== isOverWeave) return [];
    // A type such as `blackhole` may stand in front.
    return words.slice(0, 2).find((word) => IPV4_DESTINATION.test(word)) ?? [];
  });

/** Reads the single addresses to which a host refuses to send. `routes` says if they are unknown. */
export function readNullRoutes(fields: ProbeFields): { readonly nullRoutes?: readonly string[] } {
  const nullRoutes = fields
    .all('route')
    .flatMap((line) => /^(?:unreachable|prohibit|blackhole) ([\d.]+)(?:\s|$)/.exec(line)?.[1] ?? []);
  return nullRoutes.length > 0 ? { nullRoutes } : {};
}

/** Keeps only the destination of a route that collides with weave's range. */
const collidingDestination: Disguise = (text, { ranges }) => {
  const words = text.split(/\s+/);
  if (words.includes('weave')) return null;
  const overlaps = (word: string) => word.includes('/') && ranges.some((range) => rangesOverlap(word, range));
  return words.slice(0, 2).find(overlaps) ?? null;
};

/** The destinations of all routes except those over weave's own bridge, which `weave launch` ignores, too. */
export const routes = defineFact({
  subject: 'routes',
  readWhen: 'always',
  fields: { ...allOf('routes routes-known', keep), route: collidingDestination },
  example: ['routes-known yes', 'route 192.0.2.0/24 dev eth0 scope link'],
  read: (fields) =>
    fields.first('routes-known') === 'yes'
      ? knownFact(routeDestinations(fields, { isOverWeave: false }))
      : fields.unknown('routes'),
});

/** The addresses at which other hosts may reach this one. */
export const addresses = defineFact({
  subject: 'addresses',
  readWhen: 'always',
  fields: { address: drop },
  example: ['address 2: eth0    inet 192.0.2.1/24 scope global eth0'],
  read: (fields) => knownIfParsed(readOwnAddresses(fields)),
  ifSilent: (fields) => {
    // The same program lists both.
    const listed = readFact(routes, fields);
    return listed.known ? unknownFact('the host did not list them', 'unsupported') : listed;
  },
});

/** The MTU of the network device behind each of those addresses. */
export const linkMtus = defineFact<ReadonlyMap<string, number>>({
  subject: 'mtu',
  readWhen: 'starts',
  fields: { 'link-mtu': drop },
  example: ['link-mtu eth0 1500'],
  read: (fields) => {
    const byDevice = new Map(fields.all('link-mtu').map(splitFirstWord));
    const own = readOwnAddresses(fields)?.map(({ ip }) => ip);
    const mtus = readDeviceAddresses(fields)?.flatMap(({ device, ip }) => {
      const mtu = parseInteger(byDevice.get(device));
      return mtu && own?.includes(ip) ? [[ip, mtu] as const] : [];
    });
    return knownIfParsed(byDevice.size > 0 ? new Map(mtus) : null);
  },
  restsOn: addresses,
});

/** The sockets and network links in use. They are also read for `launch`, and where the unit has failed. */
export const inUse = defineFact({
  subject: 'ports',
  readWhen: 'starts',
  fields: allOf('ports-known port-in-use', drop),
  example: ['ports-known yes', 'port-in-use tcp 0016 00000000'],
  read: (fields) => knownIfParsed(readInUse(fields)),
});

/** The ports, as in `53/udp`, whose socket for all IPv6 addresses takes no IPv4. */
export const ipv6OnlyPorts = defineFact<readonly string[]>({
  subject: 'ports',
  readWhen: 'starts',
  fields: { 'single-stack': drop },
  example: [],
  read: (fields) => knownFact(fields.all('single-stack')),
  ifSilent: () => knownFact([]),
});

/** The addresses at both ends of the SSH connection, as the host sees them, and the routes over weave's bridge. */
export const sshPath = defineFact({
  subject: 'ssh',
  readWhen: 'ssh',
  fields: { 'ssh-connection': drop },
  example: ['ssh-connection 192.0.2.9 50000 192.0.2.1 22'],
  read: (fields) =>
    knownFact({
      ends: (fields.first('ssh-connection') ?? '').split(' ').filter(isIpv4),
      weaveRoutes: routeDestinations(fields, { isOverWeave: true }),
    }),
  restsOn: routes,
});
