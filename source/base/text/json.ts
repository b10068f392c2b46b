/** Parses JSON. Returns undefined if the text is not valid JSON. */
export const tryParseJson = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

/** Formats the path of a field in a JSON document, as in `clusters.prod.hosts[2].port`. */
export const formatFieldPath = (path: readonly PropertyKey[]): string => {
  const steps = path.map((key, at) => {
    if (typeof key === 'number') return `[${key}]`;
    return at === 0 ? String(key) : `.${String(key)}`;
  });
  return steps.join('');
};
