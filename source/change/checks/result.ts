import {
  commandLines,
  hostRef,
  joinMessages,
  type Message,
  messageKey,
  msg,
  uniqueMessages,
} from '../../base/text/message.ts';
import type { Secret } from '../../base/text/secret.ts';
import type { Millis } from '../../base/time.ts';
import type { Gap } from '../../cluster/gaps.ts';
import type { HostAddress } from '../../host/inventory.ts';

// The result of a check: how to make one, and how to read it.

/**
 * The outcome of a check. A person must accept a `warn`. `unknown` means that it could not be checked, and
 * blocks, too. `unchecked` means the same of a check that the step can do without: it is named, and asks nothing.
 */
export type CheckLevel = 'pass' | 'unchecked' | 'warn' | 'block' | 'unknown';

export type AwaitedApplication = {
  readonly host: HostAddress;
  readonly name: string;
  readonly hasFailed: boolean;
  /** Set if nothing is wrong with it, and only its proof is still to come. */
  readonly seemsWell?: boolean;
  /** When its next health check is due. */
  readonly dueAt?: Millis;
  readonly isHook?: true;
  /** Set if it is the network of a host that stays out of service meanwhile. */
  readonly holdsHost?: true;
};

export type AwaitedResult = CheckResult & { readonly awaited: AwaitedApplication };

/** Gaps in the facts of hosts, and sentences about anything else that was not checked. */
export type CheckGaps = readonly (Gap | Message)[];

export type CheckResult = {
  readonly level: CheckLevel;
  /** The explanation for the user, which names the hosts. */
  readonly because: Message;
  /** The condition on which a person may accept the warning, and the explanation without it. */
  readonly proviso?: { readonly facts: Message; readonly condition: string };
  /** What is shown under the explanation, such as commands that can be pasted. */
  readonly details?: readonly Message[];
  /** The bytes that a warning is about. Accepting the warning accepts exactly these bytes, on every host. */
  readonly about?: Secret;
  /** What makes a result the same one, if its text may vary. It stays accepted or overridden while this is the same. */
  readonly key?: string;
  /**
   * Its causes, if one text may cover several, such as one for each host. Once a person has accepted or overridden a
   * cause, it asks nothing in later steps, whichever others it comes with.
   */
  readonly causes?: readonly string[];
  /**
   * Set for a warning that may come and go, such as one about running containers. It is ignored when the current plan
   * is compared with a reviewed one.
   */
  readonly varies?: true;
  /** Set for a warning that asks nothing, because a later step waits until its cause has passed. */
  readonly isAwaitedLater?: true;
  /**
   * Set if the change is not meant for this case at all. Other failures then only follow from that, and are
   * not shown.
   */
  readonly isWrongChange?: true;
  /** Set if a step that goes well doesn't have this result even for a while, so that a wait for it is not calm. */
  readonly isUnusual?: true;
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

export const asResult = (issue: Exclude<CheckIssue, null>): CheckResult =>
  isSentence(issue) ? block(issue) : issue;

/** Returns the results that this one was merged from, or else itself. */
export const partsOfResult = (result: CheckResult): readonly CheckResult[] => result.merged ?? [result];

/** Returns the hosts whose silence keeps these checks from passing. */
export const hostsMissedBy = (results: readonly CheckResult[]): readonly HostAddress[] =>
  results
    .filter(isBlocking)
    .flatMap(partsOfResult)
    .flatMap(({ missing = [] }) => missing);

/** Returns the id of a result's check without the `:HOST` that `checkOfHost` appends. */
export const checkName = ({ check }: CheckRecord): string => check.replace(/:.*/, '');

/** Returns all that a result says: its explanation, then its details. */
export const resultTexts = ({ because, details = [] }: CheckResult) => [because, ...details];

/** Returns a key for comparing the texts of results. It omits `exceptHost`, so results of different hosts can match. */
export const resultKey = (result: CheckResult, exceptHost?: HostAddress): string =>
  messageKey(resultTexts(result), exceptHost);

/** A host that is off fails sometimes with a timeout, and sometimes with no route. */
const causeOf = ({ key, missing, because }: CheckResult): string =>
  key ?? (missing ? `missing ${missing.join()}` : messageKey(because));

const causesOf = (result: CheckResult): readonly string[] =>
  partsOfResult(result).flatMap((part) => part.causes ?? causeOf(part));

/** Whether a result has no cause that all the `earlier` ones lacked, however it is worded. */
export const hasNoNewCause = (result: CheckResult, ...earlier: readonly CheckResult[]): boolean => {
  const known = new Set(earlier.flatMap(causesOf));
  return causesOf(result).every((cause) => known.has(cause));
};

/** Whether a result stops its step: the check has failed, or could not be made. */
export const isBlocking = ({ level }: CheckResult): boolean => level === 'block' || level === 'unknown';

/** Whether a result lets its step begin without a question. */
export const needsNoAnswer = ({ level, isAwaitedLater }: CheckResult): boolean =>
  level === 'pass' || level === 'unchecked' || (level === 'warn' && isAwaitedLater === true);

/** Whether every check passed without a warning, which the result of a step requires. */
export const allPass = (checks: readonly CheckRecord[]): boolean =>
  checks.every(({ level }) => level === 'pass');
