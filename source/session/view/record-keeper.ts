import type { Clock, Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { certaintyOf } from '../../cluster/identity/evidence.ts';
import { hostsInDoubt, sightingsOf } from '../../cluster/identity/sightings.ts';
import { asRecords, type IdentityRecord, type Sighting } from '../../host/identity-record.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import type { IdentityStore } from '../../ports.ts';
import { chooseWitnesses, readLinkLogs } from '../polling/link-logs.ts';
import type { HostPoller } from '../polling/polling.ts';

/** The time before logs that could not be read are asked for again. */
const retryGap: Millis = 60_000;
/** How often the store gets the current date, if nothing else changes. */
const saveInterval: Millis = 5 * 60_000;

type KeeperParts = {
  readonly clock: Clock;
  readonly store: IdentityStore | undefined;
  readonly pollerOf: (peer: HostConfig) => HostPoller | undefined;
  /** Called when logs have arrived. */
  readonly onRead: () => void;
};

const isSeen = ({ identities }: ClusterView, id: HostAddress): boolean => {
  const peer = identities.peerOf(id);
  return peer !== null && certaintyOf(peer.evidence) === 'seen';
};

/** Collects the records of who the hosts were, for the views of a session. */
export const createRecordKeeper = ({ clock, store, pollerOf, onRead }: KeeperParts) => {
  const watched = new Map<HostAddress, IdentityRecord>();
  const kept: Record<'stored' | 'logged' | 'carried', readonly IdentityRecord[]> = {
    stored: [],
    logged: [],
    carried: [],
  };
  let records: readonly IdentityRecord[] = [];
  let awaitsRecords = false;
  /** The missing hosts and the witnesses for which the logs were last read. */
  let asked = { missing: '', witnesses: '', retryAt: Number.POSITIVE_INFINITY };
  let isReading = false;
  let saved: { readonly key: string; readonly at: Millis } | null = null;

  const keep = (news: Partial<typeof kept> = {}): void => {
    Object.assign(kept, news);
    records = [...watched.values(), ...kept.logged, ...kept.stored, ...kept.carried];
  };

  /** Notes the peers that were seen until this view. Returns whether there are any. */
  const noteLostPeers = (previous: ClusterView, view: ClusterView): boolean => {
    const lost = previous.peers.filter(({ id }) => isSeen(previous, id) && !isSeen(view, id));
    if (lost.length === 0) return false;
    for (const { id, ...sighting } of sightingsOf(previous.identities, clock.wall()))
      if (lost.some((peer) => peer.id === id)) watched.set(id, { ...sighting, source: 'session' });
    keep();
    return true;
  };

  /** Asks the store and the logs, unless they were asked about the same hosts. Returns whether it did. */
  const askAboutMissingHosts = (view: ClusterView): boolean => {
    if (isReading) return false;
    const inDoubt = hostsInDoubt(view.identities);
    if (inDoubt.length === 0) {
      asked = { ...asked, missing: '' };
      return false;
    }
    const witnesses = chooseWitnesses(view);
    const next = {
      missing: inDoubt.join(),
      witnesses: witnesses.map(({ peer }) => peer.address).join(),
      retryAt: Number.POSITIVE_INFINITY,
    };
    const isNewQuestion = next.missing !== asked.missing;
    if (!isNewQuestion && next.witnesses === asked.witnesses && clock.now() < asked.retryAt) return false;
    asked = next;
    keep({ stored: store?.load(view, clock.wall()) ?? [] });
    if (witnesses.length === 0) return true;
    isReading = true;
    awaitsRecords = isNewQuestion;
    void readLinkLogs(witnesses, pollerOf).then((logs) => {
      // A log that has been rotated or begun anew since the last time has less to tell.
      const keyOf = ({ name, addresses }: Sighting) => `${name} ${addresses.join()}`;
      const renewed = new Set(logs.records.map(keyOf));
      keep({ logged: [...logs.records, ...kept.logged.filter((one) => !renewed.has(keyOf(one)))] });
      if (!logs.isComplete) next.retryAt = clock.now() + retryGap;
      isReading = false;
      awaitsRecords = false;
      onRead();
    });
    return true;
  };

  const saveIfDue = (view: ClusterView): void => {
    const readCount = view.peers.filter(({ host }) => host.lastReading !== null).length;
    const key = `${view.identities.directory.key} ${readCount}`;
    if (saved?.key === key && clock.now() - saved.at < saveInterval) return;
    saved = { key, at: clock.now() };
    store?.save(view, clock.wall());
  };

  return {
    /** Returns the options of `buildView` that come from records. */
    forView: () => ({ records, awaitsRecords }),
    /**
     * Learns from a new view, and returns true if that must be built again. Nothing is asked or saved before the first
     * readings are in, as `isSettled` says: until then every host is missing.
     */
    update: (previous: ClusterView, view: ClusterView, isSettled: boolean): boolean => {
      const hasLostPeers = noteLostPeers(previous, view);
      if (!isSettled) return hasLostPeers;
      // A peer that was just lost is known, so the view without that record says nothing about who is in doubt.
      if (hasLostPeers || askAboutMissingHosts(view)) return true;
      if (!awaitsRecords) saveIfDue(view);
      return false;
    },
    /** Takes over the rows of a change. Returns false if they are known already. */
    carry: (sightings: readonly Sighting[]): boolean => {
      const carried = asRecords(sightings, 'change', clock.wall());
      if (carried.length === 0 || JSON.stringify(carried) === JSON.stringify(kept.carried)) return false;
      keep({ carried });
      return true;
    },
  };
};
