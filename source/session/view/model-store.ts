import type { Clock, Millis } from '../../base/time.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { trackPrimeWaits } from '../../cluster/ipam/election.ts';
import { trackFindingTimes } from '../../findings/index.ts';
import { viewChanges } from '../../findings/timeline/events.ts';
import type { Inventory } from '../../host/inventory.ts';
import { wasRead } from '../../host/peer-state.ts';
import type { Model } from '../model.ts';

// The model is the state that the screens read. Beside the view, it has when each finding (a diagnosed problem) was
// first seen, in `found`, and since when peers wait for `weave prime`, in `elections`.

/** How long the first polls may take. Until then, nothing is an event. */
const openingTime: Millis = 5000;
const maxEvents = 500;

/**
 * Creates the store of a session's model: the latest view of the cluster, with its events, logs and traffic test.
 * `publish` and `publishView` change the model and notify the subscribers.
 */
export const createModelStore = (inventory: Inventory, firstView: ClusterView, clock: Clock) => {
  const openedAt = clock.now();
  const listeners = new Set<() => void>();
  let isOpening = true;
  let model: Model = {
    inventory,
    view: firstView,
    events: [],
    elections: new Map(),
    found: new Map(),
    logs: new Map(),
    traffic: { isRunning: false },
    now: openedAt,
  };

  const update = (next: Partial<Model>): void => {
    model = { ...model, ...next, now: clock.now() };
  };

  const publish = (next: Partial<Model>): void => {
    update(next);
    for (const listener of listeners) listener();
  };

  /** Returns the list of events, newest first, extended by the differences between the current view and `view`. */
  const eventsUpTo = (view: ClusterView, at: Millis): Model['events'] => {
    const changes = isOpening ? [] : viewChanges(model.view, view);
    if (changes.length === 0) return model.events;
    const wall = clock.wall();
    const added = changes.map((event) => ({ at, wall, ...event })).reverse();
    return [...added, ...model.events].slice(0, maxEvents);
  };

  return {
    snapshot: () => model,
    subscribe: (listener: () => void): (() => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    /** Changes the model without telling the listeners, who see it with the next view. */
    update,
    publish,
    /** Publishes a view built at the time `at`, and updates the events and the start times of findings and primes. */
    publishView: (view: ClusterView, at: Millis): void => {
      const events = eventsUpTo(view, at);
      if (at - openedAt >= openingTime || view.peers.every((peer) => peer.host.poll !== null))
        isOpening = false;
      publish({
        view,
        events,
        found: trackFindingTimes(view, model),
        elections: trackPrimeWaits(model.elections, model.view, view, at),
      });
    },
    /** Whether some host was not polled yet. Until then the view changes only because we learn about the cluster. */
    isOpening: () => isOpening,
    /** Whether the first readings are in, or overdue. */
    isSettled: ({ peers, at }: ClusterView) => peers.every(wasRead) || at - openedAt > openingTime,
    close: () => listeners.clear(),
  };
};

/** The store of a session's model. */
export type ModelStore = ReturnType<typeof createModelStore>;
