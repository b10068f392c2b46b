import { createHash, randomBytes } from 'node:crypto';
import { accessSync, appendFileSync, constants, existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ServerHostKeyAlgorithm } from 'ssh2';
import type { ConnectionProblem, HostKeyFault } from '../../host/connection-problem.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { fileLimits } from '../../input/limits.ts';
import { describeFileError, readBytes, readEnd, systemErrorCode } from '../../input/read-file.ts';
import { sshCommandLine } from '../ssh-command.ts';
import { changedKeyProblem, createProblem } from '../ssh-problems.ts';
import { keyAlgorithms } from '../ssh-settings.ts';
import { isBuiltInType, keyTypeOf } from '../wire.ts';
import {
  hashedName,
  type KnownHost,
  type KnownHosts,
  knownHostsEntryName,
  parseKnownHosts,
} from './known-hosts.ts';

/** Why a host key is not accepted. */
export type HostKeyProblem = {
  readonly why: ConnectionProblem;
  /**
   * The host's name and the key's fingerprint, for asking a person to accept the key.
   * Set only if no key of this host is known, and ssh_config doesn't refuse new keys.
   */
  readonly question: { readonly name: string; readonly print: string } | null;
  /** Why only the system's `ssh` can check the key. */
  readonly fallbackReason?: string;
};

/** Verifies host keys against the known_hosts files. */
export interface HostKeys {
  /**
   * Returns the algorithms to offer.
   * Those of known keys come first, so that a host with several keys shows one of these.
   */
  algorithms(host: HostConfig): ServerHostKeyAlgorithm[];
  /** Returns why this public key is not accepted for the host; null if it is. */
  check(host: HostConfig, key: Buffer): HostKeyProblem | null;
  /** Adds the key to the first known_hosts file, as `ssh` does. */
  accept(host: HostConfig, key: Buffer): void;
}

/** Returns the SHA-256 fingerprint of a key, as `ssh-keygen -l` prints it. */
export const fingerprint = (key: Buffer): string =>
  `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;

const knownHostsName = ({ host, port }: HostConfig): string => knownHostsEntryName(host, port);

/** Whether a known_hosts file can be written or created, and is no device or pipe. */
const canStoreKeys = (path: string): boolean => {
  try {
    accessSync(path, constants.W_OK);
    const stats = statSync(path);
    return stats.isFile() || stats.isDirectory();
  } catch {
    return !existsSync(path) && canStoreKeys(dirname(path));
  }
};

/** Returns the login in which `ssh` asks whether to accept a new host key. */
const acceptKeyCommand = (host: HostConfig): string => {
  const program = host.ssh?.refusesNewHostKeys ? 'ssh -o StrictHostKeyChecking=ask' : 'ssh';
  return sshCommandLine({ ...host, identity: [] }).replace('ssh', program);
};

/** Returns the problem of a host that has no line in known_hosts. `shownKey` is the type and fingerprint of its key. */
export const unknownKeyProblem = (
  host: HostConfig,
  name: string,
  shownKey: string,
  notes: readonly string[] = [],
): ConnectionProblem => {
  // `ssh` would add the key to the first file, so that one is named even if it doesn't exist yet.
  const [first = '/dev/null', ...others] = host.knownHosts;
  const files = [first, ...others.filter(existsSync)];
  const aside = notes.length > 0 ? ` (${notes.join('; ')}.)` : '';
  const evidence = `${shownKey}. There is no line for it in ${files.join(', ')}.${aside}`;
  const commands = canStoreKeys(first) ? [acceptKeyCommand(host)] : [];
  const advice = commands[0]
    ? `log in once: ${commands[0]}`
    : `accept it in the console. ${first} can't keep it: for that, use a file such as ~/.ssh/known_hosts.`;
  const text = `The host key of ${name} is not known: it showed ${evidence} Nothing was sent. Compare the fingerprint on the host, then ${advice}`;
  // Without a command, only the whole text says what to do.
  return {
    ...createProblem('host-key', text),
    ...(commands.length > 0 && { hostKey: { is: 'unknown', name, evidence, commands } }),
  };
};

/** A function that returns a parsed known_hosts file. `error` says why it could not be read, unless it is missing. `isRefused`: that is its type or size. */
type KnownHostsReader = (
  file: string,
) => KnownHosts & { readonly error?: string; readonly isRefused?: boolean };

