import type { Clock } from '../../../source/base/time.ts';
import { procedures } from '../../../source/change/procedures/index.ts';
import { requireHost } from '../../../source/change/steps/step.ts';
import { resolveParams } from '../../../source/cli/change/resolve-params.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { loadConfig } from '../../../source/disk/config.ts';
import { buildInventory } from '../../../source/disk/inventory.ts';
import { openJournal } from '../../../source/disk/journal.ts';
import { moveHost } from '../../../source/disk/save-config.ts';
import type { HostAddress, Inventory } from '../../../source/host/inventory.ts';
import { LOCK_TIMING } from '../../../source/lock/state.ts';
import type { ChangingShell } from '../../../source/ports.ts';
import type { ChangeRequest, ChangeService } from '../../../source/session/change/model.ts';
import { openChangeService } from '../../../source/session/change/service.ts';
import { createLockClient } from '../../../source/session/lock/lock-client.ts';
import type { Session } from '../../../source/session/model.ts';
import { createHistoryReader } from '../../../source/session/polling/history.ts';
import { createHostPoller } from '../../../source/session/polling/host-poller.ts';
import { openSession } from '../../../source/session/session.ts';
import { createFleet } from '../../../source/ssh/fleet.ts';
import { newUniqueId } from '../../../source/ssh/local-identity.ts';
import type { Questions } from '../../../source/ssh/login/questions.ts';

/** A clock, so many times faster; what it calls back is called that much sooner. */
export const scaledClock = (clock: Clock, speed: number): Clock => ({
  now: () => clock.now() * speed,
  wall: () => clock.wall(),
  after: (delay, run) => clock.after(delay / speed, run),
  random: () => clock.random(),
});

/** What one console of a test is told. */
export type ConsoleParts = {
  readonly readsHistory?: boolean;
  readonly config: string;
  /** Folder of the journals. */
  readonly journal: string;
  readonly who: string;
  /** How much faster than life the checklist waits; SSH and the lock keep real time. */
  readonly speed?: number;
  readonly questions?: Questions;
  /** Hosts that this person's config lacks, although SSH reaches them. */
  readonly unknown?: readonly HostAddress[];
  /** Stands between the checklist and the peers. */
  readonly onChange?: (on: HostAddress, shell: ChangingShell) => ChangingShell;
};

/** A console without its screens: a session that watches, and what begins changes. */
export type TestConsole = {
  readonly session: Session;
  readonly service: ChangeService;
  /** The time by which its person waits. */
  readonly personClock: Clock;
  readonly close: () => Promise<void>;
};

export const withGoal = async (service: ChangeService, request: ChangeRequest): Promise<ChangeRequest> => {
  if (procedures[request.kind].params === undefined) return request;
  await service.prepare(null);
  return { ...request, params: await service.resolveParams(request.kind, request.args) };
};

/** The inventory of the one cluster of a config file. */
export const inventoryAt = (config: string): Inventory => {
  const loaded = loadConfig(config);
  const [name, cluster] = Object.entries(loaded?.config.clusters ?? {})[0] ?? [];
  if (name === undefined || cluster === undefined) throw new Error(`${config} has no cluster`);
  return buildInventory(name, cluster);
};

/** Opens a console as the program wires it, but for its clock and its journal's place. */
export const openConsole = (parts: ConsoleParts): TestConsole => {
  const { config, speed = 1 } = parts;
  const clock = speed === 1 ? systemClock : scaledClock(systemClock, speed);
  const inventory = inventoryAt(config);
  const fleet = createFleet(inventory, {
    clock: systemClock,
    ...(parts.questions && { questions: parts.questions }),
  });
  const session = openSession({
    inventory: {
      ...inventory,
      hosts: inventory.hosts.filter(({ address }) => !parts.unknown?.includes(address)),
    },
    clock,
    pollerOf: (peer) => createHostPoller(fleet.reach(peer), peer, clock, () => 'salt'),
    retryNow: fleet.retryNow,
    close: () => fleet.close(),
    readInterval: 15_000 * speed,
    history: {
      read: createHistoryReader((id) => fleet.peer(id).shell, clock),
      isWanted: () => parts.readsHistory === true,
    },
  });
  const service = openChangeService({
    session,
    clock,
    lockClient: (ports) => createLockClient(ports, systemClock, newUniqueId, LOCK_TIMING),
    read: (id) => fleet.peer(id).shell,
    change: (id) => parts.onChange?.(id, fleet.changing(id)) ?? fleet.changing(id),
    resolveParams: (kind, args) =>
      resolveParams(kind, args, { ...session.snapshot(), read: (id) => fleet.peer(id).shell }),
    openJournal: (run) => openJournal(parts.journal, run),
    who: parts.who,
    host: 'desk',
    version: '0.0.0',
    hostAt: async (address) => requireHost(inventory.hosts, address),
    onAdded: () => {},
    onMoved: (change) => moveHost(config, inventory.cluster, change),
  });
  return { session, service, personClock: systemClock, close: () => session.stop() };
};
