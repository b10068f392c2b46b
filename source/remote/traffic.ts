import { clean } from '../base/text/clean.ts';
import { type DnsResult, dnsResults, type PairResult, pairResults } from '../cluster/traffic/traffic-test.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { pathWithFormat } from './report.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// In a traffic test each host runs an endpoint: a script that is attached to weave as a container is, and exchanges
// packets with the others. This file builds its command and parses its output, whose lines begin with a keyword.

/** The TCP port on which the endpoints of a traffic test answer. */
export const TEST_PORT = 80;

/** The Go template for weaveDNS's address and domain, followed by some of the names that it has. */
const DNS_SERVER_TEMPLATE =
  '{{with .DNS}}{{println .Address .Domain}}{{range $i, $e := .Entries}}' +
  '{{if and (lt $i 20) (eq $e.Tombstone 0)}}{{println $e.Hostname}}{{end}}' +
  '{{end}}{{end}}';

/**
 * Docker's format for the addresses that a container has, and for those that it asks Docker or weave for when it
 * starts.
 */
const USED_ADDRESSES_FORMAT =
  'used {{range .NetworkSettings.Networks}}{{.IPAddress}} {{.IPAMConfig}} {{end}}' +
  '{{range .Config.Env}}{{if eq (printf "%.11s" .) "WEAVE_CIDR="}}{{printf "%q" .}}{{end}}{{end}}';

/**
 * Builds the command that runs a host's end of a traffic test: see `scripts/traffic/endpoint.sh`.
 * It counts as changing, because it adds links while it runs.
 * These network links are named after `testNumber`, so the kernel refuses a second test with that number.
 */
export const trafficEndpointCommand = (peer: HostConfig, testNumber: number): Command<'changes'> =>
  changes(
    'traffic',
    scripts.traffic,
    [
      ...weaveSetupArguments(peer),
      USED_ADDRESSES_FORMAT,
      String(testNumber),
      pathWithFormat(DNS_SERVER_TEMPLATE),
    ],
    20_000,
  );

/**
 * Returns the remaining words of each line whose first word is `kind`: for `dns`, the line `dns 53` gives `['53']`.
 * Other lines, such as a login's banner, are ignored.
 */
export const linesOfKind = (lines: readonly string[], kind: string): readonly (readonly string[])[] =>
  lines
    .map((line) => line.trimEnd().split(' '))
    .filter(([first]) => first === kind)
    .map((words) => words.slice(1));

/** Says which program a script in weave's image has found missing or broken, as a clause; undefined if none. */
export const describeFailedProgram = (lines: readonly string[]): string | undefined => {
  const [missing] = linesOfKind(lines, 'missing')[0] ?? [];
  if (missing) return `weave's image lacks the program ${clean(missing, 20)}`;
  const [program, ...words] = linesOfKind(lines, 'failed')[0] ?? [];
  if (!program) return undefined;
  const complaint = clean(words.join(' '), 120);
  const failure = `the program ${clean(program, 30)} failed`;
  return complaint ? `${failure} (${complaint})` : failure;
};

/** The facts that a test endpoint reports about its host when it starts. */
export type EndpointFacts = {
  /** Whether it can test TCP as well as pings. */
  readonly hasTcp: boolean;
  /** The addresses that containers have or will get back, on weave and on Docker's bridge. */
  readonly used: readonly string[];
  /**
   * Whether weave listed the addresses that it has given out. If not, any address that this peer owns may be in use.
   */
  readonly isUseKnown: boolean;
  /** The address of Docker's bridge with its prefix length, if lookups go over it. */
  readonly gateway: string | undefined;
  readonly dnsPort: number;
  readonly dnsAddress: string | undefined;
};

/** Parses what a test endpoint prints when it starts. */
export const parseEndpointFacts = (lines: readonly string[]): EndpointFacts => {
  const word = (kind: string, form: RegExp) =>
    linesOfKind(lines, kind)[0]?.find((candidate) => form.test(candidate));
  const gateway = word('docker', /^[\d.]{7,15}\/\d\d?$/);
  return {
    hasTcp: linesOfKind(lines, 'tcp').length > 0,
    used: linesOfKind(lines, 'used').flatMap((words) => words.join(' ').match(/\d+(?:\.\d+){3}/g) ?? []),
    isUseKnown: linesOfKind(lines, 'used-unknown').length === 0,
    gateway,
    dnsPort: Number(word('dns', /^\d{1,5}$/) ?? 53),
    dnsAddress: word('dns', /^\d+(?:\.\d+){3}$/) ?? gateway?.split('/')[0],
  };
};

/** The result of a test from one endpoint to another. `isPingOnly`: only the pings failed, and TCP passed. */
export type Reach = {
  readonly result: PairResult;
  readonly rttMs: number | null;
  readonly isPingOnly: boolean;
};

/** Parses an endpoint's answer to the request `test`: the result for each address, and for the DNS lookup, if any. */
export const parseTestAnswer = (
  lines: readonly string[],
): { readonly reach: ReadonlyMap<string, Reach>; readonly dns: DnsResult | undefined } => {
  const reach = new Map<string, Reach>();
  // Each line is `to ADDRESS RESULT`, and may go on with the round-trip time in ms and `ping-only`.
  for (const [address = '', word, rtt = '', remark] of linesOfKind(lines, 'to')) {
    const result = pairResults.find((candidate) => candidate === word);
    if (result === undefined) continue;
    const rttMs = /^\d{1,6}(?:\.\d{1,6})?$/.test(rtt) ? Number(rtt) : null;
    reach.set(address, { result, rttMs, isPingOnly: remark === 'ping-only' });
  }
  const [lookupWord] = linesOfKind(lines, 'lookup')[0] ?? [];
  return { reach, dns: dnsResults.find((candidate) => candidate === lookupWord) };
};
