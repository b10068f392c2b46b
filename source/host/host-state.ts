import type { Millis } from '../base/time.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import type { ConnectionProblem } from './connection-problem.ts';
import type { ContainerFacts } from './facts/docker.ts';
import { knownValue } from './facts/known.ts';
import { type HostHistory, runKey } from './history.ts';
import type { HostFacts, UnitFacts } from './host-facts.ts';
import type { HostAddress, HostConfig, Route } from './inventory.ts';
import type { LoggedChange } from './logged-change.ts';
import type { Slowness } from './slowness.ts';

// The console learns about a host in two ways, both over SSH. A poll asks weave for its status report. A reading runs
// the probe.

/**
 * How a report was read: from weave's status port through the SSH connection, or by `curl` on the host. `weave-report`
 * occurs only in snapshots.
 */
export type ReportTransport = 'status-port' | 'curl' | 'weave-report';

/**
 * The result of asking a peer for its report: a report, no answer (`silent`), or an answer that is not a report
 * (`garbled`).
 */
export type PollResult = {
  /** When the answer came. */
  readonly at: Millis;
  /** Why the system's `ssh` had to connect instead of the built-in client. */
  readonly bySystemSsh?: string;
  /** Which of the host's routes SSH has taken. */
  readonly route?: Route;
  readonly slowness?: Slowness;
} & (
  | {
      readonly kind: 'report';
      readonly took: Millis;
      readonly via: ReportTransport;
      readonly report: PeerReport;
    }
  | { readonly kind: 'silent'; readonly why: ConnectionProblem }
  | { readonly kind: 'garbled'; readonly via: ReportTransport; readonly why: string }
);

/** The result of running the probe on a host: its facts, or why there are none. */
export type HostReading = { readonly at: Millis; readonly slowness?: Slowness } & (
  | {
      readonly kind: 'facts';
      readonly facts: HostFacts;
      /** The clock of the host minus ours; null if not known. */
      readonly skew: Millis | null;
    }
  | { readonly kind: 'none'; readonly why: ConnectionProblem }
);

export type FactsReading = Extract<HostReading, { kind: 'facts' }>;

/** What the session remembers of a host. */
export type HostState = {
  readonly peer: HostConfig;
  /** The result of the latest poll; null before the first. */
  readonly poll: PollResult | null;
  /** Since when polls have had the same `answerKind` as the latest, such as since weave stopped or started. */
  readonly since?: Millis | null;
  /** The last poll that gave a report. */
  readonly lastReport: Extract<PollResult, { kind: 'report' }> | null;
  /** The result of the latest reading; null before the first. */
  readonly reading: HostReading | null;
  /** The last reading that gave facts. */
  readonly lastReading: FactsReading | null;
  /** What the host tells of its past. Only the console and a snapshot read that. */
  readonly history?: HostHistory;
};

/** The current report and facts of a host, as rules and checks read them. Null means not known. */
export type Host = {
  readonly id: HostAddress;
  readonly report: PeerReport | null;
  readonly facts: HostFacts | null;
  /** The clock of the host minus ours. */
  readonly skew: Millis | null;
  readonly unit: UnitFacts | null;
  readonly container: ContainerFacts | null;
};

/** Creates a `Host`, taking `unit` and `container` from its facts. */
export const createHost = (given: Omit<Host, 'unit' | 'container'>): Host => ({
  ...given,
  unit: knownValue(given.facts?.unit) ?? null,
  container: knownValue(given.facts?.container) ?? null,
});

/** Returns the report of the latest poll; null if that poll gave none. */
export const currentReport = ({ poll }: HostState): PeerReport | null =>
  poll?.kind === 'report' ? poll.report : null;

/** Returns the report and facts of a host from its latest poll and reading. Older answers are not used. */
export const currentHost = ({ peer, poll, reading }: HostState): Host =>
  createHost({
    id: peer.address,
    report: poll?.kind === 'report' ? poll.report : null,
    facts: reading?.kind === 'facts' ? reading.facts : null,
    skew: reading?.kind === 'facts' ? reading.skew : null,
  });

/** Returns how slow a host was at its latest poll or reading; undefined if it was quick. */
export const slownessOf = ({ poll, reading }: HostState): Slowness | undefined => {
  const latest = reading && reading.at >= (poll?.at ?? 0) ? reading : poll;
  return latest?.slowness;
};

/** Returns what the login to a host waits for; undefined if it doesn't wait. */
export const loginWaitsFor = (poll: PollResult | null): ConnectionProblem['waitsFor'] =>
  poll?.kind === 'silent' ? poll.why.waitsFor : undefined;

/** The tolerance for a poll and a reading that start together, since they end in any order. */
const SAME_MOMENT: Millis = 1_000;

/**
 * Returns the latest reading if it is still valid: null if it is from before weave stopped, started or fell silent, or
 * while the login waits. If the latest poll found that SSH fails, it returns that failure.
 */
export const currentReading = ({ poll, reading, since }: HostState): HostReading | null => {
  if (loginWaitsFor(poll) !== undefined) return null;
  if (poll?.kind === 'silent' && poll.why.layer === 'ssh')
    return { kind: 'none', at: poll.at, why: poll.why };
  const validFrom = (since ?? 0) - SAME_MOMENT;
  return reading !== null && reading.at >= validFrom ? reading : null;
};

/** Returns the history of a host's unit, unless the host or its weave has started anew since it was read. */
export function currentUnitHistory(host: HostState): HostHistory['unit'] {
  const reading = currentReading(host);
  if (reading?.kind !== 'facts') return undefined;
  const unitHistory = host.history?.unit;
  const isOfSameRun = unitHistory?.runKey === runKey(reading.facts);
  return isOfSameRun ? unitHistory : undefined;
}

/** An event of polling: a poll began, a poll ended, or the host was read. */
export type HostEvent =
  | { readonly kind: 'polling'; readonly id: HostAddress; readonly at: Millis }
  | { readonly kind: 'polled'; readonly id: HostAddress; readonly result: PollResult }
  | { readonly kind: 'read'; readonly id: HostAddress; readonly reading: HostReading };

/**
 * Returns a key that is equal for polls with the same kind of result: a report, a garbled answer, or no answer.
 * Without an answer, the key also tells whether SSH or weave failed, and whether the connection was refused.
 */
export const answerKind = (result: PollResult): string =>
  result.kind === 'silent' ? `${result.why.layer} ${result.why.kind === 'refused'}` : result.kind;

/** Creates the state of a host that was neither polled nor read yet. */
export const newHostState = (peer: HostConfig): HostState => ({
  peer,
  poll: null,
  lastReport: null,
  reading: null,
  lastReading: null,
  since: null,
});

/** Returns the state of a host after an event of polling. */
export const updateHost = (host: HostState, event: HostEvent): HostState => {
  switch (event.kind) {
    case 'polling':
      return host;
    case 'polled': {
      const { result } = event;
      const isSame = host.poll !== null && answerKind(host.poll) === answerKind(result);
      return {
        ...host,
        poll: result,
        since: isSame ? host.since : result.at,
        lastReport: result.kind === 'report' ? result : host.lastReport,
      };
    }
    case 'read': {
      const { reading } = event;
      return { ...host, reading, lastReading: reading.kind === 'facts' ? reading : host.lastReading };
    }
  }
};

/** Returns the changes in a host's audit log, as it was last read. */
export function loggedChanges({ lastReading }: HostState): readonly LoggedChange[] {
  return knownValue(lastReading?.facts.changes) ?? [];
}
