import { expect, it } from 'vitest';
import { describeChange } from '../../../source/change/describe/describe.ts';
import { changePage } from '../../../source/change/describe/record.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import { lockPage } from '../../../source/cli/lock.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { parsePeerLock } from '../../../source/lock/answers.ts';
import { buildLockView, type LockView } from '../../../source/session/change/lock-view.ts';
import { readLockStatus } from '../../../source/session/lock/lock-client.ts';
import { silent } from '../../support/cluster/host-state.ts';
import { host, traced } from '../../support/cluster/world.ts';
import { ids } from '../../support/demo/build.ts';
import { WatchedBench } from '../../support/demo/watched-bench.ts';
import { lockRecord, playChange, procedureFor } from '../../support/plans/played-change.ts';
import { five } from '../../support/plans/recorded-changes.ts';
import { changeOf, worldAt } from '../../support/plans/steps.ts';
import { changes, locks, models } from '../../support/screens/samples.ts';
import type { Shown } from '../../support/screens/scenes.ts';
import { frame, plain } from '../../support/screens/scenes.ts';

const textOf = (shown: Shown) => plain(frame(shown, 119, 40).join('\n'));

it('says once that sudo refuses on all peers', async () => {
  const peers = five.map(host);
  const answer = parsePeerLock({
    kind: 'exited',
    code: 1,
    stdout: '',
    stderr: 'sudo: a password is required\n',
    took: 1,
  });
  const view = buildLockView(await readLockStatus(peers, peers, () => answer), { who: '', session: null });
  const model = models.healthy();
  const printed = lockPage(view, model.view, { color: false }).join('\n');
  for (const text of [printed, textOf({ model, at: { screen: 'lock' }, lock: { view } })])
    expect(text.match(/^.*sudo.*password/gm)).toEqual([expect.stringContaining('h1 h2 h3 h4 h5: ')]);
});

it.each([
  [0, 1, 'No action needed.'],
  [0, 50, 'This takes long'],
  [1, 1, 'The command failed'],
])('a result is missing after exit code %i and %i s: %s', (code, seconds, words) => {
  const change = playChange(procedureFor('remove-peer', host('h3'))).until('reset', 'running');
  change.ends({ kind: 'exited', code, stdout: '', stderr: '', took: 1 });
  change.pass(seconds);
  expect(textOf({ model: models.healthy(), change, at: { screen: 'change' } })).toContain(words);
});

it('offers no R while a new cluster waits for a stopped peer: its lock must stay', () => {
  const { run, steps, now } = changes.priming().snapshot();
  const { lines, actions } = describeChange(
    { ...run, procedure: { ...run.procedure, needsNoResume: undefined } },
    steps,
    now,
  );
  expect(lines[2]?.text).toBe('▲ Start h3 or h4 or h5 by hand, with systemctl. Until then it waits.');
  expect(actions.map(({ label }) => label)).toEqual(['pause', 'give up']);
});

it.each([undefined, false])(
  'counts a removed peer until the change has verified that it is gone: %s',
  (isPeer) => {
    const { view, now } = models.six();
    const change = { kind: 'remove-peer', effect: 'removes' as const, target: host('h3'), isPeer };
    const after = buildView(
      'prod',
      view.peers.map((peer) => peer.host),
      { now, previous: view, change },
    );
    expect(after.peers).toHaveLength(isPeer === false ? 5 : 6);
  },
);

it('marks the connections of a peer that does not answer as old', () => {
  const pages = ['h1', 'h4'].map((name) =>
    textOf({ model: models.dead(), at: { screen: 'peer', id: host(name) } }),
  );
  expect(pages.map((text) => /CONNECTIONS(?: \S+)*/.exec(text)?.[0])).toEqual([
    'CONNECTIONS',
    'CONNECTIONS in the last report, not now',
  ]);
});

it.each(['auth', 'timeout'] as const)('advises no removal if all peers fail by %s', async (kind) => {
  const peers = five.map(host);
  const status = await readLockStatus(peers, peers, (id) => {
    const text = kind === 'auth' ? `ops@${id}:22 did not let us log in.` : 'No answer.';
    const sharedText = kind === 'auth' ? 'login as ops refused.' : undefined;
    return parsePeerLock({ kind: 'unsent', why: { kind, layer: 'ssh', text, sharedText } });
  });
  expect(
    lockPage(buildLockView(status, { who: '', session: null }), { peers: [], outside: [] }, { color: false }),
  ).toEqual([
    'lock not known',
    expect.stringContaining(peers.join(' ')),
    'Too few peers can be locked, so no change can start. Fix that first.',
  ]);
});

it('names what ran on the host before a command that was not sent', () => {
  const change = playChange(procedureFor('remove-peer', host('h3'))).until('reset', 'running');
  change.ends({ kind: 'unsent', why: { kind: 'closed', layer: 'ssh', text: 'The connection broke.' } });
  expect(textOf({ model: models.healthy(), change, at: { screen: 'change' } })).toMatch(
    /this command changed nothing on h3[\s\S]*Before it: .* h3/,
  );
});

