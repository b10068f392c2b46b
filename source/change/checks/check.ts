import { memoize } from '../../base/memoize.ts';
import { hostsWithVerb } from '../../base/text/formatting.ts';
import {
  commandLines,
  hostRef,
  hostsIn,
  joinMessages,
  type Message,
  messageKey,
  msg,
  uniqueMessages,
} from '../../base/text/message.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import type { Gap } from '../../cluster/gaps.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import type { Extra } from '../../host/facts/extras.ts';
import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Occasion } from '../../remote/hooks.ts';
import { changeState, type SavedState } from '../saved-state.ts';

// Defines checks, and the helpers that build and combine them. A change to the cluster is a list of steps, each guarded
// by checks. It is first shown as a plan, and then runs under the cluster's lock. A check does no I/O: it declares
// which hosts must be read over SSH (`reads`), and judges the facts that it gets in its context.

/** Everything that a check may look at. Checks get at a host through `lookUpHost` in `host-lookup.ts`. */
export type CheckContext = {
  readonly now: Millis;
  /** The time of day at `now`, in ms since 1970. Only a session knows it. */
  readonly wall?: number;
  readonly view: ClusterView;
  /** The hosts of the change, as they were read for it. */
  readonly readings: ReadonlyMap<HostAddress, HostReading>;
  /** The last traffic test of the change, with the id of the step that it ran for, and when it began. */
  readonly traffic?: { readonly step: string; readonly at: Millis; readonly test: TrafficTest };
  /** What earlier steps of the change have saved. */
  readonly saved: SavedState;
  /** The hosts where our lock is not held now, and why. It is missing while a change is only planned. */
  readonly unlocked?: ReadonlyMap<HostAddress, string>;
  /**
   * When a person confirmed each manual step in this session, by step id. It is missing while a change is
   * only planned.
   */
  readonly doneByHand?: ReadonlyMap<string, Millis>;
  /** Whether a step was skipped or left out. It is missing while a change is only planned. */
  readonly wasSkipped?: (step: string) => boolean;
  /** Whether the command of the current step was sent before. */
  readonly isRetry?: boolean;
  /** The hosts that are looked at as if they did not answer, even if they do. */
  readonly hidden?: readonly HostAddress[];
};

/** Whether the change is still a plan, which has not taken the lock. */
export const isOnlyPlanned = (context: CheckContext): boolean => context.unlocked === undefined;

/**
 * The outcome of a check. A person must accept a `warn`. `unknown` means that it could not be checked, and
 * blocks, too. `unchecked` means the same of a check that the step can do without: it is named, and asks nothing.
 */
export type CheckLevel = 'pass' | 'unchecked' | 'warn' | 'block' | 'unknown';

/** An application that a step waits for. */
export type AwaitedApplication = {
  readonly host: HostAddress;
  readonly name: string;
  readonly hasFailed: boolean;
  /** Set if nothing is wrong with it, and only its proof is still to come. */
  readonly seemsWell?: boolean;
  /** When its next health check is due. */
  readonly dueAt?: Millis;
  readonly isHook?: true;
};

/** Gaps in the facts of hosts, and sentences about anything else that was not checked. */
type CheckGaps = readonly (Gap | Message)[];

type CheckResult = {
  readonly level: CheckLevel;
  /** The explanation for the user, which names the hosts. */
  readonly because: Message;
  /** The condition on which a person may accept the warning, and the explanation without it. */
  readonly proviso?: { readonly facts: Message; readonly condition: string };
  /** What is shown under the explanation, such as commands that can be pasted. */
  readonly details?: readonly Message[];
  /** The bytes that a warning is about. Accepting the warning accepts exactly these bytes, on every host. */
  readonly about?: Secret;
  /** What makes a warning the same one, if not its text. It stays accepted while this is the same. */
  readonly key?: string;
  /**
   * Set for a warning that may come and go, such as one about running containers. It is ignored when the current plan
   * is compared with a reviewed one.
   */
  readonly varies?: true;
  /**
   * Set if the change is not meant for this case at all. Other failures then only follow from that, and are
   * not shown.
   */
  readonly isWrongChange?: true;
  /** Set if the result is unknown only because the host has not been read yet. */
  readonly unread?: true;
  /** The hosts whose silence is the only cause of this result. A change that goes on without them ignores it. */
  readonly missing?: readonly HostAddress[];
  /** The application whose absence is the only cause of this result. */
  readonly awaited?: AwaitedApplication;
  /** What the check could not look at, whatever its level. */
  readonly gaps?: CheckGaps;
  /** The results that this one was merged from. */
  readonly merged?: readonly CheckResult[];
};

