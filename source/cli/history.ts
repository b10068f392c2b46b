import { type Command, Option } from 'commander';
import { attempt } from '../base/attempt.ts';
import { clean } from '../base/text/clean.ts';
import { listNames, plural } from '../base/text/formatting.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { changeMarkdown, changePage, formatIsoMinute } from '../change/describe/record.ts';
import { type ChangeEvidence, endsEarly, findRelease, reconcileRecord } from '../change/history/reconcile.ts';
import { buildChangeRecord, type ChangeRecord } from '../change/history/record.ts';
import {
  type JournalHeading,
  journalFolder,
  loadJournal,
  loadOutline,
  openJournal,
  readHeadings,
} from '../disk/journal.ts';
import { auditedDocument, changeDocument, type HistoryDocument } from '../findings/json/history-document.ts';
import type { AuditedChange } from '../findings/timeline/audited-changes.ts';
import { askPeers, noEvidence } from './change/ask-peers.ts';
import { askTeamClusters, type TeamCluster } from './change/team-changes.ts';
import { configuredEntries, typedOptions } from './cluster/cluster-argument.ts';
import { print } from './console/terminal.ts';
import { exitCode } from './exit-code.ts';
import { addConfigOptions, allowClusterWord, type CommandLine, type CommonOptions } from './options.ts';

// Each change to a cluster leaves a log (journal) on the machine that made it. `run` is the id of a change and its log.

/** Which changes `history` is about: those of one cluster, those of the demo, or by default all real ones. */
type Scope = Pick<CommonOptions, 'cluster' | 'config' | 'isClusterFromEnvironment'> & {
  readonly demo?: boolean;
};

type Options = Scope & {
  readonly markdown?: boolean;
  readonly json?: boolean;
  readonly local?: boolean;
  /** The cluster, if it is named by an argument instead of `--cluster`. */
  readonly target?: string;
};

/** The word that stands for the newest change in `history show`. */
export const LAST_CHANGE = 'last';

const addScopeOptions = (command: Command): Command =>
  addConfigOptions(command)
    .option('--demo', 'use the changes made in the demo instead of the real ones')
    .option('--local', 'read only the logs, and do not ask the peers what has happened since');

/** Registers `history` and `history show`, which print the logs of past changes. */
export const historyCommand = ({ program, start }: CommandLine): void => {
  const history = addScopeOptions(program.command('history'))
    .description('list past changes, also those of your colleagues')
    .argument('[CLUSTER]', 'only the changes of this cluster')
    .option('--json', 'as JSON (schema/history.schema.json)')
    .action((target: string | undefined, options: Options) => start(listChanges, { ...options, target }));
  const show = addScopeOptions(history.command('show'))
    .argument('<ID>', `or its beginning, or "${LAST_CHANGE}" for the newest change`)
    .description('print the record of one change')
    .addOption(new Option('--markdown', 'as Markdown, for a ticket').conflicts('json'))
    .option('--json', 'the whole log as JSON, one entry on each line');
  allowClusterWord(show).action((_: string, options: Options) => {
    if (show.args.length > 2) show.error("error: too many arguments for 'show'. It takes [CLUSTER] ID.");
    // The arguments are `[CLUSTER] ID`, so they are read from the end.
    const [id = '', target] = show.args.toReversed();
    start(printChange, { ...history.opts<Options>(), ...options, id, target });
  });
};

/** Returns the logs within a scope, newest first. A log whose cluster can't be read may belong to any cluster. */
export const selectLogs = (headings: readonly JournalHeading[], scope: Scope): readonly JournalHeading[] => {
  // With `--demo`, a cluster that only WEAVE_CONSOLE_CLUSTER names is ignored.
  const { cluster, demo = false } = scope.demo ? typedOptions(scope) : scope;
  const isInScope = (log: JournalHeading): boolean => {
    if (cluster === undefined) return log.isDemo === demo;
    // A demo cluster that is named needs no `--demo`.
    if (demo && !log.isDemo) return false;
    return log.cluster === null || log.cluster === cluster;
  };
  return headings.filter(isInScope).toReversed();
};

/**
 * Returns the scope that a command line asks for. The cluster comes from the argument or `--cluster`, which must not
 * differ, or else from WEAVE_CONSOLE_CLUSTER, which `--demo` ignores.
 */
