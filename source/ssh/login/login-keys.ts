import type { ParsedKey, SigningRequestOptions } from 'ssh2';
import { clean } from '../../base/text/clean.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { isBuiltInType, keyTypeOf } from '../wire.ts';
import { listAgentKeys, signByAgent } from './agent-keys.ts';
import { parsePrivateKey, parsePublicKey, readKeyFile, readPublicKey } from './key-file.ts';
import type { Ask } from './questions.ts';

/** Signs the data of a login. It is called only after the server has accepted the public key. */
export type Sign = (data: Buffer, options: SigningRequestOptions) => Promise<Buffer>;

/** A key to log in by. Without `sign` it is a private key, and ssh2 signs. */
type LoginKey = { readonly name: string; readonly key: ParsedKey; readonly sign?: Sign };

type KeySettings = Pick<HostConfig, 'identity' | 'ssh'>;

type LoginContext = {
  /** `user@host:port` */
  readonly where: string;
  /** Asks for passphrases. */
  readonly ask?: Ask;
  /** Takes what the person should know if the login fails. */
  readonly note: (text: string) => void;
};

/** The keys for one SSH login in the order to offer them, and whether a passphrase or the system's `ssh` could help. */
export type LoginKeys = {
  readonly offers: AsyncIterable<LoginKey>;
  /** Whether a key file could be used if the user gave its passphrase. */
  readonly needsPassphrase: boolean;
  /** Returns why the system's `ssh` may do better with these keys. It is complete once `offers` has ended. */
  readonly fallbackReason: () => string | undefined;
};

const HAS_CERTIFICATE = 'its key has a certificate';

/** How long the agent may take to list its certificates, in ms. A key file must work although the agent hangs. */
const certificateTimeout = 1_000;

/** Returns why only the system's `ssh` can log in with this public key; undefined if ssh2 can. */
const fallbackReasonOfKey = (publicKey: Buffer): string | undefined => {
  const type = keyTypeOf(publicKey);
  if (type === null || isBuiltInType(type)) return undefined;
  if (type.startsWith('sk-')) return 'its key is on a hardware token';
  return isCertificate(publicKey) ? HAS_CERTIFICATE : `its key has the type ${type}`;
};

const isCertificate = (publicKey: Buffer | undefined): boolean =>
  publicKey !== undefined && (keyTypeOf(publicKey)?.endsWith('-cert-v01@openssh.com') ?? false);

/** Returns one note for each reason why key files were skipped. */
const describeSkipped = (files: readonly { readonly path: string; readonly why: string }[]): string[] =>
  [...Map.groupBy(files, (file) => file.why)].map(([why, group]) => {
    const paths = group.map(({ path }) => path).join(', ');
    return `${paths} ${group.length === 1 ? 'was' : 'were'} skipped: ${why}`;
  });

/** Returns a signer that opens its key only when it must sign, so that a key that is refused costs no passphrase. */
const signAfterUnlocking =
  (unlock: () => Promise<ParsedKey>): Sign =>
  async (data, { hash }) => {
    const key = await unlock();
    const signature: Buffer | Error = key.sign(data, hash);
    if (signature instanceof Error) throw signature;
    return signature;
  };

/** The places from which one login gets its keys. */
type KeySources = {
  /** All identity files. `key` is null for those that are also in `unusableFiles`. */
  readonly files: readonly { readonly path: string; readonly file: { readonly key: ParsedKey | null } }[];
  /** The identity files from which no private key could be read. */
  readonly unusableFiles: readonly {
    readonly path: string;
    readonly publicKey: Buffer | undefined;
    /** The encrypted content of the file, if it needs a passphrase. */
    readonly locked?: string;
  }[];
  readonly fetchAgentKeys: () => Promise<LoginKey[]>;
  /** Opens a file by asking for its passphrase; undefined if nobody can be asked. */
  readonly unlockFile: ((path: string, encryptedKey: string) => Promise<ParsedKey>) | undefined;
};

/**
 * Yields the keys of a login. Servers hang up after a few (MaxAuthTries, 6 by default), so the likely ones come first:
 * the agent's copies of identity files, the usable files, the agent's other keys, and last the locked files.
 */
async function* offerKeys(
  { files, unusableFiles, fetchAgentKeys, unlockFile }: KeySources,
  ssh: NonNullable<HostConfig['ssh']>,
): AsyncGenerator<LoginKey> {
  /** Whether a key of the agent is that of an identity file which can't be used itself. */
  const standsInForFile = ({ key }: LoginKey) =>
    unusableFiles.some(({ publicKey }) => publicKey?.equals(key.getPublicSSH()));

  // Ask the agent now only if it may hold the key of an unusable file. Otherwise the usable files are tried first.
  const mayHaveStandIns = unusableFiles.some(({ publicKey }) => publicKey);
  const agentKeys = mayHaveStandIns ? await fetchAgentKeys() : null;
  if (agentKeys !== null) yield* agentKeys.filter(standsInForFile);
  for (const { path, file } of files) if (file.key !== null) yield { name: path, key: file.key };
  if (!ssh.identitiesOnly)
    yield* (agentKeys ?? (await fetchAgentKeys())).filter((key) => !standsInForFile(key));
  if (unlockFile === undefined) return;
  for (const { path, locked, publicKey } of unusableFiles) {
    const key = publicKey && parsePublicKey(publicKey);
    if (!key || locked === undefined) continue;
    yield { name: path, key, sign: signAfterUnlocking(() => unlockFile(path, locked)) };
  }
}

