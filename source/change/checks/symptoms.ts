import type { HostAddress } from '../../host/inventory.ts';

/** The checks that see only a symptom. `findings/likely-cause.ts` knows them by these ids, and names the cause. */
export type SymptomId =
  | 'all-report'
  | 'all-there'
  | 'answers'
  | 'at-most-one-ring'
  | 'come-back'
  | 'copy-encrypts'
  | 'electors'
  | 'encrypts'
  | 'full-mesh'
  | 'heir'
  | 'host-reached'
  | 'majority'
  | 'most-answer'
  | 'names-unique'
  | 'no-partition'
  | 'nothing-pending'
  | 'others-agree'
  | 'own-list'
  | 'owners-in-sight'
  | 'peers-known'
  | 'quorum-fits'
  | 'runs'
  | 'same-lists'
  | 'same-ring'
  | 'strangers'
  | 'tokens'
  | 'told'
  | 'whole-list';

/** Returns the id for such a check, so that the compiler notices if it is renamed. */
export const symptomId = (id: SymptomId, host?: HostAddress): string =>
  host === undefined ? id : `${id}:${host}`;
