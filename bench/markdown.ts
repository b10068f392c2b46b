/** Formats a measured number with three significant digits, or as a whole number if it has more. */
export const figure = (value: number): string => {
  if (value >= 100) return value.toFixed(0);
  return value.toFixed(value >= 10 ? 1 : 2);
};

/** Formats a time in ms as seconds. */
export const seconds = (ms: number): string => `${figure(ms / 1000)} s`;

/** Formats a Markdown table. Its first row is the head. */
export const table = ([head = [], ...rows]: readonly (readonly string[])[]): string => {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
};

/** Replaces what stands between the marks `<!-- NAME -->` and `<!-- end -->` of a page. Throws if they are missing. */
export const withSection = (page: string, name: string, text: string): string => {
  const mark = `<!-- ${name} -->`;
  const from = page.indexOf(mark);
  const to = page.indexOf('<!-- end -->', from);
  if (from < 0 || to < 0) throw new Error(`The page has no marks ${mark} and <!-- end -->.`);
  return `${page.slice(0, from)}${mark}\n${text}\n${page.slice(to)}`;
};
