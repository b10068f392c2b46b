import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { createIdentityStore } from '../../../source/disk/known-peers.ts';
import { answersOf, type Machine, machine, peerNameOf } from '../../support/cluster/site.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const DAY = 86_400_000;
const [h1, h2, h3] = [1, 2, 3].map((number) => machine(number)) as [Machine, Machine, Machine];
const dead = (one: Machine): Machine => ({ ...one, state: 'dead' });
const viewOf = (machines: readonly Machine[], name = 'prod') =>
  buildView(name, answersOf(machines), { now: 1000 });
const broken = viewOf([h1, h2, dead(h3)]);

/** A store that has seen h1 to h3 on day 1. */
const openStore = () => {
  const { path: folder, remove } = temporaryFolder();
  onTestFinished(remove);
  const store = createIdentityStore(() => folder);
  store.save(viewOf([h1, h2, h3]), DAY);
  const known = (view = broken) =>
    store
      .load(view, 9 * DAY)
      .map(({ name, addresses, wall }) => `${name.slice(-2)} ${addresses} ${wall / DAY}`);
  return { store, known, file: join(folder, readdirSync(folder)[0] ?? '') };
};
const firstDay = ['01 10.0.0.1 1', '02 10.0.0.2 1', '03 10.0.0.3 1'];

it.each([
  ['under another name', viewOf([h1, h2, dead(h3)], 'h2.example'), firstDay],
  ['if no peer answers', viewOf([h1, h2, h3].map(dead)), firstDay],
  ['but not another with the same addresses', viewOf([{ ...h1, name: peerNameOf(8) }]), []],
])('finds the cluster again %s', (_, view, expected) => {
  expect(openStore().known(view)).toEqual(expected);
});

it('keeps a missing peer with the date on which it was seen', () => {
  const { store, known } = openStore();
  store.save(broken, 2 * DAY);
  expect(known()).toEqual(['01 10.0.0.1 2', '02 10.0.0.2 2', '03 10.0.0.3 1']);
});

it('forgets a peer whose address another has', () => {
  const { store, known } = openStore();
  store.save(viewOf([h1, h2, { ...h3, name: peerNameOf(9) }]), 2 * DAY);
  expect(known()).toEqual(['01 10.0.0.1 2', '02 10.0.0.2 2', '09 10.0.0.3 2']);
});

it.each([
  ['a file that is cut off', (text: string) => text.slice(0, 90), []],
  ['a file of a later format', (text: string) => text.replace('"schema":1', '"schema":2'), []],
  [
    'only the row that is damaged',
    (text: string) => text.replace(h3.name, '$(reboot)'),
    firstDay.slice(0, 2),
  ],
  [
    'only the row from the future',
    (text: string) => text.replace(`${DAY}`, `${99 * DAY}`),
    firstDay.slice(1),
  ],
  ['nothing of a file that Windows saved', (text: string) => `\ufeff${text.replace('\n', '\r\n')}`, firstDay],
])('ignores %s', (_, damage, expected) => {
  const { known, file } = openStore();
  writeFileSync(file, damage(readFileSync(file, 'utf8')));
  expect(known()).toEqual(expected);
});

it('writes a file that only its owner can read, and does without one where it cannot', () => {
  const { file } = openStore();
  const store = createIdentityStore(() => join(file, 'below'));
  store.save(broken, DAY);
  expect([statSync(file).mode & 0o777, store.load(broken, DAY)]).toEqual([0o600, []]);
});

it('takes only the newest of thousands of rows about one peer', () => {
  const { known, file } = openStore();
  const stored = JSON.parse(readFileSync(file, 'utf8'));
  const peers = [...Array(4900).fill({ ...stored.peers[2], wall: 0 }), ...stored.peers];
  writeFileSync(file, JSON.stringify({ ...stored, peers }));
  expect(known()).toEqual([...Array(9).fill('03 10.0.0.3 0'), ...firstDay]);
});
