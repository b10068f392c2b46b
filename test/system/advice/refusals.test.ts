import { describe, expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { readPlan } from './changes.ts';
import { openSite, type Site } from './site.ts';
import { changeByCommand } from './starts.ts';

// A plan blocks if weave would not come back. The values are judged as weave's source reads them.

const replaceIn = ({ files }: Machine, path: string, old: RegExp | string, text: string): void =>
  files.write(path, (files.read(path) ?? '').replace(old, text));
const addSetting = (machine: Machine, line: string) =>
  replaceIn(machine, hostPaths.environmentFile, /$/, `${line}\n`);
const addOption = (machine: Machine, words: string) =>
  replaceIn(machine, hostPaths.unit, ' launch ', ` launch ${words} `);

/** Returns why the plan of a change is blocked; empty if it can start. */
const refusalOf = async (site: Site, request: ChangeRequest | string): Promise<string> => {
  await site.findings();
  const plan = await site.complete(
    readPlan(site, typeof request === 'string' ? changeByCommand(site, request) : request),
  );
  site.close();
  return typeof plan === 'string' ? plan : plan.blocks.map(({ because }) => render(because)).join(' ');
};

/** Returns why `set` is blocked on three peers whose unit gives the variable OPTIONS to weave. */
const refusalOfSet = async (setting: string): Promise<string> => {
  const site = await openSite('healthy', 3);
  for (const machine of site.testbed.peers) addOption(machine, '$OPTIONS');
  return refusalOf(site, { ...changeByCommand(site, 'set WEAVE_DEBUG=1'), args: { settings: [setting] } });
};

describe('set', () => {
  it.each([
    ['WEAVE_PORT=6784', 'both for its peers and for its control API'],
    ['WEAVE_PORT=6782', 'both for its peers and for its status API'],
    ['WEAVE_PORT=52', 'both for fast datapath and for weaveDNS'],
    ['WEAVE_PORT=22', 'has port 22/tcp'],
    ['WEAVE_STATUS_ADDR=127.0.0.1:6784', 'both for its control API and for its status API'],
    ['WEAVE_STATUS_ADDR=6782', 'must be an address and a port'],
    ['OPTIONS=--metrics-addr=192.0.2.1:9100', 'no address of'],
    ['WEAVE_HTTP_ADDR=127.0.0.1:22', 'has port 22/tcp'],
    ['WEAVE_DOCKER_ARGS=--memory 1g', "can't have --memory"],
    ['WEAVE_DOCKER_ARGS=--env=A=1', "can't have --env="],
    ['WEAVE_DOCKER_ARGS=-e', 'must be followed by NAME'],
    ['WEAVE_DOCKER_ARGS=--net bridge', 'must be host'],
    ['WEAVEEXEC_DOCKER_ARGS=-d', "can't have -d"],
    ['DOCKER_CLIENT_ARGS=-H tcp://192.0.2.1:2375', 'the Docker in which weave runs now'],
    ['DOCKER_API_VERSION=latest', 'must be 1.18 or later'],
    ['DOCKER_BRIDGE=eth9', 'no bridge of Docker'],
    ['WEAVE_NO_FASTDP=1', 'would go from 1376 to 65535'],
    ['IPTABLES_BACKEND=nft', 'The router ignores IPTABLES_BACKEND'],
    ['OPTIONS=--no-such', "doesn't know"],
    ['OPTIONS=--log-level=loud', '--log-level must be'],
    ['OPTIONS=--dns-fallback-timeout 5', 'a time with its unit'],
    ['OPTIONS=-H unix://weave.sock', '-H must be'],
    ['OPTIONS=--tlsverify', 'needs --tlscacert'],
    ['OPTIONS=--ipalloc-default-subnet=10.32.0.1/24', 'must begin with its first address'],
    ['OPTIONS=--ipalloc-default-subnet=10.32.0.0/31', 'a /30 or larger'],
    ['OPTIONS=--ipalloc-default-subnet=10.99.0.0/24', 'outside the IP range'],
    ['OPTIONS=--metrics-addr=:6783', 'both for its peers and for its metrics'],
    ['OPTIONS=--conn-limit=1', "can't link with all 2 other peers"],
    ['OPTIONS=--resume', "doesn't work with a list of peers"],
    ['OPTIONS=--awsvpc', 'this changes --awsvpc'],
  ])('refuses %s', async (setting, why) => expect(await refusalOfSet(setting)).toContain(why));

  it.each([
    'WEAVE_PORT=6790',
    'WEAVE_PORT=6781',
    'WEAVE_STATUS_ADDR=0.0.0.0:6782',
    'WEAVE_DOCKER_ARGS=-e GOGC=50 -l team=net',
    'WEAVEEXEC_DOCKER_ARGS=--memory 1g',
    'DOCKER_BRIDGE=docker0',
    'OPTIONS=--log-level=warning --conn-limit 50 --ipalloc-default-subnet=10.32.1.0/24',
  ])('takes %s', async (setting) => expect(await refusalOfSet(setting)).toBe(''));
});

it.each<[string, string, (machine: Machine) => void, string]>([
  [
    'password',
    '--awsvpc',
    (machine) => addOption(machine, '--awsvpc'),
    "--awsvpc doesn't work with a password",
  ],
  [
    'restart h2',
    'an option for Docker',
    (machine) => addSetting(machine, 'WEAVE_DOCKER_ARGS="--memory 1g"'),
    "can't have --memory",
  ],
  [
    'restart h2',
    'a port that no peer runs with',
    (machine) => addSetting(machine, 'WEAVE_PORT=6790'),
    'would dial port 6790',
  ],
])('%s is blocked by %s in the files', async (command, _, edit, why) => {
  const site = await openSite('healthy', 3);
  for (const machine of site.testbed.peers) edit(machine);
  expect(await refusalOf(site, command)).toContain(why);
});

it.each<[string, (machine: Machine) => void, string]>([
  ['a seed', (machine) => addOption(machine, '--ipalloc-init seed=::4,::5'), 'a cluster of its own'],
  ['another port', (machine) => addSetting(machine, 'WEAVE_PORT=6790'), 'would dial port 6790'],
])('heal is blocked if the side to reset has %s', async (_, edit, why) => {
  const site = await openSite('seeded-apart');
  for (const machine of site.testbed.peers.slice(3)) edit(machine);
  expect(await refusalOf(site, 'heal')).toContain(why);
});
