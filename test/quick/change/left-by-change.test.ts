import { expect, it } from 'vitest';
import { leftoverSteps, withLeftoversPlanned } from '../../../source/change/applications/left-by-change.ts';
import { preCheck } from '../../../source/change/steps/builders.ts';
import { commandOf } from '../../../source/change/steps/step.ts';
import { unitStop } from '../../../source/remote/unit.ts';
import { STOPPED, state } from '../../support/cluster/applications.ts';
import { container } from '../../support/cluster/containers.ts';
import { known } from '../../support/cluster/host-facts.ts';
import { peer, stepOf } from '../../support/cluster/world.ts';
import { contextAt, h2, type Lines, shop, weave, withFacts } from '../../support/plans/applications.ts';
import { five, maintenanceOf } from '../../support/plans/steps.ts';

const maintenance = maintenanceOf(five, 'h2');

/** Returns what the probe reads of the file that the stop of a maintenance has written. */
function keptByStop(before: Lines): Lines {
  const stop = commandOf(stepOf(maintenance, 'stop'));
  const sent = stop?.saveOnHost?.({ on: h2, command: unitStop(peer('h2')) }, contextAt(0, before));
  const lines = sent?.input?.reveal().split('\n') ?? [];
  return lines.map((line) => `kept-unit ${line.replace('if-active', 'stopped')}`);
}

/** Returns the commands of a later change that stops no weave. */
function commandsAfter(before: Lines, after: Lines, added: Lines = []) {
  const read = contextAt(600, [...after, ...keptByStop(before)], 'h2', { bridgeAddresses: [] });
  const context = withFacts(read, 'h2', { keptAdditions: known(added) });
  const { hosts } = maintenance;
  const change = { id: 'r2', kind: 'move-peer', hosts, saved: {}, isWayBack: false, turns: [] };
  const first = withLeftoversPlanned(preCheck({ why: '', preconditions: [] }), h2, change);
  const saved = first.saveState?.(context) ?? {};
  return leftoverSteps(h2, { ...change, saved }).map(
    (step) => commandOf(step)?.command({ ...context, saved })?.says,
  );
}

const db = (given?: Parameters<typeof state>[1]) => [weave(), state('db', given)];

it.each<[string, Lines, Lines, Lines]>([
  [
    'a container that the reboot has left stopped',
    db(),
    db({ status: 'exited 0', ended: 9 }),
    ['docker start db'],
  ],
  ['none that is back', db(), db({ started: 60 }), []],
  ['none that has run since', db(), db({ status: 'exited 0', started: 60, ended: 90 }), []],
  ['none that was stopped before', db({ status: 'exited 0' }), db({ status: 'exited 0' }), []],
  ['none that was deleted', db(), [weave()], []],
  ['a unit that is still stopped', shop(), shop(STOPPED), ['systemctl start shop.service']],
  ['none that the boot has started', shop(), shop(), []],
])('after a maintenance that was given up, a move brings back %s', (_, before, after, commands) =>
  expect(commandsAfter(before, after)).toEqual(commands),
);

it('it restores the names and addresses that the host has kept', () => {
  const { id } = container('db');
  const added = ['expose 10.32.0.9/12', `name ${id} ${id} 10.32.0.7 sql.weave.local`];
  expect(commandsAfter(db(), db({ started: 60 }), added)).toEqual([
    expect.stringMatching(/weave expose 10.32.0.9\/12; .*weave dns-add db -h sql.weave.local$/),
  ]);
});
