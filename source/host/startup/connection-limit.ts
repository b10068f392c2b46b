import { isLive } from '../../weave/peer-report.ts';
import type { Host } from '../host-state.ts';
import { isOlderVersion, isVersion } from '../release.ts';
import { runningOptions } from './launch-obstacles.ts';

/** Returns weave's default for `--conn-limit`. An unknown version counts as a recent one. */
const defaultLimit = (version: string | null): number => {
  if (isVersion(version) && isOlderVersion(version, '2.2.1')) return 30;
  if (isVersion(version) && isOlderVersion(version, '2.6.0')) return 100;
  return 200;
};

/** Returns how many links weave accepts, given the value of `--conn-limit`; infinity for `--conn-limit 0`. */
export const connectionLimit = (option: string | null, version: string | null): number => {
  if (option !== null) return Number(option) || Number.POSITIVE_INFINITY;
  return defaultLimit(version);
};

/** Returns the connection limit of a running peer; null if that is not known. */
export const runningConnectionLimit = ({ facts, report }: Pick<Host, 'facts' | 'report'>): number | null =>
  facts && report && connectionLimit(runningOptions(facts)('conn-limit'), report.version);

/**
 * Whether a peer has all the links that it takes.
 * Weave reports that only for the peers that it dials, and hangs up on others.
 */
export const isAtConnectionLimit = (host: Pick<Host, 'facts' | 'report'>): boolean => {
  const limit = runningConnectionLimit(host);
  return limit !== null && (host.report?.connections.filter(isLive).length ?? 0) >= limit;
};
