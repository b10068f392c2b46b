import { groupsBy, mostCommon } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, messageKey, msg } from '../../base/text/message.ts';
import { createHost, currentHost, type Host, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

/** The input of rules: the hosts that they compare. */
export type RuleContext = {
  readonly hosts: ReadonlyMap<HostAddress, Host>;
  /** Finds the host that an entry of PEERS means. */
  readonly hostOf: EntryResolver;
  /** The hosts that a running change adds or removes. Some lists have them, some don't. */
  readonly changing: readonly HostAddress[];
};

/** Creates the input of rules from the latest poll and reading of each host. */
export const createRuleContext = (
  states: readonly HostState[],
  hostOf: EntryResolver,
  changing: readonly HostAddress[] = [],
): RuleContext => ({
  hosts: new Map(states.map((host) => [host.peer.address, currentHost(host)])),
  hostOf,
  changing,
});

/** The result of a rule for one host. Unknown never counts as a problem. */
export type RuleResult = {
  readonly host: HostAddress;
  readonly state: 'ok' | 'problem' | 'unknown';
  /** What is wrong: the `lacks h6` in `PEERS on h1 h2: lacks h6.` It is empty unless the state is `problem`. */
  readonly reason: Message;
};

/**
 * A condition that should hold on all hosts, such as "PEERS is the same".
 * Findings, checks and the config screen use it.
 */
export type Rule = {
  readonly id: string;
  /** What it checks, as the start of a sentence: `Clock`. */
  readonly subject: string;
  /** What is wrong: the `Wrong time` in `Wrong time on h1`. The default is the subject followed by `differs`. */
  readonly headline?: string;
  /** The sentence that is true if it holds. */
  readonly title: string;
  /** The source of its data: weave's report, or the facts of the host. */
  readonly from: 'weave' | 'host';
  /** What the user should do if it fails. */
  readonly action: Message;
  /** Returns one result for each of `hosts`, in their order. */
  readonly check: (cluster: RuleContext, hosts: readonly HostAddress[]) => readonly RuleResult[];
};

export const okResult = (host: HostAddress): RuleResult => ({ host, state: 'ok', reason: '' });
export const problemResult = (host: HostAddress, reason: Message): RuleResult => ({
  host,
  state: 'problem',
  reason,
});
/** Creates the result for a host whose data is missing. */
export const unknownResult = (host: HostAddress): RuleResult => ({ host, state: 'unknown', reason: '' });

export const failedResults = (results: readonly RuleResult[]): readonly RuleResult[] =>
  results.filter(({ state }) => state === 'problem');

export const hostsInState = (results: readonly RuleResult[] | undefined, state: RuleResult['state']) =>
  (results ?? []).filter((result) => result.state === state).map(({ host }) => host);

/**
 * Returns the hosts with these addresses, in order. An address that the context lacks gives a host without any data.
 */
export const selectHosts = ({ hosts }: RuleContext, ids: readonly HostAddress[]): readonly Host[] =>
  ids.map((id) => hosts.get(id) ?? createHost({ id, report: null, facts: null, skew: null }));

/** Returns one sentence for each distinct problem of a rule, as in `PEERS on h1 h2: lacks h6.` */
export const describeProblems = ({ subject }: Rule, results: readonly RuleResult[]): readonly Message[] =>
  groupsBy(failedResults(results), ({ reason }) => messageKey(reason)).map(
    (same) => msg`${subject} on ${listHosts(same.map(({ host }) => host))}: ${same[0].reason}.`,
  );

type MajorityRuleDefinition = Omit<Rule, 'check'> & {
  /** Returns the value of a host; null if it is not known. */
  readonly read: (host: Host, all: readonly Host[]) => string | null;
  /** Says how the value of a host differs from the most common one. */
  readonly reason: (hostValue: string, usual: string) => string;
};

/** Creates a rule that all hosts have the same value. The most common value counts as the right one. */
export const majorityRule = ({ read, reason, ...given }: MajorityRuleDefinition): Rule => ({
  ...given,
  check: (cluster, ids) => {
    const hosts = selectHosts(cluster, ids);
    const values = hosts.map((host) => read(host, hosts));
    const usual = mostCommon(values);
    return ids.map((id, index) => {
      const hostValue = values[index] ?? null;
      if (hostValue === null || usual === null) return unknownResult(id);
      return hostValue === usual ? okResult(id) : problemResult(id, reason(hostValue, usual));
    });
  },
});

/** Says which value a host has, and which the others have. */
export const bothValues = (hostValue: string, usual: string): string => `${hostValue}, the others ${usual}`;

/** Whether a host has no environment file, and no password from another place that could still be compared. */
const lacksFile = (host: Host | undefined): boolean =>
  host?.facts?.file.state === 'missing' && !analyzeStartup(host.facts).password?.value;

/**
 * Wraps a rule that compares weave's environment file between hosts, so that it passes on a host without that file. The
 * rule about PEERS already reports the missing file, and it should be reported only once.
 */
export const unlessFileMissing = (rule: Rule): Rule => ({
  ...rule,
  check: (cluster, ids) =>
    rule
      .check(cluster, ids)
      .map((result) => (lacksFile(cluster.hosts.get(result.host)) ? okResult(result.host) : result)),
});
