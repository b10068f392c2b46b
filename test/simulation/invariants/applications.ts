import { Service } from '../../../source/demo/machine/service.ts';
import type { Weaver } from '../../../source/demo/world/host.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Log } from '../log.ts';
import type { Host } from '../world/host.ts';
import type { ConsoleSession } from './commands.ts';
import { type Change, type History, named } from './history.ts';

/** Demands that a restart is never worse than `systemctl restart weave`, and that no change finishes without the demo's replicas. */
export const watchApplications = (history: History, log: Log) => {
  /** The hosts whose weave a console has stopped. `isStarted`: one has also told them to start it. */
  const stops = new Map<
    Host,
    { readonly wasActive: boolean; readonly old: Weaver | null; readonly bootId: string; isStarted: boolean }
  >();
  /** The hosts whose replica has not served since this change stopped it. */
  const away = new Map<Host, { readonly change: string; readonly since: number }>();
  const replicaOf = ({ machine }: Host) => machine.services.find((one) => one.constructor === Service);

  const demandBack = ({ id, kind }: Change): void => {
    const isExcused = ({ address }: Host) =>
      history.skipped.has(address) || history.waivedReplicas.has(address);
    const missing = [...away].flatMap(([host, { change }]) =>
      change === id && !isExcused(host) ? host : [],
    );
    if (missing.length > 0)
      log.violate(
        'replica-back',
        `${kind} finished while the replica on ${named(missing)} did not serve yet.`,
      );
  };

  return {
    /** Returns what to call when a command that is sent now starts on its host. */
    sent: ({ change }: ConsoleSession, host: Host, name: string) => {
      return (): void => {
        const [replica, { world, host: state }] = [replicaOf(host), host.machine];
        if (replica && /-(?:stop|restart)$/.test(name) && !stops.has(host)) {
          stops.set(host, {
            wasActive: replica.state === 'active',
            old: host.weaver,
            bootId: state.bootId,
            isStarted: false,
          });
          // Docker's last health check is what a console can know.
          if (replica.serves() && replica.checks.every(({ hasPassed }) => hasPassed))
            away.set(host, { change: change.id, since: world.now });
        }
        const stop = stops.get(host);
        if (stop && /(?:start|enable-now)$/.test(name)) stop.isStarted = true;
      };
    },
    judge: (change: Change, entry: JournalEntry): void => {
      if (entry.kind === 'closed' && entry.how === 'finished') demandBack(change);
    },
    follow: (): void => {
      for (const [host, { since }] of away)
        if (replicaOf(host)?.serves() && (replicaOf(host)?.activeAt ?? 0) > since) away.delete(host);
      for (const [host, { wasActive, old, bootId, isStarted }] of stops) {
        if (!isStarted || host.lock.running !== null) continue;
        stops.delete(host);
        if (host.weaver === null || host.weaver === old || host.machine.host.bootId !== bootId) continue;
        const state = replicaOf(host)?.state;
        log.count('commands', 'restarts under an application');
        if (wasActive && state === 'inactive')
          log.violate('units-back', `A restart has left the unit on ${host.id} stopped.`);
        if (!wasActive && state === 'active' && !away.has(host))
          log.violate('units-back', `A restart has started the stopped unit on ${host.id}.`);
      }
    },
  };
};
