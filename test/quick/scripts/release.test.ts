import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { describe, expect, onTestFinished, test } from 'vitest';
import packageJson from '../../../package.json' with { type: 'json' };
import { bundledPackages, licenceList, readLicence } from '../../../scripts/licences.ts';
import { escapeRoff, manPage } from '../../../scripts/release/man-page.ts';
import { releaseNotes } from '../../../scripts/release/notes.ts';

describe('release notes', () => {
  test.each([
    ['## 0.2.0\n\nnew\n\n## 0.1.0\n\nold', '0.2.0', 'new'],
    ['## Unreleased\n\n## [0.2.0] - 2027-01-01\n### Fixed\nnew', '0.2.0', '### Fixed\nnew'],
    ['## 0.2.0\r\n\r\none\r\ntwo\r\n', '0.2.0', 'one\ntwo'],
    ['## Unreleased\nnext\n## 0.2.0\nnew', '0.2.0 with unreleased changes', 'next'],
  ])('of %j', (entries, title, body) => {
    expect(releaseNotes(`# Changelog\n\n${entries}`, '0.2.0', 'abc')).toEqual({
      isPreview: title !== '0.2.0',
      text: `# weave-console ${title}\n\nBuilt from commit abc.\n\n${body}\n`,
    });
  });

  test.each([
    ['# Changelog', 'has no entry'],
    ['## 0.2.0\n\n## 0.1.0\nold', 'CHANGELOG.md is 0.1.0'],
    ['## 0.3.0\nnext\n## 0.2.0\nnew', 'CHANGELOG.md is 0.3.0'],
    ['## 0.2.0-rc.1\nnew', 'CHANGELOG.md is 0.2.0-rc.1'],
  ])('refuse %j', (changelog, why) => {
    expect(() => releaseNotes(changelog, '0.2.0', 'abc')).toThrow(why);
  });

  test('can be made of this changelog', () => {
    expect(() =>
      releaseNotes(readFileSync('CHANGELOG.md', 'utf8'), packageJson.version, 'abc'),
    ).not.toThrow();
  });
});

describe('the licence list', () => {
  test('has the packages with code in the bundle, also scoped and nested ones', () => {
    const inputs = {
      'source/main.ts': { bytesInOutput: 1 },
      'node_modules/a/one.js': { bytesInOutput: 1 },
      'node_modules/a/lib/two.js': { bytesInOutput: 1 },
      'node_modules/a/node_modules/@b/c/index.js': { bytesInOutput: 1 },
      'node_modules/unused/index.js': { bytesInOutput: 0 },
    };
    expect(
      bundledPackages({ inputs: {}, outputs: { out: { inputs, bytes: 4, imports: [], exports: [] } } }),
    ).toEqual(['node_modules/a', 'node_modules/a/node_modules/@b/c']);
  });

  test('needs the text of each licence, and takes notices along', () => {
    const folder = mkdtempSync(join(tmpdir(), 'licence-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(
      join(folder, 'package.json'),
      '{"name": "a", "version": "1", "licenses": [{"type": "ISC"}]}',
    );
    expect(() => readLicence(folder)).toThrow('Put it into scripts/licences/a.txt');
    writeFileSync(join(folder, 'LICENSE.md'), 'terms\n');
    writeFileSync(join(folder, 'NOTICE'), 'thanks\n');
    expect(readLicence(folder)).toEqual({ name: 'a', version: '1', licence: 'ISC', text: 'terms\n\nthanks' });
  });

  test('names each version once, in order', () => {
    const parts = ['2', '1', '2'].map((version) => ({
      name: 'a',
      version,
      licence: 'MIT',
      text: `terms ${version}`,
    }));
    expect(licenceList(parts)).toBe(
      'weave-console contains:\n\na 1 (MIT)\na 2 (MIT)\n\n==== a 1 (MIT) ====\n\nterms 1\n\n==== a 2 (MIT) ====\n\nterms 2\n',
    );
  });
});

describe('the man page', () => {
  test.each([
    ['--all', '\\-\\-all'],
    ['a\n.ssh', 'a\n\\&.ssh'],
    ["'~\\n", '\\(aq\\(ti\\en'],
    ['é…', '\\[u00E9]\\[u2026]'],
  ])('escapes %j', (text, escaped) => {
    expect(escapeRoff(text)).toBe(escaped);
  });

  test('has nested commands, explains common options once, and leaves out what is hidden', () => {
    const program = new Command('tool').version('1').option('--user <NAME>', 'who');
    program.command('secret', { hidden: true });
    program
      .command('config')
      .description('settings')
      .command('add')
      .description('adds one')
      .argument('<NAME>', 'its name')
      .option('--user <NAME>', 'who')
      .option('--force', 'anyway')
      .addOption(new Option('--former').hideHelp())
      .addHelpText('after', '\nTake care.');
    const [head, commands] = manPage(program, '2027-01-01').split(/\n\.SH (?:COMMANDS|"EXIT STATUS")\n/);
    expect(head).toContain('.TH TOOL 1 2027-01-01 "tool 1"\n');
    expect(head).toContain('.TP\n\\fB\\-\\-user <NAME>\\fR\nwho\n');
    expect(commands).toBe(
      [
        '.SS "tool config [options] [command]"\nsettings',
        '.SS "tool config add [options] <NAME>"\nadds one',
        '.TP\n\\fBNAME\\fR\nits name',
        '.TP\n\\fB\\-\\-force\\fR\nanyway',
        '.PP\nFrom OPTIONS: \\-\\-user.',
        '.PP\nTake care.',
      ].join('\n'),
    );
  });

  test.each([
    ['"EXIT STATUS"', '\\fB8\\fR'],
    ['ENVIRONMENT', '\\fBNO_COLOR\\fR'],
    ['FILES', 'console/config.json\\fR'],
    ['EXAMPLES', '\\fBweave\\-console demo\\fR'],
  ])('has the section %s', (title, entry) => {
    const sections = manPage(new Command('tool'), '2027-01-01').split('.SH ');
    expect(sections.find((one) => one.startsWith(title))).toContain(entry);
  });
});
