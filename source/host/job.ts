import { clean } from '../base/text/clean.ts';
import { parseInteger } from './probe-fields.ts';

/** One command of a job. Times are by the host's clock, in ms since 1970. */
export type JobPart = {
  readonly step: string;
  readonly beganAt: number | null;
  /** Null while the command runs, and if the job was killed in it. */
  readonly end: { readonly at: number | null; readonly code: number } | null;
  /** Its last lines, which are not redacted yet. */
  readonly output: string;
};

/** What a host has written down of its last job. `parts` has the commands that have begun. */
export type JobRecord = { readonly change: string; readonly parts: readonly JobPart[] };

const parseTime = (seconds = ''): number | null =>
  /^\d{1,11}$/.test(seconds) ? Number(seconds) * 1000 : null;

/** Parses the lines that `scripts/job/run.sh` writes. Returns null if they are no such record. */
export function parseJobRecord(lines: readonly string[]): JobRecord | null {
  const rows = lines.slice(0, 200).map((line) => clean(line, 800).split(' '));
  const [word, change] = rows[0] ?? [];
  if (word !== 'change' || change === undefined) return null;
  const valuesOf = (kind: string, step: string) =>
    rows.filter((row) => row[0] === kind && row[1] === step).map((row) => row.slice(2));
  const parts = rows.flatMap(([kind, step = '', time]): JobPart | readonly [] => {
    if (kind !== 'begin') return [];
    const [endTime, codeText = ''] = valuesOf('end', step)[0] ?? [];
    const code = parseInteger(codeText);
    return {
      step,
      beganAt: parseTime(time),
      end: code === null ? null : { at: parseTime(endTime), code },
      output: valuesOf('output', step)
        .map((words) => `${words.join(' ')}\n`)
        .join(''),
    };
  });
  return { change, parts };
}
