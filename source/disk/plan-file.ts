import { createHash } from 'node:crypto';
import { lstatSync } from 'node:fs';
import * as z from 'zod';
import { attempt } from '../base/attempt.ts';
import { firstMismatch } from '../base/first-mismatch.ts';
import { decodeFile } from '../base/text/bytes.ts';
import { formatFieldPath, parseLimitedJson } from '../base/text/json.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type PlanDocument, planSchema } from '../change/review/plan-schema.ts';
import { fileLimits } from '../input/limits.ts';
import { describeFileError, readBytes } from '../input/read-file.ts';
import { writeAtomically } from './files.ts';
import { unwrapJson } from './snapshot-file.ts';

// Saves and loads a plan: the steps of a change to a cluster, as JSON for review. A plan may come back pasted from a
// ticket, so loading tolerates new formatting and a Markdown fence, while a checksum detects edits.

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Returns the checksum of a plan.
 * It covers the values and not the bytes, so that a ticket system may format the file anew.
 */
const planChecksum = (plan: object): string => {
  const withSortedKeys = (_: string, value: unknown) => {
    if (!isObject(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  };
  const text = JSON.stringify({ ...plan, checksum: undefined }, withSortedKeys);
  return createHash('sha256').update(text.normalize()).digest('hex');
};

export const withChecksum = (plan: Omit<PlanDocument, 'checksum'>): PlanDocument => ({
  ...plan,
  checksum: planChecksum(plan),
});

/** Formats a plan as it is printed and saved, without the last line end. */
export const formatPlan = (plan: PlanDocument): string => JSON.stringify(plan, null, 2);

/** Parses the JSON of a plan file; undefined if it isn't valid JSON. */
const parseJson = (text: string): unknown => {
  // Web pages indent with no-break spaces, which JSON doesn't allow, so all indentation is removed.
  return parseLimitedJson(text.replace(/^[^\S\r\n]+/gm, ''));
};

/** Parses the text of a plan file. Throws an Error whose message is a clause that says what is wrong. */
const parsePlan = (text: string): PlanDocument => {
  if (text.trim() === '') throw new Error('it is empty');
  const value = parseJson(text);
  if (value === undefined) throw new Error('it is cut off, or not JSON. Use the file that plan --out wrote');
  if (!isObject(value) || !('request' in value || 'checksum' in value))
    throw new Error('it is not a plan. To make one: weave-console plan CHANGE --out FILE');
  const { data: newerFormat } = z.number().gt(1).safeParse(value.schema);
  if (newerFormat !== undefined)
    throw new Error(`it has format ${newerFormat}, written by a newer weave-console`);
  const mismatchPath = firstMismatch(planSchema, value);
  if (mismatchPath) throw new Error(`its field ${formatFieldPath(mismatchPath)} is missing or wrong`);
  if (planChecksum(value) !== value.checksum)
    throw new Error(
      'it was edited or damaged after it was saved, because its checksum does not match. ' +
        'Use the original, or make a new plan',
    );
  return planSchema.parse(value);
};

/** Reads a plan from a file or pipe. Throws UsageProblem. */
export const loadPlan = (path: string): PlanDocument => {
  try {
    return parsePlan(unwrapJson(readBytes(path, fileLimits.plan)));
  } catch (error) {
    throw new UsageProblem(`Can't use ${path}: ${describeFileError(error)}. Nothing was changed.`);
  }
};

/** Whether a file holds a plan of any format and nothing else. A ticket with a plan in it is no such file. */
const isPlanFile = (path: string): boolean => {
  const value = attempt(() => parseJson(decodeFile(readBytes(path, fileLimits.plan))));
  return isObject(value) && ['request', 'procedure', 'steps', 'checksum'].every((field) => field in value);
};

/** Writes a plan atomically. It replaces only a plan or an empty file. Throws UsageProblem. */
export const savePlan = (path: string, plan: PlanDocument): void => {
  try {
    const old = lstatSync(path, { throwIfNoEntry: false });
    // The new file would take the place of a link or a device, such as /dev/stdout.
    if (old && !old.isFile()) throw new Error('it is not a regular file. To print the plan, use --json');
    if (old && old.size > 0 && !isPlanFile(path))
      throw new Error('it exists, and is not a plan. Name a new file');
    writeAtomically(path, `${formatPlan(plan)}\n`);
  } catch (error) {
    throw new UsageProblem(`Can't write ${path}: ${describeFileError(error)}. Nothing was written.`);
  }
};
