import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import type { HostGap } from '../../host/facts/fact-gaps.ts';
import { GAP_SUBJECTS } from '../../host/facts/subjects.ts';
import { type Gap, type GapView, listGaps } from '../gaps.ts';
import { isInMaintenance } from '../maintenance.ts';
import { describeFilters } from '../traffic/describe-filters.ts';
import { untestedFilters } from '../traffic/path-faults.ts';

/** Names each subject of these gaps once: `config, Docker and firewall`. */
export function listSubjects(gaps: readonly HostGap[]): string {
  const names = Object.entries(GAP_SUBJECTS)
    .filter(([key]) => gaps.some(({ subject }) => subject === key))
    .map(([, name]) => name);
  return names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Returns one sentence for all hosts that lack the same subjects for the same reason. */
export function describeGaps(gaps: readonly Gap[]): readonly Message[] {
  const rows = groupsBy(gaps, ({ host, because }) => `${host} ${because}`).map((same) => ({
    id: same[0].host,
    text: `${listSubjects(same)}, because ${same[0].because}`,
  }));
  return groupsBy(rows, ({ text }) => text).map((same) =>
    endSentence(msg`Not checked on ${listHosts(same)}: ${same[0].text}`),
  );
}

/** The causes that are listed, worst first. The header or a finding already tells of the others. */
const LISTED_CAUSES: readonly Gap['cause'][] = ['failed', 'rights', 'unsupported'];

const REFUSAL_ADVICE =
  'Allow sudo without a password, or declare the limit by "sudo": "never" in the config.';

/** Returns the sentences that say what was not checked in a cluster, or only in the subjects that `isWanted` picks. */
export function describeUnchecked(
  view: GapView,
  isWanted: (gap: Gap) => boolean = () => true,
): readonly Message[] {
  const gaps = listGaps(view).filter((gap) => isWanted(gap) && !isInMaintenance(view, gap.host));
  const listed = LISTED_CAUSES.flatMap((cause) => gaps.filter((gap) => gap.cause === cause));
  // These have advice in place of a reason.
  const untested = groupsBy(untestedFilters(view), (facts) => describeFilters(facts, 1)).map((group) => {
    const filters = msg`${listHosts(group)} ${describeFilters(group[0], group.length)}`;
    return msg`${filters}; only a test can tell whether containers can talk: ${consoleCommand('traffic')}`;
  });
  const advice = listed.some(({ isRefused }) => isRefused) ? [REFUSAL_ADVICE] : [];
  return [...describeGaps(listed), ...advice, ...untested];
}

/** Says where the path of the containers' packets was not checked. */
export const describeUncheckedPaths = (view: GapView): readonly Message[] =>
  describeUnchecked(
    view,
    ({ host, subject }) =>
      ['host', 'firewall', 'bridge'].includes(subject) && view.peers.some(({ id }) => id === host),
  );
