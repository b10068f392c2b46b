import { describe, expect, it } from 'vitest';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { Driven, Human } from '../../support/change/change-driver.ts';
import { expectRestarted } from '../../support/change/change-state.ts';
import { addresses, begin, resume, run } from '../../support/change/change-test.ts';
import { dropWhileRunning, type MemorySite } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive } = memoryTest();
const three = addresses(3);
const [h1, h2 = ''] = three;
const restart = { kind: 'restart-peer', target: h2, reason: 'T-1', args: { maintenance: true } } as const;
const restartAll = { kind: 'restart-all', target: null, reason: 'T-2', args: { maintenance: true } } as const;
const stopAndStart = (host: string | undefined) =>
  ['stop', 'start'].map((verb) => `${host} systemctl ${verb} -- weave.service`);

/** Runs a change; also tells how its lock changed: on all peers together, and on the target. */
const runAndWatchLock = async (
  request: ChangeRequest,
  human: Human,
): Promise<Driven & { locks: string[]; onTarget: string[] }> => {
  const change = await begin(openConsole(), request);
  const [locks, onTarget]: [string[], string[]] = [[], []];
  const add = (words: string[], word: string) => {
    if (words.at(-1) !== word) words.push(word);
  };
  change.subscribe(() => {
    const { run } = change.snapshot();
    if (run.ended !== null) return;
    add(locks, run.lock.kind);
    const unlocked = run.context?.unlocked;
    if (unlocked !== undefined && request.target !== null)
      add(onTarget, unlocked.has(request.target) ? 'not held' : 'held');
  });
  return { ...(await drive(change, human)), locks, onTarget };
};

/** Reboots a host as soon as the person has said that they did. */
const reboot = (site: MemorySite, host: string) => (step: string) => {
  if (step === 'work') void site.demo.faults.run(`reboot ${host}`);
};

describe('restarting a peer', () => {
  it('starts weave after a reboot if the host does not, and locks that host again first', async () => {
    const site = await openSite({ peers: 3 });
    const { host, files } = site.demo.testbed.machine('h2');
    const { bootId } = host;
    files.remove(hostPaths.wants);
    const done = await runAndWatchLock(restart, {
      expects: ['enabled'],
      onVerifying: reboot(site, 'h2'),
    });
    expect(done).toMatchObject({
      ...{ how: 'finished', uncertain: [], retried: [], already: [] },
      ...{ locks: ['held'], onTarget: ['held', 'not held', 'held'] },
    });
    expect(host.bootId).not.toBe(bootId);
    expect(site.done).toEqual(stopAndStart(h2));
    files.link(hostPaths.wants, files.path(hostPaths.unit));
    await expectRestarted(site, three);
  });

  it.each([1, 2])('of %i waits while there is no majority to hold the lock', async (peers) => {
    const site = await openSite({ peers });
    const target = addresses(peers).at(-1) ?? '';
    const done = await runAndWatchLock(
      { ...restart, target },
      { expects: ['majority'], onVerifying: reboot(site, `h${peers}`) },
    );
    expect(done).toMatchObject({
      ...{ how: 'finished', uncertain: [], retried: [] },
      ...{ locks: ['held', 'suspended', 'held'], onTarget: ['held', 'not held', 'held'] },
    });
    await expectRestarted(site, addresses(peers));
  });

  it('repeats no command when each SSH connection breaks while it runs', async () => {
    const site = await openSite({ peers: 3 });
    const dropped = dropWhileRunning(site);
    const human = { skips: /^work$/, lookFor: 60_000 };
    const done = await run(openConsole(), restart, human);
    expect(done).toMatchObject({ how: 'finished' });
    expect(done.uncertain).toHaveLength(2);
    expect([...new Set(dropped)]).toEqual([`${h2} unit-stop`, `${h2} unit-start`]);
    expect(site.done).toEqual(stopAndStart(h2));
    await expectRestarted(site, three);
  });
});

describe('restarting all peers', () => {
  const human = { skips: /^work:/ };

  it('restarts one after the other', async () => {
    const site = await openSite({ peers: 3 });
    expect(await run(openConsole(), restartAll, human)).toMatchObject({
      how: 'finished',
      uncertain: [],
      retried: [],
      already: [],
    });
    expect(site.done).toEqual(three.flatMap(stopAndStart));
    await expectRestarted(site, three);
  });

  it('leaves no peer out for a colleague whose config has another order', async () => {
    const site = await openSite({ peers: 3 });
    const change = await begin(openConsole(), restartAll);
    const isSecondPeer = (step: string) => step === `stop:${h2}`;
    const pause = (step: string) => isSecondPeer(step) && change.send({ kind: 'pause' });
    expect((await drive(change, { ...human, waits: isSecondPeer, onReady: pause })).how).toBe('paused');

    const resumed = await resume(openConsole('ben', { configured: addresses(5).toReversed() }));
    expect((await drive(resumed, human)).how).toBe('finished');
    expect(site.done).toEqual(three.flatMap(stopAndStart));
  });

  it('stops no further peer when another one is down', async () => {
    const site = await openSite({ peers: 3 });
    const next = `stop:${h2}`;
    const done = await run(openConsole(), restartAll, {
      ...human,
      waits: (step) => step === next,
      onReady: (step) => {
        if (step === next) void site.demo.faults.run('kill h3');
      },
      pausesAt: 'all-there',
    });
    expect(done.how).toBe('paused');
    expect(done.last.run.phases[done.last.steps.findIndex(({ id }) => id === next)]?.phase).toBe('blocked');
    expect(site.done).toEqual(stopAndStart(h1));
  });
});
