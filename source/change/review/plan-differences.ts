import packageJson from '../../../package.json' with { type: 'json' };
import { groupsBy } from '../../base/majority.ts';
import { clean } from '../../base/text/clean.ts';
import type { PlanContent } from './plan-schema.ts';
import { createWarningKey } from './warning-key.ts';

/** A plan from a file, with the release that made it. */
type Reviewed = PlanContent & { readonly version?: string };
type Host = PlanContent['hosts'][number];
type Step = PlanContent['steps'][number];
type Check = PlanContent['checks'][number];

/** The most lines that are shown of all differences. */
const MOST_LINES = 500;

/** One difference: what differs, on which host, and its lines as they were and as they are. */
type Difference = { readonly what: string; readonly on?: string; readonly lines?: readonly string[] };

/** Returns the items of `some` that `others` lacks. An item that comes twice must come twice there, too. */
const without = <T>(some: readonly T[], others: readonly T[], keyOf: (one: T) => string): readonly T[] => {
  const left = Map.groupBy(others, keyOf);
  return some.filter((one) => left.get(keyOf(one))?.pop() === undefined);
};

const labelled = (was: readonly string[], is: readonly string[]): readonly string[] => [
  ...was.map((line) => `planned: ${line}`),
  ...is.map((line) => `now:     ${line}`),
];

/** Returns the lines that only one side has as one difference, or none. Their order doesn't count. */
const compareLines = (place: Difference, was: readonly string[], is: readonly string[]) => {
  const lines = labelled(without(was, is, String), without(is, was, String));
  return lines.length === 0 ? [] : [{ ...place, lines }];
};

/** Compares the lines of a file. Their order counts, since the last of several assignments wins. */
const compareFile = (
  name: string,
  on: string,
  was: readonly string[],
  is: readonly string[],
): readonly Difference[] => {
  const edited = compareLines({ what: `${name} was edited`, on }, was, is);
  if (edited.length > 0) return edited;
  const hasMoved = (_: string, at: number) => was[at] !== is[at];
  const lines = labelled(was.filter(hasMoved), is.filter(hasMoved));
  return lines.length === 0 ? [] : [{ what: `${name} has its lines in another order`, on, lines }];
};

/** Pairs the items of two lists by their keys. */
const pair = <T>(was: readonly T[], is: readonly T[], keyOf: (one: T) => string) => {
  const [before, after] = [Map.groupBy(was, keyOf), Map.groupBy(is, keyOf)];
  return [...new Set([...before.keys(), ...after.keys()])].map(
    (key) => [key, before.get(key)?.[0], after.get(key)?.[0]] as const,
  );
};

const hostDifferences = (on: string, was?: Host, is?: Host): readonly Difference[] => {
  if (!was || !is || was.isPeer !== is.isPeer) {
    if (was?.isPeer || is?.isPeer) return [{ what: is?.isPeer ? 'New peer' : 'No longer a peer', on }];
    return [{ what: is ? 'New in the change' : 'No longer in the change', on }];
  }
  const files = was.files && is.files ? pair(was.files, is.files, ({ path }) => path) : [];
  const weaveLines = ({ peerName, version }: NonNullable<Host['weave']>) => [
    `peer name ${peerName}`,
    `version ${version}`,
  ];
  return [
    ...(was.weave && is.weave
      ? compareLines({ what: 'Weave differs', on }, weaveLines(was.weave), weaveLines(is.weave))
      : []),
    ...(!was.weave === !is.weave
      ? []
      : [{ what: `Weave ${is.weave ? 'now answers' : 'no longer answers'}`, on }]),
    ...(!was.files === !is.files ? [] : [{ what: `${is.files ? 'Can now' : 'Can no longer'} be read`, on }]),
    ...files.flatMap(([path, old, now]) => {
      const current = (old?.linesAsUsed && now?.linesAsUsed) ?? now?.lines;
      return compareFile(path, on, old?.linesAsUsed ?? old?.lines ?? [], current ?? []);
    }),
    ...(was.scriptLines && is.scriptLines
      ? compareFile("A script of weave's unit", on, was.scriptLines, is.scriptLines)
      : []),
  ];
};