/** What a check can ask a host for, besides the usual facts. */
export type ExtraFact = Extra | 'backups';

/** One host that a check reads, and what it needs from there besides the usual facts. */
export type HostRead = {
  readonly host: HostAddress;
  readonly extraFacts?: readonly ExtraFact[];
  /** The entries of PEERS that the host must resolve and connect to, with the port of each. */
  readonly entries?: (view: ClusterView | undefined) => ReadonlyMap<string, number>;
  /** A file beside which a write is tried. */
  readonly writes?: string;
  /** Units that are read with the applications even if nothing refers to them. */
  readonly units?: readonly string[];
  /** Set if the reading runs the hook `ready`: what that is told. */
  readonly occasion?: Occasion;
  /** Set if the last reading is good enough, so that the host is not read again for this check. */
  readonly mayBeOld?: true;
};

/** A condition that must hold before a step runs, or that proves the step's result. */
export type Check = {
  readonly id: string;
  /** The statement that is true if the check passes. */
  readonly title: Message;
  /** Set if nobody can override the check, because what it prevents can't be undone. */
  readonly mandatory?: true;
  /**
   * Set if the check needs facts that only a plan reads. It is left out when polled data alone decides whether a
   * change can be offered as the remedy for a problem (a "finding").
   */
  readonly onlyInPlan?: true;
  /** Set if the check reads only files and settings, so a plan can run it on the predicted result of earlier steps. */
  readonly predictable?: true;
  /** Set if a failure makes it pointless to check later steps in advance: they would fail for the same cause. */
  readonly precedesLookAhead?: true;
  /** Set if it is about something that most sites lack. A pass is then neither shown nor counted. */
  readonly isQuiet?: true;
  /** The hosts that are read before it runs. Weave's reports need no entry, because they are polled all the time. */
  readonly reads?: readonly HostRead[];
  readonly run: (context: CheckContext) => CheckResult;
};

/** The result of one run of a check, with the id (`check`) and the title of that check. */
export type CheckRecord = CheckResult & {
  readonly check: string;
  readonly title: Message;
  readonly mandatory: boolean;
};

/** What a check finds: null if all is well, a sentence that blocks, or a result with its own level. */
export type CheckIssue = CheckResult | Message | null;

/** Returns a result that lets the step go on. */
export const pass = (because: Message): CheckResult => ({ level: 'pass', because });
/** Returns a result that lets the step go on, although the statement of its check is not proved. */
export const unchecked = (because: Message): CheckResult => ({
  level: 'unchecked',
  because,
  gaps: [because],
});
/** Returns the result of a check that these gaps kept from looking; null if there are none. */
export const uncheckedFor = (gaps: CheckGaps): CheckResult | null =>
  gaps.length === 0 ? null : { level: 'unchecked', because: joinMessages(describeCheckGaps(gaps)), gaps };
/** Returns a result that a person must accept before the step goes on. */
export const warn = (because: Message): CheckResult => ({ level: 'warn', because });
/** Returns a warning that only says what could not be checked. */
export const warnOfGap = (because: Message): CheckResult => ({ ...warn(because), gaps: [because] });
/** Returns a warning that a person may accept only if they know that the condition holds. */
export const warnUnless = (condition: string, facts: Message): CheckResult => ({
  ...warn(msg`${facts} Accept only if ${condition}.`),
  proviso: { facts, condition },
});
/** Returns what the log says of a warning that was accepted. */
export const acceptedText = (warning: CheckResult): Message => {
  const parts = partsOfResult(warning);
  if (!parts.some(({ proviso }) => proviso)) return warning.because;
  const sentences = parts.map(({ because, proviso }) =>
    proviso ? msg`${proviso.facts} Accepted on the condition that ${proviso.condition}.` : because,
  );
  return joinMessages(uniqueMessages(sentences));
};
/**
 * Returns the warning that a host is away. It stays accepted when its text changes: a host that is off fails
 * sometimes with a timeout, and sometimes with no route.
 */
