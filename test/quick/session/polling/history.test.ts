import { expect, it } from 'vitest';
import { buildView } from '../../../../source/cluster/build-view.ts';
import { type HistoryPart, historyParts } from '../../../../source/host/history.ts';
import type { HostFacts } from '../../../../source/host/host-facts.ts';
import type { HostState } from '../../../../source/host/host-state.ts';
import { commandLine } from '../../../../source/remote/command.ts';
import { readHistoryCommand } from '../../../../source/remote/history.ts';
import { watchHistories } from '../../../../source/session/polling/history.ts';
import { containerFacts, known } from '../../../support/cluster/host-facts.ts';
import { facts, silent } from '../../../support/cluster/host-state.ts';
import { inventoryPeer } from '../../../support/cluster/inventory-peer.ts';
import { mesh } from '../../../support/cluster/mesh.ts';

/** A moment after the first: how much later, what differs on the second of seven hosts, and how often the lock has changed. */
type Later = {
  after?: number;
  facts?: Partial<HostFacts>;
  host?: Partial<HostState>;
  lock?: number;
  paused?: readonly HistoryPart[];
};

/** Returns what is read at the last of these moments, as `HOST PARTS`. */
const readsAt = async (moments: readonly Later[], problem?: string): Promise<readonly string[]> => {
  let now = 0;
  let reads: string[] = [];
  const clock = { now: () => now, wall: () => now, after: () => () => {}, random: () => 0 };
  const histories = watchHistories(
    async ({ address }, _, parts) => {
      reads.push(`${address.at(-1)} ${parts}`);
      return { problem: address.endsWith('2') ? problem : undefined };
    },
    clock,
    () => {},
  );
  for (const moment of [{ after: 0 }, ...moments] as readonly Later[]) {
    now += moment.after ?? 5000;
    reads = [];
    const hosts = mesh(7).map((host, at) => ({
      ...host,
      reading: facts({ machineId: known(`m${at}`), ...(at === 1 && moment.facts) }),
      ...(at === 1 && moment.host),
    }));
    histories.update(buildView('c', hosts, { now }), moment.lock ?? 0, moment.paused);
    await new Promise(setImmediate);
  }
  return reads;
};

const restarted = { container: known(containerFacts({ startedAt: 'later' })) };

it.each<readonly [string, readonly Later[], readonly string[]]>([
  ['all of each host at first', [], [1, 2, 3, 4, 5, 6, 7].map((host) => `${host} past,unit,changes`)],
  ['nothing while nothing changes', [{}], []],
  ['the unit after a restart', [{ facts: restarted }], ['2 unit']],
  ['the past, too, after a boot', [{ facts: { bootId: known('new') } }], ['2 past,unit']],
  ['all after a host was unreachable', [{ host: { poll: silent() } }, {}], ['2 past,unit,changes']],
  ['five audit logs when the lock changes', [{ lock: 1 }], [1, 2, 3, 4, 5].map((host) => `${host} changes`)],
  [
    'only audit logs while the journals are paused',
    [{ facts: restarted, lock: 1, paused: ['past', 'unit'] }],
    [1, 2, 3, 4, 5].map((host) => `${host} changes`),
  ],
  [
    'the unit once that pause is over',
    [{ facts: restarted, paused: ['past', 'unit'] }, { facts: restarted }],
    ['2 unit'],
  ],
  ['nothing while all parts are paused', [{ facts: restarted, lock: 1, paused: historyParts }], []],
  [
    'the audit logs that came due during that pause',
    [
      { lock: 1, paused: historyParts },
      { lock: 1, paused: ['past', 'unit'] },
    ],
    [1, 2, 3, 4, 5].map((host) => `${host} changes`),
  ],
  ['one audit log each minute', [{ after: 60_000 }], ['1 changes']],
  ['no host twice in a second', [{ after: 1000, facts: restarted }], []],
])('reads %s', async (_, moments, reads) => {
  expect(await readsAt(moments)).toEqual(reads);
});

it('reads a host again 30 s after it failed', async () => {
  expect(await readsAt([{}], 'broken')).toEqual([]);
  expect(await readsAt([{ after: 30_000 }], 'broken')).toEqual(['2 past,unit,changes']);
});

it.each([
  ['by sudo where that works', true, /^sudo -n sh -c /],
  ['as the user where it does not', false, /^sh -c /],
])('reads a history %s', (_, hasSudo, start) => {
  const command = readHistoryCommand(inventoryPeer({ sudo: 'passwordless' }), ['unit', 'changes'], hasSudo);
  expect(commandLine(command, { sudo: true })).toMatch(start);
  expect(command.args).toEqual(['weave.service', '/var/lib/weave-console', '/proc/uptime', 'unit,changes']);
});