it.each([
  [{ kind: 'timeout' }, 'down', true],
  [{ kind: 'timeout', unasked: true }, 'no SSH', false],
  [{ kind: 'host-key' }, 'no SSH', false],
  [{ kind: 'dns' }, 'no SSH', false],
] as const)('a peer that nobody sees, and whose SSH fails by %j, is "%s"', (why, state, isOffered) => {
  const model = models.dead();
  const poll = silent({ ...why, layer: 'ssh' }, model.now);
  const hosts = model.view.peers.map((peer) => (peer.id === host('h4') ? { ...peer.host, poll } : peer.host));
  const text = textOf({ model: { ...model, view: buildView('prod', hosts, { now: model.now }) } });
  expect(text).toMatch(new RegExp(`h4 +. ${state}`));
  expect(text.includes('D  remove dead h4')).toBe(isOffered);
});

it('advises no reset while the lock of a change forbids it', () => {
  const { name } = traced('11-rmpeer/c-removed-peer-returned', 'h5');
  const mark = {
    name,
    nickname: 'h5',
    address: host('h5'),
    at: null,
    run: 'r1',
    executor: null,
    begun: true,
  };
  const model = models.healthy();
  const { view } = worldAt('11-rmpeer/c-removed-peer-returned', ['h1', 'h5'])({
    now: model.now,
    hosts: { h1: { reclaimed: { known: true, value: [mark] } } },
  });
  const change = playChange(procedureFor('add-peer', host('h6')));
  expect(
    textOf({ model: { ...model, view }, change, at: { screen: 'change' } }).replace(/\s+/g, ' '),
  ).toContain('now, and disable its unit. Reset it after this change.');
});

it.each(['lab', 'demo-dead-peer', 'production-europe-west-1'])(
  'fits the header of a snapshot of %s in 80 columns',
  (cluster) => {
    const dead = models.dead();
    const copy = {
      kind: 'snapshot',
      takenAt: '2026-12-25 01:26 UTC',
      takenOn: '2026-12-25',
      events: [],
    } as const;
    const model = { ...dead, view: { ...dead.view, cluster }, inventory: { ...dead.inventory, copy } };
    const top = (lock: Shown['lock']) => plain(frame({ model, readOnly: true, lock }, 80, 24)[0] ?? '');
    expect(top({})).toMatch(/^ SNAPSHOT [^…]* 2026-12-25 01:26 UTC$/);
    expect(top({ view: locks.left })).toMatch(/^ SNAPSHOT [^…]*UNFINISHED +2026-12-25/);
  },
);

it.each([
  [0, 'Space page down'],
  [999, 'b page up'],
])('names the key that scrolls the help from line %i', (scroll, key) => {
  expect(
    textOf({ model: models.healthy(), at: { screen: 'help', scroll } })
      .split('\n')
      .at(-1),
  ).toContain(key);
});

it('does not call all peers linked while one of them is silent', () => {
  const model = models.healthy();
  const poll = silent({}, model.now);
  const hosts = model.view.peers.map((peer, at) => (at === 0 ? { ...peer.host, poll } : peer.host));
  const view = buildView('prod', hosts, { now: model.now });
  expect(textOf({ model: { ...model, view }, at: { screen: 'links' } })).toContain('Not all peers answer.');
});

it('does not call all peers linked while one link is cut', () => {
  const bench = new WatchedBench(5).create(ids(5));
  bench.world.cut(['h4'], ['h5']);
  bench.pass(300);
  const text = textOf({ model: { ...models.healthy(), view: bench.view() }, at: { screen: 'links' } });
  expect(text).toContain('Some peers reach each other only through others.');
});

it('names no host in the record of a step that is on none', () => {
  const change = playChange(procedureFor('add-peer', host('h6'))).until('end', 'done');
  const confirmed = {
    question: 'Is it dead?',
    shown: [{ hosts: [''], lines: ['Make sure that it is dead.'] }],
  };
  const record = buildChangeRecord(
    change.snapshot().log.map((one) => (one.kind === 'intent' ? { ...one, confirmed } : one)),
  );
  const page = record && changePage(record).join('\n');
  expect(page).toContain('is dead');
  expect(page).not.toMatch(/ on *:/);
});

it.each([
  ['are not read again yet', { kind: 'align', target: null }, '· checking'],
  ['were read again', null, 'PEERS differs'],
])('the header after a change whose hosts %s', (_, change, words) => {
  const model = models.differs();
  const text = textOf({ model: { ...model, view: { ...model.view, change } }, change: changes.done() });
  expect(text.split('\n')[0]).toContain(words);
});

it('leaves the addresses out of the line of progress rather than its marks', () => {
  const change = playChange(changeOf('replace-peer', five, 'h3', ['h6']));
  change.pass(2);
  const shown: Shown = { model: models.healthy(), at: { screen: 'change' }, change };
  const widths = Array.from({ length: 30 }, (_, at) => 60 + at);
  const lines = new Set(widths.map((columns) => plain(frame(shown, columns, 24)[1] ?? '')));
  expect([...lines]).toEqual([
    ' Replace h3 with h6   step 1 of 7   ▸ · · · · · ·',
    ' Replace h3 (10.77.0.13) with h6 (10.77.0.16)   step 1 of 7   ▸ · · · · · ·',
  ]);
});

it('advises to give a paused change up by resuming it, and a force unlock only as the last way', () => {
  const lock = { kind: 'left-behind', record: lockRecord, evidence: [] } as unknown as LockView;
  expect(lockPage(lock, models.healthy().view, { color: false }).join('\n')).toMatch(
    /give it up.*\n.* resume\nOnly if it can't be resumed.*\n.* unlock/,
  );
});
