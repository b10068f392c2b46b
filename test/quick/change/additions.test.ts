import { describe, expect, it } from 'vitest';
import { findAdditions } from '../../../source/change/applications/additions/additions.ts';
import { findAtRisk } from '../../../source/change/applications/additions/at-risk.ts';
import { describeLostAdditions } from '../../../source/change/applications/additions/describe.ts';
import {
  saveAdditions,
  savedAdditions,
} from '../../../source/change/applications/additions/saved-additions.ts';
import { planPage } from '../../../source/change/describe/plan.ts';
import { plannedState } from '../../../source/change/engine/open-run.ts';
import { planContent } from '../../../source/change/review/plan-content.ts';
import { planDifferences } from '../../../source/change/review/plan-differences.ts';
import { commandOf } from '../../../source/change/steps/step.ts';
import type { ContainerState } from '../../../source/host/applications/container-states.ts';
import type { Container, HostContainers } from '../../../source/host/containers.ts';
import { boundedNotes } from '../../../source/lock/record.ts';
import { unitStop } from '../../../source/remote/unit.ts';
import { applicationsOf, timeAt } from '../../support/cluster/applications.ts';
import { container, containersOf } from '../../support/cluster/containers.ts';
import { known, NO_HOOKS } from '../../support/cluster/host-facts.ts';
import { host, peer, stepOf } from '../../support/cluster/world.ts';
import { withFacts } from '../../support/plans/applications.ts';
import { textOf } from '../../support/plans/messages.ts';
import { changeOf, five, issues, maintenanceOf, worldAt } from '../../support/plans/steps.ts';
import { recordedWorld } from '../../support/setups/recordings.ts';

const h2 = host('h2');
const at = (name: string, ...addresses: string[]) =>
  container(name, { addresses, hostName: `${name}.weave.local` });
const shop = at('shop', '10.32.0.7/12');
const db = at('db', '10.40.0.1/12');
const entry = (owner: string, address: string, name: string) => ({
  owner,
  address,
  name: `${name}.weave.local`,
});
const ownName = entry(shop.id, '10.32.0.7', 'shop');
const alias = entry(shop.id, '10.32.0.7', 'orders');
const toDb = entry('weave:extern', '10.40.0.1', 'sql');
const exposed = { bridgeAddresses: ['10.32.0.9/12'], dnsEntries: [entry('weave:expose', '10.32.0.9', 'gw')] };

/** What h2 has besides the container shop, and the containers of h3. */
type State = Partial<HostContainers> & {
  readonly onH3?: readonly Container[];
  readonly file?: readonly string[];
};

const healthy = worldAt('18-golden-add/0-before');
const contextOf = ({ onH3 = [db], file, ...own }: State) =>
  healthy({
    hosts: {
      h2: {
        containers: containersOf([shop], { dnsEntries: [], bridgeAddresses: [], ...own }),
        keptAdditions: { known: true, value: file ?? [] },
      },
      h3: { containers: containersOf(onH3) },
    },
  });
const restart = maintenanceOf(five, 'h2');

/** Returns the context of another console, which knows of the time before the stop only from the lock record. */
const resumed = (before: State, after: State) => {
  const saved = boundedNotes(commandOf(stepOf(restart, 'stop'))?.saveBefore?.(contextOf(before)) ?? {});
  return { ...contextOf(after), saved };
};

const names = (...dnsEntries: ReturnType<typeof entry>[]): State => ({ dnsEntries });

