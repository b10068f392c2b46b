import * as z from 'zod';
import { clean } from '../base/text/clean.ts';
import { tryParseJson } from '../base/text/json.ts';
import { sightingSchema, usableRows } from '../host/identity-record.ts';
import type { HostAddress } from '../host/inventory.ts';
import { handover } from '../journal/handover.ts';
import { PLAIN_HOOK_LISTS, packHookLists, splitHookLists, unpackHookLists } from './hook-lists.ts';

// The lock record is a JSON file on each peer. It says who holds the cluster's lock, for which change, and how far that
// change has come, so that another console can resume it. This file has its schema, its parser and its serialiser.

/** The format that is written. Every earlier one is read, too. */
const RECORD_SCHEMA = 2;

/**
 * Ends the stored `procedure` of a record that `needsNewerReader`. Earlier releases don't resume a procedure that they
 * don't know. A new format number would do that too, but the lock's scripts know a session's record by its format.
 */
const NEWER_READER_SUFFIX = '.2';
/** The same for a record that `runsHooks`. Releases up to 0.7.0 know only the first suffix. */
const HOOKS_SUFFIX = '.3';
/** The same for a record with `packedHooks`, which 0.8.0 would take for one without hooks. */
const PACKED_SUFFIX = '.4';

/** The schema of lock ids and session names. */
const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{5,63}$/);
const text = (max: number) => z.string().transform((raw) => clean(raw, max));
const count = z.number().int().nonnegative();
const list = z.array(text(255)).max(1000).readonly();
const peers = z.array(text(255)).min(1).max(1000).readonly();
const notes = z.record(text(100), list).readonly();
/** The schema of a step's number, as in "step 3 of 5". */
const place = z.object({ index: count, of: count }).readonly();

const step = z
  .object({
    /** The internal position: step `index` of `of`, where a step that is repeated per host counts each time. */
    index: count,
    of: count,
    id: text(100),
    /** The step number as people see it. Missing in records of older versions. */
    place: place.optional(),
    /**
     * Which commands may have been sent: `nothing`, only those of `earlier` steps, or also that of `this` step.
     * It is written to a majority before the first command goes out.
     */
    sent: z.enum(['nothing', 'earlier', 'this']),
    /** Data for whoever resumes the change on another machine, up to `NOTES_LIMIT`. */
    notes: notes.optional(),
    /** Set if releases up to 0.4.0 would misread the `notes`. */
    needsNewerReader: z.literal(true).optional(),
    /** Set if the change runs hooks, which releases up to 0.7.0 would leave out. */
    runsHooks: z.literal(true).optional(),
    /** The progress in words. It is only for people, so a record is readable without it. */
    handover: handover.optional().catch(undefined),
  })
  .readonly();

const record = z
  .object({
    /** The id of the lock. It stays the same when somebody resumes or takes over. */
    id: name,
    /** Starts at 1, plus 1 for each takeover. */
    epoch: count.min(1),
    /** The name of the holder's session. It tells two sessions apart that resume at the same time. */
    session: name,
    cluster: text(200),
    /** `user@host` on the console's machine. */
    who: text(200),
    /** SSH user on the peers. */
    user: text(100),
    version: text(60),
    procedure: text(100).transform((kind) =>
      [NEWER_READER_SUFFIX, HOOKS_SUFFIX, PACKED_SUFFIX].reduce(
        (bare, suffix) => bare.replace(suffix, ''),
        kind,
      ),
    ),
    /** Null for a change of the whole cluster. */
    target: text(255).nullable(),
    /** The hosts that the change adds, if its command names any after the target. */
    newHosts: peers.optional(),
    /** Null before the first step. */
    step: step.nullable(),
    /** Reason or ticket number. */
    reason: text(500),
    /** When the lock was taken, by the clock of the first peer. It is shown, never compared. */
    startedAt: text(60),
    /** The last heartbeat number when this was written. */
    beat: count,
    /** The peers that vote: those from before the change, and those after it. */
    peers,
    /** The order in which the change takes its hosts, as positions in `peers`. Missing up to 0.3.0. */
    order: z.array(count).max(1000).readonly().optional(),
    /** Who the `peers` were when the lock was taken, for a console that never saw them. Missing up to 0.4.0. */
    identities: usableRows(sightingSchema.extend({ id: text(255) })).optional(),
    /** The addresses of `target` and `newHosts` in the peers' network, for a console that calls them otherwise. Missing up to 0.5.0. */
    addresses: z.array(text(255)).max(1000).readonly().optional().catch(undefined),
    /** The peer name of `target`, which tells it from a later installation at its address. Missing up to 0.6.0. */
    peerName: sightingSchema.shape.name.optional().catch(undefined),
    /** Set if a person continued without a majority: the peers that hold the lock. */
    survivors: peers.nullable(),
  })
  .readonly();

