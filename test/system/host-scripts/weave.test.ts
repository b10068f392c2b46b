import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { setBridgeMtu } from '../../../source/remote/bridge.ts';
import { type Command, commandLine } from '../../../source/remote/command.ts';
import { rmpeerNotRunCodes, weaveRmpeer } from '../../../source/remote/tombstones.ts';
import {
  hasPlainUnitPaths,
  unitDisable,
  unitRestart,
  unitStop,
  unitText,
} from '../../../source/remote/unit.ts';
import {
  EXIT_WEAVE_MAY_RUN,
  isWeaveAddress,
  primeNotStartedCodes,
  unitAndWeaveRestart,
  weaveConnect,
  weaveForget,
  weavePrime,
  weaveReset,
  weaveWipe,
} from '../../../source/remote/weave.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const peer = inventoryPeer();
const NAME = '82:93:65:46:db:ca';
const line = (command: Command) => commandLine(command, { sudo: false });

it.each<[Command, string]>([
  [
    weaveReset(peer),
    'weave-reset /usr/local/bin/weave 127.0.0.1:6784 /etc/sysconfig/weave weave.service reset',
  ],
  [
    weaveForget(inventoryPeer({ weave: "/opt/we'ave $(reboot)" }), ['host3', '10.0.0.3:6783']),
    `weave-forget '/opt/we'\\''ave $(reboot)' 127.0.0.1:6784 /etc/sysconfig/weave weave.service forget host3 10.0.0.3:6783`,
  ],
  [unitRestart(peer), 'unit-restart restart -- weave.service'],
  [
    unitAndWeaveRestart(peer),
    'weave-restart /usr/local/bin/weave 127.0.0.1:6784 /etc/sysconfig/weave weave.service',
  ],
  [
    setBridgeMtu(peer, 1300),
    "bridge-mtu /usr/local/bin/weave 127.0.0.1:6784 /etc/sysconfig/weave weave.service 1300 '{{.Id}} {{.State.Pid}}'",
  ],
  [unitStop(inventoryPeer({ unit: 'weave' })), 'unit-stop stop -- weave.service'],
  [
    unitDisable(inventoryPeer({ unit: '--no-block; reboot' })),
    "unit-disable disable -- '--no-block; reboot.service'",
  ],
])('$says', (command, args) => {
  expect(line(command).endsWith(`' ${args}`)).toBe(true);
});

it.each([
  '',
  '-h',
  '--replace',
  'a b',
  'a&peer=b',
  '$(reboot)',
  "a'b",
  'a\nb',
  'a%20b',
  'x'.repeat(300),
  'höst',
])('never passes %j to weave, which doesn’t quote it', (address) => {
  expect(isWeaveAddress(address)).toBe(false);
  expect(() => weaveConnect(peer, address)).toThrow(RangeError);
  expect(() => weaveForget(peer, ['10.0.0.3', address])).toThrow(RangeError);
});

it('takes names and addresses, with and without port', () => {
  for (const address of ['h3', '10.0.0.3:6783', 'host-3.example.com', '[fd00::3]:6783'])
    expect(isWeaveAddress(address)).toBe(true);
  expect(() => weaveForget(peer, [])).toThrow(RangeError);
});

it.each(['h3', '10.0.0.3', '', '3a:60:92:67:c7', '3A:60:92:67:c7:4d; reboot'])(
  'runs rmpeer only with a peer name, not with %j',
  (name) => {
    expect(() => weaveRmpeer(peer, { name, run: 'run1' })).toThrow(RangeError);
  },
);

