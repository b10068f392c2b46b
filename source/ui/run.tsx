import { once } from 'node:events';
import { render, useStdout } from 'ink';
import { useInsertionEffect } from 'react';
import type { Millis } from '../base/time.ts';
import { App, type AppProps } from './app.tsx';
import { createAttentionSignal } from './attention.ts';
import { consoleModes, guardPastes, restoreRawMode } from './repair-terminal.ts';
import { ShownFrame } from './shown-frame.ts';

type ConsoleProps = Omit<AppProps, 'onQuit' | 'suspend' | 'repair' | 'shownFrame' | 'onNeed'> & {
  /** Whether to ring the bell when a long step needs a person again. */
  readonly bell: boolean;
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

/**
 * Shows the console until somebody quits or `leave` is aborted. The terminal is restored however it ends. Rejects after an
 * error in a screen.
 */
export async function runConsole({
  stdout,
  stdin,
  screenReader,
  suspend,
  leave,
  now,
  bell,
  ...props
}: ConsoleProps): Promise<void> {
  const hasScreenReader = screenReader ?? process.env.INK_SCREEN_READER === 'true';
  const shownFrame = new ShownFrame(now, props.session.snapshot().inventory.quiet);
  const terminal = stdout ?? process.stdout;
  const onNeed = createAttentionSignal((text) => terminal.write(text), now, bell);
  let away = false;
  /** Lets another program have the terminal. */
  const whileAway = <T,>(work: () => Promise<T>): Promise<T> => {
    away = true;
    return work().finally(() => {
      away = false;
      redraw();
    });
  };
  // The first frame would begin where the cursor is: behind keys that were echoed before the console read them.
  const keyboard = stdin ?? process.stdin;
  keyboard.setRawMode(true);
  const unguard = guardPastes(keyboard);
  const instance = render(
    <>
      {!hasScreenReader && <EmptyScreen />}
      <App
        {...props}
        onNeed={onNeed}
        shownFrame={shownFrame}
        suspend={() => whileAway(suspend ?? stopThisJob)}
        shell={(peer) => whileAway(() => props.shell(peer))}
        repair={() => repair()}
        onQuit={() => instance.unmount()}
      />
    </>,
    {
      stdout: terminal,
      stdin: keyboard,
      exitOnCtrlC: false,
      patchConsole: false,
      interactive: true,
      // A screen reader needs the scrollback, but the grid must not leave its frames there.
      alternateScreen: !hasScreenReader,
      incrementalRendering: true,
      isScreenReaderEnabled: hasScreenReader,
      maxFps,
      onRender: () => shownFrame.written(),
    },
  );
  /**
   * Draws the whole screen. Ink writes only lines that differ from its last frame. But a terminal that shrinks moves
   * what it showed, also when it has its old size again at once (a tmux zoom and back), so each SIGWINCH needs this.
   */
  const paintAll = (): void => {
    if (hasScreenReader || away) return;
    terminal.write(beginFrame);
    instance.clear();
    terminal.write(emptyScreen);
    terminal.emit('resize');
  };
  let pending: NodeJS.Immediate | undefined;
  // After React has taken the new size, and once for all signals that came together.
  const redraw = (): void => {
    clearImmediate(pending);
    pending = setImmediate(paintAll);
  };
  const repair = (): void => {
    if (away) return;
    restoreRawMode(keyboard);
    if (!hasScreenReader) terminal.write(consoleModes);
    redraw();
  };
  process.on('SIGWINCH', redraw);
  // After `kill -STOP` the shell had the terminal.
  process.on('SIGCONT', repair);
  const left = (): void => instance.unmount();
  leave?.addEventListener('abort', left);
  if (leave?.aborted === true) left();
  try {
    await instance.waitUntilExit();
  } finally {
    process.removeListener('SIGWINCH', redraw);
    process.removeListener('SIGCONT', repair);
    unguard();
    leave?.removeEventListener('abort', left);
    clearImmediate(pending);
    onNeed(null);
    instance.cleanup();
  }
}

/** The escape code that begins synchronized output. Ink itself ends it. */
const beginFrame = '\u001B[?2026h';
const emptyScreen = '\u001B[2J\u001B[H';

/** Empties the screen after Ink has switched to the alternate one, and before its first frame. */
function EmptyScreen(): null {
  const { stdout } = useStdout();
  useInsertionEffect(() => void stdout.write(emptyScreen), [stdout]);
  return null;
}

/**
 * Handles Ctrl-Z: stops the whole job, wrappers such as npm included, as the terminal does outside raw mode. Where no
 * shell could continue it, the kernel ignores that and this simply returns. The SIGWINCH makes Node read the size of the
 * terminal, which may have changed meanwhile.
 */
async function stopThisJob(): Promise<void> {
  process.kill(0, 'SIGTSTP');
  for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  const sized = once(process, 'SIGWINCH');
  process.kill(process.pid, 'SIGWINCH');
  await sized;
}
