import { memoize } from '../../base/memoize.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { parseArguments } from '../../weave/launch-arguments.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import {
  type HostSpecificTest,
  isHostSpecific,
  isListenAddressSetting,
  type Setting,
} from '../files/host-specific-settings.ts';
import {
  type Directive,
  findWeaveCalls,
  referencedVariable,
  splitUnitWords,
  type WeaveCall,
  type Word,
} from '../files/unit-directives.ts';
import { usedVariables } from '../files/weave-variables.ts';
import type { HostFacts } from '../host-facts.ts';
import { withApiOption } from './docker-api.ts';
import { analyzeStartup, launchOption } from './startup.ts';

// Breaks the way a host starts weave into named settings, such as `--port` or `WEAVE_MTU`, so that hosts can be
// compared. Some settings, such as `--name`, are host-specific: they are meant to differ, and are never copied.

type Span = readonly [start: number, end: number];

/** A setting that is written in a unit or drop-in itself. The spans are offsets into its directive's value. */
export type UnitSetting = Setting & {
  readonly directive: Directive;
  readonly valueSpan: Span;
  /** The text to delete in order to remove the setting; null for the whole directive. */
  readonly span: Span | null;
};

/** The name of the setting for a directive that runs `weave expose` with an address. */
export const EXPOSE = 'weave expose';

/** Finds the last occurrence of `value` in `text` that ends no later than these words. */
const findValueSpan = (words: readonly Word[], value: string, text: string): Span => {
  const end = words.at(-1)?.end ?? 0;
  const start = text.lastIndexOf(value, end - value.length);
  return [start, start + value.length];
};

/** Creates the setting that some words of a directive make up. */
const settingOfWords = (
  directive: Directive,
  name: string,
  value: string,
  words: readonly Word[],
): UnitSetting => ({
  name,
  value,
  directive,
  valueSpan: findValueSpan(words, value, directive.value),
  span: [words[0]?.start ?? 0, words.at(-1)?.end ?? 0],
});

/**
 * Splits a `weave launch` line into settings that can be compared: the command, each option and
 * variable, and what follows.
 */
const launchSettings = ({ directive, verb, words }: WeaveCall): readonly UnitSetting[] => {
  const command = directive.value.slice(0, verb.end);
  const settings = [settingOfWords(directive, `${directive.key} launch`, command, [verb])];
  for (const { option, value, words: written } of parseArguments(words)) {
    const variable = referencedVariable(value);
    if (option !== null) settings.push(settingOfWords(directive, `--${option}`, value, written));
    else if (variable) settings.push(settingOfWords(directive, `$${variable}`, '', written));
  }
  const rest = directive.value.slice(words.at(-1)?.end ?? verb.end);
  // A single character, such as the closing quote of `sh -c '...'`, is not a setting.
  if (rest.trim().length > 1) settings.push(settingOfWords(directive, 'after launch', rest, []));
  return settings;
};

const environmentSettings = (directive: Directive): readonly UnitSetting[] =>
  splitUnitWords(directive.value).map((word) => {
    const name = word.text.replace(/=.*/s, '');
    const value = word.text.replace(/^[^=]*=/, '');
    return settingOfWords(directive, name, value, [word]);
  });

/**
 * Splits a unit into settings. A `weave launch` line gives its command, each option, each variable such as
 * `$PEERS`, and any text after them; peers that it names literally are left out. `Environment=` gives each
 * variable, and every other directive is one setting.
 */
export const unitSettings = (directives: readonly Directive[]): readonly UnitSetting[] => {
  const counts = new Map<string, number>();
  return directives.flatMap((directive): readonly UnitSetting[] => {
    const { key, value: text } = directive;
    const [launch] = findWeaveCalls([directive], 'launch');
    if (launch) return launchSettings(launch);
    if (key === 'Environment') return environmentSettings(directive);

    const [expose] = findWeaveCalls([directive], 'expose');
    const exposesAddress = expose?.words.some((word) => /^(?:ip:)?\d+\.\d/.test(word.text));
    const kind = exposesAddress ? EXPOSE : key;
    // Repeated directives are numbered: `ExecStartPre`, `ExecStartPre (2)`.
    const count = (counts.get(kind) ?? 0) + 1;
    counts.set(kind, count);
    const name = count > 1 ? `${kind} (${count})` : kind;
    return [{ name, value: text, directive, valueSpan: [0, text.length], span: null }];
  });
};

