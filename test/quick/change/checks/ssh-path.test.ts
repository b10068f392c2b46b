import { expect, it } from 'vitest';
import { sshAvoidsWeave } from '../../../../source/change/checks/network/ssh-path.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import type { HostConfig } from '../../../../source/host/inventory.ts';
import { host, peer } from '../../../support/cluster/world.ts';
import { worldAt } from '../../../support/plans/steps.ts';

it.each<[string, Partial<HostConfig>, HostFacts['sshPath'], string]>([
  ['beside weave', {}, { ends: ['10.77.0.1', host('h2')], weaveRoutes: ['10.32.0.0/12'] }, 'pass'],
  ["to an address in weave's range", { host: '10.40.0.1' }, undefined, 'block'],
  [
    "by a jump host in weave's range",
    { jump: [{ host: '10.32.0.9', port: 22, user: 'ops' }] },
    undefined,
    'block',
  ],
  ['from a container', {}, { ends: ['10.44.0.3', host('h2')], weaveRoutes: [] }, 'block'],
  [
    'to an exposed address outside the range',
    {},
    { ends: ['192.168.9.1', '192.168.9.2'], weaveRoutes: ['192.168.9.0/24'] },
    'block',
  ],
])('a stop of weave, with SSH %s', (_, config, sshPath, level) => {
  const context = worldAt('01-launched-idle')();
  const readings = new Map(
    [...context.readings].map(([id, one]) => [
      id,
      one.kind === 'facts' ? { ...one, facts: { ...one.facts, sshPath } } : one,
    ]),
  );
  expect(sshAvoidsWeave([{ ...peer('h2'), ...config }], [host('h2')]).run({ ...context, readings }).level).toBe(level);
});
