import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { startDemo } from '../../../source/demo/cluster.ts';
import { systemClock } from '../../../source/disk/clock.ts';
import { loadConfig } from '../../../source/disk/config.ts';
import { buildInventory } from '../../../source/disk/inventory.ts';
import type { HostAddress, Inventory } from '../../../source/host/inventory.ts';
import { LOCK_TIMING, type LockTiming } from '../../../source/lock/state.ts';
import { createLockClient, type LockClient } from '../../../source/session/lock/lock-client.ts';
import type { LockPorts } from '../../../source/session/lock/lock-effects.ts';
import { createFleet } from '../../../source/ssh/fleet.ts';
import { built } from '../runner/programs.ts';
import { startSshd } from '../ssh/sshd.ts';
import { names } from './lock-request.ts';

/** Five peers with an SSH server, and their config file. */
export type LockSite = { readonly config: string; readonly stop: () => Promise<void> };

export const inventoryAt = (config: string): Inventory => {
  const [name, cluster] = Object.entries(loadConfig(config)?.config.clusters ?? {})[0] ?? [];
  if (name === undefined || cluster === undefined) throw new Error(`${config} has no cluster`);
  return buildInventory(name, cluster);
};

export const lockPortsOver = (fleet: ReturnType<typeof createFleet>, inventory: Inventory): LockPorts =>
  new Map(
    inventory.hosts.map(({ address, runtimeDir, stateDir }) => [
      address,
      {
        read: fleet.peer(address).shell,
        change: fleet.changing(address),
        folders: { runtimeDir, stateDir },
      },
    ]),
  );

export type LockConsole = {
  readonly peers: readonly HostAddress[];
  readonly inventory: Inventory;
  readonly fleet: ReturnType<typeof createFleet>;
  readonly lockClient: LockClient;
};

export const lockConsole = (config: string, name: string, timing: LockTiming = LOCK_TIMING): LockConsole => {
  const inventory = inventoryAt(config);
  const fleet = createFleet(inventory, { clock: systemClock });
  return {
    inventory,
    fleet,
    // Behind them the demo has its spares.
    peers: inventory.hosts.slice(0, 5).map(({ address }) => address),
    lockClient: createLockClient(lockPortsOver(fleet, inventory), systemClock, names(name), timing),
  };
};

/** Five peers as folders behind one real sshd. */
export const sshdSite = async (): Promise<LockSite> => {
  const sshd = await startSshd();
  const peer = (number: number) => {
    const folder = join(sshd.folder, `h${number}`);
    mkdirSync(folder);
    return { address: `10.0.0.1${number}`, stateDir: join(folder, 'state'), runtimeDir: join(folder, 'run') };
  };
  const cluster = {
    user: sshd.user,
    port: sshd.port,
    identity: [sshd.clientKey.file],
    knownHosts: [sshd.knownHosts],
    sudo: 'never',
    hosts: [1, 2, 3, 4, 5].map((number) => ({ ...peer(number), host: '127.0.0.1' })),
  };
  const config = join(sshd.folder, 'config.json');
  writeFileSync(config, JSON.stringify({ schema: 1, clusters: { prod: cluster } }));
  return { config, stop: sshd.stop };
};

/** Five peers of the demo. */
export const demoSite = async (speed = 1): Promise<LockSite> => {
  const demo = await startDemo({ scenario: 'healthy', peers: 5, seed: 5, speed });
  return { config: demo.configFile, stop: demo.stop };
};

/** A separate process that holds the lock. */
export type Holder = {
  readonly child: ChildProcess;
  /** The next line of output. Rejects if the process ends. */
  said(): Promise<string>;
  readonly gone: Promise<void>;
};

export const startHolder = (config: string, timing: LockTiming): Holder => {
  const child = spawn(process.execPath, [built('ssh-lock-holder'), config, JSON.stringify(timing)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const gone = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    child,
    said: async () => {
      const line = await lines.next();
      if (line.done === true) throw new Error('the holder ended');
      return line.value;
    },
    gone,
  };
};
