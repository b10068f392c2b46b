import { OPTIONS_WITH_VALUE, SHOWN_OPTION } from './harmless-patterns.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from './settings.ts';

// Validates launch options and environment variables before they are set, since weave doesn't start with a wrong one.
// The rules are those of the `weave` script, `weaveutil run-container` and the router, in both 2.8.1 and 2.9.0.
// The values may have secrets, so no message here repeats one.

/** The valid values of a setting: a pattern for the whole value, and a description for people. */
type Form = { readonly pattern: RegExp; readonly description: string };

const form = (source: string, description: string): Form => ({
  pattern: new RegExp(`^(?:${source})$`),
  description,
});
const listOf = (item: string) => `${item}(?:,${item})*`;

const PORT = String.raw`(?:[1-9]\d{0,3}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5])`;
const BYTE = String.raw`(?:25[0-5]|2[0-4]\d|[01]?\d?\d)`;
const IPV4 = String.raw`(?:${BYTE}\.){3}${BYTE}`;
const HOST = String.raw`(?:${IPV4}|[A-Za-z][\w.-]*|\[[\da-fA-F:.]+\])`;
const IPV4_RANGE = String.raw`${IPV4}/(?:[12]?\d|3[0-2])`;
const IPV4_OR_IPV6_RANGE = String.raw`(?:${IPV4_RANGE}|[\da-fA-F]*:[\da-fA-F:.]*/\d+)`;
const PEER_NAME = String.raw`[\da-fA-F]{0,2}(?::[\da-fA-F]{0,2}){2,5}`;

const NUMBER = form(String.raw`\d+`, 'a whole number');
// A pattern that ends with `|` also allows the empty value.
const LISTENER = form(`${HOST}?:${PORT}|/.+|`, 'an address and a port, as in 127.0.0.1:6782');
const SWITCH = form('[01tfTF]|true|false|True|False|TRUE|FALSE|', 'true or false, or have no value');

/** The launch options whose values the router checks. It exits at any other value. */
const OPTION_FORMS: ReadonlyMap<string, Form> = new Map(
  Object.entries({
    bufsz: NUMBER,
    'conn-limit': NUMBER,
    'dns-fallback-timeout': form(String.raw`0|(?:[\d.]+(?:[num]?s|m|h))+`, 'a time with its unit, as in 5s'),
    'dns-listen-address': form(`${HOST}?:${PORT}`, 'an address and a port, as in 172.17.0.1:53'),
    'dns-ttl': NUMBER,
    H: form(`(?:unix://)?/.+|(?:tcp://)?${HOST}?:${PORT}`, 'unix:///PATH or tcp://ADDRESS:PORT'),
    // The script waits for ever if its curl can't use the address.
    'http-addr': form(`${HOST}:${PORT}`, 'an address and a port, as in 127.0.0.1:6784'),
    'ipalloc-default-subnet': form(`${IPV4_RANGE}|`, 'an IP range, as in 10.32.0.0/24'),
    'ipalloc-init': form(
      String.raw`consensus(?:=\d+)?|observer|seed=(?:${listOf(PEER_NAME)})?|`,
      'consensus, consensus=COUNT, observer or seed=NAME,NAME',
    ),
    'log-level': {
      pattern: /^(?:trace|debug|info|warn(?:ing)?|error|fatal|panic)$/i,
      description: 'debug, info, warning or error',
    },
    'metrics-addr': LISTENER,
    'min-protocol-version': form('[12]', '1 or 2'),
    mtu: NUMBER,
    name: form(`${PEER_NAME}|`, 'a MAC address'),
    port: form(PORT, 'a port'),
    'status-addr': LISTENER,
    'trusted-subnets': form(
      `${listOf(IPV4_OR_IPV6_RANGE)}|`,
      'IP ranges with commas between them, as in 10.0.0.0/24,10.0.1.0/24',
    ),
  }),
);

/** Names an option in a sentence, unless the word may be a piece of a secret. */
const nameOption = (word: string): string =>
  /^--?[a-z][a-z-]{0,30}(?==|$)/.exec(word)?.[0] ?? 'one of its words';

