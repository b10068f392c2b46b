import { clean } from '../../base/text/clean.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { describeWork } from '../../cluster/describe/maintenance.ts';
import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { listGaps } from '../../cluster/gaps.ts';
import { addressUse } from '../../cluster/ipam/address-use.ts';
import { systemClock } from '../../disk/clock.ts';
import { collectFindings } from '../../findings/index.ts';
import { isKnownVerdict, isOnlyMaintenance } from '../../findings/verdict.ts';
import type { ClusterSummary } from '../../session/overview/summary.ts';

/** The states of a monitoring plugin with their exit codes, worst first. A fault that is proved ranks above a doubt. */
const pluginExitCodes = { CRITICAL: 2, WARNING: 1, UNKNOWN: 3, OK: 0 } as const;

/** The state of a monitoring plugin, such as `WARNING`. */
type PluginState = keyof typeof pluginExitCodes;

/**
 * Returns the performance data of a cluster whose peers have answered. What is not known is left out.
 * These are the figures after the `|` in a plugin's line, which a monitor graphs. `prefix` begins each label.
 */
const performanceData = (view: ClusterView, prefix: string): readonly string[] => {
  const countFindings = (severity: string) =>
    collectFindings(view).filter(
      (finding) => shownSeverity(view, finding.severity, finding.peers) === severity,
    ).length;
  const safePrefix = clean(prefix, 100).replace(/['=|]/g, '_');
  // The format is `label=value;warn;crit;min;max`.
  const metric = (name: string, value: number, max: number | '' = '') => {
    const label = prefix === '' ? name : `'${safePrefix}_${name}'`;
    return `${label}=${value};;;0;${max}`;
  };
  const ready = view.peers.filter(({ state }) => state === 'ready');
  const metrics = [
    metric('peers_ready', ready.length, view.peers.length),
    metric('critical', countFindings('critical')),
    metric('warnings', countFindings('warning')),
  ];
  const use = addressUse(view);
  if (use?.isComplete) metrics.push(metric('addresses_used', use.used, use.used + use.free));
  return metrics;
};

/** What a monitoring plugin prints, and its exit code. */
export type PluginResult = { readonly line: string; readonly code: number };

/** Builds the result of a monitoring plugin. A `|` in the text would begin the performance data, so it is replaced. */
export const pluginResult = (
  state: PluginState,
  text: string,
  data: readonly string[] = [],
): PluginResult => {
  const summary = `WEAVE ${state} - ${clean(text, 500).replaceAll('|', '/')}`;
  const line = data.length > 0 ? `${summary} | ${data.join(' ')}` : summary;
  return { line, code: pluginExitCodes[state] };
};

/** One cluster after its check. `isUnproved`: a traffic test was asked for, and could not test all hosts. */
type CheckedCluster = {
  readonly summary: ClusterSummary;
  readonly view?: ClusterView;
  readonly isUnproved?: boolean;
};

/** Names a lack of rights in parentheses, since no second look will mend it; empty if there is none. */
function whyRefused(view: ClusterView | undefined): string {
  const gap = view && listGaps(view).find(({ isRefused }) => isRefused);
  return gap ? ` (${gap.because})` : '';
}

/** Returns the plugin's state and text for one cluster. `answeredView` is its view, if its peers have answered. */
const judge = ({
  summary,
  view,
  isUnproved,
}: CheckedCluster): { state: PluginState; text: string; answeredView?: ClusterView } => {
  const { name, verdict, headline, ready, lock, details } = summary;
  if (verdict === null || !isKnownVerdict(verdict))
    return { state: 'UNKNOWN', text: `${name}: ${headline.text}. ${details[0]?.text ?? ''}`.trimEnd() };
  const lockNote = lock?.tone === 'critical' ? `, lock ${lock.text}` : '';
  const work = view?.maintenance ? `; ${describeWork(view.maintenance)}` : '';
  const result = (state: PluginState, description = headline.text) => ({
    state,
    text: `${name}: ${description}, ${ready} peers ready${lockNote}${work}`,
    answeredView: view,
  });
  if (verdict === 'healthy' && isUnproved) return result('UNKNOWN', 'some traffic could not be tested');
  if (view && isOnlyMaintenance(view) && !isUnproved) return result('OK');
  if (verdict === 'not-checked') return result('UNKNOWN', `${headline.text}${whyRefused(view)}`);
  if (verdict === 'healthy') return result('OK');
  if (verdict === 'no-quorum' || headline.tone === 'critical') return result('CRITICAL');
  return result('WARNING');
};

/**
 * Returns the result of `status --format nagios`: that of the worst cluster. With `isAll`, labels begin with
 * the cluster's name.
 */
export const checkResult = (clusters: readonly CheckedCluster[], { isAll = false } = {}): PluginResult => {
  const rank = ({ state }: { state: PluginState }) => Object.keys(pluginExitCodes).indexOf(state);
  const judged = clusters.map(judge).sort((a, b) => rank(a) - rank(b));
  const faults = judged.filter(({ state }) => state !== 'OK').map(({ text }) => text);
  const withGaps = clusters.filter(
    ({ summary, view }) =>
      summary.verdict === 'healthy' && summary.headline.tone !== 'good' && !view?.maintenance,
  );
  const gapNote = withGaps.length > 0 ? `, ${withGaps.length} of them partly checked` : '';
  const planned = judged.flatMap(({ state, text, answeredView }) =>
    state === 'OK' && answeredView?.maintenance ? text : [],
  );
  const others = [...faults, ...planned];
  const texts = isAll
    ? [`${judged.length - others.length} of ${judged.length} clusters healthy${gapNote}`, ...others]
    : judged.map(({ text }) => text);
  const views = judged.flatMap(({ answeredView }) => answeredView ?? []);
  const data = views.flatMap((view) => performanceData(view, isAll ? view.cluster : ''));
  return pluginResult(judged[0]?.state ?? 'UNKNOWN', texts.join('; '), data);
};

export const printPluginResult = ({ line, code }: PluginResult): number => {
  process.stdout.write(`${line}\n`);
  return code;
};

/**
 * Whether a command line asks for the format of monitoring plugins. Its errors must have that format, too:
 * a monitor would read the usual exit code of a usage error, 2, as CRITICAL.
 */
export const isPluginCall = (argv: readonly string[]): boolean =>
  argv.some(
    (word, index) => word === '--format=nagios' || (word === 'nagios' && argv[index - 1] === '--format'),
  );

/** How long a check may take by default, in seconds. Nagios and Icinga end a plugin after 60. */
export const DEFAULT_TIME_LIMIT = 50;

/**
 * Resolves like `work`, or with `instead` once this process is `seconds` old. The time counts from the start of the
 * process, because the monitor's own time limit does.
 */
export const withinTimeLimit = <T>(seconds: number, work: Promise<T>, instead: T): Promise<T> => {
  const late = Promise.withResolvers<T>();
  const cancel = systemClock.after(Math.max(0, seconds - process.uptime()) * 1000, () =>
    late.resolve(instead),
  );
  return Promise.race([work, late.promise]).finally(cancel);
};
