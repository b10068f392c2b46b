import { isIpv4Range } from '../host/address.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { HOST_BEGIN, HOST_END } from '../host/probe-fields.ts';
import { readHostFacts } from '../host/read-host-facts.ts';
import { BY_SCRIPT } from '../host/startup/container-launch.ts';
import { pendingSettings } from '../host/startup/pending-settings.ts';
import { launchOption } from '../host/startup/startup.ts';

// Keeps the files and the running container of a host comparable in an anonymous snapshot.

/**
 * Wraps a function that makes pseudonyms, so that it keeps the default values of the weave script, which name no site.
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
 * from the files. That happens to a value such as `%H`, whose pseudonym is not that of the host name.
 */
export const withoutFalseDifferences = (
  original: readonly string[],
  anonymous: readonly string[],
): readonly string[] => {
  const real = pendingKeys(original);
  return pendingKeys(anonymous).every((key) => real.includes(key))
    ? anonymous
    : anonymous.filter((line) => !line.startsWith('= container-arguments '));
};
