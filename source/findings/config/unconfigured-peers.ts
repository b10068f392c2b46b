import { listHosts } from '../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { findMoves } from '../../cluster/members/moves.ts';
import { isIpv4 } from '../../host/address.ts';
import type { FindingContext, RawFinding } from '../finding.ts';

/** Returns a hint for a config that a colleague's move has left behind: it has one lost host, and lacks one peer. */
const moveHint = ({ spares }: FindingContext, lacking: readonly string[]): Message => {
  const lost = spares.filter(({ id, host }) => isIpv4(id) && host.reading?.kind !== 'facts');
  if (lost.length !== 1 || lacking.length !== 1) return '';
  const [from] = lost;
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
  const isShort = majorityState !== 'held' && missingInConfig.count > 0;
  const it = hosts.length === 1 ? 'it' : 'them';
  const is = hosts.length === 1 ? 'is' : 'are';
  const shortage = isShort ? ` ${connected} of ${configured} peers are linked, ${majority} needed.` : '';
  const where = missingInConfig.by === 'files' ? 'PEERS' : 'The peer list of the running peers';
  return {
    id: 'list-drift',
    severity: isShort ? 'warning' : 'info',
    peers: [],
    subject: ['not-in-config', ...hosts],
    title: msg`${listHosts(hosts)} ${is} not in the config here`,
    because: `${where} names ${it}.${shortage}`,
    remedy: msg`Add ${it} to the config here. After a removal: remove ${it} from PEERS, too.${moveHint(context, hosts)}`,
  };
};
