import { connect } from 'node:net';
import { field, fieldReader } from '../wire.ts';

/** Messages of an SSH agent (draft-miller-ssh-agent). */
const listRequest = 11;
const listAnswer = 12;
const signRequest = 13;
const signAnswer = 14;

/** In ms. A hardware key signs when somebody touches it. */
const listTimeout = 5_000;
const signTimeout = 60_000;

/** Which hash an RSA key signs with. */
const hashFlags: Readonly<Record<string, number>> = { sha256: 2, sha512: 4 };

type AgentKey = { readonly publicKey: Buffer; readonly comment: string };

const askAgent = (socketPath: string, request: Buffer, timeout: number): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const socket = connect(socketPath);
    let answer = Buffer.alloc(0);
    const fail = (error: Error) => {
      socket.destroy();
      reject(error);
    };
    socket.setTimeout(timeout, () => fail(new Error('the agent did not answer')));
    socket.once('error', ({ code }: NodeJS.ErrnoException) =>
      fail(new Error(`the agent can't be reached (${code})`)),
    );
    socket.once('close', () => fail(new Error('the agent hung up')));
    socket.once('connect', () => socket.write(field(request)));
    socket.on('data', (piece: Buffer) => {
      answer = Buffer.concat([answer, piece]);
      if (answer.length < 4 || answer.length < 4 + answer.readUInt32BE(0)) return;
      resolve(answer.subarray(4));
      socket.destroy();
    });
  });

/** All keys of the agent, also those that ssh2 doesn't know. */
export const listAgentKeys = async (socketPath: string): Promise<readonly AgentKey[]> => {
  const answer = await askAgent(socketPath, Buffer.from([listRequest]), listTimeout);
  if (answer[0] !== listAnswer) throw new Error('the agent refuses to list its keys (is it locked?)');
  const next = fieldReader(answer, 5);
  const keys: AgentKey[] = [];
  for (let left = answer.readUInt32BE(1); left > 0; left--)
    keys.push({ publicKey: next(), comment: next().toString('utf8') });
  return keys;
};

/** The signature as SSH sends it, with its algorithm. `hash` matters to RSA keys only. */
export const signByAgent = async (
  socketPath: string,
  publicKey: Buffer,
  data: Buffer,
  hash = '',
): Promise<Buffer> => {
  const flags = Buffer.from([0, 0, 0, hashFlags[hash] ?? 0]);
  const request = Buffer.concat([Buffer.from([signRequest]), field(publicKey), field(data), flags]);
  const answer = await askAgent(socketPath, request, signTimeout);
  if (answer[0] !== signAnswer) throw new Error('the agent did not sign');
  return fieldReader(answer, 1)();
};
