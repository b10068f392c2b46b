import { expect, it, onTestFinished } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

it('a change reads the attributes of the environment file and of the unit', () => {
  const host = stubHost({
    id: 'echo 0',
    systemctl: "printf '%s\\n' LoadState=loaded FragmentPath={}/weave.service",
    rmdir: 'echo Operation not permitted >&2; exit 1',
  });
  onTestFinished(host.remove);
  const paths = [host.write('env', 'PEERS=10.0.0.1\n'), host.write('weave.service', '[Service]\n')];
  const read = readHostFacts(
    host.run(readHostCommand(inventoryPeer({ environmentFile: paths[0] }), 's', {})).stdout,
  );
  const files = read.kind === 'facts' ? knownValue(read.facts.protectedFiles) : undefined;
  expect(
    files?.map(({ path }) => path),
    'The probe must add each file that it reads to $regular_files',
  ).toEqual(paths);
});
