import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DemoCluster } from '../../source/demo/cluster.ts';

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