/**
 * Returns why the router exits at this launch option, named without dashes; undefined if it doesn't. If `value` is null
 * because it isn't known, only the name is checked.
 */
export const whyOptionInvalid = (option: string, value: string | null): string | undefined => {
  const takesValue = OPTIONS_WITH_VALUE.has(option);
  const flag = option === 'H' ? '-H' : `--${option}`;
  const isKnownOption = takesValue || new RegExp(SHOWN_OPTION).test(flag);
  if (!isKnownOption) return `weave launch doesn't know ${nameOption(flag)}`;
  const expected = takesValue ? OPTION_FORMS.get(option) : SWITCH;
  if (value === null || expected === undefined || expected.pattern.test(value)) return undefined;
  return `${flag} must be ${expected.description}`;
};

/**
 * Matches the launch options that the `weave` script handles itself, wherever they stand. All others go to the router,
 * which stops reading options at the first peer address.
 */
export const SCRIPT_OPTION = /^(?:password|port|ipalloc-range|no-restart|no-detect-tls|H|tls.*)$/;

/** The options that a program takes, each with the form of its value, or null for a switch. */
type Options = Readonly<Record<string, Form | null>>;

const ANY_VALUE = form('.+', 'followed by a value');
/** The value of `--env`. Weave's own variables are refused here, because they would bypass their validation. */
const VARIABLE = form(
  String.raw`(?!(?:WEAVE_\w+|DOCKER_(?:BRIDGE|HOST)|EXEC_IMAGE|HOST_ROOT|COVERAGE|PATH)=)[^=]+(?:=.*)?`,
  "followed by NAME or NAME=VALUE, and can't set a variable of weave itself",
);
const VOLUME = form(String.raw`[^:]+:/[^:]*(?::[\w,]+)?`, 'followed by SOURCE:/PATH');
const HOST_ONLY = form('host', 'host');

/** The options of WEAVE_DOCKER_ARGS. The script gives them to `weaveutil run-container`, not to `docker run`. */
const CONTAINER_OPTIONS: Options = {
  '-e': VARIABLE,
  '--env': VARIABLE,
  '-l': ANY_VALUE,
  '--label': ANY_VALUE,
  '-v': VOLUME,
  '--volume': VOLUME,
  '--volumes-from': ANY_VALUE,
  '--restart': form('no|always|unless-stopped|on-failure', 'no, always, unless-stopped or on-failure'),
  '--net': HOST_ONLY,
  '--pid': HOST_ONLY,
  '--name': form('weave', 'weave, or the script would not find the container'),
  '--privileged': null,
};

const SAME_DOCKER = form('default|unix://(?:/var)?/run/docker.sock', 'the Docker in which weave runs now');
const DOCKER_LOG_LEVEL = form('debug|info|warn|error|fatal', 'debug, info, warn, error or fatal');

/** The options of DOCKER_CLIENT_ARGS, which stand between `docker` and `run`. */
const CLIENT_OPTIONS: Options = {
  '--config': ANY_VALUE,
  '-D': null,
  '--debug': null,
  '-l': DOCKER_LOG_LEVEL,
  '--log-level': DOCKER_LOG_LEVEL,
  '-H': SAME_DOCKER,
  '--host': SAME_DOCKER,
  '-c': SAME_DOCKER,
  '--context': SAME_DOCKER,
};

/** Splits a variable as the script does: at blanks, also inside quotes. */
const wordsOf = (text: string): readonly string[] => text.match(/\S+/g) ?? [];

