import { clean } from '../base/text/clean.ts';
import {
  type Attempt,
  attemptResults,
  type Lookup,
  type Loss,
  lookupResults,
} from '../cluster/connection/connection-test.ts';
import { isPlainAddress } from '../cluster/connection/request.ts';
import { decodeSocketAddress } from '../host/address.ts';
import type { HostConfig } from '../host/inventory.ts';
import { parseYesNo } from '../host/probe-fields.ts';
import { type Command, reads } from './command.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

/**
 * Builds the command that asks a question in the network namespace of a container: see `scripts/connection/inside.sh`.
 */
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
    answersArp: parseYesNo(arp),
    source: addressOrNull(source),
  };
};

const parseCounts = (word = ''): Loss['pings'] | undefined => {
  const [, lost, sent] = /^(\d{1,3})\/(\d{1,3})$/.exec(word) ?? [];
  return lost === undefined ? undefined : { lost: Number(lost), sent: Number(sent) };
};

/** Parses the answer to `loss`. If all pings are lost, a firewall blocks them, and that tells nothing about loss. */
export const parseLosses = (output: string): readonly Loss[] =>
  answerLines(output, 'loss').flatMap(([address = '', ofPings, ofConnections]) => {
    const pings = parseCounts(ofPings);
    if (!isPlainAddress(address) || pings === undefined || pings.lost >= pings.sent) return [];
    return { address, pings, connections: parseCounts(ofConnections) };
  });

/** Parses the answer to `listeners`; null if there is none. */
export const parseListeners = (output: string) =>
  answerLines(output, 'listeners')[0]?.flatMap((word) => {
    const [, hex = '', port = ''] = /^([\dA-F]+):([\dA-F]{4})$/.exec(word) ?? [];
    const address = decodeSocketAddress(hex);
    // Docker's own resolver listens on 127.0.0.11.
    if (address === undefined || address === '127.0.0.11') return [];
    return { address, port: Number.parseInt(port, 16) };
  }) ?? null;
