import { once } from 'node:events';
import { render, useStdout } from 'ink';
import { type ReactNode, useInsertionEffect } from 'react';
import type { Millis } from '../base/time.ts';
import { App, type AppProps } from './app.tsx';
import { createAttentionSignal } from './attention.ts';
import { consoleModes, guardPastes, restoreRawMode } from './repair-terminal.ts';
import { ShownFrame } from './shown-frame.ts';

/** The props of the console that belong to its cluster. */
export type ClusterProps = Omit<
  AppProps,
  'onQuit' | 'onClusters' | 'suspend' | 'repair' | 'shownFrame' | 'onNeed'
> & {
  /** Whether to ring the bell when a long step needs a person again. */
  readonly bell: boolean;
};

/** The props that belong to the terminal, whatever it shows. */
export type TerminalProps = {
  /** Replaces the handling of Ctrl-Z. It is for tests, as are `stdout` and `stdin`. */
  readonly suspend?: () => Promise<void>;
  /** Ends the console without a question. */
  readonly leave?: AbortSignal;
  /** Returns the time of a monotonic clock. */
  readonly now: () => Millis;
  readonly stdout?: NodeJS.WriteStream;
  readonly stdin?: NodeJS.ReadStream;
  /** Writes plain lines of text in the normal screen. The default is whether INK_SCREEN_READER is `true`. */
  readonly screenReader?: boolean;
};

/** The most frames a second for updates from the cluster. Keys and resizes are drawn at once. */
const maxFps = 30;

/** The escape code that begins synchronized output. Ink itself ends it. */
const beginFrame = '\u001B[?2026h';
const emptyScreen = '\u001B[2J\u001B[H';

/** What a screen may ask of the terminal. */
export type Display = Pick<AppProps, 'suspend' | 'repair' | 'onQuit'> & {
  /** Replaces what is shown. */
  readonly show: (screen: ReactNode) => void;
  /** Returns the console of a cluster, to be shown next. `onClusters` leaves it for the overview. */
  readonly consoleFor: (props: ClusterProps, onClusters: (() => void) | null) => ReactNode;
};

/** Shows the console of one cluster, as `runInTerminal` does. */
export const runConsole = (props: ClusterProps & TerminalProps): Promise<void> =>
  runInTerminal(props, (display) => display.consoleFor(props, null));

/** Returns the controls that draw the whole screen again, after a resize or after another program had the terminal. */
function createRepainter({
  terminal,
  keyboard,
  hasScreenReader,
  clearFrame,
}: {
  readonly terminal: NodeJS.WriteStream;
  readonly keyboard: NodeJS.ReadStream;
  readonly hasScreenReader: boolean;
  /** Makes Ink forget its last frame. */
  readonly clearFrame: () => void;
}) {
  let isSuspended = false;
  let pendingPaint: NodeJS.Immediate | undefined;

  /**
   * Draws the whole screen. Ink writes only lines that differ from its last frame. But a terminal that shrinks moves
   * what it showed, also when it has its old size again at once (a tmux zoom and back), so each SIGWINCH needs this.
   */
  const paintAll = (): void => {
    if (hasScreenReader || isSuspended) return;
    terminal.write(beginFrame);
    clearFrame();
    terminal.write(emptyScreen);
    // This makes Ink render again.
    terminal.emit('resize');
  };
  /** Schedules `paintAll`: after React has taken the new size, and once for all signals that came together. */
  const redraw = (): void => {
    clearImmediate(pendingPaint);
    pendingPaint = setImmediate(paintAll);
  };
  /** Sets the terminal's modes again, and redraws. */
  const repair = (): void => {
    if (isSuspended) return;
    restoreRawMode(keyboard);
    if (!hasScreenReader) terminal.write(consoleModes);
    redraw();
  };
  /** Lets another program have the terminal. */
  const whileSuspended = <T,>(work: () => Promise<T>): Promise<T> => {
    isSuspended = true;
    return work().finally(() => {
      isSuspended = false;
      redraw();
    });
  };
  return { redraw, repair, whileSuspended, cancelRedraw: () => clearImmediate(pendingPaint) };
}