/** Returns why a list of words is not made of the allowed options and their values; undefined if it is. */
const whyWordsInvalid = (
  all: readonly string[],
  options: Options,
  { checksValues = true } = {},
): string | undefined => {
  // An iterator, so that an option can take its value out of the loop.
  const words = all.values();
  for (const word of words) {
    if (!Object.hasOwn(options, word)) {
      const hasAttachedValue = word.startsWith('-') && word.includes('=');
      const shown = hasAttachedValue ? `${nameOption(word)}=` : nameOption(word);
      const allowed = Object.keys(options).join(', ');
      return `can't have ${shown}. It takes only ${allowed}, and each value as one word of its own`;
    }
    const valueForm = options[word];
    if (!valueForm) continue;
    const { pattern, description } = checksValues ? valueForm : ANY_VALUE;
    const value = words.next().value ?? '';
    if (!pattern.test(value)) return `has ${word}, which must be ${description}`;
  }
  return undefined;
};

/**
 * Returns why weave can't start with these WEAVE_DOCKER_ARGS, as a clause to follow the variable's name. It looks only
 * for unknown options and missing values, which make weave take a wrong word for the name of its image.
 */
export const whyContainerArgsFail = (value: string): string | undefined =>
  whyWordsInvalid(wordsOf(value), CONTAINER_OPTIONS, { checksValues: false });

/** Splits a variable into words for docker, to which `--name=value` is the same as two words. */
const dockerWords = (text: string) => wordsOf(text.replace(/(?<=^|\s)(--?[A-Za-z-]+)=/g, '$1 '));

/** Matches the options of `docker run` with which the script's own container fails, or isn't waited for. */
const BREAKS_SCRIPT =
  /^(?:-[a-z]*d[a-z]*|-it|-ti|-u|--(?:detach|entrypoint|user|restart|read-only|net|network|pid|help))$/;

/**
 * Judges WEAVEEXEC_DOCKER_ARGS.
 * It goes to `docker run`, whose options depend on its version, so only its form is checked.
 */
const whyRunArgsInvalid = (value: string): string | undefined => {
  const words = dockerWords(value);
  const harmful = words.find((word) => BREAKS_SCRIPT.test(word));
  if (harmful) return `can't have ${harmful}, with which the weave script doesn't work`;
  const isOptionOrValue = (word: string, at: number) =>
    word.startsWith('-') || words[at - 1]?.startsWith('-');
  if (!words.every(isOptionOrValue))
    return 'has a word that belongs to no option, which Docker takes for the name of the image';
  const variablesAndLabels = words.flatMap((word, at) =>
    /^(?:-[el]|--(?:env|label))$/.test(word) ? words.slice(at, at + 2) : [],
  );
  return whyWordsInvalid(variablesAndLabels, CONTAINER_OPTIONS);
};

const API_VERSION = form(String.raw`1\.(?:1[89]|[2-9]\d)`, '1.18 or later, as in 1.44');

const whyMismatch = (value: string, { pattern, description }: Form): string | undefined =>
  pattern.test(value) ? undefined : `must be ${description}`;

/**
 * Returns why weave would not work with this new value of a variable, as text that follows its name; undefined if
 * it would.
 */
export const whyValueInvalid = (name: string, value: string): string | undefined => {
  if (value === '') return undefined;
  if (name === DOCKER_ARGS_VARIABLE) return whyWordsInvalid(wordsOf(value), CONTAINER_OPTIONS);
  if (name === 'WEAVEEXEC_DOCKER_ARGS') return whyRunArgsInvalid(value);
  if (name === 'DOCKER_CLIENT_ARGS') return whyWordsInvalid(dockerWords(value), CLIENT_OPTIONS);
  if (name === API_VARIABLE) return whyMismatch(value, API_VERSION);
  if (name === 'WEAVE_HTTP_ADDR') return whyMismatch(value, OPTION_FORMS.get('http-addr') ?? ANY_VALUE);
  if (name === 'WEAVE_STATUS_ADDR') return whyMismatch(value, LISTENER);
  if (/^(?:COVERAGE|IS_LOCAL|HOST_ROOT)$/.test(name))
    return "is for the script's own use, and weave doesn't start with it";
  if (/^(?:PATH|LD_\w+|(?:BASH_)?ENV|DOCKER_(?:TLS|TLS_VERIFY|DEFAULT_PLATFORM))$/.test(name))
    return 'decides whether the commands of the unit work at all. Try it on one host by hand, and sync the others';
  return undefined;
};
