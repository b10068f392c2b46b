import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { expect, inject, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import type { ClusterView } from '../../../../source/cluster/cluster-view.ts';
import type { Lookup } from '../../../../source/cluster/identity/evidence.ts';
import { sightingsOf } from '../../../../source/cluster/identity/sightings.ts';
import { lockMembers } from '../../../../source/cluster/members/queries.ts';
import { asRecords } from '../../../../source/host/identity-record.ts';
import {
  answersOf,
  loggedLink,
  type Machine,
  machine,
  peerNameOf,
  planRemoval,
} from '../../../support/cluster/site.ts';

// A site is seen by this machine on day 1, may change on day 2, and loses hosts on day 3.
const DAY = 86_400_000;

const sites = fc.record({
  size: fc.integer({ min: 3, max: 6 }),
  names: fc.constantFrom('short', 'qualified', 'short host names in two domains', 'qualified in two domains'),
  listed: fc.constantFrom('address', 'name'),
  configured: fc.constantFrom('as listed', 'name', 'login address', 'login address, numbered otherwise'),
  states: fc.array(fc.constantFrom('up', 'up', 'dead', 'dead', 'stopped', 'no-ssh'), {
    minLength: 6,
    maxLength: 6,
  }),
  owning: fc.array(fc.constantFrom(true, true, false), { minLength: 7, maxLength: 7 }),
  event: fc.constantFrom('none', 'none', 'reinstalled', 'address reused', 'addresses swapped'),
  at: fc.nat(5),
  wasReclaimed: fc.boolean(),
  isRemembered: fc.boolean(),
  logs: fc.constantFrom('whole', 'since the event', 'gone'),
});
type Site = typeof sites extends fc.Arbitrary<infer Drawn> ? Drawn : never;

function firstMachines({ size, names, listed, configured, owning }: Site): Machine[] {
  return Array.from({ length: size }, (_, at) => {
    const number = at + 1;
    const collides = names.endsWith('two domains');
    const short = collides ? `db${at >> 1}` : `h${number}`;
    const full = `${short}.${collides ? 'ab'[at % 2] : 'site'}.example`;
    const dnsName = names === 'short' ? short : full;
    const entry = listed === 'name' ? dnsName : `10.0.0.${number}`;
    const loginIp = `192.168.0.${configured === 'login address' ? number : [4, 1, 6, 2, 3, 5][at]}`;
    const hasLoginNetwork = configured.startsWith('login');
    const named = configured === 'name' ? dnsName : entry;
    return machine(number, {
      id: hasLoginNetwork ? loginIp : named,
      entry,
      ...(hasLoginNetwork && { loginIp }),
      hostname: names.startsWith('short') ? short : full,
      ownsAddresses: at === 0 || owning[at] === true,
    });
  });
}

/** Returns the machines after the event, and those that it has put out of service. */
function afterEvent(before: readonly Machine[], site: Site) {
  const { event, at, size, owning, wasReclaimed } = site;
  const [one, next] = [at % size, (at + 1) % size];
  const [old, neighbour] = [before[one], before[next]] as [Machine, Machine];
  if (event === 'none') return { machines: before, former: [] };
  if (event === 'addresses swapped') {
    // A name that only the config has is looked up anew, and so follows its machine.
    const keepsId = site.configured === 'name' && site.listed === 'address';
    const placeOf = ({ id, entry, ip, loginIp }: Machine) => ({
      ...(!keepsId && { id }),
      entry,
      ip,
      loginIp,
    });
    const moved = before
      .with(one, { ...neighbour, ...placeOf(old) })
      .with(next, { ...old, ...placeOf(neighbour) });
    return { machines: moved, former: [] };
  }
  const hostname = event === 'reinstalled' ? old.hostname : 'web9';
  const successor = { ...old, name: peerNameOf(9), hostname, ownsAddresses: owning[6] === true };
  return { machines: before.with(one, successor), former: wasReclaimed ? [] : [old] };
}

function observe(site: Site) {
  const before = firstMachines(site);
  const { machines: healthy, former } = afterEvent(before, site);
  const machines = healthy.map((one, at) => ({ ...one, state: site.states[at] ?? 'up' }) as Machine);
  const seen = sightingsOf(buildView('prod', answersOf(before), { now: 1000 }).identities, DAY);
  const logs = [
    ...(site.logs === 'whole' ? before.map((one) => loggedLink(one, 2 * DAY - 600_000, 0)) : []),
    ...(site.logs === 'gone' ? [] : machines.map((one) => loggedLink(one, 3 * DAY, 2 * DAY))),
  ];
  const hasWitness = machines.some(({ state }) => state === 'up');
  const records = [
    ...(hasWitness ? logs : []),
    ...(site.isRemembered ? asRecords(seen, 'state', 4 * DAY) : []),
  ];
  return {
    machines,
    records,
    answers: answersOf(machines, former).sort((a, b) => a.peer.address.localeCompare(b.peer.address)),
  };
}

/**
 * Whether the event has left no trace in any answer or record. No console can tell such a site from the one where
 * nothing happened, so it must ask a person.
 */
function isUntraceable(site: Site): boolean {
  const { answers, records } = observe(site);
  const uneventful = observe({ ...site, event: 'none' });
  const same = isDeepStrictEqual([answers, records], [uneventful.answers, uneventful.records]);
  return site.event !== 'none' && same;
}

function expectNoWrongLookup({ identities }: ClusterView, machines: readonly Machine[]): void {
  const expectOneOf = (what: string, lookup: Lookup, ids: readonly string[]) => {
    if (lookup.kind === 'seen' || lookup.kind === 'recorded') expect(ids, what).toContain(lookup.id);
  };
  for (const { id, entry, ip, name, hostname } of machines) {
    for (const word of [entry, ip]) expectOneOf(word, identities.byEntry(word), [id]);
    expectOneOf(name, identities.byPeer({ name, nickname: hostname }), [id]);
    expectOneOf(name, identities.byWord(name), [id]);
    const called = machines.filter((one) => [one.hostname, one.id, one.entry].includes(hostname));
    expectOneOf(
      hostname,
      identities.byWord(hostname),
      called.map((one) => one.id),
    );
    const peer = identities.peerOf(id);
    if (peer && peer.evidence.source !== 'guess') expect(peer.name, `the peer of ${id}`).toBe(name);
  }
}

// In one piece, 2,000 sites would come close to the time limit of a test on a busy machine.
const batches = inject('isSample') ? [0] : [0, 1, 2, 3, 4];

it.each(batches)('takes no host for another, and sends rmpeer for no other peer: batch %i', async (batch) => {
  const counts = { removals: 0, choices: 0, untraceable: 0 };
  await fc.assert(
    fc.asyncProperty(sites, async (site) => {
      const { machines, records, answers } = observe(site);
      const view = buildView('prod', answers, { now: 1000, records });
      // Fewer voters than peers would let two consoles each have a majority.
      if (view.reports.length > 0) expect(lockMembers(view).length).toBeGreaterThanOrEqual(machines.length);
      const isHidden = isUntraceable(site);
      if (isHidden) counts.untraceable++;
      else expectNoWrongLookup(view, machines);

      for (const { id, name } of machines.filter(({ state }) => state !== 'up')) {
        const { rmpeer, issue } = await planRemoval(view, id);
        if (rmpeer === name) counts.removals++;
        else if (rmpeer)
          expect([isHidden, issue], id).toEqual([true, expect.stringMatching(/^warn: .* Accept only if/)]);
        if (issue.includes('Choose it')) counts.choices++;
      }
    }),
    { numRuns: inject('isSample') ? 150 : 400, seed: inject('propertySeed') + batch },
  );
  // A console that always refused would pass, too.
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(0);
});

it('names every missing peer while the logs are whole, if the config has the entries of PEERS', () => {
  fc.assert(
    fc.property(sites, (drawn) => {
      const states = drawn.states.with(0, 'up');
      const { machines, records, answers } = observe({
        ...drawn,
        states,
        logs: 'whole',
        configured: 'as listed',
      });
      const { peers } = buildView('prod', answers, { now: 1000, records });
      expect(peers.map(({ name }) => name)).toEqual(machines.map(({ name }) => name));
    }),
  );
});