export const warnOfAbsence = (because: Message): CheckResult => ({ ...warn(because), key: 'absent' });
/** Returns a result that stops the step. */
export const block = (because: Message): CheckResult => ({ level: 'block', because });
/** Returns a result that stops a change which is not meant for this case. Its sentence names the one that is. */
export const wrongChange = (because: Message): CheckResult => ({ ...block(because), isWrongChange: true });
/** Returns the result for a condition that could not be checked. It stops the step, too. */
export const inconclusive = (because: Message): CheckResult => ({ level: 'unknown', because });
/** Returns an unknown result whose only cause is that the host has not been read yet. */
export const unreadResult = (because: Message): CheckResult => ({ ...inconclusive(because), unread: true });

/** Returns the result as one that has no other cause than the silence of these hosts. */
export const missingHosts = (missing: readonly HostAddress[], result: CheckResult): CheckResult => ({
  ...result,
  missing,
});

/** Returns the result with the commands that mend it by hand on the host `on`, each on a line of its own. */
export const withCommands = (result: CheckResult, on: string, commands: readonly string[]): CheckResult => {
  if (commands.length === 0) return result;
  return {
    ...result,
    details: [...(result.details ?? []), msg`Run on ${hostRef(on)}:${commandLines(commands)}`],
  };
};

/** Whether an issue is only a sentence, which blocks. */
export const isSentence = (issue: CheckIssue): issue is Message =>
  typeof issue === 'string' || (issue !== null && 'parts' in issue);

const asResult = (issue: Exclude<CheckIssue, null>): CheckResult =>
  isSentence(issue) ? block(issue) : issue;

/** Creates a check. `title` is the statement that it checks, and `run` returns what is wrong, or null to pass. */
export const check = (id: string, title: Message, run: (context: CheckContext) => CheckIssue): Check => ({
  id,
  title,
  run: (context) => asResult(run(context) ?? pass(title)),
});

/** Hosts that a check reads. An address alone stands for the usual facts of that host. */
type Reads = readonly (HostAddress | HostRead)[];

/** Returns the check with more hosts and facts that must be read before it runs. */
export const withReads = (reads: Reads, original: Check): Check => ({
  ...original,
  reads: [
    ...(original.reads ?? []),
    ...reads.map((read) => (typeof read === 'string' ? { host: read } : read)),
  ],
});

/** Returns a read of each of these hosts, with these extra facts. */
export const readsOn = (
  hosts: readonly HostAddress[],
  ...extraFacts: readonly ExtraFact[]
): readonly HostRead[] => hosts.map((host) => (extraFacts.length === 0 ? { host } : { host, extraFacts }));

/** Creates a check for which these hosts are read first. */
export const checkOn = (reads: Reads, ...given: Parameters<typeof check>): Check =>
  withReads(reads, check(...given));

/** Returns the check with the host in its id, for a step that has the same check for several hosts. */
export const checkOfHost = (host: HostAddress, original: Check): Check => ({
  ...original,
  id: `${original.id}:${host}`,
});

/** Returns the check as one that nobody can override. */
export const mandatory = (original: Check): Check => ({ ...original, mandatory: true });
/** Returns the check as one that is left out where only polled data is at hand: see `Check.onlyInPlan`. */
export const onlyInPlan = (original: Check): Check => ({ ...original, onlyInPlan: true });
/** Returns the check as one that a plan can run on the predicted result of earlier steps. */
export const predictable = (original: Check): Check => ({ ...original, predictable: true });
/** Creates a check that nobody can override. */
export const mandatoryCheck: typeof check = (...given) => mandatory(check(...given));

/** Creates a check that nobody can override, and for which these hosts are read first. */
export const mandatoryCheckOn: typeof checkOn = (...given) => mandatory(checkOn(...given));

/** Returns the check, changed so that it passes without running while `isMoot` is true. */
export const passesIf = (
  isMoot: (context: CheckContext) => boolean,
  original: Check,
  because = original.title,
): Check => ({
  ...original,
  run: (context) => (isMoot(context) ? pass(because) : original.run(context)),
});

