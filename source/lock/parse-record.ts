import * as z from 'zod';
import { clean } from '../base/text/clean.ts';
import { tryParseJson } from '../base/text/json.ts';
import { unpackHookLists } from './hook-lists.ts';
import { migrateRecord, schemaOfFormat } from './migrate.ts';
import { cleanText, type LockRecord, RECORD_SCHEMA } from './record.ts';

/** The result of parsing a lock file. `isNewer`: it has a later format, so it is never replaced. */
export type ParsedRecord =
  | { readonly kind: 'record'; readonly record: LockRecord }
  | { readonly kind: 'absent' }
  | { readonly kind: 'broken'; readonly why: string; readonly isNewer?: true };

const broken = (why: string): ParsedRecord => ({ kind: 'broken', why });

const withFormatNumber = z.object({ schema: z.int().min(1) });

const withPackedHooks = z.object({
  packedHooks: z.record(cleanText(100), z.array(cleanText(1000)).max(1000)).optional(),
});

/** Returns a record with the lists of hooks that were stored beside it. */
function unpacked(lock: LockRecord, { packedHooks }: z.infer<typeof withPackedHooks>): LockRecord {
  if (!packedHooks || !lock.step) return lock;
  const notes = { ...lock.step.notes, ...unpackHookLists(packedHooks, lock.peers) };
  return { ...lock, step: { ...lock.step, notes } };
}

/** Parses a record; `raw` is null if there is no file. An empty file is broken, not absent. */
export const parseLockRecord = (raw: string | null): ParsedRecord => {
  if (raw === null) return { kind: 'absent' };
  if (raw.trim() === '') return broken('the file is empty');
  const value = tryParseJson(raw);
  if (value === undefined) return broken('it is not JSON');
  const schema = withFormatNumber.safeParse(value).data?.schema;
  if (schema === undefined) return broken('it is not a record of weave-console');
  if (schema > RECORD_SCHEMA)
    return {
      kind: 'broken',
      isNewer: true,
      why:
        `it has format ${schema} (field schema), written by a newer weave-console. ` +
        'Use that one to resume or unlock it',
    };
  const read = schemaOfFormat(schema).safeParse(value);
  if (!read.success)
    return broken(`its field ${clean(read.error.issues[0]?.path.join('.') ?? '', 60)} does not fit`);
  const packed = withPackedHooks.safeParse(value);
  if (!packed.success) return broken('its field packedHooks does not fit');
  return { kind: 'record', record: migrateRecord(unpacked(read.data, packed.data), schema) };
};
