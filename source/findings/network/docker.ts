import { listNames } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { isIpv4Range, isSameRange } from '../../host/address.ts';
import { type HostContainers, keepDataCommand } from '../../host/containers.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import {
  excerpt,
  type FindingContext,
  findingAbout,
  findMember,
  repairOn,
  suggestRestart,
} from '../finding.ts';

// The faults between weave and Docker. Running containers don't notice them, but new ones can't join.

type Host = { readonly id: HostAddress; readonly containers: HostContainers };

const reportLostSocket = ({ id, containers }: Host) => {
  if (!containers.dockerFaults?.isSocketStale) return [];
  return findingAbout([id], {
    id: 'docker-lost',
    title: msg`Weave on ${hostRef(id)} has lost Docker`,
    because:
      'Docker was restarted, and weave still has its old socket. The proxy starts no container, and new containers get no name.',
    remedy: 'Restart weave there.',
    suggestedChange: suggestRestart(id),
  });
};

const createNetworkCommand = (subnet: string): string =>
  `docker network create --driver weavemesh --ipam-driver weavemesh --subnet ${subnet} --opt works.weave.multicast=true weave`;

/**
 * Reports a host without Docker's network `weave`.
 * That is only a note where no container of the cluster uses weave's Docker plugin, which provides that network.
 */
const reportLostNetwork = (context: FindingContext, { id, containers }: Host, all: readonly Host[]) => {
  const subnet = findMember(context, id)?.report?.ipam?.defaultSubnet ?? '';
  if (!containers.dockerFaults?.isNetworkMissing || !isIpv4Range(subnet)) return [];
  const isUsed = all.some((host) => host.containers.attached.some(({ method }) => method === 'plugin'));
  return findingAbout([id], {
    id: 'docker-network-missing',
    severity: isUsed ? 'warning' : 'info',
    title: msg`Docker on ${hostRef(id)} has lost the network "weave"`,
    because:
      'No container can start there with --net weave. docker system prune deletes that network while no container uses it.',
    ...repairOn([id], {
      advice: 'To create it again, run there:',
      commands: [createNetworkCommand(subnet)],
    }),
  });
};

/** Reports a network `weave` that has outlived a reset, and has another subnet than weave hands out now. */
const reportOldNetwork = (context: FindingContext, { id }: Host) => {
  const member = findMember(context, id);
  const [old, subnet] = [knownValue(member?.facts?.pluginSubnet), member?.report?.ipam?.defaultSubnet ?? ''];
  if (!old || !isIpv4Range(subnet) || isSameRange(old, subnet)) return [];
  return findingAbout([id], {
    id: 'docker-network-outdated',
    title: msg`Docker's network "weave" on ${hostRef(id)} has an old subnet`,
    because: `It has ${old}, and weave hands out ${subnet}. No container can start there with --net weave.`,
    ...repairOn([id], {
      advice: 'Remove the containers that use it. Then run there:',
      commands: ['docker network rm weave', createNetworkCommand(subnet)],
    }),
  });
};

/** Reports that the container that keeps weave's data is gone. It is named like the router's container, plus `db`. */
const reportLostData = ({ id, containers }: Host) => {
  const router = containers.dockerFaults?.routerWithoutData;
  if (router === undefined) return [];
  return findingAbout([id], {
    id: 'weavedb-missing',
    title: msg`The container ${router}db is gone on ${hostRef(id)}`,
    because:
      'It keeps the data of weave, and docker system prune deletes it. Weave still has the data now, but would start without it.',
    ...repairOn([id], {
      advice:
        'Prune with --filter label!=weavevolumes from now on. To keep the data, run there before weave stops:',
      commands: [keepDataCommand(router)],
    }),
  });
};

/** Reports containers that Docker could not connect to the network, but only those that it should keep running. */
const reportFailedStarts = ({ id, containers: { unattached = [] } }: Host) => {
  const failed = unattached.filter(({ failure }) => failure?.shouldRun && failure.error !== null);
  if (failed.length === 0) return [];
  const names = failed.map(({ name }) => name);
  return findingAbout([id], {
    id: 'container-start-failed',
    title: msg`${listNames(names)} on ${hostRef(id)} failed to start`,
    because: `Docker says of ${names[0]}: ${excerpt(failed[0]?.failure?.error ?? '')}. It doesn't try again by itself.`,
    ...repairOn([id], {
      advice: 'Remove a container that is no longer needed. Otherwise, once that cause is gone, run there:',
      commands: [`docker start ${names.join(' ')}`],
    }),
  });
};

/** Reports hosts on which no new container could join the network, or on which one has failed to. */
export const reportDockerFaults = (context: FindingContext) => {
  const hosts = trafficPaths(context).flatMap(({ id, facts }) =>
    facts.containers.known ? { id, containers: facts.containers.value } : [],
  );
  return hosts.flatMap((host) => [
    ...reportLostData(host),
    ...reportLostSocket(host),
    ...reportLostNetwork(context, host, hosts),
    ...reportOldNetwork(context, host),
    ...reportFailedStarts(host),
  ]);
};
