import { memoize } from '../../base/memoize.ts';
import { OPTIONS_WITH_VALUE } from '../../weave/harmless-patterns.ts';
import { PLAIN_WORD, parseArguments } from '../../weave/launch-arguments.ts';
import { isIpv4Range } from '../address.ts';
import type { WeaveCall } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { BY_SCRIPT, FROM_VARIABLE } from './container-launch.ts';
import { analyzeStartup, launchOption, launchVariable } from './startup.ts';
import type { Startup } from './startup-model.ts';

// Predicts weave's options at its next start. The systemd unit has a launch line, such as `weave launch $PEERS`, whose
// variables come from environment files. `weave` is a shell script, which adds options of its own: defaults
// (`BY_SCRIPT`), and those that it makes of variables such as WEAVE_MTU (`FROM_VARIABLE`).

/**
 * An option that the files give to weave.
 * `value` is empty for a switch, and null if it is hidden or computed at the start.
 */
export type GivenOption = { readonly option: string; readonly value: string | null };

/** What the unit and its files will give to the weave script at the next start. */
export type NextLaunch = {
  /** The options that the script makes of variables, then those of the launch line. Of repeats, the last counts. */
  readonly options: readonly GivenOption[];
  /** Whether the launch line can have no other options than these. */
  readonly hasAllOptions: boolean;
  /** Whether the script gets the variables of the files, and no others. */
  readonly hasAllVariables: boolean;
};

/**
 * Matches a word in front of the weave script that passes the unit's variables on: env, exec or a shell (with any path,
 * and systemd's prefixes such as `-`), the shell's `-c` or `-ec`, or a plain `NAME=VALUE`.
 */
