import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CONTAINER_FORMAT } from '../../source/commands/host-script.ts';
import { projectionPath } from '../../source/commands/report.ts';
import { documentedUnit, places } from '../../source/demo/machine/files.ts';
import { openHosts, type TestHosts } from './support.ts';

/** Output of real hosts. */
const recorded = (name: string) => readFileSync(`test/fixtures/hosts/${name}.out`, 'utf8');

let hosts: TestHosts;
beforeAll(async () => {
  hosts = await openHosts('healthy');
});
afterAll(() => hosts.close());

const out = async (host: string, line: string) => (await hosts.run(host, line)).stdout;
const state = (host: string) => out(host, 'systemctl show weave.service -p ActiveState,ExecMainStatus');

const notRunning = 'weave container is not running.\n';
const notPresent = 'weave container is not present. Have you launched it?\n';
const noReset =
  'ERROR: weave is not running; unable to remove from cluster.\nRe-launch weave before reset or use --force to override.\n';

// h5: killed, h6: no weave. Exit codes and messages are as seen on real hosts.
it.each([
  ['h5', 'weave status peers', 1, '', notRunning],
  ['h5', 'weave prime', 7, '', notRunning],
  ['h5', 'weave forget 127.77.0.11', 7, '', notRunning],
  ['h5', 'weave connect 127.77.0.11', 7, '', notRunning],
  ['h5', 'weave rmpeer h1', 1, '', notRunning],
  ['h5', 'weave reset', 1, '', noReset],
  ['h6', 'weave prime', 7, '', notPresent],
  ['h6', 'weave reset', 0, '', 'Weave is not running (ignore on Kubernetes).\n'],
  ['h6', 'weave ps', 0, '', ''],
  ['h1', 'weave prime', 0, '', ''],
  ['h1', 'weave forget 127.77.0.99', 0, '', ''],
  ['h1', 'weave rmpeer nosuchpeer', 0, '0 IPs taken over from nosuchpeer\n', ''],
  ['h1', 'weave launch', 64, '', 'The demo has no answer to: weave launch\n'],
  ['h6', "docker inspect -f '{{.State.Running}}' weave", 1, '\n', 'Error: No such object: weave\n'],
  ['h1', 'getent ahosts no-such-host.invalid', 2, '', ''],
])('%s: %s', async (host, line, code, stdout, stderr) => {
  hosts.stage.world.exit('h5', 137);
  expect(await hosts.run(host, line)).toEqual({ code, stdout, stderr });
});

it('weave prime waits for a quorum, and ends with curl 52 if weave stops', async () => {
  const waiting = await openHosts('waiting-for-quorum');
  const stopped = waiting.run('h2', 'weave prime');
  await waiting.stage.pass(2000);
  await waiting.run('h2', 'systemctl stop weave.service');
  expect(await stopped).toMatchObject({ code: 52 });
  const primed = waiting.run('h1', 'weave prime');
  for (const host of ['h2', 'h3']) await waiting.run(host, 'systemctl start weave.service');
  expect(await primed).toMatchObject({ code: 0 });
  waiting.close();
});

describe('like real hosts', () => {
  it('systemctl show', async () => {
    const properties =
      'LoadState,ActiveState,SubState,UnitFileState,Result,ExecMainStatus,Restart,FragmentPath,DropInPaths';
    const text = await out('h1', `systemctl show weave.service -p ${properties}`);
    const real = recorded('systemctl-show-running').replace(/^(?:NRestarts|Env|ActiveEnter).*\n/gm, '');
    expect(text.replaceAll(hosts.stage.machine('h1').files.root, '')).toBe(real);
  });

  it('ip route and docker inspect', async () => {
    expect(await out('h6', 'ip route list')).toBe(recorded('ip-route-spare').replaceAll('10.77.', '127.77.'));
    const parse = (text: string) => JSON.parse(`[${text.split('\n')[0]?.replace('} {', '},{')}]`);
    const [container, policy] = parse(await out('h1', `docker inspect -f '${CONTAINER_FORMAT}' weave`));
    const [real, realPolicy] = parse(recorded('docker-inspect-state'));
    expect(Object.keys(real)).toEqual(expect.arrayContaining(Object.keys(container)));
    expect(Object.keys(policy)).toEqual(Object.keys(realPolicy));
  });
});

it('curl tests the weave port of other hosts', async () => {
  const test = async (to: string) => {
    const { code, stderr } = await hosts.run('h1', `curl -q -sv -m 3 -t HANG=UP telnet://${to}:6783`);
    return [code, /Connected|refused|Timeout|resolve/.exec(stderr)?.[0]];
  };
  expect(await test('127.77.0.12')).toEqual([48, 'Connected']);
  expect(await test('127.77.0.16')).toEqual([7, 'refused']);
  expect(await test('nobody')).toEqual([6, 'resolve']);
  hosts.stage.world.cut(['h1'], ['h2']);
  expect(await test('127.77.0.12')).toEqual([28, 'Timeout']);
  hosts.stage.world.heal();
});

it('curl gets the report, or exits with the code of the error', async () => {
  const url = `http://127.0.0.1:6784${projectionPath}`;
  const get = (host: string) => hosts.run(host, `curl --max-time 5 -w '\\n%{http_code} x\\n' ${url}`);
  expect(await get('h1')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/"NickName":"h1".*\n200 x\n$/),
  });
  expect(await get('h6')).toMatchObject({ code: 7, stdout: '\n000 x\n' });
  hosts.stage.world.hang('h4', true);
  expect(await get('h4')).toMatchObject({ code: 28 });
  hosts.stage.world.hang('h4', false);
});

describe('systemd', () => {
  it('reports a killed weave as failed, and restarts it if the unit says so', async () => {
    const { files } = hosts.stage.machine('h3');
    hosts.stage.world.exit('h3', 137);
    expect(await state('h3')).toBe('ExecMainStatus=137\nActiveState=failed\n');
    await hosts.run('h3', 'systemctl start weave.service');
    files.write(places.unit, documentedUnit.replace('[Install]', 'Restart=always\n[Install]'));
    hosts.stage.world.exit('h3', 137);
    await hosts.stage.pass(6000);
    expect(await state('h3')).toBe('ExecMainStatus=0\nActiveState=active\n');
  });

  it('starts weave at boot only if it is enabled, with a new boot id', async () => {
    const { files } = hosts.stage.machine('h2');
    for (const enabled of [true, false]) {
      const before = files.read(places.bootId);
      if (!enabled) await hosts.run('h2', 'systemctl disable -- weave.service');
      hosts.stage.machine('h2').reboot();
      await hosts.stage.pass(60_000);
      expect(files.read(places.bootId)).not.toBe(before);
      expect(await state('h2')).toContain(`ActiveState=${enabled ? 'active' : 'inactive'}\n`);
    }
  });

  it('fails to start with an unknown peer or without a required file', async () => {
    const { files } = hosts.stage.machine('h7');
    const start = () => hosts.run('h7', 'systemctl start weave.service');
    expect(await start()).toMatchObject({ code: 5 });
    files.write(places.unit, documentedUnit);
    files.write(places.environmentFile, 'PEERS=nosuchhost\n');
    expect(await start()).toMatchObject({ code: 1 });
    files.remove(places.environmentFile);
    files.write(places.unit, documentedUnit.replace('=-/etc', '=/etc'));
    expect(await start()).toMatchObject({ code: 1 });
    expect(await state('h7')).toContain('ActiveState=failed');
  });
});
