import { joinMessages, type Message, uniqueMessages } from '../../base/text/message.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import type { Gap } from '../../cluster/gaps.ts';
import {
  asResult,
  type CheckGaps,
  type CheckIssue,
  type CheckLevel,
  type CheckResult,
  partsOfResult,
} from './result.ts';

// Several results become one, and none of their gaps may get lost on the way.

/** Returns the result of a check that these gaps kept from looking; null if there are none. */
export const uncheckedFor = (gaps: CheckGaps): CheckResult | null =>
  gaps.length === 0 ? null : { level: 'unchecked', because: joinMessages(describeCheckGaps(gaps)), gaps };
const MAX_SENTENCES = 5;
const LEVELS_BY_SEVERITY: readonly CheckLevel[] = ['block', 'unknown', 'warn'];

/** Replaces the sentences beyond the limit with their count. A single one stays, since the count would save nothing. */
function limitSentences(sentences: readonly Message[]): readonly Message[] {
  const surplus = sentences.length - MAX_SENTENCES;
  if (surplus <= 1) return sentences;
  return [...sentences.slice(0, MAX_SENTENCES), `${surplus} more like this.`];
}

export const isGap = (item: Gap | Message): item is Gap => typeof item !== 'string' && 'subject' in item;

/** A gap that several results share is named once. */
const describeCheckGaps = (gaps: CheckGaps): readonly Message[] =>
  uniqueMessages([
    ...describeGaps(gaps.filter(isGap)),
    ...gaps.filter((item): item is Message => !isGap(item)),
  ]);

/** Returns the gaps of a result, without those that its warnings name already. */
export const unsaidGaps = (result: CheckResult): CheckGaps =>
  result.gaps?.filter(
    (gap) => !partsOfResult(result).some(({ level, because }) => level === 'warn' && because === gap),
  ) ?? [];

export const withGaps = ({ gaps: _, ...result }: CheckResult, gaps: CheckGaps): CheckResult =>
  gaps.length === 0 ? result : { ...result, gaps };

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
