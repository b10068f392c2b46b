import { groupsBy } from '../../base/majority.ts';
import { formatDuration } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentReading, type HostState } from '../../host/host-state.ts';
import { namePeers } from './entry.ts';

// The timeline of events is built from the hosts' own logs. This file writes the notes that say where it may be
// incomplete, such as `Still reading h3.`

/** A clock that is off by more than this is mentioned. */
const WRONG_CLOCK = 60_000;

/** A sentence about some hosts, given their names. */
type Gap = (who: string) => string;

function hostGaps(host: HostState): readonly Gap[] {
  const { history, lastReading } = host;
  if (currentReading(host)?.kind === 'none')
    return history?.unit
      ? [(who) => `${who} can't be read now, so the latest boots and starts of weave there may be missing.`]
      : [(who) => `${who} can't be read, so boots and starts of weave there are missing.`];
  if (history === undefined) return [(who) => `Still reading ${who}.`];
  if (history.problem) return [(who) => `The history of ${who} could not be read: ${history.problem}.`];
  const skew = Math.abs(lastReading?.skew ?? 0);
  const noJournal = history.unit?.noJournal;
  const gaps: Gap[] = [];
  if (noJournal)
    gaps.push(
      (who) =>
        `The journal of ${who} is not known: ${noJournal}. Only the last boot, start and stop are shown.`,
    );
  if (skew > WRONG_CLOCK)
    gaps.push(
      (who) =>
        `The clock of ${who} is off by ${formatDuration(skew)}. Times from there are corrected by that.`,
    );
  return gaps;
}

const auditGaps = ({ history: { changes } = {} }: HostState): readonly Gap[] =>
  changes?.known === false
    ? [(who) => `Changes by others may be missing. The audit log of ${who} is not known: ${changes.because}.`]
    : [];

/** Returns sentences that say what the timeline lacks, and why. Hosts with the same gap share a sentence. */
export function timelineGaps(view: ClusterView): readonly string[] {
  const { peers } = view;
  // No change is missing while a majority can be read: each change takes the lock on a majority.
  const hasAllChanges = peers.filter(({ host }) => host.history?.changes?.known).length > peers.length / 2;
  const gapFinders = hasAllChanges ? [hostGaps] : [hostGaps, auditGaps];
  const gaps = gapFinders.flatMap((gapsOf) =>
    peers.flatMap(({ id, host }) => gapsOf(host).map((gap) => ({ id, gap }))),
  );
  // The sentence without any names serves as the key.
  return groupsBy(gaps, ({ gap }) => gap('')).map((same) => {
    const ids = same.map(({ id }) => id);
    return same[0].gap(namePeers(view, ids));
  });
}