/**
 * Shows the screen that `firstScreen` returns until somebody quits or `leave` is aborted. The terminal is restored
 * however it ends. Rejects after an error in a screen.
 */
export async function runInTerminal(
  { stdout, stdin, screenReader, suspend, leave, now }: TerminalProps,
  firstScreen: (display: Display) => ReactNode,
): Promise<void> {
  const hasScreenReader = screenReader ?? process.env.INK_SCREEN_READER === 'true';
  const terminal = stdout ?? process.stdout;
  /** These belong to the console that was opened last. A new console gets its own, so no confirmation carries over. */
  let shownFrame: ShownFrame | undefined;
  let signalAttention: AppProps['onNeed'] | undefined;
  const keyboard = stdin ?? process.stdin;
  const { redraw, repair, whileSuspended, cancelRedraw } = createRepainter({
    terminal,
    keyboard,
    hasScreenReader,
    clearFrame: () => ink.clear(),
  });

  // Raw mode stops the echo. The first frame would otherwise begin behind keys that were typed ahead.
  keyboard.setRawMode(true);
  const stopGuardingPastes = guardPastes(keyboard);
  const inTerminal = (screen: ReactNode) => (
    <>
      {!hasScreenReader && <EmptyScreen />}
      {screen}
    </>
  );
  const display: Display = {
    suspend: () => whileSuspended(suspend ?? stopThisJob),
    repair,
    onQuit: () => ink.unmount(),
    show: (screen) => {
      signalAttention?.(null);
      ink.rerender(inTerminal(screen));
    },
    consoleFor: ({ bell, ...props }, onClusters) => {
      // `quiet` is how long a question must have been on the terminal before a key may answer it.
      shownFrame = new ShownFrame(now, props.session.snapshot().inventory.quiet);
      signalAttention = createAttentionSignal((text) => terminal.write(text), now, bell);
      return (
        <App
          {...props}
          onClusters={onClusters}
          onNeed={signalAttention}
          shownFrame={shownFrame}
          suspend={display.suspend}
          shell={(peer) => whileSuspended(() => props.shell(peer))}
          repair={display.repair}
          onQuit={display.onQuit}
        />
      );
    },
  };
  const ink = render(inTerminal(firstScreen(display)), {
    stdout: terminal,
    stdin: keyboard,
    exitOnCtrlC: false,
    patchConsole: false,
    interactive: true,
    // A screen reader needs the scrollback, but the dashboard must not leave its frames there.
    alternateScreen: !hasScreenReader,
    incrementalRendering: true,
    isScreenReaderEnabled: hasScreenReader,
    maxFps,
    onRender: () => shownFrame?.written(),
  });

  process.on('SIGWINCH', redraw);
  // After `kill -STOP` the shell had the terminal.
  process.on('SIGCONT', repair);
  const unmount = (): void => ink.unmount();
  leave?.addEventListener('abort', unmount);
  if (leave?.aborted === true) unmount();
  try {
    await ink.waitUntilExit();
  } finally {
    process.removeListener('SIGWINCH', redraw);
    process.removeListener('SIGCONT', repair);
    stopGuardingPastes();
    leave?.removeEventListener('abort', unmount);
    cancelRedraw();
    signalAttention?.(null);
    ink.cleanup();
  }
}

/** Empties the screen after Ink has switched to the alternate one, and before its first frame. */
function EmptyScreen(): null {
  const { stdout } = useStdout();
  useInsertionEffect(() => void stdout.write(emptyScreen), [stdout]);
  return null;
}

/**
 * Handles Ctrl-Z: stops the whole job, wrappers such as npm included, as the terminal does outside raw mode.
 * Where no shell could continue it, the kernel ignores that and this simply returns. The SIGWINCH makes Node
 * read the size of the terminal, which may have changed meanwhile.
 */
async function stopThisJob(): Promise<void> {
  process.kill(0, 'SIGTSTP');
  for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  const sizeWasRead = once(process, 'SIGWINCH');
  process.kill(process.pid, 'SIGWINCH');
  await sizeWasRead;
}
