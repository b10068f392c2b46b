import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildView } from '../../../source/cluster/build-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { hosts } from '../../support/cluster/mesh.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const systemctl = 'echo LoadState=not-found';
const docker = (containers: string, plugins = '') =>
  `case $1 in inspect) exit 1 ;; ps) echo '${containers}' ;; plugin) echo '${plugins}' ;; esac`;

it.each<[string, Record<string, string>, string | null]>([
  ['a pod of Kubernetes', { systemctl, docker: docker('k8s_weave_weave-net-x7') }, 'kubernetes'],
  ["Docker's plugin", { systemctl, docker: docker('', 'weaveworks/net-plugin:latest true') }, 'plugin'],
  ['a disabled plugin', { systemctl, docker: docker('', 'weaveworks/net-plugin:latest false') }, null],
  ['no systemctl', { docker: docker('') }, 'no-systemd'],
  ['a fresh host', { systemctl, docker: docker('') }, null],
])(
  'recognises what runs weave, and reports it if changes are not supported there: %s',
  (_, stubs, platform) => {
    const host = stubHost(stubs, { without: 'systemctl' in stubs ? [] : ['systemctl'] });
    onTestFinished(host.remove);
    const peer = inventoryPeer({ environmentFile: join(host.folder, 'etc/weave') });
    const read = readHostFacts(host.run(readHostCommand(peer, 'salt')).stdout, peer.environmentFile);
    expect(read).toMatchObject({ facts: { setup: { platform } } });
    const view = buildView('prod', hosts(1, 'facts' in read ? { 0: read.facts } : {}), { now: 1000 });
    expect(collectFindings(view).some(({ id }) => id === 'unsupported-setup')).toBe(platform !== null);
  },
);
