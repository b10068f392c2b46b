import { expect } from 'vitest';
import { runChange } from '../confirm-steps.ts';
import { Etcd } from '../etcd.ts';
import { installExample } from '../examples.ts';
import type { Incident } from '../incident.ts';
import type { Site } from '../site.ts';

const restartAll = ({ operator }: Site) => runChange(operator, ['restart', '--all']);

/** With the manual's hooks, etcd's leader hands over before its weave stops. */
export const etcdHooks: Incident = {
  peers: 3,
  user: 'ops',
  play: async (site) => {
    const etcd = await Etcd.start(site);
    const without = await etcd.longestPause(() => restartAll(site));
    await etcd.waitUntilServing();
    await installExample(site, 'etcd', ['ready', 'before-stop']);
    const withHooks = await etcd.longestPause(() => restartAll(site));
    site.operator.note(
      `the longest pause was ${without.toFixed(1)} s without hooks, and ${withHooks.toFixed(1)} s with them`,
    );
    const outputs = site.operator
      .journal()
      .flatMap((entry) => (entry.kind === 'outcome' ? entry.output : []));
    expect(outputs.join('\n')).toContain('Leadership transferred');
    await etcd.waitUntilServing();
    await etcd.expectNoWriteLost();
  },
};
