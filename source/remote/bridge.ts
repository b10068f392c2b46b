import type { HostConfig } from '../host/inventory.ts';
import { DEFAULT_FASTDP_MTU } from '../weave/fastdp-mtu.ts';
import { type Command, changes } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

/** An MTU in bytes, or weave's default for the datapath of the host. */
export type Mtu = number | 'default';

/** The MTUs that `default` can stand for: with fast datapath, and without. */
export const DEFAULT_MTUS: readonly number[] = [DEFAULT_FASTDP_MTU, 65_535];

/** Exit code: a tool is missing or Docker doesn't answer, so no MTU was changed. */
export const EXIT_MTU_UNCHANGED = 69;

/** Builds the command that gives weave's bridge, its links and its containers this MTU. It can be repeated safely. */
export const setBridgeMtu = (peer: HostConfig, mtu: Mtu): Command<'changes'> => {
  const args = [...weaveSetupArguments(peer), `${mtu}`, CONTAINER_QUERIES.PROCESS_FORMAT];
  const does = `Weave's bridge, its links and each container on it get ${mtu === 'default' ? "weave's default MTU" : `the MTU ${mtu}`}, by ip link set.`;
  return changes('bridge-mtu', scripts.bridgeMtu, args, 180_000, { does });
};
