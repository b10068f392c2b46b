import { expect } from 'vitest';
import { type Container, inWeaveDns, startContainer, whoAnswers } from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../scripts/lab/processes.ts';
import { waitUntilStarted } from '../../scripts/lab/weave.ts';
import type { Layout } from './layout.ts';
import { describeFinding } from './operator.ts';
import type { Site } from './site.ts';
import type { Variant } from './trait.ts';

/** A fault, or an unusual but healthy setup. `play` sets it up, confirms what containers experience, and asks the console. */
export type Incident = {
  readonly peers: number;
  readonly hasNewHost?: boolean;
  readonly user?: Layout['user'];
  readonly version?: Layout['version'];
  readonly system?: Layout['system'];
  readonly otherRelease?: Variant['otherRelease'];
  readonly play: (site: Site) => Promise<void>;
};

/** Starts the container cN on host N. */
export const startOn = (site: Site, number: number): Promise<Container> =>
  startContainer(site.host(number), `c${number}`);

export const waitUntilReaches = (from: Container, target: string): Promise<void> =>
  waitUntil(`${from.name} reaches ${target}`, async () => (await whoAnswers(from, target)) !== '');

export const waitUntilReachesName = (from: Container, name: string) =>
  waitUntilReaches(from, inWeaveDns(name));

export const expectNoAnswer = async (from: Container, target: string): Promise<void> =>
  expect(await whoAnswers(from, target), `the answer of ${target} to ${from.name}`).toBe('');

export const runOnAll = (hosts: readonly Host[], script: string) => onAll(hosts, (host) => host.run(script));

/** Runs a command, which must end with one of `codes`. Returns its findings as text, or the whole of a plan or a search. */
export const ask = async (
  { operator, runningPeers }: Site,
  command: string,
  ...codes: readonly number[]
): Promise<string> => {
  await onAll(runningPeers, waitUntilStarted);
  const args = command.split(' ');
  if (args[0] === 'status' || args[0] === 'traffic') {
    const { code, findings } = await operator.findings(...args);
    expect(code, `the exit code of ${command}`).toBeOneOf([...codes]);
    return findings.map(describeFinding).join('\n');
  }
  const { code, stdout, stderr } = await operator.ask(...args);
  expect(code, `the exit code of ${command}`).toBeOneOf([...codes]);
  return stdout + stderr;
};

export const expectMentions = (text: string, ...facts: readonly (string | RegExp)[]): void => {
  for (const fact of facts) expect(text).toMatch(fact);
};
