import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { systemClock } from '../../../source/disk/clock.ts';
import { parseLockRecord } from '../../../source/lock/parse-record.ts';
import { LOCK_TIMING } from '../../../source/lock/state.ts';
import type { HeldLock } from '../../../source/session/lock/held-lock.ts';
import { createLockClient, type LockClient } from '../../../source/session/lock/lock-client.ts';
import type { LockPorts } from '../../../source/session/lock/lock-effects.ts';
import { names, request } from '../../support/lock/lock-request.ts';
import { seeded } from '../../support/lock/lock-world.ts';
import { needs } from '../../support/runner/requirements.ts';
import { LocalLink } from '../../support/shell/local-shell.ts';

const ROUNDS = Number(process.env.LOCK_ROUNDS ?? 8);
const SESSIONS = 25;
const PEERS = ['p1', 'p2', 'p3', 'p4', 'p5'];

const root = mkdtempSync(join(tmpdir(), 'weave-console-race-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const random = seeded(20_261_123);
const newName = names('race');

type Racer = { readonly links: ReadonlyMap<string, LocalLink>; readonly lockClient: LockClient };

const racer = (): Racer => {
  const links = new Map(PEERS.map((peer) => [peer, new LocalLink(join(root, peer))]));
  const ports: LockPorts = new Map([...links].map(([peer, link]) => [peer, link.ports]));
  return {
    links,
    lockClient: createLockClient(ports, systemClock, newName, {
      ...LOCK_TIMING,
      leaseTimeout: 5_000,
      safetyMargin: 1_000,
    }),
  };
};

/** Some links are down from the start, some break in the middle of a command, at a random moment. */
const shake = (link: LocalLink): void => {
  link.fix();
  link.onStart = () => {};
  const fate = random();
  if (fate < 0.1) link.cut();
  else if (fate < 0.25) {
    let commands = Math.floor(random() * 4);
    link.onStart = () => {
      commands -= 1;
      if (commands < 0) setTimeout(() => link.cut(), random() * 12);
    };
  }
};

const soon = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

let holders = 0;
const seen = { won: 0, most: 0, refused: 0, left: 0, ran: 0, heldBack: 0, clashes: 0 };

/** Ends when nobody has the lock any more. All who wait for it want it then. */
let released: Promise<void> = Promise.resolve();

/** Makes a folder that only one may have, and takes it away again: two at once would clash. */
const EXCLUSIVE = { script: 'mkdir "$1" || exit 9; sleep 0.002; rmdir "$1"', effect: 'changes' } as const;

const use = async (lock: HeldLock, { links }: Racer): Promise<void> => {
  holders += 1;
  seen.won += 1;
  seen.most = Math.max(seen.most, holders);
  let counted = true;
  const gone = (): void => {
    if (counted) holders -= 1;
    counted = false;
  };
  lock.subscribe(({ kind }) => {
    if (kind !== 'held') gone();
  });
  if (
    random() < 0.4 &&
    (await lock.announce({ index: 1, of: 1, place: { index: 1, of: 1 }, id: 'one', sent: 'this' }))
  ) {
    for (const [peer, link] of links) {
      const fence = lock.fenceOf(peer);
      if (!fence.ok) continue;
      const args = [join(root, 'only-one')];
      const command = { ...EXCLUSIVE, name: 'use', args, timeout: 5_000, privileged: true };
      const outcome = await link.ports.change.change(fence.wrap(command));
      if (outcome.kind !== 'exited') break;
      if (outcome.code === 0) seen.ran += 1;
      if (outcome.code === 73) seen.heldBack += 1;
      if (outcome.code === 9) seen.clashes += 1;
    }
  }
  if (random() < 0.8) await soon(200 * random());
  gone();
};

/** One session of a round. Resolves with the peers on which it says that its record may be left. */
const race = async (one: Racer): Promise<readonly string[]> => {
  const left: string[] = [];
  for (let attempt = 0; attempt < 4; attempt += 1) {
    const acquired = await one.lockClient.acquire(request(PEERS, { who: 'racer@here' }));
    if (acquired.ok) {
      let release = () => {};
      released = new Promise((resolve) => {
        release = resolve;
      });
      await use(acquired.lock, one);
      for (const link of one.links.values()) {
        link.onStart = () => {};
        link.fix();
      }
      const result = await acquired.lock.leave('release');
      release();
      return 'leftOn' in result ? [...left, ...result.leftOn] : PEERS;
    }
    const { result } = acquired;
    if (result.kind !== 'refused') throw new Error(`it ended as ${result.kind} without ever being held`);
    seen.refused += 1;
    left.push(...result.leftOn);
    // Only what passes by itself is worth another try.
    if (!['too-soon', 'raced', 'held'].includes(result.why.kind)) break;
    await Promise.all([released, soon(500 * random())]);
  }
  return left;
};

/** Runs them all, at most `width` at a time, the next whenever one ends. */
const inTurn = async (
  racers: readonly Racer[],
  width: number,
  run: (one: Racer) => Promise<readonly string[]>,
): Promise<string[]> => {
  const waiting = [...racers];
  const results: string[] = [];
  const lane = async (): Promise<void> => {
    for (let one = waiting.shift(); one !== undefined; one = waiting.shift()) {
      results.push(...(await run(one)));
    }
  };
  await Promise.all(Array.from({ length: width }, lane));
  return results;
};

const recordAt = (peer: string): string | null => {
  const path = join(root, peer, 'state', 'lock.json');
  return existsSync(path) ? readFileSync(path, 'utf8') : null;
};

it(`gives ${SESSIONS} racing sessions one holder at most, in ${ROUNDS} rounds with links that break`, {
  // Alone it takes a minute or two; the limit is for a machine on which much else runs.
  ...needs('flock'),
  timeout: 1_800_000,
}, async () => {
  const racers = Array.from({ length: SESSIONS }, racer);
  const healthy = racer();
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const { links } of racers) for (const link of links.values()) shake(link);
    // Every eighth round all at once; mostly a few at a time, so that many meet a holder, at each of its steps.
    const left = new Set(await inTurn(racers, round % 8 === 0 ? SESSIONS : 5, race));
    // What a loser left is only where its link was gone, and it said so.
    for (const peer of PEERS) {
      const record = recordAt(peer);
      if (record === null) continue;
      expect(parseLockRecord(record).kind).toBe('record');
      expect(left, `round ${round}: ${record}`).toContain(peer);
      seen.left += 1;
    }
    expect(seen.clashes).toBe(0);
    expect(seen.most).toBe(seen.won === 0 ? 0 : 1);
  }
  // Nothing that was left keeps the next one out, and nothing is there after it.
  const last = await healthy.lockClient.acquire(request(PEERS));
  expect(last).toMatchObject({ ok: true });
  if (last.ok) expect(await last.lock.leave('release')).toEqual({ kind: 'released', leftOn: [] });
  const status = await healthy.lockClient.status(PEERS);
  expect(status.decision.kind).toBe('take');
  for (const peer of PEERS) {
    expect(recordAt(peer)).toBeNull();
    expect(readdirSync(join(root, peer, 'state')).sort()).toEqual(
      expect.not.arrayContaining(['lock.json', 'lock.new']),
    );
  }
  expect(seen.won).toBeGreaterThan(ROUNDS / 2);
  expect(seen.ran).toBeGreaterThan(ROUNDS / 4);
  console.info(JSON.stringify(seen));
});
