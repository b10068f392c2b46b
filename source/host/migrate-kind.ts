/** Releases up to 0.10.0 stored these variants of a change under kinds of their own. */
const FORMER_KINDS: ReadonlyMap<string, string> = new Map([
  ['add-peers', 'add-peer'],
  ['bootstrap-network', 'bootstrap'],
]);

/** Returns today's name for the kind of a change in a lock record, an audit log or a log. */
export const migrateKind = (stored: string): string => FORMER_KINDS.get(stored) ?? stored;
