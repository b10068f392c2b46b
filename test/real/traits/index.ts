import type { Trait } from '../trait.ts';
import { account } from './account.ts';
import { applications } from './applications.ts';
import { change } from './change.ts';
import { config } from './config.ts';
import { containers } from './containers.ts';
import { docker } from './docker.ts';
import { extras } from './extras.ts';
import { fault, faultAtStep, faultDuring } from './fault.ts';
import { firewall } from './firewall.ts';
import { images } from './images.ts';
import { list } from './list.ts';
import { names } from './names.ts';
import { networks } from './networks.ts';
import { newHost } from './new-host.ts';
import { password } from './password.ts';
import { peers } from './peers.ts';
import { registry } from './registry.ts';
import { route } from './route.ts';
import { startup } from './startup.ts';
import { subnets } from './subnets.ts';
import { system } from './system.ts';
import { weave } from './weave.ts';

/** All traits, in the order in which they are drawn and applied. */
export const traits: Readonly<Record<string, Trait>> = {
  weave,
  peers,
  system,
  names,
  list,
  networks,
  route,
  account,
  config,
  startup,
  docker,
  password,
  firewall,
  'new-host': newHost,
  containers,
  applications,
  subnets,
  extras,
  images,
  registry,
  change,
  fault,
  'fault-at-step': faultAtStep,
  'fault-during': faultDuring,
};
