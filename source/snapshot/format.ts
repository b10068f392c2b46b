import * as z from 'zod';
import { MAX_LOCK_BYTES, MAX_PEER_ROWS, MAX_REPORT_BYTES } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import { parseLimitedJson } from '../base/text/json.ts';
import { dropSchema } from '../cluster/traffic/drop.ts';
import { dnsResults, pairResults, pathFaults, type TrafficTest } from '../cluster/traffic/traffic-test.ts';
import { problemKinds } from '../host/connection-problem.ts';
import { recordSources, sightingSchema, usableRows } from '../host/identity-record.ts';
import { migrateProblemText } from './migrate.ts';

// The file format of a snapshot: the saved answers of a cluster's hosts, to be opened elsewhere. Such a file may come
// from anybody, so its sizes are limited and its words are checked.

/** The value of the field `format`, which marks a file as a snapshot. */
export const SNAPSHOT_FORMAT = 'weave-console-snapshot';
/** The version of the format. It rises only if a field changes its meaning; new fields are optional. */
export const SNAPSHOT_SCHEMA = 1;
const MAX_LINES = 10_000;

/** The most pairs of a stored traffic test: all those of 500 peers. */
const MAX_PAIRS = 250_000;
/** The most pairs of a test that a snapshot takes along. More would leave no room for the hosts. */
export const MOST_SNAPSHOT_PAIRS = 40_000;

const text = (max: number) => z.string().transform((raw) => clean(raw, max));
/** A word that is safe in a shell. Advice on the screen names these values, and users paste advice into a shell. */
const shellSafeWord = z.string().regex(/^[\w/:][\w./:@+-]{0,299}$/);
const setting = shellSafeWord.optional().catch(undefined);

/**
 * A list that is parsed only up to its first wrong row: an error for each of a million rows takes seconds, and
 * gigabytes.
 */
const list = <Item extends z.ZodType>(item: Item, max: number) =>
  z
    .custom<unknown[]>((value) => Array.isArray(value) && value.length <= max)
    .transform((rows, context) => {
      const parsed: z.output<Item>[] = [];
      for (const [at, row] of rows.entries()) {
        const read = item.safeParse(row);
        if (!read.success) {
          context.issues.push({
            code: 'custom',
            input: row,
            path: [at, ...(read.error.issues[0]?.path ?? [])],
          });
          return z.NEVER;
        }
        parsed.push(read.data);
      }
      return parsed;
    });
const lines = z.custom<readonly string[]>(
  (value) =>
    Array.isArray(value) && value.length <= MAX_LINES && value.every((line) => typeof line === 'string'),
);

/** What is stored in place of an answer that did not come. */
const noAnswer = z.lazy(() =>
  z.object({
    problem: z.object({
      kind: z.enum(problemKinds),
      layer: z.enum(['ssh', 'weave']),
      text: text(2000).transform(migrateProblemText),
      help: text(1000).optional(),
      answered: z.literal(true).optional(),
      unasked: z.literal(true).optional(),
    }),
  }),
);
/** The way in which weave's report was fetched. */
const via = z.enum(['status-port', 'curl', 'weave-report']);

const host = z.lazy(() =>
  z.object({
    address: shellSafeWord,
    /** The settings of the host in the config. */
    settings: z.object({ user: setting, unit: setting, weave: setting, environmentFile: setting }),
    /** Weave's answer to GET /report. */
    report: z.union([
      z.object({ via, took: z.number(), json: z.string().max(MAX_REPORT_BYTES) }),
      z.object({ via, garbled: text(500) }),
      noAnswer,
    ]),
    /** What the probe printed between its first and last line, and the first field of each fact that it knew of. */
    facts: z.union([z.object({ skew: z.number().nullable(), lines, asked: lines.optional() }), noAnswer]),
    /** What the script that reads the lock printed, and the lock file. */
    lock: z.union([z.object({ lines, record: z.string().max(MAX_LOCK_BYTES).nullable() }), noAnswer]),
  }),
);

