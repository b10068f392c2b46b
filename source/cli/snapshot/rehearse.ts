import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { rehearsalLines } from '../../change/describe/record.ts';
import { loggedNotes } from '../../change/history/deltas.ts';
import { isChangeKind, procedures } from '../../change/procedures/index.ts';
import { isAddress } from '../../disk/config-schema.ts';
import { journalFolder, listJournals, loadJournal } from '../../disk/journal.ts';
import { loadSnapshot, saveSnapshot } from '../../disk/snapshot-file.ts';
import type { JournalEntry } from '../../journal/entry.ts';
import { quote } from '../../remote/quote.ts';
import { isLocked } from '../../session/change/lock-view.ts';
import type { Snapshot } from '../../snapshot/format.ts';
import { changeKindsByCommand, typedWords } from '../change/arguments.ts';
import { typedOptions, withNamedTarget } from '../cluster/cluster-argument.ts';
import { withPoll } from '../cluster/connect.ts';
import {
  askYesNo,
  type OutputLine,
  print,
  requireTerminal,
  stopSignals,
  wrapForTerminal,
} from '../console/terminal.ts';
import { exitCode } from '../exit-code.ts';
import { readLock } from '../lock.ts';
import {
  addCommonOptions,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  parseList,
  speedOption,
} from '../options.ts';
import { takeSnapshot } from './command.ts';
import { compareUntilSettled, describeDifferences } from './differences.ts';
import type { RehearsalOptions } from './rehearsal-cluster.ts';
import { replaySnapshot } from './replay.ts';

type Options = CommonOptions & RehearsalOptions & { readonly from?: string };

/** Adds the `rehearse` command, which opens the console on a simulated copy of a cluster. */
export const rehearseCommand = ({ program, start }: CommandLine): void => {
  addCommonOptions(program.command('rehearse'))
    .description('try changes on a simulated copy of your cluster')
    .argument('[FROM]', 'a snapshot file, any peer, or a cluster of the config file')
    .option('--spare <LIST>', 'give the copy these extra hosts; comma-separated', parseList)
    .addOption(speedOption())
    .action((from: string | undefined, options: Options) => start(runRehearseCommand, { ...options, from }));
};

/** Whether an argument is or looks like a file name. A mistyped file name must not become a host to connect to. */
const isFileName = (word: string): boolean => existsSync(word) || /\/|\.(json|snapshot)$/.test(word);

/** Throws UsageProblem if a host or spare has no valid address, or if no host of the snapshot could be read. */
const refuseUnusableSnapshot = ({ hosts }: Snapshot, spares: readonly string[], from = ''): void => {
  const wrong = [...hosts.map(({ address }) => address), ...spares].find((address) => !isAddress(address));
  if (wrong !== undefined)
    throw new UsageProblem(`${JSON.stringify(wrong)} is not a host name or an IP address.`);
  const problems = hosts.flatMap(({ facts }) => ('problem' in facts ? facts.problem.text : []));
  const wasAnyHostRead = problems.length < hosts.length;
  if (wasAnyHostRead) return;
  // In `rehearse restart`, the name of the change has been taken for a host.
  throw new UsageProblem(
    changeKindsByCommand.has(from)
      ? `rehearse takes a cluster, a peer or a snapshot. Leave out ${from}, and start that change in the console that opens.`
      : `No host could be read, so there is nothing to copy. ${problems[0]}`,
  );
};

/** Saves a snapshot in a new temporary folder, and returns its path. */
const saveTemporarySnapshot = (snapshot: Snapshot): string => {
  const file = join(mkdtempSync(join(tmpdir(), 'weave-snapshot-')), 'rehearsed.json');
  saveSnapshot(file, snapshot);
  return file;
};

/** Returns the command-line words that ask for the change in a log; empty if its kind is unknown. */
const loggedCommandWords = (log: readonly JournalEntry[]): readonly string[] => {
  const { procedure: kind = '', target, newHosts = [] } = log.find((entry) => entry.kind === 'opened') ?? {};
  if (!isChangeKind(kind)) return [];
  const { scope, params } = procedures[kind];
  return typedWords({
    kind,
    hosts: target && scope !== 'cluster' ? [target, ...newHosts] : [],
    args: params?.toArguments(loggedNotes(log)) ?? {},
  });
};