/** Asks for the passphrase of a key file until it is right, and caches the key. Throws if the user cancels. */
const unlockKey = async (
  unlocked: Map<string, ParsedKey>,
  path: string,
  encryptedKey: string,
  where: string,
  ask: Ask,
): Promise<ParsedKey> => {
  let about = '';
  while (true) {
    const cachedKey = unlocked.get(path);
    if (cachedKey !== undefined) return cachedKey;
    const text = `Passphrase for ${path}`;
    const reply = await ask({ kind: 'text', where, text, about, hidden: true, sharable: false });
    if (reply === null) throw new Error(`${path} was not opened`);
    const key = parsePrivateKey(encryptedKey, reply.secret.reveal());
    if (key !== null) unlocked.set(path, key);
    about = 'That was not the right passphrase.';
  }
};

/**
 * Creates the source of keys for logins: files, and the agent at this socket.
 * It remembers the keys that a passphrase has opened.
 */
export const createKeyring = (agent?: string) => {
  /** Keys that a passphrase opened, by path. */
  const unlocked = new Map<string, ParsedKey>();

  /** Returns a reason to begin with the system's `ssh` if there is a certificate. sshd would refuse its plain key. */
  const findCertificate = async ({ identity, ssh }: KeySettings): Promise<string | undefined> => {
    const files = identity.map((path) => (path.endsWith('-cert.pub') ? path : `${path}-cert.pub`));
    if (files.some((path) => isCertificate(readPublicKey(path)))) return HAS_CERTIFICATE;
    if (!agent || ssh?.identitiesOnly) return undefined;
    const keys = await listAgentKeys(agent, certificateTimeout).catch(() => []);
    return keys.some(({ publicKey }) => isCertificate(publicKey)) ? HAS_CERTIFICATE : undefined;
  };

  const keysFor = ({ identity, ssh = {} }: KeySettings, { where, ask, note }: LoginContext): LoginKeys => {
    const files = identity.map((path) => {
      const key = unlocked.get(path);
      return { path, file: key === undefined ? readKeyFile(path) : { key } };
    });
    // These files yield no private key. Their public key may still be known, and the agent may hold the private one.
    const unusableFiles = files.flatMap(({ path, file }) => (file.key === null ? [{ path, ...file }] : []));
    // A file that needs a passphrase is still tried if the user can be asked.
    const skipped = unusableFiles.filter(({ locked }) => ask === undefined || locked === undefined);
    for (const text of describeSkipped(skipped)) note(text);

    const certificates = identity.map((path) =>
      readPublicKey(`${path}-cert.pub`, (why) => note(`${path}-cert.pub was skipped: ${why}`)),
    );
    // Why the system's `ssh` may succeed where ssh2 fails. The files may give a reason now. The agent may give one
    // later, when it lists a key that ssh2 can't use, or refuses to sign.
    let fallbackReason = [...unusableFiles.map(({ publicKey }) => publicKey), ...certificates]
      .map((publicKey) => publicKey && fallbackReasonOfKey(publicKey))
      .find(Boolean);
    const onAgentRefusal = (error: Error): never => {
      // The key may be restricted to some hosts (`ssh-add -h`), and only `ssh` tells the agent which host it is for.
      fallbackReason = 'the agent signs only for ssh';
      throw error;
    };

    if (!agent) note('there is no agent (SSH_AUTH_SOCK is not set)');
    const fetchAgentKeys = async (): Promise<LoginKey[]> => {
      if (!agent) return [];
      try {
        const keys: LoginKey[] = [];
        for (const { publicKey, comment } of await listAgentKeys(agent)) {
          const key = parsePublicKey(publicKey);
          if (key === null) {
            fallbackReason ??= fallbackReasonOfKey(publicKey);
            continue;
          }
          const sign: Sign = (data, options) => signByAgent(agent, key, data, options).catch(onAgentRefusal);
          keys.push({ name: `${clean(comment, 80)} of the agent`, key, sign });
        }
        return keys;
      } catch (error) {
        note((error as Error).message);
        return [];
      }
    };

    const unlockFile =
      ask && ((path: string, encryptedKey: string) => unlockKey(unlocked, path, encryptedKey, where, ask));
    return {
      offers: offerKeys({ files, unusableFiles, fetchAgentKeys, unlockFile }, ssh),
      needsPassphrase: unusableFiles.some(({ locked, publicKey }) => locked && publicKey),
      fallbackReason: () => fallbackReason,
    };
  };
  return { findCertificate, keysFor };
};
