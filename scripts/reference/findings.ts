import { readFileSync } from 'node:fs';
import { findingTable } from '../../source/findings/table.ts';

/** Returns the table of all findings as Markdown. Its texts are the comments in `findingTable`, so they add nothing to the bundle. */
export const findingsMarkdown = (): string => {
  const source = readFileSync(new URL('../../source/findings/table.ts', import.meta.url), 'utf8');
  const [, body = ''] = /findingTable = \{\n(.*?)^\}/ms.exec(source) ?? [];
  const rows = [...body.matchAll(/((?:^ {2}\/\/.*\n)+)((?:^ {2}(?!\/\/).*\n)+)/gm)].map(
    ([, comment = '', code = '']) => ({
      ids: [...code.matchAll(/^ {2}'?([\w-]+)'?:/gm)].map(([, id]) => id),
      texts: comment
        .replace(/\s*^ {2}\/\/ /gm, ' ')
        .trim()
        .split(' Remedy: '),
    }),
  );
  const described = rows.flatMap(({ ids, texts }) => (texts.length === 2 ? ids : []));
  const missing = Object.keys(findingTable).filter((id) => !described.includes(id));
  if (missing.length > 0)
    throw new Error(`findingTable lacks a comment "PROBLEM Remedy: ADVICE" above ${missing.join(', ')}.`);
  return [
    '| Id | What is wrong | What to do |',
    '|---|---|---|',
    ...rows.map(({ ids, texts }) => `| ${[ids.join(', '), ...texts].join(' | ')} |`),
  ].join('\n');
};