/**
 * Returns the lines to print after a rehearsal: how each change went, and the `plan` commands that compare the real
 * cluster with the snapshot in `file`.
 */
export const rehearsalSummary = (
  logs: readonly (readonly JournalEntry[])[],
  file: string,
  cluster: Omit<CommonOptions, 'color'>,
): readonly OutputLine[] => {
  const plans = logs
    .map(loggedCommandWords)
    .filter((words) => words.length > 0)
    .map((words) => formatCommandLine(['plan', ...words, '--since', file], cluster));
  return [
    'The rehearsal is over. No real host was changed.',
    ...logs.flatMap(rehearsalLines),
    'To see what differs on the real cluster by now:',
    ...(plans.length > 0
      ? [...new Set(plans)].map((text) => ({ text, isCommand: true }))
      : [`  add --since ${quote(file)} to any weave-console plan`]),
  ];
};

/**
 * Runs `rehearse`: builds the copy from a snapshot, says how it differs from the original, and opens the
 * console on it.
 */
const runRehearseCommand = async ({ from, ...options }: Options): Promise<number> => {
  const fromFile =
    from !== undefined && isFileName(from) ? { file: from, snapshot: loadSnapshot(from) } : null;
  const adviceWithoutTerminal = `To print what a change would do: ${formatCommandLine(['plan', 'CHANGE'], options)}`;
  const terminal = requireTerminal(options, 'rehearse', adviceWithoutTerminal);
  const clusterOptions = fromFile ? typedOptions(options) : withNamedTarget(from, options);
  const snapshot = fromFile?.snapshot ?? (await takeSnapshot(clusterOptions));
  refuseUnusableSnapshot(snapshot, options.spare ?? [], from);
  const file = fromFile?.file ?? saveTemporarySnapshot(snapshot);
  // Replay the snapshot's stored answers, to see the real cluster and its lock as they were then.
  const replay = replaySnapshot(snapshot);
  const real = await withPoll(replay, (view) => view);
  const lock = await readLock(real, replay.read);

  print(`Building a copy of ${real.cluster}.`);
  const [{ startRehearsal }, { openConsole }] = await Promise.all([
    import('./rehearsal-cluster.ts'),
    import('../console/open-console.tsx'),
  ]);
  // The copy's files are removed at exit, which an unhandled signal would skip. Once open, the console handles signals.
  const giveUp = () => process.exit(exitCode.unfinished);
  for (const signal of stopSignals) process.on(signal, giveUp);
  const { demo, cluster } = await startRehearsal(real, options);
  try {
    const compare = () => withPoll(cluster.inventory, (copy) => describeDifferences(real, copy));
    const lastingDifferences = await compareUntilSettled(compare, setTimeout);
    // The lock is not copied, so a locked original is one more difference.
    const differences = isLocked(lock) ? [...lastingDifferences, '  its lock is free'] : lastingDifferences;
    if (differences.length > 0) {
      print('The copy differs from the real cluster:', ...wrapForTerminal(differences));
      if (!(await askYesNo('Rehearse anyway?'))) return exitCode.unfinished;
    }
    // The rehearsal's logs name real hosts, so they go to its own folder, where `history` never finds them.
    process.env.XDG_STATE_HOME = dirname(demo.configFile);
    for (const signal of stopSignals) process.off(signal, giveUp);
    return await openConsole(cluster, terminal, {
      faults: demo.faults,
      clusterOptions: null,
      onLeave: () => {
        const folder = journalFolder();
        const logs = listJournals(folder).map((run) => loadJournal(folder, run)?.entries ?? []);
        print(...wrapForTerminal(rehearsalSummary(logs, file, clusterOptions)));
        return demo.stop();
      },
    });
  } finally {
    await demo.stop();
  }
};
