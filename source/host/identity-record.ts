import * as z from 'zod';
import { MAX_PEER_ROWS } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import type { PeerRef } from '../weave/peer-report.ts';

/**
 * Who kept a record: this console while it watched (`session`), a peer's weave (`log`), this machine's state folder
 * (`state`), or the lock of a change (`change`).
 */
export const recordSources = ['session', 'log', 'state', 'change'] as const;
export type RecordSource = (typeof recordSources)[number];

/** That a peer had these addresses and host names at the time `wall`, in ms since 1970. */
export type Sighting = PeerRef & {
  readonly addresses: readonly string[];
  readonly wall: number;
  /** When it was first seen there, if that is known. */
  readonly since?: number;
};

export type IdentityRecord = Sighting & { readonly source: RecordSource };

const text = z.string().transform((raw) => clean(raw, 255));
const time = z.number().min(0).max(8e15);

export const sightingSchema = z.object({
  name: z.string().regex(/^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/),
  nickname: text,
  addresses: z.array(text).min(1).max(100).readonly(),
  wall: time,
  since: time.optional(),
});

/** Returns the schema of a list from which damaged rows are dropped. A record is only a help, so none is an error. */
export const usableRows = <Row>(row: z.ZodType<Row>): z.ZodType<readonly Row[]> =>
  z
    .array(z.unknown())
    .max(10 * MAX_PEER_ROWS)
    .catch([])
    .transform((rows) => rows.flatMap((given) => row.safeParse(given).data ?? []));

/** How far a date may be ahead of the clock, in ms. One from the future would outrank all that is seen until then. */
const CLOCK_TOLERANCE = 60_000;

/** A peer has one row for each way to log in to it. Its rows are all compared with each other. */
const MAX_ROWS_OF_PEER = 10;

/** Returns the newest stored sightings of each peer as records, without those that are dated after `wall`. */
export const asRecords = (
  sightings: readonly Sighting[],
  source: RecordSource,
  wall: number,
): readonly IdentityRecord[] => {
  const past = sightings.filter((one) => one.wall < wall + CLOCK_TOLERANCE);
  const newest = new Set(
    [...Map.groupBy(past, ({ name }) => name).values()].flatMap((rows) =>
      rows.sort((a, b) => b.wall - a.wall).slice(0, MAX_ROWS_OF_PEER),
    ),
  );
  return past.filter((one) => newest.has(one)).map((one) => ({ ...one, source }));
};
