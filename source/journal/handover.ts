import * as z from 'zod';
import { clean } from '../base/text/clean.ts';

const maxItems = 20;
const maxLength = 500;
/** The most characters in a whole list. A lock file is read only up to 64 KiB. */
const maxTotal = 1_500;

const texts = z
  .array(z.string().transform((raw) => clean(raw, maxLength)))
  .max(maxItems)
  .readonly();

/** The schema of `Handover`. */
export const handover = z
  .object({
    /** Who started it, and who resumed it. */
    people: texts,
    done: texts,
    skipped: texts,
    mayHaveRun: texts,
    notDone: texts,
    /** The hosts that owe their hook after-start. */
    owing: texts.optional(),
    /** Accepted warnings and overridden checks. */
    accepted: texts,
  })
  .readonly();

/** The progress of a change in words. The lock carries it to whoever resumes the change without its log. */
export type Handover = z.infer<typeof handover>;

/** The schema of `ChangeSummary`. */
export const changeSummary = z
  .object({ people: texts, accepted: texts, work: texts, outages: texts, downtimes: texts })
  .readonly();

/** The rows of a change's record that no single log has if the change was handed over. */
export type ChangeSummary = z.infer<typeof changeSummary>;

/** Shortens a list so that it fits into a hand-over, however large the cluster is. It then ends with "and N more". */
export const shortenForHandover = (all: readonly string[]): readonly string[] => {
  // A list that is too long keeps its last place for "and N more".
  const candidates = all.length > maxItems ? all.slice(0, maxItems - 1) : all;
  const kept: string[] = [];
  let total = 0;
  for (const candidate of candidates) {
    const text = clean(candidate, maxLength);
    total += text.length;
    if (total > maxTotal) break;
    kept.push(text);
  }
  return kept.length === all.length ? kept : [...kept, `and ${all.length - kept.length} more`];
};
