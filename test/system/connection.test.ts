import { afterAll, beforeAll, expect, it } from 'vitest';
import { connectionSchema } from '../../source/findings/json/connection-document.ts';
import { runCli, startCli } from '../support/program/cli.ts';
import { readStatus } from '../support/program/status.ts';
import { temporaryFolder } from '../support/ssh/keys.ts';

const folder = temporaryFolder();
let demo: ReturnType<typeof startCli>;
let config = '';
const run = (words: string) =>
  runCli([...words.split(' '), '--config', config], { XDG_STATE_HOME: folder.path });

beforeAll(async () => {
  demo = startCli(['demo', '--headless', '--scenario', 'cut-off', '--speed', '20']);
  config = JSON.parse(await demo.said(/\n/)).config;
});
afterAll(async () => {
  demo.child.kill('SIGTERM');
  await demo.ended;
  folder.remove();
});

it.each([
  ['web-1 db-3:5432', 0, 'it works'],
  ['demo-cut-off cache-1 db-3', 0, 'it works'],
  ['web-1 db-9:5432', 3, 'the name is wrong'],
  ['web-1 10.40.9.9:5432', 3, 'there is no path'],
  ['web-1 db-3:80', 3, 'nothing listens'],
  ['web db-3', 2, 'Similar: web-1'],
  ['web-1 db-3:http', 2, 'whole number'],
  ['web-1 db-3 --read-only', 2, 'Nothing was tested'],
  ['web-1 db-3 --all-pairs', 2, 'Leave out'],
])('traffic %s ends with %i', async (words, code, text) => {
  const { code: ended, stdout, stderr } = await run(`traffic ${words}`);
  expect([ended, stdout + stderr]).toEqual([code, expect.stringContaining(text)]);
});

it('names the rule with its repair, and saves no test of the cluster', async () => {
  const { code, stdout } = await run('traffic web-1 db-2:5432 --json');
  const { answer, findings } = connectionSchema.parse(JSON.parse(stdout));
  expect([code, answer, findings[0]?.repair?.[0]?.address]).toEqual([3, 'rule', '127.77.0.12']);
  expect(readStatus((await run('status --json')).stdout).traffic).toBeUndefined();
});
