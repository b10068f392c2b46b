import { groupsBy } from '../../base/majority.ts';
import { type Ending, type ProblemKind, problemKinds, resultTexts } from '../../change/history/endings.ts';
import type { ChangeEvidence } from '../../change/history/reconcile.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { FORCE_UNLOCK, type LockNote, noteOfRecord } from '../../lock/note.ts';
import { outcomeOf, titleOf } from './changes.ts';

/** A change as the audit logs of the peers know it, without the log of the machine that made it. */
export type AuditedChange = Pick<LockNote, 'id' | 'procedure' | 'target' | 'reason'> & {
  readonly cluster: string;
  readonly title: string;
  readonly end: Ending;
  readonly problem: ProblemKind | undefined;
  /** How it ended or where it stands, for people. */
  readonly result: string;
  /** ISO times. */
  readonly startedAt: string;
  readonly lastNoteAt: string;
  /** Who started it, and who resumed it. Each of them has a log of their part. */
  readonly people: readonly string[];
};

/** For a note without a date, the clock of a peer stands in. */
const timeOf = ({ at, startedAt }: LockNote): string =>
  new Date(Date.parse(at ?? startedAt) || 0).toISOString();

/** Returns the ending for the outcome in the note of a release. */
const endingOf = (outcome = ''): Ending => {
  if (problemKinds.some((kind) => kind === outcome)) return 'finished';
  return Object.hasOwn(resultTexts, outcome) ? (outcome as Ending) : 'moved-on';
};

/** Returns the changes in the audit logs of a cluster's peers, and the one that holds its lock. */
export function auditedChanges(
  view: ClusterView,
  { lock, audits = [] }: ChangeEvidence,
): readonly AuditedChange[] {
  const current = lock?.record ? [noteOfRecord('taken', lock.record)] : [];
  const all = [...new Set(audits.flat()), ...current].sort((a, b) => a.epoch - b.epoch);
  return groupsBy(all, ({ id }) => id).map((notes) => {
    const [first] = notes;
    const last = notes.at(-1) ?? first;
    const latest = notes.filter(({ epoch }) => epoch === last.epoch);
    const release = latest.find(({ did }) => did === 'released');
    const { text } = outcomeOf(latest, last, { lock });
    const isForced = last.procedure === FORCE_UNLOCK;
    const dated = notes.filter(({ at }) => at !== undefined);
    const times = (dated.length > 0 ? dated : notes).map(timeOf).sort();
    return {
      id: first.id,
      cluster: view.cluster,
      procedure: first.procedure,
      target: first.target,
      title: titleOf(view, notes),
      end: release ? endingOf(isForced ? undefined : release.outcome) : 'open',
      problem: problemKinds.find((kind) => kind === release?.outcome),
      result: isForced ? `${text} by ${last.who}` : text,
      reason: notes.find(({ reason }) => reason !== '')?.reason ?? '',
      startedAt: times[0] ?? timeOf(first),
      lastNoteAt: times.at(-1) ?? timeOf(last),
      people: [...new Set(notes.flatMap(({ procedure, who }) => (procedure === FORCE_UNLOCK ? [] : who)))],
    };
  });
}
