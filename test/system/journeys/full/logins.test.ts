import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type DemoCluster, startDemo } from '../../../../source/demo/cluster.ts';
import { rootOf } from '../../../support/demo/demo-root.ts';
import { keys } from '../../../support/program/journey.ts';
import { openScreen, type Screen } from '../../../support/program/pty.ts';
import { sudoWithPassword } from '../../../support/shell/sudo.ts';
import { startSsh2Server } from '../../../support/ssh/ssh2-server.ts';

const password = 'typed-otter';

/** All hosts are behind a jump host that wants a password. */
const passwordForLogin = async ({ configFile, cluster }: DemoCluster): Promise<void> => {
  const jump = await startSsh2Server({ password });
  onTestFinished(jump.stop);
  const config = JSON.parse(readFileSync(configFile, 'utf8'));
  config.clusters[cluster].jump = `127.0.0.1:${jump.port}`;
  config.clusters[cluster].knownHosts.push(jump.knownHosts);
  writeFileSync(configFile, JSON.stringify(config));
};

/** sudo wants a password on all hosts, and the config doesn't say so. */
const passwordForSudo = async (demo: DemoCluster): Promise<void> => {
  const programs = join(rootOf(demo, demo.peers[0]?.address ?? ''), '../../bin');
  writeFileSync(join(programs, 'password'), password);
  sudoWithPassword(programs);
};

const answerForAll = async (screen: Screen): Promise<void> => {
  await screen.until(/Tab: for all hosts/);
  screen.type('\t');
  await screen.until(/For all hosts that ask/);
  screen.type(password);
  await screen.until(/\*{11}/);
  screen.type(keys.enter);
};

it.each([
  ['upgrade --back', 'a login', passwordForLogin, /There is no upgrade to roll back/],
  ['restart --all', 'a login', passwordForLogin, /y start/],
  ['restart h2', 'a login', passwordForLogin, /y start/],
  ['restart --all', 'sudo', passwordForSudo, /y start/],
])('%s goes on after the password for %s', async (command, _, wantPassword, end) => {
  const demo = await startDemo({ scenario: 'healthy', seed: 1, interval: 500, user: 'ops' });
  onTestFinished(demo.stop);
  await wantPassword(demo);
  const screen = openScreen([...command.split(' '), '--config', demo.configFile], { columns: 100, rows: 40 });
  onTestFinished(() => screen.kill());
  await answerForAll(screen);
  expect(await screen.until(end)).not.toContain(password);
});

it("traffic asks for sudo's password in a terminal", async () => {
  const demo = await startDemo({ scenario: 'healthy', seed: 1, user: 'ops', peers: 3 });
  onTestFinished(demo.stop);
  await passwordForSudo(demo);
  const screen = openScreen(['traffic', '--config', demo.configFile], { columns: 100, rows: 40 });
  onTestFinished(() => screen.kill());
  await screen.until(/Password for sudo on ops@/);
  screen.type(`${password}\r`);
  await screen.until(/for all hosts/);
  screen.type('y\r');
  expect(await screen.ended).toBe(0);
  expect(screen.text()).not.toContain(password);
});
