import { width } from '../../base/text/width.ts';

/**
 * Returns heading lines in which each name is written vertically, one character wide. Names are aligned at their ends,
 * and only the last positions that are needed to tell them apart are kept. For web1, web2 and app1:
 *
 *     bbp
 *     121
 */
export const columnLabels = (names: readonly string[]): readonly string[] => {
  // A letter of another width than 1 would shift the columns.
  const columns = names.map((name) => [...name].map((letter) => (width(letter) === 1 ? letter : '?')));
  const height = Math.max(...columns.map(({ length }) => length));
  const lines: string[][] = [];
  for (let fromEnd = height; fromEnd > 0; fromEnd -= 1)
    lines.push(columns.map((letters) => letters.at(-fromEnd) ?? ' '));
  const linesThatVary = lines.filter((line) => new Set(line).size > 1);
  const tellsNamesApart = (shown: typeof lines) => {
    const labels = names.map((_, column) => shown.map((line) => line[column]).join());
    return new Set(labels).size === names.length;
  };
  let lineCount = 1;
  while (lineCount < linesThatVary.length && !tellsNamesApart(linesThatVary.slice(-lineCount)))
    lineCount += 1;
  return linesThatVary.slice(-lineCount).map((line) => line.join(''));
};
