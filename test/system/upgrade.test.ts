import { describe, expect, it } from 'vitest';
import { describeChange } from '../../source/change/describe/describe.ts';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { runContainer } from '../../source/demo/world/containers.ts';
import { lastJournal } from '../../source/disk/journal.ts';
import { drive } from '../support/change/change-driver.ts';
import { folderOn, replaceProgram, type Site } from '../support/change/change-site.ts';
import { addresses, begin, changeTest, run } from '../support/change/change-test.ts';
import { fullOnly } from '../support/runner/depth.ts';

const { openSite, openConsole } = changeTest();
const [h1 = '', h2 = ''] = addresses(2);
const upgrade = { kind: 'upgrade', target: null, reason: '', args: { download: '2.9.0' } } as const;
const back = { ...upgrade, kind: 'upgrade-back', args: {} } as const;
const expects = ['majority'];
const oldWeave = () => openSite({ scenario: 'old-weave', peers: 2 });
const versions = ({ demo }: Site) =>
  demo.testbed.peers.map(({ host: { weaver } }) => weaver?.running && weaver.version);

describe('an upgrade', () => {
  it(
    'frees the lock in a pause after the trial, goes on without its source, and rolls back',
    fullOnly,
    async () => {
      const site = await oldWeave();
      const anna = openConsole('anna', { speed: 8 });
      const change = await begin(anna, upgrade);
      const shown = new Set<string>();
      change.subscribe(() => {
        const { run, steps, now } = change.snapshot();
        for (const { text } of describeChange(run, steps, now).lines) shown.add(text);
      });
      await drive(change, { expects, onReady: (step) => step === 'trial' && change.send({ kind: 'pause' }) });
      expect(shown).toContain(`[${'#'.repeat(30)}] 3.0 of 3.0 MB`);
      expect([...shown]).toContainEqual(
        expect.stringMatching(/^h2 could not pull: Error response from daemon/),
      );
      expect(versions(site)).toEqual(['2.9.0', '2.8.1']);
      expect((await anna.service.lock()).kind).toBe('free');

      await run(anna, { ...upgrade, args: {} }, { expects });
      expect(versions(site)).toEqual(['2.9.0', '2.9.0']);
      expect(site.done).toEqual(
        [h1, h2].flatMap((on) => ['stop', 'start'].map((verb) => `${on} systemctl ${verb} -- weave.service`)),
      );
      await run(anna, back, { expects });
      expect(versions(site)).toEqual(['2.8.1', '2.8.1']);
    },
  );

  it('rolls back a peer that does not start', async () => {
    const site = await oldWeave();
    const { files, world, host } = site.demo.testbed.machine('h1');
    runContainer(world, host, { name: 'shop', method: 'proxy', restartPolicy: 'always' });
    Object.assign(host.containers.at(-1) ?? {}, { dnsNames: ['shop.weave.local', 'orders.weave.local'] });
    const settings = files.read(hostPaths.environmentFile) ?? '';
    site.onCommand.add(
      (_, line) =>
        line.includes('fenced-restart-job') && files.write(hostPaths.environmentFile, 'PEERS=typo\n'),
    );
    const anna = openConsole('anna', { speed: 8 });
    const change = await begin(anna, upgrade);
    await expect(drive(change, { expects: [...expects, 'containers'] })).rejects.toThrow(
      /Weave did not start on .*no such host/,
    );
    site.onCommand.clear();
    files.write(hostPaths.environmentFile, settings);
    change.send({ kind: 'give-up' });
    await change.ended;
    const log = lastJournal(`${site.folder}/anna`, anna.session.snapshot().view.cluster);
    expect(log.findLast((entry) => entry.kind === 'closed')?.remember).toContain(
      'weave dns-add shop -h orders.weave.local',
    );
    const rollback = await begin(anna, { ...back, args: { peer: h1 } });
    await drive(rollback, { expects: [...expects, 'containers', 'saved-names'] });
    await rollback.ended;
    expect(host.containers.at(-1)?.dnsNames).toContain('orders.weave.local');
    expect(versions(site)).toEqual(['2.8.1', '2.8.1']);
    expect(folderOn(site, h1, 'bin').filter((name) => name.startsWith('weave'))).toEqual([
      'weave',
      'weave.new',
    ]);
  });

  it('stops no peer if the sender goes away in the middle of a copy', async () => {
    const site = await oldWeave();
    const sender = site.demo.testbed.machine('h1');
    site.onCommand.add((_, line) => {
      if (line.includes('images-send'))
        replaceProgram(sender, 'docker', 'echo layer; mkdir counted || sleep 60');
    });
    const change = await begin(openConsole(), upgrade);
    const end = change.subscribe(() => {
      const { run, steps } = change.snapshot();
      const phase = run.phases[run.at];
      if (steps[run.at]?.id !== `copy:${h2}` || phase?.phase !== 'running' || !phase.progress) return;
      end();
      void site.demo.faults.run('drop h1');
    });
    await expect(drive(change, { expects })).rejects.toThrow(`failed The copy from ${h1} broke off`);
    expect([...site.demo.testbed.machine('h2').images].join()).not.toContain('2.9.0');
    expect(site.done).toEqual([]);
  });
});
