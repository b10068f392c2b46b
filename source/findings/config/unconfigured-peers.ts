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

/**
 * Advises to add the lacking peers. A member that matches no entry and was never read may be one of them, since its
 * other names and addresses are not known. The config would then have that host twice.
 */
const adviceToAdd = ({ peers, missingInConfig }: FindingContext, it: 'it' | 'them'): Message => {
  const unidentified = peers.filter(
    ({ id, host }) => missingInConfig.unlistedMembers.includes(id) && host.lastReading === null,
  );
  if (unidentified.length === 0) return `Add ${it} to the config here.`;
  const suspicion =
    it === 'it' ? 'may be the same host. If not, add it' : 'may be among them. Add only the others';
  return msg`${listHosts(unidentified)} can't be read, and ${suspicion} to the config here.`;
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
    remedy: msg`${adviceToAdd(context, it)} After a removal: remove ${it} from PEERS, too.${moveHint(context, hosts)}`,
  };
};
