import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ConfigEntries, ConfigEntry } from '../../disk/config.ts';
import { createOverview, type Overview } from '../../session/overview/overview.ts';
import type { WatchedCluster } from '../cluster/watch-cluster.ts';
import { exitCode } from '../exit-code.ts';
import { runUntilQuit } from './open-console.tsx';
import { outputText, print, type Terminal, wrapForTerminal } from './terminal.ts';

/** The exit codes of a console, worst first: a result is unknown, a change is unfinished, or it left problems. */
const worstExitCodes = [exitCode.resultUnknown, exitCode.unfinished, exitCode.degraded];

/** Prints how the last change of each cluster ended, under its name, and returns the worst exit code. */
const reportChanges = (clusters: ReadonlyMap<string, WatchedCluster>): number => {
  const codes = [...clusters].map(([name, cluster]) => {
    const { lines, code } = cluster.exitSummary();
    print(...wrapForTerminal(lines.map((line, at) => (at === 0 ? `${name}: ${outputText(line)}` : line))));
    return code;
  });
  return worstExitCodes.find((code) => codes.includes(code)) ?? exitCode.done;
};

/**
 * Shows the overview of all clusters of a config, and the console of each that a person opens, until that person quits.
 * Returns the exit code. `watch` connects to a cluster, or throws UsageProblem. With `first`, it begins in the console of
 * that cluster, and contacts no other before the overview is asked for.
 */
export const openOverview = async (
  { entries }: ConfigEntries,
  terminal: Terminal,
  watch: (entry: ConfigEntry) => Promise<WatchedCluster>,
  first?: { readonly name: string; readonly cluster: WatchedCluster },
): Promise<number> => {
  const watched = new Map(first ? [[first.name, first.cluster]] : []);
  let isOver = false;
  const start = async (entry: ConfigEntry): Promise<WatchedCluster | string> => {
    try {
      const cluster = watched.get(entry.name) ?? (await watch(entry));
      watched.set(entry.name, cluster);
      if (isOver) await cluster.session.stop();
      return cluster;
    } catch (error) {
      if (!(error instanceof UsageProblem)) throw error;
      return error.message;
    }
  };
  let made: Overview | undefined;
  const overview = () =>
    (made ??= createOverview(new Map(entries.map((entry) => [entry.name, start(entry)]))));
  if (first === undefined) overview();
  return runUntilQuit({
    show: async (props, shell) => {
      const { runOverview } = await import('../../ui/overview/run-overview.tsx');
      await runOverview({
        ...props,
        options: terminal,
        overview,
        first: first?.name ?? null,
        consoleOf: (name) => watched.get(name)?.consoleProps(terminal, shell) ?? null,
      });
    },
    report: () => reportChanges(watched),
    stop: () => {
      isOver = true;
      return Promise.all([...watched.values()].map(({ session }) => session.stop()));
    },
  });
};
