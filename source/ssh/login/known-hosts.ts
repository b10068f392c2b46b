import { createHmac } from 'node:crypto';
import { keyTypeOf } from '../wire.ts';

/** One line of a known_hosts file (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT). */
export type KnownHost = {
  /** `FILE:LINE` */
  readonly at: string;
  readonly marker?: 'revoked' | 'cert-authority';
  /** Patterns, or one hashed name. */
  readonly names: string;
  readonly type: string;
  readonly key: Buffer;
};

/** A parsed known_hosts file. It may have thousands of lines, so only those that are asked for are decoded. */
export type KnownHosts = {
  /** Returns the lines that match a name of `knownHostsEntryName`. */
  readonly about: (name: string) => readonly KnownHost[];
  /** Returns `FILE:LINE` of each line that can't be read. ssh skips these, too. */
  readonly malformed: () => readonly string[];
};

/** Captures the fields of `[@MARKER] NAMES TYPE BASE64-KEY`. */
const LINE = /^\s*(?:@(revoked|cert-authority)\s+)?([^@\s]\S*)\s+(\S+)\s+(\S+)/;

/** More than real lines could be within the size limit. Millions of short ones would take seconds. */
const MAX_LINES = 500_000;

/** Parses the text of a known_hosts file. `file` is its path, for messages. Throws if it has too many lines. */
export const parseKnownHosts = (text: string, file: string): KnownHosts => {
  const lines = text.split('\n', MAX_LINES + 1);
  if (lines.length > MAX_LINES) throw new Error('it has too many lines: the limit is 500,000');
  const entryIndexes = [...lines.keys()].filter((index) => !/^\s*(#|$)/.test(lines[index] ?? ''));
  const placeOf = (index: number): string => `${file}:${index + 1}`;
  const namesAt = (index: number): string => LINE.exec(lines[index] ?? '')?.[2] ?? '';
  const decodeLine = (index: number): KnownHost | null => {
    const [, marker, names = '', type = '', encoded = ''] = LINE.exec(lines[index] ?? '') ?? [];
    const key = Buffer.from(encoded, 'base64');
    const isMalformed = keyTypeOf(key) !== type;
    if (isMalformed) return null;
    return { at: placeOf(index), marker: marker as KnownHost['marker'], names, type, key };
  };
  // Lines with one plain name are indexed by it.
  // Patterns, lists and hashes are under null, and are tried for each host.
  const byName = Map.groupBy(entryIndexes, (index) => {
    const names = namesAt(index);
    return /[,*?!|]/.test(names) ? null : names.toLowerCase();
  });
  // Each hashed line costs an HMAC, so a host is looked up once.
  const cache = new Map<string, readonly KnownHost[]>();
  let malformed: readonly string[] | undefined;
  return {
    about: (name) => {
      const cached = cache.get(name);
      if (cached !== undefined) return cached;
      const candidates = [...(byName.get(name) ?? []), ...(byName.get(null) ?? [])];
      const entries = candidates
        .filter((index) => namesMatch(namesAt(index), name))
        .map(decodeLine)
        .filter((entry) => entry !== null);
      cache.set(name, entries);
      return entries;
    },
    malformed: () => {
      malformed ??= entryIndexes.filter((index) => decodeLine(index) === null).map(placeOf);
      return malformed;
    },
  };
};

/** Returns the name under which known_hosts lists a host: `host`, or `[host]:port`. */
export const knownHostsEntryName = (host: string, port: number): string =>
  port === 22 ? host.toLowerCase() : `[${host.toLowerCase()}]:${port}`;

/** Hashes a host name as HashKnownHosts does. */
export const hashedName = (name: string, salt: Buffer): string =>
  `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;

const matches = (pattern: string, name: string): boolean => {
  if (!/[*?]/.test(pattern)) return pattern.toLowerCase() === name;
  const escaped = pattern.toLowerCase().replace(/[\\^$.+()|[\]{}]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`).test(name);
};

/**
 * Whether the names field of a known_hosts line, hashed or a list of patterns, matches `name`, which must come from
 * `knownHostsEntryName`. A negated pattern (`!host`) that matches overrules all others.
 */
export const namesMatch = (names: string, name: string): boolean => {
  // A hashed name is `|1|SALT|HASH`.
  if (names.startsWith('|'))
    return names === hashedName(name, Buffer.from(names.split('|')[2] ?? '', 'base64'));
  const patterns = names.split(',');
  return (
    patterns.some((pattern) => matches(pattern, name)) &&
    !patterns.some((pattern) => pattern.startsWith('!') && matches(pattern.slice(1), name))
  );
};
