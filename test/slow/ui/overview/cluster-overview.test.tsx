import { render } from 'ink-testing-library';
import { expect, it, onTestFinished, vi } from 'vitest';
import { width } from '../../../../source/base/text/width.ts';
import type { LockView } from '../../../../source/session/change/lock-view.ts';
import type { Model } from '../../../../source/session/model.ts';
import { createOverview, type OverviewSource } from '../../../../source/session/overview/overview.ts';
import { type PaintOptions, ThemeProvider } from '../../../../source/ui/components/theme.tsx';
import { ClusterOverview } from '../../../../source/ui/overview/cluster-overview.tsx';
import { spokenOverview } from '../../../../source/ui/overview/content.ts';
import { shutOut } from '../../../support/cluster/cluster-facts.ts';
import { keys } from '../../../support/program/journey.ts';
import { sampleSession } from '../../../support/screens/models.ts';
import { locks, models } from '../../../support/screens/samples.ts';
import { plain } from '../../../support/screens/scenes.ts';

const named = (cluster: string, model: Model): Model => ({ ...model, view: { ...model.view, cluster } });

const source = (name: string, model: Model, lock: LockView = { kind: 'free' }) => {
  const session = sampleSession(named(name, model));
  return { session, readLock: vi.fn(async () => lock), isAsking: () => false, name };
};

type Given = Readonly<Record<string, OverviewSource | string | Promise<never>>>;

const open = (given: Given, paint: PaintOptions = { color: false, ascii: false }) => {
  const overview = createOverview(
    new Map(Object.entries(given).map(([name, one]) => [name, Promise.resolve(one)])),
  );
  const calls = { onOpen: vi.fn(), onQuit: vi.fn(), repair: vi.fn(), suspend: async () => {} };
  const screen = render(
    <ThemeProvider {...paint}>
      <ClusterOverview {...calls} overview={overview} initialCluster={null} />
    </ThemeProvider>,
  );
  onTestFinished(screen.unmount);
  const text = () => plain(screen.lastFrame() ?? '');
  const resize = (columns: number, rows: number) => {
    for (const [name, value] of Object.entries({ columns, rows }))
      Object.defineProperty(screen.stdout, name, { value, configurable: true });
    screen.stdout.emit('resize');
  };
  resize(80, 24);
  const shows = (pattern: RegExp) => expect.poll(text).toMatch(pattern);
  return { ...screen, ...calls, overview, text, resize, shows };
};

/** The sessions tick once, as real ones do every second. */
const tick = async (...sources: readonly ReturnType<typeof source>[]) => {
  await Promise.resolve();
  for (const { session } of sources) session.set(session.snapshot());
};

it('lists the clusters worst first with their locks, whatever holds up the others', async () => {
  const [eu, us] = [source('eu', models.healthy(), locks.held), source('us', models.dead())];
  const screen = open({
    eu,
    slow: new Promise<never>(() => {}),
    typo: 'config.json: a setting is wrong',
    vault: source('vault', shutOut({ kind: 'auth', waitsFor: 'person' })),
    us,
  });
  await tick(eu, us);
  await screen.shows(
    /▸ us +4 of 5 +free +✖ h4 is down.*\n.*vault .*\? not checked: the login needs you.*\n.*typo .*\? not checked: its config.*\n.*slow .*checking.*\n.*eu +5 of 5 +held by \S+ +✔ healthy/,
  );
  expect(screen.text()).toMatch(
    /^ 5 clusters +✖ 1 needs attention +\? 2 not known +· 1 checking +✔ 1 healthy/,
  );
  expect(screen.text()).toContain('No peer can reach it.');
});

it('keeps the cursor on its cluster when the lines are reordered, and opens that one', async () => {
  const us = source('us', models.healthy());
  const screen = open({ eu: source('eu', models.healthy()), lab: source('lab', models.healthy()), us });
  await screen.shows(/▸ eu +5 of 5/);
  screen.stdin.write(keys.down);
  await screen.shows(/▸ lab/);
  us.session.set(named('us', models.dead()));
  await screen.shows(/ {2}us .*\n.* {2}eu .*\n.*▸ lab/);
  screen.stdin.write(keys.enter);
  await expect.poll(() => screen.onOpen.mock.calls).toEqual([['lab']]);
});

