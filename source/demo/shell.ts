import { spawn } from 'node:child_process';
import type { ServerChannel } from 'ssh2';
import type { RunningCommand } from './ssh-server.ts';

type Shell = {
  exec(command: string, channel: ServerChannel): RunningCommand;
  killAll(): void;
};

/** Sends a signal to a process group. Returns false if no process of the group is left. */
const signalGroup = (group: number, signal: NodeJS.Signals | 0): boolean => {
  try {
    return process.kill(-group, signal);
  } catch {
    return false;
  }
};

/** Creates the shell of one simulated host, which runs command lines as sshd does: by `/bin/sh -c`, without a pty. */
export const createHostShell = (folder: string, environment: Readonly<Record<string, string>>): Shell => {
  /** Process groups, including background processes of commands that have ended. */
  const groups = new Set<number>();
  return {
    exec: (command, channel) => {
      const child = spawn('/bin/sh', ['-c', command], {
        cwd: folder,
        env: { ...environment },
        detached: true,
      });
      const group = child.pid ?? 0;
      if (group > 0) groups.add(group);
      child.stdin.on('error', () => {});
      child.stdout.pipe(channel, { end: false });
      child.stderr.pipe(channel.stderr, { end: false });
      channel.pipe(child.stdin);
      child.once('error', () => {
        channel.exit(127);
        channel.end();
      });
      // Like sshd: the exit status is sent at once, but the channel stays open while a background process holds the output.
      child.once('exit', (code, signal) => {
        if (signal !== null) channel.exit(signal.replace(/^SIG/, ''), false, '');
        else channel.exit(code ?? 255);
      });
      child.once('close', () => {
        for (const one of groups) if (!signalGroup(one, 0)) groups.delete(one);
        channel.end();
      });
      return {
        signal: (name) => signalGroup(group, `SIG${name}` as NodeJS.Signals),
        // Without a pty sshd doesn't kill the command. Its input ends, and its next output fails.
        abandon: () => {
          child.stdin.end();
          child.stdout.destroy();
          child.stderr.destroy();
        },
      };
    },
    killAll: () => {
      for (const group of groups) signalGroup(group, 'SIGKILL');
      groups.clear();
    },
  };
};
