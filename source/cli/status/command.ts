import { Option } from 'commander';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { trafficVerdict } from '../../cluster/traffic/traffic-test.ts';
import { systemClock } from '../../disk/clock.ts';
import { loadSnapshot } from '../../disk/snapshot-file.ts';
import { formatMetrics } from '../../findings/metrics.ts';
import { lockDocument } from '../../session/change/lock-view.ts';
import { summarizeCluster, summarizeTimeout } from '../../session/overview/summary.ts';
import { loadCluster, withClusterArgument } from '../cluster/choose-cluster.ts';
import { typedOptions } from '../cluster/cluster-argument.ts';
import { type Connections, connect } from '../cluster/connect.ts';
import { withSession } from '../cluster/session.ts';
import { print, untilStopped } from '../console/terminal.ts';
import { exitCode, metricsExitCode, statusExitCode } from '../exit-code.ts';
import {
  addClusterArgument,
  addCommonOptions,
  type CommandLine,
  type CommonOptions,
  formatCommandLine,
  numberParser,
} from '../options.ts';
import { replaySnapshot, snapshotOption } from '../snapshot/replay.ts';
import { printAllClusters } from './all-clusters.ts';
import { checkResult, DEFAULT_TIME_LIMIT, printPluginResult, withinTimeLimit } from './nagios.ts';
import { earlyStatusLines, statusPage } from './page.ts';
import { readStatus, refuseTestIfReadOnly, type Status, toDocument, toMeasured } from './read-status.ts';
import { watchStatus } from './watch.ts';

const formats = ['text', 'json', 'prometheus', 'nagios'] as const;

type Options = CommonOptions & {
  /** The argument: a cluster of the config, or any peer. */
  readonly target?: string;
  readonly all?: boolean;
  readonly once?: boolean;
  readonly watch?: boolean;
  readonly traffic?: boolean;
  readonly json?: boolean;
  readonly format?: (typeof formats)[number];
  readonly snapshot?: string;
  readonly timeLimit?: number;
};

/**
 * Registers `status`, which prints the state of one cluster or of all, as text, JSON, metrics or a monitoring
 * plugin.
 */
export const statusCommand = ({ program, start }: CommandLine): void => {
  addClusterArgument(addCommonOptions(program.command('status')))
    .description('print the state of the cluster')
    .option('--all', 'print one line for each cluster of the config, worst first')
    .addOption(new Option('--once', 'check once (default without a terminal)').conflicts('watch'))
    .option('--watch', 'keep running, and print what changes')
    .addOption(
      new Option('--traffic', 'test the traffic first, and check once').conflicts([
        'watch',
        'all',
        'snapshot',
      ]),
    )
    .addOption(
      new Option('--format <FORMAT>', 'the output format').choices(formats).conflicts(['json', 'plain']),
    )
    .addOption(new Option('--json', 'as JSON (schema/status.schema.json)').conflicts('plain'))
    .option('--plain', 'as text (default)')
    .option(
      '--time-limit <SECONDS>',
      `nagios: say UNKNOWN after this long (default ${DEFAULT_TIME_LIMIT})`,
      numberParser('SECONDS', 1, 3600),
    )
    .addOption(snapshotOption())
    .addHelpText('after', '\nExit codes of --format nagios: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.')
    .action((target: string | undefined, options: Options) => start(runStatus, { ...options, target }));
};

/** Throws UsageProblem for options that contradict each other. Commander can't: some may stand before the command. */
const refuseContradictions = (options: Options): void => {
  const { all, watch, format, target, cluster, peers, snapshot } = typedOptions(options);
  const namesOneCluster = [target, cluster, peers, snapshot].some((value) => value !== undefined);
  if (all && namesOneCluster)
    throw new UsageProblem(
      '--all is for all clusters of the config. Name either one cluster or --all, not both.',
    );
  if (all && watch)
    throw new UsageProblem(
      `--all checks once. To watch all clusters, open the overview: ${formatCommandLine([], typedOptions(options))}`,
    );
  if (watch && (format === 'prometheus' || format === 'nagios'))
    throw new UsageProblem(
      `--format ${format} checks once. Leave out --watch, and run it from cron or a timer.`,
    );
  if (options.timeLimit !== undefined && format !== 'nagios')
    throw new UsageProblem('--time-limit is only for --format nagios.');
  if (target !== undefined && snapshot !== undefined)
    throw new UsageProblem('Name either a cluster or --snapshot, not both.');
};

/** The notice for a `status` that watches by default, without `--watch`. It would otherwise seem to hang. */
const WATCHING = 'Watching for changes until you press Ctrl-C. To check only once, add --once.\n';

