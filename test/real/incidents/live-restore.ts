import { expect } from 'vitest';
import { addressOf, inWeaveDns, startCommand, startContainer } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { scriptFile, unitFile, unitWith, waitForCluster } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import {
  ask,
  expectMentions,
  expectNoAnswer,
  type Incident,
  runOnAll,
  startOn,
  waitUntilReaches,
  waitUntilReachesName,
} from '../incident.ts';

/** With live-restore, weave outlives a restart of Docker on h2, and keeps Docker's old socket. */
export const liveRestore: Incident = {
  peers: 2,
  play: async (site) => {
    const h2 = site.host(2);
    const launch = `${scriptFile} launch --no-restart $PEERS`;
    const unit = unitWith({ Type: 'oneshot', RemainAfterExit: 'yes', ExecStartPre: [], ExecStart: launch });
    for (const host of site.peers) await host.write(unitFile, unit.replace('Requires=', 'Wants='));
    await runOnAll(site.peers, 'systemctl daemon-reload; systemctl restart weave');
    await waitForCluster(site.peers);
    const c1 = await startOn(site, 1);
    await startOn(site, 2);
    const stopped = await startContainer(h2, 'stopped', { by: 'plugin' });
    await waitUntilReachesName(c1, 'stopped');
    await startContainer(h2, 'drained', { by: 'plugin' });
    await waitUntilReachesName(c1, 'drained');
    await h2.run('docker stop -t 0 stopped; weave dns-remove drained');
    await h2.run(`sed -i 's/}/, "live-restore": true}/' /etc/docker/daemon.json; systemctl reload docker`);
    await waitUntil('live-restore is on', () =>
      h2.succeeds("docker info -f '{{.LiveRestoreEnabled}}' | grep true"),
    );
    await h2.run('systemctl stop docker.socket docker; systemctl start docker');

    await waitUntilReachesName(c1, 'c2');
    expect(await h2.succeeds(`timeout 30 ${startCommand('by-proxy')}`)).toBe(false);
    await waitUntilReaches(c1, await addressOf(await startContainer(h2, 'by-plugin', { by: 'plugin' })));
    await expectNoAnswer(c1, inWeaveDns('by-plugin'));

    expectMentions(await ask(site, 'status', 3), 'h2', 'Docker', /restart/i);
    expectMentions(await ask(site, 'traffic c1 by-plugin:80', 0, 3), /dns-add|restart/i);

    await h2.run('docker start stopped');
    await waitUntilReaches(c1, await addressOf(stopped));
    await runChange(site.operator, ['restart', 'h2']);
    await waitUntilReachesName(c1, 'by-plugin');
    await waitUntilReachesName(c1, 'stopped');
    await expectNoAnswer(c1, inWeaveDns('drained'));
  },
};
