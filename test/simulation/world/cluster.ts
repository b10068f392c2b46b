import { HostFiles } from '../../../source/demo/machine/files.ts';
import { Machine } from '../../../source/demo/machine/machine.ts';
import { Stage } from '../../../source/demo/stage.ts';
import { allocate, prime } from '../../../source/demo/world/ipam.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import type { World } from '../../../source/demo/world/world.ts';
import { Host } from './host.ts';

const key = (place: string): string => (place[0] === '/' ? place.slice(1) : place);

class MemoryFiles extends HostFiles {
  readonly #texts = new Map<string, string>();
  override path = (place: string) => `/${key(place)}`;
  override read = (place: string) => this.#texts.get(key(place)) ?? null;
  override has = (place: string) => this.#texts.has(key(place));
  override write = (place: string, text: string) => void this.#texts.set(key(place), text);
  override remove = (place: string) => void this.#texts.delete(key(place));
  override link = this.write;
  override folder = () => {};
}

/** What runs there dies when the power fails. */
class MortalMachine extends Machine {
  override sleep(delay: number): Promise<void> {
    const { bootId } = this.host;
    return new Promise((resolve) => {
      this.world.after(delay, () => this.host.up && this.host.bootId === bootId && resolve());
    });
  }
}

export type Cluster = { readonly world: World; readonly hosts: readonly Host[] };

/** Healthy peers that all own addresses, and one spare host. */
export const startCluster = async (seed: number, peers: number): Promise<Cluster> => {
  const stage = new Stage(seededRandom(seed), Date.UTC(2026, 0, 1), '');
  const { world } = stage;
  const hosts = Array.from({ length: peers + 1 }, (_, at) => {
    const host = world.addHost(`h${at + 1}`, `10.0.0.${at + 1}`);
    const machine = new MortalMachine(world, host, new MemoryFiles(''), '2.8.1');
    machine.writeIds();
    if (at < peers) stage.peers.push(machine);
    return new Host(machine);
  });
  for (const machine of stage.peers) stage.install(machine);
  await stage.start(stage.peers);
  for (const weaver of world.weavers()) {
    prime(world, weaver);
    world.advance(world.now + 2_000);
    allocate(world, weaver);
  }
  world.advance(100_000);
  return { world, hosts };
};
