import { groupsBy } from '../../base/majority.ts';
import { formatCount, formatDuration, listHosts } from '../../base/text/formatting.ts';
import { commandLines, hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { LoggedJointOutage, LoggedOutage } from '../../journal/outage.ts';
import type { Summary } from '../row.ts';

const timeOfDay = (isoTime: string): string => `${isoTime.slice(11, 19)} UTC`;

const sinceClause = ({ since }: LoggedOutage): string => (since === null ? '' : ` since ${timeOfDay(since)}`);

function describeLength(outage: LoggedOutage): string {
  const { startCommand, seconds, isUpperBound } = outage;
  if (outage.isCutOff) return `cut off${sinceClause(outage)}`;
  if (startCommand !== undefined) return `not seen back${sinceClause(outage)}`;
  if (seconds === null) return 'of unknown length';
  return `${isUpperBound ? 'at most ' : ''}${formatCount(seconds)} s`;
}

function describeAnnounced({ announced }: LoggedOutage): string {
  if (announced === 'for-good') return 'a reset, which detaches its containers';
  return announced === 'until-started' ? 'until weave is started again' : `about ${announced} s`;
}

/** Says for a record how long weave was down on each host, beside what the question said. */
export const describeOutages = (outages: readonly LoggedOutage[]): readonly Message[] =>
  groupsBy(outages, describeAnnounced).map((same) => {
    const lengths = same.map((outage) => msg`${hostRef(outage.host)} ${describeLength(outage)}`);
    return msg`${joinMessages(lengths, ', ')} (announced: ${describeAnnounced(same[0])})`;
  });

/** Returns the subject of a sentence about hosts that were drained at once, and don't serve. */
export const nobodyOf = ({
  hosts,
  isWholeSite,
}: Pick<LoggedJointOutage, 'hosts' | 'isWholeSite'>): Message =>
  isWholeSite ? 'Nothing' : msg`None of ${listHosts(hosts)}`;

export const describeJointOutages = (outages: readonly LoggedJointOutage[]): readonly Message[] =>
  outages.map(({ seconds, announced, ...outage }) => {
    const length =
      seconds === null ? 'after the drain, for an unknown time' : `for ${formatCount(seconds)} s`;
    return msg`${nobodyOf(outage)} served ${length} (announced: at most ${formatDuration(announced * 1000)})`;
  });

const ALWAYS_NAMED = 3;

/** Says the same for the last screen. Of many hosts it names those that took longest. */
export const summarizeOutages = (outages: readonly LoggedOutage[]): readonly Summary[] =>
  groupsBy(outages, describeAnnounced).map((same) => (most) => {
    const lengthOf = ({ seconds }: LoggedOutage) => seconds ?? Number.MAX_SAFE_INTEGER;
    const longest = same.toSorted((a, b) => lengthOf(b) - lengthOf(a)).slice(0, Math.max(1, most));
    if (same.length <= Math.max(most, ALWAYS_NAMED)) return joinMessages(describeOutages(same));
    return msg`${same.length} stops; longest: ${joinMessages(describeOutages(longest))}`;
  });

function startAdvice({ announced, isJob, isTogether, isCutOff }: LoggedOutage): string {
  if (isCutOff) return 'Run there:';
  if (isTogether)
    return 'A host that got the command finishes it by itself. If its containers stay cut off, run there:';
  if (isJob) return 'The host was told to start it again by itself. If weave stays down, run there:';
  if (announced === 'for-good')
    return "It doesn't start by itself. Finish this change if you can, because a start by hand may bring its old data back:";
  return "It doesn't start by itself. To start it without this change, run there:";
}

/** Says what is known of open outages that are alike. */
export function describeOpenState(same: readonly [LoggedOutage, ...LoggedOutage[]]): Message {
  const [first] = same;
  const hosts = listHosts(same.map(({ host }) => host));
  const its = same.length === 1 ? 'its' : 'their';
  const time = first.since === null ? '' : ` at ${timeOfDay(first.since)}`;
  if (first.isCutOff) return msg`${hosts} missed the restart${time}, and ${its} containers are cut off.`;
  if (first.isTogether) return msg`Weave on ${hosts} was not seen back from the restart${time}.`;
  return msg`Weave on ${hosts} may have been stopped${sinceClause(first)}.`;
}

/** Says which weave may be stopped or is cut off, since when, and what helps. Empty if all were seen back. */
export const describeOpenOutages = (outages: readonly LoggedOutage[]): readonly Message[] =>
  groupsBy(
    outages.filter(({ startCommand }) => startCommand !== undefined),
    (outage) => `${startAdvice(outage)} ${outage.startCommand} ${outage.unitsCommand} ${outage.hookCommand}`,
  ).map((same) => {
    const [first] = same;
    const commands = [first.startCommand, first.unitsCommand].flatMap((command) => command ?? []);
    const hook = first.hookCommand
      ? msg`It stays out of service until its hook after-start has passed. Once its units and a link are back:${commandLines([first.hookCommand])}`
      : '';
    return msg`${describeOpenState(same)} ${startAdvice(first)}${commandLines(commands)}${hook}`;
  });
