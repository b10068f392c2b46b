import { REDACTED } from '../base/text/secret.ts';
import {
  type Alias,
  allOf,
  type Disguises,
  drop,
  eachWord,
  keep,
  pseudonym,
} from '../host/facts/disguise.ts';
import { mayHoldPassword, parseLaunchArguments } from '../weave/launch-arguments.ts';

// Anonymises what the probe prints of weave's unit and its files. `ranges` are weave's own address ranges, which stay.

/** Words of a unit that say nothing about a site. */
const HARMLESS_UNIT_WORD =
  /^(?:\$\{?\w+\}?|\$\(computed\)|\d{1,5}|-[cfh]|;|weave|docker|exec|env|launch|stop|reset|expose|hide|attach|logs|wait|kill|rm|--force|oneshot|simple|forking|yes|no|true|false|docker\.service|(?:multi-user|default)\.target)$/;

/** Returns the pseudonym of a value, unless it is a number, a version, `true` or `false`. */
const aliasUnlessPlain = (alias: Alias, word: string): string =>
  /^(?:\d+(?:\.\d+){0,2}|true|false)$/.test(word) ? word : alias(word);

/** Anonymises the arguments of `weave launch`: its peers, and the values of its options other than address ranges. */
const anonymizeArguments = (alias: Alias, list: string): string =>
  parseLaunchArguments(list)
    .map(({ option, value, written }) => {
      if (option === null) return alias(value);
      if (value === '' || /^ipalloc-(?:range|default-subnet)$/.test(option)) return written;
      return `--${option}=${aliasUnlessPlain(alias, value)}`;
    })
    .join(' ');

/** Anonymises a line of an environment file. `argumentVariables` are the variables with arguments of `weave launch`. */
const anonymizeAssignment = (
  alias: Alias,
  line: string,
  argumentVariables: readonly string[],
  ranges: readonly string[],
): string | null => {
  // `[export ]NAME=VALUE`, where the value may be in quotes.
  const [, name, , value = ''] = /^((?:export )?\w+)\s*=\s*(["']?)(.*?)\2\s*$/.exec(line) ?? [];
  if (name === undefined) return null;
  if (ranges.includes(value)) return `${name}="${value}"`;
  const anonymous = argumentVariables.includes(name)
    ? anonymizeArguments(alias, value)
    : aliasUnlessPlain(alias, value);
  return `${name}="${anonymous}"`;
};

/** Splits a word of a unit into a prefix and the rest: `--option`, `--option=`, `NAME=`, or flags before a path. */
const PREFIX_AND_VALUE = /^(--?[\w-]+(?:=|$)|[A-Za-z_]\w*=|[-@+!]+(?=\/))?(.*)$/;

/**
 * Anonymises a line of a unit, which has its number in front. Options and the names of variables stay:
 * `7 ExecStart=/srv/weave launch --nickname=web1` becomes `7 ExecStart=/usr/local/bin/weave launch --nickname=n1`.
 */
const anonymizeDirective = (alias: Alias, text: string, ranges: readonly string[]): string => {
  const [, numberAndKey, words = ''] = /^(\d+ \w+=)(.*)$/s.exec(text) ?? [];
  if (numberAndKey === undefined) return text;
  const isCommand = numberAndKey.includes('Exec');
  const anonymizeWord = (word: string): string => {
    const [, prefix = '', value = ''] = PREFIX_AND_VALUE.exec(word) ?? [];
    const isOption = /^--?\w/.test(prefix) && !HARMLESS_UNIT_WORD.test(word);
    // The name of an odd option may itself contain a password. `--password` is known, so its name can stay.
    const mayNameBeSecret = isOption && mayHoldPassword(prefix) && !prefix.startsWith('--password');
    if (mayNameBeSecret) return `--option=${REDACTED}`;
    // A command substitution is only marked as one.
    if (value.startsWith('$(')) return `${prefix}$(computed)`;
    const isHarmless = value === '' || HARMLESS_UNIT_WORD.test(value) || ranges.includes(value);
    if (isHarmless) return prefix + value;
    const isWeaveScript = isCommand && value.startsWith('/') && /weave[^/]*$/.test(value);
    return prefix + (isWeaveScript ? '/usr/local/bin/weave' : alias(value));
  };
  return numberAndKey + words.replace(/[^\s"']+/g, anonymizeWord);
};

/** Anonymises a property from systemd. Of those with a path, only `EnvironmentFiles=/PATH (FLAGS)` is kept. */
const anonymizeUnitProperty = (alias: Alias, text: string): string | null => {
  if (/^EnvironmentFiles?=\//.test(text)) return text.replace(/\/.*(?= \()/, alias);
  return text.includes('/') ? null : text;
};

/** Returns the disguises of these fields. `argumentVariables` are the variables with arguments of `weave launch`. */
export const setupFields = (argumentVariables: readonly string[]): Disguises => ({
  ...allOf('platform unit-read unit-secret unit-digest container-debug file-flaw', keep),
  ...allOf('environment-secret password-digest running-password-digest', keep),
  ...allOf('unit-variable range-given api-passed', keep),
  ...allOf('unit-source configured-file open-file open-backup', pseudonym),
  ...allOf('resolved unresolved', eachWord(pseudonym)),
  ...allOf('running-arguments container-arguments', (text, { alias }) => anonymizeArguments(alias, text)),
  // A line that is no assignment becomes an empty comment.
  environment: (text, { alias, ranges }) =>
    anonymizeAssignment(alias, text, argumentVariables, ranges) ?? '#',
  unit: (text, { alias }) => anonymizeUnitProperty(alias, text),
  'unit-line': (text, { alias, ranges }) => anonymizeDirective(alias, text, ranges),
  'unit-name': (text, { alias }) =>
    text === 'weave.service' ? text : `${alias(text.replace(/\W/g, ''))}.service`,
  // The text is `KIND /PATH`.
  file: (text, { alias }) => text.replace(/\/.*/, alias),
  // The text is `LINE VARIABLE /PATH`.
  'unit-skipped': (text, { alias }) => text.replace(/\/.*/, alias),
  ...allOf('root-folder script-path docker-path other-unit other-starter has container-launch', drop),
  ...allOf('file-path file-mode file-writable file-digest file-content file-origin file-reader backup', drop),
  ...allOf('unit-path unit-target unit-mode unit-reload unit-file-digest unit-content', drop),
});
