import { execFile } from 'node:child_process';
import { constants, openSync, rmSync } from 'node:fs';
import { access, mkdtemp, writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { homedir, tmpdir } from 'node:os';
import { type Duplex, pipeline } from 'node:stream';
import { promisify } from 'node:util';

// The console talks to the system's `ssh` through two pairs of named pipes: `ask` for prompts, and `way` for a
// connection through a jump host. The side of `ssh` reads `NAME.in` and writes `NAME.out`.

/** The SSH_ASKPASS program. It passes the prompt and the answer through the named pipes beside it. */
const askpass = `#!/bin/sh
exec <"$0.in"
printf '%s\\0' "$1" >"$0.out"
exec head -n 1
`;

/** Removes a temporary folder that `makeLoginFolder` created, if it still exists. */
export const removeLoginFolder = (folder: string): void => rmSync(folder, { recursive: true, force: true });

/**
 * Creates a private temporary folder for one login by the system's `ssh`, with the askpass program and its named pipes,
 * and returns its path. Rejects if no usual place lets programs run and has a path short and plain enough for a socket.
 */
export const makeLoginFolder = async (): Promise<string> => {
  const places = [tmpdir(), process.env.XDG_RUNTIME_DIR ?? '', '/tmp', '/var/tmp', homedir(), '/dev/shm'];
  for (const place of places.filter((path) => /^[\w/.@-]{1,56}$/.test(path))) {
    const folder = await mkdtemp(`${place}/weave-console-ssh-`).catch(() => null);
    if (folder === null) continue;
    try {
      await writeFile(`${folder}/ask`, askpass, { mode: 0o700 });
      await access(`${folder}/ask`, constants.X_OK);
      await promisify(execFile)('mkfifo', ['ask.in', 'ask.out', 'way.in', 'way.out'], { cwd: folder });
      return folder;
    } catch {
      removeLoginFolder(folder);
    }
  }
  throw new Error(`${tmpdir()} is full, read-only or mounted noexec. Set TMPDIR to another folder`);
};

/**
 * Opens the named pipes `path.out` and `path.in`.
 * A pipe that is opened to read and write doesn't wait for its other end.
 */
const openPipes = (path: string) => {
  const open = (name: string) => openSync(name, constants.O_RDWR | constants.O_NONBLOCK);
  const from = new Socket({ fd: open(`${path}.out`), readable: true, writable: false });
  const to = new Socket({ fd: open(`${path}.in`), readable: false, writable: true });
  const stop = () => {
    from.destroy();
    to.destroy();
  };
  return { from, to, stop };
};

/**
 * Passes the prompts of `ssh` to `answer`, and returns the environment in which `ssh` asks there instead of on a
 * terminal.
 * Answers are never on disk or on a command line.
 */
export const listenForQuestions = (folder: string, answer: (question: string) => Promise<string | null>) => {
  const { from, to, stop } = openPipes(`${folder}/ask`);
  let buffered = '';
  from.setEncoding('utf8').on('data', async (piece: string) => {
    // A NUL ends each question.
    const [question = '', rest] = `${buffered}${piece}`.split('\0');
    const isIncomplete = rest === undefined;
    if (isIncomplete) {
      buffered = question;
      return;
    }
    buffered = rest;
    const reply = await answer(question);
    if (reply !== null && to.writable) to.write(`${reply}\n`);
  });
  // Before 8.4 `ssh` used such a program only if there was a display.
  return {
    env: { SSH_ASKPASS: `${folder}/ask`, SSH_ASKPASS_REQUIRE: 'force', DISPLAY: process.env.DISPLAY ?? ':0' },
    stop,
  };
};

/**
 * Connects the named pipes in the login folder `folder` to a channel of a jump host, and returns the ProxyCommand by
 * which `ssh` uses that channel.
 */
export const proxyThrough = (folder: string, channel: Duplex): string => {
  const { from, to, stop } = openPipes(`${folder}/way`);
  pipeline(from, channel, to, stop);
  return `sh -c 'cat <"$0.in" & exec cat >"$0.out"' ${folder}/way`;
};
