import { groupsBy } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import { gapIn, type HostGap, isFailedReading } from './facts/fact-gaps.ts';
import { allFacts } from './facts/table.ts';
import { type HostFacts, isContainerRunning } from './host-facts.ts';
import { configGap, launchGaps, passwordGap, versionGap } from './startup/setup-gaps.ts';

/** Returns every gap in what polling reads. A subject may have several. */
export const polledGaps = memoize((facts: HostFacts, runsWeave: boolean): readonly HostGap[] => {
  const isStopped = facts.container.known && !isContainerRunning(facts);
  const occasions = ['always', runsWeave && 'weave-runs', isStopped && 'weave-stopped'];
  const declared = allFacts
    .filter(([, { readWhen }]) => occasions.includes(readWhen))
    .map(([name]) => (name === 'scriptVersion' ? versionGap(facts) : gapIn(facts, name)));
  return [configGap(facts), ...declared, ...launchGaps(facts)].filter((gap) => gap !== null);
});

/** Keeps one gap of each subject. A failed reading comes first, since it decides the verdict. */
const onePerSubject = memoize((gaps: readonly HostGap[]): readonly HostGap[] =>
  groupsBy(gaps, ({ subject }) => subject).map((same) => same.find(isFailedReading) ?? same[0]),
);

/** Returns all gaps in the facts of a host. `report` is that of its weave, if it answers. */
export function gapsInFacts(facts: HostFacts, report: PeerReport | null): readonly HostGap[] {
  const gaps = onePerSubject(polledGaps(facts, report?.ready === true));
  const password = passwordGap(facts, report);
  return password ? [...gaps, password] : gaps;
}
