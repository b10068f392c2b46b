import { expect, it } from 'vitest';
import { describeMove } from '../../../source/change/checks/network/relocation.ts';
import { captureDependence, describeAftermath } from '../../../source/change/steps/aftermath.ts';
import { placements } from '../../../source/host/facts/placement.ts';
import type { ProbeFields } from '../../../source/host/probe-fields.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { type Given, host, notInspected, stepOf } from '../../support/cluster/world.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, worldAt } from '../../support/plans/steps.ts';

const world = worldAt('18-golden-add/0-before');
const etcd = container('etcd3', { addresses: ['10.47.200.3/12'], dnsNames: ['etcd3.weave.local'] });

/** Returns a host with that container, for which Docker has printed this. */
const placed = (line: string): Given => ({
  containers: containersOf([etcd]),
  placements: placements.read({
    first: () => 'yes',
    all: () => [`${etcd.id} ${line}`],
  } as unknown as ProbeFields),
});

const FIRST = 'Start the container on another host first.';
const AFTER =
  'A fixed address can move only after the reset, so stop etcd3 (10.47.200.3/12) just before it, and start that container elsewhere afterwards.';

it.each<[string, Given, string]>([
  ['an address that weave chose', placed(' |'), FIRST],
  ['WEAVE_CIDR', placed('"WEAVE_CIDR=10.47.200.3/12" |'), AFTER],
  ['WEAVE_CIDR with ip:', placed('"WEAVE_CIDR=net:default ip:10.47.200.3/12" |'), AFTER],
  ['only a subnet', placed('"WEAVE_CIDR=net:10.47.200.3/12" |'), FIRST],
  ['--ip', placed('10.47.200.3  |'), AFTER],
  ['--ip on another network', placed('172.20.0.3  |'), FIRST],
  [
    'volumes',
    placed(' | "/run/docker.sock" "/srv/my data"'),
    `${FIRST} These volumes stay on 10.77.0.13, so copy what you need: /srv/my data of etcd3.`,
  ],
  [
    'no answer from Docker',
    { ...placed(' |'), placements: undefined },
    `${FIRST} A fixed address can move only after the reset.`,
  ],
])('the question before a reset says when to move a container with %s', (_, h3, advice) => {
  expect(
    describeMove(world({ hosts: { h3 } }), host('h3'))
      .map(textOf)
      .join(' '),
  ).toBe(advice);
});

it('the question before the reset of the last peer sends no container to another host', () => {
  const context = world({ hosts: { h3: placed('10.47.200.3 |') } });
  const peers = context.view.peers.filter(({ id }) => id === host('h3'));
  expect(describeMove({ ...context, view: { ...context.view, peers } }, host('h3')).map(textOf)).toEqual([
    'No other peer is left, so whatever must keep running needs another network first.',
  ]);
});

it.each<[string, Given, string]>([
  ['nobody serves', {}, 'Nobody serves etcd3.weave.local, which was in use. '],
  ['has moved', { containers: containersOf([etcd]) }, ''],
  [
    'an unread host may serve',
    notInspected('h1'),
    'No host that could be read serves etcd3.weave.local, which was in use. ',
  ],
])('the end of a removal tells of a name in use that %s', (_, h1, expected) => {
  const client = {
    containerId: etcd.id,
    direction: 'incoming',
    protocol: 'tcp',
    port: 2379,
    address: '10.32.0.4',
    count: 1,
  } as const;
  const h3 = { ...placed('10.47.200.3 |'), sockets: known({ open: [client], isWhole: true }) };
  const saved = captureDependence(world({ hosts: { h3 } }), host('h3'));
  const atEnd = stepOf(changeOf('remove-peer', five, 'h3'), 'summary', saved).saveState?.(
    world({ hosts: { h1 } }),
  );
  expect(describeAftermath({ ...saved, ...atEnd }, host('h3'))).toBe(
    `${expected}etcd3 (10.47.200.3/12) can start on another host now.`,
  );
});
