import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ConfigEntries, ConfigEntry } from '../../disk/config.ts';
import { createOverview, type Overview } from '../../session/overview/overview.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { type WatchedCluster, type WatchOptions, watchCluster } from '../cluster/watch-cluster.ts';
import { exitCode } from '../exit-code.ts';
import { runUntilQuit } from './open-console.tsx';
import { outputText, print, type Terminal, wrapForTerminal } from './terminal.ts';

/** The exit codes of a console, worst first: a result is unknown, a change is unfinished, or it left problems. */
const worstExitCodes = [exitCode.resultUnknown, exitCode.unfinished, exitCode.degraded];

/** Prints how the last change of each cluster ended, under its name, and returns the worst exit code. */
const reportChanges = (clusters: ReadonlyMap<string, WatchedCluster>): number => {
  const codes = [...clusters].map(([name, cluster]) => {
    const { lines, code } = cluster.exitSummary();
    print(
      ...wrapForTerminal(lines.map((line, index) => (index === 0 ? `${name}: ${outputText(line)}` : line))),
    );
    return code;
  });
  return worstExitCodes.find((code) => codes.includes(code)) ?? exitCode.done;
};

/** A cluster that is ready to be watched. */
export type Loaded = WatchOptions & { readonly cluster: Cluster };

/**
 * Shows the overview of all clusters of a config, and the console of each that a person opens, until that person quits.
 * Returns the exit code. `load` prepares a cluster, or throws UsageProblem. With `first`, it begins in the console of
 * that cluster, and contacts no other before the overview is asked for.
 */
export const openOverview = async (
  { entries }: ConfigEntries,
  terminal: Terminal,
  load: (entry: ConfigEntry) => Promise<Loaded>,
  statusCommand: string,
  first?: Loaded,
): Promise<number> => {
  const watch = (loaded: Loaded) => watchCluster(loaded.cluster, loaded);
  const watched = new Map<string, WatchedCluster>();
  if (first) watched.set(first.cluster.inventory.cluster, await watch(first));
  let hasQuit = false;
  /** Starts to watch a cluster. Resolves with the error message if it can't be loaded. */
  const start = async (entry: ConfigEntry): Promise<WatchedCluster | string> => {
    try {
      const cluster = watched.get(entry.name) ?? (await watch(await load(entry)));
      watched.set(entry.name, cluster);
      if (hasQuit) await cluster.session.stop();
      return cluster;
    } catch (error) {
      if (!(error instanceof UsageProblem)) throw error;
      return error.message;
    }
  };
  let started: Overview | undefined;
  /** Returns the overview. The first call connects to all clusters. */
  const overview = () => {
    started ??= createOverview(new Map(entries.map((entry) => [entry.name, start(entry)])), statusCommand);
    return started;
  };
  if (first === undefined) overview();
  return runUntilQuit({
    show: async (props, shell) => {
      const { runOverview } = await import('../../ui/overview/run-overview.tsx');
      await runOverview({
        ...props,
        options: terminal,
        overview,
        first: first?.cluster.inventory.cluster ?? null,
        consoleOf: (name) => watched.get(name)?.consoleProps(terminal, shell) ?? null,
      });
    },
    report: () => reportChanges(watched),
    stop: () => {
      hasQuit = true;
      return Promise.all([...watched.values()].map(({ session }) => session.stop()));
    },
  });
};
