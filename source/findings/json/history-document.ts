import * as z from 'zod';
import { clean } from '../../base/text/clean.ts';
import type { ChangeRecord } from '../../change/history/record.ts';
import type { AuditedChange } from '../timeline/audited-changes.ts';

const change = z.object({
  id: z.string().describe('As `history show` takes it, on a machine that has its log'),
  cluster: z.string(),
  procedure: z.string().describe('The kind of change, such as add-peer'),
  target: z.string().nullable().describe('The host that it is about; null for the whole cluster'),
  title: z.string(),
  end: z
    .string()
    .describe(
      'finished, paused, untouched, resting, unwatched, given-up, lost-lock, open, or moved-on if it went on elsewhere and is not known to be finished. If the peers cannot be asked, this is how the log ends',
    ),
  problems: z
    .enum(['incomplete', 'traffic', 'undone', 'containers', 'untested'])
    .nullable()
    .describe('What was still wrong or not proved after the last step'),
  result: z.string().describe('The same for people'),
  notChecked: z.array(z.string()).optional().describe('What the final check could not look at or prove'),
  startedAt: z.iso.datetime(),
  lastEntryAt: z.iso.datetime(),
  people: z.array(z.string()).describe('Who started and resumed it, as USER@HOST'),
  reason: z.string(),
  plan: z.string().nullable().describe('The checksum of the plan file that `apply` ran'),
  hasLog: z
    .boolean()
    .optional()
    .describe(
      "False if only the peers' audit log knows the change. The logs of `people` then have the details",
    ),
});

/**
 * The schema of `history --json`, and the source of schema/history.schema.json.
 * Fields may be added, but never removed.
 */
export const historySchema = z
  .object({
    schema: z.literal(1),
    changes: z.array(change).describe('Newest first'),
    unreadable: z.array(z.string()).describe("The ids of logs that can't be read"),
  })
  .meta({ title: 'weave-console history', description: 'What `weave-console history --json` prints' });

/** The output of `history --json`. */
export type HistoryDocument = z.infer<typeof historySchema>;

/** Returns a change as `history --json` lists it. */
export const changeDocument = (id: string, record: ChangeRecord): HistoryDocument['changes'][number] => ({
  id,
  cluster: clean(record.opened.cluster),
  procedure: clean(record.opened.procedure),
  target: record.opened.target && clean(record.opened.target),
  title: clean(record.title),
  end: record.end,
  problems: record.problems?.kind ?? null,
  result: record.result,
  ...(record.notChecked.length > 0 && { notChecked: record.notChecked.map((text) => clean(text)) }),
  startedAt: record.opened.at,
  lastEntryAt: record.endedAt,
  people: record.people.map((person) => clean(person)),
  reason: clean(record.opened.reason),
  plan: record.opened.plan === undefined ? null : clean(record.opened.plan),
  hasLog: true,
});

/** Returns a change of which this machine has no log as `history --json` lists it. */
export const auditedDocument = (audited: AuditedChange): HistoryDocument['changes'][number] => {
  const { problem, lastNoteAt, people, ...same } = audited;
  return {
    ...same,
    problems: problem ?? null,
    lastEntryAt: lastNoteAt,
    people: [...people],
    plan: null,
    hasLog: false,
  };
};