const requestedScope = (options: Options): Scope => {
  const withoutEnvironment = typedOptions(options);
  const { target } = options;
  if (target === undefined) return options.demo ? withoutEnvironment : options;
  if (withoutEnvironment.cluster !== undefined && withoutEnvironment.cluster !== target)
    throw new UsageProblem(`Name either "${clean(target, 100)}" or --cluster, not both.`);
  return { ...withoutEnvironment, cluster: target };
};

/** Returns the requested scope. Throws UsageProblem if neither a log nor the config has its cluster. */
const checkedScope = (options: Options, headings: readonly JournalHeading[]): Scope => {
  const scope = requestedScope(options);
  const { cluster } = scope;
  if (cluster === undefined || headings.some((log) => log.cluster === cluster)) return scope;
  if (configuredEntries(options).some(({ name }) => name === cluster)) return scope;
  const origin = scope.isClusterFromEnvironment ? ' The name comes from WEAVE_CONSOLE_CLUSTER.' : '';
  throw new UsageProblem(`Neither the config nor a log has a cluster "${clean(cluster, 100)}".${origin}`);
};

const noChangeText = (scope: Scope, headings: readonly JournalHeading[]): string => {
  const { cluster, demo } = scope;
  if (cluster !== undefined) return `No change of ${clean(cluster, 100)} was made from this machine yet.`;
  if (demo) return 'No change was made in the demo yet.';
  if (headings.length > 0)
    return 'No real change was made from this machine yet. For the changes in the demo, add --demo.';
  return 'No change was made from this machine yet.';
};

/**
 * Copies `note`, which says that another console ended the change, from the peers' audit logs into the local log.
 * The peers show only recent notes, so it would otherwise be lost.
 */
const logRelease = (run: string, record: ChangeRecord, note: NonNullable<ChangeRecord['release']>): void => {
  const log = openJournal(journalFolder(), run);
  const at = note.at ?? record.endedAt;
  const why = `${note.who} ended the change`;
  log.append({ kind: 'lock', at, run, state: 'released', why, note: JSON.stringify(note) });
  log.close();
};

/**
 * Returns a function that completes the local record of the change with the id `run` by what the peers know: a
 * colleague may have resumed or ended it since. It asks each cluster once, and none of `asked` again.
 */
const createReconciler = ({ local, config }: Options, asked: readonly TeamCluster[] = []) => {
  const evidenceByCluster = new Map<string, Promise<ChangeEvidence>>();
  return async (
    run: string,
    record: ChangeRecord,
    { shouldAsk }: { shouldAsk: boolean },
  ): Promise<ChangeRecord> => {
    if (local || !shouldAsk) return reconcileRecord(record, noEvidence);
    const key = `${record.opened.cluster} ${record.opened.clusterOptions}`;
    const askOnce = () => {
      const answer = evidenceByCluster.get(key) ?? askPeers(record.opened, config);
      evidenceByCluster.set(key, answer);
      return answer;
    };
    const known = asked.find(({ changes }) => changes.has(record.opened.lock));
    const evidence = known?.evidence ?? (await askOnce());
    const note = record.release ? undefined : findRelease(record, evidence);
    // A log that can't be written only means that the peers are asked again.
    if (note !== undefined) attempt(() => logRelease(run, record, note));
    return reconcileRecord(record, evidence);
  };
};

/** Whether the log stops before the end of its change, and doesn't say that somebody else has ended it. */
const hasUnknownEnd = (record: ChangeRecord): boolean => endsEarly(record) && record.release === undefined;

/** A change in the list: one with a log on this machine, or one that only the peers know. */
type Listed = JournalHeading | { readonly began: string; readonly audited: AuditedChange };

/** Returns the changes to list, newest first. A log whose change the peers know is in scope, whatever it calls the cluster. */
function mergeChanges(
  headings: readonly JournalHeading[],
  scope: Scope,
  clusters: readonly TeamCluster[],
): readonly Listed[] {
  const inScope = new Set(selectLogs(headings, scope));
  const logs = headings.filter(
    (log) => inScope.has(log) || clusters.some(({ changes }) => changes.has(log.lock)),
  );
  const logged = new Set(logs.map(({ lock }) => lock));
  // A config may have one cluster under two names.
  const audited = new Map(clusters.flatMap(({ changes }) => [...changes]));
  const others = [...audited.values()].filter(({ id }) => !logged.has(id));
  return [...logs, ...others.map((change) => ({ began: change.startedAt, audited: change }))]
    .sort((a, b) => Number(a.began > b.began) - Number(a.began < b.began))
    .toReversed();
}

