import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type DemoCluster, startDemo } from '../../../../source/demo/cluster.ts';
import { statusAllSchema } from '../../../../source/findings/json/status-all-schema.ts';
import { runCli } from '../../../support/program/cli.ts';
import { gaveBack, keys } from '../../../support/program/journey.ts';
import { openScreen } from '../../../support/program/pty.ts';
import { type Ssh2Server, startSsh2Server } from '../../../support/ssh/ssh2-server.ts';

const password = 'typed-otter';
let [demos, jump, config] = [[] as DemoCluster[], undefined as Ssh2Server | undefined, ''];

/** Five clusters: healthy, with a dead peer, behind a jump host that wants a password, unreachable, and with a wrong entry. */
beforeAll(async () => {
  for (const scenario of ['healthy', 'dead-peer'] as const)
    demos.push(await startDemo({ scenario, seed: 1, user: 'ops' }));
  jump = await startSsh2Server({ password });
  const [eu, us] = demos.map(
    ({ configFile, cluster }) => JSON.parse(readFileSync(configFile, 'utf8')).clusters[cluster],
  );
  const vault = { ...eu, jump: `127.0.0.1:${jump.port}`, knownHosts: [...eu.knownHosts, jump.knownHosts] };
  const gone = { ...eu, hosts: [{ address: '127.0.0.1', port: 1 }] };
  config = join(dirname(demos[0]?.configFile ?? ''), 'all.json');
  const clusters = { eu: { ...eu, readOnly: true }, vault, typo: { hosts: [] }, us, gone };
  writeFileSync(config, JSON.stringify({ schema: 1, clusters }));
});
afterAll(() => Promise.all([jump?.stop(), ...demos.map((demo) => demo.stop())]));

it('status --all prints every cluster, worst first, and ends with the code of the worst', async () => {
  const status = (...more: string[]) => runCli(['status', '--all', '--config', config, ...more]);
  const text = await status();
  expect(text.code).toBe(5);
  expect(text.stdout).toMatch(
    /^CLUSTER .*\ngone .*no peer answers\nus +4 of 5 +free +h5 is down\nvault .*login failed\ntypo .*config is wrong\neu +5 of 5 +free +healthy/,
  );
  const { clusters } = statusAllSchema.parse(JSON.parse((await status('--json')).stdout));
  expect(clusters.map(({ cluster, exitCode }) => `${cluster} ${exitCode}`).join()).toBe(
    'gone 5,us 3,vault 2,typo 2,eu 0',
  );
  expect((await status('--format', 'prometheus')).stdout.match(/^weave_console_healthy.*/gm)).toEqual([
    'weave_console_healthy{cluster="us"} 0',
    'weave_console_healthy{cluster="eu"} 1',
  ]);
});

it("status names the cluster in its commands, and calls what can't be undone no fix", async () => {
  const { code, stdout } = await runCli(['status', '--config', config], { WEAVE_CONSOLE_CLUSTER: 'us' });
  expect(code).toBe(3);
  expect(stdout).toContain(
    `  only if gone for good: weave-console remove-dead 127.77.0.15 --config ${config} --cluster us\n`,
  );
});

it('the overview opens clusters and comes back, asks for a password once, and gives the terminal back', async () => {
  const screen = openScreen(['--config', config], { columns: 80, rows: 24 });
  onTestFinished(() => screen.kill());
  const press = (key: string, seen: RegExp) => {
    screen.type(key);
    return screen.until(seen);
  };
  await screen.until(
    /▸ gone .*\n.*us +4 of 5 +free .*\n.*vault .*the login needs you.*\n.*typo.*\n.*eu +5 of 5 +free, read-only/,
  );
  await press('jj', /▸ vault/);
  await press(keys.enter, /^ vault [\s\S]*[Pp]assword/);
  await press(password, /\*{11}/);
  await press(keys.enter, /^ vault +✔ healthy/);
  await press('C', /typo.*\n.*eu .*\n.*▸ vault +5 of 5 +free/);
  await press(keys.enter, /^ vault +✔ healthy/);
  await press('C', /▸ vault/);
  await press('k', /▸ eu/);
  await press(keys.enter, /^ eu .*READ-ONLY/);
  screen.type('q');
  expect(await screen.ended).toBe(0);
  expect(screen.raw().split('\u001b[?1049h')).toHaveLength(2);
  expect(gaveBack(screen.raw())).toBe(true);
});
