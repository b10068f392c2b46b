import { clean } from '../../base/text/clean.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { shownSeverity } from '../../cluster/describe/shown-severity.ts';
import { addressUse } from '../../cluster/ipam/address-use.ts';
import { systemClock } from '../../disk/clock.ts';
import { collectFindings } from '../../findings/index.ts';
import { isKnownVerdict } from '../../findings/verdict.ts';
import type { ClusterSummary } from '../../session/overview/summary.ts';

/** The states of a monitoring plugin with their exit codes, worst first. A fault that is proved ranks above a doubt. */
const pluginExitCodes = { CRITICAL: 2, WARNING: 1, UNKNOWN: 3, OK: 0 } as const;

/** The state of a monitoring plugin, such as `WARNING`. */
type PluginState = keyof typeof pluginExitCodes;

/** Returns the performance data of a cluster whose peers have answered. What is not known is left out. `prefix` begins each label. */
const performanceData = (view: ClusterView, prefix: string): readonly string[] => {
  const count = (severity: string) =>
    collectFindings(view).filter((one) => shownSeverity(view, one.severity, one.peers) === severity).length;
  const value = (name: string, number: number, most: number | '' = '') =>
    `${prefix === '' ? name : `'${clean(prefix, 100).replace(/['=|]/g, '_')}_${name}'`}=${number};;;0;${most}`;
  const use = addressUse(view);
  return [
    value('peers_ready', view.peers.filter(({ state }) => state === 'ready').length, view.peers.length),
    value('critical', count('critical')),
    value('warnings', count('warning')),
    ...(use?.isComplete ? [value('addresses_used', use.used, use.used + use.free)] : []),
  ];
};

/** What a monitoring plugin prints, and its exit code. */
export type PluginResult = { readonly line: string; readonly code: number };

/** Builds the result of a monitoring plugin. A `|` in the text would begin the performance data, so it is replaced. */
export const pluginResult = (
  state: PluginState,
  text: string,
  data: readonly string[] = [],
): PluginResult => ({
  line: `WEAVE ${state} - ${clean(text, 500).replaceAll('|', '/')}${data.length > 0 ? ` | ${data.join(' ')}` : ''}`,
  code: pluginExitCodes[state],
});

/** One cluster after its check. `isUnproved`: a traffic test was asked for, and could not test all hosts. */
type CheckedCluster = {
  readonly summary: ClusterSummary;
  readonly view?: ClusterView;
  readonly isUnproved?: boolean;
};

const judge = ({
  summary,
  view,
  isUnproved,
}: CheckedCluster): { state: PluginState; text: string; known?: ClusterView } => {
  const { name, verdict, headline, ready, lock, details } = summary;
  if (verdict === null || !isKnownVerdict(verdict))
    return { state: 'UNKNOWN', text: `${name}: ${headline.text}. ${details[0]?.text ?? ''}`.trimEnd() };
  const as = (state: PluginState, news = headline.text) => ({
    state,
    text: `${name}: ${news}, ${ready} peers ready${lock?.tone === 'critical' ? `, lock ${lock.text}` : ''}`,
    known: view,
  });
  if (verdict === 'healthy') return isUnproved ? as('UNKNOWN', 'some traffic could not be tested') : as('OK');
  return as(verdict === 'no-quorum' || headline.tone === 'critical' ? 'CRITICAL' : 'WARNING');
};

/** Returns the result of `status --format nagios`: that of the worst cluster. With `isAll`, labels begin with the cluster's name. */
export const checkResult = (clusters: readonly CheckedCluster[], isAll = false): PluginResult => {
  const rank = ({ state }: { state: PluginState }) => Object.keys(pluginExitCodes).indexOf(state);
  const all = clusters.map(judge).sort((a, b) => rank(a) - rank(b));
  const faults = all.flatMap(({ state, text }) => (state === 'OK' ? [] : text));
  const texts = isAll
    ? [`${all.length - faults.length} of ${all.length} clusters healthy`, ...faults]
    : all.map(({ text }) => text);
  const data = all.flatMap(({ known }) => (known ? performanceData(known, isAll ? known.cluster : '') : []));
  return pluginResult(all[0]?.state ?? 'UNKNOWN', texts.join('; '), data);
};

/** Prints the result of a monitoring plugin, and returns its exit code. */
export const printPluginResult = ({ line, code }: PluginResult): number => {
  process.stdout.write(`${line}\n`);
  return code;
};

/** Whether a command line asks for the format of monitoring plugins. Its errors must have that format, too: exit code 2 means CRITICAL there. */
export const isPluginCall = (argv: readonly string[]): boolean =>
  argv.some((word, at) => word === '--format=nagios' || (word === 'nagios' && argv[at - 1] === '--format'));

/** How long a check may take by default, in seconds. Nagios and Icinga end a plugin after 60. */
export const DEFAULT_TIME_LIMIT = 50;

/** Resolves like `work`, or with `instead` once this process is `seconds` old. A monitor counts from its start, too. */
export const withinTimeLimit = <T>(seconds: number, work: Promise<T>, instead: T): Promise<T> => {
  const late = Promise.withResolvers<T>();
  const cancel = systemClock.after(Math.max(0, seconds - process.uptime()) * 1000, () =>
    late.resolve(instead),
  );
  return Promise.race([work, late.promise]).finally(cancel);
};
