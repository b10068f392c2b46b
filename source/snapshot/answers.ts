import type { ConnectionProblem } from '../host/connection-problem.ts';
import type { HostReading, PollResult } from '../host/host-state.ts';
import { FIELD_LINE, HOST_BEGIN, HOST_END } from '../host/probe-fields.ts';
import { readHostFacts } from '../host/read-host-facts.ts';
import { whyNoAnswer } from '../lock/answers.ts';
import type { Outcome } from '../remote/command.ts';
import { LOCK_WORD } from '../remote/lock/files.ts';
import { readReport } from '../weave/read-report.ts';
import type { SnapshotHost } from './format.ts';
import { ASKED_NOW, migrateProbeLines, withoutUnaskedFacts } from './migrate.ts';

// A snapshot is a file from which a cluster can be viewed without SSH. It stores three answers of each host: weave's
// status report (a poll), the output of the probe script (a reading), and the state of the lock. This file converts
// them in both directions. Restored answers have `at: 0`, because the clock stands still at 0 during a replay.

const LOCK_BEGIN = `${LOCK_WORD} 1`;
const LOCK_END = `${LOCK_WORD} end`;
const RECORD_FOLLOWS = 'record follows';

/** Returns the lines between the first and last line of a script's output, without what a login prints around it. */
const linesBetween = (stdout: string, first: string, last: string): readonly string[] => {
  const begin = stdout.indexOf(`${first}\n`);
  const end = stdout.lastIndexOf(`\n${last}`);
  return begin < 0 || end < begin ? [] : stdout.slice(begin, end).split('\n').slice(1);
};

const storedProblem = ({ message: _, hostKey: __, ...problem }: ConnectionProblem) => ({ problem });

/** Converts the result of a poll to the form that a snapshot stores. `json` is the raw report. */
export const storedReport = (poll: PollResult, json: string): SnapshotHost['report'] => {
  if (poll.kind === 'silent') return storedProblem(poll.why);
  const { via } = poll;
  return poll.kind === 'garbled' ? { via, garbled: poll.why } : { via, took: Math.round(poll.took), json };
};

export const restorePoll = ({ report }: SnapshotHost): PollResult => {
  if ('problem' in report) return { kind: 'silent', at: 0, why: report.problem };
  if ('garbled' in report) return { kind: 'garbled', at: 0, via: report.via, why: report.garbled };
  const { json, ...how } = report;
  return { at: 0, ...how, ...readReport(json) };
};

/** Converts a reading to the form that a snapshot stores. `stdout` is the raw output of the probe. */
export const storedFacts = (reading: HostReading, stdout: string): SnapshotHost['facts'] =>
  reading.kind === 'none'
    ? storedProblem(reading.why)
    : { skew: reading.skew, lines: linesBetween(stdout, HOST_BEGIN, HOST_END), asked: ASKED_NOW };

/** Restores the reading from a host in a snapshot, by parsing the stored output of the probe. */
export const restoreReading = ({ facts, settings }: SnapshotHost): HostReading => {
  if ('problem' in facts) return { kind: 'none', at: 0, why: facts.problem };
  const read = readHostFacts(
    [HOST_BEGIN, ...migrateProbeLines(facts.lines), HOST_END].join('\n'),
    settings.environmentFile,
  );
  return read.kind === 'facts'
    ? { kind: 'facts', facts: withoutUnaskedFacts(read.facts, facts.asked), at: 0, skew: facts.skew }
    : { kind: 'none', at: 0, why: { kind: 'protocol', layer: 'ssh', text: read.why } };
};

/** Converts the outcome of the command that reads the lock to the form that a snapshot stores. */
export const storedLock = (outcome: Outcome): SnapshotHost['lock'] => {
  if ('why' in outcome) return storedProblem(outcome.why);
  const lines = linesBetween(outcome.stdout, LOCK_BEGIN, LOCK_END);
  if (lines.length === 0) return { problem: { kind: 'no-shell', layer: 'ssh', text: whyNoAnswer(outcome) } };
  const at = lines.indexOf(RECORD_FOLLOWS);
  return at < 0
    ? { lines, record: null }
    : { lines: lines.slice(0, at), record: lines.slice(at + 1).join('\n') };
};

export const restoreLockOutcome = ({ lock }: SnapshotHost): Outcome => {
  if ('problem' in lock) return { kind: 'unsent', why: lock.problem };
  const record = lock.record === null ? [] : [RECORD_FOLLOWS, lock.record];
  const stdout = [LOCK_BEGIN, ...lock.lines, ...record, LOCK_END, ''].join('\n');
  return { kind: 'exited', code: 0, stdout, stderr: '', took: 0 };
};

/**
 * Rewrites the text of each `= FIELD TEXT` and `! FIELD REASON` line in the probe's output.
 * A line is dropped if `rewrite` returns null, or if it has neither form.
 */
export const rewriteFacts = (
  lines: readonly string[],
  rewrite: (field: string, text: string, isKnown: boolean) => string | null,
): readonly string[] => {
  const rewritten: string[] = [];
  for (const line of lines) {
    const [, sign, field, text = ''] = FIELD_LINE.exec(line) ?? [];
    if (field === undefined) continue;
    const newText = rewrite(field, text, sign === '=');
    if (newText !== null) rewritten.push(`${sign} ${field} ${newText}`);
  }
  return rewritten;
};
