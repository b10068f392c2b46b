import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { Testbed } from '../../../source/demo/testbed.ts';
import { allocate, prime } from '../../../source/demo/world/ipam.ts';
import { seededRandom } from '../../../source/demo/world/random.ts';
import { type MemorySite, openMemorySite } from '../../support/change/memory-site.ts';
import type { Setup } from '../schedule.ts';
import { movedAddress } from './addresses.ts';
import { drawNaming, type Naming } from './naming.ts';

export const FIRST_PASSWORD = 'the-first-password-of-the-night';

/** How long (ms) a reading of a `sluggish` host may take. */
export const LONGEST_READING = 1_500;

export type Cluster = MemorySite & { readonly naming: Naming };

/** The scenario of a run: healthy peers that all own addresses. Its traits may say otherwise. */
const setUpPeers = async (testbed: Testbed, { peers, traits }: Setup, naming: Naming): Promise<void> => {
  const { world } = testbed;
  if (traits.includes('new')) testbed.spares.unshift(...testbed.peers.splice(0));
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
};

/** Opens the site on which a schedule begins. */
export const startCluster = async (setup: Setup): Promise<Cluster> => {
  const { seed, peers, spares } = setup;
  const naming = drawNaming(setup);
  const names = Object.fromEntries(naming.hosts.map((host) => [host.id, host]));
  const scenario = (testbed: Testbed) => setUpPeers(testbed, setup, naming);
  const site = await openMemorySite({ scenario, seed, peers, spares, names });
  const random = seededRandom(seed ^ 0x3c6ef372);
  if (setup.traits.includes('sluggish'))
    for (const host of site.hosts) host.readingDelay = () => random.between(100, LONGEST_READING / 2);
  return { ...site, naming };
};
