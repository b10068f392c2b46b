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

/** Logs are read by sudo only if that is known to work, or if the password was given. So nothing fails or asks. */
const privilege = (peer: HostConfig, hasSudo: boolean) =>
  ({ privileged: peer.sudo === 'prompt' ? 'if-possible' : hasSudo }) as const;

/** Builds the command that reads these parts of a host's history. `container` is WEAVE_CONTAINER_NAME. */
export const readHistoryCommand = (
  peer: HostConfig,
  parts: readonly HistoryPart[],
  hasSudo: boolean,
  container: string | null = null,
): Command<'reads'> => {
  const args = [unitName(peer.unit), peer.stateDir, uptimeFile(peer), parts.join()];
  if (container) args.push(container);
  return reads('history', scripts.history, args, 30_000, privilege(peer, hasSudo));
};

/** How much of the audit log `history` reads: about 1,000 changes. With its prefixes it fits `MAX_LOG_BYTES`. */
const WHOLE_AUDIT = { audit_bytes: '900000', audit_lines: '5000' };

/** Builds the command that reads the audit log far back, and not only as far as the timeline needs it. */
export const readAuditCommand = (peer: HostConfig, hasSudo: boolean): Command<'reads'> => ({
  ...readHistoryCommand(peer, ['changes'], hasSudo),
  variables: WHOLE_AUDIT,
});

/** How many lines of weave's log are searched. Weave keeps logging its attempts to reach a dead peer. */
const LINK_LOG_LINES = 50_000;

/** Builds the command that reads from weave's log which peer was linked at which address. */
export const readLinkLogCommand = (
  peer: HostConfig,
  hasSudo: boolean,
  container: string | null = null,
): Command<'reads'> => {
  const args = [unitName(peer.unit), String(LINK_LOG_LINES), ...(container ? [container] : [])];
  return reads('link-log', scripts.linkLog, args, 10_000, privilege(peer, hasSudo));
};
