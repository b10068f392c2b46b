import type { ProbeFields } from '../probe-fields.ts';
import type { Disguises } from './disguise.ts';
import type { Extra } from './extras.ts';
import { type Known, UNREPORTED, unknownFact } from './known.ts';
import type { GapSubject } from './subjects.ts';

/** The occasions on which polling reads a fact. */
const POLLED = ['always', 'weave-runs', 'weave-stopped'] as const;

/** The declaration of a fact about hosts. Its reading, its gap, its disguise and its tests follow from this. */
export type Fact<Value> = {
  /** What is called "not checked" while the fact is unknown. */
  readonly subject: GapSubject;
  /**
   * When the probe reads it: as it polls, for every `change`, or for a change that asks for this extra. A polled fact
   * that is unknown is a gap of its host. Any other is a gap of the checks that need it.
   */
  readonly readWhen: (typeof POLLED)[number] | 'change' | Extra;
  /** Its fields in the probe's output, each with its disguise. Snapshots know the fact by the first one. */
  readonly fields: Disguises;
  /** What a healthy host prints, as lines of `FIELD TEXT`. Hosts in tests give this answer unless they have a model. */
  readonly example: readonly string[];
  /** Parses the fields. It is called only if the host has printed one of them. */
  readonly read: (fields: ProbeFields) => Known<Value>;
  /** Says what it means that the host has printed none of them. By default, the reading has failed. */
  readonly ifSilent?: (fields: ProbeFields) => Known<Value>;
  /** The name under which the probe runs its program by `timed`. After a timeout, even a value may be incomplete. */
  readonly program?: string;
  /** A fact without which this one is incomplete. */
  readonly restsOn?: Fact<unknown>;
};

export const defineFact = <Value>(fact: Fact<Value>): Fact<Value> => fact;

export const isPolled = ({ readWhen }: Fact<unknown>): boolean => POLLED.some((when) => when === readWhen);

function parse<Value>(fact: Fact<Value>, fields: ProbeFields): Known<Value> {
  const names = Object.keys(fact.fields);
  const failed = names.find((name) => fields.why(name));
  // A program that fails in a command substitution leaves its field empty.
  if (failed === undefined && !names.some((name) => fields.all(name).some(Boolean)))
    return fact.ifSilent?.(fields) ?? UNREPORTED;
  const result = fact.read(fields);
  const isExplained = !result.known && result.reason !== 'unreported';
  return failed === undefined || isExplained ? result : fields.unknown(failed);
}

/** Reads a fact. Whatever its parser says, it is unknown if the host was silent or has reported a failure. */
export function readFact<Value>(fact: Fact<Value>, fields: ProbeFields): Known<Value> {
  const result = parse(fact, fields);
  const { program } = fact;
  if (result.known || result.reason?.startsWith('docker-') || program === undefined) return result;
  return fields.hasTimedOut(program) ? unknownFact(`${program} ran out of time`) : result;
}
