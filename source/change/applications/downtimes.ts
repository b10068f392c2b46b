import { groupsBy } from '../../base/majority.ts';
import { formatCount, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseInteger } from '../../host/probe-fields.ts';
import type { LoggedDowntime } from '../../journal/outage.ts';
import { distinctNames, type Summary } from '../describe/row.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import type { Baseline } from './baseline.ts';
import { isContainer, savedBaseline } from './baseline.ts';
import type { Comparison } from './compare.ts';

// Measures how long each application was away: from the stop of weave until it ran, or was healthy, again.

/** Lines of `NAME SINCE SECONDS`, and then `within` for an upper bound. SECONDS is `-` until it is seen back. */
export const downtimeState = defineState({ lines: listField('downtimes') });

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

function withVerdict(
  all: readonly Downtime[],
  { application: { name, role }, current, verdict, isNewcomer }: Comparison,
  { stop, stoppedAt }: Baseline,
): readonly Downtime[] {
  const isDeployment = stop === 'elsewhere' && current !== undefined && current.name !== name;
  const own = all.find((one) => one.name === name && (one.seconds === null || one.since === stoppedAt));
  const isOpen = own?.seconds === null;
  if (
    isNewcomer ||
    isDeployment ||
    role === 'job' ||
    verdict.state === 'ended' ||
    verdict.state === 'deleted'
  )
    return isOpen ? all.filter((one) => one !== own) : all;
  const since = own?.since ?? stoppedAt;
  const replace = (next: Downtime) => (own ? all.map((one) => (one === own ? next : one)) : [...all, next]);
  if (['failed', 'recovering', 'lost'].includes(verdict.state))
    return replace({ name, since, seconds: null });
  if (verdict.uptime === undefined || (own && !isOpen)) return all;
  const { since: upSince, isUpperBound } = verdict.uptime;
  // On another host, health checks that Docker has forgotten are no sign of an outage.
  const wasAway = upSince > since && (isOpen || stop !== 'elsewhere' || !isUpperBound);
  if (!wasAway) return all.filter((one) => one !== own);
  return replace({ name, since, seconds: Math.ceil((upSince - since) / 1000), isUpperBound });
}

/** Returns, as saved state, the downtimes of a host after this comparison. */
export function saveDowntimes(
  saved: SavedState,
  id: HostAddress,
  baseline: Baseline,
  compared: readonly Comparison[],
): SavedState {
  const before = savedDowntimes(saved, id);
  const after = compared.reduce((all, one) => withVerdict(all, one, baseline), before);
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
