import { describe, expect, it } from 'vitest';
import { describeBrokenLinks } from '../../../source/cluster/describe/broken-links.ts';
import { describeDatapath } from '../../../source/cluster/describe/transport.ts';
import type { Model } from '../../../source/session/model.ts';
import { draw } from '../../../source/ui/draw.ts';
import { findBindings } from '../../../source/ui/keys/index.ts';
import { filterItems, type MenuItem, menuItems } from '../../../source/ui/screens/menu.ts';
import type { ScreenName } from '../../../source/ui/ui-state.ts';
import { reportOf } from '../../support/cluster/traces.ts';
import { host } from '../../support/cluster/world.ts';
import { models, screens } from '../../support/screens/samples.ts';
import { frame, plain, type Shown, screenContextFor } from '../../support/screens/scenes.ts';
import { cutOff, lastTest, withContainers } from '../../support/screens/traffic-samples.ts';

const titles = (model: Model, columns: number, rows: number) =>
  [...plain(frame({ model }, columns, rows).join('\n')).matchAll(/[╭┏][─━] (.*?) [─━]/g)].map(
    ([, title = '']) => title.replace(/(?<=^peers):.*| \(10\..*|(?<=^traffic) .*/, ''),
  );

it.each([
  ['a healthy cluster in a small terminal', models.healthy, 80, 24, ['cluster', 'peers', 'timeline']],
  ['a problem in a small terminal', models.dead, 80, 24, ['1 finding', 'peers', 'timeline']],
  ['a problem in a wide terminal', models.dead, 140, 40, ['1 finding', 'links', 'peers', 'h4', 'timeline']],
  ['failed traffic over good links', cutOff, 140, 40, ['1 finding', 'traffic', 'peers', 'h2', 'timeline']],
  [
    'a very wide terminal',
    () => withContainers(lastTest()),
    200,
    50,
    ['cluster', 'links', 'traffic', 'peers', 'h1', 'h1: 4 containers', 'timeline'],
  ],
  ['100 peers in a small terminal', models.hundred, 80, 24, ['1 finding', 'peers']],
  ['100 peers', models.hundred, 200, 50, ['1 finding', 'cluster', 'peers', 'links', 'p1', 'timeline']],
])('the panes for %s', (_, model, columns, rows, wanted) => {
  expect(titles(model(), columns, rows).toSorted()).toEqual(wanted.toSorted());
});

it.each(['dashboard', 'dashboard-partition', 'dashboard-100-peers', 'dashboard-locked', 'dashboard-find'])(
  'the panes of %s fill the terminal, and no frame is cut off',
  (name) => {
    const shown = screens[name]?.() as Shown;
    for (const columns of [80, 119, 120, 169, 170, 200])
      for (const rows of [12, 24, 33, 50]) {
        const lines = frame(shown, columns, rows).map(plain);
        const count = (corner: RegExp) => lines.join('').match(corner)?.length;
        expect([columns, rows, count(/[╰┗]/g)]).toEqual([columns, rows, count(/[╭┏]/g)]);
        expect([columns, rows, lines.at(-2)?.length, lines.at(-2)?.at(-1)]).toEqual([
          columns,
          rows,
          columns - 1,
          '╯',
        ]);
      }
  },
);

it('lists the trouble of a large cluster first, and counts each state', () => {
  const { body, ids } = draw(screenContextFor({ model: models.hundred() }, 80, 24));
  expect([ids[0], body.kind === 'dashboard' && body.peers.pane.title]).toEqual([
    '10.0.0.42',
    'peers: 1 not responding, 99 ready',
  ]);
});

it.each([
  ['a healthy cluster', models.healthy, []],
  ['a dead peer', models.dead, ['h4 has no link to any peer.']],
  ['a cluster that has not answered', models.unseen, []],
])('names each broken link of %s once', (_, model, sentences) => {
  expect(describeBrokenLinks(model().view)).toEqual(sentences);
});

it.each([
  ['fastdp', ['encrypted   fastdp a(h2)', 'unencrypted fastdp b(h3)']],
  ['sleeve', ['sleeve a(fastdp )']],
  ['mixed', ['fastdp a(h2)', 'sleeve b(h3)']],
  ['-', []],
])('the datapath is %s', (wanted, infos) => {
  const Connections = infos.map((Info) => ({ State: 'established', Info }));
  expect(describeDatapath(reportOf(JSON.stringify({ Router: { Connections } })))).toBe(wanted);
});

describe('menus', () => {
  const context = screenContextFor({ model: models.healthy() }, 80, 24);
  const labels = (items: readonly MenuItem[] | null) => (items ?? []).map(({ label }) => label);

  it.each([
    ['a word, whatever its case', 'PASSWORD', /^E /],
    ['all words', 'dead remove', undefined],
    ['a key, which comes first', 'R', /^R +restart/],
    ['a synonym of remove', 'delete', /^d +remove/],
    ['a synonym of restart', 'reboot', /^R +restart/],
    ['a synonym and a word of the label', 'rotate password', /^E /],
    ['what a traffic test is about', 'firewall', /^t /],
    ['the name of a command', 'traffic', /^t /],
  ])('filter by %s', (_, filter, first) => {
    const [label] = labels(filterItems(menuItems('actions', context, null) ?? [], filter));
    expect(label).toEqual(first && expect.stringMatching(first));
  });

  it('list the repairs of the demo first, then the faults of the selected peer, then those of the network', () => {
    const items = () => [
      { id: '1', label: 'other', host: host('h1') },
      { id: '2', label: 'network' },
      { id: '3', label: 'selected', host: host('h2') },
      { id: '4', label: 'repair', host: host('h5'), isRepair: true },
    ];
    const selecting = { ...context, state: { ...context.state, cursor: host('h2') } };
    expect(labels(menuItems('faults', selecting, { items, run: async () => '' }))).toEqual([
      'repair',
      'selected',
      'network',
      'other',
    ]);
  });
});

it.each([
  ['dashboard', 'enter', 'details of the peer'],
  ['dashboard', 'a', 'add a peer'],
  ['dashboard', 'd', 'remove a peer'],
  ['dashboard', 'D', 'remove a dead peer'],
  ['dashboard', 'R', 'restart a peer'],
  ['dashboard', 'A', 'config'],
  ['dashboard', 'P', 'prime'],
  ['dashboard', 'm', 'links'],
  ['dashboard', 'i', 'addresses'],
  ['dashboard', 'f', 'findings'],
  ['dashboard', 'e', 'happened'],
  ['dashboard', 'l', 'the lock'],
  ['dashboard', 'w', 'the change in progress'],
  ['dashboard', 'u', 'unfinished change'],
  ['dashboard', '/', 'filter'],
  ['dashboard', 'r', 'check all peers'],
  ['dashboard', 'c', 'copy'],
  ['dashboard', 's', 'shell'],
  ['dashboard', ':', 'actions'],
  ['peer', 'o', 'log'],
])('on the %s screen, %s does what it did in 0.1.0: %s', (on, key, does) => {
  const context = screenContextFor({ model: models.healthy() }, 80, 24);
  expect(findBindings([key], { context, on: on as ScreenName, target: host('h1') })[0]?.help).toContain(does);
});
