import { memoize } from '../../base/memoize.ts';
import { OPTIONS_WITH_VALUE } from '../../weave/harmless-patterns.ts';
import { parseLaunchOptions } from '../../weave/launch-arguments.ts';
import type { HostFacts } from '../host-facts.ts';
import { BY_SCRIPT, FROM_VARIABLE } from './container-launch.ts';
import { type GivenOption, literalValue, type NextLaunch, nextLaunch } from './next-launch.ts';
import { nextVersion } from './next-version.ts';
import { launchOption, launchVariable } from './startup.ts';

// Compares the options of a running weave with those that its systemd unit and environment files would give it now.
// The unit calls the `weave` script, which starts the router in a container and adds options of its own: those in
// `BY_SCRIPT`, and those that it makes of variables (`FROM_VARIABLE`).

/** A setting that is different in the files of a host and in its running weave, so that the next start changes it. */
export type PendingSetting = {
  /** The router's option without dashes, or the name of a variable that becomes no option. */
  readonly key: string;
  /** What a person looks for in the files, such as `--log-level` or `WEAVE_PORT`. */
  readonly name: string;
  /** The value that weave runs with, `set` for a switch or a hidden value, or `unset`. */
  readonly running: string;
  /** The value after the next start, in the same form. */
  readonly next: string;
};

/** The option `-H`, an address on which weave's Docker proxy listens. It may be given several times. */
const PROXY_ADDRESS = 'H';

const SET = 'set';
const UNSET = 'unset';

/**
 * Matches the options that are not compared here. The range, the password and the restart policy have findings of their
 * own. The script rewrites the TLS options, and copies them from Docker.
 * It also matches an empty name, and one with a bracket, which is the placeholder of a redacted name.
 */
