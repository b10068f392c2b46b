import type { Host } from './host.ts';
import { onAll, waitUntil } from './processes.ts';

export const scriptFile = '/usr/local/bin/weave';
export const unitFile = '/etc/systemd/system/weave.service';
export const environmentFile = '/etc/sysconfig/weave';

/** The variables of every lab: not every kernel can do fast datapath, and no host can ask for a newer release. */
export const labVariables = ['WEAVE_NO_FASTDP=1', 'CHECKPOINT_DISABLE=1'];

/** Settings of a unit's section [Service]. A list repeats its setting, so an empty one leaves it out. */
export type Service = Readonly<Record<string, string | readonly string[]>>;

const usualService: Service = {
  EnvironmentFile: `-${environmentFile}`,
  ExecStartPre: `${scriptFile} launch --no-restart $PEERS`,
  ExecStart: '/usr/bin/docker attach weave',
  ExecStop: `${scriptFile} stop`,
};

export const fileOf = (lines: readonly string[]): string => `${lines.join('\n')}\n`;

/** The text of the usual unit, with these settings in place of its own. */
export const unitWith = (service: Service = {}, target = 'multi-user.target'): string =>
  fileOf([
    ...['[Unit]', 'Description=Weave Net', 'Requires=docker.service', 'After=docker.service'],
    '[Service]',
    ...Object.entries({ ...usualService, ...service }).flatMap(([name, values]) =>
      [values].flat().map((value) => `${name}=${value}`),
    ),
    ...['[Install]', `WantedBy=${target}`],
  ]);

/** The lines of `weave status connections`, or null if weave doesn't answer. */
export const connectionsOf = async (host: Host): Promise<string[] | null> => {
  const { code, stdout } = await host.attempt('curl -fsS -m 10 127.0.0.1:6784/status/connections');
  return code === 0 ? stdout.split('\n') : null;
};

export const waitForLinks = (host: Host, count: number): Promise<void> =>
  waitUntil(`weave on ${host.name} has ${count} links`, async () => {
    const connections = await connectionsOf(host);
    return connections?.filter((line) => line.includes(' established ')).length === count;
  });

/** Waits until a peer knows this many peers, itself included. A dead one stays known for a while after its links end. */
export const waitForKnownPeers = (host: Host, count: number): Promise<void> =>
  waitUntil(`weave on ${host.name} knows ${count} peers`, async () => {
    const { code, stdout } = await host.attempt('curl -fsS -m 10 127.0.0.1:6784/status');
    return code === 0 && Number(/^ *Peers: (\d+)/m.exec(stdout)?.[1]) === count;
  });

/** Waits until weave on this host has run for 5 s, if it runs. Until then, the console skips some checks. */
export const waitUntilStarted = (host: Host): Promise<void> =>
  waitUntil(`weave on ${host.name} has run for 5 s`, async () => {
    const { stdout } = await host.attempt("docker ps --filter 'name=^/?weave$' --format '{{.Status}}'");
    return !/^Up (Less than a second|[1-4] seconds?)/.test(stdout);
  });

/** Waits until each of these peers has a link to all others, and the IP range is divided. */
export const waitForCluster = async (peers: readonly Host[]): Promise<void> => {
  await onAll(peers, (host) => waitForLinks(host, peers.length - 1));
  for (const host of peers) await host.run('curl -fsS -m 120 127.0.0.1:6784/ring');
};
