import { hostsWithVerb, listHosts, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import { describeGaps } from '../../cluster/describe/gaps.ts';
import { listGaps } from '../../cluster/gaps.ts';
import { isOnlySlow } from '../../cluster/slow-hosts.ts';
import { isDockerIn } from '../../host/docker-outage.ts';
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

const slowHostFields = (hosts: readonly Member[], consequence: string) => ({
  id: 'host-slow' as const,
  title: msg`${hostsWithVerb(hosts, 'is', 'are')} slow`,
  because: msg`${joinMessages(hosts.slice(0, 3).map(describeSlowness))} ${consequence}`,
});

/** Reports slow hosts: as a note, or as a warning if weave's report did not come in time. */
export const reportSlowHosts = ({ peers }: FindingContext) => {
  const withoutReport = peers.filter(isOnlySlow);
  const withReport = peers.filter(
    ({ host, report }) => report && (slownessOf(host)?.startTime ?? 0) >= NOTICEABLE,
  );
  const warnings = findingAbout(withoutReport, {
    ...slowHostFields(withoutReport, "Weave's report ran out of time, but other peers have links to it."),
    // The subject identifies a finding over time. `late` tells this warning from the note about the same hosts.
    subject: ['late', ...withoutReport.map(({ id }) => id)],
    remedy: `Check load and memory there. ${WAIT_LONGER}`,
  });
  const notes = findingAbout(withReport, {
    ...slowHostFields(withReport, 'Weave answers, and the time limits were raised.'),
    severity: 'info',
    remedy: 'Check load and memory there.',
  });
  return [...warnings, ...notes];
};

/** Reports the gaps that more time may close. A Docker that hangs has a finding of its own. */
export const reportTimedOutReadings = (context: FindingContext) => {
  const answering = context.peers.filter(({ report, facts }) => report && !isDockerIn(facts, 'hangs'));
  const gaps = listGaps(context).filter(
    ({ host, cause }) => cause === 'timeout' && answering.some(({ id }) => id === host),
  );
  const hosts = answering.filter(({ id }) => gaps.some(({ host }) => host === id));
  return findingAbout(hosts, {
    id: 'reading-timed-out',
    severity: 'info',
    title: msg`Reading ${listHosts(hosts)} ran out of time`,
    because: joinMessages(describeGaps(gaps)),
    remedy: WAIT_LONGER,
  });
};
