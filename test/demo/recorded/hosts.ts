import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Result } from '../../../source/demo/programs/command.ts';
import type { Release } from '../../../source/demo/releases.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';

/** Two hosts, real or simulated, with Docker and the weave script and nothing else. */
export type Hosts = {
  readonly release: Release;
  readonly peers: readonly [HostConfig, HostConfig];
  shell(peer: HostConfig, line: string): ChildProcessWithoutNullStreams;
  stopDocker(peer: HostConfig): unknown;
  installOldWeave(peer: HostConfig): unknown;
};

/** By `SITUATION: COMMAND`. */
export type Answers = Record<string, Result>;

export const recordingFile = (release: Release): string => `test/fixtures/hosts/weave-${release}.json`;

export const recorded = (release: Release): Answers =>
  JSON.parse(readFileSync(recordingFile(release), 'utf8'));

/** The command's input stays open until `end`. */
export const send = (hosts: Hosts, peer: HostConfig, command: Command) => {
  const child = hosts.shell(peer, commandLine(command, { sudo: false }));
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => {
      output[stream] += text;
    });
  const closed = once(child, 'close');
  child.stdin.on('error', () => {}).write(revealInput(command));
  return {
    firstOutput: once(child.stdout, 'data'),
    end: async (): Promise<Result> => {
      child.stdin.end();
      const [code] = await closed;
      return { code, ...output };
    },
  };
};
