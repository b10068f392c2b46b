import { groupsBy } from '../../base/majority.ts';
import { names } from '../../base/text/words.ts';
import { type Host, type HostState, hostFrom, hostNow } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type HostByEntry, hostsByEntry } from '../members/hosts-by-entry.ts';

/** The hosts that rules compare. */
export type Cluster = {
  readonly hosts: ReadonlyMap<HostAddress, Host>;
  readonly hostOf: HostByEntry;
  /** The target of a running change. Some lists have it already, some don't. */
  readonly changing: HostAddress | null;
};

/** The hosts by their last poll and reading. */
export const clusterNow = (
  states: readonly HostState[],
  hostOf = hostsByEntry(states),
  changing: HostAddress | null = null,
): Cluster => ({
  hosts: new Map(states.map((host) => [host.peer.address, hostNow(host)])),
  hostOf,
  changing,
});

/** Whether a fact holds for one host. Unknown is never a problem. */
export type Result = {
  readonly host: HostAddress;
  readonly state: 'ok' | 'problem' | 'unknown';
  /** A few words for a table. */
  readonly word: string;
  /** What is wrong, to follow `SUBJECT on HOSTS: `. */
  readonly reason: string;
};

/** One fact about hosts. Findings, checks and the config screen use its results. */
export type Rule = {
  readonly id: string;
  /** The subject of its sentences. */
  readonly subject: string;
  /** What is wrong, to stand before `on HOSTS`; default: SUBJECT differs. */
  readonly headline?: string;
  /** Its column on the config screen; default: its id. */
  readonly column?: string;
  /** The sentence that is true if it holds. */
  readonly title: string;
  /** Who must answer to know it. */
  readonly from: 'weave' | 'host';
  readonly action: string;
  readonly check: (cluster: Cluster, hosts: readonly HostAddress[]) => readonly Result[];
};

export const ok = (host: HostAddress, word = 'same'): Result => ({ host, state: 'ok', word, reason: '' });
export const problem = (host: HostAddress, reason: string, word = 'differs'): Result => ({
  host,
  state: 'problem',
  word,
  reason,
});
export const unknown = (host: HostAddress): Result => ({
  host,
  state: 'unknown',
  word: 'unknown',
  reason: '',
});

export const problems = (results: readonly Result[]): readonly Result[] =>
  results.filter(({ state }) => state === 'problem');

export const hostsOf = ({ hosts }: Cluster, ids: readonly HostAddress[]): readonly Host[] =>
  ids.map((id) => hosts.get(id) ?? hostFrom({ id, report: null, facts: null, skew: null }));

/** One sentence for each problem, as in `PEERS on h1 h2: lacks h6.` */
export const sentences = ({ subject }: Rule, results: readonly Result[]): readonly string[] =>
  groupsBy(problems(results), ({ reason }) => reason).map(
    (same) => `${subject} on ${names(same.map(({ host }) => host))}: ${same[0].reason}.`,
  );
