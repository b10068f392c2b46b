import { Option } from 'commander';
import { clean } from '../base/text/clean.ts';
import { listNames, plural } from '../base/text/formatting.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { changeMarkdown, changePage, formatIsoMinute } from '../change/describe/record.ts';
import { buildChangeRecord } from '../change/history/record.ts';
import { journalFolder, listJournals, loadJournal } from '../disk/journal.ts';
import { exitCode } from './exit-code.ts';
import type { CommandLine } from './options.ts';
import { print } from './terminal.ts';

type Options = { readonly markdown?: boolean; readonly json?: boolean };

/** Registers `history` and `history show`, which print the logs of past changes. */
export const historyCommand = ({ program, start }: CommandLine): void => {
  const history = program
    .command('history')
    .description('list past changes that were made from this machine')
    .action(() => start(listChanges, {}));
  history
    .command('show')
    .argument('<ID>', 'or its beginning')
    .description('one change: what was confirmed, by whom, and what it did')
    .addOption(new Option('--markdown', 'for a ticket').conflicts('json'))
    .option('--json', 'the whole log, one entry a line')
    .action((id: string, options: Options) => start(printChange, { ...options, id }));
};

const listChanges = (): number => {
  const folder = journalFolder();
  const runs = [...listJournals(folder)].reverse();
  if (runs.length === 0) print('No change was made from this machine yet.');
  for (const run of runs) {
    // The reader has seen enough, as in `history | head`.
    if (process.stdout.errored) break;
    const { entries = [], problems: [problem] = [] } = loadJournal(folder, run) ?? {};
    const record = buildChangeRecord(entries);
    if (problem !== undefined) process.stderr.write(`weave-console: ${problem}.\n`);
    if (record === null) print(`${run}  can't be read`);
    else {
      const { opened, title, result } = record;
      const reason = opened.reason === '' ? '' : `  (${opened.reason})`;
      print(
        clean(`${run}  ${formatIsoMinute(opened.at)}  ${opened.cluster}  ${title}: ${result}${reason}`, 500),
      );
    }
  }
  return exitCode.done;
};

const printChange = ({ id, markdown, json }: Options & { readonly id: string }): number => {
  const folder = journalFolder();
  const found = listJournals(folder).filter((run) => run.startsWith(id));
  const [run] = found;
  if (run === undefined)
    throw new UsageProblem(`There is no change "${clean(id, 80)}". To list all: weave-console history`);
  if (found.length > 1)
    throw new UsageProblem(
      `${plural(found.length, 'change')} begin with "${clean(id, 80)}": ${listNames(found)}. Type more of the id.`,
    );
  const { entries, problems } = loadJournal(folder, run) ?? { entries: [], problems: [] };
  const record = buildChangeRecord(entries);
  if (json) print(...entries.map((entry) => JSON.stringify(entry)));
  else if (record !== null) print(...(markdown ? changeMarkdown(record) : changePage(record)));
  if (problems.length > 0)
    throw new UsageProblem(
      `${problems.slice(0, 5).join('.\n')}.\nWhat can't be read is left out. The file was not changed.`,
    );
  if (record === null && !json)
    throw new UsageProblem(`The log of ${run} has no beginning. To see what is there: --json`);
  return exitCode.done;
};
