import { plural } from '../../base/text/formatting.ts';
import type { CheckRecord } from '../checks/check.ts';
import { currentUnresolvedChecks } from '../engine/evaluate-step.ts';
import type { Run } from '../engine/run.ts';
import { detailLines } from './effects.ts';
import {
  indentedLine,
  leaveAction,
  line,
  linesWithHostNames,
  lockHintLines,
  type Panel,
  panel,
  panelAction,
} from './panel.ts';
import { fullTitle, hostName } from './titles.ts';

/** One warning as a person sees it: a sentence, the other hosts of which it is true, and all results that it stands for. */
type Warning = {
  readonly shown: CheckRecord;
  readonly alsoOf: readonly string[];
  readonly results: readonly CheckRecord[];
};

/** Matches a word that may be the address of a host, without the punctuation after it. */
const WORD = /[\w.:%-]*\w/g;

const fullText = ({ because, details = [] }: CheckRecord): string => [because, ...details].join('\n');

/** Returns, for each host that a text names, the text with a blank in the place of that host. */
const textsWithoutOneHost = (text: string, hosts: ReadonlySet<string>) =>
  [...new Set(text.match(WORD))]
    .filter((word) => hosts.has(word))
    .map((host) => ({ host, pattern: text.replace(WORD, (word) => (word === host ? '\0' : word)) }));

/** Returns the warnings among `checks`. Results that say the same, or differ only in one host, are one warning. */
export const groupWarnings = (run: Run, checks: readonly CheckRecord[]): readonly Warning[] => {
  const hosts = new Set(run.procedure.hosts.map(({ address }) => address));
  const byText = Map.groupBy(
    checks.filter(({ level }) => level === 'warn'),
    fullText,
  );
  const variants = [...byText.keys()].flatMap((text) =>
    textsWithoutOneHost(text, hosts).map((one) => ({ ...one, text })),
  );
  const byPattern = Map.groupBy(variants, ({ pattern }) => pattern);
  const left = new Set(byText.keys());
  return [...byText].flatMap(([text, results]) => {
    const [shown] = results;
    if (!left.delete(text) || shown === undefined) return [];
    const [alike = []] = variants
      .filter((one) => one.text === text)
      .map(({ pattern }) => (byPattern.get(pattern) ?? []).filter((one) => left.has(one.text)))
      .sort((a, b) => b.length - a.length);
    for (const one of alike) left.delete(one.text);
    return {
      shown,
      alsoOf: alike.map(({ host }) => hostName(run, host)),
      results: [...results, ...alike.flatMap((one) => byText.get(one.text) ?? [])],
    };
  });
};

/** Returns the text of all warnings that wait to be accepted. It is empty if there are none. */
export const openWarningsText = (run: Run): string =>
  currentUnresolvedChecks(run)
    .flatMap((one) => (one.level === 'warn' ? fullText(one) : []))
    .join('\n');

const warningLines = ({ shown, alsoOf }: Warning) => [
  line(`▲ ${shown.because}`, { tone: 'warning' }),
  ...detailLines(shown.details),
  ...(alsoOf.length === 0 ? [] : [indentedLine(`The same is true of ${alsoOf.join(' ')}.`)]),
];

/**
 * Builds the panel that shows the open warnings together, and asks to accept them. It has only as many as `fits` allows,
 * so that one key never accepts what isn't on the screen; the others come next.
 */
export const warningsPanel = (run: Run, fits: (panel: Panel) => boolean = () => true): Panel => {
  const open = groupWarnings(run, currentUnresolvedChecks(run));
  const withFirst = (count: number): Panel => {
    const shown = open.slice(0, count);
    const accepts = shown.flatMap(({ results }) => results);
    const what = count === 1 ? '' : count === 2 ? ' both' : ` all ${count}`;
    const next = count < open.length ? `, and show the other ${open.length - count}` : ' and continue';
    const built = panel(
      'warning',
      `${count < open.length ? `${count} of ` : ''}${plural(open.length, 'warning')}`,
      [
        ...(run.lock.kind === 'none' ? [`${fullTitle(run)}?`, ''] : []),
        ...shown.flatMap((one, index) => [...(index === 0 ? [] : ['']), ...warningLines(one)]),
        ...lockHintLines(run, accepts.map(fullText).join(' '), true),
      ],
      [panelAction('accept', `accept${what}${next}`, 'accept'), leaveAction(run)],
    );
    return { ...built, lines: linesWithHostNames(run, built.lines), accepts };
  };
  let count = 1;
  while (count < open.length && fits(withFirst(count + 1))) count += 1;
  return withFirst(count);
};
