import type { ProbeFields } from '../probe-fields.ts';
import { applications } from './applications.ts';
import { clock } from './clock.ts';
import { containerDetails, containerNames, containers } from './containers.ts';
import { disk, protectedFiles, shortages } from './disk.ts';
import { container, docker, leftovers, pluginSubnet } from './docker.ts';
import { dockerState } from './docker-state.ts';
import { type Fact, readFact } from './fact.ts';
import { debt, hooks, ready } from './hooks.ts';
import { fetches, images, launchImages } from './images.ts';
import { ipsec, missingIpsecModules } from './ipsec.ts';
import type { Known } from './known.ts';
import { addresses, inUse, ipv6OnlyPorts, linkMtus, routes, sshPath } from './network.ts';
import { passwordCopies } from './password-copies.ts';
import { bridge, conntrack, firewall, iptables, leftBridge, openvswitch } from './path.ts';
import { placements } from './placement.ts';
import { changes, job, keptAdditions, lockRefusal, reclaimed, restarting, running } from './records.ts';
import { failureLog, kernel, scriptVersion, systemd, trial, upgrade, userspace } from './script.ts';
import { sockets } from './sockets.ts';

/** All facts about a host, by their names in `HostFacts`. Gaps are listed in this order. */
export const factTable = {
  container,
  dockerState,
  docker,
  leftovers,
  pluginSubnet,
  lockRefusal,
  containers,
  routes,
  addresses,
  disk,
  shortages,
  clock,
  reclaimed,
  changes,
  firewall,
  ipsec,
  bridge,
  conntrack,
  leftBridge,
  containerNames,
  containerDetails,
  scriptVersion,
  failureLog,
  running,
  restarting,
  images,
  launchImages,
  fetches,
  inUse,
  ipv6OnlyPorts,
  iptables,
  openvswitch,
  missingIpsecModules,
  linkMtus,
  systemd,
  trial,
  upgrade,
  sshPath,
  keptAdditions,
  job,
  applications,
  placements,
  protectedFiles,
  passwordCopies,
  sockets,
  userspace,
  kernel,
  debt,
  hooks,
  ready,
};

export type FactName = keyof typeof factTable;
export type FactValue<Name extends FactName> =
  (typeof factTable)[Name] extends Fact<infer Value> ? Value : never;
export type DeclaredFacts = { readonly [Name in FactName]: Known<FactValue<Name>> };

export const allFacts = Object.entries(factTable) as readonly (readonly [FactName, Fact<unknown>])[];

export const readDeclaredFacts = (fields: ProbeFields): DeclaredFacts =>
  Object.fromEntries(allFacts.map(([name, fact]) => [name, readFact(fact, fields)])) as DeclaredFacts;
