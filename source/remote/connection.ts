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
 * Builds the command that runs a network test from inside a container. `request` is `lookup`, `reach`, `loss` or the
 * like, with its arguments: see `scripts/connection/inside.sh`. The functions below parse the output.
 */
export const connectionCommand = (
  peer: HostConfig,
  containerId: string,
  request: readonly string[],
): Command<'reads'> =>
  reads('connection', scripts.connection, [...weaveSetupArguments(peer), containerId, ...request], 40_000);

/** Returns the words of the lines that begin with `kind`. Other text, such as the banner of a login, is left out. */
export const answerLines = (output: string, kind: string): readonly (readonly string[])[] =>
  output
    .split('\n')
    .map((line) => line.trim().split(' '))
    .filter(([first]) => first === kind)
    .map((words) => words.slice(1).map((word) => clean(word, 60)));

const addressOrNull = (word = ''): string | null => (isPlainAddress(word) ? word : null);

/** Parses the answer to a DNS lookup, `lookup RESULT SERVER SOURCE ADDRESS...`; undefined if there is none. */
export const parseLookup = (output: string): Lookup | undefined => {
  const [word, server = '', source, ...found] = answerLines(output, 'lookup')[0] ?? [];
  const result = lookupResults.find((candidate) => candidate === word);
  const addresses = [...new Set(found.filter(isPlainAddress))].sort();
  if (result === undefined || (result === 'found' && addresses.length === 0)) return undefined;
  return {
    result,
    server: /^[\da-f.:]+$/i.test(server) ? server : null,
    source: addressOrNull(source),
    addresses,
  };
};

/** Parses the answer to `reach` for one address: `to ADDRESS RESULT ARP SOURCE`. */
export const parseAttempt = (output: string, address: string): Attempt => {
  const [, word, arp, source] = answerLines(output, 'to').find(([to]) => to === address) ?? [];
  const result = attemptResults.find((candidate) => candidate === word) ?? 'unknown';
  return {
    address,
    result,
    answersArp: parseYesNo(arp),
    source: addressOrNull(source),
  };
};

/** Parses `LOST/SENT`. */
const parseCounts = (word = ''): Loss['pings'] | undefined => {
  const [, lost, sent] = /^(\d{1,3})\/(\d{1,3})$/.exec(word) ?? [];
  return lost === undefined ? undefined : { lost: Number(lost), sent: Number(sent) };
};

/**
 * Parses the answer to `loss`: lines such as `loss 10.32.0.5 7/60 5/40`, with the lost pings and, if they were tried,
 * the lost TCP connections. If all pings are lost, a firewall blocks them, and that tells nothing about loss.
 */
export const parseLosses = (output: string): readonly Loss[] => {
  const losses: Loss[] = [];
  for (const [address = '', pingCounts, connectionCounts] of answerLines(output, 'loss')) {
    const pings = parseCounts(pingCounts);
    if (!isPlainAddress(address) || pings === undefined) continue;
    const isAnyPingAnswered = pings.lost < pings.sent;
    if (isAnyPingAnswered) losses.push({ address, pings, connections: parseCounts(connectionCounts) });
  }
  return losses;
};

/** Parses the answer to `listeners`; null if there is none. */
export const parseListeners = (output: string) => {
  const [sockets] = answerLines(output, 'listeners');
  if (sockets === undefined) return null;
  const listeners: { address: string; port: number }[] = [];
  for (const word of sockets) {
    // `ADDRESS:PORT` in hex, as in /proc/net/tcp.
    const [, hex = '', port = ''] = /^([\dA-F]+):([\dA-F]{4})$/.exec(word) ?? [];
    const address = decodeSocketAddress(hex);
    // Docker's own resolver listens on 127.0.0.11.
    if (address === undefined || address === '127.0.0.11') continue;
    listeners.push({ address, port: Number.parseInt(port, 16) });
  }
  return listeners;
};
