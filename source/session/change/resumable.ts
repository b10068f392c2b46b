import { takesNewHosts } from '../../change/procedure.ts';
import { type ChangeKind, isChangeKind, procedures } from '../../change/procedures/index.ts';
import { type LockEvidence, minorityRecordWarning } from '../../lock/consent.ts';
import type { LockRecord } from '../../lock/record.ts';

/** Whether the procedure takes the target and the new hosts of a record. */
const acceptsHosts = (kind: ChangeKind, { target, newHosts = [] }: LockRecord): boolean => {
  const needsTarget = procedures[kind].scope !== 'cluster';
  return (target !== null) === needsTarget && takesNewHosts(procedures[kind], newHosts.length);
};

/** Returns why this console can't resume the change of a record, as far as the lock tells; null if it can. */
export function whyNotResumable(record: LockRecord, evidence: readonly LockEvidence[]): string | null {
  const minorityWarning = minorityRecordWarning(record, evidence);
  if (minorityWarning !== null) return `${minorityWarning} So it can't be resumed.`;
  const { procedure: kind, who } = record;
  if (!isChangeKind(kind) || !acceptsHosts(kind, record))
    return `${who} began this with another version, and this one can't resume it. Nothing was changed now.`;
  const { params, command } = procedures[kind];
  if (params && params.restore({ saved: record.step?.notes ?? {} }) === undefined)
    return `The lock doesn't have the arguments of this ${command}, so it can't be resumed.`;
  return null;
}
