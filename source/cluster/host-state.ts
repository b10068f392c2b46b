import type { ConnectionProblem, Millis } from './connection-problem.ts';
import type { ContainerFacts, HostFacts, UnitFacts } from './host-facts.ts';
import type { InventoryPeer, PeerId } from './inventory.ts';
import type { PeerReport } from './peer-report.ts';

/** How a report was read: through the SSH connection, or by a program on the host. */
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
  readonly peer: InventoryPeer;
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
  readonly id: PeerId;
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
