import { mostCommon } from '../../../base/majority.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { bridgeMtu } from '../../../cluster/traffic/path-faults.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { configuredMtu, nextLaunch } from '../../../host/startup/next-launch.ts';
import { pendingSettings, pendingVersion } from '../../../host/startup/pending-settings.ts';
import { DEFAULT_MTUS } from '../../../remote/bridge.ts';
import { type Check, type CheckContext, type CheckIssue, check, mergeIssues, warn } from '../check.ts';
import { factsOfHosts, lookUpHost } from '../host-lookup.ts';
import type { CopySourceLookup } from '../service/start.ts';

/** Whether the files of a host certainly leave the MTU to weave. */
const setsNoMtu = (facts: HostFacts): boolean => {
  const next = nextLaunch(facts);
  if (!next?.hasAllOptions || !next.hasAllVariables) return false;
  return next.options.every(({ option }) => option !== 'mtu');
};

/** Returns an issue if a bridge that is made from the files of `source` would get another MTU than most peers have. */
const mtuIssue = (
  context: CheckContext,
  source: HostAddress,
  members: readonly HostAddress[],
): CheckIssue => {
  const { facts } = lookUpHost(context, source);
  const running = mostCommon(
    factsOfHosts(context, members).map(({ path }) => (path ? bridgeMtu(path) : null)),
  );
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

/** Returns a warning if the files of `source` have other settings that its weave doesn't run with yet. */
const pendingIssue = (context: CheckContext, source: HostAddress): CheckIssue => {
  const { facts, report } = lookUpHost(context, source);
  if (facts === null || report === null) return null;
  // Without WEAVE_VERSION the script decides, and a new host gets one of the version that runs.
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
