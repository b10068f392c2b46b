import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findSchema } from '../../../source/findings/json/find-document.ts';
import { runCli, startCli } from '../../support/program/cli.ts';
import { deadPeerFile } from '../../support/program/snapshots.ts';
import { readStatus } from '../../support/program/status.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
const run = (...words: string[]) => runCli(words, { XDG_STATE_HOME: folder.path });
let demo: ReturnType<typeof startCli>;
let cluster: string[] = [];

beforeAll(async () => {
  demo = startCli(['demo', '--headless', '--scenario', 'containers', '--speed', '20']);
  cluster = ['--config', JSON.parse(await demo.said(/\n/)).config];
});
afterAll(async () => {
  demo.child.kill('SIGTERM');
  await demo.ended;
  folder.remove();
});

it('says on which host a container runs', async () => {
  const { containers } = findSchema.parse(
    JSON.parse((await run('find', '10.', '--json', ...cluster)).stdout),
  );
  const { addresses = [], host = '?', name = '?' } = containers.at(-1) ?? {};
  const { code, stdout } = await run('find', addresses[0] ?? '', ...cluster);
  expect([code, ...stdout.trim().split('\n')]).toEqual([
    0,
    expect.stringMatching(/^HOST/),
    expect.stringContaining(`(${host})  ${name} `),
  ]);
});

it('counts the containers that match in part, and does not deny them', async () => {
  const { code, stdout } = await run('find', '.', ...cluster);
  expect([code, stdout]).toEqual([0, expect.stringMatching(/^\d+ containers match "\." in part\.$/m)]);
  expect(stdout).not.toContain('No container');
});

it('ends with 1 for an unused address, and names its owner', async () => {
  expect(await run('find', '10.40.9.9', ...cluster)).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/10\.40\.9\.9 is in a range that h\d .* owns/),
  });
});

it('ends with 8 if the containers of a host are not known', async () => {
  expect(await run('find', 'db', '--snapshot', deadPeerFile)).toMatchObject({
    code: 8,
    stdout: expect.stringContaining('could not be searched'),
  });
});

it.each([
  ['asks for a query', 'prod', 'Name the address'],
  ['asks for it although a cluster is named find', 'find', 'Name the address'],
])('without a query %s', async (_, name, words) => {
  const config = join(folder.path, `${name}.json`);
  writeFileSync(
    config,
    JSON.stringify({ schema: 1, clusters: { [name]: { hosts: [{ address: '127.77.0.11' }] } } }),
  );
  expect(await run('find', '--config', config)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(words),
  });
});

it('keeps the last test for status and for a snapshot', async () => {
  expect(readStatus((await run('status', '--json', ...cluster)).stdout).traffic).toBeUndefined();
  expect((await run('traffic', ...cluster)).code).toBe(0);
  expect((await run('status', ...cluster)).stdout).toMatch(/^Traffic proved /m);
  const file = join(folder.path, 'taken.json');
  expect((await run('snapshot', '-o', file, '--anonymous', ...cluster)).stdout).toMatch(
    /containers .* last traffic test/,
  );
  expect(readStatus((await run('status', '--json', '--snapshot', file)).stdout).traffic?.verdict).toBe('ok');
});
