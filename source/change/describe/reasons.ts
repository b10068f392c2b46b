import { hostsIn, type Message, messageKey } from '../../base/text/message.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { type CheckRecord, checkName, partsOfResult } from '../checks/result.ts';

// One fault often fails many checks: if Docker is down on a host, its images can't be checked either. This file reduces
// the results of a step's checks to the causes, and gives each only once.

/** Returns a key that is equal for duplicate reasons. Sentences about the same unreachable hosts count as one. */
const reasonKey = (sentence: Message, context: CheckContext | null): string => {
  const hosts = [...new Set(hostsIn(sentence))].sort();
  const areAway = hosts.length > 0 && hosts.every((id) => context && lookUpHost(context, id).problem);
  return areAway ? hosts.join(' ') : messageKey(sentence);
};

/** By the id of a check, the ids of the checks that fail on the same host for the same reason. */
const FOLLOW_UP_FAILURES: Readonly<Record<string, readonly string[]>> = {
  docker: ['unit-needs', 'docker-fits', 'images'],
  root: ['new-file', 'files-editable'],
  'weave-version': ['script', 'unit-needs'],
  'no-ring-data': ['clean'],
  'no-partition': ['full-mesh'],
};

/** Returns only the root causes. Once a check blocks, unknown results are dropped: most follow from that failure. */
const rootCauses = (results: readonly CheckRecord[]): readonly CheckRecord[] => {
  // If the change is not meant for this situation at all, every other failure follows from that.
  const wrongChange = results.filter(({ isWrongChange }) => isWrongChange);
  if (wrongChange.length > 0) return wrongChange;
  const failed = results.filter(({ level }) => level === 'block');
  if (failed.length === 0) return results;
  const followsFrom = (effect: CheckRecord, cause: CheckRecord) =>
    FOLLOW_UP_FAILURES[checkName(cause)]?.includes(checkName(effect)) &&
    hostsIn(cause.because).some((id) => hostsIn(effect.because).includes(id));
  return failed.filter((result) => !failed.some((cause) => followsFrom(result, cause)));
};

/** Returns these results without the reasons that an earlier one gives. */
export const withoutRepeatedReasons = (
  results: readonly CheckRecord[],
  context: CheckContext | null,
): readonly CheckRecord[] => {
  const seenKeys = new Set<string>();
  const reasons: CheckRecord[] = [];
  for (const result of results) {
    const sentences = partsOfResult(result).map(({ because }) => because);
    const unseen: Message[] = [];
    for (const sentence of sentences) {
      const key = reasonKey(sentence, context);
      if (!seenKeys.has(key)) unseen.push(sentence);
      seenKeys.add(key);
    }
    if (unseen.length === sentences.length) {
      reasons.push(result);
      continue;
    }
    const shortened = mergeIssues(unseen);
    if (shortened !== null) reasons.push({ ...result, because: shortened.because });
  }
  return reasons;
};

/** Returns the failed and unknown results that are worth showing, so that each reason is given once. */
export const distinctReasons = (
  results: readonly CheckRecord[],
  context: CheckContext | null,
): readonly CheckRecord[] => withoutRepeatedReasons(rootCauses(results), context);
