import * as z from 'zod';
import { migrateKind } from '../host/migrate-kind.ts';
import { type LockRecord, type LockStep, recordSchema, stepSchema } from './record.ts';

// Converts lock records of the formats 1 to 3 to format 4. It spells out the kinds, step ids and keys of the saved
// state, because old records keep them whatever the procedures call them later.

/** Format 1 lacks `sent` and `place`. */
const storedSchema = z.lazy(() =>
  recordSchema.unwrap().extend({ step: stepSchema.unwrap().partial({ sent: true, place: true }).nullable() }),
);

/** Reads a record of format 1 or 2 in today's shape. `toFormat3` then converts what its step says. */
const oldRecordSchema = z.lazy(() =>
  storedSchema.transform(
    ({ step, ...old }): LockRecord => ({
      ...old,
      // The suffixes kept consoles from resuming what they would have misread.
      procedure: migrateKind(old.procedure.replace(/(?:\.[234])+$/, '')),
      step: step && {
        ...step,
        place: step.place ?? { index: step.index, of: step.of },
        // Assume that the command was sent, except at the very start.
        sent: step.sent ?? (step.index === 1 && old.epoch === 1 ? 'nothing' : 'this'),
      },
    }),
  ),
);

type Notes = NonNullable<LockStep['notes']>;
type OldRecord = LockRecord & { readonly step: LockStep & { readonly notes: Notes } };

/** Returns the fields of a record's step that must change, if any. */
type Conversion = (record: OldRecord) => Partial<OldRecord['step']> | false;

/** Format 1 had a person type the nickname to confirm a step that can't be undone. */
const confirmWord: Conversion = ({ step: { notes } }) =>
  notes.nickname !== undefined && { notes: { word: notes.nickname, ...notes } };

/** In 0.1.0 a restart had no arguments, and always waited for work on the host. */
const restartArguments: Conversion = ({ procedure, step: { notes } }) =>
  /^restart-(?:peer|all)$/.test(procedure) && { notes: { 'arg:maintenance': ['true'], ...notes } };

/** In 0.2.0 the peers forgot a dead host before its replacement started. That start must not count as done. */
const lateForget: Conversion = ({ procedure, step: { id, notes } }) =>
  procedure === 'replace-dead-peer' &&
  id.startsWith('forget:') &&
  notes['forgets-late'] === undefined && { id: 'launch', sent: 'earlier' };

/** Up to 0.6.0 a reset tested the traffic before its stop. That stop must not count as done. */
const urgentStop: Conversion = ({ procedure, step: { id, sent } }) =>
  procedure === 'wipe-peer' && id === 'traffic' && sent === 'nothing' && { id: 'preflight' };

/** The drain was sent as a part of its stop. Only the stop notes an outage, so without one it has yet to be sent. */
const onlyDrained: Conversion = ({ step: { id, sent, notes } }) =>
  sent === 'this' &&
  notes['hook-before-stop'] !== undefined &&
  /^(?:stop(?::.+)?|(?:restart|apply)(?:-back)?(?:-again)?)$/.test(id) &&
  !notes.outages?.some((line) => line.includes(` open ${id} `)) && { sent: 'earlier' };

/** Returns one list of a host's applications. Up to 0.7.0, only `attached` had the containers' addresses. */
function mergedBaseline(notes: Notes, host: string): Notes {
  const [head, lines, attached] = ['baseline', 'applications', 'attached'].map(
    (key) => notes[`${key}:${host}`],
  );
  const hasAttached = (notes[`attached-count:${host}`]?.[0] ?? '0') !== '0';
  const isOnHost = notes['applications-on-hosts'] !== undefined && lines === undefined;
  if (isOnHost || (head === undefined && !hasAttached)) return {};

  // A container is `ID NAME METHOD ADDRESSES` here, and `MARK ID NAME UNIT TRAITS ROLE METHOD ADDRESSES` in the list.
  const containers = (attached ?? []).map((line) => line.split(' '));
  const listed = (lines ?? []).map((line) => line.split(' '));
  const mark = head?.[0] === 'elsewhere' ? 'owed' : 'expected';
  const unlisted = containers
    .filter(([, name]) => !listed.some((words) => words.length >= 5 && words[2] === name))
    .map(([id = '', name = '']) => [mark, id, name, '-', '-a']);
  const merged = [...listed, ...unlisted].map((words) => {
    const attachment = words.length === 5 ? containers.find(([id]) => id === words[1]) : undefined;
    return attachment ? [...words, 'service', ...attachment.slice(2)] : words;
  });
  // 0.7.0 marked in the list what a person had gone on without.
  const waived = merged.flatMap(([word, unit = '', name = unit]) => (word === 'waived' ? name : []));
  const isPartial = (head && !lines) || (hasAttached && !attached);
  const times = head ?? ['open', '0', '-'];
  const accepted = `accepted-out:${host}`;
  return {
    [`baseline:${host}`]: isPartial ? [...times.slice(0, 3), 'partial'] : times,
    [`applications:${host}`]: merged.map((words) => words.join(' ').replace(/^waived /, 'owed ')),
    ...(waived.length > 0 && { [accepted]: [...(notes[accepted] ?? []), ...waived] }),
  };
}

const baselines: Conversion = ({ step: { notes } }) => {
  const hosts = Object.keys(notes).flatMap((key) => /^(?:baseline|attached-count):(.+)/.exec(key)?.[1] ?? []);
  return { notes: Object.assign({}, notes, ...hosts.map((host) => mergedBaseline(notes, host))) };
};

/** 0.7.0 listed the hosts with applications that take their time, in place of a flag. */
const slowApplications: Conversion = ({ step: { notes } }) =>
  (notes['application-hosts'] ?? []).length > 0 && { notes: { ...notes, 'applications-awaited': ['yes'] } };

const withoutObsoleteNotes: Conversion = ({ step: { notes } }) => ({
  notes: Object.fromEntries(
    Object.entries(notes).filter(([key]) => !/^attached(?:-count)?:|^forgets-late$/.test(key)),
  ),
});

/** Each gets the result of the one before. To move a record to another step, give it that step's `id`. */
const CONVERSIONS: readonly Conversion[] = [
  confirmWord,
  restartArguments,
  lateForget,
  urgentStop,
  onlyDrained,
  baselines,
  slowApplications,
  withoutObsoleteNotes,
];

/** Converts the step and the saved state of a record that `oldRecordSchema` has read. */
function toFormat3(record: LockRecord): LockRecord {
  if (record.step === null) return record;
  const { notes = {} } = record.step;
  // In format 1 a sync had no target, but noted the host to copy from.
  const target = record.target ?? (record.procedure === 'align' ? notes.reference?.[0] : null) ?? null;
  let step = { ...record.step, notes };
  for (const convert of CONVERSIONS) step = { ...step, ...convert({ ...record, step }) };
  return { ...record, target, step };
}

/** 0.11.0 edited the file with the list first, in a step of its own. That edit is now the last, and is made anew. */
const toFormat4 = (record: LockRecord): LockRecord =>
  record.step?.id === 'retire-lines-1'
    ? { ...record, step: { ...record.step, id: 'retire-lines-2', sent: 'earlier' } }
    : record;

/** Returns the schema that reads a record of this format in today's shape. */
export const schemaOfFormat = (format: number) => (format < 3 ? oldRecordSchema : recordSchema);

/** Converts what a record of this format says, once `schemaOfFormat` has read it. */
export function migrateRecord(record: LockRecord, format: number): LockRecord {
  const third = format < 3 ? toFormat3(record) : record;
  return format < 4 ? toFormat4(third) : third;
}
