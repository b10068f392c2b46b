import * as z from 'zod';
import { partsSchema } from '../base/text/stored-message.ts';
import { handover } from './handover.ts';
import { hostWork } from './host-work.ts';
import { loggedAddressChange, loggedDowntime, loggedJointOutage, loggedOutage } from './outage.ts';

// The format of the journal: the log that this machine keeps of a change, with one JSON entry
// on each line. A command usually leaves `arrived`, `intent`, `outcome` and `verified`, between `opened` and `closed`.

const step = z.string();
const text = z.string();
/** The sentences that give the evidence for a result. */
const because = z.array(z.string());

/** The fields of every line: the wall-clock time, and the id of the change that it belongs to. */
const everyLine = {
  at: z.iso.datetime(),
  run: text,
  /** The names of hosts by their addresses, except those that an earlier line has. */
  names: z.record(text, text).optional(),
  /** All outages of the change so far, if they differ from those of the last line that has any. */
  outages: z.array(loggedOutage).readonly().optional().catch(undefined),
  /** All downtimes of applications so far. */
  downtimes: z.array(loggedDowntime).readonly().optional().catch(undefined),
  /** Those of the hosts on which they have changed. */
  downtimesByHost: z.record(text, z.array(loggedDowntime).readonly()).optional().catch(undefined),
  /** The messages of this line as data, by the field that has their text. */
  parts: z.record(text, z.array(partsSchema).readonly()).optional().catch(undefined),
};

/** Builds the schema of one kind of entry, lazily. */
const entrySchema = <Kind extends string, Fields extends z.ZodRawShape>(
  kind: Kind | Kind[],
  fields: Fields,
) => z.lazy(() => z.object({ ...everyLine, kind: z.literal([kind].flat() as Kind[]), ...fields }));

const lines = z.array(text).readonly();

/**
 * What a question showed for these hosts: the changed lines of a file without secrets, a command, or an instruction.
 */
const shown = z.object({
  hosts: lines,
  file: text.optional(),
  lines,
  /** The lines of a new file that the question only counted. */
  counted: lines.optional(),
});

/** A question as it was on the screen, and its answer. It is stored with the first command that it allowed. */
const confirmation = z.object({
  question: text,
  shown: z.array(shown).readonly(),
  typed: text.optional(),
  /** The one host for which a question about several hosts was answered. */
  only: text.optional(),
});
/** A question that a person confirmed, as it was on the screen, with the answer. */
export type Confirmation = z.infer<typeof confirmation>;

/** A change was started, resumed or taken over. */
const opened = entrySchema('opened', {
  how: z.enum(['new', 'resumed', 'taken-over']),
  cluster: text,
  /** The options that selected the cluster, such as `--cluster prod`. */
  clusterOptions: text.optional(),
  procedure: text,
  /** Null if the change is about the whole cluster. */
  target: text.nullable(),
  /** The hosts that the change adds, if its command names any after the target. */
  newHosts: z.array(text).optional(),
  members: z.array(text),
  /** The local user, the name of their machine, and the version of their console. */
  who: text,
  host: text,
  version: text,
  reason: text,
  /** The id of the cluster's lock under which the change runs. */
  lock: text,
  /** The checksum of the plan file that the change was started from. */
  plan: text.optional(),
  /** Set if the cluster was a demo cluster, whose changes `history` leaves out. */
  demo: z.literal(true).optional(),
  /** Epoch of the lock: plus 1 for each resume or takeover. */
  epoch: z.int().optional(),
  /** Peers that were missing when a person continued without a majority. */
  missing: z.array(text).optional(),
  /** The progress of the change according to the lock, when it was resumed. */
  handover: handover.optional(),
});

/** A command is about to be sent. This entry is on disk first, so without an outcome the command may have run. */
const intent = entrySchema('intent', {
  step,
  attempt: z.int(),
  /** The host that gets the command. */
  on: text,
  /** Set if it is not the step's own command, but its drain, or the hook that takes that back. */
  hook: text.optional(),
  /** The command as people type it; missing for file edits. */
  says: text.optional(),
  /** The command line as sent. */
  command: text,
  confirmed: confirmation.optional(),
  undo: text.optional(),
  undoKind: z.enum(['none', 'impossible', 'manual']).optional(),
});

/** A command ended, or was not sent, or its connection was lost. */
const outcome = entrySchema('outcome', {
  step,
  attempt: z.int(),
  how: z.enum(['exited', 'killed', 'unsent', 'lost']),
  code: z.int().nullable(),
  /** The output: cleaned, truncated, and with secrets removed. */
  output: text,
  why: text,
});

