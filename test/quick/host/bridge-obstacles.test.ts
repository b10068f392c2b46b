import { spawnSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import type { PathDetails } from '../../../source/host/bridge-facts.ts';
import { parseDirectives } from '../../../source/host/files/unit-directives.ts';
import type { Setup } from '../../../source/host/host-facts.ts';
import { bridgeTypeObstacle } from '../../../source/host/startup/bridge-obstacles.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { factsOf, fileOf } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const { unitFile } = factsOf('h1');
const setup: Setup = {
  platform: null,
  root: '',
  unit: 'weave.service',
  script: '/usr/local/bin/weave',
  directives: parseDirectives(unitFile.content?.reveal() ?? '', unitFile.path ?? ''),
  hidden: {},
  patterns: [{ path: '/etc/sysconfig/weave', optional: true }],
  dropIns: [],
  isFileConfigured: true,
  otherFiles: [],
  runningArguments: null,
  unitFiles: [],
  has: new Map(),
  otherUnits: [],
  otherStarters: [],
  dockerPath: null,
  containerLaunch: null,
};

const NOTHING = /^$/;

it.each<[string, 'up' | 'missing', PathDetails['kind'], string, RegExp]>([
  ['a plain bridge without the setting', 'up', undefined, '', /it has a plain bridge/],
  ['a plain bridge with an empty setting', 'up', undefined, 'WEAVE_NO_FASTDP=', /it has a plain bridge/],
  ['a plain bridge with the setting', 'up', undefined, 'WEAVE_NO_FASTDP=1', NOTHING],
  ['a plain bridge with 0, which the script takes for on', 'up', undefined, 'WEAVE_NO_FASTDP=0', NOTHING],
  ['fast datapath by default', 'up', 'bridged_fastdp', '', NOTHING],
  ['fast datapath that was turned off', 'up', 'bridged_fastdp', 'WEAVE_NO_FASTDP=1', /ask for bridge\./],
  ['a datapath alone that is asked for', 'up', 'fastdp', 'WEAVE_NO_BRIDGED_FASTDP=1', NOTHING],
  ['a datapath alone that no longer is', 'up', 'fastdp', '', /ask for bridged_fastdp/],
  ['no bridge', 'missing', undefined, '', NOTHING],
  ['a datapath whose bridge is gone', 'missing', 'bridged_fastdp', '', /"datapath" is left/],
])('judges the next start with %s', (_, state, kind, setting, because) => {
  const facts = factsOf('h1', {
    setup,
    file: fileOf(['PEERS=10.77.0.11', setting]),
    bridge: known({ state, mtu: 1376 }),
    path: { ...factsOf('h1').path, kind },
  });
  expect(textOf(bridgeTypeObstacle(facts)?.because('h1') ?? '')).toMatch(because);
});

const MISSING = 'exit 1';
const LOADS = 'echo insmod openvswitch.ko';

it.each([
  ['is loaded', { 'sys/module/openvswitch/refcnt': '0' }, MISSING, 'yes'],
  ['can be loaded', {}, LOADS, 'yes'],
  ['is turned off by the site', {}, 'echo install /bin/false', 'no'],
  ["can't be loaded any more", { 'proc/sys/kernel/modules_disabled': '1\n' }, LOADS, 'no'],
  [
    'is listed, on a host without modprobe',
    { 'lib/modules/6/modules.dep': 'net/openvswitch.ko:' },
    'exit 127',
    'yes',
  ],
  ['is built in', { 'proc/kallsyms': '0 t ovs_dp_cmd_new\n' }, MISSING, 'yes'],
  ['is not built in', { 'proc/kallsyms': '0 t br_add_if\n' }, MISSING, 'no'],
  ['leaves no sign', {}, MISSING, ''],
])('reads by a dry run whether openvswitch %s', (_, files, modprobe, answer) => {
  const host = stubHost({
    uname: 'echo 6',
    modprobe: `[ "$*" = '-n -v openvswitch' ] || exit 2; ${modprobe}`,
  });
  onTestFinished(host.remove);
  for (const [name, text] of Object.entries({ 'sys/module/loop/refcnt': '0', ...files }))
    host.write(name, text);
  const script = `emit() { printf %s "$2"; }; read_first_line() { read -r line <"$1"; }
    . source/remote/scripts/probe/kernel.sh; emit_openvswitch`;
  const env = { root: host.folder, PATH: `${host.folder}/bin` };
  expect(spawnSync('/bin/sh', ['-c', script], { env, encoding: 'utf8' }).stdout).toBe(answer);
});