it.each<[string, State, State, string]>([
  [
    'an added name, but not the host name',
    names(ownName, alias),
    {},
    `name 10.32.0.7 ${shop.id} orders.weave.local\n`,
  ],
  ['no name that is back already', names(alias), names(alias), ''],
  [
    'a name at the new address of its container, in the same subnet',
    names(alias),
    { attached: [at('wiki', '10.32.0.7/12'), at('shop', '10.2.0.1/24', '10.32.0.8/12')] },
    `name 10.32.0.8 ${shop.id} orders.weave.local\n`,
  ],
  [
    'a name with other than ASCII letters',
    names(entry(shop.id, '10.32.0.7', 'bücher@v2')),
    {},
    `name 10.32.0.7 ${shop.id} bücher@v2.weave.local\n`,
  ],
  [
    'no name of a container that is not back, which stays on the host',
    names(alias),
    { attached: [] },
    `keep name ${shop.id} ${shop.id} 10.32.0.7 orders.weave.local\n`,
  ],
  [
    'no name whose address another container has',
    names(alias),
    { attached: [at('wiki', '10.32.0.7/12')] },
    '',
  ],
  [
    'a name for a container on another host',
    names(toDb),
    {},
    'name 10.40.0.1 weave:extern sql.weave.local\n',
  ],
  ['no such name if another has that address now', names(toDb), { onH3: [at('wiki', '10.40.0.1/12')] }, ''],
  [
    'no such name if nobody has that address now',
    names(toDb),
    { onH3: [] },
    `keep name ${db.id} weave:extern 10.40.0.1 sql.weave.local\n`,
  ],
  [
    'a name for an address outside weave',
    names(entry('weave:extern', '192.0.2.1', 'mail')),
    {},
    'name 192.0.2.1 weave:extern mail.weave.local\n',
  ],
  [
    'an exposed address and its name',
    exposed,
    {},
    'expose 10.32.0.9/12\nname 10.32.0.9 weave:expose gw.weave.local\n',
  ],
  ['neither if a container has that address', exposed, { onH3: [at('wiki', '10.32.0.9/12')] }, ''],
])('a restart gives back %s', (_, before, after, input) => {
  const context = resumed(before, after);
  const restore = stepOf(restart, 'names-after-start', context.saved);
  expect(commandOf(restore)?.command(context)?.input?.reveal()).toBe(input);
});

it.each<[string, State, RegExp]>([
  ['nothing if all is back', names(toDb), /^$/],
  ['the command for a name that is missing', {}, /lacks sql.*weave dns-add 10.40.0.1 -h sql.weave.local/s],
  ['that its container is gone', { onH3: [] }, /not back at its address/],
  ['that its address is taken', { onH3: [at('wiki', '10.40.0.1/12')] }, /has the address now: sql/],
  ['that weave lists no names', { dnsEntries: undefined }, /is not known/],
])('the end of a change says %s', (_, after, text) => {
  expect(
    describeLostAdditions(resumed(names(toDb), after), h2)
      .map(textOf)
      .join(),
  ).toMatch(text);
});

it('tries again before the final check if a container was not back', () => {
  const context = resumed(names(alias), { attached: [] });
  const saved = {
    ...context.saved,
    ...stepOf(restart, 'names-after-start', context.saved).saveState?.(context),
  };
  const ids = restart.steps(saved).map(({ id }) => id);
  expect(ids.slice(-4)).toEqual(['names-after-start', `traffic:${h2}`, `names-late:${h2}`, 'summary']);
});

it('does not stop weave while the names that the plan has listed are not known', () => {
  const saved = plannedState(restart, contextOf(names(alias)));
  expect(issues(restart, 'stop', contextOf({ dnsEntries: undefined }), saved)).toBe('unknown names-known');
});

it('lists an exposed address in the plan only if the host may reboot', () => {
  const lists = (change: typeof restart) =>
    planPage(change, contextOf({ bridgeAddresses: ['10.32.0.9/12'] }))
      .join()
      .includes('Restores    10.32.0.9/12');
  expect([lists(restart), lists(changeOf('restart-together', five))]).toEqual([true, false]);
});

it('keeps a reviewed plan valid if a name was added since', () => {
  const planOf = (state: State) => planContent(restart, contextOf(state));
  expect(planOf(names(alias)).steps).toHaveLength(planOf({}).steps.length + 1);
  expect(planDifferences(planOf({}), planOf(names(alias)))).toEqual([]);
});

