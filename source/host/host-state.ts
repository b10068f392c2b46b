import type { Millis } from '../base/time.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import type { ConnectionProblem } from './connection-problem.ts';
import type { ContainerFacts, HostFacts, UnitFacts } from './host-facts.ts';
import type { HostAddress, HostConfig } from './inventory.ts';

/** How a report was read: through the SSH connection, or by a program on the host. */
// `weave-report` is only in older snapshots.
export type Via = 'status-port' | 'curl' | 'weave-report';

/** Result of asking a peer for its report. `at`: when the answer came. */
export type PollResult = {
  readonly at: Millis;
  /** Why the system's `ssh` had to connect. */
  readonly bySystemSsh?: string;
} & (
  | { readonly kind: 'report'; readonly took: Millis; readonly via: Via; readonly report: PeerReport }
  | { readonly kind: 'silent'; readonly why: ConnectionProblem }
  | { readonly kind: 'garbled'; readonly via: Via; readonly why: string }
);

/** Result of reading a host. */
export type HostReading = { readonly at: Millis } & (
  | {
      readonly kind: 'facts';
      readonly facts: HostFacts;
      /** The clock of the host minus ours; null if not known. */
      readonly skew: Millis | null;
    }
  | { readonly kind: 'none'; readonly why: ConnectionProblem }
);

/** What the session remembers of a host. */
export type HostState = {
  readonly peer: HostConfig;
  readonly poll: PollResult | null;
  /** Since when polls give this kind of result. */
  readonly since?: Millis | null;
  /** The last poll that gave a report, and the last reading that gave facts. */
  readonly lastReport: Extract<PollResult, { kind: 'report' }> | null;
  readonly reading: HostReading | null;
  readonly lastReading: Extract<HostReading, { kind: 'facts' }> | null;
};

/** What a host and its weave say now. Null means not known. */
export type Host = {
  readonly id: HostAddress;
  readonly report: PeerReport | null;
  readonly facts: HostFacts | null;
  readonly skew: Millis | null;
  readonly unit: UnitFacts | null;
  readonly container: ContainerFacts | null;
};

export const hostFrom = (given: Omit<Host, 'unit' | 'container'>): Host => ({
  ...given,
  unit: given.facts?.unit.known ? given.facts.unit.value : null,
  container: given.facts?.container.known ? given.facts.container.value : null,
});

/** The report of the last poll; null if that gave none. */
export const currentReport = ({ poll }: HostState): PeerReport | null =>
  poll?.kind === 'report' ? poll.report : null;

/** The host by its last poll and reading. */
export const hostNow = ({ peer, poll, reading }: HostState): Host =>
  hostFrom({
    id: peer.address,
    report: poll?.kind === 'report' ? poll.report : null,
    facts: reading?.kind === 'facts' ? reading.facts : null,
    skew: reading?.kind === 'facts' ? reading.skew : null,
  });

/** What the login to a host waits for; undefined if it doesn't wait. */
export const loginWaitsFor = (poll: PollResult | null): ConnectionProblem['waitsFor'] =>
  poll?.kind === 'silent' ? poll.why.waitsFor : undefined;

/** A poll and a reading that start together end in any order. */
const sameMoment: Millis = 1_000;

/** A reading from before weave stopped, started or fell silent tells nothing of now. */
export const readingNow = ({ poll, reading, since }: HostState): HostReading | null => {
  if (loginWaitsFor(poll) !== undefined) return null;
  if (poll?.kind === 'silent' && poll.why.layer === 'ssh')
    return { kind: 'none', at: poll.at, why: poll.why };
  return reading !== null && reading.at >= (since ?? 0) - sameMoment ? reading : null;
};

export type HostEvent =
  | { readonly kind: 'polling'; readonly id: HostAddress; readonly at: Millis }
  | { readonly kind: 'polled'; readonly id: HostAddress; readonly result: PollResult }
  | { readonly kind: 'read'; readonly id: HostAddress; readonly reading: HostReading };

/** The kind of an answer. A port that refuses and one that doesn't respond are different kinds. */
export const answerKind = (result: PollResult): string =>
  result.kind === 'silent' ? `${result.why.layer} ${result.why.kind === 'refused'}` : result.kind;

/** A host that was neither polled nor read yet. */
export const newHostState = (peer: HostConfig): HostState => ({
  peer,
  poll: null,
  lastReport: null,
  reading: null,
  lastReading: null,
  since: null,
});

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
