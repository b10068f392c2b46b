import { execFileSync } from 'node:child_process';
import { appendFileSync, rmSync, symlinkSync, truncateSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { configGap } from '../../../source/host/startup/setup-gaps.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const spoil = {
  pipe: (path: string) => {
    rmSync(path);
    execFileSync('mkfifo', [path]);
  },
  device: (path: string, device = '/dev/zero') => {
    rmSync(path);
    symlinkSync(device, path);
  },
  'file of 100 GB': (path: string) => {
    appendFileSync(path, '# padding\n'.repeat(7_000));
    truncateSync(path, 1e11);
  },
};

/** Reads a host for a change, after `prepare` has got the path of one of its files. */
function read(file: string, prepare: (path: string) => void) {
  const host = stubHost({
    id: 'echo 0',
    systemctl: `[ "$1 $2" != 'show weave.service' ] || printf '%s\\n' LoadState=loaded FragmentPath={}/unit DropInPaths={}/drop-in 'EnvironmentFiles={}/env (ignore_errors=no)'`,
  });
  onTestFinished(host.remove);
  host.write('unit', `[Service]\nExecStart=${host.folder}/weave launch $PEERS\n`);
  host.write('drop-in', '');
  host.write('env', 'PEERS=10.0.0.1\n');
  host.write('weave', '#!/bin/sh\nSCRIPT_VERSION="2.8.1"\n');
  prepare(`${host.folder}/${file}`);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: `${host.folder}/weave` });
  const answer = readHostFacts(host.run(readHostCommand(peer, 's', { starts: true, upgrade: true })).stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  return answer.facts;
}

const kinds = Object.keys(spoil) as (keyof typeof spoil)[];

it.each(['env', 'unit', 'drop-in'].flatMap((file) => kinds.map((kind) => [file, kind] as const)))(
  'ends, and names the limit, if the %s is a %s',
  (file, kind) =>
    expect(configGap(read(file, spoil[kind]))?.because).toMatch(
      /can't be read as a regular file of at most 64 KiB$/,
    ),
);

it.each(['pipe', 'device'] as const)('ends if the weave script is a %s', (kind) =>
  expect(read('weave', spoil[kind]).scriptVersion.known).toBe(false),
);

it('takes a drop-in that is masked', () =>
  expect(configGap(read('drop-in', (path) => spoil.device(path, '/dev/null')))).toBeNull());