describe('a lock record', () => {
  const many = (length: number) =>
    findAdditions(
      contextOf(names(...Array.from({ length }, (_, n) => entry(shop.id, '10.32.0.7', `n${n}`)))),
      h2,
    );
  const stored = (length: number) =>
    savedAdditions({ ...contextOf({}), saved: boundedNotes(saveAdditions(many(length), h2)) }, h2);

  it('holds 500 names', () => expect(stored(500)).toEqual({ ...many(500), dropped: 0 }));
  it('tells if it had no room', () => expect(stored(2_000)).toMatchObject({ names: [], dropped: 2_000 }));
  it('brings no malformed word into a command', () => {
    const saved = {
      [`added-names:${h2}`]: [
        '- ../ip 10.32.0.1 a',
        '- weave:extern --help a',
        '- weave:extern 10.32.0.1 a\u001b[2J',
      ],
      [`exposed:${h2}`]: ['net:default'],
    };
    expect(savedAdditions({ ...contextOf({}), saved }, h2)).toMatchObject({ names: [], exposed: [] });
  });
});

it('lists an exposed address in the plan of a plain restart if the unit resets weave', () => {
  const [resetting] = recordedWorld('reset-at-each-start').readings.values();
  const context = healthy({
    hosts: { h2: { ...resetting?.facts, containers: containersOf([shop], exposed) } },
  });
  const turns = changeOf('restart-peer', five, 'h2').turns({});
  expect(findAtRisk(turns, context).get(h2)?.exposed).toEqual(['10.32.0.9/12']);
  expect(findAtRisk(turns, contextOf(exposed)).get(h2)?.exposed).toEqual([]);
});

