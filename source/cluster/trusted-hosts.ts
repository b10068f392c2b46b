import { memoize } from '../base/memoize.ts';
import { currentHost, type HostState } from '../host/host-state.ts';
import type { HostAddress } from '../host/inventory.ts';
import { isRunning } from '../host/peer-state.ts';
import { analyzeStartup } from '../host/startup/startup.ts';
import type { PeerReport } from '../weave/peer-report.ts';

// The console learns about a host in two ways. A `poll` asks weave's status port for a report, and a `reading` inspects
// the host itself, including weave's container and systemd unit.

/**
 * Returns the hosts without the answers that can't be trusted: a report from a host where weave is stopped, and all
 * answers of config entries that lead to the same machine. `duplicates` are the groups of such entries.
 */
export const dropUntrustedAnswers = (hosts: readonly HostState[]) => {
  const checked = hosts.map(withoutImpostor);
  const duplicates = findDuplicates(checked);
  const duplicated = new Set(duplicates.flat());
  return {
    duplicates,
    hosts: checked.map((host) => (duplicated.has(host.peer.address) ? withoutAnswers(host) : host)),
  };
};

/** Whether the host's container, or else its unit, proves that weave is stopped. */
function isWeaveStopped(state: HostState): boolean {
  const host = currentHost(state);
  const { facts, container, unit } = host;
  // These platforms have no container named `weave`, even while weave runs.
  const platform = facts?.setup?.platform;
  if (platform === 'kubernetes' || platform === 'plugin') return false;
  // A unit that ends after `weave launch` is inactive while weave runs, so its state proves nothing.
  const unitTracksWeave = facts !== null && unit?.load === 'loaded' && analyzeStartup(facts).mode !== 'ended';
  if (container) return !isRunning(host);
  return unitTracksWeave && ['inactive', 'failed'].includes(unit.active);
}

/**
 * Discards a report if a reading shows that weave is stopped.
 * Any user of a host can listen on weave's port then, and fake reports.
 */
function withoutImpostor(state: HostState): HostState {
  const { poll, reading, since: answeringSince } = state;
  if (poll?.kind !== 'report' || !reading || !isWeaveStopped(state)) return state;
  const pollSentAt = poll.at - poll.took;
  const reportsBeganAt = Math.min(answeringSince ?? poll.at, pollSentAt);
  const mayHaveStartedSinceReading = reading.at < reportsBeganAt;
  if (mayHaveStartedSinceReading) return state;
  const why = 'weave is stopped there, something else answers on its port';
  return { ...state, poll: { kind: 'garbled', at: poll.at, via: poll.via, why }, lastReport: null };
}

/**
 * Discards all answers of a host that shares its machine with another entry: nobody knows which of the addresses is
 * right.
 */
function withoutAnswers(state: HostState): HostState {
  const text = 'Another entry of the config leads to the same machine.';
  const why = { kind: 'protocol', layer: 'ssh', text } as const;
  const poll = state.poll && ({ kind: 'silent', at: state.poll.at, why } as const);
  return { ...state, poll, lastReport: null, reading: null, lastReading: null };
}

const selfEntry = memoize((report: PeerReport) =>
  report.peers.find(({ name, nickname }) => name === report.name && nickname === report.nickname),
);

/**
 * Returns values that no two machines share.
 * Hosts that are containers share their kernel's boot id, so it counts only together with the names of host and peer.
 */
function identitiesOf(state: HostState): readonly string[] {
  const { report, facts } = currentHost(state);
  const itself = report && selfEntry(report);
  const name = state.lastReport?.report.name ?? '';
  const identities: string[] = [];
  if (itself?.uid) identities.push(`weave ${itself.uid}`);
  if (facts?.bootId.known && facts.hostname)
    identities.push(`boot ${facts.bootId.value} ${facts.hostname} ${name}`);
  return identities;
}

/** Returns the groups of addresses that lead to the same machine. */
function findDuplicates(hosts: readonly HostState[]): readonly (readonly HostAddress[])[] {
  const groups = new Map<string, HostAddress[]>();
  for (const host of hosts) {
    const identities = identitiesOf(host);
    const group =
      identities.map((identity) => groups.get(identity)).find((existing) => existing !== undefined) ?? [];
    group.push(host.peer.address);
    for (const identity of identities) groups.set(identity, group);
  }
  return [...new Set(groups.values())].filter(({ length }) => length > 1);
}
