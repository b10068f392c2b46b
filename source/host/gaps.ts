import { groupsBy } from '../base/majority.ts';
import { memoize } from '../base/memoize.ts';
import type { PeerReport } from '../weave/peer-report.ts';
import { gapIn, type HostGap, isFailedReading, unsupported } from './facts/fact-gaps.ts';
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

/** Returns a gap if weave encrypts over fast datapath, and the probe has not looked at the rules for that. */
function encryptionGap(facts: HostFacts, report: PeerReport | null): HostGap | null {
  if (!facts.ipsec.known || facts.ipsec.value !== null || !report?.encryption) return null;
  if (!report.connections.some(({ transport }) => transport?.name === 'fastdp' && transport.isEncrypted))
    return null;
  const reason = gapIn(facts, 'firewall') ?? unsupported("weave's links could not be listed there");
  return { ...reason, subject: 'encryption' };
}

/** Returns all gaps in the facts of a host. `report` is that of its weave, if it answers. */
export function gapsInFacts(facts: HostFacts, report: PeerReport | null): readonly HostGap[] {
  const gaps = onePerSubject(polledGaps(facts, report?.ready === true));
  const byReport = [passwordGap(facts, report), encryptionGap(facts, report)].filter((gap) => gap !== null);
  return byReport.length > 0 ? [...gaps, ...byReport] : gaps;
}
