import { expect, it } from 'vitest';
import { impossibleReason } from '../../../source/change/planning.ts';
import { type ChangeKind, chooseKind } from '../../../source/change/procedures/index.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { all, hosts } from '../../support/cluster/mesh.ts';
import { modelOf } from '../../support/screens/models.ts';

const [a = '', b = '', dead = '', spare = '', other = '', alias = '', peerAlias = ''] = all(7);
const listed = { file: file([a, b, dead]) };
const model = modelOf([
  ...hosts(2, { 0: listed, 1: listed }),
  ...[dead, spare, other, alias, peerAlias].map((address) => hostState(address, silent())),
]);
const view = {
  ...model.view,
  duplicates: [
    [other, alias],
    [b, peerAlias],
  ],
};

it.each<[string, ChangeKind, readonly string[], ChangeKind]>([
  ['one new host', 'add-peer', [spare], 'add-peer'],
  ['a running peer', 'replace-peer', [a, spare], 'replace-peer'],
  ['a dead peer', 'replace-peer', [dead, spare], 'replace-dead-peer'],
  ['the same address twice', 'replace-peer', [dead, dead], 'replace-reinstalled-peer'],
])('chooses the procedure for %s', (_, kind, [target = null, ...newHosts], expected) => {
  expect(chooseKind(kind, { target, newHosts }, view)).toBe(expected);
});

it.each<[string, ChangeKind, readonly string[], string | null]>([
  ['a host twice', 'add-peer', [spare, spare], `${spare} is named twice.`],
  ['a host by two addresses', 'add-peer', [other, alias], `${other} and ${alias} are the same machine.`],
  ['a peer among new hosts', 'add-peer', [spare, a], `a (${a}) is already a peer of prod.`],
  ['a peer as the new host', 'replace-peer', [a, b], `b (${b}) is already a peer of prod.`],
  ['a dead peer as the new host', 'replace-peer', [a, dead], `${dead} is already a peer of prod.`],
  [
    'a peer by another address',
    'replace-peer',
    [a, peerAlias],
    `${peerAlias} and ${b} are the same machine, which is a peer already.`,
  ],
  [
    'an old host that is no peer',
    'replace-peer',
    [other, spare],
    `${other} is not a peer of prod, so there is nothing to replace. To add a host: weave-console add ${spare}`,
  ],
  [
    'a running peer as its own successor',
    'replace-reinstalled-peer',
    [a, a],
    `a (${a}) can't replace itself while weave runs there. That is only for a host that was reinstalled, before weave starts on it.`,
  ],
  ['no new host', 'replace-peer', [a], 'replace: which new host?'],
  ['a new host for a dead peer', 'replace-dead-peer', [dead, spare], null],
])('judges %s', (_, kind, [target = null, ...newHosts], why) => {
  expect(impossibleReason(kind, target, { ...model, view }, newHosts)).toBe(why);
});
