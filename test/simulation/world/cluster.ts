import { hostPaths } from '../../../source/demo/machine/files.ts';
import { Machine } from '../../../source/demo/machine/machine.ts';
import { standInScript } from '../../../source/demo/sandbox/scripts.ts';
import { Testbed } from '../../../source/demo/testbed.ts';
import { allocate, prime } from '../../../source/demo/world/ipam.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import type { World } from '../../../source/demo/world/world.ts';
import type { Setup } from '../schedule.ts';
import { firstAddress, movedAddress } from './addresses.ts';
import { MemoryFiles } from './files.ts';
import { Host } from './host.ts';
import { drawNaming, type Naming } from './naming.ts';

/** What runs there dies when the power fails. */
class MortalMachine extends Machine {
  override sleep(delay: number): Promise<void> {
    const { bootId } = this.host;
    return new Promise((resolve) => {
      this.world.after(delay, () => this.host.up && this.host.bootId === bootId && resolve());
    });
  }
}

export const FIRST_PASSWORD = 'the-first-password-of-the-night';

export type Cluster = { readonly world: World; readonly hosts: readonly Host[]; readonly naming: Naming };

/** Healthy peers that all own addresses, and spare hosts. The traits of the run may say otherwise. */
export const startCluster = async (setup: Setup): Promise<Cluster> => {
  const { seed, peers, traits } = setup;
  const naming = drawNaming(setup);
  const testbed = new Testbed(seededRandom(seed), Date.UTC(2026, 0, 1), '');
  const { world } = testbed;
  const machines = naming.hosts.map(({ id, hostname, aliases }, at) => {
    const host = world.addHost(id, firstAddress(at + 1), [hostname, ...Object.values(aliases)]);
    const machine = new MortalMachine(world, host, new MemoryFiles(''), '2.8.1');
    machine.writeIds();
    machine.files.write('bin/weave', standInScript('weave', '2.8.1'), 0o755);
    if (at < peers && !traits.includes('new')) testbed.peers.push(machine);
    return machine;
  });
  const aliasesOf = (machine: Machine) => naming.hosts.find(({ id }) => id === machine.host.id)?.aliases;
  const entryOf = (machine: Machine) =>
    (naming.listStyle === 'name' && aliasesOf(machine)?.name) || machine.host.address;
  const install = (machine: Machine, peers = testbed.peers) => {
    const { files } = machine;
    const { environmentFile: path } = hostPaths;
    testbed.install(machine);
    testbed.writeList(machine, peers.map(entryOf));
    if (traits.includes('encrypted'))
      files.write(path, `${files.read(path)}WEAVE_PASSWORD=${FIRST_PASSWORD}\n`, 0o600);
  };
  const seedCluster = async (side: Machine[]) => {
    for (const machine of side) install(machine, side);
    await testbed.start(side);
    for (const weaver of side.flatMap(({ host }) => host.weaver ?? [])) {
      prime(world, weaver);
      world.advance(world.now + 2_000);
      allocate(world, weaver);
    }
  };
  const apart = traits.includes('apart') ? testbed.peers.slice((peers >> 1) + 1) : [];
  await seedCluster(testbed.peers.filter((machine) => !apart.includes(machine)));
  if (apart.length > 0) {
    await seedCluster(apart);
    for (const machine of testbed.peers) install(machine);
    await testbed.complete(Promise.all(apart.map((machine) => machine.stop())));
    await testbed.start(apart);
  }
  const { id, address } = world.host(`h${peers}`);
  if (traits.includes('moved')) world.move(id, movedAddress(address));
  world.advance(100_000);
  return { world, naming, hosts: machines.map((machine) => new Host(machine, aliasesOf(machine))) };
};
