import type { Group } from '../../base/majority.ts';
import { listNames } from '../../base/text/formatting.ts';
import type { Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { formatHostRange } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import type { EventLine, HostAddress } from '../../host/inventory.ts';
import type { ViewChange } from './view-change.ts';

/**
 * An event for the timeline. If it is about one `peer`, `what` is its text without that peer's name, so that the same
 * event of several peers can share a line.
 */
export type Entry = EventLine & Pick<Partial<ViewChange>, 'peer' | 'what'> & { readonly isRestart?: true };

/** The most characters that the names of peers may take, to leave room for the event. */
const MAX_NAMES_LENGTH = 30;

/** Names peers in the order of the cluster, in few words even if they are many: `h1-h5`, or `h1 h3 and 9 more`. */
export function namePeers(view: ClusterView, ids: readonly HostAddress[]): string {
  const wanted = new Set(ids);
  const members = view.peers.map(({ id }) => id).filter((id) => wanted.has(id));
  // Hosts that are not members come last.
  const ordered = [...new Set([...members, ...wanted])];
  const names = ordered.map((id) => displayName(view, id));
  const folded = formatHostRange(view, ordered);
  if (folded.length <= MAX_NAMES_LENGTH) return folded;
  // A view for JSON or metrics has no labels, and gets the longer list.
  const isForPeople = Boolean(view.labels);
  return isForPeople && names.length > 1 ? `${names[0]} and ${names.length - 1} more` : listNames(names);
}

/** Splits items into runs, in their order. `continues` says whether an item belongs to the run before it. */
export function splitIntoRuns<T>(
  items: readonly T[],
  continues: (item: T, previous: T, run: readonly T[]) => boolean,
): readonly Group<T>[] {
  const runs: [T, ...T[]][] = [];
  for (const item of items) {
    const run = runs.at(-1);
    if (run && continues(item, run.at(-1) as T, run)) run.push(item);
    else runs.push([item]);
  }
  return runs;
}

/**
 * The longest time between two events that share a line.
 * Peers are restarted in turn, often with a question for each.
 */
const maxGap = ({ isRestart }: Entry): Millis => (isRestart ? 300_000 : 60_000);

/** Whether `entry` is the same event as the `newer` one, close to it in time, and of a peer not yet in the `run`. */
const canShareLine = (entry: Entry, newer: Entry, run: readonly Entry[]): boolean =>
  entry.what !== undefined &&
  entry.what === newer.what &&
  entry.severity === newer.severity &&
  newer.wall - entry.wall <= maxGap(entry) &&
  run.every(({ peer }) => peer !== entry.peer);

/**
 * Sorts entries newest first, and puts the same event of several peers into one line if nothing happened in between.
 */
export const toLines = (view: ClusterView, entries: readonly Entry[]): readonly EventLine[] => {
  // Of two entries with the same wall-clock time, the reversal puts the later one first.
  const newestFirst = entries.toReversed().sort((a, b) => b.wall - a.wall);
  return splitIntoRuns(newestFirst, canShareLine).map((run) => {
    const [{ wall, severity, text, what }] = run;
    const peers = run.flatMap(({ peer }) => peer ?? []);
    return { wall, severity, text: run.length === 1 ? text : `${namePeers(view, peers)}: ${what}` };
  });
};