/**
 * Returns all settings with which a host starts weave, except the peers and Docker's API version.
 * A secret variable is represented by its digest, and an empty one is left out. So is a variable with whole
 * arguments, such as PEERS: the options in it are settings of their own.
 */
export const settingsOfHost = memoize((facts: HostFacts): ReadonlyMap<string, string> => {
  const { directives, variables, holders: variablesWithArguments, options } = analyzeStartup(facts);
  const settings = new Map<string, string>();
  for (const { name, value } of unitSettings(directives.filter(({ key }) => key !== 'Environment')))
    settings.set(name, value);
  for (const [name, { value: written, digest }] of variables) {
    const value = name === DOCKER_ARGS_VARIABLE ? withApiOption(written, null) : written;
    if (value !== '' && name !== API_VARIABLE && !variablesWithArguments.includes(name))
      settings.set(name, digest ?? value);
  }
  for (const { option, value } of options) settings.set(`--${option}`, value);
  return settings;
});

/** Returns the option, or `weave expose`, that takes its value from this variable; undefined if there is none. */
export const findVariableUse = (facts: HostFacts, name: string): string | undefined => {
  const { options, directives } = analyzeStartup(facts);
  const option = options.find(({ valueFrom }) => valueFrom === name)?.option;
  if (option) return `--${option}`;
  // Looks for `$NAME` or `${NAME}`, with or without `ip:` in front.
  const isExposed = findWeaveCalls(directives, 'expose').some(({ words }) =>
    words.some(({ text }) => new RegExp(`^(?:ip:)?\\$\\{?${name.replace(/\W/g, '')}\\b`).test(text)),
  );
  return isExposed ? EXPOSE : undefined;
};

/** Matches the settings that must be the same for peers to link, so that a difference is always a fault. */
const ALWAYS_SHARED =
  /^(?:--(?:password|ipalloc-range|port|mtu)|WEAVE_(?:PASSWORD|MTU|PORT|VERSION)|PEERS)$| launch$/;
const SUBNET = '--ipalloc-default-subnet';

/**
 * Whether there are at least `least` values, all set and all different. Two are too few by default: one may simply be
 * wrong.
 */
export const areAllDistinct = (values: readonly (string | null | undefined)[], least = 3): boolean =>
  values.length >= least && values.every(Boolean) && new Set(values).size === values.length;

/**
 * Whether a text has one of these names or addresses as a whole word, or before a domain: `h1.example.com` mentions
 * `h1`.
 */
export const mentions = (text: string, names: readonly string[]): boolean =>
  text.split(/[^\w.-]+/).some((word) => names.some((name) => word === name || word.startsWith(`${name}.`)));

/** Whether a setting is host-specific in any cluster; undefined if its name and value alone don't tell. */
const isHostSpecificByNature = ({ name, value }: Setting): boolean | undefined => {
  if (ALWAYS_SHARED.test(name)) return false;
  // With a placeholder, such as `$IP` or systemd's `%H`, the same text suits all hosts.
  const isOptionWithPlaceholder = name.startsWith('--') && /[$%]/.test(value);
  if (isOptionWithPlaceholder) return false;
  if (name.startsWith(EXPOSE) || isHostSpecific({ name, value })) return true;
  // `isHostSpecific` has already caught the listen addresses that only one host has.
  if (isListenAddressSetting(name)) return false;
  return undefined;
};

/**
 * Returns a test of which settings are host-specific in this cluster: those that identify a host by their nature,
 * and those that differ on every host.
 */
