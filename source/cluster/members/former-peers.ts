import { majorityOf } from '../../base/majority.ts';
import { memoizeByList } from '../../base/memoize.ts';
import { hasDataVolume } from '../../host/host-facts.ts';
import { currentHost, currentReport, type HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isReset, runsWeave } from '../../host/peer-state.ts';
import { launchPeers } from '../../host/startup/startup.ts';
import { ringEntries } from '../../weave/peer-report.ts';
import type { EntryResolver } from '../identity/locate-hosts.ts';

// A host normally counts as a member if it is in PEERS. But a peer that was down during a removal still lists the
// removed host. This file recognises such leftover entries.

/** Whether addresses are allocated, and every peer that the reports know of is one of these hosts. */
const areAllKnownPeersAmong = (hosts: readonly HostState[]): boolean => {
  const names = new Set(hosts.map(({ lastReport }) => lastReport?.report.name));
  const reports = hosts.flatMap((host) => currentReport(host) ?? []);
  const owners = reports.flatMap((report) => ringEntries(report).map(({ owner }) => owner));
  const linked = reports.flatMap(({ peers }) => peers.map(({ name }) => name));
  return owners.length > 0 && [...owners, ...linked].every((name) => names.has(name));
};

/**
 * Finds the hosts that only outdated lists still name, as that of a peer that was down during a removal.
 * Most `lists` lack such a host, and it has no weave data.
 * If it can't be read, it must neither be linked nor own addresses.
 */
export const findFormerPeers = (
  hosts: readonly HostState[],
  hostOf: EntryResolver,
  lists: readonly (readonly string[])[],
): readonly HostAddress[] => {
  const hostsInList = memoizeByList((list) => new Set(list.map((entry) => hostOf(entry))));
  const hostsPerList = lists.map((list) => hostsInList(list));
  const areAllEqual = new Set(hostsPerList).size <= 1;
  if (areAllEqual) return [];
  const rarelyListed = hosts.filter((host) => {
    const listsWithoutHost = hostsPerList.filter((ids) => !ids.has(host.peer.address));
    const isInSomeList = listsWithoutHost.length < lists.length;
    // Of three peers, one may have been down while another was removed, which leaves one list against one.
    const isRetired = isReset(currentHost(host)) && launchPeers(host.lastReading?.facts)?.length === 0;
    const needed = isRetired ? lists.length / 2 : majorityOf(lists.length);
    return isInSomeList && listsWithoutHost.length >= needed;
  });
  // If most lists lack a running peer, it is they that are outdated, as after an `add` that was given up.
  if (rarelyListed.some(runsWeave)) return [];
  const isFormerPeer = (host: HostState): boolean => {
    const hasData = host.reading?.kind === 'facts' ? hasDataVolume(host.reading.facts) : undefined;
    return hasData === undefined ? areAllKnownPeersAmong(hosts.filter((other) => other !== host)) : !hasData;
  };
  return rarelyListed.filter(isFormerPeer).map(({ peer }) => peer.address);
};
