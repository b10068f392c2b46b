import { groupsBy, largestFirst } from '../../base/majority.ts';
import { plural } from '../../base/text/formatting.ts';
import { allHostRefs, hostsIn, msg } from '../../base/text/message.ts';
import { type CheckRecord, describeUncheckedResults, resultKey, resultTexts } from '../checks/check.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import { detailLines } from './effects.ts';
import {
  choiceAction,
  type DraftPanel,
  indentedLine,
  leaveAction,
  line,
  lockHintLines,
  type Panel,
  panel,
  panelAction,
  renderPanel,
} from './panel.ts';
import { titleOfChange } from './titles.ts';

// The operator must accept the warnings of a step's checks before the step can run. This file merges warnings that say
// the same of different hosts, and builds the panel that asks to accept them.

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
  line(shown.because, { tone: 'warning', label: '▲ ' }),
  ...detailLines(shown.details),
  ...detailLines(describeUncheckedResults([shown])),
  ...(alsoOf.length === 0 ? [] : [indentedLine(msg`The same is true of ${allHostRefs(alsoOf)}.`)]),
];

function acceptLabel(count: number): string {
  if (count === 1) return 'accept';
  return count === 2 ? 'accept both' : `accept all ${count}`;
}

/**
 * Builds the panel that shows the open warnings together, and asks to accept them. It has only as many as
 * `fits` allows, so that one key never accepts what isn't on the screen; the others come next.
 */
export const warningsPanel = (run: Run, fits: (panel: Panel) => boolean = () => true): DraftPanel => {
  const pending = groupWarnings(currentUnresolvedChecks(run));
  // A choice that asks a question may be the answer to a warning.
  const choice = run.context && run.procedure.choice?.(run.context);
  const questionAction = choice && 'prompt' in choice ? choiceAction(run) : [];
  const panelWithFirst = (count: number): DraftPanel => {
    const shown = pending.slice(0, count);
    const accepts = shown.flatMap(({ results }) => results);
    const total = plural(pending.length, 'warning');
    const next = count < pending.length ? `, and show the other ${pending.length - count}` : ' and continue';
    const built = panel(
      'warning',
      count < pending.length ? `${count} of ${total}` : total,
      [
        ...(run.lock.kind === 'none' ? [msg`${titleOfChange(run)}?`, ''] : []),
        ...shown.flatMap((warning, index) =>
          index === 0 ? warningLines(warning) : ['', ...warningLines(warning)],
        ),
        ...lockHintLines(run, accepts.flatMap(resultTexts), { canGoOn: true }),
      ],
      [panelAction('accept', `${acceptLabel(count)}${next}`, 'accept'), ...questionAction, leaveAction(run)],
    );
    return { ...built, accepts };
  };
  let count = 1;
  while (count < pending.length && fits(renderPanel(run, panelWithFirst(count + 1)))) count += 1;
  return panelWithFirst(count);
};
