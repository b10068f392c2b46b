import { listNames } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, joinMessages, msg } from '../../base/text/message.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ConnectionTest, Lookup } from '../../cluster/connection/connection-test.ts';
import { whyHostsAreApart } from '../../cluster/connection/missing-path.ts';
import { type ConnectionRequest, findDnsName, findRemovedNames } from '../../cluster/connection/request.ts';
import { currentContainers } from '../../cluster/containers/listing.ts';
import {
  type ContainerMatch,
  describeSearchGaps,
  findContainers,
  findOffNetwork,
} from '../../cluster/containers/search.ts';
import { missingNameServers } from '../../cluster/name-servers.ts';
import { shortName } from '../../host/address.ts';
import { quote } from '../../remote/quote.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import { repairOn } from '../finding.ts';
import { describeMissingNameServer } from '../network/container-addresses.ts';
import { type Diagnosis, noPath } from './diagnosis.ts';
import { blameRule, describeSearches } from './rule.ts';
import { explainForwarding } from './upstream.ts';

// Explains why a container (`request.from`) could not look up a name in a connection test. `request.named` has the
// containers that the name means, as far as the hosts tell. WeaveDNS is weave's own name server for containers.

type Explanation = Pick<Diagnosis, 'because' | 'remedy' | 'repair'>;

/** Diagnoses a name server that is silent, or answers with an error. */
const diagnoseServer = (view: ClusterView, test: ConnectionTest, lookup: Lookup): Diagnosis => {
  const { from, name, named } = test.request;
  const missing = missingNameServers(view).find(
    ({ host, containers }) => host === from.host && containers.some(({ id }) => id === from.container.id),
  );
  if (missing) return { cause: 'wrong-name', ...describeMissingNameServer(missing) };
  const rule = blameRule(view, test, 'lookup');
  if (rule) return rule;
  const title = `${from.container.name} can't look up ${name}`;
  const isSilent = lookup.result === 'silent';
  const symptom = `Its name server ${lookup.server} ${isSilent ? "doesn't answer" : 'answers with an error'}.`;
  const forwarding = explainForwarding(view, test.request, lookup);
  if (forwarding) {
    const because = msg`${symptom} ${forwarding.because}`;
    if (!isSilent) return { cause: 'wrong-name', title, because, remedy: forwarding.remedy };
    // WeaveDNS waits longer for a dead server than the test does, but the lookup may also never have reached it.
    return {
      cause: 'unexplained',
      title,
      because: msg`${because} ${describeSearches(test)}`,
      remedy: msg`${forwarding.remedy} If the names of containers fail too, check the container's own packet filter.`,
    };
  }
  const hint = named.length > 0 ? ' Only weaveDNS knows the name: weave dns-args prints its address.' : '';
  return {
    cause: 'unexplained',
    title,
    because: msg`${symptom} ${describeSearches(test)}`,
    remedy: `Check that server and those that it forwards to, and the container's own packet filter.${hint}`,
  };
};

/** Finds the entry of weaveDNS for a name: that of a container, of an exposed host, or of an outside service. */
const findDnsEntry = ({ peers }: ClusterView, name: string) =>
  peers.flatMap(({ id, host }) => {
    const listed = currentContainers(host);
    if (!listed.known) return [];
    const { attached, foreignNames = [], exposedNames = [] } = listed.value;
    const names = [
      ...attached.flatMap(({ dnsNames }) => dnsNames ?? []),
      ...foreignNames.map((foreign) => foreign.name),
      ...exposedNames,
    ];
    const dnsName = findDnsName(names, name);
    return dnsName === undefined ? [] : { host: id, dnsName };
  })[0];

/** Says which names a container has in weaveDNS, as text that continues "weaveDNS ". */
const describeDnsNames = ({ dnsNames }: ContainerMatch['container']): string => {
  if (!dnsNames) return 'did not list its names';
  if (dnsNames.length === 0) return 'has no name for it';
  return `has it as ${listNames(dnsNames)}`;
};