/** The number of a step as people see it: `index` of `of`. Index 0 is the pre-check, and `of` + 1 the final check. */
export type StepPosition = z.infer<typeof place>;
/** The step that a change is at, as its lock record stores it. */
export type LockStep = z.infer<typeof step>;
/** The content of `lock.json` on each peer: who holds the lock, for which change. All text is cleaned. */
export type LockRecord = z.infer<typeof record>;

/** The key in a step's `notes` that is set once the change has switched to its rollback. */
export const ROLLBACK_NOTE = 'rolling-back';

/** Returns the position of a step as people see it. For a record of an older version, that is the raw step number. */
export const stepPosition = ({ place, index, of }: LockStep): StepPosition => place ?? { index, of };

/** Formats a position as `step 3 of 5` or `final check`; empty before the first step. */
export const formatStepPosition = ({ index, of }: StepPosition): string => {
  if (index === 0) return '';
  if (index > of) return 'final check';
  return `step ${index} of ${of}`;
};

/**
 * Sorts hosts as the console that began the change had them. The steps before the recorded one count as done, so with
 * the order of another config, some hosts would be left out. A record without an order changes nothing.
 */
export const inRecordedOrder = <Host extends { readonly address: HostAddress }>(
  hosts: readonly Host[],
  { peers, order = [] }: LockRecord,
): readonly Host[] => {
  const ranks = new Map(order.map((position, rank) => [peers[position], rank]));
  const rankOf = ({ address }: Host): number => ranks.get(address) ?? order.length;
  return hosts.toSorted((a, b) => rankOf(a) - rankOf(b));
};

/** Returns the peers that were missing when a person continued without a majority. */
export const excludedPeers = ({ peers, survivors }: LockRecord): readonly HostAddress[] =>
  survivors === null ? [] : peers.filter((peer) => !survivors.includes(peer));

/** The result of parsing a lock file. `isNewer`: a later release wrote it, so it is never replaced. */
export type ParsedRecord =
  | { readonly kind: 'record'; readonly record: LockRecord }
  | { readonly kind: 'absent' }
  | { readonly kind: 'broken'; readonly why: string; readonly isNewer?: true };

const broken = (why: string): ParsedRecord => ({ kind: 'broken', why });

const withFormatNumber = z.object({ schema: z.number() });

const withPackedHooks = z.object({
  packedHooks: z.record(text(100), z.array(text(1000)).max(1000)).optional(),
});

/** Returns a record with the lists of hooks that were stored beside it. */
function unpacked(lock: LockRecord, stored: unknown): ParsedRecord {
  const read = withPackedHooks.safeParse(stored);
  if (!read.success) return broken('its field packedHooks does not fit');
  const { packedHooks } = read.data;
  if (!packedHooks || !lock.step) return { kind: 'record', record: lock };
  const all = { ...lock.step.notes, ...unpackHookLists(packedHooks, lock.peers) };
  return { kind: 'record', record: { ...lock, step: { ...lock.step, notes: all } } };
}

/** The schema of a record of format 1, which converts it to the current format. */
const format1Schema = z.lazy(() =>
  record
    .unwrap()
    .extend({ step: step.unwrap().omit({ sent: true }).nullable() })
    .transform(({ step: oldStep, ...old }): LockRecord => {
      if (oldStep === null) return { ...old, step: null };
      const { notes = {} } = oldStep;
      return {
        ...old,
        // In format 1 a sync had no target, but noted the host to copy from.
        target: old.target ?? notes.reference?.[0] ?? null,
        step: {
          ...oldStep,
          // Format 1 did not say whether the command of a step was sent. Assume so, except at the very start.
          sent: oldStep.index === 1 && old.epoch === 1 ? 'nothing' : 'this',
          // `word` is what a person types to confirm a step that can't be undone. In format 1 it was the nickname.
          notes: notes.nickname === undefined ? notes : { ...notes, word: notes.nickname },
        },
      };
    }),
);

