import { expect, it } from 'vitest';
import { sshAvoidsWeave } from '../../../../source/change/checks/network/ssh-path.ts';
import { knownIfParsed } from '../../../../source/host/facts/known.ts';
import type { FactValue } from '../../../../source/host/facts/table.ts';
import type { HostConfig } from '../../../../source/host/inventory.ts';
import { containersOf } from '../../../support/cluster/containers.ts';
import { known } from '../../../support/cluster/host-facts.ts';
import { host, peer } from '../../../support/cluster/world.ts';
import { changeOf, five, issues, maintenanceOf, worldAt } from '../../../support/plans/steps.ts';

it.each<[string, Partial<HostConfig>, FactValue<'sshPath'> | undefined, string]>([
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
      one.kind === 'facts' ? { ...one, facts: { ...one.facts, sshPath: knownIfParsed(sshPath) } } : one,
    ]),
  );
  expect(
    sshAvoidsWeave([{ ...peer('h2'), ...config }], [host('h2')]).run({ ...context, readings }).level,
  ).toBe(level);
});

const healthy = worldAt('18-golden-add/0-before');
const sshPath = known({ ends: ['10.32.0.9', '10.40.0.1'], weaveRoutes: [] });
const resultIn = (found: string) => /\w+ ssh-path(?: !)?/.exec(found)?.[0];

it.each([
  ['restart', changeOf('restart-peer', five, 'h4'), 'preflight', 'warn ssh-path'],
  ['restart --together', changeOf('restart-together', five), 'restart', 'block ssh-path !'],
  ['restart --maintenance', maintenanceOf(five, 'h4'), 'stop', 'block ssh-path'],
  ['remove', changeOf('remove-peer', five, 'h4'), 'reset', 'block ssh-path'],
  ['reset', changeOf('wipe-peer', five, 'h4'), 'wipe', 'block ssh-path'],
  ['heal', changeOf('heal-split', five), `stop:${host('h4')}`, 'block ssh-path'],
  ['remove of another host', changeOf('remove-peer', five, 'h2'), 'reset', undefined],
])('%s, with SSH to h4 through weave', (_, change, step, result) => {
  const context = healthy({ hosts: { h4: { sshPath } } });
  for (const id of ['preflight', step])
    expect(resultIn(issues(change, id, context, change.initialState))).toBe(result);
});

it('keeps the host from being removed at which SSH to another enters weave', () => {
  const containers = containersOf([], { bridgeAddresses: ['10.32.0.9/12'] });
  const context = healthy({ hosts: { h4: { sshPath }, h2: { containers } } });
  expect(resultIn(issues(changeOf('remove-peer', five, 'h2'), 'preflight', context))).toBe('block ssh-path');
});
