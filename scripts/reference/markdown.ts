/** A term and its explanation, which may have code spans. */
export type Definition = readonly [term: string, text: string];

/** Formats a text as a code span. */
export const code = (text: string): string => `\`${text}\``;

/** Formats a Markdown table. */
export const table = (head: readonly string[], rows: readonly (readonly string[])[]): string => {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
};

/** Formats definitions as a table whose first column is code. */
export const definitionTable = (head: readonly [string, string], rows: readonly Definition[]): string =>
  table(
    head,
    rows.map(([term, text]) => [code(term), text]),
  );
