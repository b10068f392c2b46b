import { ok } from 'node:assert';
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { Host } from '../../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../../scripts/lab/processes.ts';
import { importPrograms } from '../../../scripts/lab/template.ts';
import { HOOKS_FOLDER, type HookName, hookPath } from '../../../source/host/hooks.ts';
import { confirmSteps, runChange } from '../confirm-steps.ts';
import { Etcd } from '../etcd.ts';
import type { Incident } from '../incident.ts';
import type { Site } from '../site.ts';

/** Installs an example of the manual, as it is printed, on all peers. */
async function installExample({ peers }: Site, title: string, names: readonly HookName[]): Promise<void> {
  const section = readFileSync('docs/changes/hooks.md', 'utf8').split(`## Example: ${title}\n`)[1] ?? '';
  const script = /```sh\n(.*?)```/s.exec(section)?.[1];
  ok(script, `The manual has no example for ${title}.`);
  await onAll(peers, async (host) => {
    await host.run(`mkdir -p ${HOOKS_FOLDER}`);
    for (const name of names) await host.write(hookPath(name), script);
    await host.run(`chmod 755 ${HOOKS_FOLDER}/*`);
  });
}

const restartAll = ({ operator }: Site) => runChange(operator, ['restart', '--all']);

/** With the manual's hooks, etcd's leader hands over before its weave stops. */
export const etcdHooks: Incident = {
  peers: 3,
  user: 'ops',
  play: async (site) => {
    const etcd = await Etcd.start(site);
    const without = await etcd.longestPause(() => restartAll(site));
    await etcd.waitUntilServing();
    await installExample(site, 'etcd', ['ready', 'before-stop']);
    const withHooks = await etcd.longestPause(() => restartAll(site));
    site.operator.note(
      `the longest pause was ${without.toFixed(1)} s without hooks, and ${withHooks.toFixed(1)} s with them`,
    );
    const outputs = site.operator
      .journal()
      .flatMap((entry) => (entry.kind === 'outcome' ? entry.output : []));
    expect(outputs.join('\n')).toContain('Leadership transferred');
    await etcd.waitUntilServing();
    await etcd.expectNoWriteLost();
  },
};

const WEB_UNIT = `[Unit]
Requires=weave.service
After=weave.service
[Service]
ExecStartPre=-/usr/bin/env docker rm -f web
ExecStart=/usr/bin/env docker -H unix:///var/run/weave/weave.sock run --name web -p 8080:80 -v /srv/web:/web web busybox httpd -f -h /web
ExecStop=/usr/bin/env docker stop -t 1 web
`;

const balancerConfig = (peers: readonly Host[]): string => `global
  stats socket :9999 level admin
defaults
  mode http
  timeout connect 2s
  timeout client 10s
  timeout server 10s
listen web
  bind :80
${peers.map(({ name, address }) => `  server ${name} ${address}:8080 check\n`).join('')}`;

/** Sends five requests a second, without waiting for their answers. */
const CLIENT = `while sleep 0.2; do curl -s -m 10 -o /dev/null -w '%{http_code}\\n' http://127.0.0.1/ >>/root/answers & done\n`;

/** Starts a web server on each peer, under a unit that stops with weave, and HAProxy with a client on another host. */
async function startBalancer(site: Site) {
  const balancer = site.host(site.peers.length + 1);
  await onAll(site.peers, async (host) => {
    await importPrograms(host, 'web', []);
    await host.write('/etc/systemd/system/web.service', WEB_UNIT);
    await host.run(`echo '${balancer.address} balancer' >>/etc/hosts
      mkdir -p /srv/web; hostname >/srv/web/index.html; systemctl daemon-reload; systemctl start web`);
    await waitUntil(`${host.name} serves`, () => balancer.succeeds(`curl -sf -m 2 ${host.address}:8080`));
  });
  await balancer.write('/etc/haproxy/haproxy.cfg', balancerConfig(site.peers));
  await balancer.write('/root/client', CLIENT);
  await balancer.run('systemctl start haproxy; systemd-run sh /root/client');
  const untilState = ({ name }: Host, state: string) =>
    waitUntil(
      `HAProxy has ${name} as ${state}`,
      () =>
        balancer.succeeds(
          `bash -c 'exec 3<>/dev/tcp/127.0.0.1/9999; echo show stat >&3; cat <&3' | grep ^web,${name}, | cut -d, -f18 | grep -xE '${state}'`,
        ),
      300,
    );
  const failuresDuring = async (what: string, work: () => Promise<void>): Promise<number> => {
    await balancer.run(': >/root/answers');
    await work();
    await onAll(site.peers, (host) => untilState(host, 'UP'));
    const answers = (await balancer.run('cat /root/answers')).split('\n');
    const failed = answers.filter((code) => code !== '200').length;
    site.operator.note(`${failed} of ${answers.length} requests failed ${what}`);
    return failed;
  };
  return { untilState, failuresDuring };
}

/** With the manual's hooks no request fails, and a host returns to HAProxy although its console is killed. */
export const haproxyHooks: Incident = {
  peers: 3,
  hasNewHost: true,
  user: 'ops',
  play: async (site) => {
    const { operator } = site;
    const { untilState, failuresDuring } = await startBalancer(site);
    expect(await failuresDuring('without hooks', () => restartAll(site))).toBeGreaterThan(0);
    await installExample(site, 'HAProxy', ['before-stop', 'after-start']);
    expect(await failuresDuring('with hooks', () => restartAll(site))).toBe(0);

    const killConsoleInTurn = async () => {
      const screen = operator.open(['restart', '--all']);
      confirmSteps(screen, operator).catch(() => {});
      await untilState(site.host(2), 'DRAIN.*|DOWN.*').finally(() => screen.kill());
    };
    expect(await failuresDuring('with a killed console', killConsoleInTurn)).toBe(0);
    await runChange(operator, ['resume']);
  },
};
