import { startContainer } from '../../../scripts/lab/containers.ts';
import { runChange } from '../confirm-steps.ts';
import { ask, expectMentions, type Incident, startOn, waitUntilReachesName } from '../incident.ts';

/** A start that fails after the router is launched, and then a database that a power cut has damaged. */
export const failedStart: Incident = {
  peers: 3,
  play: async (site) => {
    const h2 = site.host(2);
    const [c1] = await Promise.all([startOn(site, 1), startOn(site, 3)]);
    const dropIn = '/run/systemd/system/weave.service.d';
    await h2.run(`
      systemctl stop weave
      mkdir -p ${dropIn}
      printf '[Service]\\nExecStartPre=/bin/false\\n' >${dropIn}/fail.conf
      systemctl daemon-reload
      if systemctl start weave; then exit 1; fi
      rm -r ${dropIn}
      systemctl daemon-reload`);
    expectMentions(await ask(site, 'status', 3), 'The unit has failed on h2, but weave runs');
    await runChange(site.operator, ['restart', 'h2']);
    await startOn(site, 2);

    await h2.run(`
      systemctl stop weave
      dd if=/dev/zero bs=8k count=1 conv=notrunc of="$(docker inspect -f '{{range .Mounts}}{{.Source}}{{end}}' weavedb)/weavedata.db"
      if systemctl start weave; then exit 1; fi`);
    const { findings } = await site.operator.findings('status');
    expectMentions(JSON.stringify(findings), 'weavedata.db: invalid database', 'weave-console reset h2');
    expectMentions(await ask(site, 'plan reset h2', 0), 'invalid database');
    await runChange(site.operator, ['reset', 'h2']);
    await startContainer(h2, 'late');
    await waitUntilReachesName(c1, 'late');
  },
};
