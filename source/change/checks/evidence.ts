import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';

// Checks judge evidence: readings of hosts, and traffic tests. One rule says whether what is at hand will do.

/** The hosts of a traffic test. With `only`, just the pairs that include that host are tested. */
export type TestScope = { readonly hosts: readonly HostAddress[]; readonly only?: HostAddress };

/** What a reading has asked of its host, or what a test has covered, and for which step. */
type Subject = { readonly options?: ProbeOptions; readonly scope?: TestScope; readonly step?: string };

/** A reading or a test. It is dated at its start, since it may not show what happened later. */
export type Evidence = Subject & { readonly at: Millis };

/** Asks for evidence from `since` or later. Any evidence has what the request doesn't name. */
export type EvidenceRequest = Subject & { readonly since: Millis };

function readsAllOf(given: ProbeOptions, wanted: ProbeOptions): boolean {
  const { files, ask = [], portByEntry, writes = [], units = [], occasion, ...flags } = wanted;
  if (given.files && !files) return false;
  return (
    (Object.keys(flags) as (keyof typeof flags)[]).every((name) => !flags[name] || given[name]) &&
    (!occasion || JSON.stringify(occasion) === JSON.stringify(given.occasion)) &&
    ask.every(
      (entry) => given.ask?.includes(entry) && given.portByEntry?.get(entry) === portByEntry?.get(entry),
    ) &&
    writes.every((path) => given.writes?.includes(path)) &&
    units.every((name) => given.units?.includes(name))
  );
}

const testsAllOf = (given: TestScope, wanted: TestScope): boolean =>
  given.only === wanted.only && wanted.hosts.every((id) => given.hosts.includes(id));

/** Whether a reading or a test is recent enough for a request, and has all that it asks for. A failed one counts. */
export function serves(
  evidence: Evidence | undefined,
  { since, options, scope, step }: EvidenceRequest,
): boolean {
  if (evidence === undefined || evidence.at < since) return false;
  if (step !== undefined && evidence.step !== step) return false;
  if (options && !(evidence.options && readsAllOf(evidence.options, options))) return false;
  return !scope || (evidence.scope !== undefined && testsAllOf(evidence.scope, scope));
}

/** Whether these hosts were read at `since` or later. */
export const areRead = (
  { readings }: { readonly readings: ReadonlyMap<HostAddress, Evidence> },
  hosts: readonly HostAddress[],
  since: Millis,
): boolean => hosts.every((host) => serves(readings.get(host), { since }));
