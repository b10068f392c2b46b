import { isIpv4Range } from '../host/address.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { HOST_BEGIN, HOST_END } from '../host/probe-fields.ts';
import { readHostFacts } from '../host/read-host-facts.ts';
import { BY_SCRIPT } from '../host/startup/container-launch.ts';
import { pendingSettings } from '../host/startup/pending-settings.ts';
import { launchOption } from '../host/startup/startup.ts';

// The console compares the settings in a host's files with those of its running weave container, and reports a
// difference as a change that waits for a restart. An anonymous snapshot replaces values with pseudonyms, which can
// make equal settings look different. These functions keep it from showing a difference that the host doesn't have.

/**
 * Wraps a function that makes pseudonyms, so that it keeps the weave script's defaults (`BY_SCRIPT`), such as `docker0`.
 * They reveal nothing, and with a pseudonym the container would seem to have a setting that the files lack.
 */
export const keepScriptDefaults =
  (alias: (word: string) => string) =>
  (word: string): string =>
    Object.values(BY_SCRIPT).includes(word) ? word : alias(word);

/** Returns the IP range and the default subnet in the files of a host. Like the range in use, they get no pseudonym. */
export const configuredRanges = (facts: HostFacts): readonly string[] =>
  ['ipalloc-range', 'ipalloc-default-subnet']
    .map((name) => launchOption(facts, name) ?? '')
    .filter(isIpv4Range);

/** Returns the settings in which a host's files differ from its running container, by these lines of the probe. */
const pendingKeys = (lines: readonly string[]): readonly string[] => {
  const read = readHostFacts([HOST_BEGIN, ...lines, HOST_END].join('\n'));
  return read.kind === 'facts' ? pendingSettings(read.facts).map(({ key }) => key) : [];
};

/**
 * Returns the anonymised lines of the probe, without the container's arguments if the pseudonyms made them differ
 * from the files. For example, a unit has `--nickname %H`, in which systemd puts the host name, and the container has
 * `--nickname web1`. These are equal, but `%H` and `web1` get different pseudonyms.
 */
export const withoutFalseDifferences = (
  original: readonly string[],
  anonymous: readonly string[],
): readonly string[] => {
  const realDifferences = pendingKeys(original);
  const areAllReal = pendingKeys(anonymous).every((key) => realDifferences.includes(key));
  if (areAllReal) return anonymous;
  return anonymous.filter((line) => !line.startsWith('= container-arguments '));
};
