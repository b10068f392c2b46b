import { hostRef, type Message, msg } from '../../../base/text/message.ts';
import type { HostContainers } from '../../../host/containers.ts';
import { gapIn, type HostGap } from '../../../host/facts/fact-gaps.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { type Check, type CheckContext, checkOn, readsOn } from '../../checks/check.ts';
import { lookUpHost } from '../../checks/host-lookup.ts';
import { mergeIssues, uncheckedFor } from '../../checks/merge-results.ts';
import { type CheckIssue, warn } from '../../checks/result.ts';
import { containersOn } from '../../checks/running.ts';

/** Returns a sentence about the names that a start of weave loses, and no step puts back; null if there are none. */
function describeUnlistedNames(
  { dns, dnsEntries, hasOddNames }: HostContainers,
  id: HostAddress,
): Message | null {
  const advice = 'Save the output of weave status dns there first.';
  if (hasOddNames)
    return msg`Weave on ${hostRef(id)} has a name with a blank or a control character, which will be lost. ${advice}`;
  if (!dns?.listenAddress || dnsEntries !== undefined) return null;
  return msg`The names on ${hostRef(id)} can't be listed, so those of weave dns-add will be lost. ${advice}`;
}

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
        ids.map((id): CheckIssue => {
          const containers = containersOn(context, id);
          if (!containers) return uncheckedFor([{ host: id, ...containersGap(context, id) }]);
          const loss = describeUnlistedNames(containers, id);
          return loss && { ...warn(loss), varies: true };
        }),
      ),
  );
