import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Log } from '../log.ts';
import { hookState, OWED } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import type { Change, History } from './history.ts';

/** How long a host whose weave runs may stay drained without a console. */
const PATIENCE = 15_000;

/** Returns the attempts of after-start since the last before-stop; null if none is owed. */
function attemptsToPay({ machine }: Host) {
  const { calls } = hookState(machine);
  const drain = calls.findLastIndex(({ name }) => name === 'before-stop');
  const attempts = calls.slice(drain).filter(({ name }) => name === 'after-start');
  return drain < 0 || attempts.some(({ code }) => code === 0) ? null : attempts;
}

/** Demands that after-start follows each before-stop, or that both the host and the end of the change say that it is owed. */
export const watchHooks = (hosts: readonly Host[], history: History, log: Log) => {
  const drained = new Map<Host, { readonly bootId: string; attendedAt: number }>();
  const owes = (host: Host) =>
    attemptsToPay(host) !== null &&
    !history.gone.has(host.address) &&
    !(history.removed.has(host.address) && !host.machine.host.volume);
  return {
    follow: (): void => {
      for (const host of hosts) {
        if (!owes(host)) {
          drained.delete(host);
          continue;
        }
        const { files, world } = host.machine;
        const { bootId } = host.machine.host;
        const since = drained.get(host) ?? { bootId, attendedAt: world.now };
        drained.set(host, since);
        if (!files.has(OWED))
          log.violate('hook-owed', `${host.id} is drained, and has no record of its debt.`);
        // Nothing runs the hook at boot, and nothing repeats one that has failed.
        const needsConsole = since.bootId !== bootId || !host.weaver || attemptsToPay(host)?.length !== 0;
        if (needsConsole || host.lock.lease) since.attendedAt = world.now;
        if (world.now - since.attendedAt > PATIENCE)
          log.violate('hook-owed', `${host.id} runs weave, and stays drained for lack of a console.`);
      }
    },
    judge: (_: Change, entry: JournalEntry): void => {
      if (entry.kind !== 'closed' || !(entry.how === 'finished' || entry.released)) return;
      const said = [entry.next, entry.remember, ...(entry.problems?.lines ?? [])].join('\n');
      for (const { id, address } of hosts.filter(owes))
        if (!new RegExp(`${address} (?:may )?still owe`).test(said))
          log.violate('hook-owed', `The change has ended without a word of the debt of ${id}.`);
    },
  };
};
