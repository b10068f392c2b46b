import { REDACTED } from '../base/text/secret.ts';
import { rangesOverlap } from '../host/address.ts';
import { mayHoldPassword, parseLaunchArguments } from '../weave/launch-arguments.ts';
import type { createContainerAnonymizer } from './anonymize-containers.ts';
import type { Alias } from './pseudonyms.ts';

// Anonymises the output of the probe. Each of its lines has a field and a text. `ranges` are weave's own address
// ranges, which stay. `alias` returns the stable pseudonym of a word.

/**
 * The fields of the probe that identify nobody, and are kept as they are.
 * A field that this file doesn't know is dropped.
 */
const HARMLESS_FIELDS = new Set(
  `uid sudo machine-id unit-read unit-secret platform unit-digest range-given api-passed unit-variable docker podman
  container container-absent container-debug left-container left-volume left-bridge routes-known script-version
  file-flaw environment-secret password-digest running-password-digest systemd reclaimed-known tool timed-out
  clock-ms clock-s bridge router-link conntrack containers-known unlisted-containers firewall-drops-test bridge-kind
  vxlan-down firewall-digest firewall-ufw firewall-firewalld firewall-other firewall-lacks-docker
  firewall-misprints`.split(/\s+/),
);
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

/** Anonymises the record of a removed peer. It begins with peer name, address and nickname. Its time and state stay. */
const anonymizeTombstone = (alias: Alias, words: readonly string[]): string => {
  const identifyingWordCount = 3;
  const isTimeOrState = (word: string, index: number) =>
    index >= identifyingWordCount && /^(?:\d+|marked|begun)$/.test(word);
  return words.map((word, index) => (isTimeOrState(word, index) ? word : alias(word))).join(' ');
};

/** The kind and the outcome of a change stay. */
const anonymizeChange = (alias: Alias, [id = '', kind, outcome, ...hosts]: readonly string[]): string =>
  [
    alias(id),
    kind,
    outcome,
    ...hosts.map((list) => (list === '-' ? list : list.split(',').map(alias).join())),
  ].join(' ');

/** Returns the destination of a route that collides with weave's range; null for any other, and for weave's own. */
const collidingDestination = (routeWords: readonly string[], ranges: readonly string[]): string | null => {
  if (routeWords.includes('weave')) return null;
  const overlaps = (word: string) => word.includes('/') && ranges.some((range) => rangesOverlap(word, range));
  // The destination is the first word, or follows a type such as `blackhole`.
  return routeWords.slice(0, 2).find(overlaps) ?? null;
};

/** Creates the function that anonymizes one fact of the probe's output. It returns null for a fact to leave out. */
export const createFactAnonymizer =
  (
    alias: Alias,
    ranges: readonly string[],
    argumentVariables: readonly string[],
    anonymizeContainers: ReturnType<typeof createContainerAnonymizer>,
  ) =>
  (field: string, text: string, isKnown: boolean): string | null => {
    // The text of a fact that could not be read is the reason, which may name a path.
    if (!isKnown) return text.replace(/\S*\/\S*/g, 'a file');
    const words = text.split(/\s+/);
    switch (field) {
      case 'hostname':
      case 'user':
      case 'boot-id':
      case 'resolved':
      case 'unresolved':
        return words.map(alias).join(' ');
      case 'reclaimed':
        return anonymizeTombstone(alias, words);
      case 'change':
        return anonymizeChange(alias, words);
      case 'environment':
        // A line that is no assignment becomes an empty comment.
        return anonymizeAssignment(alias, text, argumentVariables, ranges) ?? '#';
      case 'unit-line':
        return anonymizeDirective(alias, text, ranges);
      case 'running-arguments':
      case 'container-arguments':
        return anonymizeArguments(alias, text);
      case 'unit-name':
        return text === 'weave.service' ? text : `${alias(text.replace(/\W/g, ''))}.service`;
      case 'unit-source':
      case 'configured-file':
        return alias(text);
      case 'file':
        // The text is `KIND /PATH`.
        return text.replace(/\/.*/, alias);
      case 'short-of':
        return text.replace(/\/(?!run$|var\/lib\/docker$).*/, alias);
      case 'unit':
        return anonymizeUnitProperty(alias, text);
      case 'route':
        return collidingDestination(words, ranges);
      default:
        return HARMLESS_FIELDS.has(field) ? text : anonymizeContainers(field, words);
    }
  };
