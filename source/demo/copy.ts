import { weaveEndpoint } from '../host/address.ts';
import type { Blueprint, HostBlueprint } from '../snapshot/blueprint.ts';
import { parseArguments } from '../weave/launch-arguments.ts';
import { hostPaths, wantsLink } from './machine/files.ts';
import { unitLaunchOptions } from './machine/launch.ts';
import type { Machine } from './machine/machine.ts';
import { isFork, type Release, systemByRelease } from './releases.ts';
import { offlineScripts, standInScript } from './sandbox/scripts.ts';
import { startTime } from './scenarios.ts';
import type { Testbed } from './testbed.ts';
import { addressNumber, createContainer } from './world/containers.ts';
import { derivePeerName, type Host, runningWeaver } from './world/host.ts';
import { prime } from './world/ipam.ts';
import { parseRange, type Ring } from './world/ring.ts';
import type { World } from './world/world.ts';

// Builds a simulated copy of a real cluster, on which a change can be rehearsed. A blueprint is what a snapshot of that
// cluster says about its hosts.

/** The simulated hosts of a rehearsal, each with the blueprint of the real host that it copies. */
export type Copies = ReadonlyMap<Machine, HostBlueprint>;

/** Returns the simulated release that stands for a version: 2.9.0 for weave's fork, 2.8.1 for the original. */
const nearestRelease = (version: string): Release => (isFork(version) ? '2.9.0' : '2.8.1');

/** Adds a simulated host with the ids, Docker version, unit, environment file and tombstones of a real one. */
const addCopy = (testbed: Testbed, original: HostBlueprint, searchPath: string): Machine => {
  const { unit, startup, docker, marks: tombstones } = original;
  const release = nearestRelease(original.scriptVersion);
  const machine = testbed.add(
    original.isPeer ? testbed.peers : testbed.spares,
    release,
    original.ip,
    original.names,
  );
  const { files, host } = machine;
  host.machineId = original.machineId;
  host.defaultMtu = original.usualMtu ?? host.defaultMtu;
  machine.writeIds();
  if (docker)
    machine.system = {
      ...machine.system,
      docker: docker.version,
      oldestDockerApi: docker.oldestApi,
      newestDockerApi: docker.newestApi ?? systemByRelease['2.9.0'].newestDockerApi,
    };
  files.write('bin/weave', standInScript('weave', release), 0o755);
  if (original.isBare) machine.makeBare();
  for (const [name, script] of offlineScripts(searchPath)) files.write(`bin/${name}`, script, 0o755);
  const unitPath = `etc/systemd/system/${startup.unitName}`;
  if (startup.environmentFile !== null) files.write(startup.environmentPath, startup.environmentFile, 0o600);
  if (startup.unit !== null) files.write(unitPath, startup.unit);
  if (unit?.isEnabled) files.link(wantsLink(startup.unitName), files.path(unitPath));
  files.folder(hostPaths.stateDir, 0o700);
  // Tombstones record the peers that were removed as dead.
  if (tombstones !== '') files.write(`${hostPaths.stateDir}/reclaimed`, tombstones, 0o600);
  return machine;
};

/** Adds a simulated host for each host of the blueprint, with its files. `searchPath` is the PATH of this machine. */
export const addCopies = (testbed: Testbed, blueprint: Blueprint, searchPath: string): Copies =>
  new Map(blueprint.map((original) => [addCopy(testbed, original, searchPath), original]));

/** Builds the simulated ring from the one that a real peer reported. */
const buildRing = ({ ring, range, isSeededApart }: NonNullable<HostBlueprint['weave']>): Ring => {
  const nicknames = new Map(ring.map(({ owner, nickname }) => [owner, nickname]));
  return {
    range: parseRange(range),
    // The seeds are the peers that created the ring, and reports don't name them. It only matters that rings which
    // were created apart get different ones, so that they can't merge.
    seeds: isSeededApart ? [...nicknames].sort().map(([name, nickname]) => ({ name, nickname })) : [],
    tokens: ring
      .map(({ token, owner, version }) => ({ start: parseRange(`${token}/32`).start, owner, version }))
      .sort((a, b) => a.start - b.start),
    nicknames,
  };
};

