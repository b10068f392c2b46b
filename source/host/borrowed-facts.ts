import { knownValue } from './facts/known.ts';
import type { HostFacts } from './host-facts.ts';

// The firewall, the bridge and its containers are the costly half of a reading. Polling reads them as a plan would, so a
// plan may borrow them. `$borrows` in `scripts/probe.sh` is the other end.

const BORROWED = [
  'firewall',
  'ipsec',
  'bridge',
  'conntrack',
  'containers',
  'containerNames',
  'containerDetails',
] as const;

/** Whether a reading has all these facts. One without root doesn't, and a plan may have more rights. */
export const canLend = (facts: HostFacts): boolean =>
  // Not every kernel shows its table of connections.
  !facts.timedOut && BORROWED.every((name) => facts[name].known || name === 'conntrack');

/** Completes facts by those of an earlier reading. Null unless the same weave has run at both. */
export function withBorrowedFacts(facts: HostFacts, lender: HostFacts): HostFacts | null {
  const [now, before] = [knownValue(facts.container), knownValue(lender.container)];
  if (now?.status !== 'running' || now.startedAt !== before?.startedAt) return null;
  return { ...facts, ...Object.fromEntries(BORROWED.map((name) => [name, lender[name]])), path: lender.path };
}