/** Parses a record; `raw` is null if there is no file. An empty file is broken, not absent. */
export const parseLockRecord = (raw: string | null): ParsedRecord => {
  if (raw === null) return { kind: 'absent' };
  if (raw.trim() === '') return broken('the file is empty');
  const value = tryParseJson(raw);
  if (value === undefined) return broken('it is not JSON');
  const schema = withFormatNumber.safeParse(value).data?.schema;
  if (schema !== undefined && schema > RECORD_SCHEMA)
    return {
      kind: 'broken',
      isNewer: true,
      why:
        `it has format ${schema} (field schema), written by a newer weave-console. ` +
        'Use that one to resume or unlock it',
    };
  if (schema !== 1 && schema !== RECORD_SCHEMA) return broken('it is not a record of weave-console');
  const read = (schema === 1 ? format1Schema : record).safeParse(value);
  if (read.success) return unpacked(read.data, value);
  const where = clean(read.error.issues[0]?.path.join('.') ?? '', 60);
  return broken(where === '' ? 'it does not fit its format' : `its field ${where} does not fit`);
};

/**
 * The maximum JSON length of the saved state (`notes`) in a lock record. A command line is limited to 128 KiB, and
 * quoting makes the text longer.
 */
export const NOTES_LIMIT = 16_384;

/**
 * Returns a change's saved state (`notes`) as a lock record can store it: cleaned, with at most 1000 values of 255
 * characters per key, and without the longest entries if the total exceeds `NOTES_LIMIT`. The lists of hooks
 * always stay.
 */
export const boundedNotes = (given: NonNullable<LockStep['notes']>): NonNullable<LockStep['notes']> => {
  const [hookLists, others] = splitHookLists(given);
  const cleaned = Object.entries(others)
    .map(
      ([key, values]) => [clean(key, 100), values.slice(0, 1000).map((value) => clean(value, 255))] as const,
    )
    .map((entry) => ({ entry, length: JSON.stringify(entry).length }))
    .sort((a, b) => a.length - b.length);
  let room = NOTES_LIMIT - Math.min(JSON.stringify(hookLists).length, PLAIN_HOOK_LISTS);
  const kept = [];
  for (const { entry, length } of cleaned) {
    if (length > room) break;
    room -= length;
    kept.push(entry);
  }
  return { ...Object.fromEntries(kept), ...hookLists };
};

/** The maximum JSON length of the `identities` in a lock record, which is written again at every step. */
const IDENTITIES_LIMIT = 12_288;

/** Returns as many of these rows as a lock record has room for, from the first on. */
export const boundedIdentities = <Row>(rows: readonly Row[]): readonly Row[] => {
  let length = 0;
  return rows.filter((row) => {
    length += JSON.stringify(row).length + 1;
    return length <= IDENTITIES_LIMIT;
  });
};

type Identity = Pick<LockRecord, 'id' | 'epoch' | 'session'>;

const identityFields = ({ id, epoch, session }: Identity) => ({ schema: RECORD_SCHEMA, id, epoch, session });

/** Serialises a record as one line of JSON without a newline. The text starts with `recordPrefix`. */
export const serializeRecord = (lock: LockRecord): string => {
  const procedure =
    lock.procedure +
    (lock.step?.needsNewerReader ? NEWER_READER_SUFFIX : '') +
    (lock.step?.runsHooks ? HOOKS_SUFFIX : '');
  const plain = { ...identityFields(lock), ...lock, procedure };
  const [hookLists, others] = splitHookLists(lock.step?.notes ?? {});
  if (JSON.stringify(hookLists).length <= PLAIN_HOOK_LISTS) return JSON.stringify(plain);
  return JSON.stringify({
    ...plain,
    procedure: procedure + PACKED_SUFFIX,
    step: { ...lock.step, notes: others },
    packedHooks: packHookLists(hookLists, lock.peers),
  });
};

/**
 * Returns the start of a serialised lock record: its schema, id, epoch and session. The lock scripts
 * recognise this session's record by that prefix. The closing brace becomes a comma, since more fields follow:
 * `{"schema":2,"id":"ID","epoch":1,"session":"NAME",`
 */
export const recordPrefix = (lock: Identity): string =>
  `${JSON.stringify(identityFields(lock)).slice(0, -1)},`;

/** Returns the token that identifies a session's lease. It is the first line of the lease file on a peer. */
export const leaseToken = ({ id, epoch, session }: Identity): string => `${id}:${epoch}:${session}`;

/** Whether the change of this record may have sent a command to a host. */
export const mayHaveChanged = ({ step: at }: Pick<LockRecord, 'step'>): boolean =>
  at !== null && at.sent !== 'nothing';
