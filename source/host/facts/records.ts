import { MAX_TOMBSTONES } from '../../base/limits.ts';
import { type JobRecord, parseJobRecord } from '../job.ts';
import { type LoggedChange, readLoggedChange } from '../logged-change.ts';
import { type ProbeFields, parseYesNo } from '../probe-fields.ts';
import { readTombstone, type Tombstone } from '../tombstone.ts';
import { allOf, type Disguise, drop, eachInList, keep, pseudonym } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, knownIfParsed, unknownFact } from './known.ts';

// What changes have left in the state folder of a host.

/** One unreadable line makes all tombstones unknown, since a missing one could let `weave rmpeer` run twice. */
function readTombstones(fields: ProbeFields): Known<readonly Tombstone[]> {
  if (fields.first('reclaimed-known') !== 'yes') return fields.unknown('reclaimed');
  const lines = fields.all('reclaimed').filter((line) => line.trim() !== '');
  if (lines.length > MAX_TOMBSTONES)
    return unknownFact(`the file of reclaimed peers there has more than ${MAX_TOMBSTONES} lines`);
  const tombstones = lines.flatMap((line) => readTombstone(line) ?? []);
  return tombstones.length === lines.length
    ? knownFact(tombstones)
    : unknownFact('the file of reclaimed peers there has a line that can not be read');
}

/** The time and the state stay. They follow the peer name, the address and the nickname. */
const disguiseTombstone: Disguise = (text, { alias }) =>
  text
    .split(/\s+/)
    .map((word, at) => (at >= 3 && /^(?:\d+|marked|begun)$/.test(word) ? word : alias(word)))
    .join(' ');

/** The tombstones of the peers that were removed as dead. */
export const reclaimed = defineFact({
  subject: 'removals',
  readWhen: 'always',
  fields: { reclaimed: disguiseTombstone, 'reclaimed-known': keep },
  example: ['reclaimed-known yes'],
  read: readTombstones,
});

/** The kind and the outcome stay. */
const disguiseChange: Disguise = (text, pseudonyms) => {
  const [id = '', kind, outcome, ...hosts] = text.split(/\s+/);
  const lists = hosts.map((list) => eachInList(pseudonym)(list, pseudonyms));
  return [pseudonyms.alias(id), kind, outcome, ...lists].join(' ');
};

const MAX_CHANGES = 100;

function withPassword(change: LoggedChange, lines: readonly string[]): LoggedChange {
  const password = (['same', 'other'] as const).find((word) => lines.includes(`${change.id} ${word}`));
  return password ? { ...change, password } : change;
}

/** The changes in the audit log, oldest first. */
export const changes = defineFact<readonly LoggedChange[]>({
  subject: 'removals',
  readWhen: 'always',
  fields: { change: disguiseChange, 'change-password': (text, { alias }) => text.replace(/^\S+/, alias) },
  example: [],
  read: (fields) =>
    knownFact(
      fields
        .all('change')
        .slice(-MAX_CHANGES)
        .flatMap((line) => readLoggedChange(line) ?? [])
        .map((change) => withPassword(change, fields.all('change-password'))),
    ),
  ifSilent: () => knownFact([]),
  restsOn: reclaimed,
});

/** The lines in which a change has saved added names and addresses. */
export const keptAdditions = defineFact<readonly string[]>({
  subject: 'names',
  readWhen: 'names',
  fields: { kept: drop },
  example: [],
  read: (fields) => knownFact(fields.all('kept')),
  ifSilent: () => knownFact([]),
});

/** The record of the host's last job; null if it has run none. */
export const job = defineFact<JobRecord | null>({
  subject: 'job',
  readWhen: 'job',
  fields: allOf('job job-absent', drop),
  example: ['job-absent yes'],
  read: (fields) => {
    if (fields.first('job-absent') === 'yes') return knownFact(null);
    if (fields.why('job')) return fields.unknown('job');
    const record = parseJobRecord(fields.all('job'));
    return record ? knownFact(record) : unknownFact('its file is damaged');
  },
});

/** Whether a command of a change still runs there. */
export const running = defineFact({
  subject: 'lock',
  readWhen: 'change',
  fields: { running: drop },
  example: ['running no'],
  read: (fields) => knownIfParsed(parseYesNo(fields.first('running'))),
});

/** Whether the host is at a job, a restart of weave that it finishes by itself. Only root can tell. */
export const restarting = defineFact<boolean>({
  subject: 'job',
  readWhen: 'always',
  fields: { restarting: keep },
  example: [],
  read: (fields) => knownIfParsed(parseYesNo(fields.first('restarting'))),
  ifSilent: () => knownFact(false),
});

/** Why the lock can't use its folders on a host, as a word of `REASONS.lock`; null if it can. */
export const lockRefusal = defineFact<string | null>({
  subject: 'lock',
  readWhen: 'change',
  fields: { 'lock-refusal': keep },
  example: [],
  read: (fields) => knownFact(fields.first('lock-refusal') ?? null),
  ifSilent: () => knownFact(null),
});
