import type { Fact } from '../host/facts/fact.ts';
import { UNASKED } from '../host/facts/known.ts';
import { allFacts, type FactName } from '../host/facts/table.ts';
import type { HostFacts } from '../host/host-facts.ts';

// Converts what the probes of earlier releases answered, where a snapshot is read. A snapshot lists the facts that its
// probe knew of, so that a later release misses none of its own there.

const keyOf = ({ fields }: Fact<unknown>): string => Object.keys(fields)[0] ?? '';

export const ASKED_NOW: readonly string[] = allFacts.map(([, fact]) => keyOf(fact));

/** The list for the releases up to 0.6.0, which stored none. It never grows. */
const ASKED_UNTIL_0_6 =
  `container docker left-volume containers routes address disk short-of clock-ms reclaimed change
  firewall bridge left-bridge names script-version running images-known ports-known iptables systemd trial upgrade
  ssh-connection kept job`.split(/\s+/);

/** Returns the output of an earlier probe in today's words. */
export const migrateProbeLines = (lines: readonly string[]): readonly string[] =>
  lines.map((line) =>
    line
      // The first probes gave a clause in place of a reason word. Logic needs the word for this one.
      .replace(/^(! \S+) docker does not answer on this host$/, '$1 docker-down')
      // The `date` of uutils printed more than the 13 digits of a time in ms. Only the seconds are right then.
      .replace(/^= clock-ms (\d{10})\d{4,9}$/, '= clock-s $1'),
  );

/** The text of a problem once ended with the countdown. */
export const migrateProblemText = (text: string): string => text.replace(/ Next try in \d+ s\.$/, '');

/** Returns the facts of a stored reading, with those that its release never asked for marked as such. */
export function withoutUnaskedFacts(facts: HostFacts, stored?: readonly string[]): HostFacts {
  // The first probes listed no addresses. They also described no setup, and nothing then rests on the addresses.
  const asked =
    stored ?? ASKED_UNTIL_0_6.filter((key) => key !== 'address' || facts.setup || facts.addresses.known);
  // Releases up to 0.7.0 read the conntrack table without listing it, and were silent if they couldn't.
  // The state of Docker follows from what every release has said about weave's container.
  const isImplied = (name: FactName) => (name === 'conntrack' || name === 'dockerState') && facts[name].known;
  const unasked = allFacts.filter(([name, fact]) => !asked.includes(keyOf(fact)) && !isImplied(name));
  const lacksReasons =
    stored === undefined &&
    [facts.bridge, facts.containers].every((fact) => !fact.known && fact.reason === 'unreported');
  return {
    ...facts,
    ...Object.fromEntries(unasked.map(([name]) => [name, UNASKED])),
    ...(lacksReasons && { lacksReasons }),
  };
}
