import { expect, it } from 'vitest';
import { isPlanBlocked, planPage } from '../../../source/change/describe/plan.ts';
import { planChange } from '../../../source/change/planning.ts';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { allHosts } from '../../../source/cluster/cluster-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { analyzeStartup } from '../../../source/host/startup/startup.ts';
import { recordedWorld, setupNames } from '../../support/setups/recordings.ts';

const planIn = (name: string, kind: ChangeKind, target: number | null) => {
  const world = recordedWorld(name);
  const { view } = world;
  const inventory = { cluster: name, hosts: allHosts(view).map(({ peer }) => peer) };
  const procedure = planChange(kind, view.peers[target ?? -1]?.id ?? null, { inventory, view });
  if (typeof procedure === 'string') throw new Error(procedure);
  const text = planPage(procedure, world).join(' ').replace(/\s+/g, ' ');
  return { isBlocked: isPlanBlocked(procedure, world), text };
};

const adopt = ['not-uniform'];
const restarts = ['restart-policy'];

/** The name of the recording, where its list of peers is, and its findings. */
const setups: readonly (readonly [string, string, readonly string[]])[] = [
  ['peers-without-itself', 'PEERS in /etc/sysconfig/weave', []],
  ['etc-default', 'PEERS in /etc/default/weave', []],
  ['range-in-the-unit', 'PEERS in /etc/sysconfig/weave', []],
  ['oneshot', 'PEERS in /etc/sysconfig/weave', restarts],
  ['expose-in-the-unit', 'PEERS in /etc/sysconfig/weave', ['password-readable']],
  ['flatcar', 'WEAVE_PEERS in /etc/weave.env', []],
  ['peers-in-the-unit', 'unit', adopt],
  ['all-name-the-first', 'PEERS in /etc/sysconfig/weave', adopt],
  ['no-unit', 'no-unit', adopt],
  ['launch-and-end', 'unit', adopt],
  ['older-guide', 'PEERS in /etc/sysconfig/weave', restarts],
  ['peers-in-braces', 'PEERS in /etc/sysconfig/weave', []],
  ['reset-at-each-start', 'PEERS in /etc/sysconfig/weave', []],
];

it('has a row for each recording', () => {
  expect(setups.map(([name]) => name).sort()).toEqual(setupNames());
});

it.each(setups)('understands what real hosts answered: %s', (name, source, findings) => {
  const { view, readings } = recordedWorld(name);
  expect(view.peers.map(({ state }) => state)).toEqual(Array(5).fill('ready'));
  expect(collectFindings(view).map(({ id }) => id)).toEqual(findings);
  const lists = [...readings.values()].map(({ facts }) => analyzeStartup(facts).list);
  expect(
    lists.map((list) => (list.kind === 'file' ? `${list.variable} in ${list.file.name}` : list.kind)).at(-1),
  ).toBe(source);

  const removal = planIn(name, 'remove-peer', 2);
  expect(removal.isBlocked, removal.text).toBe(findings === adopt);
  if (findings !== adopt) return;
  expect(removal.text).toContain('weave-console adopt');
  const adoption = planIn(name, 'adopt', null);
  expect(adoption.isBlocked, adoption.text).toBe(false);
});