export const inferHostSpecificTest = (hosts: readonly HostFacts[]): HostSpecificTest => {
  const settingsByHost = hosts.map((facts) => ({
    hostname: facts.hostname,
    settings: settingsOfHost(facts),
  }));
  const cachedByName = new Map<string, boolean>();
  const differsOnEveryHost = (name: string): boolean => {
    const values = settingsByHost.map(({ settings }) => settings.get(name));
    // A host that is called `weave` proves nothing, since many values have that word anyway.
    const namesItsHost = settingsByHost.every(
      ({ hostname, settings }) => hostname !== 'weave' && mentions(settings.get(name) ?? '', [hostname]),
    );
    // The more likely a difference is intended, the fewer hosts it takes to show it.
    let minHosts = 3;
    if (namesItsHost) minHosts = 1;
    else if (name === SUBNET) minHosts = 2;
    return areAllDistinct(values, minHosts);
  };
  const isSpecificToHost: HostSpecificTest = ({ name, value }) => {
    const byNature = isHostSpecificByNature({ name, value });
    if (byNature !== undefined) return byNature;
    const usedBy = hosts[0] && findVariableUse(hosts[0], name);
    // `weave expose net:CIDR` names a subnet, which hosts may share, and not one address.
    const exposesSubnet = usedBy === EXPOSE && value.startsWith('net:');
    // A variable is judged like the option or command that uses it.
    if (usedBy !== undefined && !exposesSubnet) return isSpecificToHost({ name: usedBy, value });
    if (!cachedByName.has(name)) cachedByName.set(name, differsOnEveryHost(name));
    return cachedByName.get(name) === true;
  };
  return isSpecificToHost;
};

/** Whether a host sets this variable, although neither weave nor its unit uses it, nor the unit of one of the `others`. */
export const isOfOtherProgram = (name: string, host: HostFacts, ...others: readonly HostFacts[]): boolean =>
  analyzeStartup(host).variables.has(name) &&
  ![host, ...others].some((facts) => usedVariables(analyzeStartup(facts).directives)(name));

/** Returns the host-specific settings of a host: those whose values no other host may have. */
export const hostSpecificSettings = (
  facts: HostFacts,
  isSpecificToHost: HostSpecificTest = isHostSpecific,
): readonly Setting[] =>
  [...settingsOfHost(facts)]
    .map(([name, value]) => ({ name, value }))
    .filter((setting) => setting.value !== '' && isSpecificToHost(setting));

type Facts = HostFacts | null | undefined;

/**
 * Returns the peer name that `--name` sets; null without the option, when weave derives the name from the machine-id.
 */
export const configuredPeerName = (facts: Facts): string | null => launchOption(facts, 'name');

/**
 * The shell commands that give a host a new machine-id. `systemd-machine-id-setup` won't do: it keeps a valid id, and
 * otherwise takes that of D-Bus, the VM or the container, which may bring the old id back.
 * This needs no systemd, either.
 */
export const NEW_MACHINE_ID_COMMANDS = [
  'rm -f /etc/machine-id /var/lib/dbus/machine-id',
  'tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id',
] as const;

/**
 * Returns the advice for a clone, a host that has the same peer name as another. `where` names it in the text.
 * Weave must be stopped first: `weave reset` on a running clone gives away the addresses of the original.
 * The name comes back from the old bridge and volume, so `--force` has to delete them.
 */
export const cloneAdvice = (facts: Facts, where: Message, weave: string) => {
  const isNamed = configuredPeerName(facts) !== null;
  // The name goes into commands that the user will paste, so only harmless characters are accepted.
  const unit = /^[\w@.:-]+$/.exec(facts?.setup?.unit ?? '')?.[0] ?? 'weave.service';
  const cure = isNamed ? 'another --name in its files, and then reset it' : 'a new machine-id, and reset it';
  return {
    advice: msg`Give ${where} ${cure}. Its containers lose the weave network.`,
    commands: [
      `systemctl stop ${unit}`,
      // The unit doesn't stop a weave that was started by hand.
      `${weave} stop`,
      ...(isNamed ? [] : NEW_MACHINE_ID_COMMANDS),
      `${weave} reset --force`,
      `systemctl start ${unit}`,
    ],
  };
};
