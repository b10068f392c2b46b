import { width } from '../base/text/width.ts';

/** Formats rows as plain text, with each column as wide as its widest cell. */
export const formatTable = (rows: readonly (readonly string[])[]): readonly string[] => {
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => width(row[column] ?? '')))) ?? [];
  const pad = (cell: string, column: number) =>
    cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - width(cell)));
  return rows.map((row) => row.map(pad).join('  ').trimEnd());
};

/**
 * Formats a table for a terminal. The columns that don't fit follow in another table, which repeats the first
 * column.
 */
export const formatWideTable = (
  rows: readonly (readonly string[])[],
  terminalWidth: number | undefined,
): readonly string[] => {
  const firstColumns = (count: number) => formatTable(rows.map((row) => row.slice(0, count)));
  const columnCount = rows[0]?.length ?? 0;
  const isTooWide = (count: number, limit: number) => firstColumns(count).some((line) => width(line) > limit);
  let fittingCount = columnCount;
  while (terminalWidth && fittingCount > 2 && isTooWide(fittingCount, terminalWidth)) fittingCount -= 1;
  if (fittingCount === columnCount) return formatTable(rows);
  const rest = rows.map((row) => row.toSpliced(1, fittingCount - 1));
  return [...firstColumns(fittingCount), '', ...formatWideTable(rest, terminalWidth)];
};
