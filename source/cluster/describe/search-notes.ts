import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { withoutPrefix } from '../../host/address.ts';
import { describeHolders, duplicateAddresses } from '../address-holders.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { ExposedAddress } from '../containers/exposed.ts';
import { describeUnstarted } from '../containers/listing.ts';
import {
  type ContainerSearch,
  describeSearchGaps,
  findExposed,
  findOffNetwork,
} from '../containers/search.ts';
import { renderForView } from './names.ts';

/** The most sentences about single containers. A search for one letter may match thousands. */
const MAX_NOTES = 5;

const describeExposed = ({ host, ip, isLost }: ExposedAddress): Message =>
  isLost
    ? msg`Weave keeps ${ip} for weave expose on ${hostRef(host)}, but the host has lost that address.`
    : msg`${ip} is the address of the host ${hostRef(host)} itself, by weave expose.`;

/**
 * Returns what a table of matches doesn't show: what is wrong with them, who else has the name or address, and what
 * was not searched.
 */
export const describeSearchNotes = (view: ClusterView, search: ContainerSearch): readonly string[] => {
  const { query, matches, isExact } = search;
  const exposed = findExposed(view, query);
  const isMatched = (ip: string) =>
    matches.some(({ container }) => container.addresses.map(withoutPrefix).includes(ip));
  const duplicates = [...duplicateAddresses(view)].filter(([ip]) => isMatched(ip));
  // Without an exact match, the user may mean a container that is stopped or not attached to weave.
  const offNetwork = isExact ? [] : findOffNetwork(view, query);
  const notes = [
    ...exposed.map(describeExposed),
    ...duplicates.map(
      ([ip, holders]) => msg`${ip} is in use more than once: by ${describeHolders(holders)}.`,
    ),
    ...matches.flatMap(({ container: { name, unstarted } }) =>
      unstarted ? describeUnstarted(name, unstarted) : [],
    ),
    ...matches.flatMap(({ container: { name, partner } }) =>
      partner ? `${name} runs in the network of ${partner.name}, and shares its addresses and names.` : [],
    ),
    ...offNetwork.map(
      ({ host, name, isRunning }) =>
        msg`${name} on ${hostRef(host)} ${isRunning ? 'runs without weave' : 'is stopped'}.`,
    ),
  ];
  // Given an address, `describeSearchGaps` adds whose range it is in. Omit that if a host itself has the address.
  const gaps = describeSearchGaps(view, exposed.length > 0 ? { ...search, address: null } : search);
  return [...notes.slice(0, MAX_NOTES).map((note) => renderForView(view, note)), ...gaps];
};
