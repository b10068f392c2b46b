import { constants } from 'node:os';
import { systemClock } from '../../disk/clock.ts';
import type { ClusterProps, TerminalProps } from '../../ui/run.tsx';
import type { Cluster } from '../cluster/cluster.ts';
import { type WatchOptions, watchCluster } from '../cluster/watch-cluster.ts';
import { openShell } from './shell.ts';
import { print, stopSignals, type Terminal, wrapForTerminal } from './terminal.ts';

/** Ends by this signal as if nobody had handled it, so that the parent process sees that. */
const endBySignal = (signal: NodeJS.Signals): Promise<never> => {
  // Node announces no exit by a signal, and the launcher saves its compiled code then.
  process.emit('exit', 128 + constants.signals[signal]);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
  return new Promise(() => {});
};

/** A full-screen program, in the order in which `runUntilQuit` calls its parts. */
type FullScreen = {
  /** Shows the screens until a person quits, or `leave` is aborted. */
  readonly show: (terminal: TerminalProps, shell: ClusterProps['shell']) => Promise<void>;
  /** Prints what is unfinished, and returns the exit code. It also runs after a signal, and if a screen failed. */
  readonly report: () => Promise<number> | number;
  readonly stop: () => Promise<unknown>;
};

/**
 * Runs a full-screen program and returns its exit code. After SIGINT, SIGTERM or SIGHUP it doesn't return:
 * the process ends by that signal.
 */
export const runUntilQuit = async ({ show, report, stop }: FullScreen): Promise<number> => {
  const leave = new AbortController();
  let signalled: NodeJS.Signals | null = null;
  let isInShell = false;
  const onSignal = (signal: NodeJS.Signals): void => {
    // Until ssh has taken over the terminal, its Ctrl-C comes here.
    if (isInShell && signal === 'SIGINT') return;
    signalled ??= signal;
    leave.abort();
  };
  for (const signal of stopSignals) process.on(signal, onSignal);
  const shell: ClusterProps['shell'] = (peer) => {
    isInShell = true;
    return openShell(peer).finally(() => {
      isInShell = false;
    });
  };
  let code = 0;
  try {
    // The hosts accept their connections while the screens are loaded.
    await new Promise((dialled) => process.nextTick(dialled));
    await show({ leave: leave.signal, now: systemClock.now }, shell);
  } finally {
    code = await report();
    if (signalled !== null) await endBySignal(signalled);
    for (const signal of stopSignals) process.removeListener(signal, onSignal);
    await stop();
  }
  return code;
};

type ConsoleOptions = WatchOptions & {
  /** Runs at the end, also after a signal, instead of printing what is unfinished. */
  readonly onLeave?: () => Promise<void>;
};

/**
 * Shows the console of one cluster until a person quits, then prints how the last change ended and returns
 * the exit code.
 */
export const openConsole = async (
  cluster: Cluster,
  terminal: Terminal,
  { onLeave, ...options }: ConsoleOptions,
): Promise<number> => {
  const watched = await watchCluster(cluster, options);
  return runUntilQuit({
    show: async (props, shell) => {
      const { runConsole } = await import('../../ui/run.tsx');
      await runConsole({ ...props, ...watched.consoleProps(terminal, shell) });
    },
    report: async () => {
      const { lines, code } = watched.exitSummary();
      if (onLeave) await onLeave();
      else print(...wrapForTerminal(lines));
      return code;
    },
    stop: watched.session.stop,
  });
};
