import { groupsBy } from '../../base/majority.ts';
import { listUpTo, plural } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { LoggedAddressChange } from '../../journal/outage.ts';
import { findAffected } from '../affected/affected.ts';
import { describeEnd } from '../affected/describe.ts';
import { savedAddressChanges } from '../applications/addresses.ts';
import type { Run } from '../engine/run.ts';
import { distinctNames, type Summary } from '../row.ts';

const MAX_CLIENTS = 12;

/** Returns the changed addresses for the log, those in use first. A resumed change doesn't know their clients. */
export function addressChangesOf({
  saved,
  procedure,
  planContext,
}: Run): readonly LoggedAddressChange[] | undefined {
  const changes = procedure.hosts.flatMap(({ address }) => savedAddressChanges(saved, address));
  if (changes.length === 0) return undefined;
  const connections =
    (planContext &&
      findAffected(planContext, [[...new Set(changes.map(({ host }) => host))]])?.connections) ??
    [];
  const incoming = Map.groupBy(
    connections.filter(({ direction }) => direction === 'incoming'),
    ({ host, container }) => `${host} ${container}`,
  );
  return changes
    .map((change) => {
      const byClient = groupsBy(
        incoming.get(`${change.host} ${change.name}`) ?? [],
        ({ remote }) => remote.address,
      );
      return { ...change, clients: byClient.map(([{ remote }]) => remote) };
    })
    .sort((a, b) => b.clients.length - a.clients.length);
}

function describeChange(
  name: Message,
  { from, to, clients }: LoggedAddressChange,
  mostClients: number,
): Message {
  const users = clients.length > 0 ? msg`, used by ${listUpTo(clients.map(describeEnd), mostClients)}` : '';
  return msg`${name} ${to} (was ${from}${users})`;
}

/** Says for a record which address a container has got. */
export const describeAddressChange = (change: LoggedAddressChange): Message =>
  describeChange(msg`${hostRef(change.host)}: ${change.name}`, change, MAX_CLIENTS);

/** Sums the changed addresses up for the last screen. */
export function summarizeAddressChanges(changes: readonly LoggedAddressChange[]): readonly Summary[] {
  const names = distinctNames(changes);
  const text = (most: number): Message => {
    if (most === 0) return `${plural(changes.length, 'container')}; see the log`;
    const named = changes
      .slice(0, most)
      .map((change, at) => describeChange(names[at] ?? '', change, Math.max(1, most - changes.length)));
    return msg`${joinMessages(named, ', ')}${changes.length > most ? `; the log has ${changes.length - most} more` : ''}`;
  };
  return changes.length > 0 ? [text] : [];
}