const NOT_COMPARED = /^(?:ipalloc-range|password|no-restart|no-detect-tls|tls.*|.*\(.*|)$/;

/** The addresses that the script gives to the proxy without `-H`. DOCKER_HOST decides which. */
const PROXY_DEFAULTS = [BY_SCRIPT.H, 'tcp://0.0.0.0:12375'];

/** The value of an option that is not given, or is switched off. */
const ABSENT = undefined;
/** The value of an option that is given, but hidden or computed at the start. */
const UNKNOWN = null;
type OptionValue = string | typeof ABSENT | typeof UNKNOWN;

/** Returns the value of an option that takes effect: the last one, except for `-H`, whose values all count. */
const effectiveValue = (all: readonly GivenOption[], option: string): OptionValue => {
  const values = all.filter((given) => given.option === option).map(({ value }) => value);
  const last = values.at(-1);
  if (last === undefined) return ABSENT;
  if (option === PROXY_ADDRESS) return values.includes(UNKNOWN) ? UNKNOWN : values.toSorted().join(' ');
  if (last === UNKNOWN || OPTIONS_WITH_VALUE.has(option)) return last;
  const isSwitchedOff = /^(?:false|f|0)$/i.test(last);
  return isSwitchedOff ? ABSENT : SET;
};

/** The options that the script always passes with the same value, unless it is told otherwise. */
const SCRIPT_DEFAULTS: readonly GivenOption[] = Object.entries(BY_SCRIPT).flatMap(([option, value]) =>
  value === null || option === PROXY_ADDRESS ? [] : { option, value },
);

const isGiven = ({ options }: NextLaunch, name: string): boolean =>
  options.some(({ option }) => option === name);

/**
 * Returns the container's options. Those that the script works out on the host, such as the nickname, can't be
 * predicted. They would look like differences, so they are left out unless the files give them too.
 */
const runningOptions = (
  containerArguments: string,
  next: NextLaunch,
  hostname: string,
): readonly GivenOption[] => {
  const all = parseLaunchOptions(containerArguments);
  // The weave script puts its own options first, and `--resolv-conf` is taken as the last of them.
  const lastOfScript = all.findIndex(({ option }) => option === 'resolv-conf');
  const isComputedByScript = (option: string, value: string, at: number): boolean => {
    const isFromScript = at <= lastOfScript;
    if (option === PROXY_ADDRESS) return PROXY_DEFAULTS.includes(value);
    if (option === 'nickname') return isFromScript || value === hostname;
    const hasNoFixedDefault = BY_SCRIPT[option] === null;
    return isFromScript && hasNoFixedDefault;
  };
  return all.flatMap(({ option, value }, at) => {
    if (option === null) return [];
    if (isComputedByScript(option, value, at) && !isGiven(next, option)) return [];
    return { option, value: literalValue(value) };
  });
};

/** Whether two results of `effectiveValue` are known to differ. */
const differ = (a: OptionValue, b: OptionValue): boolean => {
  if (a === b) return false;
  if (a === ABSENT || b === ABSENT) return true;
  return a !== UNKNOWN && b !== UNKNOWN;
};

/** Whether the files tell enough about an option to compare it with the running weave. */
const isComparable = (next: NextLaunch, option: string): boolean => {
  if (NOT_COMPARED.test(option)) return false;
  // An MTU in the files counts only when the bridge is made, so `reportPendingMtu` compares it with the bridge.
  if (isGiven(next, option)) return option !== 'mtu';
  // That the files lack an option is certain only if all places that could give it are known.
  return next.hasAllOptions && (FROM_VARIABLE[option] === undefined || next.hasAllVariables);
};

/** Returns the name by which a person finds an option in the files: its flag, its variable, or both. */
const settingName = (facts: HostFacts, next: NextLaunch, option: string): string => {
  const flag = option === PROXY_ADDRESS ? '-H' : `--${option}`;
  const variable = FROM_VARIABLE[option];
  if (!variable || launchOption(facts, option) !== null) return flag;
  return isGiven(next, option) ? variable : `${variable} (${flag})`;
};

const formatValue = (value: OptionValue): string => (value === ABSENT ? UNSET : value || SET);

/** Returns the options that a restart would change. `containerArguments` are the arguments of the running weave. */
const pendingOptions = (
  facts: HostFacts,
  next: NextLaunch,
  containerArguments: string,
): readonly PendingSetting[] => {
  const running = runningOptions(containerArguments, next, facts.hostname);
  const afterRestart = [...SCRIPT_DEFAULTS, ...next.options];
  const options = new Set([...running, ...afterRestart].map(({ option }) => option));
  return [...options].flatMap((key) => {
    const runningValue = effectiveValue(running, key);
    const nextValue = effectiveValue(afterRestart, key);
    if (!differ(runningValue, nextValue) || !isComparable(next, key)) return [];
    return {
      key,
      name: settingName(facts, next, key),
      running: formatValue(runningValue),
      next: formatValue(nextValue),
    };
  });
};

/** Compares WEAVE_DEBUG, which the script hands to the container as a variable. WEAVE_DOCKER_ARGS may do that, too. */
const pendingDebug = (facts: HostFacts, next: NextLaunch): readonly PendingSetting[] => {
  const key = 'WEAVE_DEBUG';
  const isOn = facts.setup?.isDebugging === true;
  const willBeOn = launchVariable(facts, key) !== null;
  if (isOn === willBeOn || !next.hasAllVariables) return [];
  const mayComeFromDockerArgs = isOn && launchVariable(facts, 'WEAVE_DOCKER_ARGS') !== null;
  if (mayComeFromDockerArgs) return [];
  return [{ key, name: key, running: isOn ? SET : UNSET, next: willBeOn ? SET : UNSET }];
};

/**
 * Returns the launch options and variables that the next start of weave on a host will change.
 * What can't be known is left out, and so are the peers, the IP range and the password.
 */
export const pendingSettings = memoize((facts: HostFacts): readonly PendingSetting[] => {
  const next = nextLaunch(facts);
  const containerArguments = facts.setup?.containerArguments;
  return next && containerArguments
    ? [...pendingOptions(facts, next, containerArguments), ...pendingDebug(facts, next)]
    : [];
});

/** Returns WEAVE_VERSION as a pending setting, if it names another release than the one that runs. */
export const pendingVersion = (facts: HostFacts, running: string): readonly PendingSetting[] => {
  const key = 'WEAVE_VERSION';
  const next = nextVersion(facts) ?? '';
  const areReleases = [running, next].every((version) => /^\d+\.\d+\.\d+$/.test(version));
  const isKnown = areReleases && facts.setup?.containerArguments && nextLaunch(facts)?.hasAllVariables;
  if (next === running || !isKnown) return [];
  return [{ key, name: launchVariable(facts, key) ? key : 'The version of weave', running, next }];
};
