import { it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { asByHand } from './incidents/as-by-hand.ts';
import { busyCluster } from './incidents/busy-cluster.ts';
import { cannotStart } from './incidents/cannot-start.ts';
import { connectionLimit } from './incidents/connection-limit.ts';
import { crashAfterAdopt } from './incidents/crash-after-adopt.ts';
import { addOnDocker29, createOnDocker29 } from './incidents/docker-29.ts';
import { dockerPrune } from './incidents/docker-prune.ts';
import { downloadAndUpgrade, downloadOfFork } from './incidents/downloads.ts';
import { duplicateAddress } from './incidents/duplicate-address.ts';
import { etcdHooks } from './incidents/etcd-hooks.ts';
import { etcdLateFailure, etcdRestart, etcdStopped, etcdUnhealthy } from './incidents/etcd-quorum.ts';
import { failedStart } from './incidents/failed-start.ts';
import { fullSubnet } from './incidents/full-subnet.ts';
import { haproxyHooks, haproxyLongRequest, haproxyNoLinks, haproxyPatchDay } from './incidents/haproxy.ts';
import { liveRestore } from './incidents/live-restore.ts';
import { lostConsole } from './incidents/lost-console.ts';
import { lostExpose } from './incidents/lost-expose.ts';
import { lostNames } from './incidents/lost-names.ts';
import { manyNames } from './incidents/many-names.ts';
import { namesAtUpgrade } from './incidents/names-at-upgrade.ts';
import { noRegistry } from './incidents/no-registry.ts';
import { oldIptables } from './incidents/old-iptables.ts';
import { onlyLooking } from './incidents/only-looking.ts';
import { ownSettings } from './incidents/own-settings.ts';
import { partialMesh } from './incidents/partial-mesh.ts';
import { replicas } from './incidents/replicas.ts';
import { takenPort } from './incidents/taken-port.ts';
import { twoSubnets } from './incidents/two-subnets.ts';
import { unfitHost } from './incidents/unfit-host.ts';
import { usualLayout } from './layout.ts';
import { chooseIncidents } from './selection.ts';
import { onSite, repeatCommand, Site } from './site.ts';

const incidents = {
  'partial-mesh': partialMesh,
  'two-subnets': twoSubnets,
  'duplicate-address': duplicateAddress,
  'lost-names': lostNames,
  'lost-console': lostConsole,
  'as-by-hand': asByHand,
  replicas,
  'etcd-restart': etcdRestart,
  'etcd-unhealthy': etcdUnhealthy,
  'etcd-stopped': etcdStopped,
  'etcd-late-failure': etcdLateFailure,
  'etcd-hooks': etcdHooks,
  'haproxy-hooks': haproxyHooks,
  'haproxy-patch-day': haproxyPatchDay,
  'haproxy-no-links': haproxyNoLinks,
  'haproxy-long-request': haproxyLongRequest,
  'live-restore': liveRestore,
  'only-looking': onlyLooking,
  'lost-expose': lostExpose,
  'connection-limit': connectionLimit,
  'full-subnet': fullSubnet,
  'docker-prune': dockerPrune,
  'busy-cluster': busyCluster,
  'taken-port': takenPort,
  'names-at-upgrade': namesAtUpgrade,
  'cannot-start': cannotStart,
  'failed-start': failedStart,
  'crash-after-adopt': crashAfterAdopt,
  'unfit-host': unfitHost,
  'many-names': manyNames,
  'old-iptables': oldIptables,
  'add-on-docker-29': addOnDocker29,
  'create-on-docker-29': createOnDocker29,
  'download-of-fork': downloadOfFork,
  'download-and-upgrade': downloadAndUpgrade,
  'no-registry': noRegistry,
  'own-settings': ownSettings,
};

const chosen = chooseIncidents(Object.keys(incidents), manifest.version, process.env.INCIDENTS);

for (const [name, { play, otherRelease, ...layout }] of Object.entries(incidents))
  it.runIf(chosen.includes(name)).concurrent(name, async () => {
    const site = new Site(name, { ...usualLayout, ...layout });
    await onSite(site, [repeatCommand(['incidents'], { INCIDENTS: name })], async () => {
      await site.build([{ otherRelease }]);
      await play(site);
    });
  });
