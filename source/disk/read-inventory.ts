import { setTimeout as pause } from 'node:timers/promises';
import type { ConnectionProblem, Millis } from '../cluster/connection-problem.ts';
import type { Inventory, InventoryPeer } from '../cluster/inventory.ts';
import type { ClusterConfig } from './config-schema.ts';
import { inventoryOf, type Overrides, sshTargets } from './inventory.ts';
import { SlowSshConfig, type SshConfig } from './ssh-config.ts';

/** A cluster as far as ssh_config was read. */
export type InventoryReading = {
  readonly inventory: Inventory;
  /** The hosts that are still unresolved, as they will be. Never rejects. */
  readonly late: readonly Promise<InventoryPeer>[];
  /** Waits for all hosts. Throws UsageProblem if ssh_config is wrong, or too slow for every host. */
  readonly whole: () => Promise<Inventory>;
};

const unresolved = (
  peer: InventoryPeer,
  why: Pick<ConnectionProblem, 'text' | 'waitsFor'>,
): InventoryPeer => ({
  ...peer,
  unresolved: {
    kind: 'timeout',
    layer: 'ssh',
    unasked: true,
    help: why.waitsFor
      ? 'Wait. A slow Match exec or DNS may be the cause.'
      : 'Fix your ssh_config, then start weave-console again.',
    ...why,
  },
});

/** Reads ssh_config for each host, and waits for that at most `patience`. Throws UsageProblem for an error until then. */
export const readInventory = async (
  name: string,
  config: ClusterConfig,
  over: Overrides,
  ssh: SshConfig,
  patience: Millis = 1000,
): Promise<InventoryReading> => {
  const guessed = inventoryOf(name, config, over);
  const hosts = guessed.hosts.map((peer) =>
    unresolved(peer, { text: `Still reading ssh_config for ${peer.host}.`, waitsFor: 'ssh_config' }),
  );
  const errors: unknown[] = [];
  const all = guessed.hosts.map(async (guess, index) => {
    const alone = { ...config, hosts: config.hosts.slice(index, index + 1) };
    try {
      await ssh.learn(sshTargets(alone, over));
      hosts[index] = inventoryOf(name, alone, over, ssh).hosts[0] ?? guess;
    } catch (error) {
      errors.push(error);
      hosts[index] = unresolved(guess, { text: (error as Error).message.split('\n')[0] ?? '' });
    }
    return hosts[index];
  });
  const soFar = (): Inventory => {
    const fatal = errors.find((error) => errors.length === hosts.length || !(error instanceof SlowSshConfig));
    if (fatal !== undefined) throw fatal;
    return { ...guessed, hosts: [...hosts] };
  };
  await Promise.race([Promise.all(all), pause(patience, undefined, { ref: false })]);
  return {
    inventory: soFar(),
    late: all.filter((_, index) => hosts[index]?.unresolved),
    whole: () => Promise.all(all).then(soFar),
  };
};
