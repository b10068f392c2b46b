import packageJson from '../../../package.json' with { type: 'json' };
import { groupsBy } from '../../base/majority.ts';
import { clean } from '../../base/text/clean.ts';
import { hasPart } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { PlanContent } from './plan-schema.ts';
import { warningKey } from './warning-key.ts';

// Before a reviewed plan file is applied, the plan is made again from the hosts, and the two are compared here. Checks
// and steps that are marked `varies` depend on the moment, such as on running containers, and are left out.

/** A plan from a file, which says what program made it. */
type Reviewed = PlanContent & { readonly version?: string };
type Host = PlanContent['hosts'][number];
type Step = PlanContent['steps'][number];
type Check = PlanContent['checks'][number];

/** The most lines that are shown of all differences. */
const MAX_LINES = 500;

/** One difference: what differs, on which host or in which step, and its lines as they were and as they are. */
type Difference = { readonly what: string; readonly on?: string; readonly lines?: readonly string[] };

/** Returns the items of `some` that `others` lacks. An item that comes twice must come twice there, too. */
const onlyInFirst = <T>(
  some: readonly T[],
  others: readonly T[],
  keyOf: (item: T) => string,
): readonly T[] => {
  const unmatched = Map.groupBy(others, keyOf);
  const missing: T[] = [];
  for (const item of some) {
    const match = unmatched.get(keyOf(item))?.pop();
    if (match === undefined) missing.push(item);
  }
  return missing;
};

const labelPlannedAndNow = (before: readonly string[], now: readonly string[]): readonly string[] => [
  ...before.map((line) => `planned: ${line}`),
  ...now.map((line) => `now:     ${line}`),
];

/** Returns the lines that only one side has as one difference, or none. Their order doesn't count. */
const compareLines = (place: Difference, before: readonly string[], now: readonly string[]) => {
  const lines = labelPlannedAndNow(onlyInFirst(before, now, String), onlyInFirst(now, before, String));
  return lines.length === 0 ? [] : [{ ...place, lines }];
};

/** Compares the lines of a file. Their order counts, since the last of several assignments wins. */
const compareFile = (
  name: string,
  on: string,
  before: readonly string[],
  now: readonly string[],
): readonly Difference[] => {
  const edited = compareLines({ what: `${name} was edited`, on }, before, now);
  if (edited.length > 0) return edited;
  const hasMoved = (_: string, at: number) => before[at] !== now[at];
  const lines = labelPlannedAndNow(before.filter(hasMoved), now.filter(hasMoved));
  return lines.length === 0 ? [] : [{ what: `${name} has its lines in another order`, on, lines }];
};

const pairByKey = <T>(before: readonly T[], now: readonly T[], keyOf: (item: T) => string) => {
  const plannedByKey = Map.groupBy(before, keyOf);
  const currentByKey = Map.groupBy(now, keyOf);
  const keys = new Set([...plannedByKey.keys(), ...currentByKey.keys()]);
  return [...keys].map((key) => ({
    key,
    planned: plannedByKey.get(key)?.[0],
    current: currentByKey.get(key)?.[0],
  }));
};

function weaveDifferences(on: string, before: Host['weave'], now: Host['weave']): readonly Difference[] {
  const describe = ({ peerName, version }: NonNullable<Host['weave']>) => [
    `peer name ${peerName}`,
    `version ${version}`,
  ];
  if (before && now) return compareLines({ what: 'Weave differs', on }, describe(before), describe(now));
  if (before) return [{ what: 'Weave no longer answers', on }];
  if (now) return [{ what: 'Weave now answers', on }];
  return [];
}

function fileDifferences(on: string, before: Host['files'], now: Host['files']): readonly Difference[] {
  if (!before && !now) return [];
  if (!before) return [{ what: 'Can now be read', on }];
  if (!now) return [{ what: 'Can no longer be read', on }];
  return pairByKey(before, now, ({ path }) => path).flatMap(({ key: path, planned, current }) => {
    // `linesAsUsed` is a less redacted form of `lines`. It is compared only if the reviewed plan has it.
    if (!planned?.linesAsUsed) return compareFile(path, on, planned?.lines ?? [], current?.lines ?? []);
    return compareFile(path, on, planned.linesAsUsed, current?.linesAsUsed ?? current?.lines ?? []);
  });
}

const hookDifferences = (on: string, before: Host['hooks'] = [], now: Host['hooks'] = []) =>
  pairByKey(before, now, ({ name }) => name).flatMap(({ key, planned, current }): readonly Difference[] => {
    const describe = (hook: typeof planned) => [hook ? `checksum ${hook.checksum}` : 'none'];
    const fate = planned ? 'was edited' : 'is new';
    const what = `The hook ${key} ${current ? fate : 'is gone'}`;
    return compareLines({ what, on }, describe(planned), describe(current));
  });

