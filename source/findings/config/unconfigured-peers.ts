import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isIpv4 } from '../../host/address.ts';
import type { FindingContext, RawFinding } from '../finding.ts';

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
  const { missingInConfig, elsewhere, quorum } = context;
  const hosts = missingInConfig.hosts.filter(
    (id) => !elsewhere.has(id) && !findMoves(context).some(({ from }) => from === id),
  );
  if (hosts.length === 0) return [];
  const { majorityState, connected, configured, majority } = quorum.mesh;
  const lacksMajority = majorityState !== 'held' && missingInConfig.count > 0;
  const it = hosts.length === 1 ? 'it' : 'them';
  const is = hosts.length === 1 ? 'is' : 'are';
  const shortage = lacksMajority
    ? ` ${connected} of ${configured} peers are linked, ${majority} needed.`
    : '';
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return {
    id: 'list-drift',
    severity: lacksMajority ? 'warning' : 'info',
    peers: [],
    subject: ['not-in-config', ...hosts],
    title: msg`${listHosts(hosts)} ${is} not in the config here`,
    because: `${where} names ${it}.${shortage}`,
    remedy: msg`Add ${it} to the config here. After a removal: remove ${it} from PEERS, too.${moveHint(context, hosts)}`,
  };
};
