import { clean } from '../../base/text/clean.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { systemClock } from '../../disk/clock.ts';
import type { ConfigEntry } from '../../disk/config.ts';
import type { StatusAllDocument } from '../../findings/json/status-all-schema.ts';
import { formatMetrics } from '../../findings/metrics.ts';
import { isKnownVerdict, type Verdict } from '../../findings/verdict.ts';
import {
  type ClusterSummary,
  summarizeCluster,
  summarizeProblem,
  summarizeTimeout,
  worstFirst,
} from '../../session/overview/summary.ts';
import { clusterFromEntry, requireClusters } from '../cluster/choose-cluster.ts';
import { connect, printWaitNotice } from '../cluster/connect.ts';
import { print } from '../console/terminal.ts';
import { metricsExitCode, verdictExitCodes } from '../exit-code.ts';
import { type CommonOptions, formatCommandLine } from '../options.ts';
import { formatTable } from '../text-table.ts';
import { checkResult, printPluginResult, withinTimeLimit } from './nagios.ts';
import { readStatus, type Status, toDocument, toMeasured } from './read-status.ts';

/** One cluster after its check. `status` is null if its config entry or ssh_config is wrong, or time ran out. */
type Checked = { readonly summary: ClusterSummary; readonly status: Status | null };

/** After this time a person in a terminal is told which clusters are still being checked, in ms. */
const noticeTime = 3000;

const verdictOf = ({ summary }: Checked): Verdict => summary.verdict ?? 'no-answer';

const checkCluster = async (path: string, entry: ConfigEntry, options: CommonOptions): Promise<Checked> => {
  try {
    const cluster = await clusterFromEntry(path, entry, { ...options, cluster: entry.name });
    const status = await readStatus(await connect({ ...cluster.inventory, ...(await cluster.whole()) }));
    return { summary: summarizeCluster(status), status };
  } catch (error) {
    if (!(error instanceof UsageProblem)) throw error;
    return { summary: summarizeProblem(entry.name, error.message), status: null };
  }
};

/**
 * Checks all clusters of the config at the same time, and returns them worst first. Nobody is asked for a
 * password. If one is slow, a person in a terminal gets the results of the others as they come. After
 * `timeLimit` seconds, those that are left are unknown.
 */
const checkAllClusters = async (options: CommonOptions, timeLimit?: number): Promise<readonly Checked[]> => {
  const { path, entries } = requireClusters(options);
  const pendingNames = new Set(entries.map(({ name }) => name));
  const checks = entries.map((entry) => {
    const check = checkCluster(path, entry, options).finally(() => pendingNames.delete(entry.name));
    if (timeLimit === undefined) return check;
    return withinTimeLimit(timeLimit, check, {
      summary: summarizeTimeout(
        entry.name,
        timeLimit,
        formatCommandLine(['status'], { ...options, cluster: entry.name }),
      ),
      status: null,
    });
  });
  const printResult = ({ summary: { name, headline } }: Checked) => {
    // The last result needs no notice, because the whole output follows at once.
    if (pendingNames.size > 0) printWaitNotice(`  ${clean(name, 100)}: ${headline.text}`);
  };
  const cancelNotice = systemClock.after(noticeTime, () => {
    printWaitNotice(`Still checking ${clean([...pendingNames].join(', '))}.`);
    // A rejection is ignored here, since `Promise.all` below reports it.
    for (const check of checks) check.then(printResult, () => {});
  });
  return (await Promise.all(checks).finally(cancelNotice)).sort((a, b) => worstFirst(a.summary, b.summary));
};

/** Returns the lines that say why nothing is known of a cluster; none if its peers answered. */
const problemLines = (checked: Checked): readonly string[] =>
  isKnownVerdict(verdictOf(checked)) ? [] : checked.summary.details.map(({ text }) => text);

const problemReport = (all: readonly Checked[]): readonly string[] =>
  all.flatMap((checked) => {
    const lines = problemLines(checked).map((text) => `  ${text}`);
    return lines.length > 0 ? [`${clean(checked.summary.name, 100)}:`, ...lines] : [];
  });

const overviewPage = (all: readonly Checked[], options: CommonOptions): readonly string[] => {
  const problems = problemReport(all);
  const worstAnswering = all.find(
    (checked) => isKnownVerdict(verdictOf(checked)) && checked.summary.headline.tone !== 'good',
  );
  const rows = all.map(({ summary: { name, ready, lock, headline } }) => [
    clean(name, 100),
    ready ?? '?',
    lock?.text ?? '?',
    headline.text,
  ]);
  const details =
    worstAnswering &&
    formatCommandLine(['status', '--once'], { ...options, cluster: worstAnswering.summary.name });
  const lines = [...formatTable([['CLUSTER', 'READY', 'LOCK', 'STATE'], ...rows])];
  if (problems.length > 0) lines.push('', ...problems);
  if (details) lines.push('', `For the details: ${details}`);
  return lines;
};

const allDocument = (all: readonly Checked[], exitCode: number): StatusAllDocument => ({
  schema: 1,
  at: new Date(systemClock.wall()).toISOString(),
  exitCode,
  clusters: all.map((checked) => ({
    cluster: checked.status?.view.cluster ?? clean(checked.summary.name, 100),
    verdict: verdictOf(checked),
    exitCode: verdictExitCodes[verdictOf(checked)],
    summary: checked.summary.headline.text,
    problem: problemLines(checked).join('\n') || null,
    status: checked.status && toDocument(checked.status),
  })),
});

/** Runs `status --all`: prints every cluster of the config, worst first. Returns the exit code of the worst. */
export const printAllClusters = async (
  options: CommonOptions,
  format: 'text' | 'json' | 'prometheus' | 'nagios',
  timeLimit?: number,
): Promise<number> => {
  const all = await checkAllClusters(options, timeLimit);
  if (format === 'nagios') {
    const clusters = all.map(({ summary, status }) => ({ summary, view: status?.view }));
    return printPluginResult(checkResult(clusters, { isAll: true }));
  }
  const worstVerdict = all.map(verdictOf)[0] ?? 'bad-config';
  const code = verdictExitCodes[worstVerdict];
  if (format === 'text') print(...overviewPage(all, options));
  else if (format === 'json') print(JSON.stringify(allDocument(all, code), null, 2));
  else {
    const measured = all.map(({ summary: { name }, status }) =>
      status ? toMeasured(status) : { name, wall: systemClock.wall(), reading: null },
    );
    print(formatMetrics(measured).join('\n'));
    // The metrics have no place for a reason.
    for (const line of problemReport(all)) process.stderr.write(`${line}\n`);
    return metricsExitCode(code);
  }
  return code;
};
