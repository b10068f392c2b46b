import { consoleCommand, hostRef, joinMessages, type Message, msg } from '../../../base/text/message.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { ClusterView } from '../../../cluster/cluster-view.ts';
import { renderForView } from '../../../cluster/describe/names.ts';
import { findLargestSide, findSides, formatSides } from '../../../cluster/ipam/sides.ts';
import { detectPartition } from '../../../cluster/partitions.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import type { ParamsSpec, StoredParams } from '../../params.ts';
import { defineState, numberField, textField } from '../../saved-state.ts';

// In a split, groups of peers ("sides") have each divided the IP range on their own, and so form separate clusters.
// `heal` keeps one side and resets the others. A mere network partition needs no heal.

/** The sides of a split, as they were when the change was planned. A stopped or reset peer no longer shows its side. */
export type HealParams = {
  /** A peer of the side that is kept. */
  readonly keep: HostAddress;
  /** The peers of all other sides. */
  readonly reset: readonly HostAddress[];
};

const sidesState = defineState({ keep: textField('keep'), count: numberField('reset-count') });
/** Each peer to reset has a key of its own, because a full lock record drops its longest values first. */
const resetState = defineState({ peer: textField('reset') });

export const storeSides = ({ keep, reset }: HealParams): StoredParams => ({
  saved: Object.assign(
    sidesState.write({ keep, count: reset.length }),
    ...reset.map((peer, index) => resetState.write({ peer }, String(index))),
  ),
});

const restoreSides = ({ saved }: StoredParams): HealParams | undefined => {
  const { keep, count = 0 } = sidesState.read(saved);
  if (!keep || count <= 0) return undefined;
  const reset: HostAddress[] = [];
  for (let index = 0; index < count; index += 1) {
    const { peer } = resetState.read(saved, String(index));
    if (typeof peer !== 'string' || peer === keep) return undefined;
    reset.push(peer);
  }
  return reset.length === count ? { keep, reset } : undefined;
};

/** Says why a cluster without known sides can't be healed. */
const describeNoSplit = ({ cluster, quorum, reports }: ClusterView): Message => {
  if (quorum.ipam.phase === 'split')
    return 'Only one side of the split answers. Make SSH and weave work on the other side first.';
  const { state, parts } = detectPartition(reports);
  const isPartitioned = state === 'split';
  if (!isPartitioned)
    return `There is nothing to heal: the peers of ${cluster} that answer are all in one cluster.`;
  const sides = formatSides(parts.map((part) => part.map(({ id }) => id)));
  const advice = msg`Do not reset any peer. They rejoin once the cause is fixed; ${consoleCommand('status')} shows it.`;
  return msg`The peers are one cluster, but can't reach each other: ${sides}. ${advice}`;
};

/** Returns the commands that keep one side or another, for a split in which none is the largest. */
export const keepCommands = (view: ClusterView) =>
  findSides(view).map(([first]) => consoleCommand('heal', '--keep', hostRef(first)));

/** Chooses the side of the peer `keep`, or else the largest one. Throws UsageProblem. */
const chooseSides = (view: ClusterView, keep?: HostAddress): StoredParams => {
  const refuse = (text: Message) => new UsageProblem(renderForView(view, text));
  const sides = findSides(view);
  if (sides.length === 0) throw refuse(describeNoSplit(view));
  const kept = keep === undefined ? findLargestSide(view) : sides.find((side) => side.includes(keep));
  if (!kept?.[0]) {
    const problem =
      keep === undefined ? 'No side is clearly the largest' : msg`${hostRef(keep)} is on no known side`;
    const commands = joinMessages(keepCommands(view), ' or ');
    throw refuse(msg`${problem}: ${formatSides(sides)}. Name a peer of the side to keep: ${commands}`);
  }
  return storeSides({ keep: keep ?? kept[0], reset: sides.filter((side) => side !== kept).flat() });
};

/** The argument of `heal`, and how the sides are found and saved. */
export const healParams: ParamsSpec<HealParams> = {
  args: {
    keep: { syntax: '--keep <PEER>', description: 'keep the side of this peer, and not the largest one' },
  },
  usage: 'heal takes no host. To name the side to keep: heal --keep PEER.',
  example: {},
  resolve: ({ keep }, { view, findHost }) =>
    chooseSides(view, typeof keep === 'string' ? findHost(keep).address : undefined),
  resolveFromView: (_, view) => chooseSides(view),
  restore: restoreSides,
  toArguments: (saved) => ({ keep: sidesState.read(saved).keep ?? undefined }),
  prompt: {
    isNeeded: (view) => findSides(view).length > 0 && findLargestSide(view) === null,
    about: (view) => [
      `No side is clearly the largest: ${renderForView(view, formatSides(findSides(view)))}.`,
      'Name a peer of the side to keep. All other sides are reset.',
    ],
    label: 'Keep the side of',
    toArguments: (answer) => ({ keep: answer.trim() || undefined }),
  },
};
