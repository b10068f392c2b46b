import { memoize } from '../base/memoize.ts';
import { allHosts } from '../cluster/cluster-view.ts';
import type { HostReport } from '../cluster/ipam/owners.ts';
import { createEntryResolver } from '../cluster/members/entry-resolver.ts';
import { hostPart, isIp } from '../host/address.ts';
import type { HostAddress } from '../host/inventory.ts';
import { launchPeers } from '../host/startup/startup.ts';
import {
  type Connection,
  type ConnectionFault,
  currentFault,
  type PeerName,
  type PeerReport,
  ringEntries,
} from '../weave/peer-report.ts';
import type { FindingContext, RawFinding } from './finding.ts';

/** A peer that is linked from another address than PEERS has for it. `host`: its entry in the config. */
type Move = {
  readonly name: PeerName;
  readonly host: HostAddress;
  readonly nickname: string;
  readonly from: string;
  readonly to: string;
  /** Whether the move is proven. If false, `from` and `to` were paired only because no other address fits. */
  readonly isSure: boolean;
};

/** The errors that mean that nothing answers at an address. With any other error, a weave answers there. */
const NO_ANSWER: readonly (ConnectionFault | null)[] = [null, 'no-route', 'timeout', 'refused'];

const isListed = ({ peers }: FindingContext, address: string): boolean =>
  peers.some(({ facts, report }) => (launchPeers(facts) ?? report?.targets)?.map(hostPart).includes(address));

const isLive = ({ state }: Connection): boolean => state === 'established' || state === 'pending';

const unansweredAddresses = memoize(({ connections }: PeerReport): readonly string[] =>
  connections
    .filter((row) => !isLive(row) && row.state !== 'connecting' && NO_ANSWER.includes(currentFault(row)))
    .map(({ address }) => hostPart(address)),
);

/** The IP addresses that peers dial in vain, and from which no link comes. */
const deadAddresses = memoize((reports: readonly HostReport[]): readonly string[] => {
  const dead = new Set(reports.flatMap(({ report }) => unansweredAddresses(report)));
  if (dead.size === 0) return [];
  for (const { report } of reports)
    for (const row of report.connections) if (isLive(row)) dead.delete(hostPart(row.address));
  return [...dead].filter(isIp);
});

/** The peers that have a link with a member, each with the address of its end. */
const linkedPeers = ({ reports }: FindingContext) => {
  const found = new Map<
    PeerName,
    { readonly name: PeerName; readonly nickname: string; readonly to: string }
  >();
  for (const { report } of reports)
    for (const { state, peer, address } of report.connections)
      if (state === 'established' && peer && !found.has(peer.name))
        found.set(peer.name, { ...peer, to: hostPart(address) });
  return [...found.values()];
};

/**
 * Finds the peers whose IP address has changed: nothing answers at the one in PEERS, and they are linked from another. It
 * finds none while a change with a target host runs.
 */
export const findMoves = memoize((context: FindingContext): readonly Move[] => {
  const { peers, spares, directory, reports, removed, change, faults } = context;
  const dead = change?.target ? [] : deadAddresses(reports).filter((address) => isListed(context, address));
  if (dead.length === 0) return [];
  const linked = linkedPeers(context).filter(({ name }) => !removed.some((mark) => mark.name === name));
  const hostOf = createEntryResolver(allHosts(context));
  // A peer from the time before its move owns addresses, and a newcomer mostly doesn't.
  const strangers = linked.filter(
    (peer) =>
      directory.byRef(peer) === null &&
      reports.some(({ report }) => ringEntries(report).some(({ owner }) => owner === peer.name)),
  );
  const hasLostOwner = context.space.rings.some(({ shares }) => shares.some(({ known }) => !known));
  return dead.flatMap((from): Move[] => {
    const member = peers.find(({ id }) => id === hostOf(from));
    if (member?.name) {
      const now = linked.find(({ name }) => name === member.name && !directory.shared.has(name));
      const isAway = member.id === from ? member.state === 'silent' : member.report !== null;
      return now && isAway ? [{ ...now, host: member.id, from, isSure: true }] : [];
    }
    const [now, ...more] = strangers;
    if (now === undefined || more.length > 0 || dead.length > 1 || hasLostOwner) return [];
    // A host that refuses is still there, and a listed stranger is just a peer that the config lacks.
    const refuses = faults.some(({ address, fault }) => fault === 'refused' && hostPart(address) === from);
    if (refuses || isListed(context, now.to)) return [];
    const spare = spares.find(({ report }) => report?.name === now.name);
    const host = member?.state === 'silent' ? member : member ? undefined : spare;
    return host ? [{ ...now, host: host.id, from, isSure: false }] : [];
  });
});

/**
 * Reports hosts that have a new IP address. Such a host stays linked as long as it dials the others, but they can't dial
 * it.
 */
export const reportMovedPeers = (context: FindingContext): readonly RawFinding[] =>
  findMoves(context).map(({ host, nickname, name, from, to, isSure }): RawFinding => {
    const who = nickname || name;
    const isInConfig = context.peers.some(({ id, report }) => id === host && report !== null);
    const isSpare = context.spares.some(({ id }) => id === host);
    const replace = `${isSure ? 'Replace' : `If ${who} was at the old address, replace`} ${from} by ${to} in`;
    return isInConfig || isSpare
      ? {
          id: isSpare ? 'not-in-peers' : 'list-drift',
          severity: 'warning',
          peers: [host],
          isVerbatim: true,
          title: `PEERS names ${from}, which is no peer, and lacks ${who}`,
          because: `${who} is linked from ${to}, and no weave answers at ${from}.`,
          remedy: `${replace} PEERS on all hosts.`,
        }
      : {
          id: isSure ? 'unseen' : 'not-in-config',
          severity: 'warning',
          peers: [host],
          isVerbatim: true,
          title: `${who} is ${isSure ? '' : 'probably '}now at ${to}`,
          because: `Nothing answers at ${from}, and ${who} is linked from ${to}.`,
          remedy: `${replace} the config here, and in PEERS on all hosts.`,
        };
  });
