import { dirname } from 'node:path';
import { environmentFile, fileOf, labVariables, unitFile, unitWith } from '../../scripts/lab/weave.ts';
import { quote } from '../../source/remote/quote.ts';
import type { RealCluster } from './real-cluster.ts';

// The commands of "Uniform Fixed Clusters" in Weave's guide, over plain SSH: one host after the other, and with no check.

const writeFile = (path: string, text: string): string =>
  `mkdir -p ${dirname(path)} && printf %s ${quote(text)} >${path}`;

const writePeers = (peers: readonly string[]): string =>
  writeFile(environmentFile, fileOf([`PEERS="${peers.join(' ')}"`, ...labVariables]));

const add = async ({ peers, ssh }: RealCluster, host: string): Promise<void> => {
  const writeList = writePeers([...peers, host]);
  await ssh(host, `${writeList} && ${writeFile(unitFile, unitWith())} && systemctl enable --now weave`);
  for (const peer of peers) await ssh(peer, writeList);
};

const remove = async ({ peers, ssh }: RealCluster, host: string): Promise<void> => {
  await ssh(host, 'systemctl disable weave && weave reset');
  for (const peer of peers) await ssh(peer, `${writePeers(peers)} && weave forget ${host}`);
};

const restart = async ({ ssh }: RealCluster, host: string): Promise<void> => {
  await ssh(host, 'systemctl restart weave');
};

export const guide = { add, remove, restart };
