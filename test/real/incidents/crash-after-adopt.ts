import { expect } from 'vitest';
import { addressOf, startContainer } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { environmentFile, labVariables, unitFile, waitForCluster } from '../../../scripts/lab/weave.ts';
import { runChange } from '../confirm-steps.ts';
import {
  ask,
  expectNoAnswer,
  type Incident,
  runOnAll,
  startOn,
  waitUntilReaches,
  waitUntilReachesName,
} from '../incident.ts';

/** Weave was launched by hand, so Docker has restarted it after a crash. After `adopt` the unit must do that. */
export const crashAfterAdopt: Incident = {
  peers: 3,
  play: async (site) => {
    const [h2, h3] = [site.host(2), site.host(3)];
    await runOnAll(
      site.peers,
      `systemctl disable --now weave; rm ${unitFile} ${environmentFile}; systemctl daemon-reload
      ${labVariables.join(' ')} weave launch ${site.peers.map(({ address }) => address).join(' ')}`,
    );
    await waitForCluster(site.peers);
    const c1 = await startOn(site, 1);
    const [onH2, onH3] = [await addressOf(await startOn(site, 2)), await addressOf(await startOn(site, 3))];
    await runChange(site.operator, ['adopt']);

    const routerPid = "$(docker inspect -f '{{.State.Pid}}' weave)";
    for (const signal of ['KILL', 'ABRT']) {
      await h2.run(`pid=${routerPid}; kill -${signal} $pid; while kill -0 $pid; do sleep 0.1; done`);
      await waitUntilReaches(c1, onH2);
    }

    // A unit that is due to restart is `activating`, and never `inactive`.
    for (const [host, verb, address] of [
      [h2, 'stop', onH2],
      [h3, 'reset', onH3],
    ] as const) {
      await host.run(`weave ${verb}`);
      await waitUntil(`the unit has ended after weave ${verb}`, () =>
        host.succeeds('systemctl is-active weave | grep -x inactive'),
      );
      await expectNoAnswer(c1, address);
    }
    await h3.run('systemctl start weave');

    // The console must understand a unit that keeps trying, and get past it.
    await h2.run(`
      dd if=/dev/zero bs=8k count=1 conv=notrunc of="$(docker inspect -f '{{range .Mounts}}{{.Source}}{{end}}' weavedb)/weavedata.db"
      if systemctl start weave; then exit 1; fi`);
    await waitUntil('status names the cause between two starts', async () =>
      JSON.stringify(await site.operator.findings('status')).includes('weavedata.db: invalid database'),
    );
    await runChange(site.operator, ['reset', 'h2']);
    await startContainer(h2, 'late');
    await waitUntilReachesName(c1, 'late');

    await runChange(site.operator, ['remove', 'h3']);
    expect(await h3.run('systemctl show -p ActiveState weave')).toContain('inactive');
    await ask(site, 'status', 0);
  },
};