/** Creates a reader of known_hosts files that parses a file again only when it has changed. */
const createReader = (): KnownHostsReader => {
  const cache = new Map<string, { readonly stamp: string; readonly read: KnownHosts }>();
  return (file) => {
    try {
      // Most of the files that ssh would read don't exist, and an error for each login takes time.
      const stats = statSync(file, { throwIfNoEntry: false });
      const stamp = `${stats?.mtimeMs} ${stats?.size}`;
      const cached = cache.get(file);
      if (cached?.stamp === stamp) return cached.read;
      const read = parseKnownHosts(
        !stats || file === '/dev/null' ? '' : readBytes(file, fileLimits.knownHosts).toString(),
        file,
      );
      cache.set(file, { stamp, read });
      return read;
    } catch (error) {
      const code = systemErrorCode(error);
      const why = code === 'ENOENT' ? undefined : describeFileError(error);
      return { ...parseKnownHosts('', file), error: why, isRefused: code === undefined };
    }
  };
};

const linesFor = (read: KnownHostsReader, name: string, { knownHosts }: HostConfig): readonly KnownHost[] =>
  knownHosts.flatMap((file) => read(file).about(name));

/** Says which parts of a known_hosts file could not be read. A missing key may be there. */
const describeUnreadable = (read: KnownHostsReader, file: string): readonly string[] => {
  const { error, malformed } = read(file);
  if (error) return [`${file} could not be read: ${error}`];
  return malformed()
    .slice(0, 3)
    .map((at) => `${at} is malformed`);
};

/** Appends a host key to the first known_hosts file, if that can be written. */
const storeKey = (host: HostConfig, key: Buffer): void => {
  const [file] = host.knownHosts;
  if (file === undefined) return;
  const name = knownHostsName(host);
  const names = host.ssh?.hashKnownHosts ? hashedName(name, randomBytes(20)) : name;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    // This throws for a pipe, to which a write would never return.
    const lastByte = existsSync(file) ? readEnd(file, fileLimits.knownHosts, 'end', 1).toString() : '';
    const lacksFinalNewline = !['', '\n'].includes(lastByte);
    const line = `${names} ${keyTypeOf(key)} ${key.toString('base64')}\n`;
    appendFileSync(file, lacksFinalNewline ? `\n${line}` : line, { mode: 0o600 });
  } catch {
    // As with ssh: the key is accepted until the program ends.
  }
};

/** Whether this is an RSA key with fewer bits than RequiredRSASize of ssh_config. */
const isRsaKeyTooShort = (key: Buffer, host: HostConfig): boolean => {
  // Besides the modulus, a key has about 22 bytes of type, exponent and lengths. Taking off 20 errs in its favour.
  const estimatedBits = (key.length - 20) * 8;
  return keyTypeOf(key) === 'ssh-rsa' && estimatedBits < (host.ssh?.minRsaBits ?? 0);
};

/** Returns the problem of a host key that matches none of the host's `lines`. A line's `at` is `FILE:LINE`. */
const mismatchProblem = (name: string, shownKey: string, lines: readonly KnownHost[]): ConnectionProblem => {
  const listedKeys = lines.map((line) => `${line.at} has ${line.type} ${fingerprint(line.key)}`);
  const files = lines.map(({ at }) => at.replace(/:\d+$/, ''));
  return changedKeyProblem(name, shownKey, files, listedKeys.join('; '));
};

/** Returns why only the system's `ssh` can check a host with one of these lines; undefined if it has neither. */
const findFallbackReason = (authorityLine?: KnownHost, unsupportedLine?: KnownHost): string | undefined => {
  if (authorityLine) return 'its host key is a certificate';
  if (unsupportedLine) return `its host key has the type ${unsupportedLine.type}`;
  return undefined;
};

