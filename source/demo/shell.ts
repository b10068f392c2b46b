import { spawn } from 'node:child_process';
import type { ServerChannel } from 'ssh2';
import { attempt } from '../base/attempt.ts';
import type { RunningCommand } from './ssh-server.ts';

/**
 * Sends a signal to a process, or to a process group if `pid` is negative. Returns false if no such process is left.
 */
export const sendSignal = (pid: number, signal: NodeJS.Signals | 0): boolean =>
  attempt(() => process.kill(pid, signal)) ?? false;

/** Creates the shell of one simulated host, which runs command lines as sshd does: by `/bin/sh -c`, without a pty. */
export const createHostShell = (folder: string, environment: Readonly<Record<string, string>>) => {
  /** Process groups, including background processes of commands that have ended. */
  const groups = new Set<number>();
  return {
    exec: (command: string, channel: ServerChannel): RunningCommand => {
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
      // Like sshd: the exit status is sent at once, but the channel stays open while a background process holds the
      // output.
      child.once('exit', (code, signal) => {
        if (signal !== null) channel.exit(signal.replace(/^SIG/, ''), false, '');
        else channel.exit(code ?? 255);
      });
      child.once('close', () => {
        // Signal 0 only tests whether the group still has a process.
        for (const groupId of groups) if (!sendSignal(-groupId, 0)) groups.delete(groupId);
        channel.end();
      });
      return {
        signal: (name) => group > 0 && sendSignal(-group, `SIG${name}` as NodeJS.Signals),
        // Without a pty sshd doesn't kill the command. Its input ends, and its next output fails.
        abandon: () => {
          child.stdin.end();
          child.stdout.destroy();
          child.stderr.destroy();
        },
      };
    },
    killAll: () => {
      for (const group of groups) sendSignal(-group, 'SIGKILL');
      groups.clear();
    },
  };
};
