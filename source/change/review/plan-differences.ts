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
const MAX_LINES = 500;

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
  const before = Map.groupBy(was, keyOf);
  const after = Map.groupBy(is, keyOf);
  const keys = new Set([...before.keys(), ...after.keys()]);
  return [...keys].map((key) => ({ key, planned: before.get(key)?.[0], current: after.get(key)?.[0] }));
};

function weaveDifferences(on: string, was: Host['weave'], is: Host['weave']): readonly Difference[] {
  const describe = ({ peerName, version }: NonNullable<Host['weave']>) => [
    `peer name ${peerName}`,
    `version ${version}`,
  ];
  if (was && is) return compareLines({ what: 'Weave differs', on }, describe(was), describe(is));
  if (was) return [{ what: 'Weave no longer answers', on }];
  if (is) return [{ what: 'Weave now answers', on }];
  return [];
}

function fileDifferences(on: string, was: Host['files'], is: Host['files']): readonly Difference[] {
  if (!was && !is) return [];
  if (!was) return [{ what: 'Can now be read', on }];
  if (!is) return [{ what: 'Can no longer be read', on }];
  return pair(was, is, ({ path }) => path).flatMap(({ key: path, planned, current }) => {
    // Like is compared with like: a saved plan may lack `linesAsUsed`.
    if (!planned?.linesAsUsed) return compareFile(path, on, planned?.lines ?? [], current?.lines ?? []);
    return compareFile(path, on, planned.linesAsUsed, current?.linesAsUsed ?? current?.lines ?? []);
  });
}

const hostDifferences = (on: string, was?: Host, is?: Host): readonly Difference[] => {
  if (is?.isPeer && !was?.isPeer) return [{ what: 'New peer', on }];
  if (was?.isPeer && !is?.isPeer) return [{ what: 'No longer a peer', on }];
  if (!is) return [{ what: 'No longer in the change', on }];
  if (!was) return [{ what: 'New in the change', on }];

  const differences = [
    ...weaveDifferences(on, was.weave, is.weave),
    ...fileDifferences(on, was.files, is.files),
  ];
  if (was.scriptLines && is.scriptLines)
    differences.push(...compareFile("A script of weave's unit", on, was.scriptLines, is.scriptLines));
  return differences;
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

/**
 * How much of a step is compared: what the plan shows, or also the arguments of its scripts, its file and its
 * hosts.
 */
type Detail = 'shown' | 'exact';

function commandText(command: Step['commands'][number], detail: Detail): string | null {
  if (detail === 'shown') return command.says;
  const words = [command.script, ...command.arguments];
  if (command.inputFrom !== null) words.push(`< ${command.inputFrom}`);
  return words.join(' ');
}

/** Returns what a step does, as lines. */
function effectOf({ commands, diff, file, instruction, hosts }: Step, detail: Detail): readonly string[] {
  const lines = [...diff];
  if (instruction !== null) lines.push(instruction);
  for (const command of commands) {
    const text = commandText(command, detail);
    const hostNote = commands.length > 1 ? `   # ${command.host}` : '';
    if (text !== null) lines.push(`$ ${text}${hostNote}`);
  }
  if (detail === 'shown') return lines;
  if (file !== null) lines.push(`file ${file}`);
  return [...lines, ...hosts.map((host) => `on ${host}`)];
}

const stepDifferences = (was?: Step, is?: Step): readonly Difference[] => {
  // A saved plan can't exempt a step that will run.
  if ((is ?? was)?.varies) return [];
  if (!was || !is) {
    const step = is ?? was;
    // Checks come and go with the steps that they prove.
    if (step === undefined || step.kind === 'check') return [];
    return [{ what: is ? 'New step' : 'No longer needed', on: step.title, lines: effectOf(step, 'shown') }];
  }
  const compare = (detail: Detail) =>
    compareLines({ what: 'Step differs', on: is.title }, effectOf(was, detail), effectOf(is, detail));
  const shown = compare('shown');
  return shown.length > 0 ? shown : compare('exact');
};

/**
 * Describes how the plan of this moment differs from a reviewed one, as lines to show; none if the reviewed
 * plan holds. Hosts, checks and steps are matched by their ids, so their order is no difference.
 */
export const planDifferences = (was: Reviewed, is: PlanContent): readonly string[] => {
  const names = new Map<string, string>();
  for (const { name, address } of [...was.hosts, ...is.hosts]) {
    if (name !== address) names.set(address, `${name} (${address})`);
  }
  const hosts = pair(was.hosts, is.hosts, ({ address }) => address);
  const steps = pair(was.steps, is.steps, ({ id }) => id);
  const all: readonly Difference[] = [
    ...compareLines({ what: 'The kind of change differs' }, [was.procedure], [is.procedure]),
    ...hosts.flatMap(({ key, planned, current }) => hostDifferences(key, planned, current)),
    ...checkDifferences(was, is),
    ...steps.flatMap(({ planned, current }) => stepDifferences(planned, current)),
  ];
  const shown = groupsBy(all, ({ what, lines }) => JSON.stringify([what, lines])).flatMap((same) => {
    const [{ what, lines = [] }] = same;
    const places = same.flatMap(({ on }) => (on === undefined ? [] : (names.get(on) ?? on)));
    return [`${what}: ${places.join(', ')}`.trimEnd(), ...lines.map((line) => `  ${line}`)];
  });
  const rest = shown.length > MAX_LINES ? [`And ${shown.length - MAX_LINES} more lines.`] : [];
  return [...shown.slice(0, MAX_LINES).map((line) => clean(line)), ...rest];
};
