import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { LOCK_TIMING } from '../../../source/lock/state.ts';
import { request } from './lock-request.ts';
import { lockConsole } from './lock-site.ts';

/**
 * A separate process that holds the lock, for tests that kill or stop it. Prints `held` once a step is announced. For each
 * file name on standard input it sends a command that creates this file, fenced at the start, and prints the result.
 */
const [config = '', timing = ''] = process.argv.slice(2);
const { fleet, inventory, peers, lockClient } = lockConsole(config, 'holder', {
  ...LOCK_TIMING,
  ...JSON.parse(timing),
});
const acquired = await lockClient.acquire(request(peers, { cluster: inventory.cluster }));
if (!acquired.ok) throw new Error(JSON.stringify(acquired));
// The lock is held as soon as a majority has answered. The tests expect it on every peer.
while (acquired.lock.report().have < peers.length) await setTimeout(20);
if (
  !(await acquired.lock.announce({
    index: 2,
    of: 9,
    place: { index: 2, of: 9 },
    id: 'write-list',
    sent: 'this',
  }))
)
  throw new Error('not announced');
const [first = ''] = peers;
const fence = acquired.lock.fenceOf(first);
if (!fence.ok) throw new Error(fence.why);
console.log('held');
for await (const mark of createInterface({ input: process.stdin })) {
  const outcome = await fleet.changing(first).change(
    fence.wrap({
      name: 'make-mark',
      script: ': >"$1"',
      args: [mark],
      effect: 'changes',
      timeout: 20_000,
      privileged: true,
    }),
  );
  console.log(
    outcome.kind === 'exited' ? `exited ${outcome.code} ${outcome.stdout.trim()}`.trim() : outcome.kind,
  );
}
