import { mostCommon } from '../../base/majority.ts';
import type { Host } from '../../host/host-state.ts';
import { okResult, problemResult, type Rule, selectHosts, unknownResult } from './rule.ts';

type SameValue = Omit<Rule, 'check'> & {
  /** Returns the value of a host; null if it is not known. */
  readonly read: (host: Host, all: readonly Host[]) => string | null;
  readonly reason: (own: string, usual: string) => string;
};

/** Creates a rule that all hosts have the same value. The most common value counts as the right one. */
export const majorityRule = ({ read, reason, ...given }: SameValue): Rule => ({
  ...given,
  check: (cluster, ids) => {
    const hosts = selectHosts(cluster, ids);
    const values = hosts.map((host) => read(host, hosts));
    const usual = mostCommon(values);
    return ids.map((id, index) => {
      const own = values[index] ?? null;
      if (own === null || usual === null) return unknownResult(id);
      return own === usual ? okResult(id) : problemResult(id, reason(own, usual));
    });
  },
});

/** Says which value a host has, and which the others have. */
export const bothValues = (own: string, usual: string): string => `${own}, the others ${usual}`;