const listChanges = async (options: Options): Promise<number> => {
  const folder = journalFolder();
  const headings = readHeadings(folder);
  const scope = checkedScope(options, headings);
  const clusters = options.local ? [] : await askTeamClusters(scope);
  const reconcile = createReconciler(options, clusters);
  const listed = mergeChanges(headings, scope, clusters);
  const document: HistoryDocument = { schema: 1, changes: [], unreadable: [] };

  const listLogged = async (log: JournalHeading) => {
    const { run } = log;
    const { entries = [], problems = [] } =
      loadOutline(folder, log, { withPeople: options.json === true }) ?? {};
    const localRecord = buildChangeRecord(entries);
    const record =
      localRecord && (await reconcile(run, localRecord, { shouldAsk: hasUnknownEnd(localRecord) }));
    if (problems.length > 0) process.stderr.write(`weave-console: ${problems[0]}.\n`);
    if (!options.json) print(changeLine(run, record));
    else if (record === null) document.unreadable.push(run);
    else document.changes.push(changeDocument(run, record));
  };

  if (listed.length === 0 && !options.json) print(noChangeText(scope, headings));
  for (const change of listed) {
    // The pipe was closed, as in `history | head`.
    if (process.stdout.errored) break;
    if ('run' in change) await listLogged(change);
    else if (options.json) document.changes.push(auditedDocument(change.audited));
    else print(auditedLine(change.audited));
  }
  if (options.json) print(JSON.stringify(document, null, 2));
  return exitCode.done;
};

const auditedLine = ({ id, startedAt, cluster, title, result, reason, people }: AuditedChange): string => {
  const by = people.join(', resumed by ');
  const logs = by && `  By ${by}, whose ${people.length > 1 ? 'logs have' : 'log has'} the details.`;
  return clean(
    `${id}  ${formatIsoMinute(startedAt)}  ${cluster}  ${title}: ${result}${reason && `  (${reason})`}${logs}`,
    1000,
  );
};

const changeLine = (run: string, record: ChangeRecord | null): string => {
  if (record === null) return `${run}  can't be read`;
  const { opened, title, result, resume } = record;
  const reason = opened.reason === '' ? '' : `  (${opened.reason})`;
  const next = resume === undefined ? '' : `  To resume it: ${resume}`;
  return clean(
    `${run}  ${formatIsoMinute(opened.at)}  ${opened.cluster}  ${title}: ${result}${reason}${next}`,
    1000,
  );
};

/** Returns the whole id of the change that `id` names. An id is unique, so only `last` depends on the scope. */
const findChange = (id: string, options: Options, headings: readonly JournalHeading[]): string => {
  if (id === LAST_CHANGE) {
    const scope = checkedScope(options, headings);
    const [newest] = selectLogs(headings, scope);
    if (newest === undefined) throw new UsageProblem(noChangeText(scope, headings));
    return newest.run;
  }
  // Called only to reject an unknown or contradictory cluster name.
  if (options.target !== undefined) checkedScope(options, headings);
  const found = headings.map(({ run }) => run).filter((run) => run.startsWith(id));
  const [run] = found;
  if (run === undefined)
    throw new UsageProblem(
      `This machine has no log of a change "${clean(id, 80)}". To list all changes, and who has their logs: weave-console history`,
    );
  if (found.length > 1)
    throw new UsageProblem(
      `${plural(found.length, 'change')} begin with "${clean(id, 80)}": ${listNames(found)}. Type more of the id.`,
    );
  return run;
};

const printChange = async (options: Options & { readonly id: string }): Promise<number> => {
  const { id, markdown, json } = options;
  const folder = journalFolder();
  const run = findChange(id, options, readHeadings(folder));
  const { entries, problems } = loadJournal(folder, run) ?? { entries: [], problems: [] };
  const localRecord = buildChangeRecord(entries);
  // The peers are asked if the log lacks its end, or has undo instructions that may be out of date.
  const shouldAsk = !json && localRecord !== null && (endsEarly(localRecord) || localRecord.canBeUndone);
  const reconcile = createReconciler(options);
  const record = localRecord && (await reconcile(run, localRecord, { shouldAsk }));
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
