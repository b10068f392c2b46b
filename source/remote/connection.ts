import { clean } from '../base/text/clean.ts';
import {
  type Attempt,
  attemptResults,
  type Lookup,
  lookupResults,
} from '../cluster/connection/connection-test.ts';
import { isPlainAddress } from '../cluster/connection/request.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, reads } from './command.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

/** Builds the command that asks a question in the network namespace of a container: see `scripts/connection/inside.sh`. */
export const connectionCommand = (
  peer: HostConfig,
  id: string,
  request: readonly string[],
): Command<'reads'> =>
  reads('connection', scripts.connection, [...weaveSetupArguments(peer), id, ...request], 40_000);

/** Returns the words of the lines that begin with `kind`. Other text, such as the banner of a login, is left out. */
export const answerLines = (output: string, kind: string): readonly (readonly string[])[] =>
  output.split('\n').flatMap((line) => {
    const [first, ...words] = line.trim().split(' ');
    return first === kind ? [words.map((word) => clean(word, 60))] : [];
  });

const addressOrNull = (word = ''): string | null => (isPlainAddress(word) ? word : null);

/** Parses the answer to `lookup`; undefined if there is none. */
export const parseLookup = (output: string): Lookup | undefined => {
  const [word, server = '', source, ...found] = answerLines(output, 'lookup')[0] ?? [];
  const result = lookupResults.find((one) => one === word);
  const addresses = [...new Set(found.filter(isPlainAddress))].sort();
  if (result === undefined || (result === 'found' && addresses.length === 0)) return undefined;
  return {
    result,
    server: /^[\da-f.:]+$/i.test(server) ? server : null,
    source: addressOrNull(source),
    addresses,
  };
};

/** Parses the answer to `reach` for one address. */
export const parseAttempt = (output: string, address: string): Attempt => {
  const [, word, arp, source] = answerLines(output, 'to').find(([to]) => to === address) ?? [];
  const result = attemptResults.find((one) => one === word) ?? 'unknown';
  return {
    address,
    result,
    answersArp: arp === 'yes' || (arp === 'no' ? false : null),
    source: addressOrNull(source),
  };
};

/** Decodes an address of /proc/net/tcp or tcp6 on a little-endian host. Of IPv6, only these two and mapped IPv4 addresses are kept. */
const decodeAddress = (hex: string): string | undefined => {
  if (/^0{24}0[01]0{6}$/.test(hex)) return hex.includes('1') ? '::1' : '::';
  const bytes = /^(?:0{16}FFFF0000)?(..)(..)(..)(..)$/.exec(hex)?.slice(1);
  return bytes
    ?.map((byte) => Number.parseInt(byte, 16))
    .reverse()
    .join('.');
};

/** Parses the answer to `listeners`; null if there is none. */
export const parseListeners = (output: string) =>
  answerLines(output, 'listeners')[0]?.flatMap((word) => {
    const [, hex = '', port = ''] = /^([\dA-F]+):([\dA-F]{4})$/.exec(word) ?? [];
    const address = decodeAddress(hex);
    // Docker's own resolver listens on 127.0.0.11.
    return address === undefined || address === '127.0.0.11'
      ? []
      : { address, port: Number.parseInt(port, 16) };
  }) ?? null;
