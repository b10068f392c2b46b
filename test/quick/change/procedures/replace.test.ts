import { describe, expect, it } from 'vitest';
import type { CheckContext } from '../../../../source/change/checks/check.ts';
import { stepCommand } from '../../../../source/change/engine/preconditions.ts';
import type { Procedure } from '../../../../source/change/procedure.ts';
import type { SavedState } from '../../../../source/change/saved-state.ts';
import { revealInput } from '../../../../source/remote/command.ts';
import { leftoverFacts } from '../../../support/cluster/host-facts.ts';
import {
  factsOf,
  fileOf,
  host,
  notInspected,
  peersLine,
  spareOf,
  stepOf,
  traced,
} from '../../../support/cluster/world.ts';
import {
  blindTo,
  changeOf,
  five,
  including,
  issues,
  missing,
  worldAt,
} from '../../../support/plans/steps.ts';

const healthy = worldAt('18-golden-add/0-before');
type Changes = NonNullable<Parameters<typeof healthy>[0]>;
const withData = { ...leftoverFacts({ container: false, volume: true, bridge: false }) };
const savedBy = (procedure: Procedure, context: CheckContext) =>
  stepOf(procedure, 'preflight').saveState?.(context) ?? {};
const commandOf = (procedure: Procedure, id: string, context: CheckContext) => {
  const saved = savedBy(procedure, context);
  return stepCommand(stepOf(procedure, id, saved), { ...context, saved });
};
const written: (...given: Parameters<typeof commandOf>) => unknown = (...given) => {
  const command = commandOf(...given);
  return command && revealInput(command);
};
/** The names of the steps in their order, each once. */
const order = (procedure: Procedure) =>
  [...new Set(procedure.steps({}).map(({ id }) => id.split(':')[0]))].join(' ');

describe('replacing a running peer', () => {
  const replace = changeOf('replace-peer', five, 'h3', ['h6']);
  const world = ({ hosts, ...given }: Changes = {}) =>
    healthy({ ...given, hosts: { h6: spareOf('h6'), ...hosts } });

  it.each<[string, string, Changes]>([
    ['all is well', '', {}],
    ['the new host cannot be reached', 'block host-reached !', { hosts: { h6: notInspected('h6') } }],
    ['the new host has old data', 'block clean', { hosts: { h6: spareOf('h6', withData) } }],
    [
      'the new host is a clone of the old peer',
      'block unique-host',
      { hosts: { h6: spareOf('h6', { machineId: factsOf('h3').machineId }) } },
    ],
    ['the old peer cannot be reached', 'block runs', { hosts: { h3: notInspected('h3') } }],
    ['the old peer gives no root', 'block root:h3', { hosts: { h3: { root: false, sudo: false } } }],
    ['the old peer has no link', 'block heir !', { reports: { h3: blindTo('h1', 'h2', 'h4', 'h5') } }],
  ])('the pre-check: %s', (_, expected, changes) => {
    expect(issues(replace, 'preflight', world(changes))).toEqual(including(expected));
  });

  it('touches the old peer only after the new one has joined', () => {
    expect(order(replace)).toBe(
      'preflight traffic write-file unit launch prime disable reset list forget connect retire-lines-2 retire-file retire-backups summary',
    );
  });

  it('swaps both hosts in PEERS with one write, and lets the new one list the old one until then', () => {
    expect(written(replace, `list:${host('h1')}`, world())).toContain(
      peersLine('h1', 'h2', 'h4', 'h5', 'h6'),
    );
    expect(written(replace, 'write-file', world())).toContain(peersLine('h1', 'h2', 'h4', 'h5', 'h6', 'h3'));
  });

  it('makes the successor of an only peer join it, not start a cluster of its own', () => {
    const alone = worldAt('18-golden-add/0-before', ['h3'])({
      hosts: { h3: { file: fileOf([peersLine('h3')]) }, h6: spareOf('h6') },
    });
    const last = changeOf('replace-peer', ['h3'], 'h3', ['h6']);
    expect(issues(last, 'preflight', alone)).not.toMatch(/heir|not-last|later-steps/);
    expect(written(last, 'write-file', alone)).toContain(peersLine('h6', 'h3'));
  });
});

const NAME = '82:93:65:46:db:ca';
const members = ['h1', 'h2', 'h5'];
const file = fileOf([peersLine(...members)]);
const returned = traced('11-rmpeer/c-removed-peer-returned', 'h5');
const reaches = new Map([...factsOf('h1').reaches, [host('h5'), 'refused' as const]]);
/** Two peers of a real cluster in which h5 was dead. This console has seen h5 alive. */
const afterDeath = ({ reports, hosts }: Changes = {}) =>
  worldAt(
    '11-rmpeer/a-h5-dead',
    members,
  )({
    last: { [host('h5')]: returned },
    reports: { h5: 'timeout', ...reports },
    hosts: { h1: { file, reaches }, h2: { file, reaches }, h5: notInspected('h5'), ...hosts },
  });

