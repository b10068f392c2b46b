import { listHosts } from '../../base/text/formatting.ts';
import { msg, shellRef } from '../../base/text/message.ts';
import { currentWaits, isWaitPassing } from '../../cluster/containers/waits.ts';
import { addressUse } from '../../cluster/ipam/address-use.ts';
import { describeWaits, FREE_SUBNET, isSubnetFull } from '../../cluster/ipam/address-waits.ts';
import { type FindingContext, findingAbout, type Member, type RawFinding } from '../finding.ts';

/** The share of the range from which it counts as nearly full. */
const NEARLY_FULL = 0.9;

const FULL_RANGE_REMEDY =
  'Remove containers that are no longer needed. A larger --ipalloc-range needs a reset of all peers.';

/**
 * Says which containers wait for an address, why, and what to do. `rangeUsage` is a sentence about how many addresses
 * are in use; null unless the whole range is full or nearly full.
 */
const explainWaits = (context: FindingContext, waiting: readonly Member[], rangeUsage: string | null) => {
  const waits = waiting.flatMap(({ host }) => currentWaits(host));
  const sentences = describeWaits(context, waits);
  if (rangeUsage !== null)
    return { because: [...sentences, rangeUsage].join(' '), remedy: FULL_RANGE_REMEDY };
  if (waits.some(({ subnet }) => isSubnetFull(context, subnet)))
    return { because: sentences.join(' '), remedy: FREE_SUBNET };
  const noneFree = 'Weave has no free address there, and no other peer has given it one yet.';
  return {
    because: [...sentences, noneFree].join(' '),
    remedy: msg`If this stays, their subnet is full, or the peers with free addresses are unreachable: ${shellRef('weave status ipam')}.`,
  };
};

/**
 * Reports that containers wait for an address, or that the range is nearly full. The count of used addresses is a lower
 * limit, since peers that don't answer use some, too.
 */
export const reportAddressShortage = (
  context: FindingContext,
): readonly RawFinding<'address-wait' | 'range-full'>[] => {
  const { space } = context;
  // A container that is just starting waits briefly (`isWaitPassing`), which is no shortage.
  const waiting = context.peers.filter(
    ({ ipam, host }) => ipam.phase === 'waiting-for-space' && !isWaitPassing(host),
  );
  const { used = 0, usable = 0 } = addressUse(context) ?? {};
  const isNearlyFull = usable > 0 && used >= usable * NEARLY_FULL;
  const usageSentence = `${used} of ${usable} addresses in ${space.range} are in use.`;
  if (waiting.length > 0)
    return findingAbout(waiting, {
      id: 'address-wait',
      title: msg`Containers on ${listHosts(waiting)} wait for an address`,
      ...explainWaits(context, waiting, isNearlyFull ? usageSentence : null),
    });
  if (!isNearlyFull) return [];
  const title = `The address range is ${used < usable ? 'nearly ' : ''}full`;
  return [
    {
      id: 'range-full',
      severity: 'warning',
      peers: [],
      title,
      because: usageSentence,
      remedy: FULL_RANGE_REMEDY,
    },
  ];
};
