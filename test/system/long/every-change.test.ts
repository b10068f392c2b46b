import { expect, it } from 'vitest';
import { type ChangeKind, changeKinds } from '../../../source/change/procedures/index.ts';
import { hostWords, parseChange } from '../../../source/cli/change/arguments.ts';
import { resolveHosts } from '../../../source/cli/find/find-host.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { changeExamples } from '../../support/change/change-examples.ts';
import { statusAfter, wholeRange } from '../../support/change/change-journey.ts';
import { expectNoLock } from '../../support/change/change-state.ts';
import { changeTest, run } from '../../support/change/change-test.ts';

// Every kind of change runs once over SSH, with the real scripts, even in a sample. The special cases are in ../full/.

const { openSite, openConsole, closeConsole } = changeTest();

/** Returns the request with the hosts and arguments of a command line. */
const requestOf = async (
  kind: ChangeKind,
  words: string,
  { service, session }: TestConsole,
): Promise<ChangeRequest> => {
  const input = parseArgv(words.split(' '), '0.0.0').input as { verb: ChangeKind; hosts: string[] };
  const typed = parseChange(input.verb, input.hosts, input);
  await service.prepare(null);
  // A spare host has a name only once it was read.
  await expect
    .poll(() => session.snapshot().view.outside.every(({ reading }) => reading !== null))
    .toBe(true);
  const { inventory, view } = session.snapshot();
  const hosts = resolveHosts(typed.kind, hostWords(typed, inventory), inventory, view);
  return { kind, ...hosts, args: typed.args, reason: '' };
};

it.each(changeKinds)('%s runs to its end, and leaves a healthy cluster', async (kind) => {
  const { words, demo, prepare, peersAfter, leaves } = changeExamples[kind];
  const site = await openSite({ peers: 2, ...demo });
  await prepare?.(site, openConsole);
  const anna = openConsole();
  const request = await requestOf(kind, words, anna);

  expect(await run(anna, request, { expects: ['*'] })).toMatchObject({ how: 'finished' });
  await closeConsole(anna);

  const running = site.demo.stage.world.weavers().map(({ host }) => host.name);
  expect(running.sort().join(' ')).toBe(peersAfter);
  leaves?.(site);
  const status = await statusAfter(site.demo);
  expect(status).toMatchObject({ states: ['ready'], owned: wholeRange });
  // On a busy machine, the hosts of a test are slow.
  expect(status.findings.filter((id) => id !== 'host-slow')).toEqual([]);
  expectNoLock(site, status.members);
});