describe("the host's own file", () => {
  const many = names(...Array.from({ length: 2_000 }, (_, n) => entry(shop.id, '10.32.0.7', `n${n}`)));
  const fileAfterStop = (state: State) => {
    const context = contextOf(state);
    const action = commandOf(stepOf(restart, 'stop'));
    const sent = action?.saveOnHost?.({ on: h2, command: unitStop(peer('h2')) }, context);
    return sent?.input?.reveal().trimEnd().split('\n');
  };
  const restored = (context: ReturnType<typeof contextOf>) =>
    commandOf(stepOf(restart, 'names-after-start', context.saved))
      ?.command(context)
      ?.input?.reveal()
      .trimEnd()
      .split('\n');
  const withoutLock = (state: State) => ({
    ...contextOf(state),
    saved: plannedState(restart, contextOf(state)),
  });

  it('is not written if nothing was added', () => expect(fileAfterStop(names(ownName))).toBeUndefined());

  it('gives a resumed change more names than the lock holds', () => {
    const context = resumed(many, { file: fileAfterStop(many) });
    expect(restored(context)).toHaveLength(2_000);
    expect(savedAdditions(context, h2).dropped).toBe(0);
  });

  it('gives the names to the next restart after a force unlock', () => {
    expect(restored(withoutLock({ file: fileAfterStop(names(alias)) }))).toEqual([
      `name 10.32.0.7 ${shop.id} orders.weave.local`,
    ]);
  });

  it('keeps what an earlier stop has lost, but not the names of a deleted container', () => {
    const file = [...(fileAfterStop(names(toDb)) ?? []), 'name - 0123456789ab 10.32.0.8 gone.weave.local'];
    expect(
      fileAfterStop({ ...names(alias), file })
        ?.filter((line) => line.startsWith('name '))
        .map((line) => line.split(' ').at(-1)),
    ).toEqual(['sql.weave.local', 'orders.weave.local']);
  });

  it('must be gone once the names are back, or a later restart would bring back one that was removed since', () => {
    const step = (after: State) => {
      const context = resumed(names(alias), after);
      return stepOf(restart, 'names-after-start', context.saved).postconditions.map(
        (check) => check.run(context).level,
      );
    };
    expect(step({ ...names(alias), file: fileAfterStop(names(alias)) })).toEqual(['block']);
    expect(step(names(alias))).toEqual(['pass']);
  });

  const ordersOnH3 = { onH3: [{ ...db, dnsNames: ['Orders.weave.local'] }] };
  const own = `own 10.32.0.7 ${shop.id} orders.weave.local`;

  it.each<[string, State, State, RegExp, readonly string[]]>([
    ['a name that weave lacks', names(alias), {}, /orders.*gets it back.*delete its lines from/, [own]],
    [
      'an address that may have been hidden since',
      { bridgeAddresses: ['10.32.0.9/12'] },
      {},
      /10.32.0.9.*delete its lines/,
      ['expose 10.32.0.9/12'],
    ],
    ['a name that was put back by hand', names(alias), names(alias), /^No earlier change/, [own]],
    ['a name that another container has got since', names(alias), ordersOnH3, /orders.*stays away/, []],
    [
      'a name that was shared before',
      { ...names(alias), ...ordersOnH3 },
      ordersOnH3,
      /also leads elsewhere/,
      [own],
    ],
    ['the name of a deleted container', names(alias), { attached: [] }, /orders.*was deleted/, []],
  ])('that an earlier change has left with %s', (_, before, after, warning, lines) => {
    const context = contextOf({ ...after, file: fileAfterStop(before) });
    const check = stepOf(restart, 'preflight').preconditions.find(({ id }) => id === 'saved-names');
    expect(textOf(check?.run(context).because ?? '')).toMatch(warning);
    expect(planPage(restart, context).join().includes('  Restores  ')).toBe(lines.length > 0);
    const restore = commandOf(stepOf(restart, 'names-after-start', { [`added:${h2}`]: ['1'] }));
    expect(restore?.inJob?.(h2, context)?.input?.reveal().trimEnd().split('\n')).toEqual(['await', ...lines]);
  });

  it('gives no name back that has moved while the change was paused', () => {
    const context = resumed(names(alias), { file: fileAfterStop(names(alias)), ...ordersOnH3 });
    expect(restored(context)).toEqual(['']);
    expect(describeLostAdditions(context, h2).map(textOf).join()).toMatch(
      /leads elsewhere now: orders.*dns-add shop/s,
    );
  });

  it('is named as the way back if the host is away at the end', () => {
    const { saved } = resumed(many, {});
    const context = { ...contextOf({}), saved, readings: new Map() };
    expect(describeLostAdditions(context, h2).map(textOf).join()).toMatch(
      /has saved 2,000 added names.*restart/,
    );
  });
});

const dns = {
  listenAddress: '172.17.0.1:53',
  domain: 'weave.local',
  isGivenByProxy: true,
  localAddresses: [],
  listeners: [],
};
it.each<[string, State, string]>([
  ['nothing if all comes back as it is', { dns, ...names(ownName, alias) }, ''],
  ['names that weave does not list', { dns, dnsEntries: undefined }, 'warn names-kept'],
  ['a name with a blank', { dns, ...names(ownName), hasOddNames: true }, 'warn names-kept'],
])('the plan of a restart warns of %s', (_, state, expected) => {
  const found = issues(restart, 'preflight', contextOf(state));
  expect(/\w+ names-kept/.exec(found)?.[0] ?? '').toBe(expected);
});

