import ssh2, { type Client, type KeyType, type ParsedKey } from 'ssh2';
import { insideOf, sendMessage } from '../ssh-client.ts';
import { field, keyTypeOf } from '../wire.ts';

/** Signs a login. The signature is as SSH sends it, with its algorithm. */
export type Sign = (data: Buffer, hash?: string) => Promise<Buffer>;

/** Signs and sends a login. `failed`: nothing was sent. */
export type SendSigned = (signature: Promise<Buffer>, data: Buffer, failed: ssh2.SignCallback) => void;

const blankKey = () =>
  ssh2.utils.parseKey(
    `ssh-ed25519 ${Buffer.concat([field('ssh-ed25519'), field(Buffer.alloc(32, 1))]).toString('base64')}`,
  ) as ParsedKey;

/**
 * A public key as ssh2 takes it; null if nobody can log in by it. ssh2 doesn't know certificates and hardware keys. It still
 * offers them if they look like its own keys, but only `sendSigned` can send their signatures.
 */
export const publicKeyOf = (blob: Buffer): ParsedKey | null => {
  const key = ssh2.utils.parseKey(blob);
  if (!(key instanceof Error)) return key;
  const type = keyTypeOf(blob) ?? '';
  if (!/^(?:sk-)?(?:ssh-|ecdsa-sha2-).*@openssh\.com$/.test(type)) return null;
  return Object.create(blankKey(), {
    type: { value: type.replace(/^ssh-rsa-cert/, 'rsa-sha2-512-cert') as KeyType },
    getPublicSSH: { value: () => blob },
  }) as ParsedKey;
};

/** The two numbers of an ECDSA signature, which ssh2 gives in ASN.1: each follows its type and its length. */
const ecdsaNumbers = (asn1: Buffer): Buffer => {
  // From 128 bytes on, a length takes 2 bytes.
  const start = asn1[1] === 0x81 ? 3 : 2;
  const first = asn1.subarray(start + 2, start + 2 + (asn1[start + 1] ?? 0));
  return Buffer.concat([field(first), field(asn1.subarray(start + 4 + first.length))]);
};

const rsaAlgorithms: Readonly<Record<string, string>> = {
  sha1: 'ssh-rsa',
  sha256: 'rsa-sha2-256',
  sha512: 'rsa-sha2-512',
};

export const signWith = (key: ParsedKey, data: Buffer, hash = 'sha512'): Buffer => {
  const isRsa = key.type === 'ssh-rsa';
  const signed: Buffer | Error = key.sign(data, isRsa ? hash : undefined);
  if (signed instanceof Error) throw signed;
  const bytes = key.type.startsWith('ecdsa') ? ecdsaNumbers(signed) : signed;
  return Buffer.concat([field((isRsa && rsaAlgorithms[hash]) || key.type), field(bytes)]);
};

/** ssh2 lets only agents sign by themselves, so each such key gets an agent of its own. */
export const agentFor = (key: ParsedKey, sign: Sign, send: SendSigned): ssh2.BaseAgent =>
  Object.assign(Object.create(ssh2.BaseAgent.prototype), {
    getIdentities: (done: ssh2.IdentityCallback<ParsedKey>) => done(undefined, [key]),
    sign: (_: ParsedKey, data: Buffer, { hash }: ssh2.SigningRequestOptions, failed: ssh2.SignCallback) =>
      send(sign(data, hash ?? (key.type.startsWith('rsa-') ? 'sha512' : undefined)), data, failed),
  });

/** Sends a login. `data` is what was signed: a session id and the request without its signature (RFC 4252, 7). */
export const sendSigned = (client: Client, data: Buffer, signature: Buffer): void => {
  insideOf(client)._protocol._authsQueue.push('publickey');
  sendMessage(client, Buffer.concat([data.subarray(4 + data.readUInt32BE(0)), field(signature)]));
};