/** The request for a traffic test without restrictions: it covers all peers. */
const DEFAULT_TRAFFIC_TEST = {};

/** Whether a traffic test was asked for, and could not test all hosts. */
const isTestIncomplete = ({ view }: Status, testsTraffic = false): boolean =>
  testsTraffic && view.traffic !== undefined && trafficVerdict(view.traffic) === 'unknown';

const loadInventory = async (given: Options) => {
  const { inventory } = await loadCluster(await withClusterArgument(given));
  if (given.traffic) refuseTestIfReadOnly(inventory);
  return inventory;
};

/** Runs `status --format nagios`. It ends within its time limit, since a monitor would kill it and show no reason. */
const runNagiosPlugin = async (given: Options): Promise<number> => {
  const { timeLimit = DEFAULT_TIME_LIMIT, snapshot, traffic } = given;
  if (given.all) return printAllClusters(typedOptions(given), 'nagios', timeLimit);
  // The name for a timeout message, which may be needed before the config is loaded.
  let name = given.target ?? given.cluster ?? 'the cluster';
  const check = async () => {
    const connections =
      snapshot === undefined
        ? await connect(await loadInventory(given))
        : replaySnapshot(loadSnapshot(snapshot));
    name = connections.parts.inventory.cluster;
    const status = await readStatus(connections, traffic ? DEFAULT_TRAFFIC_TEST : undefined);
    return {
      summary: summarizeCluster(status),
      view: status.view,
      isUnproved: isTestIncomplete(status, traffic),
    };
  };
  const checked = await withinTimeLimit(timeLimit, check(), null);
  const command = formatCommandLine(
    given.target ? ['status', given.target] : ['status'],
    given.target ? typedOptions(given) : given,
  );
  return printPluginResult(checkResult([checked ?? { summary: summarizeTimeout(name, timeLimit, command) }]));
};

/** Runs `status`. It checks once, except with `--watch`, or by default for text in a terminal. */
const runStatus = async (given: Options): Promise<number> => {
  refuseContradictions(given);
  const { once = false, format = given.json ? 'json' : 'text', snapshot } = given;
  if (format === 'nagios') return runNagiosPlugin(given);
  if (given.all) return printAllClusters(typedOptions(given), format);
  if (snapshot !== undefined) return printStatus(replaySnapshot(loadSnapshot(snapshot)), format);
  const inventory = await loadInventory(given);
  const watchesByDefault = !once && !given.traffic && format === 'text' && process.stdout.isTTY === true;
  const isWatch = given.watch ?? watchesByDefault;
  if (!isWatch) return printStatus(await connect(inventory), format, given.traffic);
  if (given.watch === undefined) process.stderr.write(WATCHING);
  const stopped = untilStopped();
  return withSession(inventory, (session, { read }) => {
    const stopWatching = watchStatus(session, read, format === 'json');
    return stopped.finally(stopWatching);
  });
};

/**
 * Returns a function that prints the state once, while the details are still being read. It goes to stderr,
 * so that stdout stays one whole answer. A script gets it only after 5 s, because cron mails whatever is
 * printed.
 */
const createEarlyPrinter = () => {
  const due = systemClock.now() + (process.stderr.isTTY ? 0 : 5_000);
  let hasPrinted = false;
  return (view: ClusterView): void => {
    if (hasPrinted || view.at < due) return;
    hasPrinted = true;
    process.stderr.write(`${earlyStatusLines(view).join('\n')}\n\n`);
  };
};

/** Reads the state of one cluster once, prints it, and returns the exit code. */
const printStatus = async (
  connections: Connections,
  format: Options['format'],
  testsTraffic = false,
): Promise<number> => {
  const { copy } = connections.parts.inventory;
  const onReports = format === 'text' ? createEarlyPrinter() : undefined;
  const status = await readStatus(
    { ...connections, onReports },
    testsTraffic ? DEFAULT_TRAFFIC_TEST : undefined,
  );
  const { view, lock } = status;
  if (format === 'json') print(JSON.stringify(toDocument(status), null, 2));
  else if (format === 'prometheus') print(formatMetrics([toMeasured(status)]).join('\n'));
  else {
    if (copy?.kind === 'snapshot') print(`Snapshot of ${copy.takenAt}`);
    print(...statusPage(status, process.stdout.columns));
  }
  const code = statusExitCode(view, lockDocument(lock).state);
  if (code === exitCode.done && isTestIncomplete(status, testsTraffic)) return exitCode.resultUnknown;
  return format === 'prometheus' ? metricsExitCode(code) : code;
};
