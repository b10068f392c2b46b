import { groupsBy } from '../../base/majority.ts';
import { formatCount, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseInteger } from '../../host/probe-fields.ts';
import type { LoggedDowntime } from '../../journal/outage.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { distinctNames, type Summary } from '../row.ts';
import { defineState, listField, numberField, type SavedState } from '../saved-state.ts';
import type { Baseline } from './baseline.ts';
import { isContainer, savedBaseline } from './baseline.ts';
import { type Comparison, compareOn } from './compare.ts';
import type { Uptime } from './health.ts';
import { type Workload, workloadOn } from './workload.ts';

// Measures how long each application was away: from the stop of weave until it ran, or was healthy, again.

export const downtimeState = defineState({
  /** Lines of `NAME SINCE SECONDS`, and then `within` for an upper bound. SECONDS is `-` until it is seen back. */
  lines: listField('downtimes'),
  /** When applications that were deployed since the last stop joined the baseline. Their start ends no downtime. */
  joinedAt: numberField('joined-at'),
});

type Downtime = Omit<LoggedDowntime, 'host'> & { readonly since: number };

const savedDowntimes = (saved: SavedState, id: HostAddress): readonly Downtime[] =>
  (downtimeState.read(saved, id).lines ?? []).map((line) => {
    const [name = '', since, seconds, bound] = line.split(' ');
    return {
      name,
      since: parseInteger(since) ?? 0,
      seconds: parseInteger(seconds),
      ...(bound && { isUpperBound: true }),
    };
  });

const formatDowntime = ({ name, since, seconds, isUpperBound }: Downtime): string =>
  `${name} ${since} ${seconds ?? '-'}${isUpperBound ? ' within' : ''}`;

/** What the downtimes of a host are measured against. */
type Scene = {
  readonly baseline: Baseline;
  readonly workload: Workload;
  readonly weaveStartedAt: number;
  readonly joinedAt: number;
};

/** On a host whose weave kept running, an application that has ended was away only from then on. */
function awaySince({ application, current }: Comparison, { baseline, workload }: Scene): number {
  if (baseline.stop !== 'elsewhere') return baseline.stoppedAt;
  const endedAt = isContainer(application)
    ? (workload.exits.get(application.id) ?? current?.exit)?.at
    : workload.units?.get(application.name)?.inactiveAt;
  return Math.max(baseline.stoppedAt, endedAt ?? 0);
}

/** A container that came up before weave did had no network until then, or until it was attached by hand. */
function servingSince(
  { application }: Comparison,
  uptime: Uptime,
  { baseline, weaveStartedAt }: Scene,
): Uptime {
  const attachment = isContainer(application) && baseline.stop !== 'elsewhere' && application.attachment;
  if (!attachment || !(uptime.since < weaveStartedAt)) return uptime;
  return attachment.method === 'attach'
    ? { since: baseline.backAt ?? weaveStartedAt, isUpperBound: true }
    : { since: weaveStartedAt };
}

function isMeasured({ application, current, verdict, isNewcomer }: Comparison, { baseline }: Scene): boolean {
  const isDeployment =
    baseline.stop === 'elsewhere' && current !== undefined && current.name !== application.name;
  return !(
    isNewcomer ||
    isDeployment ||
    application.role === 'job' ||
    ['ended', 'deleted'].includes(verdict.state)
  );
}

/** Returns the downtime of an application after this comparison, given the one that was `open`; null if it has none. */
function measure(one: Comparison, open: Downtime | undefined, scene: Scene): Downtime | null {
  const {
    application: { name },
    verdict,
  } = one;
  if (!isMeasured(one, scene)) return null;
  const since = open?.since ?? awaySince(one, scene);
  if (['failed', 'recovering', 'lost'].includes(verdict.state)) return { name, since, seconds: null };
  const uptime = 'uptime' in verdict ? verdict.uptime : undefined;
  if (uptime === undefined) return open ?? null;
  // On another host, health checks that Docker has forgotten are no sign of an outage.
  const isSign =
    uptime.since > scene.joinedAt && (scene.baseline.stop !== 'elsewhere' || !uptime.isUpperBound);
  if (uptime.since <= since || !(open || isSign)) return null;
  const { since: end, isUpperBound } = servingSince(one, uptime, scene);
  return { name, since, seconds: Math.ceil((end - since) / 1000), isUpperBound };
}

