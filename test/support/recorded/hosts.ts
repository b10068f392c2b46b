import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Result } from '../../../source/demo/programs/command.ts';
import type { Release } from '../../../source/demo/releases.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';

/** What is done to a host by hand, as a shell line for a real one. The demo has a fault for each after the first two. */
export const handwork = {
  'run-containers': `image=$(docker inspect -f '{{.Config.Image}}' weave) && run='run -d --restart always --entrypoint sleep' &&
    docker -H unix:///var/run/weave/weave.sock $run --name web-2 $image 9999 &&
    docker $run --name db-2 -h db-2.weave.local $image 9999 && weave attach db-2 &&
    docker $run --name cache-2 -h cache-2.weave.local --net weave $image 9999`,
  'remove-containers': 'docker rm -f web-2 db-2 cache-2',
  'remove-name': 'weave dns-remove web-2 -h web-2.weave.local',
  'restart-attached': 'docker restart -t 0 db-2',
  'drop-rule': 'iptables -I DOCKER-USER -j DROP',
  'delete-rule': 'iptables -D DOCKER-USER -j DROP',
  flush: 'iptables -F',
  'bridge-down': 'ip link set weave down',
  'delete-bridge': 'ip link del weave',
} as const;

/** Two hosts, real or simulated, with Docker and the weave script and nothing else. */
export type Hosts = {
  readonly release: Release;
  readonly peers: readonly [HostConfig, HostConfig];
  shell(peer: HostConfig, line: string): ChildProcessWithoutNullStreams;
  byHand(peer: HostConfig, work: keyof typeof handwork): unknown;
  /** Lets weave finish what it does in the background. */
  settle(): Promise<unknown>;
  /** Leaves `docker.socket` listening, so that any call of Docker would start it. */
  stopDocker(peer: HostConfig): unknown;
  stopDockerSocket(peer: HostConfig): unknown;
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
    /** Writes to its input, and waits until its output has the line `last`. */
    say: async (text: string, last: string): Promise<void> => {
      const from = output.stdout.length;
      child.stdin.write(text);
      const ended = closed.then(() =>
        Promise.reject(new Error(`${command.name} ended early: ${output.stdout}${output.stderr}`)),
      );
      ended.catch(() => {});
      while (!output.stdout.includes(`${last}\n`, from))
        await Promise.race([once(child.stdout, 'data'), ended]);
    },
    end: async (): Promise<Result> => {
      child.stdin.end();
      const [code] = await closed;
      return { code, ...output };
    },
  };
};