/** Gives a host on which weave was launched the bridge, the firewall and the connection tracking of the real one. */
const restorePath = (host: Host, { path: real }: HostBlueprint): void => {
  const { bridge, mtu, routerLinkFaults, firewall, runsFirewalld, foreignNames, conntrack } = real;
  if (bridge === 'missing') host.bridge = null;
  host.path = {
    ...host.path,
    isBridgeUp: bridge !== 'down',
    mtu: mtu ?? host.path.mtu,
    hasRouterLink: bridge !== 'missing' || routerLinkFaults.length > 0,
    routerLinkFaults,
    hasWeaveRules: firewall.kind !== 'policy',
    blockingRule: firewall.kind === 'rule' ? firewall : null,
    firewalld: runsFirewalld ? { forwards: true, answersLookups: true } : null,
    foreignNames,
    conntrack: conntrack ?? host.path.conntrack,
  };
};

const restoreContainers = ({ world, host }: Machine, { containers }: HostBlueprint): void => {
  for (const { id, ...real } of containers) {
    const fullLengthId = id.padEnd(64, '0');
    const container = createContainer(world, host, real, fullLengthId);
    Object.assign(container, real);
    host.weaver?.allocated.push(...real.addresses.map(addressNumber));
  }
};

/** Launches weave on a copy, with the name, the ring and the peers that the real one has. */
const launchCopy = (machine: Machine, weave: NonNullable<HostBlueprint['weave']>): void => {
  const { world, host, files } = machine;
  host.volume = { name: weave.name ?? derivePeerName(host), ring: buildRing(weave) };
  // The blueprint has no other options of the running weave, so the copy runs with those of its files.
  const unit = machine.readUnit();
  const fromFiles = unit && unitLaunchOptions(files, unit, host.name);
  // `typed` is the arguments of `weave launch`. Keep the options from the files, but use the running weave's peers.
  const words = (fromFiles?.typed ?? []).map((text) => ({ text }));
  const options = parseArguments(words)
    .filter(({ option }) => option !== null)
    .flatMap((argument) => argument.words.map(({ text }) => text));
  const launch = { ...weave, variables: fromFiles?.variables, typed: [...options, ...weave.peers] };
  world.launch(host.id, launch, nearestRelease(weave.version));
};

/** Brings weave, its containers and its unit on a copy into the state that they have on the real host. */
const restoreWeave = (machine: Machine, original: HostBlueprint): void => {
  const { world, host } = machine;
  const { weave, state, unit } = original;
  if (weave !== null) {
    launchCopy(machine, weave);
    restorePath(host, original);
    restoreContainers(machine, original);
    if (state === 'stopped' || state === 'failed') world.exit(host.id, state === 'failed' ? 1 : 0);
    else if (unit?.isActive) machine.unit = { ...machine.unit, active: 'active', sub: 'running' };
  }
  if (state === 'failed')
    machine.unit = { active: 'failed', sub: 'failed', result: 'exit-code', mainStatus: 1 };
};

/** Lets the other peers log a link with a copy that is down, if the real cluster could tell which peer it is. */
const logFormerLink = (world: World, { address }: Host, { weave }: HostBlueprint): void => {
  if (!weave?.name) return;
  const line = `->[${weaveEndpoint(address)}|${weave.name}(${weave.nickname ?? ''})]: connection deleted`;
  for (const other of world.hosts.values()) {
    const weaver = runningWeaver(other);
    if (weaver && other.address !== address) world.log(weaver, line);
  }
};

/** Brings the copies into the state of the real hosts: launches weave as it ran, and then breaks what was broken. */
export const restoreCopiedState = async (testbed: Testbed, copies: Copies): Promise<void> => {
  const { world } = testbed;
  const ids = new Map([...copies].map(([{ host }, { address }]) => [address, host.id]));
  for (const [machine, original] of copies) {
    const { state, cutFrom, isUdpBlocked } = original;
    const { host } = machine;
    const cutIds = cutFrom.flatMap((address) => ids.get(address) ?? []);
    world.cut([host.id], cutIds);
    host.udpBlocked = isUdpBlocked;
    restoreWeave(machine, original);
    if (state === 'off') world.powerOff(host.id);
  }
  for (const [{ host }, original] of copies)
    if (original.state !== 'running') logFormerLink(world, host, original);
  // The peers connect in the first half of the time before the demo starts. Only then do some hang or start an
  // election.
  await testbed.pass(startTime / 2);
  for (const [{ host }, { state, weave }] of copies) {
    if (weave?.isPriming && host.weaver) prime(world, host.weaver);
    world.hang(host.id, state === 'hung');
  }
  await testbed.pass(startTime / 2);
};
