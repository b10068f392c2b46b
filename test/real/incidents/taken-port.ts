import { waitUntil } from '../../../scripts/lab/processes.ts';
import { webImage } from '../../../scripts/lab/template.ts';
import { runChange } from '../confirm-steps.ts';
import { ask, expectMentions, type Incident } from '../incident.ts';

/** Another program has taken port 53 while weave was stopped. On 127.0.0.53, where systemd-resolved has it, that does no harm. */
export const takenPort: Incident = {
  peers: 2,
  version: '2.8.1',
  play: async (site) => {
    const h2 = site.host(2);
    const listenAt = async (address: string) => {
      await h2.run(`docker run -d --name other --net host ${webImage} busybox httpd -f -p ${address}`);
      await waitUntil('port 53 is open', async () => (await h2.run('ss -lnt')).includes(':53 '));
    };
    await h2.run('systemctl stop weave');
    await listenAt('53');
    expectMentions(await ask(site, 'plan restart h2', 3), '53/tcp');
    await h2.run('! systemctl start weave');
    expectMentions(await ask(site, 'plan restart h2', 3), '53/tcp');

    await h2.run('docker rm -f other');
    await listenAt('127.0.0.53:53');
    await runChange(site.operator, ['restart', 'h2']);
  },
};
