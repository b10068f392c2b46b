import { inWeaveDns, startContainer } from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../scripts/lab/processes.ts';
import { importPrograms } from '../../scripts/lab/template.ts';
import { exampleBlock } from './examples.ts';
import type { Site } from './site.ts';
import { REQUIRES_WEAVE, writeUnits } from './units.ts';

const WEB_UNIT = [
  ...REQUIRES_WEAVE,
  '[Service]',
  'ExecStartPre=-/usr/bin/env docker rm -f front',
  'ExecStart=/usr/bin/env docker -H unix:///var/run/weave/weave.sock run --name front -p 8080:80 -v /srv/web:/web front busybox httpd -f -h /web',
  'ExecStop=/usr/bin/env docker stop -t 1 front',
];

const backendOf = ({ number }: Host) => `backend${number}`;

/** A page that needs a backend on another host, so that a host without links fails it. Its health check doesn't. */
const pageAsking = (others: readonly Host[]): string => `#!/bin/sh
for backend in ${[...others, ...others].map((host) => inWeaveDns(backendOf(host))).join(' ')}; do
  timeout 3 wget -qO /dev/null http://$backend/hostname && exec printf '\\r\\nok\\n'
done
printf 'Status: 500 No backend\\r\\n\\r\\n'
`;

const LONG_PAGE = `#!/bin/sh
touch /web/begun
until rm /web/finish 2>/dev/null; do sleep 0.5; done
printf '\\r\\nok\\n'
`;

const balancerConfig = (peers: readonly Host[]): string => `${exampleBlock('HAProxy', 'text')}  mode http
  timeout connect 5s
  timeout client 10m
  timeout server 10m
listen web
  bind :80
${peers.map(({ name, address }) => `  server ${name} ${address}:8080 check\n  use-server ${name} if { hdr(server) ${name} }\n`).join('')}`;

/** Sends five requests a second, without waiting for their answers. */
const CLIENT = `while sleep 0.2; do
  echo "$(date +%s.%N) $(curl -s -m 20 -o /dev/null -w '%{http_code}' http://127.0.0.1/cgi-bin/page)" >>/root/answers &
done
`;

/** What the client has experienced: how many requests failed, and the seconds from the first of these to the last. */
type Losses = { readonly failed: number; readonly outage: number };

/** A web site on all peers, behind HAProxy with a client on the site's spare host. */
export class Balancer {
  readonly #site: Site;
  readonly #host: Host;

  private constructor(site: Site) {
    this.#site = site;
    this.#host = site.newHost;
  }

  static async start(site: Site): Promise<Balancer> {
    const { peers, newHost: balancer } = site;
    await onAll(peers, async (host) => {
      await importPrograms(host, 'front', []);
      await startContainer(host, backendOf(host));
      await host.write('/srv/web/index.html', host.name);
      await host.write('/srv/web/cgi-bin/page', pageAsking(peers.filter((peer) => peer !== host)), '755');
      await host.write('/srv/web/cgi-bin/long', LONG_PAGE, '755');
      await writeUnits(host, { 'front.service': WEB_UNIT });
      await host.run(`echo '${balancer.address} balancer' >>/etc/hosts; systemctl enable --now front`);
      await waitUntil(`${host.name} serves`, () =>
        balancer.succeeds(`curl -sf -m 20 ${host.address}:8080/cgi-bin/page`),
      );
    });
    await balancer.write('/etc/haproxy/haproxy.cfg', balancerConfig(peers));
    await balancer.write('/root/client', CLIENT);
    await balancer.run('systemctl start haproxy; systemd-run sh /root/client');
    return new Balancer(site);
  }

  async stateOf({ name }: Host): Promise<string> {
    const stat = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/9999; echo show stat >&3; cat <&3'";
    return (await this.#host.attempt(`${stat} | grep ^web,${name}, | cut -d, -f18`)).stdout.trim();
  }

  untilState(host: Host, state: RegExp): Promise<void> {
    return waitUntil(
      `HAProxy has ${host.name} as ${state}`,
      async () => state.test(await this.stateOf(host)),
      420,
    );
  }

  /** Reloads HAProxy without saving its state, so that it forgets each drain. */
  async reload(): Promise<void> {
    await this.#host.run('systemctl reload haproxy');
  }

  /** Opens a request to a host. Returns a function that lets it end, and tells whether it was answered. */
  async openLongRequest(host: Host): Promise<() => Promise<boolean>> {
    const request = this.#host.attempt(`curl -sf -H 'server: ${host.name}' 127.0.0.1/cgi-bin/long`, {
      seconds: 900,
    });
    await waitUntil(`the long request has reached ${host.name}`, () => host.succeeds('rm /srv/web/begun'));
    return async () => {
      await host.run('touch /srv/web/finish');
      return (await request).code === 0;
    };
  }

  /** Does some work, waits until all peers are in service, and returns what the client has lost meanwhile. */
  async lossesDuring(what: string, work: () => Promise<unknown>): Promise<Losses> {
    await this.#host.run(': >/root/answers');
    await work();
    await onAll(this.#site.peers, (host) => this.untilState(host, /^UP$/));
    const answers = (await this.#host.run('cat /root/answers')).split('\n').map((line) => line.split(' '));
    const times = answers.filter(([, code]) => code !== '200').map(([time]) => Number(time));
    const outage = times.length > 0 ? Math.max(...times) - Math.min(...times) : 0;
    this.#site.operator.note(
      `${times.length} of ${answers.length} requests failed ${what}, within ${outage.toFixed(1)} s`,
    );
    return { failed: times.length, outage };
  }
}
