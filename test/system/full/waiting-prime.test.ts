import { describe, expect, it } from 'vitest';
import { describeElection } from '../../../source/cluster/describe/prime-progress.ts';
import { readElection } from '../../../source/cluster/ipam/election.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { ScenarioName } from '../../../source/demo/scenario-names.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';
import { prime } from '../../../source/demo/world/ipam.ts';
import type { TestConsole } from '../../support/change/change-console.ts';
import { expectNoLock } from '../../support/change/change-state.ts';
import { addresses, begin } from '../../support/change/change-test.ts';
import { dropWhileRunning, type MemorySite } from '../../support/change/memory-site.ts';
import { memoryTest } from '../../support/change/memory-test.ts';

const { openSite, openConsole, drive, eventually } = memoryTest();
const five = addresses(5);
const [h1 = '', , , h4 = ''] = five;

let site: MemorySite;

/** What the console says about the prime on a peer. */
const explain = ({ session }: TestConsole, peer: string): string => {
  const { view } = session.snapshot();
  const election = readElection(view, peer);
  return election === null
    ? ''
    : describeElection(view, election)
        .map(({ text }) => text)
        .join('\n');
};

/** Waits until the console says all of this about the prime on a peer. */
const says = (one: TestConsole, peer: string, ...expected: readonly RegExp[]): Promise<void> =>
  eventually(() => {
    for (const pattern of expected) expect(explain(one, peer)).toMatch(pattern);
  }).finally(one.session.pollFast());

const machine = (name: string): Machine => site.demo.testbed.machine(name);
const start = (name: string) => site.demo.faults.run(`start ${name}`);

/** Restarts weave on a host with these PEERS. */
const restart = async (name: string, list: readonly string[]): Promise<void> => {
  await machine(name).stop();
  site.demo.testbed.writeList(machine(name), list);
  await machine(name).start();
};

const primeOn = (name: string): void => {
  const weaver = runningWeaver(machine(name).host);
  if (weaver === null) throw new Error(`no weave on ${name}`);
  prime(site.demo.testbed.world, weaver, () => {});
};

const until = (holds: () => boolean) => eventually(() => expect(holds()).toBe(true));

const metItself = (name: string): boolean =>
  [...(runningWeaver(machine(name).host)?.targets.values() ?? [])].some(
    ({ lastError }) => lastError === 'cannot connect to ourself',
  );

/** Whether weave there knows so many peers, itself included. */
const sees = (name: string, count: number): boolean =>
  runningWeaver(machine(name).host)?.known.size === count - 1;

type Cause = {
  readonly on?: string;
  readonly scenario?: ScenarioName;
  readonly happens: () => Promise<unknown>;
  readonly explains: readonly RegExp[];
  readonly fix: string;
};
/** On five hosts. But for `idle` weave runs on h1 and h2, and prime waits on h1. */
const causes: Readonly<Record<string, Cause>> = {
  'too few peers': {
    happens: () => site.demo.faults.run('off h5'),
    explains: [
      /^1 more peer needed: 2 of 3 are up$/m,
      /^h3 is stopped$/m,
      /^127\.77\.0\.15 doesn't answer SSH: /m,
    ],
    fix: 'start h3',
  },
  'a partition': {
    on: h4,
    scenario: 'idle',
    happens: async () => {
      await site.demo.faults.run('cut');
      await until(() => sees('h4', 2));
      primeOn('h4');
    },
    explains: [
      /^1 more peer needed/,
      /partitioned: h1 h2 h3 \| h4 h5\./,
      /^h1 runs, but h4 can't connect: /m,
    ],
    fix: 'heal',
  },
  'blocked UDP': {
    happens: async () => {
      await site.demo.faults.run('udp h2');
      await restart('h2', five);
    },
    explains: [/^UDP is blocked between h1 and h2/m],
    fix: 'start h3',
  },
  'a PEERS list that is too long': {
    happens: async () => {
      await restart('h1', [...five, '127.77.0.16', '127.77.0.17']);
      await until(() => metItself('h1'));
      primeOn('h1');
      // Too late: weave has read the list.
      site.demo.testbed.writeList(machine('h1'), five);
      await start('h3');
    },
    explains: [
      /^1 more peer needed: 3 of 4 are up/,
      /h1 needs 4 peers, 3 would be right for 5: its PEERS has 7 entries/,
    ],
    fix: 'start h4',
  },
  'a clone': {
    happens: async () => {
      machine('h3').host.machineId = machine('h2').host.machineId;
      machine('h3').writeIds();
      await start('h3');
    },
    explains: [/^h3 has the same peer name as h2: one is a clone/m],
    fix: 'start h4',
  },
  'a restarted peer that counts twice': {
    happens: async () => {
      await restart('h2', five);
      await until(() => sees('h1', 2));
    },
    explains: [/^1 more peer needed: 2 of 3 are up\nh1 reports 3 of 3, but counts restarted peers twice/],
    fix: 'start h3',
  },
};

describe('the prime screen explains why prime waits', () => {
  it.each(Object.entries(causes))(
    '%s',
    async (_, { on = h1, scenario = 'waiting-for-quorum', happens, explains, fix }) => {
      site = await openSite({ peers: 5, scenario });
      await happens();
      const console = openConsole();
      await says(console, on, ...explains);
      await site.demo.faults.run(fix);
      await says(console, on, /^Addresses are allocated/);
    },
  );
});

describe('a prime that waits', () => {
  const request = { kind: 'prime', target: h1, reason: 'T-1' } as const;

  it('is not repeated when the SSH connection breaks, and ends when the missing peer comes', async () => {
    site = await openSite({ peers: 3, scenario: 'waiting-for-quorum' });
    const dropped = dropWhileRunning(site);
    const change = await begin(openConsole(), request);
    let uncertain = false;
    change.subscribe(() => {
      const { run } = change.snapshot();
      if (uncertain || run.phases[run.at]?.phase !== 'uncertain') return;
      uncertain = true;
      void start('h2');
    });
    const done = await drive(change, { expects: ['seen'], uncertain: 'stop' });
    expect(done).toMatchObject({ how: 'finished', retried: [] });
    expect(uncertain).toBe(true);
    expect(dropped).toEqual([`${h1} weave-prime`]);
    expect(site.done).toEqual([`${h1} weave prime`]);
    expectNoLock(site);
  });

  it('leaves no lock behind when it is paused', async () => {
    site = await openSite({ peers: 5, scenario: 'waiting-for-quorum' });
    const console = openConsole();
    const change = await begin(console, request);
    const done = await drive(change, {
      expects: ['seen'],
      onVerifying: (step) => {
        if (step === 'prime') setImmediate(() => change.send({ kind: 'pause' }));
      },
    });
    expect(done.how).toBe('paused');
    expectNoLock(site);
    expect(await console.service.lock()).toEqual({ kind: 'free' });
  });
});
