import { createProgram } from '../../source/cli/program.ts';
import { scenarioDescriptions } from '../../source/demo/scenario-names.ts';
import { fileLimits, formatLimit } from '../../source/input/limits.ts';
import { commandOptionTable, commandTable, commonOptionTable } from './commands.ts';
import { environment, localFiles, peerFiles } from './environment.ts';
import { exitCodeRows } from './exit-codes.ts';
import { findingsMarkdown } from './findings.ts';
import { keyTable, otherKeyTable } from './keys.ts';
import { definitionTable, table } from './markdown.ts';
import { settingTables } from './settings.ts';

const unused = () => {};
const program = createProgram('0', unused, unused);

type Tables = Readonly<Record<string, () => string>>;

const referenceTables: Tables = {
  commands: () => commandTable(program),
  'common options': () => commonOptionTable(program),
  'command options': () => commandOptionTable(program),
  'dashboard keys': () => keyTable('dashboard'),
  'change keys': () => keyTable('change'),
  'other keys': otherKeyTable,
  ...settingTables,
  'exit codes': () => definitionTable(['Code', 'Meaning'], exitCodeRows),
  scenarios: () => definitionTable(['Scenario', 'What it shows'], Object.entries(scenarioDescriptions)),
  environment: () => definitionTable(['Variable', 'Effect'], environment),
  'local files': () => definitionTable(['On your machine', 'What it is'], localFiles),
  'file limits': () =>
    table(
      ['File', 'Limit'],
      Object.values(fileLimits).map((limit) => [limit.name, formatLimit(limit)]),
    ),
  'peer files': () => definitionTable(['On each peer', 'What it is'], peerFiles),
};

/** The generated tables of each page, by the page's path. */
export const generatedPages: Readonly<Record<string, Tables>> = {
  'docs/reference.md': referenceTables,
  'docs/findings.md': { findings: findingsMarkdown },
};

/** Returns a page with each table written anew between its markers. Throws if the page lacks a table's markers. */
export const withGeneratedTables = (page: string, tables: Tables): string =>
  Object.entries(tables).reduce((text, [name, render]) => {
    const [start, end] = [`<!-- generated: ${name} -->`, '<!-- end -->'];
    const section = new RegExp(`${start}.*?${end}`, 's');
    if (!section.test(text)) throw new Error(`The page lacks ${start} and ${end}.`);
    return text.replace(section, () => [start, render(), end].join('\n\n'));
  }, page);
