/** Encodes a string as SSH sends it: its length in 4 bytes, then its bytes (RFC 4251, 5). */
export const encodeSshString = (bytes: Buffer | string): Buffer => {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(Buffer.byteLength(bytes));
  return Buffer.concat([length, Buffer.from(bytes)]);
};

/**
 * Returns a function that decodes the next SSH string at each call.
 * It throws a RangeError if the bytes end too early.
 */
export const sshStringReader = (bytes: Buffer, start = 0): (() => Buffer) => {
  let at = start;
  return () => {
    const length = bytes.readUInt32BE(at);
    at += 4 + length;
    if (at > bytes.length) throw new RangeError('the data ends too early');
    return bytes.subarray(at - length, at);
  };
};

/** Returns the type at the beginning of a public key, such as `ssh-ed25519`; null if this is no key. */
export const keyTypeOf = (publicKey: Buffer): string | null => {
  try {
    const type = sshStringReader(publicKey)().toString('latin1');
    return /^[\w@.-]{1,64}$/.test(type) ? type : null;
  } catch {
    return null;
  }
};

/** Whether ssh2 can sign and verify with keys of this type. OpenSSH has more, such as ML-DSA. */
export const isBuiltInType = (type: string): boolean =>
  /^(?:ssh-(?:ed25519|rsa|dss)|ecdsa-sha2-nistp\d+)$/.test(type);