describe('replacing a dead peer', () => {
  const replace = changeOf('replace-dead-peer', members, 'h5', ['h6']);
  const world = ({ hosts, ...given }: Changes = {}) =>
    afterDeath({ ...given, hosts: { h6: spareOf('h6'), ...hosts } });

  it.each<[string, string, Changes]>([
    ['the new host cannot be reached', 'block host-reached !', { hosts: { h6: notInspected('h6') } }],
    ['the new host has old data', 'block clean', { hosts: { h6: spareOf('h6', withData) } }],
    ['the old peer answers', 'block dead !', { reports: { h5: returned } }],
    ['only half of the others answer', 'block most-answer !', { reports: { h2: 'timeout' } }],
  ])('the pre-check: %s', (_, expected, changes) => {
    expect(issues(replace, 'preflight', world(changes))).toEqual(including(expected));
  });

  it('has every guard of remove-dead', () => {
    const remove = changeOf('reclaim-peer', members, 'h5');
    const guards = (procedure: Procedure, id: string) =>
      stepOf(procedure, id)
        .preconditions.filter(({ id: check }) => check !== 'password-found')
        .map(({ id: check, mandatory }) => [check, mandatory]);
    for (const id of ['preflight', 'evidence', 'rmpeer', 'summary'])
      expect(guards(replace, id)).toEqual(expect.arrayContaining(guards(remove, id)));
  });

  it('configures the new host first, and starts it only after rmpeer', () => {
    expect(order(replace)).toBe(
      'preflight traffic write-file unit evidence disable mark rmpeer list launch prime unmark forget connect disable-again summary',
    );
  });

  it.each(['write-file', `list:${host('h1')}`])('writes the final PEERS at once: %s', (id) => {
    expect(written(replace, id, world())).toContain(peersLine('h1', 'h2', 'h6'));
  });
});

describe('replacing a reinstalled peer', () => {
  const replace = changeOf('replace-reinstalled-peer', members, 'h5', ['h5']);
  const world = ({ hosts, reports }: Changes = {}) =>
    afterDeath({ reports: { h5: 'refused', ...reports }, hosts: { h5: spareOf('h5'), ...hosts } });
  const changedKey = {
    ...notInspected('h5'),
    why: { kind: 'host-key', text: 'It has changed.', layer: 'ssh' },
  } as const;
  const saved = savedBy(replace, world());
  const mark = {
    name: NAME,
    address: 'no-host.invalid',
    nickname: 'h5',
    at: null,
    run: 'r1',
    executor: host('h1'),
    begun: true,
  };

  it.each<[string, string, Changes]>([
    ['its new host key is not accepted yet', 'block host-reached !', { hosts: { h5: changedKey } }],
    ['it still has its data', 'block no-ring-data !', { hosts: { h5: spareOf('h5', withData) } }],
    ['weave answers there', 'block dead !', { reports: { h5: returned } }],
  ])('the pre-check: %s', (_, expected, changes) => {
    expect(issues(replace, 'preflight', world(changes))).toEqual(including(expected));
  });

  it('leaves PEERS and the connections of the others alone', () => {
    expect(order(replace)).toBe(
      'preflight traffic write-file unit evidence disable mark rmpeer launch prime unmark summary',
    );
  });

  it('marks the old peer name as removed, not the address', () => {
    expect(commandOf(replace, `mark:${host('h1')}`, world())?.args.slice(1, 3)).toEqual([
      NAME,
      'no-host.invalid',
    ]);
  });

  it('asks again after a resume whether the former machine is gone, although the new one answers', () => {
    expect(issues(replace, 'rmpeer', { ...world(), doneByHand: new Map() }, saved)).toContain('warn said !');
  });

  it.each<[string, string, string]>([
    ['deletes the mark if weave starts with the removed name', NAME, 'block name-unmarked:h1'],
    ['keeps the mark if it has another name', 'aa:bb:cc:dd:ee:ff', ''],
  ])('%s', (_, name, open) => {
    const started = {
      ...world({
        reports: { h5: { ...returned, name } },
        hosts: { h1: { file, reclaimed: { known: true, value: [mark] } }, h5: { file } },
      }),
      saved,
    };
    const after: SavedState = { ...saved, ...stepOf(replace, 'launch', saved).saveState?.(started) };
    const id = `unmark:${host('h1')}`;
    expect(missing(replace, id, started, after)).toBe(open);
    expect(issues(replace, 'summary', started, after).includes('taken-over')).toBe(open === '');
  });
});
