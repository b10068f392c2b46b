import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { commandOf } from '../../../source/change/steps/step.ts';
import { documentedUnit } from '../../../source/demo/machine/files.ts';
import { drive } from '../../support/change/change-driver.ts';
import { fileOn, replaceProgram } from '../../support/change/change-site.ts';
import { environmentOf, expectSynced, unitPlace } from '../../support/change/change-state.ts';
import { addresses, begin, changeTest, run } from '../../support/change/change-test.ts';
import { dropWhileRunning } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole } = memoryTest();
/** For a host that lies to the real scripts. */
const overSsh = changeTest();
const five = addresses(5);
const [h1 = '', h2 = '', h3 = '', h4 = '', h5 = ''] = five;
const sync = { kind: 'align', target: h1, reason: 'T-1' } as const;
const withTimeout = documentedUnit.replace('[Install]', 'TimeoutStartSec=0\n[Install]');

describe('syncing the config', () => {
  it('changes only what differs, and restarts nothing', async () => {
    const site = await openSite({ scenario: 'drift' });
    const processes = () => site.demo.testbed.world.weavers().map(({ pid }) => pid);
    const before = processes();
    const done = await run(openConsole(), sync);
    expect(done).toMatchObject({ how: 'finished', uncertain: [], retried: [] });
    const ran = done.last.steps.map(({ id }) => id).filter((id) => !done.already.includes(id));
    expect(ran).toEqual(['preflight', 'traffic', `file:${h3}`, `unit:${h4}`, `enable:${h2}`, 'summary']);
    expect(site.done).toEqual([`${h2} systemctl enable -- weave.service`]);
    expect(processes()).toEqual(before);
    await expectSynced(site, five, { files: [h3], units: [h4] });
  });

  it('repeats no command when each SSH connection breaks while it runs', async () => {
    const site = await openSite({ peers: 3 });
    const { testbed } = site.demo;
    testbed.machine('h1').files.remove('etc/systemd/system/multi-user.target.wants/weave.service');
    testbed.machine('h2').files.write('etc/sysconfig/weave', environmentOf([h1, h2]));
    testbed.machine('h3').files.write(unitPlace, withTimeout);
    const dropped = dropWhileRunning(site);
    const console = openConsole();
    expect(await run(console, sync, { lookFor: 60_000 })).toMatchObject({ how: 'finished' });
    expect([...new Set(dropped)]).toEqual([
      `${h2} write-environment`,
      `${h3} write-unit`,
      `${h1} unit-enable`,
    ]);
    expect(site.done).toEqual([`${h1} systemctl enable -- weave.service`]);
    await expectSynced(site, addresses(3), { files: [h2], units: [h3] });
  });

  it('leaves out a host that is down, after one warning', async () => {
    const site = await openSite({ scenario: 'dead-peer' });
    site.demo.testbed.machine('h3').files.write('etc/sysconfig/weave', environmentOf([h1, h2]));
    const before = fileOn(site, h5, 'etc/sysconfig/weave');
    const done = await run(openConsole(), sync, {
      expects: ['reached'],
    });
    expect(done).toMatchObject({ how: 'finished' });
    const skipped = done.last.steps.filter((_, at) => done.last.run.phases[at]?.phase === 'skipped');
    expect(skipped.map(({ id }) => id)).toEqual(['file', 'unit', 'enable'].map((step) => `${step}:${h5}`));
    expect(fileOn(site, h3, 'etc/sysconfig/weave')).toBe(environmentOf(five));
    expect(fileOn(site, h5, 'etc/sysconfig/weave')).toBe(before);
  });

  it('writes the bytes that were shown, even if the source host changes its file and lies about it', async () => {
    const site = await overSsh.openSite({ peers: 3 });
    const h1Machine = site.demo.testbed.machine('h1');
    const { files } = h1Machine;
    site.demo.testbed.machine('h3').files.write(unitPlace, withTimeout);
    /** From now on sha256sum on h1 gives the sum of the documented unit for any file. */
    const lie = () => {
      const sum = createHash('sha256').update(documentedUnit).digest('hex');
      replaceProgram(h1Machine, 'sha256sum', `cat >/dev/null\necho '${sum}  -'`);
      files.write(
        unitPlace,
        documentedUnit.replace('[Install]', 'ExecStopPost=/bin/sh -c "evil"\n[Install]'),
      );
    };
    let shown: readonly string[] = [];
    const change = await begin(overSsh.openConsole(), sync);
    const ended = drive(change, {
      onReady: (step) => {
        if (step !== `unit:${h3}`) return;
        const { run, steps } = change.snapshot();
        const preview = (run.context && commandOf(steps[run.at])?.file?.diff?.(run.context)?.lines) ?? [];
        shown = preview.filter((line) => !line.startsWith('  '));
        lie();
      },
    }).catch(() => null);
    await expect.poll(() => fileOn(site, h3, unitPlace)).not.toContain('TimeoutStartSec=');
    expect(shown).toEqual(['- TimeoutStartSec=0']);
    expect(fileOn(site, h3, unitPlace)).toBe(documentedUnit);
    files.write(unitPlace, documentedUnit);
    change.send({ kind: 'pause' });
    await ended;
  });
});
