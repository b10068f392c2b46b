import { memoize } from '../base/memoize.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import { gapIn, type HostGap } from './facts/fact-gaps.ts';
import { allFacts } from './facts/table.ts';
import { type HostFacts, isContainerRunning } from './host-facts.ts';
import { configGap, launchGaps, passwordGap, versionGap } from './startup/setup-gaps.ts';

/** Returns the first gap in each subject of what polling reads. */
const polledGaps = memoize((facts: HostFacts, runsWeave: boolean): readonly HostGap[] => {
  const isStopped = facts.container.known && !isContainerRunning(facts);
  const occasions = ['always', runsWeave && 'weave-runs', isStopped && 'weave-stopped'];
  const declared = allFacts
    .filter(([, { readWhen }]) => occasions.includes(readWhen))
    .map(([name]) => (name === 'scriptVersion' ? versionGap(facts) : gapIn(facts, name)));
  const gaps = [configGap(facts), ...declared, ...launchGaps(facts)].filter((gap) => gap !== null);
  return gaps.filter((gap) => gaps.find(({ subject }) => subject === gap.subject) === gap);
});

/** Returns all gaps in the facts of a host. `report` is that of its weave, if it answers. */
export function gapsInFacts(facts: HostFacts, report: PeerReport | null): readonly HostGap[] {
  const gaps = polledGaps(facts, report?.ready === true);
  const password = passwordGap(facts, report);
  return password ? [...gaps, password] : gaps;
}
