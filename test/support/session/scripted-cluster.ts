import type { HostState } from '../../../source/host/host-state.ts';
import type { HostAddress, HostConfig } from '../../../source/host/inventory.ts';
import type { Session } from '../../../source/session/model.ts';
import type { HostPoller } from '../../../source/session/polling/polling.ts';
import { openSession, type SessionParts } from '../../../source/session/session.ts';
import { unknownLock } from '../../../source/ui/hooks/use-change.ts';
import { initialUiState } from '../../../source/ui/ui-state.ts';
import { facts } from '../cluster/host-state.ts';
import { plain, render } from '../screens/scenes.ts';
import { fakeClock } from './fake-clock.ts';

/** The answers of each host. Their times are ignored. */
export type World = readonly HostState[];

/** How long answers take, in ms. They show the state at half of that time. */
const pollTime = 150;
const readTime = 600;

/** A session with scripted hosts and a clock that only the test moves. */
export const scriptedCluster = (
  first: World,
  { links, identityStore }: Pick<HostPoller, 'links'> & Pick<SessionParts, 'identityStore'> = {},
) => {
  const time = fakeClock();
  const { clock } = time;
  let world = first;
  const after = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  const pollerOf = ({ address }: HostConfig): HostPoller => {
    const host = () => world.find(({ peer }) => peer.address === address);
    const take = async <T>(ms: number, answer: () => T | null | undefined): Promise<T> => {
      await after(ms / 2);
      const found = answer();
      if (!found) throw new Error(`${address} has no answer`);
      await after(ms / 2);
      return found;
    };
    return {
      poll: async () => ({ ...(await take(pollTime, () => host()?.poll)), at: clock.now() }),
      read: async () => ({
        ...(await take(readTime, () => host()?.reading ?? facts())),
        at: clock.now(),
      }),
      log: async () => ({ kind: 'there', lines: [] }),
      links,
    };
  };
  const session = openSession({
    inventory: {
      cluster: 'prod',
      color: null,
      readOnly: true,
      interval: 2000,
      quiet: 0,
      hosts: first.map(({ peer }) => peer),
    },
    clock,
    pollerOf,
    identityStore,
    retryNow: () => {},
    close: async () => {},
  });
  return {
    session,
    advance: time.advance,
    /** Changes the answers. */
    become: (next: World) => {
      world = next;
    },
    /** Moves the clock until the pattern is shown. Returns the time in ms; infinite after 5 s. */
    until: async (shown: () => string, pattern: RegExp): Promise<number> => {
      for (let passed = 0; passed <= 5000; passed += 10) {
        if (pattern.test(shown())) return passed;
        await time.advance(10);
      }
      return Number.POSITIVE_INFINITY;
    },
  };
};

/** The text of the prime screen, with each paragraph in one line. */
export const primeScreenOf = (session: Session, id: HostAddress): (() => string) => {
  let drawn: { readonly of: unknown; readonly text: string } | null = null;
  return () => {
    const model = session.snapshot();
    if (drawn?.of === model) return drawn.text;
    const context = {
      model,
      wall: 0,
      columns: 119,
      height: 39,
      can: { change: false, testTraffic: false, faults: false, save: false, clusters: false },
      change: null,
      panel: null,
      earlier: [],
      lock: unknownLock,
      state: { ...initialUiState, at: { screen: 'prime', id } },
    } as const;
    const text = render(context)
      .map((text) => plain(text).trimEnd())
      .join('\n')
      .replaceAll(/\n {3,}(?=\S)/g, ' ');
    drawn = { of: model, text };
    return text;
  };
};
