import { hostsIn, type Message, messageKey } from '../../base/text/message.ts';
import { type CheckContext, type CheckRecord, checkName, mergeIssues } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';

/** Returns what a sentence stands for. All that are only about hosts which can't be reached stand for that one fact. */
const reasonKey = (sentence: Message, context: CheckContext | null): string => {
  const hosts = [...new Set(hostsIn(sentence))].sort();
  const areAway = hosts.length > 0 && hosts.every((id) => context && lookUpHost(context, id).problem);
  return areAway ? hosts.join(' ') : messageKey(sentence);
};

/** For a check, the others that fail on the same host for the same reason. */
const EFFECTS: Readonly<Record<string, readonly string[]>> = {
  docker: ['unit-needs', 'docker-fits', 'images'],
  root: ['new-file', 'files-editable'],
  'weave-version': ['script', 'unit-needs'],
  'no-ring-data': ['clean'],
  'no-partition': ['full-mesh'],
};

/** Returns the results that are causes. What is unknown about a host mostly follows from what has failed there. */
const withoutEffects = (results: readonly CheckRecord[]): readonly CheckRecord[] => {
  const wrongChange = results.filter(({ isWrongChange }) => isWrongChange);
  if (wrongChange.length > 0) return wrongChange;
  const failed = results.filter(({ level }) => level === 'block');
  if (failed.length === 0) return results;
  const followsFrom = (effect: CheckRecord, cause: CheckRecord) =>
    EFFECTS[checkName(cause)]?.includes(checkName(effect)) &&
    hostsIn(cause.because).some((id) => hostsIn(effect.because).includes(id));
  return failed.filter((one) => !failed.some((cause) => followsFrom(one, cause)));
};

/** Returns the failed and unknown results that are worth showing, so that each reason is given once. */
export const distinctReasons = (
  results: readonly CheckRecord[],
  context: CheckContext | null,
): readonly CheckRecord[] => {
  const given = new Set<string>();
  const isNew = (sentence: Message): boolean => {
    const key = reasonKey(sentence, context);
    if (given.has(key)) return false;
    given.add(key);
    return true;
  };
  return withoutEffects(results).flatMap((result) => {
    const sentences = result.merged ?? [result.because];
    const fresh = sentences.filter(isNew);
    if (fresh.length === sentences.length) return result;
    const rest = mergeIssues(fresh);
    return rest === null ? [] : { ...result, because: rest.because };
  });
};