const checkLabels = { warn: 'warning', block: 'blocked', unknown: 'not known', pass: 'passed' };

/** Compares the checks that don't pass. A failure may say since when, so only its id counts. */
const checkDifferences = (reviewed: Reviewed, { checks: is }: PlanContent): readonly Difference[] => {
  const { checks: was, version = packageJson.version } = reviewed;
  const warningKey = createWarningKey(reviewed, version === packageJson.version);
  const keyOf = (check: Check) =>
    `${check.id} ${check.level} ${check.level === 'warn' ? warningKey(check) : ''}`;
  const onlyIn = (some: readonly Check[], others: readonly Check[], what: string) => {
    const open = without(some, others, keyOf).filter(({ level, varies }) => level !== 'pass' && !varies);
    const lines = [...new Set(open.map(({ level, text }) => `${checkLabels[level]}: ${text}`))];
    return lines.length === 0 ? [] : [{ what, lines }];
  };
  return [...onlyIn(is, was, 'The checks now say'), ...onlyIn(was, is, 'The checks no longer say')];
};

/** Returns what a step does, as lines. With `isExact`, a command has the arguments of its script. */
const effectOf = (
  { commands, diff, file, instruction, hosts }: Step,
  isExact: boolean,
): readonly string[] => [
  ...diff,
  ...(instruction === null ? [] : [instruction]),
  ...commands.flatMap(({ host, says, script, arguments: words, inputFrom }) => {
    const exact = [script, ...words, ...(inputFrom === null ? [] : [`< ${inputFrom}`])].join(' ');
    const line = isExact ? exact : says;
    return line === null ? [] : `$ ${line}${commands.length > 1 ? `   # ${host}` : ''}`;
  }),
  ...(isExact && file !== null ? [`file ${file}`] : []),
  ...(isExact ? hosts.map((host) => `on ${host}`) : []),
];

const stepDifferences = (was?: Step, is?: Step): readonly Difference[] => {
  // A saved plan can't exempt a step that will run.
  if ((is ?? was)?.varies) return [];
  if (!was || !is) {
    const step = is ?? was;
    // Checks come and go with the steps that they prove.
    if (step === undefined || step.kind === 'check') return [];
    return [{ what: is ? 'New step' : 'No longer needed', on: step.title, lines: effectOf(step, false) }];
  }
  const compare = (isExact: boolean) =>
    compareLines({ what: 'Step differs', on: is.title }, effectOf(was, isExact), effectOf(is, isExact));
  const shown = compare(false);
  return shown.length > 0 ? shown : compare(true);
};

/**
 * Describes how the plan of this moment differs from a reviewed one, as lines to show; none if the reviewed plan holds. Hosts,
 * checks and steps are matched by their ids, so their order is no difference.
 */
export const planDifferences = (was: Reviewed, is: PlanContent): readonly string[] => {
  const names = new Map(
    [...was.hosts, ...is.hosts].flatMap((one) =>
      one.name === one.address ? [] : [[one.address, `${one.name} (${one.address})`] as const],
    ),
  );
  const all: readonly Difference[] = [
    ...compareLines({ what: 'The kind of change differs' }, [was.procedure], [is.procedure]),
    ...pair(was.hosts, is.hosts, ({ address }) => address).flatMap((one) => hostDifferences(...one)),
    ...checkDifferences(was, is),
    ...pair(was.steps, is.steps, ({ id }) => id).flatMap(([, old, now]) => stepDifferences(old, now)),
  ];
  const shown = groupsBy(all, ({ what, lines }) => JSON.stringify([what, lines])).flatMap((same) => {
    const [{ what, lines = [] }] = same;
    const places = same.flatMap(({ on }) => (on === undefined ? [] : (names.get(on) ?? on)));
    return [`${what}: ${places.join(', ')}`.trimEnd(), ...lines.map((line) => `  ${line}`)];
  });
  const rest = shown.length > MOST_LINES ? [`And ${shown.length - MOST_LINES} more lines.`] : [];
  return [...shown.slice(0, MOST_LINES).map((line) => clean(line)), ...rest];
};
