import { formatHostPort, type HostConfig, type HostPort } from './inventory.ts';

/** The port on which weave peers connect to each other, unless another is set. */
export const DEFAULT_PORT = 6783;

/** The loopback addresses, including the one that Debian's /etc/hosts gives for a host's own name. */
export const LOOPBACK: readonly string[] = ['127.0.0.1', '127.0.1.1', '::1'];

/** Returns the port of a PEERS entry with its colon, such as `:6790` for `h3:6790`; empty if the entry has no port. */
export const portSuffix = (entry: string): string => /^(?:[^:]+|\[.*\])(:\d+)$/.exec(entry)?.[1] ?? '';

/**
 * Returns the host of a PEERS entry, normalised for comparison: in lower case, without port, brackets and trailing dot.
 */
export const hostPart = (entry: string): string =>
  entry
    .slice(0, entry.length - portSuffix(entry).length)
    .replace(/^\[|[\].]$/g, '')
    .toLowerCase();

/** Whether a PEERS entry is the address by which the config knows a host, or the one that SSH goes to. */
export const isLoginAddress = (
  { address, host }: Pick<HostConfig, 'address' | 'host'>,
  entry: string,
): boolean => [address, host].some((word) => hostPart(word) === hostPart(entry));

/** Whether a word has the form of an IPv4 address: four numbers with dots between them, of any size. */
export const isIpv4 = (word: string): boolean => /^\d+(\.\d+){3}$/.test(word);

/** Whether a PEERS entry, with or without a port, is an IPv4 or IPv6 address and not a name. */
export const isIp = (entry: string): boolean => isIpv4(hostPart(entry)) || hostPart(entry).includes(':');

/**
 * Whether an entry of PEERS can be neither an address nor a host name, as when the blank between two is missing.
 * An entry that is hidden or computed can't be judged.
 */
