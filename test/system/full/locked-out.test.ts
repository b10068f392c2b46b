import { afterEach, expect, it } from 'vitest';
import { loadCluster } from '../../../source/cli/cluster/choose-cluster.ts';
import { withPoll } from '../../../source/cli/cluster/connect.ts';
import { type DemoCluster, startDemo } from '../../../source/demo/cluster.ts';
import { documentedUnit, hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { plainLines } from '../../support/plans/messages.ts';
import { pasteAll } from '../advice/shell.ts';

// The hosts of test/system/advice can't hide a password in a unit, so this advice is followed on the demo, with the real scripts.

let demo: DemoCluster | undefined;
afterEach(() => demo?.stop());

it('tells how to mend another --password by hand where the units have the list, since neither sync nor adopt can', async () => {
  demo = await startDemo({ scenario: 'healthy', peers: 3, seed: 7, speed: 50 });
  const { testbed, configFile } = demo;
  const giveUnit = ({ files }: Machine, password: string) => {
    files.write(
      hostPaths.unit,
      documentedUnit.replace('$PEERS', `--password ${password} ${testbed.addresses.join(' ')}`),
    );
    files.write(hostPaths.environmentFile, 'CHECKPOINT_DISABLE=1\n');
  };
  const h3 = testbed.machine('h3');
  for (const machine of testbed.peers)
    giveUnit(machine, machine === h3 ? 'another-password' : 'the-password');
  await Promise.all(testbed.peers.map((machine) => machine.stop()));
  await Promise.all(testbed.peers.map((machine) => machine.start()));
  const { inventory } = await loadCluster({ config: configFile, color: false });
  const findings = async () => {
    await h3.sleep(60_000);
    return withPoll(inventory, collectFindings);
  };

  const [worst] = await findings();
  const advice = plainLines(worst?.remedy ?? '');
  expect(advice[0]).toMatch(`on ${h3.host.address} by hand`);
  giveUnit(h3, 'the-password');
  await pasteAll(demo, advice, 'h3');
  expect(await findings()).toMatchObject([
    { id: 'not-uniform', fix: { kind: 'adopt' } },
    { id: 'password-readable' },
  ]);
});