/** Explains a name that a running container has in Docker, but not in weaveDNS. */
const explainUnregistered = (
  view: ClusterView,
  { host, container }: ContainerMatch,
  name: string,
): Explanation => {
  const because = msg`${container.name} runs on ${hostRef(host)}, but weaveDNS ${describeDnsNames(container)}.`;
  const hostState = view.peers.find(({ id }) => id === host)?.host;
  const listed = hostState && currentContainers(hostState);
  const { dockerFaults, dns } = listed?.known ? listed.value : {};
  if (dockerFaults?.isSocketStale)
    return {
      because: msg`${because} Weave there has lost Docker, so it doesn't notice new containers.`,
      remedy: msg`Restart weave there: ${consoleCommand('restart', hostRef(host))}`,
    };
  const isWeaveDnsOff = dns?.listenAddress === null;
  if (isWeaveDnsOff)
    return {
      because: msg`${because} It is turned off there.`,
      remedy: "Use the container's address.",
    };
  const domain = dns?.domain ?? 'weave.local';
  const fullName = `${shortName(name)}.${domain}`;
  const advice = container.dnsNames?.length ? 'Use that name. Or, to add this one' : 'To add the name';
  return {
    because,
    ...repairOn([host], {
      advice: msg`${advice}, run on ${hostRef(host)}:`,
      commands: [`${weaveOn(view, host)} dns-add ${container.name} -h ${quote(fullName)}`],
    }),
  };
};

/** Explains a name that nothing in the cluster is known to have. */
const explainUnknownName = (view: ClusterView, request: ConnectionRequest, lookup: Lookup): Explanation => {
  const symptom = `Its name server ${lookup.server} has no such name.`;
  const search = findContainers(view, request.name);
  const similar = search.matches.flatMap(({ container }) => container.dnsNames ?? []);
  const forwarding = explainForwarding(view, request, lookup);
  if (forwarding && similar.length === 0)
    return {
      because: msg`${symptom} ${forwarding.because}`,
      remedy: msg`The name may be misspelt. ${forwarding.remedy}`,
    };
  const advice =
    search.unknown.length > 0
      ? 'The container may be on a peer that could not be searched, so check that peer first.'
      : 'Check the spelling, and that the container runs.';
  return {
    because: joinMessages([symptom, ...describeSearchGaps(view, search)]),
    remedy: similar.length > 0 ? `${advice} Similar names: ${listNames(similar)}` : advice,
  };
};

/** Explains why the name server of a container says that there is no such name. */
const explainMissingName = (view: ClusterView, { request }: ConnectionTest, lookup: Lookup): Explanation => {
  const { name, named } = request;
  const entry = findDnsEntry(view, name);
  if (entry)
    return {
      because: msg`WeaveDNS has ${entry.dnsName} on ${hostRef(entry.host)}, but the container asks ${lookup.server}, which doesn't know ${name}.`,
      remedy: 'Use the whole name, and start the container with the options that weave dns-args prints.',
    };
  const [removed] = findRemovedNames(view, name);
  if (removed)
    return {
      because: `${removed.dnsName} was removed from weaveDNS, although ${removed.container.name} still runs.`,
      ...repairOn([removed.host], {
        advice: msg`Unless that is meant, run on ${hostRef(removed.host)}:`,
        commands: [
          `${weaveOn(view, removed.host)} dns-add ${removed.container.name} -h ${quote(removed.dnsName)}`,
        ],
      }),
    };
  if (named[0]) return explainUnregistered(view, named[0], name);
  const [offNetwork] = findOffNetwork(view, name);
  if (offNetwork?.isRunning)
    return {
      because: msg`${offNetwork.name} runs on ${hostRef(offNetwork.host)}, but is not on the weave network.`,
      ...repairOn([offNetwork.host], {
        advice: 'If it belongs there, run on that host:',
        commands: [`${weaveOn(view, offNetwork.host)} attach ${offNetwork.name}`],
      }),
    };
  if (offNetwork)
    return {
      because: msg`${offNetwork.name} on ${hostRef(offNetwork.host)} is stopped.`,
      remedy: `Start it in the way that it was started before. To see why it has stopped, run there: docker logs --tail 20 ${offNetwork.name}`,
    };
  return explainUnknownName(view, request, lookup);
};

/** Diagnoses a lookup that has found no address. */
export const diagnoseLookup = (view: ClusterView, test: ConnectionTest, lookup: Lookup): Diagnosis => {
  const isServerAtFault = lookup.result !== 'missing';
  if (isServerAtFault) return diagnoseServer(view, test, lookup);
  const { from, name, named } = test.request;
  // Names spread over the links between peers, so a name is also missing if the two hosts can't reach each other.
  const whyApart = named[0] && whyHostsAreApart(view, from, named[0]);
  if (whyApart) return noPath(test, whyApart);
  return {
    cause: 'wrong-name',
    title: `${from.container.name} finds no address for ${name}`,
    ...explainMissingName(view, test, lookup),
  };
};
