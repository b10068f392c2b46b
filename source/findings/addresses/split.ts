import { listHosts } from '../../base/text/formatting.ts';
import { joinMessages, type Message, msg } from '../../base/text/message.ts';
import { healSplit } from '../../change/procedures/heal.ts';
import { keepCommands } from '../../change/procedures/params/heal.ts';
import { findLargestSide, findSides } from '../../cluster/ipam/sides.ts';
import type { HostAddress } from '../../host/inventory.ts';
import type { PeerRef } from '../../weave/peer-report.ts';
import {
  type Advice,
  adviceWithCommands,
  type FindingContext,
  inConfigOrder,
  type RawFinding,
  STARTED_APART,
  suggestChange,
} from '../finding.ts';

/**
 * One side of a split: peers that divided ("seeded") the IP range among themselves, and so form a separate cluster.
 * `text` names the side in a message, even if none of its peers answers.
 */
type NamedSide = { readonly peers: readonly HostAddress[]; readonly text: Message };

/**
 * Returns the peers that held the other cluster's first election: the `received` list in weave's error
 * below. Returns null for any other text.
 *
 *     IP allocation was seeded by different peers (received: [12:e0:96:5c:ff:26(h1)], ours: [ba:51:d1:bb:da:ff(h7)])
 */
export function readSeeds(info: string): readonly PeerRef[] | null {
  const list = /\(received: \[([^\]]*)\], ours: /.exec(info)?.[1];
  if (list === undefined) return null;
  return [...list.matchAll(/([^\s()]+)\(([^()]*)\)/g)].map(([, name = '', nickname = '']) => ({
    name,
    nickname,
  }));
}

/** Finds both sides if only one of them reports: weave names the other side when it refuses a link. */
const sidesByRefusal = (context: FindingContext): readonly NamedSide[] => {
  const { directory, faults } = context;
  const refusals = faults.filter(({ fault }) => fault === 'seeded-apart');
  const reporter = refusals[0]?.from;
  if (reporter === undefined) return [];
  const ownRefusals = refusals.filter(({ from }) => from === reporter);

  // The far side has the peers that weave's error names, and those at the other end of the refused links.
  const seeds = ownRefusals.map(({ info }) => readSeeds(info)).find((found) => found !== null) ?? [];
  const namedOrRefused = [...seeds.map(directory.byRef), ...ownRefusals.map(({ to }) => to)];
  const farSide = inConfigOrder(context, namedOrRefused).filter((id) => id !== reporter);

  // The near side has the reporter and the peers that it sees.
  const linked = context.quorum.mesh.cliques.find((group) => group.includes(reporter)) ?? [reporter];
  const nearSide = linked.filter((id) => !farSide.includes(id));

  const farText =
    farSide.length > 0 ? listHosts(farSide) : seeds.map(({ name, nickname }) => nickname || name).join(' ');
  return [
    { peers: nearSide, text: listHosts(nearSide) },
    { peers: farSide, text: farText },
  ];
};

/** Returns what to do about a split. `peersToReset` names the peers that are not on the largest side. */
const adviseOnSplit = (context: FindingContext, peersToReset: Message): Advice => {
  const heal = suggestChange(healSplit.kind, null);
  if (context.change?.kind === healSplit.kind)
    return { remedy: 'Make no other change: the split is being healed.', suggestedChange: heal };
  if (findSides(context).length === 0)
    return {
      remedy: 'Only one side answers here. Make SSH and weave work on the other side. Then heal the split.',
    };
  const kept = findLargestSide(context);
  if (kept)
    return {
      remedy: msg`Heal the split: keep ${listHosts(kept)}, reset ${peersToReset}.`,
      suggestedChange: heal,
    };
  const advice = 'No side is clearly the largest. Choose the one to keep; the rest is reset and joins it:';
  return { remedy: adviceWithCommands(advice, keepCommands(context)) };
};

/** Reports that there are several clusters, because peers were started with a wrong PEERS and made one of their own. */
export const reportSeededApart = (context: FindingContext): RawFinding<'seeded-apart'> | [] => {
  const reportingSides = findSides(context).map((peers) => ({ peers, text: listHosts(peers) }));
  const sides =
    reportingSides.length > 0
      ? reportingSides
      : sidesByRefusal(context).toSorted((a, b) => b.peers.length - a.peers.length);
  const [largest, ...smallerSides] = sides;
  if (largest === undefined || smallerSides.length === 0) return [];
  const culprits = smallerSides.flatMap(({ peers }) => peers);
  const texts = [largest, ...smallerSides].map(({ text }) => text);
  return {
    id: 'seeded-apart',
    severity: 'critical',
    peers: [...largest.peers, ...culprits],
    culprits,
    title: msg`${sides.length} clusters: ${joinMessages(texts, ' | ')}`,
    because: STARTED_APART,
    ...adviseOnSplit(context, listHosts(culprits)),
  };
};
