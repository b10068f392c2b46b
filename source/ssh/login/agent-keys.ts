import { connect } from 'node:net';
import ssh2, { type ParsedKey, type SigningRequestOptions } from 'ssh2';
import { encodeSshString, sshStringReader } from '../wire.ts';

/** Messages of an SSH agent (draft-miller-ssh-agent). */
const listRequest = 11;
const listAnswer = 12;

/** In ms. An agent may ask the user before it signs. */
const listTimeout = 5_000;
const signTimeout = 60_000;

type AgentKey = { readonly publicKey: Buffer; readonly comment: string };

/** Sends the request for the list of keys, and returns the agent's answer. */
const requestKeyList = (socketPath: string, timeout: number): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const socket = connect(socketPath);
    let answer = Buffer.alloc(0);
    const fail = (why: string) => {
      socket.destroy();
      reject(new Error(`the agent ${why}`));
    };
    socket.setTimeout(timeout, () => fail('did not answer'));
    socket.once('error', ({ code }: NodeJS.ErrnoException) => fail(`can't be reached (${code})`));
    socket.once('close', () => fail('hung up'));
    socket.write(encodeSshString(Buffer.of(listRequest)));
    socket.on('data', (piece: Buffer) => {
      answer = Buffer.concat([answer, piece]);
      // A message begins with its length in 4 bytes. Wait until all of it has arrived.
      if (answer.length < 4 || answer.length < 4 + answer.readUInt32BE(0)) return;
      resolve(answer.subarray(4));
      socket.destroy();
    });
  });

/**
 * Lists all keys of the SSH agent. The list that ssh2 offers leaves out certificates and hardware keys, and so
 * can't tell whether the system's `ssh` is worth a try.
 */
export const listAgentKeys = async (
  socketPath: string,
  timeout = listTimeout,
): Promise<readonly AgentKey[]> => {
  const answer = await requestKeyList(socketPath, timeout);
  if (answer[0] !== listAnswer) throw new Error('the agent refuses to list its keys (is it locked?)');
  // After the type (1 byte) and the number of keys (4 bytes), each key has two strings.
  const next = sshStringReader(answer, 5);
  const keys: AgentKey[] = [];
  for (let left = answer.readUInt32BE(1); left > 0; left--)
    keys.push({ publicKey: next(), comment: next().toString('utf8') });
  return keys;
};

/** Has the SSH agent sign `data` with one of its keys. Rejects if it refuses, or doesn't answer in time. */
export const signByAgent = (
  socketPath: string,
  key: ParsedKey,
  data: Buffer,
  options: SigningRequestOptions,
): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the agent did not answer')), signTimeout).unref();
    new ssh2.OpenSSHAgent(socketPath).sign(key, data, options, (_, signature) => {
      clearTimeout(timer);
      if (signature) resolve(signature);
      else reject(new Error('the agent did not sign'));
    });
  });
