import { groupsBy, largestFirst } from '../../base/majority.ts';
import { plural } from '../../base/text/formatting.ts';
import { allHostRefs, hostsIn, msg } from '../../base/text/message.ts';
import { type CheckRecord, resultKey, resultTexts } from '../checks/check.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import { detailLines } from './effects.ts';
import {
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

/** One warning as a person sees it: a sentence, the other hosts of which it is true, and all results that it stands for. */
type Warning = {
  readonly shown: CheckRecord;
  readonly alsoOf: readonly string[];
  readonly results: readonly CheckRecord[];
};

/** Returns the warnings among `checks`. Results that say the same, or differ only in one host, are one warning. */
export const groupWarnings = (checks: readonly CheckRecord[]): readonly Warning[] => {
  const distinct = groupsBy(
    checks.filter(({ level }) => level === 'warn'),
    (one) => resultKey(one),
  );
  const variants = distinct.flatMap((results) => {
    const hosts = new Set(resultTexts(results[0]).flatMap(hostsIn));
    return [...hosts].map((host) => ({ results, host, pattern: resultKey(results[0], host) }));
  });
  const byPattern = Map.groupBy(variants, ({ pattern }) => pattern);
  const left = new Set(distinct);
  return distinct.flatMap((results) => {
    if (!left.delete(results)) return [];
    const [alike = []] = variants
      .filter((one) => one.results === results)
      .map(({ pattern }) => (byPattern.get(pattern) ?? []).filter((one) => left.has(one.results)))
      .sort(largestFirst);
    for (const one of alike) left.delete(one.results);
    return {
      shown: results[0],
      alsoOf: alike.map(({ host }) => host),
      results: [...results, ...alike.flatMap((one) => one.results)],
    };
  });
};

/** Returns a key for all warnings that wait to be accepted. It is empty if there are none. */
export const openWarningsKey = (run: Run): string =>
  currentUnresolvedChecks(run)
    .flatMap((one) => (one.level === 'warn' ? resultKey(one) : []))
    .join('\n');

const warningLines = ({ shown, alsoOf }: Warning) => [
  line(shown.because, { tone: 'warning', label: '▲ ' }),
  ...detailLines(shown.details),
  ...(alsoOf.length === 0 ? [] : [indentedLine(msg`The same is true of ${allHostRefs(alsoOf)}.`)]),
];

/**
 * Builds the panel that shows the open warnings together, and asks to accept them. It has only as many as `fits` allows,
 * so that one key never accepts what isn't on the screen; the others come next.
 */
export const warningsPanel = (run: Run, fits: (panel: Panel) => boolean = () => true): DraftPanel => {
  const open = groupWarnings(currentUnresolvedChecks(run));
  const withFirst = (count: number): DraftPanel => {
    const shown = open.slice(0, count);
    const accepts = shown.flatMap(({ results }) => results);
    const what = count === 1 ? '' : count === 2 ? ' both' : ` all ${count}`;
    const next = count < open.length ? `, and show the other ${open.length - count}` : ' and continue';
    const built = panel(
      'warning',
      `${count < open.length ? `${count} of ` : ''}${plural(open.length, 'warning')}`,
      [
        ...(run.lock.kind === 'none' ? [msg`${titleOfChange(run)}?`, ''] : []),
        ...shown.flatMap((one, index) => [...(index === 0 ? [] : ['']), ...warningLines(one)]),
        ...lockHintLines(run, accepts.flatMap(resultTexts), true),
      ],
      [panelAction('accept', `accept${what}${next}`, 'accept'), leaveAction(run)],
    );
    return { ...built, accepts };
  };
  let count = 1;
  while (count < open.length && fits(renderPanel(run, withFirst(count + 1)))) count += 1;
  return withFirst(count);
};