function withVerdict(all: readonly Downtime[], one: Comparison, scene: Scene): readonly Downtime[] {
  const own = all.find(
    ({ name, since, seconds }) =>
      name === one.application.name && (seconds === null || since >= scene.baseline.stoppedAt),
  );
  if (own === undefined) return [...all, ...[measure(one, undefined, scene) ?? []].flat()];
  const next = measure(one, own, scene);
  // A relapse opens a downtime again.
  const isFinal = own.seconds !== null && next?.seconds !== null;
  return isFinal ? all : all.flatMap((other) => (other === own ? (next ?? []) : other));
}

/** Returns, as saved state, the downtimes of a host as it is now. */
export function saveDowntimes(context: CheckContext, id: HostAddress, baseline: Baseline): SavedState {
  const scene = {
    baseline,
    workload: workloadOn(context, id),
    weaveStartedAt: Date.parse(lookUpHost(context, id).container?.startedAt ?? ''),
    joinedAt: downtimeState.read(context.saved, id).joinedAt ?? 0,
  };
  const before = savedDowntimes(context.saved, id);
  const after = compareOn(context, id).reduce((all, one) => withVerdict(all, one, scene), before);
  return before.length + after.length === 0
    ? {}
    : downtimeState.write({ lines: after.map(formatDowntime) }, id);
}

/** Returns the downtimes on these hosts for the log. */
export const currentDowntimes = (saved: SavedState, ids: readonly HostAddress[]): readonly LoggedDowntime[] =>
  ids.flatMap((host) => {
    const units = new Map(
      savedBaseline(saved, host)
        ?.applications.filter(isContainer)
        .map(({ name, unit }) => [name, unit]),
    );
    return savedDowntimes(saved, host).map(({ since: _, ...downtime }) => {
      const unit = units.get(downtime.name);
      return { host, ...downtime, ...(unit && { unit }) };
    });
  });

const describeLength = ({ seconds, isUpperBound }: LoggedDowntime): string =>
  seconds === null ? 'not seen back' : `${isUpperBound ? 'at most ' : ''}${formatCount(seconds)} s`;

const describeDowntime = (downtime: LoggedDowntime): string => `${downtime.name} ${describeLength(downtime)}`;

const LONGEST_FEW = 3;

/** Sums the downtimes up for the last screen: the longest of each application. A container stands for its unit. */
export function summarizeDowntimes(downtimes: readonly LoggedDowntime[]): readonly Summary[] {
  const lengthOf = ({ seconds }: LoggedDowntime) => seconds ?? Number.MAX_SAFE_INTEGER;
  const owners = new Set(downtimes.map(({ host, unit }) => `${host} ${unit}`));
  const sorted = downtimes
    .filter(({ host, name, seconds }) => seconds === null || !owners.has(`${host} ${name}`))
    .sort((a, b) => lengthOf(b) - lengthOf(a));
  const all = groupsBy(sorted, ({ host, name }) => `${host} ${name}`).map(([one]) => one);
  const [longest] = all;
  if (longest === undefined) return [];
  const names = distinctNames(all);
  const summary: Summary = (most) => {
    const figures = all
      .slice(0, all.length > most ? Math.min(most, LONGEST_FEW) : most)
      .map((one, at) => msg`${names[at]} ${describeLength(one)}`);
    const list = most === 0 ? describeLength(longest) : joinMessages(figures, ', ');
    return all.length > most ? msg`${plural(all.length, 'application')}; longest: ${list}` : list;
  };
  return [summary];
}

/** Says for a record how long the applications of each host were away. */
export const describeDowntimes = (downtimes: readonly LoggedDowntime[]): readonly Message[] =>
  groupsBy(downtimes, ({ host }) => host).map(
    (same) => msg`${hostRef(same[0].host)}: ${same.map(describeDowntime).join(', ')}`,
  );
