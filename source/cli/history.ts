import { Option } from 'commander';
import { journalFolder, listJournals, loadJournal } from '../disk/journal.ts';
import { UsageProblem } from '../disk/problem.ts';
import { type Report, reportOf } from '../maintenance/words/report.ts';
import { clean, cleanLines } from '../text/clean.ts';
import { exitCode } from './exit-code.ts';
import type { CommandLine } from './options.ts';
import { print } from './terminal.ts';

type Options = { readonly markdown?: boolean; readonly json?: boolean };

export const historyCommand = ({ program, start }: CommandLine): void => {
  const history = program
    .command('history')
    .description('list past changes that were made from this machine')
    .action(() => start(listChanges, {}));
  history
    .command('show')
    .argument('<ID>', 'or its beginning')
    .description('one change: its steps and their results')
    .addOption(new Option('--markdown', 'for a ticket').conflicts('json'))
    .option('--json', 'the whole log, one entry a line')
    .action((id: string, options: Options) => start(showChange, { ...options, id }));
};

/** `2026-11-23 03:02` */
const minute = (iso: string): string => iso.slice(0, 16).replace('T', ' ');
const timeOf = (iso: string): string => iso.slice(11, 19);

const listChanges = (): number => {
  const folder = journalFolder();
  const runs = [...listJournals(folder)].reverse();
  if (runs.length === 0) print('No change was made from this machine yet.');
  for (const run of runs) {
    const { entries = [], problems: [problem] = [] } = loadJournal(folder, run) ?? {};
    const report = reportOf(entries);
    if (problem !== undefined) process.stderr.write(`weave-console: ${problem}.\n`);
    if (report === null) print(`${run}  can't be read`);
    else {
      const { opened, title, result } = report;
      const reason = opened.reason === '' ? '' : `  (${opened.reason})`;
      print(clean(`${run}  ${minute(opened.at)}  ${opened.cluster}  ${title}: ${result}${reason}`, 500));
    }
  }
  return exitCode.done;
};

const factsOf = (report: Report): readonly (readonly [name: string, value: string])[] => {
  const { opened, endedAt, who, accepted, missing } = report;
  const noMajority = `${missing.join(', ')} did not answer; a person decided to go on`;
  return [
    ['Who', who.join(', resumed by ')],
    ['When', `${opened.at.slice(0, 10)}, ${timeOf(opened.at)} to ${timeOf(endedAt)} UTC`],
    ['Reason', opened.reason || 'none given'],
    ['Warnings', accepted.join(' ') || 'none accepted'],
    ...(missing.length > 0 ? [['No majority', noMajority] as const] : []),
  ];
};

const heading = ({ title, result, opened }: Report): string => `${title} in ${opened.cluster}: ${result}`;

/** A past change for a terminal. */
export const changePage = (report: Report): readonly string[] =>
  [
    heading(report),
    ...factsOf(report).map(([name, value]) => `  ${name.padEnd(12)}${value}`),
    '',
    ...report.steps.flatMap(({ title, result, fine, at, commands, output }) => [
      `${timeOf(at)}  ${title}: ${result}`,
      ...commands.map((command) => `            $ ${command}`),
      ...(fine ? [] : output.flatMap((text) => text.split('\n')).map((line) => `            ${line}`)),
    ]),
  ].map((line) => clean(line, 2000));

/** Text on one line, without markup. */
const plain = (text: string): string => clean(text, 2000).replace(/[\\`*_{}[\]<>#|~!]/g, '\\$&');

/** A code span that nothing in `text` can end. */
const code = (text: string): string => {
  const line = clean(text, 2000).replaceAll('|', '\\|');
  const fence = '`'.repeat(Math.max(1, ...[...line.matchAll(/`+/g)].map(([run]) => run.length + 1)));
  const space = /^`|`$/.test(line) ? ' ' : '';
  return `${fence}${space}${line}${space}${fence}`;
};

/** A past change for a ticket. */
export const changeMarkdown = (report: Report): readonly string[] => [
  `# ${plain(heading(report))}`,
  '',
  ...factsOf(report).map(([name, value]) => `- **${name}:** ${plain(value)}`),
  '',
  '| time | step | result |',
  '|---|---|---|',
  ...report.steps.map(({ title, result, at, commands }) => {
    const did = [plain(title), ...commands.map(code)].join('<br>');
    return `| ${timeOf(at)} | ${did} | ${plain(result)} |`;
  }),
  '',
  ...report.exact.flatMap(({ at, on, command }) => [
    `${timeOf(at)}, sent to ${plain(on)}:`,
    '',
    ...cleanLines(command, 1000, 4000).map((line) => `    ${line}`),
    '',
  ]),
  `Log ${code(report.opened.run)} on ${plain(report.opened.host)}, weave-console ${plain(report.opened.version)}.`,
];

const showChange = ({ id, markdown, json }: Options & { readonly id: string }): number => {
  const folder = journalFolder();
  const found = listJournals(folder).filter((run) => run.startsWith(id));
  const [run] = found;
  if (run === undefined)
    throw new UsageProblem(`There is no change "${clean(id, 80)}". To list all: weave-console history`);
  if (found.length > 1) throw new UsageProblem(`Several changes begin with "${id}": ${found.join(', ')}.`);
  const { entries, problems } = loadJournal(folder, run) ?? { entries: [], problems: [] };
  const report = reportOf(entries);
  if (json) print(...entries.map((entry) => JSON.stringify(entry)));
  else if (report !== null) print(...(markdown ? changeMarkdown(report) : changePage(report)));
  if (problems.length > 0)
    throw new UsageProblem(
      `${problems.slice(0, 5).join('.\n')}.\nWhat can't be read is left out. The file was not changed.`,
    );
  if (report === null && !json)
    throw new UsageProblem(`The log of ${run} has no beginning. To see what is there: --json`);
  return exitCode.done;
};
