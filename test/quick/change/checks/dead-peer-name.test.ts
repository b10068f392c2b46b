import { describe, expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { reviseIdentities } from '../../../../source/cluster/identity/identities.ts';
import type { IdentityRecord } from '../../../../source/host/identity-record.ts';
import {
  answersOf,
  loggedLink,
  type Machine,
  machine,
  peerNameOf,
  planRemoval,
} from '../../../support/cluster/site.ts';

const NOON = Date.UTC(2026, 2, 1, 12);
const survivors = [1, 2, 3].map((number) => machine(number));
const viewWith = (missing: readonly Machine[], records: readonly IdentityRecord[] = []) =>
  buildView('prod', answersOf([...survivors, ...missing]), { now: 1000, records });
const named = (number: number, id: string, given: Partial<Machine>) =>
  machine(number, { id, entry: id, state: 'dead', ...given });
const [h4, h5] = [4, 5].map((number) => machine(number, { state: 'dead' })) as [Machine, Machine];
const logs = [h4, h5].map((one) => loggedLink(one, NOON));
const remembered = logs.map((log) => ({ ...log, source: 'state' }) as const);

describe('two hosts that never answered', () => {
  it('are not taken for each other if they have the same host name in two domains', async () => {
    const view = viewWith([
      named(4, 'db1.a.example', { hostname: 'db1' }),
      named(5, 'db1.b.example', { hostname: 'db1', ownsAddresses: false }),
    ]);
    expect((await planRemoval(view, 'db1.b.example')).rmpeer).toBeUndefined();
  });

  it('are not told apart by short nicknames, which a machine in another domain may have', async () => {
    const view = viewWith([4, 5].map((n) => named(n, `h${n}.example.org`, {})));
    expect((await planRemoval(view, 'h5.example.org')).issue).toMatch(/\(h5\) owns 20% .*, the likeliest$/);
  });

  it('are told apart by their fully qualified nicknames', async () => {
    const view = viewWith(
      [4, 5].map((n) => named(n, `h${n}.example.org`, { hostname: `h${n}.example.org` })),
    );
    expect((await planRemoval(view, 'h5.example.org')).rmpeer).toBe(peerNameOf(5));
  });
});

it.each([
  ['the logs', logs, 'as weave logged for its address on 2026-03-01 at 12:00 UTC', /^$/],
  [
    'the state folder',
    remembered,
    'as this machine last saw on 2026-03-01 at 12:00 UTC',
    /^warn: .* reinstalled/,
  ],
])('the question of rmpeer says that the name is from %s', async (_, records, how, warning) => {
  expect(await planRemoval(viewWith([h4, h5], records), h5.id)).toEqual({
    rmpeer: h5.name,
    issue: expect.stringMatching(warning),
    question: expect.stringContaining(`10.0.0.5 is the peer ${h5.name} (h5), ${how}.`),
  });
});

describe('if nothing tells the name', () => {
  it('lists the candidates with nickname and share', async () => {
    expect((await planRemoval(viewWith([h4, h5]), h4.id)).issue.split('\n')).toEqual([
      expect.stringMatching(/^unknown: Nothing on record says which peer 10.0.0.4 is.* --peer-name /),
      `${h4.name} (h4) owns 20% of the addresses`,
      `${h5.name} (h5) owns 20% of the addresses`,
    ]);
  });

  it('asks even if only one is left', async () => {
    const { rmpeer, issue } = await planRemoval(viewWith([h4]), h4.id);
    expect([rmpeer, issue]).toEqual([undefined, expect.stringMatching(/\(h4\) owns 25% .*, the likeliest$/)]);
  });

  it.each([
    ['its peer name', h4.name, h4.name],
    ['its nickname', 'h4', h4.name],
    ['none', 'none', null],
  ])('takes the choice of %s', async (_, word, rmpeer) => {
    expect(await planRemoval(viewWith([h4, h5]), h4.id, word)).toMatchObject({ rmpeer });
  });

  it.each([
    ['a living peer', [h4, h5], 'h1', /"h1" is no missing peer/],
    ['a nickname that two have', [h4, { ...h5, hostname: 'h4' }], 'h4', /several missing peers/],
  ])('rejects %s', async (_, missing, word, error) => {
    await expect(planRemoval(viewWith(missing), h4.id, word)).rejects.toThrow(error);
  });
});

describe('a choice', () => {
  it("can correct the numbering, if two dead hosts have each other's number in the login network", async () => {
    const machines = [...survivors, h4, h5].map((one, at) => {
      const loginIp = `192.168.0.${[1, 2, 3, 5, 4][at]}`;
      return { ...one, id: loginIp, loginIp };
    });
    const view = buildView('prod', answersOf(machines), { now: 1000, records: logs });
    const choice = { id: '192.168.0.5', name: h4.name };
    const { hostOf } = reviseIdentities(view.identities, { choice });
    // An entry without a host would block the change.
    expect([h4.entry, h5.entry].map(hostOf)).toEqual(['192.168.0.5', '192.168.0.4']);
    expect((await planRemoval(view, choice.id, 'h4')).rmpeer).toBe(h4.name);
  });

  it('overrules what this machine remembers, with a warning that says what that is', async () => {
    const planned = await planRemoval(viewWith([h4, h5], remembered), h4.id, 'h5');
    expect(planned).toMatchObject({ rmpeer: h5.name, question: expect.stringContaining('as chosen by') });
    expect(planned.issue).toMatch(
      /^warn: You chose \S+ \(h5\), but 10.0.0.4 is the peer \S+ \(h4\), as this machine/,
    );
  });

  it('is warned of if it is none, and the peer on record owns addresses', async () => {
    const { issue } = await planRemoval(viewWith([h4, h5], remembered), h4.id, 'none');
    expect(issue).toMatch(new RegExp(`^warn: You chose "none".* ${h4.name} .* That peer owns addresses`));
  });

  it('is warned of if the peer has the name of another host', async () => {
    const view = viewWith([h4, named(5, 'h5.example.org', { hostname: 'h5.example.org' })]);
    expect((await planRemoval(view, h4.id, 'h5.example.org')).issue).toMatch(
      /^warn: You chose .*, but h5.example.org is the peer .*going only by its nickname/,
    );
  });

  it.each([
    ['agrees with what this machine remembers', remembered],
    ['contradicts no record', []],
  ])('needs no warning if it %s', async (_, records) => {
    const planned = await planRemoval(viewWith([h4, h5], records), h4.id, 'h4');
    expect(planned).toMatchObject({ rmpeer: h4.name, issue: '' });
  });

  it.each([
    [
      'another name for the host',
      logs,
      'h5',
      /^block: 10.0.0.4 is the peer .*\(h4\).* Leave out --peer-name\.$/,
    ],
    ['that the host owns addresses', logs, 'none', /Leave out --peer-name\.$/],
    [
      'another host for the name',
      logs.slice(1),
      'h5',
      /is 10.0.0.5, as weave logged .* remove-dead 10.0.0.5/,
    ],
  ])('is refused if the logs have %s', async (_, records, word, issue) => {
    expect(await planRemoval(viewWith([h4, h5], records), h4.id, word)).toMatchObject({
      rmpeer: undefined,
      issue: expect.stringMatching(issue),
    });
  });
});

it('names the command for a chosen peer whose host has left PEERS', async () => {
  const hosts = [...answersOf(survivors, [h4]), ...answersOf([h4])];
  expect((await planRemoval(buildView('prod', hosts, { now: 1000 }), h4.id, h4.name)).issue).toBe(
    `block: No member has the peer name ${h4.name}. To reclaim its addresses: weave-console remove-dead ${h4.name}.`,
  );
});
