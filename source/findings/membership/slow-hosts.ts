import { groupsBy } from '../../base/majority.ts';
import { hostsWithVerb, listHosts, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { isOnlySlow, timedOutReadings } from '../../cluster/slow-hosts.ts';
import { slownessOf } from '../../host/host-state.ts';
import { type FindingContext, findingAbout, type Member } from '../finding.ts';

/** A host that takes this long to start a command gets a note. Shorter delays only raise the time limits. */
const NOTICEABLE: Millis = 3_000;

const WAIT_LONGER = 'To wait longer, raise --timeout (default 5).';

const describeSlowness = ({ id, host }: Member) => {
  const { startTime = 0, load } = slownessOf(host) ?? {};
  const loadClause = load ? `, at a load of ${load.average} on ${plural(load.processors, 'processor')}` : '';
  return msg`${hostRef(id)} took ${(startTime / 1000).toFixed(1)} s to start a command${loadClause}.`;
};

/** Reports slow hosts: as a note, or as a warning if weave's report did not come in time. */
export const reportSlowHosts = ({ peers }: FindingContext) => {
  const late = peers.filter(isOnlySlow);
  const slow = peers.filter(({ host, report }) => report && (slownessOf(host)?.startTime ?? 0) >= NOTICEABLE);
  const about = (some: readonly Member[], more: string) => ({
    id: 'host-slow' as const,
    title: msg`${hostsWithVerb(some, 'is', 'are')} slow`,
    because: msg`${joinMessages(some.slice(0, 3).map(describeSlowness))} ${more}`,
  });
  return [
    ...findingAbout(late, {
      ...about(late, "Weave's report ran out of time, but other peers have links to it."),
      subject: ['late', ...late.map(({ id }) => id)],
      remedy: `Check load and memory there. ${WAIT_LONGER}`,
    }),
    ...findingAbout(slow, {
      ...about(slow, 'Weave answers, and the time limits were raised.'),
      severity: 'info',
      remedy: 'Check load and memory there.',
    }),
  ];
};

/** Reports the hosts whose reading ran out of time, wholly or in part. */
export const reportTimedOutReadings = ({ peers }: FindingContext) =>
  groupsBy(
    peers.filter(({ host }) => timedOutReadings(host).length > 0),
    ({ host }) => timedOutReadings(host).join(),
  ).flatMap((group) => {
    const { reading } = group[0].host;
    return findingAbout(group, {
      id: 'reading-timed-out',
      severity: 'info',
      title: msg`Reading ${listHosts(group)} ran out of time`,
      because:
        reading?.kind === 'none'
          ? `Config, containers, firewall and lock are not known there: ${reading.why.text}`
          : `No answer came in time from ${timedOutReadings(group[0].host).join(', ')}, so some facts are not known.`,
      remedy: WAIT_LONGER,
    });
  });
