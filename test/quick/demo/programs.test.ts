import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { documentedUnit, hostPaths } from '../../../source/demo/machine/files.ts';
import { CONTAINER_FORMAT } from '../../../source/remote/read-host.ts';
import { projectionPath } from '../../../source/remote/report.ts';
import { openHosts, type TestHosts } from '../../support/demo/open-hosts.ts';

let hosts: TestHosts;
beforeAll(async () => {
  hosts = await openHosts('healthy');
});
afterAll(() => hosts.close());

const out = async (host: string, line: string) => (await hosts.run(host, line)).stdout;
const state = (host: string) => out(host, 'systemctl show weave.service -p ActiveState,ExecMainStatus');

it.each(['weave launch', 'iptables -F'])('refuses %s, which the console does not call', async (line) => {
  expect(await hosts.run('h1', line)).toEqual({
    code: 64,
    stdout: '',
    stderr: `The demo has no answer to: ${line}\n`,
  });
});

it('weave prime waits for a quorum, and ends with curl 52 if weave stops', async () => {
  const waiting = await openHosts('waiting-for-quorum');
  const stopped = waiting.run('h2', 'weave prime');
  await waiting.testbed.pass(2000);
  await waiting.run('h2', 'systemctl stop weave.service');
  expect(await stopped).toMatchObject({ code: 52 });
  const primed = waiting.run('h1', 'weave prime');
  for (const host of ['h2', 'h3']) await waiting.run(host, 'systemctl start weave.service');
  expect(await primed).toMatchObject({ code: 0 });
  waiting.close();
});

it('docker gives different start times for hosts that started weave at the same moment', async () => {
  const { world } = hosts.testbed;
  Object.assign(world.host('h2').weaver ?? {}, { startedAt: world.host('h1').weaver?.startedAt });
  const startOf = async (host: string) =>
    /"StartedAt":"([^"]+)"/.exec(await out(host, `docker inspect -f '${CONTAINER_FORMAT}' weave`))?.[1] ?? '';
  const [first, second] = [await startOf('h1'), await startOf('h2')];
  expect(Date.parse(first)).toBe(Date.parse(second));
  expect(first).not.toBe(second);
});

it('curl tests the weave port of other hosts', async () => {
  const test = async (to: string) => {
    const { code, stderr } = await hosts.run('h1', `curl -q -sv -m 3 -t HANG=UP telnet://${to}:6783`);
    return [code, /Connected|refused|Timeout|resolve/.exec(stderr)?.[0]];
  };
  expect(await test('127.77.0.12')).toEqual([48, 'Connected']);
  expect(await test('127.77.0.16')).toEqual([7, 'refused']);
  expect(await test('nobody')).toEqual([6, 'resolve']);
  hosts.testbed.world.cut(['h1'], ['h2']);
  expect(await test('127.77.0.12')).toEqual([28, 'Timeout']);
  hosts.testbed.world.heal();
});

it('curl gets the report, or exits with the code of the error', async () => {
  const url = `http://127.0.0.1:6784${projectionPath}`;
  const get = (host: string) => hosts.run(host, `curl --max-time 5 -w '\\n%{http_code} x\\n' ${url}`);
  expect(await get('h1')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/"NickName":"h1".*\n200 x\n$/),
  });
  expect(await get('h6')).toMatchObject({ code: 7, stdout: '\n000 x\n' });
  hosts.testbed.world.hang('h4', true);
  expect(await get('h4')).toMatchObject({ code: 28 });
  hosts.testbed.world.hang('h4', false);
});

describe('systemd', () => {
  it('reports a killed weave as failed, and restarts it if the unit says so', async () => {
    const { files } = hosts.testbed.machine('h3');
    hosts.testbed.world.exit('h3', 137);
    expect(await state('h3')).toBe('ExecMainStatus=137\nActiveState=failed\n');
    await hosts.run('h3', 'systemctl start weave.service');
    files.write(hostPaths.unit, documentedUnit.replace('[Install]', 'Restart=always\n[Install]'));
    hosts.testbed.world.exit('h3', 137);
    await hosts.testbed.pass(6000);
    expect(await state('h3')).toBe('ExecMainStatus=0\nActiveState=active\n');
  });

  it('stops weave by disable --now', async () => {
    await hosts.run('h2', 'systemctl disable --now weave.service');
    expect(await state('h2')).not.toContain('ActiveState=active');
    await hosts.run('h2', 'systemctl enable --now weave.service');
  });

  it('starts weave at boot only if it is enabled, with a new boot id', async () => {
    const { files } = hosts.testbed.machine('h2');
    for (const enabled of [true, false]) {
      const before = files.read(hostPaths.bootId);
      if (!enabled) await hosts.run('h2', 'systemctl disable -- weave.service');
      hosts.testbed.machine('h2').reboot();
      await hosts.testbed.pass(60_000);
      expect(files.read(hostPaths.bootId)).not.toBe(before);
      expect(await state('h2')).toContain(`ActiveState=${enabled ? 'active' : 'inactive'}\n`);
    }
  });

  it('fails to start with an unknown peer or without a required file', async () => {
    const { files } = hosts.testbed.machine('h7');
    const start = () => hosts.run('h7', 'systemctl start weave.service');
    expect(await start()).toMatchObject({ code: 5 });
    files.write(hostPaths.unit, documentedUnit);
    files.write(hostPaths.environmentFile, 'PEERS=nosuchhost\n');
    expect(await start()).toMatchObject({ code: 1 });
    files.remove(hostPaths.environmentFile);
    files.write(hostPaths.unit, documentedUnit.replace('=-/etc', '=/etc'));
    expect(await start()).toMatchObject({ code: 1 });
    expect(await state('h7')).toContain('ActiveState=failed');
  });
});

it('systemctl show expands specifiers in the path of the environment file', async () => {
  hosts.testbed
    .machine('h4')
    .files.write(hostPaths.unit, documentedUnit.replace('sysconfig/weave', '%N.env'));
  expect(await out('h4', 'systemctl show weave.service -p EnvironmentFiles')).toContain('/etc/weave.env ');
});
