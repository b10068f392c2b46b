import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Host } from './hosts.ts';

type End = { readonly net: string; readonly address: string };

/** One kind of traffic at the host `on`. */
export type Way = {
  readonly on: string;
  readonly from: End;
  readonly to: End;
  readonly protocol: string;
  readonly port: number;
  /** `bridged`: from a container across weave's bridge. `routed`: from a container elsewhere. `peer`: from the other host. */
  readonly kind: 'bridged' | 'routed' | 'peer' | 'other';
};

/** Names a way, for a comparison that people can read. */
export const describeWay = ({ on, from, to, port, protocol }: Way): string =>
  `on ${on}: ${from.address} to ${to.address}:${port}/${protocol}`;

const waysAt = (host: Host, other: Host): readonly Way[] => {
  const onHost = (address: string) => ({ net: host.net, address });
  const outside = (address: string) => ({ net: host.nets.outside, address });
  const container = { net: host.nets.container, address: host.container };
  const onDocker = { ...container, address: '172.17.0.2' };
  const usual = ['tcp/80', 'tcp/8080', 'udp/5000'];
  const weavePorts = ['tcp/6783', 'udp/6783', 'udp/6784', 'tcp/8080'];
  const rows: readonly [Way['kind'], End, End, string[]][] = [
    ['bridged', container, { net: other.nets.container, address: other.container }, usual],
    ['bridged', container, { net: other.net, address: other.exposed }, usual],
    ['routed', container, onHost(host.exposed), [...usual, 'tcp/22']],
    ['routed', container, outside('10.0.0.98'), usual],
    ['routed', onDocker, outside('10.0.0.99'), [...usual, 'udp/53']],
    ['routed', onDocker, onHost('172.17.0.1'), usual],
    ['routed', onDocker, onHost(host.address), ['udp/53', 'tcp/53']],
    ['other', onHost(host.exposed), container, usual],
    ['other', outside('10.0.0.98'), container, usual],
    ['other', outside('10.0.0.99'), onHost(host.address), [...weavePorts, 'udp/53']],
    ['peer', outside(other.address), onHost(host.address), weavePorts],
  ];
  return rows.flatMap(([kind, from, to, services]) =>
    services.map((service) => {
      const [protocol = '', port] = service.split('/');
      return { on: host.address, kind, from, to, protocol, port: Number(port) };
    }),
  );
};

/** Returns the MAC addresses that `host.sh` gives out. ARP knows no ports, so a sample that needed it would judge no rule for ports. */
const neighbours = (hosts: readonly Host[]) => {
  const onWeave = (link: string) =>
    hosts.flatMap(({ container, exposed }, at) => [
      `${container} dev ${link} lladdr 02:00:00:00:0${at + 1}:03`,
      `${exposed} dev ${link} lladdr 02:00:00:00:0${at + 1}:01`,
    ]);
  return Object.fromEntries(
    hosts.flatMap(({ net, nets }) => [
      [net, [...onWeave('weave'), '172.17.0.2 dev docker0 lladdr 02:00:00:00:00:04']],
      [nets.container, [...onWeave('ethwe'), '172.17.0.1 dev eth0 lladdr 02:00:00:00:00:02']],
    ]),
  );
};

/** Sends a sample of traffic to, from and through two hosts, and returns the ways that are refused. */
export const findRefusedWays = async (hosts: readonly [Host, Host]): Promise<readonly Way[]> => {
  const ways = [...waysAt(hosts[0], hosts[1]), ...waysAt(hosts[1], hosts[0])];
  const given = JSON.stringify({ ways, neighbours: neighbours(hosts) });
  const { stdout } = await promisify(execFile)('python3', [join(import.meta.dirname, 'try-ways.py'), given]);
  const isOpen: readonly boolean[] = JSON.parse(stdout);
  return ways.filter((_, at) => !isOpen[at]);
};
