import type { HistoryPart } from '../host/history.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, reads } from './command.ts';
import { scripts } from './scripts.ts';
import { unitName } from './unit.ts';

/** Returns the path of /proc/uptime. It lies beside the boot id, also on a host of the demo. */
const uptimeFile = ({ bootIdFile }: HostConfig): string => {
  const procFolder = /^(.*)\/sys\/kernel\/random\/boot_id$/.exec(bootIdFile)?.[1] ?? '/proc';
  return `${procFolder}/uptime`;
};

/**
 * Builds the command that reads these parts of a host's history. It runs by sudo only if that is known to work, as
 * `hasSudo` says, or if the password was given. So it neither fails nor asks for lack of root.
 * `container` is WEAVE_CONTAINER_NAME.
 */
export const readHistoryCommand = (
  peer: HostConfig,
  parts: readonly HistoryPart[],
  hasSudo: boolean,
  container: string | null = null,
): Command<'reads'> => {
  const args = [unitName(peer.unit), peer.stateDir, uptimeFile(peer), parts.join()];
  if (container) args.push(container);
  const privileged = peer.sudo === 'prompt' ? 'if-possible' : hasSudo;
  return reads('history', scripts.history, args, 30_000, { privileged });
};
