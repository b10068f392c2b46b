import { mostCommon } from '../../../base/majority.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { bridgeMtu } from '../../../cluster/traffic/path-faults.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { configuredMtu, nextLaunch } from '../../../host/startup/next-launch.ts';
import { pendingSettings, pendingVersion } from '../../../host/startup/pending-settings.ts';
import { DEFAULT_MTUS } from '../../../remote/bridge.ts';
import { type Check, type CheckContext, check } from '../check.ts';
import { factsOfHosts, lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { type CheckIssue, warn } from '../result.ts';
import type { CopySourceLookup } from '../service/obstacles.ts';

// A new host gets a copy of the weave settings of an existing peer, the `source`. If the source's files were edited
// after its weave started, the new host would run with other settings than the rest of the cluster.

/** Whether a host's next launch is fully known, and has no `--mtu` option. */
const setsNoMtu = (facts: HostFacts): boolean => {
  const next = nextLaunch(facts);
  if (!next?.hasAllOptions || !next.hasAllVariables) return false;
  return next.options.every(({ option }) => option !== 'mtu');
};

/** Returns an issue if the files of `source` would give a new host another MTU than most peers have. */
const mtuIssue = (
  context: CheckContext,
  source: HostAddress,
  members: readonly HostAddress[],
): CheckIssue => {
  const { facts } = lookUpHost(context, source);
  const running = mostCommon(factsOfHosts(context, members).map((facts) => bridgeMtu(facts)));
  if (facts === null || running === null) return null;
  const wanted = configuredMtu(facts);
  const risk = `but the peers run with ${running}. Large packets to and from a new host could get lost.`;
  const setMtu = consoleCommand('set', `WEAVE_MTU=${wanted ?? running}`);
  if (wanted === null) {
    if (DEFAULT_MTUS.includes(running) || !setsNoMtu(facts)) return null;
    return msg`The files of ${hostRef(source)} set no MTU, ${risk} Put it into the files first: ${setMtu}.`;
  }
  if (wanted === running) return null;
  const advice = msg`Undo the edit, or apply it on all peers first: ${setMtu}.`;
  return msg`The files of ${hostRef(source)} set the MTU ${wanted}, ${risk} ${advice}`;
};

/** Returns a warning if the files of `source` have settings, besides the MTU, that its weave doesn't use yet. */
const pendingIssue = (context: CheckContext, source: HostAddress): CheckIssue => {
  const { facts, report } = lookUpHost(context, source);
  if (facts === null || report === null) return null;
  // A pending version counts only if the files pin it: its `name` is then its `key`, WEAVE_VERSION. Otherwise the
  // version comes from the weave script, and a new host gets the script of the running version.
  const pinned = pendingVersion(facts, report.version).filter(({ key, name }) => key === name);
  const differences = [...pendingSettings(facts).filter(({ key }) => key !== 'mtu'), ...pinned].map(
    ({ name, running, next }) => `${name} (${running} now, ${next} in the files)`,
  );
  if (differences.length === 0) return null;
  const advice = 'If that is not meant, undo the edit first.';
  return warn(
    msg`A new host gets options or variables from ${hostRef(source)} that weave there doesn't use yet: ${differences.join(', ')}. ${advice}`,
  );
};

/**
 * Checks that the copied files give a new host what the peers run with. The IP range and the password have
 * checks of their own.
 */
export const copyHasRunningSettings = (from: CopySourceLookup, members: readonly HostAddress[]): Check =>
  check('copy-runs-alike', 'The new host gets the MTU and the options that the peers run with', (context) => {
    const source = from(context);
    if (source === null) return null;
    return mergeIssues([mtuIssue(context, source, members), pendingIssue(context, source)]);
  });