const hostDifferences = (on: string, before?: Host, now?: Host): readonly Difference[] => {
  if (now?.isPeer && !before?.isPeer) return [{ what: 'New peer', on }];
  if (before?.isPeer && !now?.isPeer) return [{ what: 'No longer a peer', on }];
  if (!now) return [{ what: 'No longer in the change', on }];
  if (!before) return [{ what: 'New in the change', on }];

  const differences = [
    ...weaveDifferences(on, before.weave, now.weave),
    ...fileDifferences(on, before.files, now.files),
    ...(before.files && now.files ? hookDifferences(on, before.hooks, now.hooks) : []),
  ];
  if (before.scriptLines && now.scriptLines)
    differences.push(...compareFile("A script of weave's unit", on, before.scriptLines, now.scriptLines));
  return differences;
};

/** Returns the text of a check with commands that lead to this cluster. A plan has none of one machine's options. */
export const checkText = ({ text, parts }: Check, clusterOptions: string | undefined): string =>
  parts && hasPart({ parts }, 'command') ? render({ parts }, { clusterOptions, isShown: true }) : text;

const checkLabels = { warn: 'warning', block: 'blocked', unknown: 'not known', pass: 'passed' };

/** Compares the checks that don't pass. A failure's text may contain a time, so only its id counts. */
const checkDifferences = (
  { checks: before }: PlanContent,
  { checks: now }: PlanContent,
  clusterOptions?: string,
): readonly Difference[] => {
  const keyOf = (check: Check) =>
    `${check.id} ${check.level} ${check.level === 'warn' ? warningKey(check) : ''}`;
  const onlyIn = (some: readonly Check[], others: readonly Check[], what: string) => {
    const notPassing = onlyInFirst(some, others, keyOf).filter(
      ({ level, varies }) => level !== 'pass' && !varies,
    );
    const lines = [
      ...new Set(
        notPassing.map((check) => `${checkLabels[check.level]}: ${checkText(check, clusterOptions)}`),
      ),
    ];
    return lines.length === 0 ? [] : [{ what, lines }];
  };
  return [...onlyIn(now, before, 'The checks now say'), ...onlyIn(before, now, 'The checks no longer say')];
};

/**
 * How much of a step is compared: what the plan shows, or also the arguments of its scripts, its file and its
 * hosts.
 */
type Detail = 'shown' | 'exact';

function commandText(command: Step['commands'][number], detail: Detail): string | null {
  if (detail === 'shown') return command.says;
  const words = [command.script, ...command.arguments];
  // Whether a host needs a link is decided at its stop.
  if (command.script === 'hook-after-start') words.pop();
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
    if (command.does !== undefined && detail === 'shown') lines.push(command.does);
  }
  if (detail === 'shown') return lines;
  if (file !== null) lines.push(`file ${file}`);
  return [...lines, ...hosts.map((host) => `on ${host}`)];
}

const stepDifferences = (skipsVarying: boolean, before?: Step, now?: Step): readonly Difference[] => {
  // The current step decides, so that an edited plan file can't exempt a step from the comparison.
  if (skipsVarying && (now ?? before)?.varies) return [];
  if (!before || !now) {
    const step = now ?? before;
    // Checks come and go with the steps that they prove.
    if (step === undefined || step.kind === 'check') return [];
    return [{ what: now ? 'New step' : 'No longer needed', on: step.title, lines: effectOf(step, 'shown') }];
  }
  const compare = (detail: Detail) =>
    compareLines({ what: 'Step differs', on: now.title }, effectOf(before, detail), effectOf(now, detail));
  // Report the difference as the reviewer saw the step. Only if that is equal, look at the exact commands.
  const shown = compare('shown');
  return shown.length > 0 ? shown : compare('exact');
};

/**
 * Describes how the plan of this moment differs from a reviewed one, as lines to show; none if the reviewed
 * plan holds. Hosts, checks and steps are matched by their ids, so their order is no difference.
 */
export const planDifferences = (
  before: Reviewed,
  now: PlanContent,
  clusterOptions?: string,
): readonly string[] => {
  const names = new Map<string, string>();
  for (const { name, address } of [...before.hosts, ...now.hosts]) {
    if (name !== address) names.set(address, `${name} (${address})`);
  }
  const hosts = pairByKey(before.hosts, now.hosts, ({ address }) => address);
  const steps = pairByKey(before.steps, now.steps, ({ id }) => id);
  // With another program, there is no telling whether the applications have changed, or what is done for them.
  const skipsVarying = (before.version ?? packageJson.version) === packageJson.version;
  const all: readonly Difference[] = [
    ...compareLines({ what: 'The kind of change differs' }, [before.procedure], [now.procedure]),
    ...hosts.flatMap(({ key, planned, current }) => hostDifferences(key, planned, current)),
    ...checkDifferences(before, now, clusterOptions),
    ...steps.flatMap(({ planned, current }) => stepDifferences(skipsVarying, planned, current)),
  ];
  // Equal differences share one heading, which lists their hosts or steps.
  const shown = groupsBy(all, ({ what, lines }) => JSON.stringify([what, lines])).flatMap((same) => {
    const [{ what, lines = [] }] = same;
    const places = same.flatMap(({ on }) => (on === undefined ? [] : (names.get(on) ?? on)));
    return [`${what}: ${places.join(', ')}`.trimEnd(), ...lines.map((line) => `  ${line}`)];
  });
  const rest = shown.length > MAX_LINES ? [`And ${shown.length - MAX_LINES} more lines.`] : [];
  return [...shown.slice(0, MAX_LINES).map((line) => clean(line)), ...rest];
};
