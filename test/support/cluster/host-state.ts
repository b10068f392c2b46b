import type { ConnectionProblem } from '../../../source/host/connection-problem.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import type { HostReading, HostState, PollResult } from '../../../source/host/host-state.ts';
import type { PeerReport } from '../../../source/weave/peer-report.ts';
import { hostFacts } from './host-facts.ts';
import { inventoryPeer } from './inventory-peer.ts';

export const problem = (over: Partial<ConnectionProblem> = {}): ConnectionProblem => ({
  kind: 'timeout',
  text: 'SSH to the host timed out',
  layer: 'ssh',
  ...over,
});

export const silent = (why: Partial<ConnectionProblem> = {}, at = 1000): PollResult => ({
  kind: 'silent',
  at,
  why: problem(why),
});

export const told = (report: PeerReport, at = 1000): Extract<PollResult, { kind: 'report' }> => ({
  kind: 'report',
  at,
  took: 5,
  via: 'status-port',
  report,
});

/** Builds the state of a host from its last poll. All clusters of the tests are made of these. */
export function hostState(
  address: string,
  poll: PollResult | null,
  over: Partial<HostState> = {},
): HostState {
  return {
    peer: inventoryPeer({ address }),
    poll,
    lastReport: poll?.kind === 'report' ? poll : null,
    reading: null,
    lastReading: over.reading?.kind === 'facts' ? over.reading : null,
    ...over,
  };
}

export const facts = (over: Partial<HostFacts> = {}, at = 1000, skew: number | null = 0): HostReading => ({
  kind: 'facts',
  at,
  facts: hostFacts(over),
  skew,
});

/** Nothing listens where weave's port should be. */
export const down = silent({ layer: 'weave', kind: 'refused', text: 'nothing listens' });
/** The port takes the question and nobody answers. */
export const mute = silent({ layer: 'weave', kind: 'timeout', text: 'no answer in 5 s' });

/** The same hosts, but what the newest look at one of them gave. */
export const withLook = (hosts: readonly HostState[], index: number, poll: HostState['poll']): HostState[] =>
  hosts.map((peer, other) => (other === index ? { ...peer, poll } : peer));
