import { formatHostLists, withoutHostLists } from '../../change/applications/host-lists.ts';
import type { Run } from '../../change/engine/run.ts';
import type { SavedState } from '../../change/saved-state.ts';
import { hostAddresses, requireHost } from '../../change/steps/step.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { recordPrefix } from '../../lock/record.ts';
import { succeeded } from '../../remote/command.ts';
import { keepList } from '../../remote/lock/swap.ts';
import type { HostAccess } from './send-commands.ts';

/**
 * Returns a function that sends the hosts their lists, where these have changed, and resolves with what is left for the
 * lock record. That includes the list of a host that didn't take it. Calls resolve in their order.
 */
export function createListWriter({ lock, shellOf }: HostAccess) {
  const written = new Map<HostAddress, string>();
  let previous: Promise<unknown> = Promise.resolve();

  const write = async ({ id: change, procedure: { hosts } }: Run, saved: SavedState): Promise<SavedState> => {
    const lists = [...formatHostLists(saved, hostAddresses(hosts), change)];
    if (lists.length === 0) return saved;
    const { unlocked, record } = lock.report();
    // A host that has lost our lock is probably down, and would only delay the record.
    const changed = lists.filter(([id, text]) => written.get(id) !== text && !unlocked.has(id));
    await Promise.all(
      changed.map(async ([id, text]) => {
        written.delete(id);
        const command = keepList(requireHost(hosts, id), recordPrefix(record), text);
        if (succeeded(await shellOf(id).change(command))) written.set(id, text);
      }),
    );
    return withoutHostLists(
      saved,
      lists.flatMap(([id, text]) => (written.get(id) === text ? id : [])),
    );
  };

  return (run: Run, saved: SavedState): Promise<SavedState> => {
    const next = previous.then(() => write(run, saved));
    previous = next;
    return next;
  };
}
