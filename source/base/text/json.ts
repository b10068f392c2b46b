import { attempt } from '../attempt.ts';

/** Parses JSON. Returns undefined if the text is not valid JSON. */
export const tryParseJson = (text: string): unknown => attempt(() => JSON.parse(text));

/** How deep the brackets of a JSON file may be nested. Code that walks a value calls itself for each level. */
export const MAX_JSON_DEPTH = 100;
/** The most objects and lists in a JSON file. Each takes far more memory than its two brackets. */
const MAX_JSON_BRACKETS = 1_000_000;

const DEPTH_STEPS: Readonly<Record<string, number>> = { '[': 1, '{': 1, ']': -1, '}': -1 };

/** Throws if JSON is beyond those limits. */
function checkNesting(text: string): void {
  const hasFewBrackets = text.split(/[[{]/, MAX_JSON_DEPTH + 1).length <= MAX_JSON_DEPTH;
  if (hasFewBrackets) return;
  let [depth, count, isInString] = [0, 0, false];
  for (const [token] of text.matchAll(/\\.|["[\]{}]/g)) {
    if (token === '"') isInString = !isInString;
    const step = isInString ? 0 : (DEPTH_STEPS[token] ?? 0);
    depth += step;
    count += Math.max(0, step);
    if (depth > MAX_JSON_DEPTH)
      throw new Error(`it is nested too deeply: the limit is ${MAX_JSON_DEPTH} levels`);
    if (count > MAX_JSON_BRACKETS)
      throw new Error('it has too many objects and lists: the limit is a million');
  }
}

/** Parses the JSON of a file like `tryParseJson`. Throws an Error with a clause if it is beyond the limits. */
export const parseLimitedJson = (text: string): unknown => {
  checkNesting(text);
  return tryParseJson(text);
};

/** Formats the path of a field in a JSON document, as in `clusters.prod.hosts[2].port`. */
export const formatFieldPath = (path: readonly PropertyKey[]): string => {
  const steps = path.map((key, at) => {
    if (typeof key === 'number') return `[${key}]`;
    return at === 0 ? String(key) : `.${String(key)}`;
  });
  return steps.join('');
};
