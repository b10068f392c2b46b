import { hostRef, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { Lookup } from '../../cluster/connection/connection-test.ts';
import type { ConnectionRequest } from '../../cluster/connection/request.ts';
import { currentContainers } from '../../cluster/containers/listing.ts';
import { hostPart } from '../../host/address.ts';
import type { HostDns } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { Diagnosis } from './diagnosis.ts';

// WeaveDNS answers for its own domain, and forwards all other names to the name servers of its host.

const DOCKER_RESOLVER = '127.0.0.11';
const SYSTEMD_RESOLVER = '127.0.0.53';

function isWeaveDns({ listenAddress, localAddresses }: HostDns, server: string | null): boolean {
  if (listenAddress === null || server === null) return false;
  return /^(?:0\.0\.0\.0)?:/.test(listenAddress)
    ? localAddresses.includes(server)
    : hostPart(listenAddress) === server;
}

function isOutsideName({ domain }: HostDns, name: string): boolean {
  const plain = name.replace(/\.$/, '');
  return plain.includes('.') && !plain.endsWith(`.${domain}`);
}

/** Says where weaveDNS has forwarded a lookup, and what to check there; null if it has not forwarded it. */
export function explainForwarding(
  { peers }: ClusterView,
  { from: { host, container }, name }: ConnectionRequest,
  { result, server }: Lookup,
): Pick<Diagnosis, 'because' | 'remedy'> | null {
  const peer = peers.find(({ id }) => id === host);
  const dns = peer && knownValue(currentContainers(peer.host))?.dns;
  const asked = server === DOCKER_RESOLVER ? ((container.partner ?? container).nameServers ?? []) : [server];
  if (!dns || !asked.some((one) => isWeaveDns(dns, one))) return null;
  // WeaveDNS has no error for a name of its own, so one comes from a search domain.
  if (result !== 'failed' && !isOutsideName(dns, name)) return null;

  const file = msg`/etc/resolv.conf on ${hostRef(host)}`;
  const lead =
    server === DOCKER_RESOLVER ? "That is Docker's resolver. It asks weaveDNS" : 'That is weaveDNS';
  const { upstream } = dns;
  if (upstream?.length === 0)
    return {
      because: `${lead}, which has no server for names outside ${dns.domain}.`,
      remedy: msg`Add a name server to ${file}.`,
    };
  const servers = upstream?.join(' and ') ?? 'the name servers';
  return {
    because: msg`${lead}, which forwards names outside ${dns.domain} to ${servers} from ${file}.`,
    remedy: upstream?.includes(SYSTEMD_RESOLVER)
      ? msg`Check systemd-resolved on ${hostRef(host)}, and the servers that resolvectl status lists there.`
      : msg`Check ${servers}, or correct ${file}.`,
  };
}
