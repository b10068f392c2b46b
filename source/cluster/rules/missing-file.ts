import type { Host } from '../../host/host-state.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { okResult, type Rule } from './rule.ts';

const lacksFile = (host: Host | undefined): boolean =>
  host?.facts?.file.state === 'missing' && !analyzeStartup(host.facts).password?.value;

/**
 * Wraps a rule that compares weave's environment file between hosts, so that it passes on a host without that file. The
 * rule about PEERS already reports the missing file, and it should be reported only once.
 */
export const unlessFileMissing = (rule: Rule): Rule => ({
  ...rule,
  check: (cluster, ids) =>
    rule
      .check(cluster, ids)
      .map((result) => (lacksFile(cluster.hosts.get(result.host)) ? okResult(result.host) : result)),
});
