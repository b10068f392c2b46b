import { createHash } from 'node:crypto';
import { lstatSync } from 'node:fs';
import * as z from 'zod';
import { formatFieldPath, tryParseJson } from '../base/text/json.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { type PlanDocument, planSchema } from '../change/review/plan-schema.ts';
import { describeFileError, readBytes, writeAtomically } from './files.ts';
import { unwrapJson } from './snapshot-file.ts';

const MOST_BYTES = 16_000_000;

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the checksum of a plan. It covers the values and not the bytes, so that a ticket system may format the file anew. */
const planChecksum = (plan: object): string => {
  const sorted = (_: string, value: unknown) =>
    isObject(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
  const text = JSON.stringify({ ...plan, checksum: undefined }, sorted);
  return createHash('sha256').update(text.normalize()).digest('hex');
};

/** Returns a plan with its checksum. */
export const withChecksum = (plan: Omit<PlanDocument, 'checksum'>): PlanDocument => ({
  ...plan,
  checksum: planChecksum(plan),
});

/** Formats a plan as it is printed and saved, without the last line end. */
export const formatPlan = (plan: PlanDocument): string => JSON.stringify(plan, null, 2);

/** Parses the text of a plan file. Throws an Error whose message is a clause that says what is wrong. */
const parsePlan = (text: string): PlanDocument => {
  if (text.trim() === '') throw new Error('it is empty');
  // Web pages indent with no-break spaces.
  const value = tryParseJson(text.replace(/^[^\S\r\n]+/gm, ''));
  if (value === undefined) throw new Error('it is cut off, or not JSON. Use the file that plan --out wrote');
  if (!isObject(value) || !('request' in value || 'checksum' in value))
    throw new Error('it is not a plan. To make one: weave-console plan CHANGE --out FILE');
  const { data: format } = z.number().gt(1).safeParse(value.schema);
  if (format !== undefined) throw new Error(`it has format ${format}, written by a newer weave-console`);
  const read = planSchema.safeParse(value);
  if (!read.success)
    throw new Error(`its field ${formatFieldPath(read.error.issues[0]?.path ?? [])} is missing or wrong`);
  if (planChecksum(value) !== read.data.checksum)
    throw new Error(
      'it was edited or damaged after it was saved, because its checksum does not match. Use the original, or make a new plan',
    );
  return read.data;
};

/** Reads a plan from a file or pipe. Throws UsageProblem. */
export const loadPlan = (path: string): PlanDocument => {
  try {
    return parsePlan(unwrapJson(readBytes(path, MOST_BYTES, { pipes: true })));
  } catch (error) {
    throw new UsageProblem(`Can't use ${path}: ${describeFileError(error)}. Nothing was changed.`);
  }
};

/** Writes a plan atomically. Throws UsageProblem. */
export const savePlan = (path: string, plan: PlanDocument): void => {
  try {
    // The new file would take the place of a link or a device, such as /dev/stdout.
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false)
      throw new Error('it is not a regular file. To print the plan, use --json');
    writeAtomically(path, `${formatPlan(plan)}\n`);
  } catch (error) {
    throw new UsageProblem(`Can't write ${path}: ${describeFileError(error)}. Nothing was written.`);
  }
};
