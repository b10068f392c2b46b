import * as z from 'zod';
import { clean } from '../base/text/clean.ts';
import { sightingSchema, usableRows } from '../host/identity-record.ts';
import type { HostAddress } from '../host/inventory.ts';
import { handover } from '../journal/handover.ts';
import { PLAIN_HOOK_LISTS, packHookLists, splitHookLists } from './hook-lists.ts';

// The lock record is a JSON file on each peer. It says who holds the cluster's lock, for which change, and how far that
// change has come, so that another console can resume it. This file has its schema and its serialiser.

/** The format that is written. `migrate.ts` converts the earlier ones. */
export const RECORD_SCHEMA = 4;

/** The schema of lock ids and session names. */
const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{5,63}$/);
export const cleanText = (max: number) => z.string().transform((raw) => clean(raw, max));
const count = z.number().int().nonnegative();
const list = z.array(cleanText(255)).max(1000).readonly();
const peers = z.array(cleanText(255)).min(1).max(1000).readonly();
const notes = z.record(cleanText(100), list).readonly();
/** The schema of a step's number, as in "step 3 of 5". */
const place = z.object({ index: count, of: count }).readonly();

/** What a change is doing now, for those who watch. No decision about the lock or a resume rests on it. */
const activity = z
  .object({
    /** The title that the operator sees. */
    title: cleanText(200),
    /** On a patch day, the number of the current host, which the operator sees in place of that of the step. */
    host: place.optional(),
    /** The hosts in their turn, by the addresses at which the peers dial them; `all` for all `peers`. */
    turn: z.union([z.literal('all'), list]),
    /** Since when these are the hosts in their turn, by the clock of the console. */
    since: z.iso.datetime(),
    /** Whether the change has begun to write files. */
    edits: z.boolean(),
    /** The title of the step that has failed, until the operator decides how to go on. */
    failedStep: cleanText(200).optional(),
  })
  .readonly();

export const stepSchema = z
  .object({
    /** The internal position: step `index` of `of`, where a step that is repeated per host counts each time. */
    index: count,
    of: count,
    /** Whoever resumes finds the step by this. */
    id: cleanText(100),
    /** The step number as people see it. */
    place,
    /**
     * Which commands may have been sent: `nothing`, only those of `earlier` steps, or also that of `this` step.
     * It is written to a majority before the first command goes out.
     */
    sent: z.enum(['nothing', 'earlier', 'this']),
    /** Data for whoever resumes the change on another machine, up to `NOTES_LIMIT`. */
    notes: notes.optional(),
    /** The progress in words. It is only for people, so a record is readable without it. */
    handover: handover.optional().catch(undefined),
    activity: activity.optional().catch(undefined),
  })
  .readonly();

/** The most characters of a reason that the peers keep. The log of the change has all of it. */
export const MAX_REASON = 500;

export const recordSchema = z
  .object({
    /** The id of the lock. It stays the same when somebody resumes or takes over. */
    id: name,
    /** Starts at 1, plus 1 for each takeover. */
    epoch: count.min(1),
    /** The name of the holder's session. It tells two sessions apart that resume at the same time. */
    session: name,
    cluster: cleanText(200),
    /** `user@host` on the console's machine. */
    who: cleanText(200),
    /** SSH user on the peers. */
    user: cleanText(100),
    version: cleanText(60),
    procedure: cleanText(100),
    /** Null for a change of the whole cluster. */
    target: cleanText(255).nullable(),
    /** The hosts that the change adds, if its command names any after the target. */
    newHosts: peers.optional(),
    /** Null before the first step. */
    step: stepSchema.nullable(),
    /** Reason or ticket number. */
    reason: cleanText(MAX_REASON),
    /** When the lock was taken, by the clock of the first peer. It is shown, never compared. */
    startedAt: cleanText(60),
    /** The last heartbeat number when this was written. */
    beat: count,
    /** The peers that vote: those from before the change, and those after it. */
    peers,
    /** The order in which the change takes its hosts, as positions in `peers`. */
    order: z.array(count).max(1000).readonly().optional(),
    /** Who the `peers` were when the lock was taken, for a console that never saw them. */
    identities: usableRows(sightingSchema.extend({ id: cleanText(255) })).optional(),
    /** The addresses of `target` and `newHosts` in the peers' network, for a console that calls them otherwise. */
    addresses: z.array(cleanText(255)).max(1000).readonly().optional().catch(undefined),
    /** The peer name of `target`, which tells it from a later installation at its address. */
    peerName: sightingSchema.shape.name.optional().catch(undefined),
    /** Set if a person continued without a majority: the peers that hold the lock. */
    survivors: peers.nullable(),
  })
  .readonly();

