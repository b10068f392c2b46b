import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import { rangesOverlap } from '../../../host/address.ts';
import { type HostContainers, hasOwnLink } from '../../../host/containers.ts';
import { gapIn, type HostGap } from '../../../host/facts/fact-gaps.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../../checks/merge-results.ts';
import { type CheckIssue, warn } from '../../checks/result.ts';
import { containersOn } from './additions.ts';
import { listSome } from './describe.ts';

/** Returns a sentence about what a start of weave changes on a host, and no step puts back; null if there is nothing. */
type Loss = (containers: HostContainers, id: HostAddress) => Message | null;

const unlistedNames: Loss = ({ dns, dnsEntries, hasOddNames }, id) => {
  const advice = 'Save the output of weave status dns there first.';
  if (hasOddNames)
    return msg`Weave on ${hostRef(id)} has a name with a blank or a control character, which will be lost. ${advice}`;
  if (!dns?.listenAddress || dnsEntries !== undefined) return null;
  return msg`The names on ${hostRef(id)} can't be listed, so those of weave dns-add will be lost. ${advice}`;
};

/** People drain a container by removing its name, which weave registers again at its start. */
const drainedContainers: Loss = ({ dns, dnsEntries, attached }, id) => {
  if (!dns?.listenAddress || dnsEntries === undefined) return null;
  const registered = new Set(dnsEntries.map(({ owner, name }) => `${owner} ${name.toLowerCase()}`));
  const drained = attached
    .filter(hasOwnLink)
    .filter(
      ({ id: container, hostName = '', isNew }) =>
        !isNew &&
        hostName.endsWith(`.${dns.domain}`) &&
        !registered.has(`${container} ${hostName.toLowerCase()}`),
    );
  if (drained.length === 0) return null;
  const names = listSome(
    drained.map(({ hostName = '', name }) => `${hostName} (${name})`),
    6,
    ', ',
  );
  return msg`At its start, weave on ${hostRef(id)} registers removed names again: ${names}. A container that was drained so gets new clients. Stop it first, or run weave dns-remove again afterwards.`;
};

const unmasqueradedAddresses: Loss = ({ bridgeAddresses = [], masqueraded }, id) => {
  const plain = bridgeAddresses.filter((cidr) =>
    masqueraded?.every((subnet) => !rangesOverlap(subnet, cidr)),
  );
  if (plain.length === 0) return null;
  return msg`${hostRef(id)} exposes ${listSome(plain, 6)} without masquerading, which every start of weave turns on. Containers then no longer see the real addresses of routed clients. To undo that afterwards, run weave hide and weave expose --without-masquerade there.`;
};

function containersGap(context: CheckContext, id: HostAddress): HostGap {
  const { facts } = lookUpHost(context, id);
  const gap = facts && gapIn(facts, 'containers');
  return gap ?? { subject: 'containers', cause: 'unreachable', because: 'the host was not read' };
}

/** Warns of what a restart of these hosts changes for good. */
export const warnOfUnrestorable = (ids: readonly HostAddress[]): Check =>
  checkOn(
    readsOn(ids, 'names'),
    'names-kept',
    'A restart keeps the names and exposed addresses as they are',
    (context) =>
      mergeIssues(
        ids.flatMap((id): CheckIssue | CheckIssue[] => {
          const containers = containersOn(context, id);
          if (!containers) return uncheckedFor([{ host: id, ...containersGap(context, id) }]);
          const losses = [unlistedNames, drainedContainers, unmasqueradedAddresses].map((loss) =>
            loss(containers, id),
          );
          return losses.map((loss) => loss && { ...warn(loss), varies: true as const });
        }),
      ),
  );
