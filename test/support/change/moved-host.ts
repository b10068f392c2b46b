import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { DemoCluster } from '../../../source/demo/cluster.ts';
import { inventoryAt } from './change-console.ts';
import { healthy, statusAfter } from './change-journey.ts';
import { fileOn, type Site } from './change-site.ts';
import { environmentOf } from './change-state.ts';

/** Returns the old and the new address of the last peer, which the scenario `moved-host` moves. */
export const moveOf = ({ peers }: DemoCluster) => {
  const from = peers.at(-1)?.address ?? '';
  return { from, to: from.replace('127.77.', '127.78.') };
};

/** Adds the moved host's key to known_hosts for its new address, as a person does who accepts it. */
export const trustNewAddress = (demo: DemoCluster): void => {
  const { from, to } = moveOf(demo);
  const file = join(demo.configFile, '../known_hosts');
  const line = readFileSync(file, 'utf8')
    .split('\n')
    .find((one) => one.startsWith(`[${from}]`));
  appendFileSync(file, `${line?.replace(from, to)}\n`);
};

const membersAfter = (demo: DemoCluster) => [
  ...demo.peers.slice(0, -1).map(({ address }) => address),
  moveOf(demo).to,
];

/** The commands of a move, each once. */
export const moveCommands = (demo: DemoCluster): readonly string[] => {
  const { from, to } = moveOf(demo);
  return membersAfter(demo).flatMap((on) => [`${on} weave connect ${to}`, `${on} weave forget ${from}`]);
};

/** The one state in which a move must end: PEERS, the running routers and the config have only the new address. */
export const expectMoved = async (site: Site): Promise<void> => {
  const { demo } = site;
  const members = membersAfter(demo);
  for (const on of members) expect(fileOn(site, on, 'etc/sysconfig/weave')).toBe(environmentOf(members));
  for (const { direct } of demo.testbed.world.weavers()) expect(direct).toEqual(members);
  const { hosts } = inventoryAt(demo.configFile);
  expect(hosts.slice(0, members.length).map(({ address, host }) => [address, host])).toEqual(
    members.map((one) => [one, one]),
  );
  expect(await statusAfter(demo)).toMatchObject(healthy(members));
};