/**
 * Returns a function that creates checks of one kind of fact, such as a host's unit. The subject is what a
 * check is about, usually a host. `withFact` looks up the subject's fact and calls `run` with it, or returns an issue
 * if the fact is not known. `hostsOf` names the hosts to read. For example:
 *
 *     const unitCheck = checkFactory(checkUnitFacts, (host) => [host]);
 *     unitCheck(host, 'loaded', 'The unit is loaded', (unit) => (unit.load === 'loaded' ? null : 'It is not.'));
 */
export const checkFactory =
  <Subject, Fact>(
    withFact: (context: CheckContext, subject: Subject, run: (fact: Fact) => CheckIssue) => CheckIssue,
    hostsOf: (subject: Subject) => readonly HostAddress[] = () => [],
  ) =>
  (
    subject: Subject,
    id: string,
    title: Message,
    run: (fact: Fact, context: CheckContext) => CheckIssue,
  ): Check =>
    checkOn(hostsOf(subject), id, title, (context) =>
      withFact(context, subject, (fact) => run(fact, context)),
    );

/** Returns the check with its results of one level changed by `amend`. */
export const amendResults = (
  level: CheckLevel,
  original: Check,
  amend: (result: CheckResult) => CheckResult,
): Check => ({
  ...original,
  run: (context) => {
    const result = original.run(context);
    return result.level === level ? amend(result) : result;
  },
});

/** Returns the check with its warnings turned into results of the given level. A missing fact never passes. */
export const warningsAs = (level: 'pass' | 'block', original: Check): Check =>
  amendResults('warn', original, (warning) =>
    level === 'block'
      ? withGaps(block(warning.because), unsaidGaps(warning))
      : (uncheckedFor(warning.gaps ?? []) ?? pass(warning.because)),
  );

const MAX_SENTENCES = 5;
const LEVELS_BY_SEVERITY: readonly CheckLevel[] = ['block', 'unknown', 'warn'];

/** Replaces the sentences beyond the limit with their count. A single one stays, since the count would save nothing. */
function limitSentences(sentences: readonly Message[]): readonly Message[] {
  const surplus = sentences.length - MAX_SENTENCES;
  if (surplus <= 1) return sentences;
  return [...sentences.slice(0, MAX_SENTENCES), `${surplus} more like this.`];
}

const isGap = (item: Gap | Message): item is Gap => typeof item !== 'string' && 'subject' in item;

/** A gap that several results share is named once. */
const describeCheckGaps = (gaps: CheckGaps): readonly Message[] =>
  uniqueMessages([
    ...describeGaps(gaps.filter(isGap)),
    ...gaps.filter((item): item is Message => !isGap(item)),
  ]);

/** Returns the gaps of a result, without those that its warnings name already. */
const unsaidGaps = (result: CheckResult): CheckGaps =>
  result.gaps?.filter(
    (gap) => !partsOfResult(result).some(({ level, because }) => level === 'warn' && because === gap),
  ) ?? [];

const withGaps = ({ gaps: _, ...result }: CheckResult, gaps: CheckGaps): CheckResult =>
  gaps.length === 0 ? result : { ...result, gaps };

/** Says what these results left unchecked. */
export const describeUncheckedResults = (results: readonly CheckResult[]): readonly Message[] =>
  describeCheckGaps(results.flatMap(unsaidGaps));

/**
 * Merges issues into one result with the worst level and their sentences, the worst first. It has the gaps of
 * all. Returns null if all pass.
 */
export const mergeIssues = (issues: readonly CheckIssue[]): CheckResult | null => {
  const results = issues.filter((issue) => issue !== null).map(asResult);
  const failures = LEVELS_BY_SEVERITY.flatMap((level) => results.filter((result) => result.level === level));
  const [worst] = failures;
  const gaps = results.flatMap((result) => result.gaps ?? []);
  if (!worst) return uncheckedFor(gaps);
  const shown = limitSentences(uniqueMessages(failures.map(({ because }) => because)));
  const allDetails = uniqueMessages(failures.flatMap((failure) => failure.details ?? []));
  const details = allDetails.slice(0, MAX_SENTENCES);

  const merged = failures.flatMap((failure) => failure.merged ?? failure);
  return withGaps(
    { ...worst, because: joinMessages(shown), merged, ...(details.length > 0 && { details }) },
    gaps,
  );
};

