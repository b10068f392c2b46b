import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import type { SavedState } from '../saved-state.ts';

/** All that checks go by. They read hosts through `hostIn` of `known-hosts.ts`. */
export type CheckContext = {
  readonly now: Millis;
  readonly view: ClusterView;
  /** The hosts of the change, as they were read for it. */
  readonly readings: ReadonlyMap<HostAddress, HostReading>;
  readonly notes: SavedState;
  /** Hosts where our lock is not held now, and why. Missing in a plan. */
  readonly unlocked?: ReadonlyMap<HostAddress, string>;
  /** When a person confirmed each manual step in this session, by step id. Missing in a plan. */
  readonly doneByHand?: ReadonlyMap<string, Millis>;
};

/** A `warn` must be accepted by a person. `unknown`: it could not be checked, so it blocks, too. */
export type Level = 'pass' | 'warn' | 'block' | 'unknown';

type CheckResult = {
  readonly level: Level;
  /** One sentence that names the hosts. */
  readonly because: string;
  /** The bytes that a warning is about. Who accepts it accepts exactly these, on every host. */
  readonly about?: Secret;
  /** It is unknown only because nobody has asked the host yet. */
  readonly unread?: true;
};

/** A fact that a host reports only on request, because reading it is slow or reveals secrets. */
export type ExtraFact = Exclude<keyof ProbeOptions, 'ask' | 'ports' | 'portOf'>;

/** One host that a check reads, and what it needs from there besides the usual facts. */
export type HostRead = {
  readonly host: HostAddress;
  readonly extraFacts?: readonly ExtraFact[];
  /** The entries of PEERS that the host must resolve and connect to, with the port of each. */
  readonly entries?: (view: ClusterView | undefined) => ReadonlyMap<string, number>;
  /** Set if the last reading is good enough, so that the host is not read again for this check. */
  readonly mayBeOld?: true;
};

/** A condition before a step, or for its result. */
export type Check = {
  readonly id: string;
  /** The sentence that is true if it passes. */
  readonly title: string;
  /** Nobody can override it: what it prevents can't be undone. */
  readonly mandatory?: true;
  /** Polling doesn't read what it needs, so it has no say in what a finding offers. */
  readonly onlyInPlan?: true;
  /** It reads only files and settings of hosts, so it can be tried on what earlier steps will leave. */
  readonly predictable?: true;
  /** If it refuses, the later steps would only refuse for the same cause. */
  readonly precedesLookAhead?: true;
  /** The hosts that are read before it runs. Weave's reports need no entry, because they are polled all the time. */
  readonly reads?: readonly HostRead[];
  readonly run: (context: CheckContext) => CheckResult;
};

export type CheckRecord = CheckResult & {
  readonly check: string;
  readonly title: string;
  readonly mandatory: boolean;
};

/** What a check finds wrong: nothing, a sentence that blocks, or a result of another level. */
export type Issue = CheckResult | string | null;

export const pass = (because: string): CheckResult => ({ level: 'pass', because });
export const warn = (because: string): CheckResult => ({ level: 'warn', because });
export const block = (because: string): CheckResult => ({ level: 'block', because });
export const unknown = (because: string): CheckResult => ({ level: 'unknown', because });
export const unread = (because: string): CheckResult => ({ ...unknown(because), unread: true });

const asResult = (issue: Exclude<Issue, null>): CheckResult =>
  typeof issue === 'string' ? block(issue) : issue;

export const check = (id: string, title: string, run: (context: CheckContext) => Issue): Check => ({
  id,
  title,
  run: (context) => asResult(run(context) ?? pass(title)),
});

/** Adds reads to a check. */
export const withReads = (reads: readonly HostRead[], one: Check): Check => ({
  ...one,
  reads: [...(one.reads ?? []), ...reads],
});

/** Returns a read of each of these hosts, with these extra facts. */
export const readsOn = (
  hosts: readonly HostAddress[],
  ...extraFacts: readonly ExtraFact[]
): readonly HostRead[] => hosts.map((host) => (extraFacts.length === 0 ? { host } : { host, extraFacts }));

/** Declares that a check reads the usual facts of these hosts. */
export const reading = (hosts: readonly HostAddress[], one: Check): Check => withReads(readsOn(hosts), one);

export const mandatory = (one: Check): Check => ({ ...one, mandatory: true });
export const onlyInPlan = (one: Check): Check => ({ ...one, onlyInPlan: true });
export const predictable = (one: Check): Check => ({ ...one, predictable: true });
export const mandatoryCheck: typeof check = (...given) => mandatory(check(...given));

/** Makes checks of one kind of fact. `read` answers where that fact is not known, and `hostsOf` names the hosts to read. */
export const checkBy =
  <Whom, Fact>(
    read: (context: CheckContext, whom: Whom, run: (fact: Fact) => Issue) => Issue,
    hostsOf: (whom: Whom) => readonly HostAddress[] = () => [],
  ) =>
  (whom: Whom, id: string, title: string, run: (fact: Fact, context: CheckContext) => Issue): Check =>
    reading(
      hostsOf(whom),
      check(id, title, (context) => read(context, whom, (fact) => run(fact, context))),
    );

/** The same check, with its warnings as another level. */
export const warningsAs = (level: 'pass' | 'block', one: Check): Check => ({
  ...one,
  run: (context) => {
    const result = one.run(context);
    return result.level === 'warn' ? { level, because: result.because } : result;
  },
});

const mostSentences = 5;
const worstFirst: readonly Level[] = ['block', 'unknown', 'warn'];

/** Several results as one: the worst level, with all sentences, the worst first. Null if nothing is wrong. */
export const worst = (issues: readonly Issue[]): CheckResult | null => {
  const results = issues.flatMap((issue) => (issue === null ? [] : asResult(issue)));
  const wrong = worstFirst.flatMap((level) => results.filter((one) => one.level === level));
  const [first] = wrong;
  if (!first) return null;
  const sentences = [...new Set(wrong.map(({ because }) => because))];
  const shown =
    sentences.length > mostSentences + 1
      ? [...sentences.slice(0, mostSentences), `${sentences.length - mostSentences} more like this.`]
      : sentences;
  return { ...first, because: shown.join(' ') };
};

/** Combines checks into one that has their worst result. If a function chooses them, declare their reads with `reading`. */
export const together = (
  id: string,
  title: string,
  checks: readonly Check[] | ((context: CheckContext) => readonly Check[]),
): Check =>
  withReads(
    typeof checks === 'function' ? [] : checks.flatMap(({ reads = [] }) => reads),
    check(id, title, (context) =>
      worst((typeof checks === 'function' ? checks(context) : checks).map((one) => one.run(context))),
    ),
  );

export const runChecks = (checks: readonly Check[], context: CheckContext): readonly CheckRecord[] =>
  checks.map((one) => ({
    check: one.id,
    title: one.title,
    mandatory: one.mandatory === true,
    ...one.run(context),
  }));

/** For the result of a step a warning is not good enough. */
export const allPass = (checks: readonly CheckRecord[]): boolean =>
  checks.every(({ level }) => level === 'pass');