/** A wall-clock time in ms since 1970, within the range of `Date`. */
const wall = z.number().min(0).max(8e15);

/** The schema of a traffic test as it is stored: in a snapshot, and as the last test of a cluster. */
export const storedTraffic: z.ZodType<TrafficTest> = z.lazy(() =>
  z.object({
    wall,
    tookMs: z.int().nonnegative(),
    isSample: z.boolean(),
    withTcp: z.boolean(),
    hosts: list(
      z.object({
        id: shellSafeWord,
        notTested: text(500).nullable(),
        dns: z.enum(dnsResults),
        faults: list(z.enum(pathFaults), pathFaults.length),
        isStandIn: z.literal(true).optional(),
        rulesDigest: text(50).optional(),
        search: z
          .object({
            method: z.enum(['trace', 'counters']).nullable(),
            failure: text(500).optional(),
            drops: list(dropSchema, 10),
          })
          .optional(),
      }),
      MAX_PEER_ROWS,
    ),
    pairs: list(
      z.object({
        from: shellSafeWord,
        to: shellSafeWord,
        result: z.enum(pairResults),
        rttMs: z.number().nonnegative().nullable(),
        isPingBlocked: z.literal(true).optional(),
        isUnlinked: z.literal(true).optional(),
      }),
      MAX_PAIRS,
    ),
    failedBefore: list(shellSafeWord, MAX_PEER_ROWS).optional(),
  }),
);

const event = z.object({
  wall,
  severity: z.enum(['good', 'info', 'warning', 'critical']).catch('info'),
  text: text(500),
});

const heading = z.object({ format: z.literal(SNAPSHOT_FORMAT), schema: z.int().min(1) });

const snapshot = z.lazy(() =>
  heading.extend({
    /** The version of weave-console that wrote the file. */
    version: text(60),
    at: z.iso.datetime(),
    cluster: text(200),
    events: list(event, MAX_LINES).default([]),
    /**
     * The last traffic test from the machine that took the snapshot. If it is invalid, the snapshot opens without it.
     */
    traffic: storedTraffic.optional().catch(undefined),
    /** Who the missing hosts were. */
    records: usableRows(sightingSchema.extend({ source: z.enum(recordSources) })).optional(),
    hosts: list(host, MAX_PEER_ROWS).refine(
      (all) => all.length > 0 && new Set(all.map(({ address }) => address)).size === all.length,
    ),
  }),
);

/**
 * What the hosts of a cluster answered at one moment. The answers are raw text that is not safe to print: parse
 * them with functions such as `restorePoll` and `restoreReading`.
 */
export type Snapshot = z.infer<typeof snapshot>;
/** The stored answers of one host: weave's report, the output of the probe, and the lock. */
export type SnapshotHost = z.infer<typeof host>;

/** Returns the content of the file for a snapshot. */
export const snapshotText = (taken: Snapshot): string => `${JSON.stringify(taken, null, 1)}\n`;

/** Parses and validates a snapshot file. If it can't be used, `why` has the reason as a clause for the user. */
export const parseSnapshot = (raw: string): Snapshot | { readonly why: string } => {
  const foreign = { why: 'it is not a snapshot of weave-console' };
  if (!raw.includes(SNAPSHOT_FORMAT)) return foreign;
  const value = parseLimitedJson(raw);
  if (value === undefined) return { why: 'it is damaged or cut off. Copy it again' };
  const schema = heading.safeParse(value).data?.schema;
  if (schema === undefined) return foreign;
  if (schema > SNAPSHOT_SCHEMA) return { why: `it has format ${schema}. Open it with a newer weave-console` };
  const { data, error } = snapshot.safeParse(value);
  return data ?? { why: `it is damaged: the field ${error?.issues[0]?.path.join('.')} does not fit` };
};

/** Formats the time at which a snapshot was taken, as in `2025-03-01 14:05 UTC`. */
export const formatSnapshotTime = ({ at }: Snapshot): string => `${at.slice(0, 16).replace('T', ' ')} UTC`;
