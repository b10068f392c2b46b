import { expect, it } from 'vitest';
import { hostPaths } from '../../source/demo/machine/files.ts';
import { addresses, changeTest, run } from '../support/change/change-test.ts';
import { editAll, request, restarts } from '../support/change/settings.ts';

const { openSite, openConsole } = changeTest();
const [h1, h2] = addresses(3);

it.each([
  ['restart-all', [h1]],
  ['restart-together', []],
] as const)('%s stops no weave whose pull fails in a trial', async (kind, restarted) => {
  const site = await openSite({ peers: 3 });
  editAll(site, hostPaths.unit, (unit) =>
    unit.replace('ExecStartPre=', 'ExecStartPre=/usr/local/bin/weave setup\n$&'),
  );
  site.demo.testbed.machine('h2').reachesRegistry = false;
  await expect(run(openConsole(), request(kind), { confirmsGroups: true })).rejects.toThrow(
    `> try-pull:${h2}: failed Error response from daemon`,
  );
  expect(restarts(site)).toEqual(restarted);
});