/** Returns why a host's key is not accepted; null if it is. `accepted` has the keys that the user accepted. */
const checkHostKey = (
  host: HostConfig,
  key: Buffer,
  read: KnownHostsReader,
  accepted: ReadonlySet<string>,
): HostKeyProblem | null => {
  const name = knownHostsName(host);
  const describeKey = () => `${keyTypeOf(key) ?? 'key'} ${fingerprint(key)}`;
  const lines = linesFor(read, name, host);
  // As for ssh: a key that is known for port 22 is good on any port.
  const linesForPort22 = host.port === 22 ? [] : linesFor(read, knownHostsEntryName(host.host, 22), host);
  const authority = lines.find(({ marker }) => marker === 'cert-authority');
  // The lines without a marker such as @revoked list the host's trusted keys.
  const trustedLines = lines.filter(({ marker }) => marker === undefined);
  const unsupportedLines = trustedLines.filter(({ type }) => !isBuiltInType(type));
  const fallbackReason = findFallbackReason(authority, unsupportedLines[0]);
  const refusal = (why: ConnectionProblem): HostKeyProblem => ({ why, question: null, fallbackReason });
  const problem = (text: string, hostKey?: HostKeyFault) =>
    refusal({ ...createProblem('host-key', text), ...(hostKey && { hostKey }) });

  if (isRsaKeyTooShort(key, host))
    return problem(`The host key of ${name} is shorter than RequiredRSASize allows. Nothing was sent.`);

  const linesWithShownKey = [...lines, ...linesForPort22].filter((line) => line.key.equals(key));
  const revoked = linesWithShownKey.find(({ marker }) => marker === 'revoked');
  if (revoked)
    return problem(
      `${name} showed a host key that ${revoked.at} marks as revoked (${describeKey()}). Nothing was sent. ` +
        'Do not connect before its owner has explained this.',
      {
        is: 'revoked',
        name,
        evidence: `${describeKey()}, which ${revoked.at} marks as revoked.`,
        commands: [],
      },
    );
  if (accepted.has(`${name} ${key.toString('base64')}`)) return null;
  if (trustedLines.some((line) => linesWithShownKey.includes(line))) return null;
  if (unsupportedLines[0] && unsupportedLines.length === trustedLines.length)
    return problem(
      `The host key of ${name} could not be verified: ` +
        `${unsupportedLines[0].at} has a key of the type ${unsupportedLines[0].type}, which only ssh can check. ` +
        `Nothing was sent. To see why ssh fails: ${sshCommandLine(host)}`,
    );
  if (trustedLines.length > 0) return refusal(mismatchProblem(name, describeKey(), trustedLines));
  // No key is listed for this port, but this one may be for port 22.
  if (linesWithShownKey.some(({ marker }) => marker === undefined)) return null;

  // The file may have another key for this host, or revoke this one, so nobody is asked to accept it.
  const refused = host.knownHosts.find((file) => read(file).isRefused);
  if (refused !== undefined) {
    const text = `The host key of ${name} can't be checked, since ${refused} can't be used: ${read(refused).error}. Nothing was sent.`;
    const help = 'Fix that file, or name another one as "knownHosts" in the config.';
    return { why: { ...createProblem('host-key', text), help }, question: null };
  }
  const notes = host.knownHosts.flatMap((file) => describeUnreadable(read, file));
  if (authority)
    notes.push(`${authority.at} names a certificate authority, and only \`ssh\` can check what it signed`);
  const question = host.ssh?.refusesNewHostKeys ? null : { name, print: describeKey() };
  return { why: unknownKeyProblem(host, name, describeKey(), notes), question, fallbackReason };
};

/** Creates the host key verifier that all connections share. */
export const createHostKeys = (): HostKeys => {
  const read = createReader();
  /** The keys that the user accepted, even if no file could be written. */
  const accepted = new Set<string>();

  return {
    algorithms: (host) => {
      const types = linesFor(read, knownHostsName(host), host)
        .filter(({ marker }) => marker === undefined)
        .map(({ type }) => type);
      // known_hosts lists an RSA key as `ssh-rsa`, whichever `rsa-sha2-*` algorithm signs with it.
      const isKnown = (algorithm: string) =>
        types.includes(algorithm) || (algorithm.startsWith('rsa-') && types.includes('ssh-rsa'));
      return [...keyAlgorithms.filter(isKnown), ...keyAlgorithms.filter((algorithm) => !isKnown(algorithm))];
    },

    accept: (host, key) => {
      accepted.add(`${knownHostsName(host)} ${key.toString('base64')}`);
      storeKey(host, key);
    },

    check: (host, key) => checkHostKey(host, key, read, accepted),
  };
};