/**
 * Combines checks into one that has their worst result, and keeps none of their flags, such as `mandatory`. If `checks`
 * is a function, the caller must declare the hosts to read with `withReads`.
 */
export const combineChecks = (
  id: string,
  title: Message,
  checks: readonly Check[] | ((context: CheckContext) => readonly Check[]),
): Check => {
  const reads = typeof checks === 'function' ? [] : checks.flatMap((part) => part.reads ?? []);
  return checkOn(reads, id, title, (context) => {
    const parts = typeof checks === 'function' ? checks(context) : checks;
    return mergeIssues(parts.map((part) => part.run(context)));
  });
};

/** Returns the results that this one was merged from, or else itself. */
export const partsOfResult = (result: CheckResult): readonly CheckResult[] => result.merged ?? [result];

/** Returns the hosts whose silence keeps these checks from passing. */
export const hostsMissedBy = (results: readonly CheckResult[]): readonly HostAddress[] =>
  results
    .filter(isBlocking)
    .flatMap(partsOfResult)
    .flatMap(({ missing = [] }) => missing);

/** A host that was left out has missed steps. If it returns, it must not fail the checks of the others. */
const hidingLeftOutHosts = memoize((context: CheckContext): CheckContext => {
  const { leftOutHosts: hidden } = changeState.read(context.saved);
  return hidden ? { ...context, hidden } : context;
});

/** Returns a result without what only says that `absent` hosts don't answer, or that something is unknown of them. */
function withoutAbsentHosts(result: CheckResult, absent: readonly HostAddress[]): CheckResult {
  if (absent.length === 0 || !isBlocking(result)) return result;
  const parts = partsOfResult(result);
  const lackedBy = ({ missing, level, because }: CheckResult) =>
    missing ?? (level === 'unknown' ? hostsIn(because) : []);
  const isExcused = (part: CheckResult) =>
    lackedBy(part).length > 0 && lackedBy(part).every((id) => absent.includes(id));
  const rest = parts.filter((part) => !isExcused(part));
  if (rest.length === parts.length) return result;
  const hosts = [...new Set(parts.filter(isExcused).flatMap(lackedBy))];
  const gaps = unsaidGaps(result).filter((gap) => !isGap(gap) || !absent.includes(gap.host));
  return (
    mergeIssues([...rest, uncheckedFor(gaps)]) ??
    pass(msg`${hostsWithVerb(hosts, 'is', 'are')} left out of this check`)
  );
}

/**
 * Runs the checks and returns a record of each result. Only mandatory checks insist on a host whose absence a person
 * has accepted, and all checks insist on the host `needed`.
 */
export const runChecks = (
  checks: readonly Check[],
  context: CheckContext,
  needed: HostAddress | null = null,
): readonly CheckRecord[] => {
  const absent = changeState.read(context.saved).absentPeers?.filter((id) => id !== needed) ?? [];
  return checks.flatMap(({ id, title, mandatory = false, isQuiet, run }) => {
    const result = mandatory ? run(context) : withoutAbsentHosts(run(hidingLeftOutHosts(context)), absent);
    return isQuiet && result.level === 'pass' ? [] : { check: id, title, mandatory, ...result };
  });
};

/** Returns the id of a result's check without the `:HOST` that `checkOfHost` appends. */
export const checkName = ({ check }: CheckRecord): string => check.replace(/:.*/, '');

/** Returns all that a result says: its explanation, then its details. */
export const resultTexts = ({ because, details = [] }: CheckResult) => [because, ...details];

/** Returns a key for comparing the texts of results. It omits `exceptHost`, so results of different hosts can match. */
export const resultKey = (result: CheckResult, exceptHost?: HostAddress): string =>
  messageKey(resultTexts(result), exceptHost);

/** Whether a result stops its step: the check has failed, or could not be made. */
export const isBlocking = ({ level }: CheckResult): boolean => level === 'block' || level === 'unknown';

/** Whether a result lets its step begin without a question. */
export const needsNoAnswer = ({ level }: CheckResult): boolean => level === 'pass' || level === 'unchecked';

/** Whether every check passed without a warning, which the result of a step requires. */
export const allPass = (checks: readonly CheckRecord[]): boolean =>
  checks.every(({ level }) => level === 'pass');
