import { groupsBy } from '../../base/majority.ts';
import { memoize } from '../../base/memoize.ts';
import { listNames, namesWithVerb } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type DeadName, deadNames } from '../../cluster/traffic/dead-names.ts';
import { cutOffContainersTitle } from '../../cluster/traffic/failures.ts';
import { type TrafficPath, trafficPaths } from '../../cluster/traffic/path-faults.ts';
import type { Container, HostContainers } from '../../host/containers.ts';
import { relinkCommands } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import { type HostFacts, trafficPathOf } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { quote } from '../../remote/quote.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import { adviceWithCommands, type FindingContext, findingAbout, repairOn } from '../finding.ts';

// Findings about single containers. Each has a link (a veth pair) to its host's bridge "weave", an address, and maybe
// names in weaveDNS.

type Host = Pick<TrafficPath, 'id' | 'bridge'>;

const names = (containers: readonly Pick<Container, 'name'>[]): readonly string[] =>
  containers.map(({ name }) => name);

/** Reports containers whose link is down or not on the bridge. While the bridge itself is gone, that is the finding. */
const reportBrokenLinks = ({ id, bridge }: Host, { attached }: HostContainers) => {
  const broken = attached.filter(({ brokenLink }) => brokenLink !== null);
  if (broken.length === 0 || !bridge.known || bridge.value.state === 'missing') return [];
  return findingAbout([id], {
    id: 'container-off-bridge',
    severity: 'critical',
    title: cutOffContainersTitle(names(broken), id),
    because: broken.some(({ brokenLink }) => brokenLink?.fault === 'off-bridge')
      ? `The container's link is not on the bridge "weave". That happens when the bridge is recreated.`
      : "The host's end of the container's link is down.",
    ...repairOn([id], { advice: 'To mend that, run there:', commands: broken.flatMap(relinkCommands) }),
  });
};

const reportDetached = ({ id }: Host, { detached }: HostContainers, weave: string) => {
  if (detached.length === 0) return [];
  return findingAbout([id], {
    id: 'container-detached',
    title: msg`${listNames(names(detached))} on ${hostRef(id)} ${detached.length === 1 ? 'runs' : 'run'} without weave`,
    because:
      'Weave still has an address for the container, but its link is gone. Docker does not attach a container again when it restarts it.',
    ...repairOn([id], {
      advice: 'To mend that, run there:',
      commands: detached.map(({ name, addresses }) => [weave, 'attach', ...addresses, name].join(' ')),
    }),
  });
};

/**
 * Notes containers whose last name was removed.
 * That may be meant, as when one is taken out of a load-balanced name.
 */
const reportLostNames = ({ id }: Host, { attached }: HostContainers, weave: string) => {
  const nameless = attached.filter(
    ({ dnsNames, removedDnsNames }) => dnsNames?.length === 0 && removedDnsNames.length > 0,
  );
  if (nameless.length === 0) return [];
  const removed = nameless.flatMap(({ removedDnsNames }) => removedDnsNames);
  return findingAbout([id], {
    id: 'container-name-lost',
    severity: 'info',
    title: msg`${listNames(names(nameless))} on ${hostRef(id)} ${nameless.length === 1 ? 'has' : 'have'} no name in weaveDNS`,
    because: `${namesWithVerb(removed, 'was', 'were')} removed. The addresses still work.`,
    remedy: adviceWithCommands(
      'If that was not meant, run there:',
      nameless.flatMap(({ name, removedDnsNames }) =>
        removedDnsNames.map((dns) => `${weave} dns-add ${name} -h ${quote(dns)}`),
      ),
    ),
  });
};

/**
 * Returns the findings about the containers of one host.
 * There may be hundreds, so the result is cached until the host's facts change.
 */
const reportForHost = memoize((facts: HostFacts, id: HostAddress, weave: string) => {
  const all = knownValue(facts.containers);
  if (all === undefined) return [];
  const host = { ...trafficPathOf(facts), id };
  return [
    ...reportBrokenLinks(host, all),
    ...reportDetached(host, all, weave),
    ...reportLostNames(host, all, weave),
  ];
});

/** Reports running containers that have lost their link, their address or their name. */
export const reportContainerFaults = (context: FindingContext) =>
  trafficPaths(context).flatMap(({ facts, id }) => reportForHost(facts, id, weaveOn(context, id)));

/**
 * Returns the command that removes a name.
 * `weave dns-remove` knows only those of outside services and of containers that exist.
 */
export const removeNameCommand = (
  view: ClusterView,
  { host, owner, address, name, controlAddress }: DeadName,
): string => {
  const isOutsideService = owner === 'weave:extern';
  if (isOutsideService) return `${weaveOn(view, host)} dns-remove ${address} -h ${quote(name)}`;
  // The container may no longer exist, so the name is deleted through weave's HTTP API.
  const url = `http://${controlAddress}/name/${owner}/${address}?fqdn=${encodeURIComponent(name)}`;
  return `docker exec weave curl -X DELETE ${quote(url)}`;
};

/** Reports names in weaveDNS that lead nowhere. Only the peer that has added a name can remove it. */
export const reportDeadNames = (context: FindingContext) =>
  groupsBy(deadNames(context), ({ host }) => host).flatMap((namesOfHost) => {
    const { host } = namesOfHost[0];
    const all = [...new Set(namesOfHost.map(({ name }) => name))];
    return findingAbout([host], {
      id: 'dns-name-dead',
      title: `${namesWithVerb(all, 'leads', 'lead')} to a dead address`,
      because: msg`No running container has ${listNames(namesOfHost.map(({ address }) => address))}, so clients that get this answer from weaveDNS fail. Weave on ${hostRef(host)} has added it.`,
      ...repairOn([host], {
        advice: 'Unless a container is about to get that address, run there:',
        commands: namesOfHost.map((name) => removeNameCommand(context, name)),
      }),
    });
  });