const TRANSPARENT_WORD = /^(?:[-@:+!]*(?:\S*\/)?(?:env|exec|(?:ba|da)?sh)|-e?c|\w+=[^;&|$`]*)$/;

/**
 * Whether nothing runs between systemd and the weave script that could set or drop a variable, such as sudo or a
 * script.
 */
const isDirect = ({ directive, verb: subcommand }: WeaveCall): boolean => {
  const isInWrapperScript = directive.key === 'Script';
  if (isInWrapperScript) return false;
  const wordsBeforeSubcommand = directive.value.slice(0, subcommand.start).match(/[^\s"']+/g) ?? [];
  const wordsBeforeScript = wordsBeforeSubcommand.slice(0, -1);
  return wordsBeforeScript.every((word) => TRANSPARENT_WORD.test(word));
};

/**
 * Returns a value that can be compared as it is; null if it is redacted, or if systemd or a shell may still change it.
 */
export const literalValue = (value: string): string | null =>
  value === '' || (PLAIN_WORD.test(value) && !value.includes('%')) ? value : null;

/**
 * Returns the options of the launch line whose values use a variable that no file sets.
 * Their values are unknown rather than empty, because a shell sets some variables itself, such as HOSTNAME.
 */
const optionsWithUnsetVariables = (launch: WeaveCall, variables: Startup['variables']) =>
  parseArguments(launch.words).flatMap(({ option, value }) => {
    const names = [...value.matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => name);
    return option !== null && names.some((name) => !variables.has(name)) ? option : [];
  });

/** Returns the options that the weave script makes of variables, such as `--mtu` of WEAVE_MTU. */
const optionsFromVariables = (facts: HostFacts): readonly GivenOption[] => {
  const options: GivenOption[] = [];
  for (const [option, variable] of Object.entries(FROM_VARIABLE)) {
    const value = launchVariable(facts, variable);
    if (value === null) continue;
    const isSwitch = !OPTIONS_WITH_VALUE.has(option);
    options.push({ option, value: isSwitch ? '' : literalValue(value) });
  }
  return options;
};

/** Returns the options on the launch line. `getsUnitVariables`: the script gets exactly the unit's variables. */
const optionsFromLine = (
  launch: WeaveCall,
  { options, variables }: Startup,
  getsUnitVariables: boolean,
): readonly GivenOption[] => {
  const unresolvedOptions = optionsWithUnsetVariables(launch, variables);
  return options.flatMap(({ option, value }) => {
    if (option === null) return [];
    // `--ipalloc-range=$RANGE` with RANGE unset turns address allocation off, so this empty value counts as known.
    const isEmptyRange = option === 'ipalloc-range' && value === '' && getsUnitVariables;
    const isValueUnknown = unresolvedOptions.includes(option) && !isEmptyRange;
    return { option, value: isValueUnknown ? null : literalValue(value) };
  });
};

/** Whether a shell computes a peer or the name of an option, as in `$(cat peers)`. The result may contain options. */
const hasComputedWord = ({ peers }: Startup, options: readonly GivenOption[]): boolean =>
  [...(peers ?? []), ...options.map(({ option }) => option)].some((word) => /[$`(]/.test(word));

/** Whether every variable that stands for whole arguments, such as $PEERS, is set by the unit or its files. */
const setsArgumentVariables = ({ holders: argumentVariables, variables }: Startup): boolean =>
  argumentVariables.every((name) => variables.has(name));

const passesOrUnsetsVariables = ({ directives }: Startup): boolean =>
  directives.some(({ key }) => /^(?:Pass|Unset)Environment$/.test(key));

/** Works out what weave gets at its next start on a host; null if its unit is missing, unreadable or not understood. */
export const nextLaunch = memoize((facts: HostFacts): NextLaunch | null => {
  const startup = analyzeStartup(facts);
  const { launch, list: peerSource, files } = startup;
  if (!facts.setup?.directives || launch === null) return null;
  if (peerSource.kind === 'unclear' || peerSource.kind === 'no-unit') return null;
  if (files.some(({ state }) => state === 'unreadable')) return null;

  // A script without a version may be the site's own wrapper.
  const isOriginalScript = facts.scriptVersion.known;
  const getsUnitVariables = isOriginalScript && isDirect(launch) && !passesOrUnsetsVariables(startup);
  const fromVariables = getsUnitVariables ? optionsFromVariables(facts) : [];
  const fromLine = optionsFromLine(launch, startup, getsUnitVariables);
  const areWordsLiteral = !hasComputedWord(startup, fromLine);
  const areArgumentVariablesKnown = getsUnitVariables || setsArgumentVariables(startup);
  return {
    options: [...fromVariables, ...fromLine],
    hasAllOptions: isOriginalScript && areArgumentVariablesKnown && areWordsLiteral,
    // WEAVEEXEC_DOCKER_ARGS goes to the script's own `docker run`, which may set further variables.
    hasAllVariables: getsUnitVariables && launchVariable(facts, 'WEAVEEXEC_DOCKER_ARGS') === null,
  };
});

/**
 * Returns the IP range that weave gets at its next start: empty if address allocation is turned off, null if not known.
 */
export const nextRange = (facts: HostFacts | null): string | null => {
  const next = facts && nextLaunch(facts);
  if (!next) return null;
  const given = next.options.findLast(({ option }) => option === 'ipalloc-range');
  if (given === undefined) {
    const defaultRange = BY_SCRIPT['ipalloc-range'] ?? null;
    return next.hasAllOptions ? defaultRange : null;
  }
  const isAllocationOff = given.value === '';
  return isAllocationOff || isIpv4Range(given.value ?? '') ? given.value : null;
};

/**
 * Returns the MTU that the files of a host ask for, by `--mtu` or WEAVE_MTU; null if they set none, or it is not known.
 */
export const configuredMtu = (facts: HostFacts): number | null => {
  const value = launchOption(facts, 'mtu') ?? launchVariable(facts, 'WEAVE_MTU') ?? '';
  return /^[1-9]\d{0,4}$/.test(value) ? Number(value) : null;
};
