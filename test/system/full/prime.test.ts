import { describe, expect, it } from 'vitest';
import type { DemoOptions } from '../../../source/demo/cluster.ts';
import type { Site } from '../../support/change/change-site.ts';
import { expectNoLock } from '../../support/change/change-state.ts';
import { addresses, changeTest } from '../../support/change/change-test.ts';
import { startCli } from '../../support/program/cli.ts';

const five = addresses(5);
const [h1 = ''] = five;

const test = changeTest();
let site: Site;
const openSite = async (options: Partial<DemoOptions>) => {
  site = await test.openSite(options);
};

/** Ends a hang, in ms. */
const patience = 150_000;

const start = (name: string) => site.demo.faults.run(`start ${name}`);

describe('prime without a terminal', () => {
  const prime = (...args: readonly string[]) =>
    startCli(
      ['prime', ...args, '--config', site.demo.configFile],
      { XDG_STATE_HOME: site.folder },
      { limit: patience },
    );

  it('only watches without a peer or with --read-only, until it is stopped or addresses are allocated', async () => {
    await openSite({ peers: 5, scenario: 'waiting-for-quorum' });
    const stopped = prime('h1', '--read-only');
    await stopped.said(/^\S+Z \S+ is stopped$/m);
    stopped.child.kill('SIGINT');
    expect(await stopped.ended).toMatchObject({ code: 7, stderr: '' });

    const watched = prime();
    await watched.said(/^\S+Z 1 more peer needed: 2 of 3 are up$/m);
    await start('h3');
    const ended = await watched.ended;
    expect(ended).toMatchObject({ code: 0, stderr: '' });
    expect(ended.stdout).toMatch(/Z Addresses are allocated: /);
    expect(site.done).toEqual([]);
    expectNoLock(site);
  });

  it('runs weave prime on the peer, once those who are away are named', async () => {
    await openSite({ peers: 3, scenario: 'idle' });
    await site.demo.faults.run('stop h3');
    const refused = await prime('h1').ended;
    expect(refused).toMatchObject({ code: 1, stdout: expect.stringContaining(`--absent ${five[2]}`) });
    expect(site.done).toEqual([]);
    const ended = await prime('h1', '--absent', 'h3').ended;
    expect(ended).toMatchObject({ code: 0, stdout: expect.stringMatching(/Z Addresses are allocated/) });
    expect(site.done).toEqual([`${h1} weave prime`]);
    expectNoLock(site);
  });

  it('has an exit code for "no prime waits" and one for "nobody answers"', async () => {
    await openSite({ peers: 3, scenario: 'idle' });
    expect(await prime().ended).toMatchObject({ code: 4, stderr: '' });
    expect(await prime('--peers', '127.77.9.9', '--port', '1').ended).toMatchObject({ code: 5, stderr: '' });
    expect(site.done).toEqual([]);
  });
});
