import { execFileSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { releases } from '../../../source/demo/releases.ts';
import type { HostConfig } from '../../../source/host/inventory.ts';
import { inventoryPeer } from '../cluster/inventory-peer.ts';
import { handwork, recordingFile } from './hosts.ts';
import { tour } from './tour.ts';

const [version, first, second, ...sshOptions] = process.argv.slice(2);
const release = releases.find((one) => one === version);
if (release === undefined || first === undefined || second === undefined) {
  console.error(
    `Usage: record.ts ${releases.join('|')} ADDRESS ADDRESS [SSH OPTION...]. See docs/development/decisions/demo.md.`,
  );
  process.exit(2);
}

const login = ({ address }: HostConfig, line: string) => [...sshOptions, `root@${address}`, line];
const run = (peer: HostConfig, line: string) => execFileSync('ssh', login(peer, line), { encoding: 'utf8' });
const peers = [inventoryPeer({ address: first }), inventoryPeer({ address: second })] as const;

for (const peer of peers) {
  if (run(peer, `docker ps -aq && { systemctl cat ${peer.unit} 2>/dev/null || true; }`) === '') continue;
  console.error(
    `${peer.address} has containers or a weave unit. Nothing was changed. Use hosts that you can throw away.`,
  );
  process.exit(2);
}

const answers = await tour({
  release,
  peers,
  shell: (peer, line) => spawn('ssh', login(peer, line)),
  byHand: (peer, work) => run(peer, handwork[work]),
  settle: () => setTimeout(6000),
  stopDocker: (peer) => run(peer, 'systemctl stop docker.service'),
  stopDockerSocket: (peer) => run(peer, 'systemctl stop docker.socket'),
  installOldWeave: (peer) => run(peer, `cp ${peer.weave}-2.8.1 ${peer.weave}`),
});
writeFileSync(recordingFile(release), `${JSON.stringify(answers, null, 1)}\n`);
