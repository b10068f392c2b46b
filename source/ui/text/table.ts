import { width } from '../../base/text/width.ts';
import { fitText, type Line, line, type Span, span } from './spans.ts';

/** One column of a table. Without `width` it is as wide as its widest cell, within `minWidth` and `maxWidth`. */
export type Column<Row> = {
  /** The heading. It doesn't widen the column, but may run on over the following columns that have none. */
  readonly title?: string;
  /** Returns the content of a row in this column. A string has the plain tone. */
  readonly cell: (row: Row, isSelected: boolean) => string | Span;
  readonly width?: number;
  readonly minWidth?: number;
  readonly maxWidth?: number;
  readonly align?: 'left' | 'right';
  /** The number of spaces before and after each cell. They have the cell's tone, and don't count as its width. */
  readonly padding?: readonly [before: number, after: number];
};

const toSpan = (content: string | Span): Span => (typeof content === 'string' ? span(content) : content);

/** Returns the width of a column for these rows, without its padding. */
export function columnWidth<Row>(column: Column<Row>, rows: readonly Row[]): number {
  if (column.width !== undefined) return column.width;
  const { minWidth = 0, maxWidth = Number.POSITIVE_INFINITY } = column;
  const cellWidths = rows.map((row) => width(toSpan(column.cell(row, false)).text));
  return Math.min(maxWidth, Math.max(minWidth, ...cellWidths));
}

/**
 * Lays out a table, whose rows are then drawn one by one. Pass all rows, not only the visible ones, so that no column
 * moves while the list scrolls. A cell that is too wide is cut with `…`. The last column is neither cut nor filled,
 * unless it has a `width`.
 */
export function layOutTable<Row>(columns: readonly Column<Row>[], rows: readonly Row[]) {
  const hasOpenEnd = columns.at(-1)?.width === undefined;
  const sized = columns.map((column, index) => ({
    column,
    // Null: the cell is neither cut nor filled.
    size: hasOpenEnd && index === columns.length - 1 ? null : columnWidth(column, rows),
    before: ' '.repeat(column.padding?.[0] ?? 0),
    after: ' '.repeat(column.padding?.[1] ?? 0),
  }));

  let titles = '';
  let offset = 0;
  for (const { column, size, before, after } of sized) {
    if (column.title !== undefined) titles = fitText(titles, offset + before.length) + column.title;
    offset += before.length + (size ?? 0) + after.length;
  }

  return {
    header: line(hasOpenEnd ? titles : fitText(titles, offset), 'dim'),
    drawRow: (row: Row, isSelected = false): Line =>
      sized.map(({ column, size, before, after }) => {
        const cell = toSpan(column.cell(row, isSelected));
        const text = size === null ? cell.text : fitText(cell.text, size, column.align);
        return { ...cell, text: before + text + after };
      }),
  };
}

/** Returns the header of a table, then one line for each row. */
export const drawTable = <Row>(columns: readonly Column<Row>[], rows: readonly Row[]): readonly Line[] => {
  const { header, drawRow } = layOutTable(columns, rows);
  return [header, ...rows.map((row) => drawRow(row))];
};

/** Returns one line for each row of a table, without the header. */
export const drawRows: typeof drawTable = (columns, rows) => drawTable(columns, rows).slice(1);
