import { expect, it } from 'vitest';
import { scenarioNames } from '../../../source/demo/scenario-names.ts';
import { openHosts } from '../../support/demo/open-hosts.ts';

// test/system/status-scenarios.test.ts checks what the console says about each scenario.
it.each(scenarioNames)('%s works with 1, 2 and 7 peers', async (name) => {
  for (const peers of [1, 2, 7]) {
    const { testbed, close } = await openHosts(name, peers);
    expect(testbed.world.now).toBe(600_000);
    expect(testbed.spares.map(({ host }) => host.weaver)).toEqual([null, null]);
    expect([...testbed.delays.values()].filter((delay) => delay >= 75)).toHaveLength(
      name === 'slow-links' ? peers + 2 : 0,
    );
    close();
  }
});
