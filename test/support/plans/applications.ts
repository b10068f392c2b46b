import type { CheckContext } from '../../../source/change/checks/check.ts';
import { resultTexts } from '../../../source/change/checks/result.ts';
import { runChecks } from '../../../source/change/checks/run-checks.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import type { SavedState } from '../../../source/change/saved-state.ts';
import { commandOf } from '../../../source/change/steps/step.ts';
import type { Container, HostContainers } from '../../../source/host/containers.ts';
import type { HostFacts } from '../../../source/host/host-facts.ts';
import { boundedNotes } from '../../../source/lock/record.ts';
import { applicationsOf, isoAt, timeAt, unit } from '../cluster/applications.ts';
import { container, containersOf } from '../cluster/containers.ts';
import { known } from '../cluster/host-facts.ts';
import { host, stepOf } from '../cluster/world.ts';
import { textOf } from './messages.ts';
import { changeOf, five, worldAt } from './steps.ts';

export type Lines = readonly string[];

export const h2 = host('h2');
export const restart = changeOf('restart-peer', five, 'h2');
const healthy = worldAt('18-golden-add/0-before')();

export const weave = (...properties: Lines) => unit('weave.service', ...properties);
export const shop = (...properties: Lines) => [
  weave('RequiredBy=shop.service'),
  unit('shop.service', ...properties),
];

export function withFacts(context: CheckContext, on: string, facts: Partial<HostFacts>): CheckContext {
  const readings = new Map(context.readings);
  const reading = readings.get(host(on));
  if (reading?.kind === 'facts')
    readings.set(host(on), { ...reading, facts: { ...reading.facts, ...facts } });
  return { ...context, readings };
}

/** The cluster at this time, where one host has these lines. Its running containers are attached. Weave starts at second 5. */
export function contextAt(
  seconds: number,
  lines: Lines,
  on = 'h2',
  more: Partial<HostContainers> = {},
  others = healthy,
): CheckContext {
  const applications = applicationsOf(...lines);
  const states = applications.containers.known ? applications.containers.value : [];
  const { running = [], exited = [] } = Object.groupBy(states, ({ status }) => status);
  const attached = running.map(({ name, id }) => container(name, { id }));
  return withFacts(others, on, {
    applications: known(applications),
    clock: known(timeAt(seconds)),
    container: known({
      status: 'running',
      exitCode: 0,
      restartPolicy: 'no',
      startedAt: isoAt(seconds > 0 ? 5 : -7200),
    }),
    containers: containersOf(attached, { stoppedIds: exited.map(({ id }) => id), dnsEntries: [], ...more }),
  });
}

/** Returns what the lock record has after the stop. */
export function savedAtStop(before: CheckContext, change = restart) {
  const saved = plannedState(change, before);
  return boundedNotes({
    ...saved,
    ...commandOf(stepOf(change, 'stop', saved))?.saveBefore?.({ ...before, saved }),
  });
}

/** Returns what the checks about applications hold against a step. */
export function objections(change: typeof restart, step: string, context: CheckContext, saved: SavedState) {
  const ids = ['applications-back', 'containers-back', 'out-elsewhere', 'newly-out'];
  const checks = stepOf(change, step, saved).preconditions.filter(({ id }) => ids.includes(id));
  return runChecks(checks, { ...context, saved })
    .filter(({ level }) => level !== 'pass')
    .map((result) => `${result.level}: ${resultTexts(result).map(textOf).join(' ')}`.trimEnd())
    .join('\n')
    .replace(/10\.77\.0\.1(\d)/g, 'h$1');
}

export type TurnOptions = {
  readonly on?: string;
  readonly change?: typeof restart;
  /** The lines of h1 before and after. */
  readonly onH1?: readonly [Lines, Lines];
  /** The attached containers before and after, if they are not those that run. */
  readonly links?: readonly [readonly Container[], readonly Container[]];
};

/** Weave is proved back at second 10, and the host is judged at second 60. `settled` is the state after that step. */
export function afterStart(
  before: Lines,
  after: Lines,
  { on = 'h2', change = restart, links, onH1 }: TurnOptions = {},
) {
  const [first, later] = (onH1 ?? []).map((lines, at) => contextAt(60 * at, lines, 'h1'));
  let saved = savedAtStop(contextAt(0, before, on, links && { attached: links[0] }, first), change);
  const context = contextAt(60, after, on, links && { attached: links[1] }, later);
  const step = () => stepOf(change, `traffic:${h2}`, saved);
  saved = {
    ...saved,
    ...step().observe?.({ ...contextAt(10, before, on, {}, first), saved }, Number.POSITIVE_INFINITY),
  };
  saved = { ...saved, ...step().observe?.({ ...context, saved }, 0) };
  const settled = { ...saved, ...step().saveState?.({ ...context, saved }) };
  return { saved, settled, context, text: objections(change, `traffic:${h2}`, context, saved) };
}
