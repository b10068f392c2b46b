import { spawnSync } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import type { PathDetails } from '../../../source/host/bridge-facts.ts';
import { parseDirectives } from '../../../source/host/files/unit-directives.ts';
import type { Setup } from '../../../source/host/host-facts.ts';
import {
  bridgeTypeObstacle,
  modulesObstacle,
  wouldFallBack,
} from '../../../source/host/startup/bridge-obstacles.ts';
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

const MODULAR = { 'proc/modules': '', 'proc/version': 'Linux version 6 (builder)\n' };
const OWN = { ...MODULAR, 'lib/modules/6/modules.dep': 'net/bridge.ko:' };
const NEWER = { ...MODULAR, 'lib/modules/7/modules.dep': '', 'lib/modules/7/kernel/bridge.ko': '' };

it.each([
  ['is loaded', { 'sys/module/openvswitch/refcnt': '0' }, MISSING, 'yes'],
  ['can be loaded', OWN, LOADS, 'yes'],
  ['can be loaded from another folder', MODULAR, LOADS, 'yes'],
  ['is turned off by the site', OWN, 'echo install /bin/false', 'no'],
  ["can't be loaded any more", { ...OWN, 'proc/sys/kernel/modules_disabled': '1\n' }, LOADS, 'no'],
  [
    'is listed, on a host without modprobe',
    { ...MODULAR, 'lib/modules/6/modules.dep': 'net/openvswitch.ko:' },
    'exit 127',
    'yes',
  ],
  ['is not installed', OWN, MISSING, 'no'],
  ['is built in', { 'proc/kallsyms': '0 t ovs_dp_cmd_new\n' }, MISSING, 'yes'],
  ['is not built in', { 'proc/kallsyms': '0 t br_add_if\n' }, MISSING, 'no'],
  ['leaves no sign', { 'proc/kallsyms': '' }, MISSING, '! empty'],
  [
    'may be outside of a container',
    { ...MODULAR, 'proc/kallsyms': '0 t br_add_if\n' },
    MISSING,
    '! no-modules',
  ],
  [
    'may be outside of one with a kernel package',
    { ...NEWER, 'run/systemd/container': 'lxc' },
    MISSING,
    '! no-modules',
  ],
  ['was deleted by an update', NEWER, MISSING, 'deleted'],
  ['was deleted, except for its index', { ...OWN, ...NEWER }, LOADS, 'deleted'],
])('reads by a dry run whether openvswitch %s', (_, files, modprobe, answer) => {
  const host = stubHost({ modprobe: `[ "$*" = '-n -v openvswitch' ] || exit 2; ${modprobe}` });
  onTestFinished(host.remove);
  for (const [name, text] of Object.entries(files)) host.write(name, text);
  const script = `emit() { printf %s "$2"; }; emit_unknown() { printf '! %s' "$2"; }; read_first_line() { read -r line <"$1"; }
    . source/remote/scripts/lib/modules.sh; . source/remote/scripts/probe/kernel.sh; emit_module openvswitch openvswitch ovs_dp_`;
  const env = { root: host.folder, PATH: `${host.folder}/bin` };
  expect(spawnSync('/bin/sh', ['-c', script], { env, encoding: 'utf8' }).stdout).toBe(answer);
});

const OUTSIDE = { known: false, because: 'it is a container', reason: 'no-modules' } as const;

it.each([
  ['deleted modules', known('deleted' as const), '', /^fatal Reboot the host/],
  ['modules outside of a container', OUTSIDE, '', /^unchecked .* on the machine that runs the container/],
  ['the same, if sleeve is asked for', OUTSIDE, 'WEAVE_NO_FASTDP=1', NOTHING],
])('judges a first start with %s, and does not turn to sleeve', (_, openvswitch, setting, verdict) => {
  const facts = factsOf('h1', { setup, file: fileOf(['PEERS=10.77.0.11', setting]), openvswitch });
  const obstacle = modulesObstacle(facts);
  expect(obstacle ? `${obstacle.weight} ${textOf(obstacle.remedy)}` : '').toMatch(verdict);
  expect(wouldFallBack(facts)).toBe(false);
});