export function isMalformedEntry(entry: string): boolean {
  if (/[$(`]/.test(entry)) return false;
  const host = hostPart(entry);
  if (/[^\w.:%-]/.test(host) || Number(portSuffix(entry).slice(1)) > 65_535) return true;
  // No top-level domain is a number, and an IPv6 address has at least two colons.
  if (/^[^:]*:[^:]*$/.test(host)) return true;
  return (
    /^[\d.]*\.[\d.]*$/.test(host) && !(isIpv4(host) && host.split('.').every((octet) => Number(octet) < 256))
  );
}

/**
 * Whether a PEERS entry, with or without a port, is `localhost` or in `LOOPBACK`.
 * The rest of 127.0.0.0/8 doesn't count.
 */
export const isLoopback = (entry: string): boolean => ['localhost', ...LOOPBACK].includes(hostPart(entry));

/** Whether a word is the IPv4 address of a single host, written in the one way that weave reports it. */
export const isHostIp = (word: string): boolean => {
  // Four numbers without leading zeros.
  if (!/^[1-9]\d*(?:\.(?:0|[1-9]\d*)){3}$/.test(word)) return false;
  const [first = 0, ...rest] = word.split('.').map(Number);
  const isUnicast = first < 224;
  return isUnicast && rest.every((octet) => octet < 256) && !isLoopback(word);
};

/** Decodes the user of an `ssh://` URL as ssh does; null if it is malformed. */
export function decodeUrlUser(user: string): string | null {
  try {
    return decodeURIComponent(user.replaceAll('+', ' '));
  } catch {
    return null;
  }
}

type Destination = { readonly user?: string; readonly host: string; readonly port?: number };

/**
 * Splits `[USER@]HOST` at its last `@`, as ssh does, also behind `ssh://`. A URL that is malformed, or has another port
 * than 22, stays whole, and is no valid host.
 */
export const parseDestination = (given: string): Destination => {
  if (!given.includes('://')) {
    const [, user, host = given] = /^(.+)@(.+)$/.exec(given) ?? [];
    return user === undefined ? { host } : { user, host };
  }
  const [, encoded = '', host, port] =
    /^ssh:\/\/(?:([^:/]+)@)?([^@:/]+|\[[\da-f:]+\])(?::(22))?\/?$/i.exec(given) ?? [];
  const user = decodeUrlUser(encoded);
  if (host === undefined || user === null) return { host: given };
  return { host, ...(user && { user }), ...(port && { port: Number(port) }) };
};

/** Returns `host` with the user and the port that a destination names, if it names any. */
export const withLoginOf = (destination: string, host: string): string => {
  const { user, port } = parseDestination(destination);
  if (port === undefined) return user === undefined ? host : `${user}@${host}`;
  return `ssh://${user === undefined ? '' : `${encodeURIComponent(user)}@`}${host}:${port}`;
};

/** Returns a host name without its domain. An IP address stays as it is. */
export const shortName = (name: string): string => (isIp(name) ? name : name.replace(/\..*/, ''));

/** Whether two host names can be those of one host: they are equal, or one is the other without its domain. */
export const isSameHostName = (a: string, b: string): boolean => {
  const [one, other] = [hostPart(a), hostPart(b)];
  return one === other || one === shortName(other) || other === shortName(one);
};

/** Returns an entry of PEERS without `:6783`. Any other port stays. */
export const withoutDefaultPort = (entry: string): string => entry.replace(/:6783$/, '');

/** Splits `h2:6790`, `h2`, `[fd00::1]` or `fd00::1` into host and port. */
export const parseHostPort = (address: string, defaultPort = DEFAULT_PORT): HostPort => {
  const [, host = address, port = defaultPort] =
    /^\[(.*)\](?::(\d+))?$/.exec(address) ?? /^([^:]+):(\d+)$/.exec(address) ?? [];
  return { host, port: Number(port) };
};

/** Returns `HOST:PORT` to which weave connects for an entry of PEERS. */
export const weaveEndpoint = (address: string): string => formatHostPort(parseHostPort(address));

/** Returns the first and last address of `10.32.0.0/12`, `10.0.0.5` or the short `10/8`; null for anything else. */
export const ipv4Range = (text: string): readonly [first: number, last: number] | null => {
  const found = /^(\d{1,3}(?:\.\d{1,3}){0,3})(?:\/(\d{1,2}))?$/.exec(text);
  if (!found) return null;
  const [, dotted = '', prefixLength = '32'] = found;
  const bytes = dotted.split('.').map(Number);
  const bits = Number(prefixLength);
  if (bits > 32 || bytes.some((byte) => byte > 255)) return null;
  const address = [0, 1, 2, 3].reduce((sum, at) => sum * 256 + (bytes[at] ?? 0), 0);
  const size = 2 ** (32 - bits);
  const first = Math.floor(address / size) * size;
  return [first, first + size - 1];
};

/** Returns `10.32.0.7` for `10.32.0.7/12`. */
export const withoutPrefix = (address: string): string => address.replace(/\/\d{1,2}$/, '');

/** Formats a number as an IPv4 address: 169869312 becomes `10.32.0.0`. */
export const formatIpv4 = (value: number): string =>
  [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.');

/** Whether two IPv4 ranges, such as `10.32.0.0/12`, share an address; false if either can't be parsed. */
export const rangesOverlap = (a: string, b: string): boolean => {
  const rangeA = ipv4Range(a);
  const rangeB = ipv4Range(b);
  if (rangeA === null || rangeB === null) return false;
  const [first, last] = rangeA;
  const [otherFirst, otherLast] = rangeB;
  return first <= otherLast && otherFirst <= last;
};

/** Whether a text is an IPv4 range in CIDR notation. */
export const isIpv4Range = (text: string): boolean => text.includes('/') && ipv4Range(text) !== null;

/**
 * Whether two IPv4 ranges are the same network, as `10.32.0.1/12` and `10.32.0.0/12` are; false if either can't be
 * parsed.
 */
export const isSameRange = (a: string, b: string): boolean =>
  ipv4Range(a) !== null && ipv4Range(a)?.join() === ipv4Range(b)?.join();

/**
 * Decodes an address of a table such as /proc/net/tcp on a little-endian host.
 * Of IPv6, only `::`, `::1` and mapped IPv4 addresses are kept.
 */
export const decodeSocketAddress = (hex: string): string | undefined => {
  // Each group of four bytes is reversed: `0100007F` is 127.0.0.1.
  if (hex === '00000000000000000000000000000000') return '::';
  if (hex === '00000000000000000000000001000000') return '::1';
  // The optional prefix is `::ffff:`, that of a mapped address.
  const bytes = /^(?:0{16}FFFF0000)?(..)(..)(..)(..)$/.exec(hex)?.slice(1);
  return bytes
    ?.map((byte) => Number.parseInt(byte, 16))
    .reverse()
    .join('.');
};
