import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { doubtAboutUnmatchedEntries } from '../../cluster/describe/identity.ts';
import { editConfigCommand } from '../../cluster/describe/naming.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isIpv4 } from '../../host/address.ts';
import type { FindingContext, RawFinding } from '../finding.ts';

// Each host lists the cluster's peers in its variable PEERS. This console has a list of its own, in its config, which
// falls behind when somebody adds a peer from another machine.

/**
 * Suggests `move` if the config has exactly one non-member that can't be read, and lacks exactly one peer.
 * Somebody else has then probably changed that host's address. Otherwise the hint is empty.
 */
const moveHint = ({ spares }: FindingContext, lacking: readonly string[]): Message => {
  const unreadSpares = spares.filter(({ id, host }) => isIpv4(id) && host.reading?.kind !== 'facts');
  if (unreadSpares.length !== 1 || lacking.length !== 1) return '';
  const [from] = unreadSpares;
  const [to = ''] = lacking;
  if (!from || !isIpv4(to)) return '';
  return msg` If it is the new address of ${hostRef(from.id)}: ${consoleCommand('move', hostRef(from.id), to)}.`;
};

/** Reports peers that PEERS names, but that the config of this console doesn't have. */
export const reportUnconfiguredPeers = (context: FindingContext): RawFinding<'list-drift'> | [] => {
  const { missingInConfig, elsewhere: inOtherClusters, quorum } = context;
  const isOldAddressOfMovedPeer = (id: string) => findMoves(context).some(({ from }) => from === id);
  const hosts = missingInConfig.hosts.filter(
    (id) => !inOtherClusters.has(id) && !isOldAddressOfMovedPeer(id),
  );
  if (hosts.length === 0) return [];
  const { majorityState, connected, configured, majority } = quorum.mesh;
  const listsMorePeersThanMembers = missingInConfig.count > 0;
  const lacksMajority = majorityState !== 'held' && listsMorePeersThanMembers;
  const it = hosts.length === 1 ? 'it' : 'them';
  const is = hosts.length === 1 ? 'is' : 'are';
  const shortage = lacksMajority
    ? ` ${connected} of ${configured} peers are linked, ${majority} needed.`
    : '';
  const doubt = doubtAboutUnmatchedEntries(context, `add ${it} to the config here`);
  const advice = doubt ?? msg`Add ${it} to the config here, which ${editConfigCommand(context)} opens.`;
  // No other finding shows a dead peer that owns nothing, and that nobody dials, as after an add by hand.
  const mayBeDown = doubt !== null && context.reports.every(({ report }) => report.peers.length < configured);
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return {
    id: 'list-drift',
    severity: lacksMajority || mayBeDown ? 'warning' : 'info',
    peers: [],
    subject: ['not-in-config', ...hosts],
    title: msg`${listHosts(hosts)} ${is} not in the config here`,
    because: `${where} names ${it}.${shortage}`,
    remedy: msg`${advice} After a removal: remove ${it} from PEERS, too.${moveHint(context, hosts)}`,
  };
};
