import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commandLine } from '../../../source/remote/command.ts';
import { weaveReset } from '../../../source/remote/weave.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

it.each([
  [null, ''],
  ['DOCKERHUB_USER=registry.example:5000/net\n', 'registry.example:5000/net'],
  [' WEAVE_VERSION = "2.8.9" \r\nDOCKER_API_VERSION=1.44', '2.8.9 1.44'],
  ["IPTABLES_BACKEND=nft\nIPTABLES_BACKEND='legacy'\n", 'legacy'],
  ['DOCKERHUB_USER=old\nDOCKERHUB_USER=\n', ''],
  ['#DOCKERHUB_USER=old\nWEAVE_PASSWORD=secret\n', ''],
  ['DOCKERHUB_USER="a b"\nWEAVE_VERSION=$(id)\nDOCKER_API_VERSION=*\nIPTABLES_BACKEND=-v\n', ''],
])('with the environment file %j, weave gets %j', (text, values) => {
  const { path, remove } = temporaryFolder();
  onTestFinished(remove);
  const peer = inventoryPeer({ weave: join(path, 'weave'), environmentFile: join(path, 'settings') });
  const variables = '$DOCKERHUB_USER $WEAVE_VERSION $DOCKER_API_VERSION $IPTABLES_BACKEND $WEAVE_PASSWORD';
  writeFileSync(peer.weave, `#!/bin/sh\necho "$@"; echo ${variables}\n`, { mode: 0o755 });
  if (text !== null) writeFileSync(peer.environmentFile, text);
  writeFileSync(join(path, 'systemctl'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const line = commandLine(weaveReset(peer), { sudo: false });
  expect(
    execFileSync('sh', ['-c', line], { encoding: 'utf8', env: { PATH: `${path}:${process.env.PATH}` } }),
  ).toBe(`reset\n${values}\n`);
});
