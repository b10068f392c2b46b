import { groupsBy, largestFirst } from '../../base/majority.ts';
import { allHostRefs, hostsIn, msg } from '../../base/text/message.ts';
import { describeUncheckedResults } from '../checks/merge-results.ts';
import { type CheckRecord, resultKey, resultTexts } from '../checks/result.ts';
import { currentUnresolvedChecks } from '../engine/preconditions.ts';
import type { Run } from '../engine/run.ts';
import { titleOfChange } from '../tasks/titles.ts';
import { detailLines } from './effects.ts';
import {
  choiceAction,
  type DraftPanel,
  indentedLine,
  leaveAction,
  lockHintLines,
  panel,
  panelAction,
  warningLine,
} from './panel.ts';

// The operator must accept the warnings of a step's checks before the step can run. This file merges warnings that say
// the same of different hosts, and builds the panel that asks to accept one.

/** One warning as a person sees it. It may stand for the results of several checks. */
type Warning = {
  /** The result whose text is displayed. */
  readonly shown: CheckRecord;
  /** The other hosts of which the same is true. */
  readonly alsoOf: readonly string[];
  /** All results that are accepted with this warning. */
  readonly results: readonly CheckRecord[];
};

/** Returns the warnings among `checks`. Results that say the same, or differ only in one host, are one warning. */
export const groupWarnings = (checks: readonly CheckRecord[]): readonly Warning[] => {
  const identicalSets = groupsBy(
    checks.filter(({ level }) => level === 'warn'),
    (result) => resultKey(result),
  );
  // Each set of identical results gets one variant per host in its text. The variant's pattern is the text with that
  // host blanked out: "h1 can't reach h3" gives "_ can't reach h3" and "h1 can't reach _". The set "h2 can't reach h3"
  // shares the first pattern, so both can be shown as one warning.
  const variants = identicalSets.flatMap((results) => {
    const hosts = new Set(resultTexts(results[0]).flatMap(hostsIn));
    return [...hosts].map((host) => ({ results, host, pattern: resultKey(results[0], host) }));
  });
  const byPattern = Map.groupBy(variants, ({ pattern }) => pattern);

  const warnings: Warning[] = [];
  const ungrouped = new Set(identicalSets);
  const ungroupedWith = (pattern: string) =>
    (byPattern.get(pattern) ?? []).filter((variant) => ungrouped.has(variant.results));
  for (const results of identicalSets) {
    if (!ungrouped.has(results)) continue;
    ungrouped.delete(results);
    // Merge this set with the remaining sets that share one of its patterns. Take the pattern that merges most.
    const ownVariants = variants.filter((variant) => variant.results === results);
    const [alike = []] = ownVariants.map(({ pattern }) => ungroupedWith(pattern)).sort(largestFirst);
    for (const variant of alike) ungrouped.delete(variant.results);
    warnings.push({
      shown: results[0],
      alsoOf: alike.map(({ host }) => host),
      results: [...results, ...alike.flatMap((variant) => variant.results)],
    });
  }
  return warnings;
};

/** Returns a key for all warnings that wait to be accepted. It is empty if there are none. */
export const openWarningsKey = (run: Run): string =>
  currentUnresolvedChecks(run)
    .filter(({ level }) => level === 'warn')
    .map((result) => resultKey(result))
    .join('\n');

const warningLines = ({ shown, alsoOf }: Warning) => [
  warningLine(shown.because),
  ...detailLines(shown.details),
  ...detailLines(describeUncheckedResults([shown])),
  ...(alsoOf.length === 0 ? [] : [indentedLine(msg`The same is true of ${allHostRefs(alsoOf)}.`)]),
];

/** Returns the title of the first of `pending` warnings, with its place among all that the current step has. */
function warningTitle({ phases, at }: Run, pending: number): string {
  const phase = phases[at];
  const total = Math.max(pending, phase?.phase === 'blocked' ? groupWarnings(phase.checks).length : 0);
  return total === 1 ? '1 warning' : `warning ${total - pending + 1} of ${total}`;
}

/** Builds the panel that asks to accept the first open warning. Each has its own, so that no key accepts one unread. */
export const warningPanel = (run: Run): DraftPanel => {
  const pending = groupWarnings(currentUnresolvedChecks(run));
  const shown = pending.slice(0, 1);
  const accepts = shown.flatMap(({ results }) => results);
  // A choice that asks a question may be the answer to a warning.
  const choice = run.context && run.procedure.choice?.(run.context);
  const questionAction = choice && 'prompt' in choice ? choiceAction(run) : [];
  const accept = pending.length > 1 ? 'accept, and show the next' : 'accept and continue';
  const built = panel(
    'warning',
    warningTitle(run, pending.length),
    [
      ...(run.lock.kind === 'none' ? [msg`${titleOfChange(run)}?`, ''] : []),
      ...shown.flatMap(warningLines),
      ...lockHintLines(run, accepts.flatMap(resultTexts), { canGoOn: true }),
    ],
    [panelAction('accept', accept, 'accept'), ...questionAction, leaveAction(run)],
  );
  return { ...built, accepts };
};
