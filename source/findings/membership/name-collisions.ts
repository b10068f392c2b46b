import { listHosts } from '../../base/text/formatting.ts';
import { allHostRefs, hostRef, msg } from '../../base/text/message.ts';
import { leastLinkedPeer } from '../../cluster/cluster-view.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { cloneAdvice } from '../../host/startup/startup-settings.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import type { PeerName } from '../../weave/peer-report.ts';
import {
  adviceWithCommands,
  type FindingContext,
  findingAbout,
  findMember,
  inConfigOrder,
  type RawFinding,
} from '../finding.ts';

/** Finds the peer names (weave's ids, such as `12:e0:96:5c:ff:26`) that several hosts have, each with its hosts. */
const findCollisions = (context: FindingContext): ReadonlyMap<PeerName, readonly HostAddress[]> => {
  const { directory, faults, brokenLinks } = context;

  // 1. Several hosts report the same name as their own.
  const found = new Map<PeerName, (HostAddress | null)[]>(
    [...directory.shared].map(([name, ids]) => [name, [...ids]]),
  );
  const add = (name: PeerName, ...ids: (HostAddress | null)[]) =>
    found.set(name, [...(found.get(name) ?? []), ...ids]);

  // 2. A link to the host `to` fails, because weave already has a link to a peer of the same name. The error is
  // `Multiple connections to NAME(NICKNAME) added to NAME(NICKNAME)`, and the first pair is that peer.
  for (const { to, info } of brokenLinks) {
    const [, name, nickname] = /Multiple connections to ([^\s(]+)\(([^)]*)\)/.exec(info) ?? [];
    const namedHost = name && nickname !== undefined ? directory.byRef({ name, nickname }) : null;
    // An error that names `to` itself is harmless: it occurs when two peers dial each other at the same time.
    if (name && namedHost !== null && namedHost !== to) add(name, namedHost, to);
  }

  // 3. Weave refuses a link, because both ends have the same name.
  const refused = new Set<PeerName>();
  for (const { fault, from, to } of faults) {
    const name = directory.refs.get(from)?.name;
    if (fault !== 'name-collision' || name === undefined) continue;
    add(name, from, to);
    refused.add(name);
  }

  return new Map(
    [...found]
      .map(([name, ids]) => [name, inConfigOrder(context, ids)] as const)
      // A refusal proves a second host, even if the config lacks it.
      .filter(([name, ids]) => ids.length > 1 || (ids.length === 1 && refused.has(name))),
  );
};

/** Returns the peers whose peer name another host has, too. */
export const peersWithSharedName = (context: FindingContext): ReadonlySet<HostAddress> =>
  new Set([...findCollisions(context).values()].flat());

/** Reports each peer name that several hosts have, as happens when a machine is cloned. */
export const reportNameCollisions = (context: FindingContext): readonly RawFinding<'name-collision'>[] =>
  [...findCollisions(context)].map(([name, peers]) => {
    const machineIds = peers.map((id) => findMember(context, id)?.facts?.machineId);
    const [first] = machineIds;
    const isClone =
      peers.length > 1 &&
      first?.known &&
      machineIds.every((machineId) => machineId?.known && machineId.value === first.value);
    const peerToReset = leastLinkedPeer(context, peers);
    const { facts } = findMember(context, peerToReset) ?? {};
    const { advice, commands } = cloneAdvice(
      facts,
      peers.length > 1 ? hostRef(peerToReset) : 'the newer host',
      weaveOn(context, peerToReset),
    );
    const who = peers.length > 1 ? listHosts(peers) : msg`${listHosts(peers)} and another host`;
    return {
      id: 'name-collision',
      severity: 'critical',
      peers,
      subject: [name, ...peers],
      title: msg`Same peer name: ${who}`,
      because: `${isClone ? 'One is a clone: same machine-id.' : 'One is a clone, or has the same --name.'} Weave treats them as one peer (${name}).`,
      remedy: adviceWithCommands(msg`${advice} Run there:`, commands),
    };
  });

/** Reports hosts of the config that lead to the same machine. That is a mistake in the config, not on the hosts. */
export const reportDuplicateHosts = ({ duplicates }: FindingContext) =>
  duplicates.flatMap((peers) =>
    findingAbout(peers, {
      id: 'name-collision',
      title: msg`${allHostRefs(peers, ' and ')} are the same machine`,
      because: 'Their SSH connections lead to the same machine.',
      remedy: 'Correct their host and port in the config here. Reset nothing.',
    }),
  );
