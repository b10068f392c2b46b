import { consoleCommand, hostRef, msg } from '../../base/text/message.ts';
import { duplicateAddresses } from '../../cluster/address-holders.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest, Loss } from '../../cluster/connection/connection-test.ts';
import { describeUnstarted } from '../../cluster/containers/listing.ts';
import { describeWaits, FREE_SUBNET, isSubnetFull } from '../../cluster/ipam/address-waits.ts';
import { describeDuplicate } from '../network/container-addresses.ts';
import type { Diagnosis } from './diagnosis.ts';

// Explains the result of a connection test, in which a source container tries to reach a target such as `db:5432`.
// Each `diagnose` function looks for one cause, and returns null if it doesn't apply.

/** Diagnoses a source or target container that still waits for its address, or has failed to start. */
export const diagnoseUnstarted = (
  view: ClusterView,
  { request: { from: source, named: targets }, lookup }: ConnectionTest,
): Diagnosis | null => {
  // A name can stand for several containers. They are to blame only if none has started and DNS found no address.
  const isEveryTargetUnstarted =
    lookup?.result !== 'found' && targets.every(({ container }) => container.unstarted);
  const suspects = isEveryTargetUnstarted ? [source, ...targets] : [source];
  const culprit = suspects.find(({ container }) => container.unstarted);
  const unstarted = culprit?.container.unstarted;
  if (culprit === undefined || unstarted === undefined) return null;
  const { host, container } = culprit;
  const title = msg`${container.name} on ${hostRef(host)} is not on the network`;
  if (unstarted.state === 'failed')
    return {
      cause: 'no-path',
      title,
      because: describeUnstarted(container.name, unstarted),
      remedy: `Remove that cause, and start it again. For the whole error, run there: docker inspect -f '{{.State.Error}}' ${container.name}`,
    };
  const { subnet } = unstarted;
  return {
    cause: 'no-path',
    title,
    because: describeWaits(view, [{ container, subnet }])[0] ?? describeUnstarted(container.name, unstarted),
    remedy: isSubnetFull(view, subnet)
      ? FREE_SUBNET
      : msg`To see why weave has no address for it: ${consoleCommand('status')}`,
  };
};

/**
 * Diagnoses a source or target address that is in use more than once.
 * An answer then proves nothing, since the wrong container may have given it.
 */
export const diagnoseDuplicate = (view: ClusterView, { attempts = [] }: ConnectionTest): Diagnosis | null => {
  const addresses = attempts.flatMap(({ address, source }) =>
    source === null ? [address] : [address, source],
  );
  for (const ip of addresses) {
    const holders = duplicateAddresses(view).get(ip);
    if (holders) return { cause: 'unreliable', ...describeDuplicate(ip, holders) };
  }
  return null;
};

/** Says how much was lost on the way to an address. */
export const describeLoss = ({ address, pings, connections }: Loss): string => {
  const lost = `${pings.lost} of ${pings.sent} pings to ${address} were lost`;
  return connections
    ? `${lost}, and the first packet of ${connections.lost} of ${connections.sent} TCP connections.`
    : `${lost}.`;
};

/**
 * Diagnoses packet loss. A single lost ping is ignored as chance. Lost pings are also ignored if TCP was tested and
 * lost nothing, because a firewall may limit only pings.
 */
export const diagnoseLoss = ({ request, losses = [] }: ConnectionTest): Diagnosis | null => {
  const loss = losses.find(({ pings, connections }) => pings.lost > 1 && connections?.lost !== 0);
  if (loss === undefined) return null;
  return {
    cause: 'unreliable',
    title: `Packets are lost between ${request.from.container.name} and ${loss.address}`,
    because: `About ${Math.round((100 * loss.pings.lost) / loss.pings.sent)}% of the round trips are lost, so connections are slow, and some fail.`,
    remedy: msg`Look for packet loss or overload on both hosts and between them. To see which hosts have it: ${consoleCommand('traffic')}`,
  };
};
