import { groupsBy } from '../../base/majority.ts';
import { formatDuration } from '../../base/text/formatting.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { currentReading, type HostState } from '../../host/host-state.ts';
import { namePeers } from './entry.ts';

/** A clock that is off by more than this is worth a word. */
const WRONG_CLOCK = 60_000;

/** A sentence about some hosts, as the words before and after their names. */
type Gap = readonly [before: string, after: string];

function hostGaps(host: HostState): readonly Gap[] {
  const { history, lastReading } = host;
  if (currentReading(host)?.kind === 'none')
    return [
      history?.unit
        ? ['', " can't be read now, so the latest boots and starts of weave there may be missing."]
        : ['', " can't be read, so boots and starts of weave there are missing."],
    ];
  if (history === undefined) return [['Still reading ', '.']];
  if (history.problem) return [['The history of ', ` could not be read: ${history.problem}.`]];
  const skew = Math.abs(lastReading?.skew ?? 0);
  const noJournal = history.unit?.noJournal;
  return [
    ...(noJournal
      ? [
          [
            'The journal of ',
            ` is not known: ${noJournal}. Only the last boot, start and stop are shown.`,
          ] as const,
        ]
      : []),
    ...(skew > WRONG_CLOCK
      ? [
          [
            'The clock of ',
            ` is off by ${formatDuration(skew)}. Times from there are corrected by that.`,
          ] as const,
        ]
      : []),
  ];
}

/** Returns the gaps in the list of changes. There are none while a majority can be read: each change holds one. */
function auditGaps({ peers }: ClusterView): readonly (readonly [string, Gap])[] {
  const read = peers.filter(({ host }) => host.history?.changes?.known).length;
  if (read > peers.length / 2) return [];
  return peers.flatMap(({ id, host: { history } }) =>
    history?.changes?.known === false
      ? [
          [
            id,
            [
              'Changes by others may be missing. The audit log of ',
              ` is not known: ${history.changes.because}.`,
            ],
          ] as const,
        ]
      : [],
  );
}

/** Returns sentences that say what the timeline lacks, and why. Hosts with the same gap share a sentence. */
export function timelineGaps(view: ClusterView): readonly string[] {
  const gaps = view.peers.flatMap(({ id, host }) => hostGaps(host).map((gap) => [id, gap] as const));
  return groupsBy([...gaps, ...auditGaps(view)], ([, gap]) => JSON.stringify(gap)).map((same) => {
    const ids = same.map(([id]) => id);
    return same[0][1].join(namePeers(view, ids));
  });
}
