import { createHmac } from 'node:crypto';
import { memoize } from '../cluster/memoize.ts';
import { keyTypeOf } from './wire.ts';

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

export type KnownHosts = {
  readonly lines: readonly KnownHost[];
  /** `FILE:LINE` of what can't be read. ssh skips these, too. */
  readonly malformed: readonly string[];
};

export const parseKnownHosts = (text: string, file: string): KnownHosts => {
  const lines: KnownHost[] = [];
  const malformed: string[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const at = `${file}:${index + 1}`;
    const pattern = /^\s*(?:@(revoked|cert-authority)\s+)?([^@\s]\S*)\s+(\S+)\s+(\S+)/;
    const [, marker, names = '', type = '', encoded = ''] = pattern.exec(line) ?? [];
    const key = Buffer.from(encoded, 'base64');
    if (keyTypeOf(key) === type) lines.push({ at, marker: marker as KnownHost['marker'], names, type, key });
    else malformed.push(at);
  }
  return { lines, malformed };
};

/** The name of a host in known_hosts. */
export const lookupName = (host: string, port: number): string =>
  port === 22 ? host.toLowerCase() : `[${host.toLowerCase()}]:${port}`;

/** The name as HashKnownHosts writes it. */
export const hashedName = (name: string, salt: Buffer): string =>
  `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;

const matches = (pattern: string, name: string): boolean => {
  if (!/[*?]/.test(pattern)) return pattern.toLowerCase() === name;
  const escaped = pattern.toLowerCase().replace(/[\\^$.+()|[\]{}]/g, '\\$&');
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`).test(name);
};

/** Whether a line is about this host. One negated pattern that matches is enough to say no. */
export const namesMatch = (names: string, name: string): boolean => {
  if (names.startsWith('|'))
    return names === hashedName(name, Buffer.from(names.split('|')[2] ?? '', 'base64'));
  const patterns = names.split(',');
  return (
    patterns.some((one) => matches(one, name)) &&
    !patterns.some((one) => one.startsWith('!') && matches(one.slice(1), name))
  );
};

/** Finds the lines about a host, once: each hashed line costs an HMAC. */
export const finderOf = memoize(({ lines }: KnownHosts) => {
  const found = new Map<string, readonly KnownHost[]>();
  const byName = Map.groupBy(lines, ({ names }) => (/[,*?!|]/.test(names) ? null : names.toLowerCase()));
  return (name: string): readonly KnownHost[] => {
    const candidates = [...(byName.get(name) ?? []), ...(byName.get(null) ?? [])];
    const own = found.get(name) ?? candidates.filter(({ names }) => namesMatch(names, name));
    found.set(name, own);
    return own;
  };
});
