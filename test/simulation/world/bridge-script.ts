import { crc32 } from 'node:zlib';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { listContainers } from '../../../source/demo/programs/docker-containers.ts';
import { linkName } from '../../../source/demo/programs/network.ts';
import type { Container } from '../../../source/demo/world/host.ts';
import { type Host, runningWeaver } from '../../../source/demo/world/host.ts';
import { fellBackAt, ipsecPeers, macOf, usesFastdp } from '../../../source/demo/world/transport.ts';
import { hostPart, withoutPrefix } from '../../../source/host/address.ts';

const list = (items: readonly string[]): string => items.join() || '-';
const shortId = ({ id }: { readonly id: string }): string => id.slice(0, 12);

const firewall = ({ path: { blockingRule: rule, hasWeaveRules } }: Host): string => {
  if (rule) return `rule ${rule.chain} ${rule.position} ${rule.target}`;
  return hasWeaveRules ? 'accepts' : 'policy';
};

const digest = (host: Host): string => `${crc32(JSON.stringify([firewall(host), host.path.firewalld]))} 100`;

/** Returns the lines of `probe/ipsec.sh`. */
function ipsecFields({ host, world }: Machine): readonly string[] {
  const weaver = runningWeaver(host);
  if (!weaver || weaver.hung || weaver.options.password === null || !host.path.hasFastdp) return [];
  const links = [...weaver.ends].filter(({ link }) => link.established);
  const states = links.map((end) => {
    const [ip, covered] = [hostPart(end.address), ipsecPeers(host)];
    const without = covered && !usesFastdp(world, end) ? 'unset' : 'unmarked';
    return `firewall-ipsec-link ${covered?.includes(ip) ? 'whole' : without} ${ip}`;
  });
  return ['firewall-ipsec yes', ...states];
}

/** Lists every name of this peer in weaveDNS, and the host names of the containers that have one. */
function nameFields({ containers, path }: Host): readonly string[] {
  const named = containers.filter(({ dnsNames }) => dnsNames.length > 0);
  const entries = [
    ...named.flatMap((one) =>
      one.dnsNames.map((name) => `${shortId(one)} ${withoutPrefix(one.addresses[0] ?? '0.0.0.0')} ${name}`),
    ),
    ...path.foreignNames.map(
      ({ owner, address, name }) => `${owner.replace(/^([0-9a-f]{12})[0-9a-f]+$/, '$1')} ${address} ${name}`,
    ),
  ];
  return [
    ...named.map((one) => `host-name ${shortId(one)} ${one.dnsNames[0]}.`),
    ...entries.map((entry) => `dns-entry ${entry}`),
    `dns-entries ${entries.length}`,
  ];
}

/** Returns the lines that `probe/bridge.sh` prints, without their `= `. `extras`: what a change asks for. */
export const bridgeFields = (machine: Machine, extras = ''): readonly string[] => {
  const withDetails = extras.includes('attached');
  const { host } = machine;
  const { bridge, path, containers } = host;
  const weaver = runningWeaver(host);
  const answers = weaver?.hung === false;
  const attached = containers.filter(({ link }) => link !== null).toReversed();
  const unlinked = containers.filter(
    ({ link, pid, addresses, method }) => answers && !link && pid && addresses[0] && method !== 'plugin',
  );
  const others = listContainers(machine).filter(({ id }) => attached.every((one) => one.id !== id));
  const ids = (field: string, some: typeof others) =>
    some.length > 0 ? [[field, ...some.map(shortId)].join(' ')] : [];
  const describe = (one: Container) =>
    [
      `attached-container ${shortId(one)} ${one.name} ${one.method}`,
      one.link === 'ok' ? 'ok' : `${one.link}:${linkName(one)}`,
      withDetails ? one.restartPolicy : '?',
      list(one.addresses),
      answers ? `${list(one.dnsNames)} ${list(one.removedDnsNames)}` : '? -',
    ].join(' ');
  return [
    ...(weaver ? [`firewall ${firewall(host)}`, `firewall-digest ${digest(host)}`] : []),
    ...(weaver && path.firewalld ? ['firewall-unjudged firewalld'] : []),
    ...ipsecFields(machine),
    ...(answers ? path.foreignNames : []).map(
      ({ owner, address, name }) => `foreign-name ${owner} ${address} ${name}`,
    ),
    ...(bridge === null && path.hasRouterLink ? ['router-link vethwe-bridge off-bridge'] : []),
    `bridge ${bridge === null ? 'missing' : `${path.isBridgeUp ? 'up' : 'down'} ${path.mtu}`}`,
    ...(bridge !== null && path.hasFastdp ? ['bridge-kind bridged_fastdp'] : []),
    `conntrack ${path.conntrack.count} ${path.conntrack.max}`,
    ...(answers && [...weaver.ends].some((end) => fellBackAt(machine.world, end) !== null)
      ? ['macs-known yes', ...attached.map((one) => `container-mac ${one.name} ${macOf(one)}`)]
      : []),
    ...(weaver ? ['weave-dns 172.17.0.1:53 weave.local yes', 'dns-listeners - 010011AC'] : []),
    ...(answers && extras.includes('names') ? nameFields(host) : []),
    'containers-known yes',
    ...attached.map(describe),
    ...attached.map((one) => `name-servers 172.17.0.1, ${shortId(one)}`),
    ...others
      .filter(({ name }) => !name.startsWith('weave'))
      .toSorted((one, other) => Number(one.pid === null) - Number(other.pid === null))
      .map(
        (one) =>
          `unattached-container ${shortId(one)} ${one.name} ${one.pid === null ? 'stopped' : 'running'}`,
      ),
    ...unlinked.flatMap((one) => [
      `unlinked-container ${shortId(one)} ${one.name} ${list(one.addresses)}`,
      `unlinked-confirmed ${one.id}`,
    ]),
    ...ids(
      'other-containers',
      others.filter(({ pid }) => pid !== null),
    ),
    ...ids(
      'stopped-containers',
      others.filter(({ pid }) => withDetails && pid === null),
    ),
  ];
};
