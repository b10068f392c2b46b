import { clean } from '../base/text/clean.ts';
import { type DnsResult, dnsResults, type PairResult, pairResults } from '../cluster/traffic/traffic-test.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { pathWithFormat } from './report.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

/**
 * The addresses of traffic tests. No router forwards link-local addresses, and this part of them is far from those that clouds
 * use for metadata, time and DNS: 169.254.169.x, 169.254.170.x, and 169.254.0.x to 169.254.20.x.
 */
export const TEST_RANGE = '169.254.64.0/18';

/** The number of subnets in `TEST_RANGE`. Each test takes one, so that many can run at once. */
export const TEST_SUBNETS = 16;

/** Returns the address of the host with this index in a subnet, which has room for 1022 hosts. */
export const testAddress = (subnet: number, index: number): string =>
  `169.254.${64 + subnet * 4 + ((index + 1) >> 8)}.${(index + 1) & 255}`;

/** The Go template for weaveDNS's address and domain, followed by some of the names that it has. */
const DNS_SERVER_TEMPLATE =
  '{{with .DNS}}{{println .Address .Domain}}{{range $i, $e := .Entries}}{{if and (lt $i 20) (eq $e.Tombstone 0)}}{{println $e.Hostname}}{{end}}{{end}}{{end}}';

/**
 * Builds the command that runs a host's end of a traffic test: see `scripts/traffic/endpoint.sh`. It counts as changing, because
 * it adds a link while it runs. The link is named after the subnet, so the kernel refuses a second test with the same addresses.
 */
export const trafficEndpointCommand = (peer: HostConfig, subnet: number, index: number): Command<'changes'> =>
  changes(
    'traffic',
    scripts.traffic,
    [
      ...weaveSetupArguments(peer),
      `vethwctest${subnet}`,
      `${testAddress(subnet, index)}/22`,
      pathWithFormat(DNS_SERVER_TEMPLATE),
    ],
    20_000,
  );

/** A line of an endpoint's output. */
export type EndpointLine =
  | { readonly kind: 'up'; readonly hasTcp: boolean }
  | { readonly kind: 'taken' | 'no-bridge' | 'tested' }
  | { readonly kind: 'missing'; readonly tool: string }
  | { readonly kind: 'dns'; readonly result: DnsResult }
  | {
      readonly kind: 'to';
      readonly address: string;
      readonly result: PairResult;
      readonly rttMs: number | null;
    };

/** Parses a line of an endpoint's output; null for any other text, such as the banner of a login. */
export const parseEndpointLine = (line: string): EndpointLine | null => {
  const [kind, first = '', second, third = ''] = line.trimEnd().split(' ');
  if ((kind === 'taken' || kind === 'no-bridge' || kind === 'tested') && first === '') return { kind };
  if (kind === 'up' && (first === 'tcp' || first === 'icmp')) return { kind, hasTcp: first === 'tcp' };
  if (kind === 'missing' && second === undefined) return { kind, tool: clean(first, 20) };
  if (kind === 'dns') return { kind, result: dnsResults.find((one) => one === first) ?? 'unknown' };
  const result = pairResults.find((one) => one === second);
  if (kind !== 'to' || result === undefined) return null;
  return {
    kind,
    address: first,
    result,
    rttMs: /^\d{1,6}(?:\.\d{1,6})?$/.test(third) ? Number(third) : null,
  };
};
