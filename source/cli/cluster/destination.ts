import { clean } from '../../base/text/clean.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import { type HostEntry, isAddress, isUserName } from '../../disk/config-schema.ts';
import { parseDestination } from '../../host/address.ts';

type NamedHost = Pick<HostEntry, 'address' | 'user' | 'port'>;

/** Returns the entry of the config for `[USER@]HOST`, without checking it. */
export const entryForDestination = (word: string): NamedHost => {
  const { host, ...login } = parseDestination(word);
  return { address: host, ...login };
};

/**
 * Returns the entry of the config for `[USER@]HOST`. Throws UsageProblem for any other word; `option` is
 * where it stood.
 */
export const requireDestination = (word: string, option?: string): NamedHost => {
  const entry = entryForDestination(word);
  if (isAddress(entry.address) && (entry.user === undefined || isUserName(entry.user))) return entry;
  const quoted = JSON.stringify(clean(word, 300));
  const problem = option
    ? `${option}: ${quoted} is not a host name or an IP address`
    : `${quoted} is not an address`;
  throw new UsageProblem(`${problem}. Name a host as [USER@]HOST, and its SSH port with --port.`);
};
