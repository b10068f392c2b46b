import { allHosts, type ClusterView } from '../cluster/cluster-view.ts';
import { awaitsFirstReading } from '../host/peer-state.ts';

/** How long to wait for slow hosts once every peer was polled, in ms. */
const hostTimeout = 5000;

/**
 * Returns a predicate for whether the first view of the cluster is complete: every peer was polled, and either all
 * hosts that answer were read or 5 s have passed since. The predicate keeps that time, so use one for each session.
 */
export const createFirstReadCheck = (): ((view: ClusterView, now: number) => boolean) => {
  let polledAt: number | null = null;
  return (view, now) => {
    if (view.awaitsRecords || view.peers.some(({ host }) => host.poll === null)) return false;
    polledAt ??= now;
    return !allHosts(view).some(awaitsFirstReading) || now - polledAt > hostTimeout;
  };
};
