import type { Message } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { TrafficTest } from '../../cluster/traffic/traffic-test.ts';
import type { Extra } from '../../host/facts/extras.ts';
import type { HostReading } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { Occasion } from '../../remote/hooks.ts';
import type { ProbeOptions } from '../../remote/read-host.ts';
import type { SavedState } from '../saved-state.ts';
import type { Evidence } from './evidence.ts';
import { mergeIssues, unsaidGaps, withGaps } from './merge-results.ts';
import {
  asResult,
  block,
  type CheckIssue,
  type CheckLevel,
  type CheckResult,
  partsOfResult,
  pass,
} from './result.ts';

// Defines checks, and the helpers that build and combine them. A change to the cluster is a list of steps, each guarded
// by checks. It is first shown as a plan, and then runs under the cluster's lock. A check does no I/O: it declares
// which hosts must be read over SSH (`reads`), and judges the facts that it gets in its context.

/** A reading, with what was asked of the host. */
export type StepReading = HostReading & { readonly options?: ProbeOptions };

/** Everything that a check may look at. Checks get at a host through `lookUpHost` in `host-lookup.ts`. */
export type CheckContext = {
  readonly now: Millis;
  /** The time of day at `now`, in ms since 1970. Only a session knows it. */
  readonly wall?: number;
  readonly view: ClusterView;
  /** The hosts of the change, as they were read for it. */
  readonly readings: ReadonlyMap<HostAddress, StepReading>;
  /** The last traffic test of the change. */
  readonly traffic?: Evidence & { readonly test: TrafficTest };
  /** What earlier steps of the change have saved. */
  readonly saved: SavedState;
  /** The hosts where our lock is not held now, and why. It is missing while a change is only planned. */
  readonly unlocked?: ReadonlyMap<HostAddress, string>;
  /**
   * When a person confirmed each manual step in this session, by step id. It is missing while a change is
   * only planned.
   */
  readonly doneByHand?: ReadonlyMap<string, Millis>;
  /** The ids of the steps that were skipped or left out. It is missing while a change is only planned. */
  readonly skipped?: readonly string[];
  /** Whether the command of the current step was sent before. */
  readonly isRetry?: boolean;
  /** The hosts that are looked at as if they did not answer, even if they do. */
  readonly hidden?: readonly HostAddress[];
};

/** Whether the change is still a plan, which has not taken the lock. */
export const isOnlyPlanned = (context: CheckContext): boolean => context.unlocked === undefined;

/** What a check can ask a host for, besides the usual facts. */
export type ExtraFact = Extra | 'backups';

/** One host that a check reads, and what it needs from there besides the usual facts. */
export type HostRead = {
  readonly host: HostAddress;
  readonly extraFacts?: readonly ExtraFact[];
  /** Set if it needs less than the usual facts: see `readsOnlyFiles`. */
  readonly onlyFiles?: true;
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

/**
 * Returns the check as one that needs only the account, the unit, the files and weave's own container. If all checks of
 * a step say so, the reading leaves out the firewall, the bridge, the other containers and the disks.
 */
export const readsOnlyFiles = (original: Check): Check => ({
  ...original,
  reads: original.reads?.map((read) => ({ ...read, onlyFiles: true })),
});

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

export const warningsBlock = (original: Check): Check =>
  amendResults('warn', original, (warning) => {
    const blocks = partsOfResult(warning).map(({ because, causes }) => ({ ...block(because), causes }));
    return withGaps(mergeIssues(blocks) ?? block(warning.because), unsaidGaps(warning));
  });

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
