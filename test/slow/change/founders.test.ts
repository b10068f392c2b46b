import { describe, expect, it } from 'vitest';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { addresses, run } from '../../support/change/change-test.ts';
import { memoryTest } from '../../support/change/memory-test.ts';
import { anyWarning, request } from '../../support/change/settings.ts';

const { openSite, openConsole, eventually } = memoryTest();
const [, , , h4 = '', h5 = ''] = addresses(5);
const others = (name: string) => ['h1', 'h2', 'h3', 'h4', 'h5'].filter((other) => other !== name);

describe('a new cluster', () => {
  it.each([
    ['gets a generated password', {}, null, /^\w{48}$/],
    ['gets none if that is declined', { noEncrypt: true }, null, /^$/],
    ['keeps that of a prepared host', {}, 'WEAVE_PASSWORD=prepared-by-hand\n', /^prepared-by-hand$/],
    ['gets none if its options allow none', {}, 'PEERS="--awsvpc"\n', /^$/],
  ])('%s', async (_, args, prepared, password) => {
    const { testbed } = (await openSite({ scenario: 'fresh-hosts', peers: 3 })).demo;
    if (prepared) testbed.machine('h2').files.write(hostPaths.environmentFile, prepared, 0o600);
    expect((await run(openConsole(), request('bootstrap', args))).how).toBe('finished');
    const inUse = new Set(testbed.world.weavers().map(({ options }) => options.password ?? ''));
    expect([...inUse]).toEqual([expect.stringMatching(password)]);
  });

  it('goes on without a host that is off and one that is cut off, and adds both later', async () => {
    const site = await openSite({ scenario: 'fresh-hosts', peers: 5 });
    const { faults, testbed } = site.demo;
    faults.run('off h4');
    testbed.world.cut(['h5'], others('h5'));
    const { how, last } = await run(openConsole(), request('bootstrap'), { expects: ['host-reached'] });
    expect([how, testbed.world.weavers().length]).toEqual(['finished', 3]);
    expect(buildChangeRecord(last.log)).toMatchObject({
      result: 'done',
      remaining: [h4, 'h5'].map((id) => expect.stringContaining(`weave-console add ${id}`)),
    });
    faults.run('boot h4');
    faults.run('heal');
    const { session } = openConsole();
    await eventually(() =>
      expect(collectFindings(session.snapshot().view).map(({ title }) => title)).toEqual([
        expect.stringMatching(/^Weave is not installed on .*4.*5/),
      ]),
    );
    for (const target of [h4, h5])
      expect((await run(openConsole(), { ...request('add-peer'), target }, anyWarning)).how).toBe('finished');
    expect(testbed.world.weavers().map(({ ring }) => ring.tokens.length > 0)).toEqual(Array(5).fill(true));
  });

  it.each(['h1', 'h5'])('ends although %s is cut off after the pre-check', async (name) => {
    const { testbed } = (await openSite({ scenario: 'fresh-hosts', peers: 5 })).demo;
    const { last } = await run(openConsole(), request('bootstrap'), {
      expects: ['full-mesh'],
      onReady: (step) => step === `unit:${h5}` && testbed.world.cut([name], others(name)),
    });
    expect(buildChangeRecord(last.log)).toMatchObject({
      result: 'done',
      remember: expect.stringContaining('had no link to the majority'),
    });
  });
});