/** The number of a step as people see it: `index` of `of`. Index 0 is the pre-check, and `of` + 1 the final check. */
export type StepPosition = z.infer<typeof place>;
/** The step that a change is at, as its lock record stores it. */
export type LockStep = z.infer<typeof stepSchema>;
/** The content of `lock.json` on each peer: who holds the lock, for which change. All text is cleaned. */
export type LockRecord = z.infer<typeof recordSchema>;

/** The key in a step's `notes` that is set once the change has switched to its rollback. */
export const ROLLBACK_NOTE = 'rolling-back';

/** Formats a position as `step 3 of 5` or `final check`; empty before the first step. */
export const formatStepPosition = ({ index, of }: StepPosition): string => {
  if (index === 0) return '';
  if (index > of) return 'final check';
  return `step ${index} of ${of}`;
};

export const formatHostPosition = ({ index, of }: StepPosition): string => `host ${index} of ${of}`;

/** Formats how far the change of a record has come, in the words that its operator sees; empty before the first step. */
export function formatPosition({ step }: Pick<LockRecord, 'step'>): string {
  if (step === null) return '';
  return step.activity?.host ? formatHostPosition(step.activity.host) : formatStepPosition(step.place);
}

/**
 * Returns the hosts of a change, in the order in which it takes them; null if the record doesn't say. The steps before
 * the recorded one count as done, so with other hosts or another order, some would be left out.
 */
export const recordedHosts = ({ peers, order }: LockRecord): readonly HostAddress[] | null =>
  order?.length ? order.flatMap((position) => peers[position] ?? []) : null;

/** Returns the peers that were missing when a person continued without a majority. */
export const excludedPeers = ({ peers, survivors }: LockRecord): readonly HostAddress[] =>
  survivors === null ? [] : peers.filter((peer) => !survivors.includes(peer));

/**
 * The maximum JSON length of the saved state (`notes`) in a lock record. A lock file is read only up to 64 KiB.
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
  const plain = { ...identityFields(lock), ...lock };
  const [hookLists, others] = splitHookLists(lock.step?.notes ?? {});
  if (JSON.stringify(hookLists).length <= PLAIN_HOOK_LISTS) return JSON.stringify(plain);
  return JSON.stringify({
    ...plain,
    step: { ...lock.step, notes: others },
    packedHooks: packHookLists(hookLists, lock.peers),
  });
};

/**
 * Returns the start of a serialised lock record: its schema, id, epoch and session. The lock scripts
 * recognise this session's record by that prefix. The closing brace becomes a comma, since more fields follow:
 * `{"schema":4,"id":"ID","epoch":1,"session":"NAME",`
 */
export const recordPrefix = (lock: Identity): string =>
  `${JSON.stringify(identityFields(lock)).slice(0, -1)},`;

/** Returns the token that identifies a session's lease. It is the first line of the lease file on a peer. */
export const leaseToken = ({ id, epoch, session }: Identity): string => `${id}:${epoch}:${session}`;

/** Whether the change of this record may have sent a command to a host. */
export const mayHaveChanged = ({ step: at }: Pick<LockRecord, 'step'>): boolean =>
  at !== null && at.sent !== 'nothing';
