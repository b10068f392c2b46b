import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { systemClock } from '../../../source/disk/clock.ts';
import { LOCK_TIMING } from '../../../source/lock/state.ts';
import { fenceRefusal } from '../../../source/remote/lock/fence.ts';
import { createLockClient } from '../../../source/session/lock/lock-client.ts';
import { LocalLink } from '../shell/local-shell.ts';
import { names, request } from './lock-request.ts';

/**
 * A separate process that takes the lock on the peers in the given folders, announces a step and prints `held`. For each
 * line on standard input it sends a fenced command, wrapped at the start, and prints the result.
 */
const [leaseTimeout = '', mark = '', ...folders] = process.argv.slice(2);
const links = new Map(folders.map((folder) => [folder, new LocalLink(folder)]));
const ports = new Map([...links].map(([peer, link]) => [peer, link.ports]));
const timing = {
  ...LOCK_TIMING,
  leaseTimeout: Number(leaseTimeout),
  safetyMargin: 400,
  heartbeatInterval: 300,
  retryInterval: 500,
};
const acquired = await createLockClient(ports, systemClock, names('first'), timing).acquire(request(folders));
if (!acquired.ok) throw new Error(JSON.stringify(acquired.result));
const { lock } = acquired;
// The lock is held as soon as a majority has answered. The tests expect it on every peer.
while (lock.report().have < folders.length) await setTimeout(20);
if (!(await lock.announce({ index: 2, of: 5, place: { index: 2, of: 5 }, id: 'launch', sent: 'this' })))
  throw new Error('the step was not announced');
const [peer = ''] = folders;
const command = {
  name: 'touch',
  script: 'touch "$1"',
  args: [mark],
  effect: 'changes',
  timeout: 5_000,
} as const;
const fence = lock.fenceOf(peer);
if (!fence.ok) throw new Error(fence.why);
const wrapped = fence.wrap({ ...command, privileged: true });
process.stdout.write('held\n');
for await (const _ of createInterface({ input: process.stdin })) {
  const now = lock.fenceOf(peer);
  const outcome = await links.get(peer)?.ports.change.change(wrapped);
  const code = outcome?.kind === 'exited' ? outcome.code : null;
  const why = outcome ? fenceRefusal(outcome) : null;
  process.stdout.write(`${JSON.stringify({ allowed: now.ok, code, why })}\n`);
}
for (const link of links.values()) link.cut();
