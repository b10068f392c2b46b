import { listNames } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import {
  type AddressHolder,
  describeHolders,
  duplicateAddresses,
  holdersOf,
} from '../../cluster/address-holders.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type ExposedAddress, listExposed } from '../../cluster/containers.ts';
import { type MissingNameServer, missingNameServers } from '../../cluster/name-servers.ts';
import { type FindingContext, findingAbout, repairOn } from '../finding.ts';

// Findings about addresses on the weave network: those in use twice, those of name servers that are gone, and those
// that a host took for itself by `weave expose` and has lost. The connection test shares the `describe…` functions.

/** The most addresses that get a finding each. After a split, hundreds may be in use twice. */
const MAX_DUPLICATES = 10;

const formatTimes = (count: number): string => (count === 2 ? 'twice' : `${count} times`);

/** Says that an address is in use more than once, and what to do. Only a person knows who should keep it. */
export const describeDuplicate = (ip: string, holders: readonly AddressHolder[]) => ({
  title: `${ip} is in use ${formatTimes(holders.length)}`,
  because: msg`It is the address of ${describeHolders(holders)}. One of them gets the requests for all.`,
  remedy:
    'Give each its own address: correct the fixed address (WEAVE_CIDR, --ip, weave attach or weave expose), and create that container again.',
});

/** Reports addresses that several containers have. */
export const reportDuplicateAddresses = (context: FindingContext) =>
  [...duplicateAddresses(context)].slice(0, MAX_DUPLICATES).flatMap(([ip, holders]) =>
    findingAbout([...new Set(holders.map(({ host }) => host))], {
      id: 'container-address-duplicate',
      subject: [ip],
      ...describeDuplicate(ip, holders),
    }),
  );

/** Says that a host has lost an address of `weave expose`, and how it gets it back. */
export const describeLostExposure = (view: ClusterView, { host, cidr, ip }: ExposedAddress) => {
  const holders = holdersOf(view, ip);
  const loss = {
    title: msg`${hostRef(host)} has lost ${ip}, its address of weave expose`,
    because: 'Weave keeps the address for the host, but does not put it on the bridge again after a reboot.',
  };
  if (holders.length > 0)
    return {
      ...loss,
      remedy: msg`It is now the address of ${describeHolders(holders)}, so expose the host at another one.`,
    };
  return {
    ...loss,
    ...repairOn([host], {
      advice: msg`To get it back, run on ${hostRef(host)}, and add that to what runs at boot:`,
      commands: [`weave expose ${cidr}`],
    }),
  };
};

/** Notes the addresses of `weave expose` that their hosts no longer have. */
export const reportLostExposures = (context: FindingContext) =>
  listExposed(context)
    .filter(({ isLost }) => isLost)
    .flatMap((lost) =>
      findingAbout([lost.host], {
        id: 'expose-lost',
        severity: 'info',
        subject: [lost.ip],
        ...describeLostExposure(context, lost),
      }),
    );

const NAME_SERVER_CAUSES: Readonly<Record<MissingNameServer['cause'], string>> = {
  closed: 'The host has that address, but nothing listens on its port 53.',
  vacant: 'No running container has that address.',
  moved: "The host no longer has that address. That happens when Docker's bridge gets another one.",
};

const nameServerRemedy = ({ cause, server, weaveDns }: MissingNameServer): string => {
  const recreate = 'A container keeps its name servers at a restart, so create it again';
  if (cause === 'vacant')
    return `Start the name server at ${server}, or use another one. ${recreate} for that.`;
  if (weaveDns === null)
    return `WeaveDNS is turned off there. Start weave without --no-dns, or use another name server. ${recreate} for that.`;
  return `WeaveDNS listens on ${weaveDns} there. ${recreate}, through weave's proxy or with the options that weave dns-args prints.`;
};

/** Says that containers ask a name server that is not there, and what to do. */
export const describeMissingNameServer = (missing: MissingNameServer) => {
  const { host, server, containers, cause } = missing;
  const names = listNames(containers.map(({ name }) => name));
  return {
    title: msg`The name server of ${names} on ${hostRef(host)} is not there`,
    because: `Lookups go to ${server}. ${NAME_SERVER_CAUSES[cause]}`,
    remedy: nameServerRemedy(missing),
  };
};

/** Reports containers whose name server is not there. */
export const reportMissingNameServers = (context: FindingContext) =>
  missingNameServers(context).flatMap((missing) =>
    findingAbout([missing.host], {
      id: 'name-server-missing',
      subject: [missing.host, missing.server],
      ...describeMissingNameServer(missing),
    }),
  );
