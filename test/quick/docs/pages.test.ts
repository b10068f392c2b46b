import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { examples as manExamples } from '../../../scripts/reference/environment.ts';
import { generatedPages, withGeneratedTables } from '../../../scripts/reference/page.ts';
import { procedures } from '../../../source/change/procedures/index.ts';
import { commandKinds } from '../../../source/cli/change/arguments.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import { parseConfig } from '../../../source/disk/config.ts';
import { examples, pages, splitWords } from '../../support/program/manual.ts';

const read = (page: string): string => readFileSync(page, 'utf8');
const prose = (page: string): string => read(page).replace(/^ *```.*?^ *```/gms, '');

/** The anchors that GitHub gives the headings of a page. */
const anchors = (page: string): readonly string[] =>
  [...prose(page).matchAll(/^#+ (.*)/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

/** The links from a page to other files of the project. */
const links = (page: string) =>
  [...prose(page).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g)].map(([text, path, anchor]) => ({
    text,
    file: path ? join(dirname(page), path) : page,
    anchor,
  }));

describe('the manual', () => {
  it('has no broken link', () => {
    const broken = pages.flatMap((page) =>
      links(page)
        .filter(({ file, anchor }) => !existsSync(file) || (anchor && !anchors(file).includes(anchor)))
        .map(({ text }) => `${page}: ${text}`),
    );
    expect(broken).toEqual([]);
  });

  it('shows each screenshot', () => {
    const shown = new Set(pages.flatMap(links).map(({ file }) => file));
    const pictures = readdirSync('screenshots').filter((name) => name.endsWith('.svg'));
    expect(pictures.filter((name) => !shown.has(`screenshots/${name}`))).toEqual([]);
  });

  it('lists each page in an index', () => {
    const indexes = ['docs/README.md', 'docs/development/README.md'];
    const listed = new Set(['README.md', ...indexes].flatMap(links).map(({ file }) => file));
    expect(pages.filter((page) => page !== 'README.md' && !listed.has(page))).toEqual([]);
  });

  it.each(commandKinds.map((kind) => procedures[kind]))(
    'lists $command with its page and its key',
    ({ command, key }) => {
      const row = `(changes/${command}.md) | \`${command}\` | ${key ? `\`${key.name}\`` : ''}`;
      expect(read('docs/README.md')).toContain(row);
    },
  );

  it.each(Object.entries(generatedPages))(
    'has the tables that `npm run docs` generates in %s',
    (page, tables) => {
      expect(read(page)).toBe(withGeneratedTables(read(page), tables));
    },
  );

  it('shows only commands that the program accepts, as does the man page', () => {
    const all = [...examples, ...manExamples.map(([line]) => ({ line, args: splitWords(line).slice(1) }))];
    const refused = [...new Map(all.map((one) => [one.line, one])).values()].filter(
      ({ args }) => 'code' in parseArgv(args, '0').input && !/--help|--version/.test(`${args}`),
    );
    expect(examples.length).toBeGreaterThan(50);
    expect(refused.map(({ line }) => line)).toEqual([]);
  });

  it('shows a valid config', () => {
    const [, config = ''] = /```json\n(.*?)```/s.exec(read('docs/config.md')) ?? [];
    expect(Object.keys(parseConfig(config, 'config.json').clusters)).toEqual(['prod']);
  });
});