describe('what was turned off', () => {
  const removal = `10.32.0.7 ${shop.id} shop.weave.local`;
  const tombstoned = { ...shop, hostNameRemovedAt: timeAt(0) / 1000 };
  const registered = { dns, ...names(ownName) };
  const removed = { dns, attached: [tombstoned] };
  const plain = { bridgeAddresses: ['10.32.0.9/12'], masqueraded: [] };
  const restoreIn = (context: ReturnType<typeof resumed>) =>
    stepOf(restart, 'names-after-start', context.saved);
  const inputIn = (context: ReturnType<typeof resumed>) =>
    commandOf(restoreIn(context))?.command(context)?.input?.reveal();

  it.each<[string, State, State, string]>([
    ['a removed host name is removed again', removed, registered, `name-removed ${removal}\n`],
    ['but only once', removed, removed, ''],
    [
      'also at a new address',
      removed,
      { attached: [at('shop', '10.32.0.8/12')], ...names(entry(shop.id, '10.32.0.8', 'shop')) },
      `name-removed 10.32.0.8 ${shop.id} shop.weave.local\n`,
    ],
    [
      'and later, if its container is not back',
      removed,
      { attached: [] },
      `keep removed ${shop.id} ${shop.id} 10.32.0.7 shop.weave.local\n`,
    ],
    [
      'masquerading is turned off again',
      plain,
      { ...plain, masqueraded: ['10.32.0.0/12'] },
      'unmasquerade 10.32.0.9/12\n',
    ],
    ['also after a reboot', plain, {}, 'expose 10.32.0.9/12\nunmasquerade 10.32.0.9/12\n'],
    ['but not if it is off', plain, plain, ''],
  ])('%s', (_, before, after, input) => expect(inputIn(resumed(before, after))).toBe(input));

  it.each<[string, State, number]>([
    ['a removed name', removed, 1],
    ['nothing of a name that weave has never had, or has forgotten', { dns }, 0],
    ['nothing of one that was added again', { ...registered, attached: [tombstoned] }, 0],
    ['an address without masquerading', plain, 1],
    ['nothing of one with it', { ...plain, masqueraded: ['10.32.0.0/12'] }, 0],
  ])('the plan lists %s, and asks nothing', (_, state, rows) => {
    expect(planPage(restart, contextOf(state)).filter((line) => line.includes('Keeps off'))).toHaveLength(
      rows,
    );
    expect(issues(restart, 'preflight', contextOf(state))).not.toContain('names-kept');
  });

  it.each([
    ['a name that went with an earlier stop of its container comes back', 1, 0],
    ['one that was removed in the second of its start stays away', 0.5, 1],
  ])('%s', (_, start, count) => {
    const states = [{ id: shop.id, startedAt: timeAt(start) } as ContainerState];
    const applications = known({ ...applicationsOf(), containers: known(states) });
    expect(findAdditions(withFacts(contextOf(removed), 'h2', { applications }), h2).names).toHaveLength(
      count,
    );
  });

  it.each([
    ['a name that the drain has removed comes back', registered, 0],
    ['one that was removed before the drain stays away', removed, 1],
  ])('%s', (_, undrained, count) => {
    const saved = stepOf(restart, 'stop').observe?.(contextOf(undrained), 0) ?? {};
    const hooks = known({ ...NO_HOOKS, drain: { change: 'x', stoppedAt: null } });
    expect(
      findAdditions({ ...withFacts(contextOf(removed), 'h2', { hooks }), saved }, h2).names,
    ).toHaveLength(count);
  });

  it('the end names a removal that has failed, but not a name that somebody has added after the restore', () => {
    const done = resumed(removed, removed);
    const end = (saved: typeof done.saved) =>
      describeLostAdditions({ ...contextOf(registered), saved }, h2)
        .map(textOf)
        .join();
    expect(end(done.saved)).toMatch(/lacks the removal of shop.weave.local.*weave dns-remove shop -h/s);
    expect(end({ ...done.saved, ...restoreIn(done).saveState?.(done) })).toBe('');
  });
});

it.each([
  ['is unreadable', { known: false, because: 'it is unreadable' }, true],
  ['is damaged', { known: true, value: ['name - \u0000'] }, true],
  ['has nothing to restore', { known: true, value: ['sole db.weave.local'] }, false],
] as const)('the plan tells whether saved names are lost if their file %s', (_, keptAdditions, warns) => {
  const found = issues(restart, 'preflight', healthy({ hosts: { h2: { keptAdditions } } }));
  expect(found.includes('warn saved-names')).toBe(warns);
});
