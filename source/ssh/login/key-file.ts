import { existsSync, statSync } from 'node:fs';
import ssh2, { type ParsedKey } from 'ssh2';
import { fileLimits } from '../../input/limits.ts';
import { describeFileError, readBytes, systemErrorCode } from '../../input/read-file.ts';
import { quote } from '../../remote/quote.ts';
import { isBuiltInType, keyTypeOf, sshStringReader } from '../wire.ts';

/** A private key file: its key, or why it can't be used. */
type KeyFile =
  | { readonly key: ParsedKey }
  | {
      readonly key: null;
      readonly why: string;
      /** The public half, by which the key can be found in an agent. */
      readonly publicKey: Buffer | undefined;
      /** The text of the file, if a passphrase opens it. */
      readonly locked?: string;
    };

/** Reads the part of an OpenSSH private key that is never encrypted (PROTOCOL.key). */
const readHead = (text: string): { readonly cipher?: string; readonly publicKey?: Buffer } => {
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([\s\S]*?)-----END/.exec(text)?.[1] ?? '';
  const bytes = Buffer.from(body, 'base64');
  const start = 'openssh-key-v1\0'.length;
  try {
    const next = sshStringReader(bytes, start);
    const cipher = next();
    const kdf = next();
    const kdfOptions = next();
    // Each of these has a length of 4 bytes before it, and the number of keys follows in 4 bytes.
    const firstKeyOffset = start + cipher.length + kdf.length + kdfOptions.length + 3 * 4 + 4;
    return { cipher: cipher.toString('latin1'), publicKey: sshStringReader(bytes, firstKeyOffset)() };
  } catch {
    return {};
  }
};

/** Parses a line such as that of `id_ed25519.pub`; undefined if it has no key. */
const parseKeyLine = (text: string): Buffer | undefined => {
  const [type, encoded = ''] = text.trim().split(/\s+/, 2);
  const key = Buffer.from(encoded, 'base64');
  return keyTypeOf(key) === type ? key : undefined;
};

/** Reads the key in a file such as `id_ed25519-cert.pub`; undefined if there is none. `onError` gets why it can't be read. */
export const readPublicKey = (path: string, onError?: (why: string) => void): Buffer | undefined => {
  // Most keys have no certificate, and an error for each login takes time.
  if (!existsSync(path)) return undefined;
  try {
    return parseKeyLine(readBytes(path, fileLimits.key).toString());
  } catch (error) {
    onError?.(describeFileError(error));
    return undefined;
  }
};

/** Parses the text of a private key file; null if it holds no key, or the passphrase is wrong. */
export const parsePrivateKey = (text: string, passphrase?: string): ParsedKey | null => {
  const parsed = ssh2.utils.parseKey(text, passphrase);
  const key: ParsedKey | Error | undefined = Array.isArray(parsed) ? parsed[0] : parsed;
  return key === undefined || key instanceof Error || !key.isPrivateKey() ? null : key;
};

/** Parses a public key in SSH's wire format; null if ssh2 doesn't know its type. */
export const parsePublicKey = (bytes: Buffer): ParsedKey | null => {
  const key = ssh2.utils.parseKey(bytes);
  return key instanceof Error ? null : key;
};

/** Parsed keys by the text of their file. Each login reads the file again, since it may have changed. */
const parsedKeys = new Map<string, ParsedKey | null>();

/** Reads a private key file. Never throws: for a missing, locked or unsafe file it returns why it can't be used. */
export const readKeyFile = (path: string): KeyFile => {
  let text = '';
  const unusable = (why: string, more: object = {}): KeyFile => {
    const publicKey = parseKeyLine(text) ?? readPublicKey(`${path}.pub`);
    return { key: null, why, publicKey, ...more };
  };
  // The permission bits. They stay 0 for another user's file, which is not checked.
  let mode = 0;
  try {
    text = readBytes(path, fileLimits.key).toString();
    const stat = statSync(path);
    if (stat.uid === process.getuid?.()) mode = stat.mode & 0o777;
  } catch (error) {
    return unusable(systemErrorCode(error) === 'ENOENT' ? 'there is no such file' : describeFileError(error));
  }
  const { cipher = 'none', ...head } = readHead(text);
  const type = head.publicKey && keyTypeOf(head.publicKey);
  if (type?.startsWith('sk-'))
    return unusable('it is on a hardware token, which only ssh and an agent can use', head);
  if (type && !isBuiltInType(type)) return unusable(`it has the type ${type}, which only ssh can use`, head);
  const isLocked = cipher !== 'none' || /^Proc-Type: 4,ENCRYPTED|BEGIN ENCRYPTED PRIVATE KEY/m.test(text);
  const key = isLocked ? null : (parsedKeys.get(text) ?? parsePrivateKey(text));
  parsedKeys.set(text, key);
  if (key === null && !isLocked)
    return unusable('it is not a private key in a format that this program reads');
  // Like ssh, refuse a key file that the group or others can access.
  if ((mode & 0o077) !== 0)
    return unusable(`others can use it (mode ${mode.toString(8)}). Fix: chmod 600 ${quote(path)}`, head);
  if (key === null)
    return unusable('it is protected by a passphrase: add it to the agent (ssh-add)', {
      ...head,
      locked: text,
    });
  return { key };
};
