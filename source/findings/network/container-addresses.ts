import { listNames } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { type AddressHolder, describeHolders, duplicateAddresses } from '../../cluster/address-holders.ts';
import { type MissingNameServer, missingNameServers } from '../../cluster/name-servers.ts';
import { type FindingContext, findingAbout } from '../finding.ts';

// Findings about addresses on the weave network: those in use twice, and those of name servers that are gone.
// The connection test shares the `describe…` functions.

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

export const reportDuplicateAddresses = (context: FindingContext) =>
  [...duplicateAddresses(context)].slice(0, MAX_DUPLICATES).flatMap(([ip, holders]) =>
    findingAbout([...new Set(holders.map(({ host }) => host))], {
      id: 'container-address-duplicate',
      subject: [ip],
      ...describeDuplicate(ip, holders),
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
