import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startDemo } from '../../../source/demo/cluster.ts';
import { createFaultMenu } from '../../../source/demo/faults.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { loginEnvironment } from '../../../source/demo/sandbox/sandbox.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import type { SshServer } from '../../../source/demo/ssh-server.ts';
import { sendPackets } from '../../../source/demo/world/traffic.ts';
import { commandLine } from '../../../source/remote/command.ts';
import { trafficEndpointCommand } from '../../../source/remote/traffic.ts';
import { inventoryAt } from '../../support/change/change-console.ts';
import { rootOf } from '../../support/demo/demo-root.ts';
import { openHosts } from '../../support/demo/open-hosts.ts';

const openCluster = async (scenario: ScenarioName = 'containers') => {
  const { testbed, run, close } = await openHosts(scenario, 4);
  onTestFinished(close);
  const { world, peers, spares } = testbed;
  const server = { frozen: () => false } as SshServer;
  const servers = new Map([...peers, ...spares].map((one): [Machine, SshServer] => [one, server]));
  const menu = createFaultMenu(testbed, servers, () => {});
  return {
    testbed,
    menu,
    /** Runs faults of the menu or commands on h2, and gives each a minute. */
    act: async (...actions: readonly string[]) => {
      for (const action of actions) {
        if (action.includes(' ')) await run('h2', action);
        else expect(await testbed.complete(menu.run(`${action} h2`))).not.toContain('not possible');
        await testbed.pass(60_000);
      }
    },
    send: (from: string, to: string) => sendPackets(world, world.host(from), world.host(to)),
    containers: () =>
      world.host('h2').containers.map(({ name, pid, link, dnsNames }) => {
        const state = pid === null ? 'stopped' : (link ?? 'unlinked');
        return `${name} ${state}${state === 'ok' && dnsNames.length === 0 ? ' nameless' : ''}`;
      }),
  };
};

describe('traffic between h3 and h2', () => {
  it.each([
    ['a flushed firewall, until weave restarts', ['flush'], 'none', ['stop', 'start']],
    ['a DROP rule, also after a restart', ['drop-rule', 'stop', 'start'], 'none', ['delete-rule']],
    ['firewalld', ['firewalld'], 'none', ['open-firewalld']],
    ['a bridge that is down', ['bridge-down'], 'none', ['bridge-up']],
    ['a deleted bridge, until weave restarts', ['delete-bridge'], 'none', ['stop', 'start']],
    ['lost large packets', ['lose-large'], 'no-large', ['pass-large']],
    ['a smaller MTU', ['mtu'], 'no-large', ['no-mtu']],
    ['a full conntrack table', ['fill-conntrack'], 'no-tcp', ['empty-conntrack']],
    ['blocked UDP', ['udp'], 'none', ['no-udp', 'stop', 'start']],
    ['a hung weave', ['hang'], 'none', ['resume', 'stop', 'start']],
  ])('fails with %s', async (_, faults, result, cures) => {
    const { act, send } = await openCluster();
    await act(...faults);
    expect([send('h3', 'h2'), send('h3', 'h1')]).toEqual([result, 'ok']);
    await act(...cures);
    expect(send('h3', 'h2')).toBe('ok');
  });

  it('passes from the side with the smaller MTU', async () => {
    const { act, send } = await openCluster();
    await act('mtu');
    expect(send('h2', 'h3')).toBe('ok');
  });

  it('fails over a cut link, and takes a detour once weave has noticed', async () => {
    const { testbed, send } = await openCluster();
    testbed.world.cut(['h2'], ['h3']);
    expect(send('h3', 'h2')).toBe('none');
    await testbed.pass(60_000);
    expect(send('h3', 'h2')).toBe('ok');
  });
});

describe('the containers of h2', () => {
  const all = ['web-2 ok', 'db-2 ok', 'cache-2 ok', 'report-2 ok'];
  const each = (state: string) => all.map((one) => one.replace('ok', state));

  it('keep everything while weave restarts', async () => {
    const { act, containers } = await openCluster();
    await act('stop', 'start');
    expect(containers()).toEqual(all);
  });

  it.each([
    ['a reboot', ['reboot'], ['web-2 ok', 'db-2 unlinked', 'cache-2 stopped', 'report-2 stopped']],
    ['a new bridge', ['delete-bridge', 'stop', 'start'], each('off-bridge')],
    ['a removed name', ['remove-name'], all.with(0, 'web-2 ok nameless')],
    ['a restart by Docker', ['restart-attached'], all.with(1, 'db-2 unlinked')],
    ['a reset and a reboot', ['weave reset', 'reboot'], each('stopped').with(1, 'db-2 unlinked')],
  ])('need help after %s', async (_, actions, left) => {
    const { act, containers } = await openCluster();
    await act(...actions);
    expect(containers()).toEqual(left);
    await act('bring-back');
    expect(containers().toSorted()).toEqual(all.toSorted());
  });
});

it('lists the faults of traffic for one peer, and their cures wherever they help', async () => {
  const { menu } = await openCluster();
  const listed = () => menu.items().flatMap(({ id }) => (id.startsWith('bridge-') ? id : []));
  expect(listed()).toEqual(['bridge-down h2']);
  await menu.run('bridge-down h4');
  expect(listed()).toEqual(['bridge-down h2', 'bridge-up h4']);
});

it("frees the link of a test's end when its input ends", async () => {
  const demo = await startDemo({ scenario: 'healthy', peers: 1 });
  onTestFinished(demo.stop);
  const start = async () => {
    const [peer] = inventoryAt(demo.configFile).hosts;
    if (peer === undefined) throw new Error('The demo has no host.');
    const line = commandLine(trafficEndpointCommand(peer, 0), { sudo: false });
    const env = loginEnvironment(rootOf(demo, peer.address), 'root', process.env.PATH ?? '');
    const child = spawn('/bin/sh', ['-c', line], { env });
    const closed = once(child, 'close');
    return { child, closed, said: `${await once(child.stdout, 'data')}` };
  };
  const first = await start();
  const second = await start();
  first.child.stdin.end();
  await first.closed;
  const third = await start();
  third.child.stdin.end();
  expect([first, second, third].map(({ said }) => said.trim().split('\n').at(-1))).toEqual([
    'done',
    'taken',
    'done',
  ]);
  expect(await third.closed).toEqual([0, null]);
});
