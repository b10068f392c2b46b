import { expect } from 'vitest';
import { inWeaveDns, whoAnswers } from '../../../scripts/lab/containers.ts';
import { waitUntil } from '../../../scripts/lab/processes.ts';
import { confirmSteps, runChange } from '../confirm-steps.ts';
import { ask, expectMentions, type Incident, startOn, waitUntilReachesName } from '../incident.ts';
import { REQUIRES_WEAVE, runsContainer, writeUnits } from '../units.ts';

const SLEEPS = ['[Service]', 'ExecStart=/bin/sleep infinity'];
const oneshot = (script: string) => ['[Service]', 'Type=oneshot', `ExecStart=/bin/sh -c '${script}'`];

/** The ways in which public units depend on weave. */
const RUNNING = {
  'shop.service': [...REQUIRES_WEAVE, ...runsContainer('shop'), 'Restart=always'],
  'bound@a\\x2db.service': [
    'BindsTo=shop.service',
    'After=shop.service',
    ...SLEEPS,
    'ExecStartPre=/bin/systemctl is-active shop',
  ],
  'apps.target': [...REQUIRES_WEAVE, 'Wants=part.service paused.service inner.service'],
  'part.service': [
    'PartOf=apps.target',
    'Requires=config.service',
    'After=config.service',
    ...SLEEPS,
    'ExecStartPre=/bin/rm /run/config',
  ],
  'till.service': ['After=weave.service', ...runsContainer('till'), 'Restart=always', 'RestartSec=5'],
  'eager.service': [
    'Wants=weave.service',
    'After=weave.service',
    ...runsContainer('eager'),
    'Restart=always',
  ],
  'report.timer': ['[Timer]', 'OnActiveSec=1', 'AccuracySec=1'],
};

const OTHERS = {
  'inner.service': ['PartOf=apps.target', 'RefuseManualStart=yes', ...SLEEPS],
  'config.service': oneshot('touch /run/config'),
  'paused.service': ['PartOf=apps.target', ...SLEEPS],
  'report.service': [...REQUIRES_WEAVE, ...oneshot('echo ran >>/root/reports'), 'RemainAfterExit=yes'],
};

/** Whatever survives `systemctl restart weave` must survive a restart by the console, even one that is killed. */
export const asByHand: Incident = {
  peers: 2,
  user: 'ops',
  play: async (site) => {
    const [client, host, { operator }] = [await startOn(site, 1), site.host(2), site];
    await writeUnits(host, { ...RUNNING, ...OTHERS });
    const units = Object.keys(RUNNING)
      .map((name) => `'${name}'`)
      .join(' ');
    const containers = ['shop', 'till', 'eager'];
    const survivors = async () => ({
      units: (await host.attempt(`systemctl is-active ${units} inner`)).stdout.trim().split('\n'),
      answers: await Promise.all(containers.map((name) => whoAnswers(client, inWeaveDns(name)))),
    });
    const all = { units: Array(Object.keys(RUNNING).length + 1).fill('active'), answers: containers };
    await host.run(`systemctl start ${units}`);
    await expect.poll(survivors).toEqual(all);
    await host.run('systemctl restart weave');
    await expect.poll(survivors, { message: 'by hand' }).toEqual(all);

    await host.run(
      `systemctl stop paused; rm /root/reports; weave dns-add shop -h ${inWeaveDns('orders')}; weave dns-add till -h ${inWeaveDns('pay')}`,
    );
    const expectAsBefore = async () => {
      await expect.poll(survivors).toEqual(all);
      for (const name of ['orders', 'pay']) await waitUntilReachesName(client, name);
      expect(await host.succeeds('systemctl is-active paused'), 'a stopped unit was started').toBe(false);
      expect(await host.succeeds('test -e /root/reports'), "a timer's work was repeated").toBe(false);
    };
    expectMentions(
      await ask(site, 'plan restart h2', 0),
      /Restarts (?=.*apps.target)(?=.*bound@).*part.service/,
      /Disconnects .*till.service/,
    );
    expectMentions(
      await ask(site, 'plan remove h2', 3),
      /report.timer when it is triggered/,
      /systemctl stop .*eager.service/,
    );

    const screen = operator.open(['restart', 'h2']);
    confirmSteps(screen, operator).catch(() => {});
    await waitUntil(
      'the job has begun',
      () => host.succeeds('test -e /var/lib/weave-console/units'),
      300,
    ).finally(() => screen.kill());
    await host.run('flock /var/lib/weave-console/lock.running true');
    await expectAsBefore();
    await runChange(operator, ['resume']);

    await runChange(operator, ['restart', '--together']);
    await expectAsBefore();
  },
};