describe('right before a command runs, its script', () => {
  let folder: ReturnType<typeof temporaryFolder>;
  beforeEach(() => {
    folder = temporaryFolder();
  });
  afterEach(() => folder.remove());

  const tool = (name: string, script: string) =>
    writeFileSync(join(folder.path, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  /** `status`: what `weave status` does there. Also returns what else weave was called with. */
  const run = (command: Command, { status = '', docker = '', code = 0 }) => {
    const ran = join(folder.path, 'ran');
    tool('docker', docker);
    tool('systemctl', `echo "$*" >'${folder.path}/systemd'; exit 1`);
    tool('weave', `case $1 in status) ${status} ;; *) echo "$*" >'${ran}'; exit ${code} ;; esac`);
    const result = spawnSync('dash', ['-c', line(command)], {
      encoding: 'utf8',
      env: { PATH: `${folder.path}:${process.env.PATH}` },
    });
    const called = existsSync(ran) ? readFileSync(ran, 'utf8').trim() : null;
    return { code: result.status, stderr: result.stderr, called };
  };
  const host = () => inventoryPeer({ weave: join(folder.path, 'weave'), stateDir: folder.path });

  it.each([
    ['resets a stopped weave', 'case $1 in inspect) echo false ;; esac', 0, 'reset --force'],
    ['resets a host without a container', 'case $1 in inspect) exit 1 ;; esac', 0, 'reset --force'],
    ['doesn’t reset a running weave', 'case $1 in inspect) echo true ;; esac', EXIT_WEAVE_MAY_RUN, null],
    ['doesn’t reset if docker doesn’t answer', 'exit 1', EXIT_WEAVE_MAY_RUN, null],
  ])('%s', (_, docker, code, called) => {
    expect(run(weaveWipe(host()), { docker })).toMatchObject({ code, called });
  });

  it.each([
    ['reset', weaveReset],
    ['wipe', weaveWipe],
  ])('ends a %s with reset-failed, unless it fails', (_, reset) => {
    const asked = join(folder.path, 'systemd');
    expect(run(reset(host()), { code: 1 }).code).toBe(1);
    expect(readFileSync(asked, 'utf8')).not.toContain('reset-failed');
    expect([run(reset(host()), {}).code, readFileSync(asked, 'utf8')]).toEqual([
      0,
      'reset-failed -- weave.service\n',
    ]);
  });

  it.each<[string, (peer: HostConfig) => Command]>([
    ['reset', weaveReset],
    ['prime', weavePrime],
    ['restart', unitAndWeaveRestart],
  ])("gives weave %s a Docker in /usr/local/bin, and none of the login's variables", (_, command) => {
    symlinkSync('/bin/sh', join(folder.path, 'sh'));
    mkdirSync(join(folder.path, 'local'));
    tool('local/docker', 'echo found');
    tool('systemctl', 'exit 1');
    tool('weave', `echo "$(docker) \${http_proxy-none}" >'${folder.path}/ran'`);
    spawnSync(
      '/bin/dash',
      ['-c', line(command(host())).replaceAll(':/usr/local/bin:', `:${folder.path}/local:`)],
      {
        env: { PATH: `${folder.path}`, http_proxy: 'http://127.0.0.1:1' },
      },
    );
    expect(readFileSync(join(folder.path, 'ran'), 'utf8')).toBe('found none\n');
  });

  it('says that prime changed nothing because docker is stopped', () => {
    const { code, stderr } = run(weavePrime(host()), { code: 125, docker: 'exit 1' });
    expect(stderr).toBe('weave-console-reason docker-down\n');
    expect(primeNotStartedCodes).toContain(code);
  });

  const marks = () => join(folder.path, 'reclaimed');
  const mark = (run: string, state: string, on = '10.0.0.11') =>
    `${NAME} 10.0.0.15 h5 1 ${run} ${on} ${state}`;
  const others = `printf '12:e0:96:5c:ff:26(h1)\\n   -> 10.0.0.15:6783  ${NAME}(h5)  failed\\n'`;
  const rmpeer = (status: string, lines: readonly string[] | null, code = 0) => {
    if (lines !== null) writeFileSync(marks(), lines.map((one) => `${one}\n`).join(''));
    const result = run(weaveRmpeer(host(), { name: NAME, run: 'run1' }), { status, code });
    const after = existsSync(marks()) ? readFileSync(marks(), 'utf8').split('\n').slice(0, -1) : null;
    return { ...result, marks: after };
  };

  it.each([
    ['weave is ready', others],
    ['weave isn’t ready, so its answer is an error', `{ ${others}; } >&2; exit 1`],
  ])('sets the mark to begun and runs rmpeer if %s', (_, status) => {
    const before = [`02:00:00:00:00:01 10.0.0.9 - 0 run1 10.0.0.11 marked`, mark('run0', 'marked')];
    expect(rmpeer(status, [...before, mark('run1', 'marked')])).toEqual({
      code: 0,
      stderr: '',
      called: `rmpeer ${NAME}`,
      marks: [...before, mark('run1', 'begun')],
    });
  });

  it.each([
    ['sees the peer again', `printf '12:e0:96:5c:ff:26(h1)\\n${NAME}(h5)\\n'`, `peer-alive ${NAME}`],
    ['isn’t ready and sees the peer', `printf '${NAME}(h5)\\n' >&2; exit 1`, `peer-alive ${NAME}`],
    ['doesn’t answer', 'echo "weave container is not running (ps)." >&2; exit 1', 'peers-unknown'],
  ])('doesn’t run rmpeer if weave %s', (_, status, why) => {
    const lines = [mark('run1', 'marked')];
    const result = rmpeer(status, lines);
    expect(result).toMatchObject({ code: 78, called: null, marks: lines });
    expect(result.stderr).toContain(why);
  });

  it.each<[string, readonly string[] | null, string]>([
    ['there are no marks', null, 'mark-missing'],
    ['this change has no mark', [mark('run0', 'marked')], 'mark-missing'],
    ['its mark names another host', [mark('run1', 'marked', '10.0.0.12')], 'mark-conflict'],
    ['another change ran it', [mark('run0', 'begun'), mark('run1', 'marked')], 'mark-conflict'],
    [
      'another change may have run it',
      [mark('run1', 'marked'), `${NAME} 10.0.0.15 h5 1 run0`],
      'mark-conflict',
    ],
  ])('doesn’t run rmpeer if %s', (_, lines, why) => {
    const result = rmpeer(others, lines);
    expect(result).toMatchObject({ code: 78, called: null, marks: lines });
    expect(result.stderr).toContain(why);
  });

  it('doesn’t run rmpeer if the mark can’t be written', () => {
    mkdirSync(join(folder.path, '.reclaimed.new'));
    const lines = [mark('run1', 'marked')];
    expect(rmpeer(others, lines)).toMatchObject({
      code: 78,
      called: null,
      marks: lines,
    });
  });

  it('never passes on an exit code of weave that would mean that rmpeer didn’t run', () => {
    for (const code of rmpeerNotRunCodes)
      expect(rmpeer(others, [mark('run1', 'marked')], code)).toMatchObject({
        code: 1,
        marks: [mark('run1', 'begun')],
      });
  });
});

it('writes the unit of the guide, with the paths of the host', () => {
  expect(unitText(inventoryPeer({ environmentFile: '/etc/default/weave' }))).toBe(`[Unit]
Description=Weave Network
Documentation=http://docs.weave.works/weave/latest_release/
Requires=docker.service
After=docker.service
[Service]
EnvironmentFile=-/etc/default/weave
ExecStartPre=/usr/local/bin/weave launch --no-restart $PEERS
ExecStart=/usr/bin/docker attach weave
ExecStop=/usr/local/bin/weave stop
[Install]
WantedBy=multi-user.target
`);
  expect(hasPlainUnitPaths(peer)).toBe(true);
});

it.each([
  { environmentFile: '/etc/my weave' },
  { environmentFile: '/etc/%n' },
  { weave: '/opt/$weave' },
  { unit: '../../weave' },
])('has no unit for paths that mean something else to systemd: %j', (given) =>
  expect(hasPlainUnitPaths(inventoryPeer(given))).toBe(false),
);
