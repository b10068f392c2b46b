import { linkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { buildExitSummary } from '../../../source/cli/console/exit-summary.ts';
import { outputText } from '../../../source/cli/console/terminal.ts';
import { loopbackAddress } from '../../../source/demo/testbed.ts';
import { addHost } from '../../../source/disk/save-config.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive } = memoryTest();

it('finishes a change whose config is refused, and names each host to add by hand', async () => {
  const { folder } = await openSite({ peers: 3 });
  const config = join(folder, 'config.json');
  writeFileSync(config, JSON.stringify({ schema: 1, clusters: { prod: { hosts: [{ address: 'a' }] } } }));
  linkSync(config, `${config}.team`);
  const { service } = openConsole('anna', { onAdded: (address) => addHost(config, 'prod', { address }) });
  const [h4, h5] = [loopbackAddress('h4'), loopbackAddress('h5')];
  await service.prepare(null);
  const begun = await service.begin({ kind: 'add-peer', target: h4, newHosts: [h5], reason: '' });
  if (!begun.ok) throw new Error(begun.why);
  await drive(begun.maintenance, { expects: ['*'] });
  await begun.maintenance.ended;

  const advice = [
    'The change is done, but your config was not updated.',
    `${config} can't be saved: it has a hard link, which would keep the old text. Nothing was changed in it.`,
    'To do it by hand:',
    `  Add to the "hosts" of prod: {"address":"${h4}"}`,
    `  Add to the "hosts" of prod: {"address":"${h5}"}`,
  ];
  const model = begun.maintenance.snapshot();
  const { lines, code } = buildExitSummary({ model, isLocking: false }, '');
  expect([lines.map(outputText).join('\n'), code]).toEqual([expect.stringContaining(advice.join('\n')), 0]);
  const panel = describeChange(model.run, model.steps, model.now, model);
  expect(panel.lines.map(({ text }) => text)).toEqual(expect.arrayContaining(advice));
});
