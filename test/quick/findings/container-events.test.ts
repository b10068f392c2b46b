import { expect, it } from 'vitest';
import { viewChanges } from '../../../source/findings/timeline/events.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { unknownFact } from '../../support/cluster/host-facts.ts';
import { modelOf } from '../../support/screens/models.ts';
import { hostsWith } from '../../support/screens/traffic-samples.ts';

const [db, web] = [container('db'), container('web', { addresses: ['10.32.0.8/12'] })];
const both = containersOf([db, web]);
const nameless = (name: string) =>
  container(name, { dnsNames: [], removedDnsNames: [`${name}.weave.local`] });

it.each([
  ['is detached', both, containersOf([web], { otherIds: [db.id] }), ['h1: db lost its address 10.32.0.7/12']],
  [
    'is detached with another',
    both,
    containersOf([], { otherIds: [db.id, web.id] }),
    ['h1: db web lost their addresses'],
  ],
  [
    'keeps a link without an address',
    both,
    containersOf([{ ...db, addresses: [] }, web]),
    ['h1: db lost its address 10.32.0.7/12'],
  ],
  ['came back with another address', both, containersOf([{ ...db, addresses: ['10.32.0.9/12'] }, web]), []],
  ['stopped', both, containersOf([web]), []],
  ['is just stopping', both, containersOf([web], { otherIds: [db.id], stoppingIds: [db.id] }), []],
  ['is not known any more', both, unknownFact, []],
  [
    'lost its link, which is a finding',
    both,
    containersOf([web], { otherIds: [db.id], detached: [db] }),
    ['db on h1 runs without weave'],
  ],
  [
    'lost its last name',
    both,
    containersOf([{ ...db, dnsNames: [] }, web]),
    ['h1: db lost its DNS name db.weave.local'],
  ],
  [
    'lost its last name, which is a finding',
    both,
    containersOf([nameless('db'), web]),
    ['db on h1 has no name in weaveDNS'],
  ],
  [
    'lost its name after another one',
    containersOf([db, nameless('web')]),
    containersOf([nameless('db'), nameless('web')]),
    ['h1: db lost its DNS name db.weave.local'],
  ],
  [
    'lost one of two names',
    containersOf([{ ...db, dnsNames: ['a', 'b'] }]),
    containersOf([{ ...db, dnsNames: ['a'] }]),
    [],
  ],
  ['has names that are not known', both, containersOf([{ ...db, dnsNames: null }, web]), []],
])('the events of a container that %s', (_, before, now, texts) => {
  const previous = modelOf(hostsWith({ h1: { containers: before } })).view;
  const { view } = modelOf(hostsWith({ h1: { containers: now } }), { previous });
  expect(viewChanges(previous, view).map(({ text }) => text)).toEqual(texts);
});