it('filters the clusters by what is typed, and still counts all of them', async () => {
  const [eu, quay] = [source('eu', models.dead()), source('quay', models.healthy())];
  const screen = open({ eu, quay });
  await tick(eu, quay);
  await screen.shows(/▸ eu .*h4 is down/);
  screen.stdin.write('/qua');
  await screen.shows(
    /2 clusters .*1 needs attention.*\n.*filtered by "qua".*\n.*\n.*▸ quay.*\n.*╰[\s\S]*Filter: qua_/,
  );
  screen.stdin.write('x');
  await screen.shows(/No cluster matches/);
  screen.stdin.write('\u007F');
  screen.stdin.write(keys.enter);
  await screen.shows(/Enter open quay.*Esc clear filter/);
  screen.stdin.write('\u001B');
  await screen.shows(/ eu .*\n.* quay /);
  expect([screen.onQuit.mock.calls, screen.onOpen.mock.calls]).toEqual([[], []]);
});

it('opens no cluster whose config is wrong, and says what is wrong', async () => {
  const screen = open({ 'ty\u001b[2Jpo': 'hosts: is missing', eu: source('eu', models.healthy()) });
  await screen.shows(/▸ typo[\s\S]*hosts: is missing/);
  expect(screen.text()).not.toContain('Enter');
  screen.stdin.write(keys.enter);
  screen.stdin.write('q');
  await expect.poll(() => screen.onQuit.mock.calls).toHaveLength(1);
  expect(screen.onOpen).not.toHaveBeenCalled();
});

it('reads locks only while it is shown, and asks for no sudo password of a read-only cluster', async () => {
  const model = models.healthy();
  const hosts = model.inventory.hosts.map((host) => ({ ...host, user: 'ops', sudo: 'prompt' as const }));
  const [eu, guarded] = [
    source('eu', model),
    source('guarded', { ...model, inventory: { ...model.inventory, hosts, readOnly: true } }),
  ];
  const screen = open({ eu, guarded });
  await tick(eu, guarded);
  await screen.shows(/eu +5 of 5 +free.*\n.*guarded +5 of 5 +\?, read-only/);
  screen.unmount();
  eu.readLock.mockClear();
  eu.session.set({ ...eu.session.snapshot(), now: model.now + 60_000 });
  expect([eu.readLock.mock.calls, guarded.readLock.mock.calls]).toEqual([[], []]);
  expect(screen.overview.snapshot()[0]?.lock).toBeNull();
});

it.each([
  [30, 8],
  [80, 24],
  [140, 40],
  [200, 50],
])('fits 40 clusters into %ix%i in ASCII without colour, with the cursor in sight', async (columns, rows) => {
  const names = Array.from({ length: 40 }, (_, at) => `c${at}-${'東'.repeat(at)}`);
  const [healthy, big] = [models.healthy(), models.hundred()];
  const given = Object.fromEntries(names.map((name, at) => [name, source(name, at === 3 ? big : healthy)]));
  const screen = open(given, { color: false, ascii: true });
  screen.resize(columns, rows);
  for (const [key, cursor] of [
    ['', /> c3-/],
    ['\u001b[F', /> c39-/],
  ] as const) {
    if (key) screen.stdin.write(key);
    await screen.shows(cursor);
    const lines = screen.text().split('\n');
    expect([lines.length, Math.max(...lines.map(width))]).toEqual([rows - 1, columns - 1]);
    expect(lines.at(-1)).toContain('q quit');
    expect(screen.lastFrame()).not.toMatch(/[^\0-\x7f]|\u001b\[[349]\dm/);
  }
});

it('gives a screen reader sentences', async () => {
  const screen = open({ eu: source('eu', models.healthy()), typo: 'hosts: is missing' });
  await screen.shows(/eu +5 of 5/);
  expect(spokenOverview(screen.overview.snapshot(), 0).slice(0, 2)).toEqual([
    '2 clusters: 1 not known, 1 healthy.',
    'typo: not checked: its config is wrong. Peers ready: not known. Lock: not known.',
  ]);
});

it('explains its keys at ?, and Esc then closes only the help', async () => {
  const screen = open({ eu: source('eu', models.healthy()) });
  await screen.shows(/\? help/);
  screen.stdin.write('?');
  await screen.shows(/HELP[\s\S]*C leads back here/);
  screen.stdin.write(keys.esc);
  await screen.shows(/^(?![\s\S]*HELP)/);
  expect(screen.onQuit).not.toHaveBeenCalled();
});
