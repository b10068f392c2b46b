import type { HostFacts } from '../host-facts.ts';
import type { ProbeReason } from '../reasons.ts';
import { isReadAsRoot } from './account.ts';
import type { Fact } from './fact.ts';
import type { GapCause, Known } from './known.ts';
import type { GapSubject } from './subjects.ts';
import { allFacts, type FactName, factTable } from './table.ts';

// A gap is something that was not checked: nothing is known to be wrong with it, and nothing is known to be right.

/** The cause of a gap, and the same as a clause for people. */
export type GapReason = {
  readonly cause: GapCause;
  readonly because: string;
  /** Set if the account lacks rights that its config expects it to have. */
  readonly isRefused?: true;
};

/** Something that was not checked on a host, and why. */
export type HostGap = GapReason & { readonly subject: GapSubject };

/** Whether a gap comes from a reading that should have worked. */
export const isFailedReading = ({ cause, isRefused }: GapReason): boolean =>
  cause === 'failed' || cause === 'timeout' || isRefused === true;

export const NEEDS_ROOT: GapReason = { cause: 'rights', because: 'that needs root' };
export const unsupported = (because: string): GapReason => ({ cause: 'unsupported', because });

/** Blames the rights of the account for a failure, unless it has those of root. */
export const deniedOrFailed = (facts: HostFacts, because: string): GapReason =>
  isReadAsRoot(facts) ? { cause: 'failed', because } : NEEDS_ROOT;

export const timeoutOf = ({ timedOut }: HostFacts, program: string): GapReason | null =>
  timedOut?.includes(program) ? { cause: 'timeout', because: `${program} ran out of time` } : null;

/** The cause behind each word of the probe. `denied` is a failure that a lack of rights would explain. */
const CAUSES: Readonly<Record<ProbeReason, GapCause | 'denied'>> = {
  missing: 'unsupported',
  'no-tool': 'unsupported',
  'no-version': 'unsupported',
  'no-image': 'unsupported',
  'no-owner': 'unsupported',
  'needs-root': 'rights',
  unreadable: 'denied',
  empty: 'denied',
  unlisted: 'denied',
  'links-hidden': 'denied',
  'docker-denied': 'denied',
  'docker-down': 'denied',
  'docker-failed': 'denied',
  'docker-masked': 'denied',
  'docker-lacks': 'denied',
  'docker-on-demand': 'denied',
  'docker-refuses': 'denied',
  'docker-spared': 'denied',
  'docker-starting': 'denied',
  'docker-stopped': 'denied',
  'docker-stopping': 'denied',
  'docker-hangs': 'timeout',
  'docker-slow': 'timeout',
  'would-load': 'unsupported',
  'no-diag': 'unsupported',
  'no-modules': 'unsupported',
  failed: 'failed',
  misprints: 'failed',
  'show-failed': 'failed',
  'inspect-failed': 'failed',
};

/** Returns why a fact is not known; null if it is, or if it is younger than the snapshot. */
export function whyUnknown(facts: HostFacts, fact: Known<unknown>): GapReason | null {
  if (fact.known || fact.reason === 'unasked') return null;
  const { reason, because } = fact;
  const unexplained = facts.lacksReasons ? 'unsupported' : 'failed';
  if (fact.cause || reason === 'unreported') return { cause: fact.cause ?? unexplained, because };
  // A snapshot may have a clause in place of the word.
  if (reason === undefined) return isReadAsRoot(facts) ? { cause: unexplained, because } : NEEDS_ROOT;
  const cause = CAUSES[reason];
  return cause === 'denied' ? deniedOrFailed(facts, because) : { cause, because };
}

const namesOfFacts = new Map(allFacts.map(([name, fact]) => [fact, name]));

/** Returns the gap that a host has in this fact; null if it has none. A value beside a gap may be incomplete. */
export function gapIn(facts: HostFacts, name: FactName): HostGap | null {
  const { subject, program, restsOn }: Fact<unknown> = factTable[name];
  const value = facts[name];
  if (!value.known && value.reason === 'unasked') return null;
  const base = restsOn && namesOfFacts.get(restsOn);
  const reason =
    (program && timeoutOf(facts, program)) || (base && gapIn(facts, base)) || whyUnknown(facts, value);
  return reason && { subject, cause: reason.cause, because: reason.because };
}