/** A step started. `notes`: the saved state, as far as it differs from that of earlier lines. */
const arrived = entrySchema('arrived', {
  step,
  /** The title on the screen. Steps of one kind share a title. */
  title: text.optional(),
  notes: z.record(text, lines),
});

/** The title of a step at its end, if it has changed: it counts hosts, and one may have dropped out. */
const finalTitle = text.optional();

/** The result of a step was seen on the hosts. With `already`, it was there before, and nothing had to run. */
const verified = entrySchema('verified', { step, already: z.boolean(), because, title: finalTitle });
/** A step failed. */
const notVerified = entrySchema('not-verified', {
  step,
  why: text,
  because,
  changed: z.enum(['no', 'maybe']).optional(),
});
/** The result of a step is unknown. */
const uncertain = entrySchema('uncertain', { step, why: text, title: text.optional() });
/** A person's answer to a manual step. */
const said = entrySchema('said', { step, words: text, confirmed: confirmation.optional() });
/** A person accepted a warning, overrode a check or skipped a step. */
const decision = entrySchema(['acknowledged', 'override', 'skipped'], {
  step,
  check: text,
  reason: text,
  /** What the overridden check said. */
  problem: text.optional(),
  /** Set if nobody skipped the step: its host was accepted as absent. */
  leftOut: z.boolean().optional(),
  /** Set if nobody skipped the step: it failed, and a later step does its work in another way. */
  fellBack: z.boolean().optional(),
  /** What the host of a skipped step still needs, if it was away. */
  remaining: text.optional(),
  title: finalTitle,
});
/**
 * The state of the lock changed.
 * `note`: the line of the peers' audit log with which another console ended the change.
 */
const lock = entrySchema('lock', { state: text, why: text, note: text.optional() });
/** This session's work on the change ended. */
const closed = entrySchema('closed', {
  how: z.enum(['finished', 'paused', 'lost-lock']),
  /** The change and its host. */
  title: text.optional(),
  /** Whether the lock was released because a pause left nothing half done. */
  released: z.boolean().optional(),
  handover: handover.optional(),
  /** The command that continues it. */
  resume: text.optional(),
  /** Set if it has ended before its last step for good, and released the lock. */
  givenUp: z.boolean().optional(),
  /** The changes that it leads on to. */
  next: text.optional(),
  /** What a person must still do or know afterwards. */
  remember: text.optional(),
  /** Set if the final check has proved that containers can talk. */
  proved: z.boolean().optional(),
  /** The applications that have ended during the change, and held nothing up. */
  ended: text.optional(),
  /** Those of this session. */
  jointOutages: z.array(loggedJointOutage).readonly().optional().catch(undefined),
  /** What a maintenance has done to each host, in any session. */
  hostWork: z.array(hostWork).readonly().optional().catch(undefined),
  addressChanges: z.array(loggedAddressChange).readonly().optional().catch(undefined),
  /** What the final check could not look at or prove, as sentences. */
  notChecked: z.array(text).optional(),
  /** What is still wrong although all steps are over. `kind` is the worst of it, and an indented line is a command. */
  problems: z
    .object({
      kind: z.enum(['incomplete', 'traffic', 'undone', 'containers', 'untested']),
      lines: z.array(text),
    })
    .optional(),
  /** What to put into the tool that manages the changed files. */
  managed: z.object({ tool: text, host: text, lines: z.array(text) }).optional(),
  /** How to undo the whole change, if not step by step. */
  undo: text.optional(),
});

/** The schema of one line in the log of a change. */
export const journalEntry = z.lazy(() =>
  z.discriminatedUnion('kind', [
    opened,
    arrived,
    intent,
    outcome,
    verified,
    notVerified,
    uncertain,
    said,
    decision,
    lock,
    closed,
  ]),
);
/** One line in the log of a change. */
export type JournalEntry = z.infer<typeof journalEntry>;
/** The first entry of each session in a log: who started or resumed which change. */
export type OpenedEntry = z.infer<typeof opened>;

/** Serialises an entry as one line of JSON, with its newline. */
export const formatJournalLine = (entry: JournalEntry): string => `${JSON.stringify(entry)}\n`;

/** The `check` of the `acknowledged` entry by which a person has after-start run on a host that can't serve yet. */
export const PUT_BACK = 'put-back';
