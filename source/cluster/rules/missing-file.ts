import type { Host } from '../../host/host-state.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { okResult, type Rule } from './rule.ts';

const lacksFile = (host: Host | undefined): boolean =>
  host?.facts?.file.state === 'missing' && !analyzeStartup(host.facts).password?.value;

/** Makes a rule about the environment file pass on hosts without that file. `peerListRule` reports those already. */
export const unlessFileMissing = (rule: Rule): Rule => ({
  ...rule,
  check: (cluster, ids) =>
    rule
      .check(cluster, ids)
      .map((result) => (lacksFile(cluster.hosts.get(result.host)) ? okResult(result.host) : result)),
});
