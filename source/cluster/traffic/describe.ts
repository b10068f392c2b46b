import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts, plural } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import type { StyledText } from '../describe/peer-status.ts';
import {
  isCutOff,
  isDnsFailure,
  isFailure,
  type PairResult,
  type TrafficTest,
  trafficVerdict,
} from './traffic-test.ts';

// Puts a traffic test into sentences. The test sends packets between temporary endpoints on the hosts, as
// new containers would. A pair is one direction between two hosts. A host's `notTested` is a reason, or null if tested.

/** Describes the faults that a test has found on single hosts, each as a clause. */
const faultsOfHosts = ({ hosts }: TrafficTest): readonly string[] => {
  const faults = new Set(hosts.flatMap((host) => host.faults));
  const clauses: string[] = [];
  if (hosts.some(isCutOff) || faults.has('containers')) clauses.push('containers are cut off');
  if (faults.has('flows')) clauses.push('running containers are cut off');
  if (hosts.some(({ dns }) => isDnsFailure(dns))) clauses.push('lookups fail');
  if (faults.has('names')) clauses.push('a name leads nowhere');
  return clauses;
};

/** Returns the headline for a test. It says that traffic fails only if packets between hosts were lost. */
export const describeTraffic = (test: TrafficTest): StyledText => {
  const verdict = trafficVerdict(test);
  if (verdict === 'ok') return { tone: 'good', text: 'containers can talk' };
  if (verdict === 'unknown') return { tone: 'warning', text: 'traffic is not known' };
  if (test.pairs.some(({ result }) => isFailure(result))) return { tone: 'critical', text: 'traffic fails' };
  return { tone: 'critical', text: faultsOfHosts(test).join(', and ') };
};

/** Formats a round trip time in ms, with a decimal only if it rounds to less than 10.0: `0.4`, `12`. */
export const formatRtt = (ms: number): string =>
  ms < 9.95 ? Math.max(0.1, ms).toFixed(1) : String(Math.round(ms));

/** Returns one sentence with the numbers of a test. */
export const summarizeTraffic = ({ pairs, hosts, isSample, withTcp, tookMs }: TrafficTest): string => {
  const count = (is: (result: PairResult) => boolean) => pairs.filter(({ result }) => is(result)).length;
  const times = pairs.flatMap(({ rttMs }) => rttMs ?? []).sort((a, b) => a - b);
  const median = times[Math.floor(times.length / 2)];
  const longest = times.at(-1);
  const tested = new Set(pairs.map(({ from }) => from)).size;
  const failed = count(isFailure);
  const unknown = count((result) => result === 'unknown');
  const working = count((result) => result === 'ok');
  const allHosts = plural(hosts.length, 'host');
  const testedHosts = tested > 0 && tested < hosts.length ? `${tested} of ${allHosts}` : allHosts;
  const faults = new Set(hosts.flatMap((host) => host.faults));

  let text = `${working} of ${plural(pairs.length, 'direction')} between ${testedHosts} work`;
  // The test's packets can pass although running containers are cut off or DNS is broken. The sentence then claims
  // less: "... work for new containers", or "... work by address".
  if (faults.has('flows') || faults.has('containers')) text += ' for new containers';
  if (faults.has('names') || hosts.some(({ dns }) => isDnsFailure(dns))) text += ' by address';
  if (failed > 0) text += `, ${failed} fail`;
  if (unknown > 0) text += `, ${unknown} not known`;
  if (isSample) text += ' (a sample)';
  if (!withTcp) text += ' (pings only: a kernel lacks the iptables target CHECKSUM)';
  if (median !== undefined && longest !== undefined)
    text += `. Round trip ${formatRtt(median)} ms, at most ${formatRtt(longest)} ms`;
  return `${text}. The test took ${(tookMs / 1000).toFixed(1)}s.`;
};

/** Returns a sentence for each reason why hosts were not tested. */
export const describeUntested = ({ hosts }: TrafficTest): readonly Message[] => {
  const untested = hosts.filter((host) => host.notTested !== null && !isCutOff(host));
  const noDns = hosts.filter(({ notTested, dns }) => notTested === null && dns === 'unknown');
  const sentences = groupsBy(untested, ({ notTested }) => notTested).map((group) =>
    endSentence(msg`The traffic of ${listHosts(group)} is not known: ${group[0].notTested}`),
  );
  if (noDns.length > 0) {
    const reason = "nslookup of weave's image is missing or has failed, or weave did not tell its address";
    sentences.push(msg`weaveDNS on ${listHosts(noDns)} was not tested: ${reason}.`);
  }
  return sentences;
};

/** Says which hosts were tested with a link-local address (a stand-in) instead of an address of weave's range. */
export const describeStandIns = ({ hosts }: TrafficTest): readonly Message[] => {
  const standIns = hosts.filter(({ isStandIn, notTested }) => isStandIn && notTested === null);
  if (standIns.length === 0) return [];
  return [
    msg`On ${listHosts(standIns)} a stand-in with a link-local address was tested, because weave has no address to spare. A rule for the addresses of containers does not show that way.`,
  ];
};
