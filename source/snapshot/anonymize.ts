import { createNumbering } from '../base/text/numbering.ts';
import { REDACTED } from '../base/text/secret.ts';
import { isIpv4, rangesOverlap } from '../host/address.ts';
import type { ConnectionProblem } from '../host/connection-problem.ts';
import { displayPath } from '../host/files/unit-directives.ts';
import { analyzeStartup } from '../host/startup/startup.ts';
import { parseLockRecord, serializeRecord } from '../lock/record.ts';
import { mayHoldPassword, parseLaunchArguments } from '../weave/launch-arguments.ts';
import { anonymizeTraffic, createContainerAnonymizer } from './anonymize-containers.ts';
import { restorePoll, restoreReading, rewriteFacts } from './answers.ts';
import { configuredRanges, keepScriptDefaults, withoutFalseDifferences } from './comparable-launch.ts';
import type { Snapshot, SnapshotHost } from './format.ts';

/**
 * The fields of the probe that identify nobody, and are kept as they are.
 * A field that this file doesn't know is dropped.
 */
const NAMELESS = new Set(
  `uid sudo machine-id unit-read unit-secret platform unit-digest range-given api-passed unit-variable docker podman
  container container-absent container-debug left-container left-volume left-bridge routes-known script-version
  file-flaw environment-secret password-digest running-password-digest systemd reclaimed-known tool timed-out
  clock-ms clock-s bridge router-link conntrack containers-known unlisted-containers firewall-drops-test bridge-kind
  vxlan-down firewall-digest firewall-ufw firewall-firewalld firewall-other`.split(/\s+/),
);
/**
 * The words that are kept in events.
 * All others are dropped, since events may name hosts that are gone, and quote people.
 */
const EVENT_WORDS = new Set(
  `a add addresses again all and answer are back by as check config configure confirm conflict connect dead
  degraded differs disable disconnect mark removed that done down failed final finished forget from is its
  link linked links lock lost more needed no not of ok on passed paused peer peers pre-check prime quorum
  ready reclaim remove reset responding restart result resumed skipped solved split ssh start started stop
  stopped sync the to unknown update upgrade was weave with address containers dns name names their
  traffic after booted code could crash cut ended exit failures force-unlocked in killed known power
  reachable recorded restarted running signal unreachable`.split(/\s+/),
);
const PEER_NAME = /(?:[0-9a-f]{2}:){5}[0-9a-f]{2}/;
const IS_PEER_NAME = new RegExp(`^${PEER_NAME.source}$`);
/** Matches what identifies a host in the Info of a connection. */
const NAMED_IN_INFO = new RegExp(
  [
    PEER_NAME,
    // The nickname behind a peer name.
    /(?<=:[0-9a-f]{2}\()[^)]*/,
    // An IPv4 address that starts no range.
    /\b\d+(?:\.\d+){3}\b(?!\/)/,
    // An IPv6 address before its port.
    /\[[^\]\s]+\](?=:\d)/,
    // A name that was looked up.
    /(?<=lookup )[^\s:]+/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** Paths that say nothing about a site. */
const USUAL_PATH =
  /^\/(?:etc\/(?:(?:sysconfig|default)\/weave|weave\.(?:env|conf)|systemd\/system\/weave\.service)|(?:usr\/(?:local\/)?|opt\/)?bin\/(?:weave|docker|env|sh|bash))$/;
/** Words of a unit that say nothing about a site. */
const UNIT_WORD =
  /^(?:\$\{?\w+\}?|\$\(computed\)|\d{1,5}|-[cfh]|;|weave|docker|exec|env|launch|stop|reset|expose|hide|attach|logs|wait|kill|rm|--force|oneshot|simple|forking|yes|no|true|false|docker\.service|(?:multi-user|default)\.target)$/;

type Alias = (word: string) => string;

/**
 * Returns a function that gives each word a stable pseudonym, and adds the word to `seen`. Names are replaced label by
 * label, so that `web1` still fits `web1.example.com`. Ports stay.
 */
const createAlias = (seen: Set<string>): Alias => {
  const address = createNumbering();
  const peerName = createNumbering();
  const label = createNumbering();
  const bytes = (number: number) => [number >> 8, number & 255];
  const alias: Alias = (word) => {
    if (['', '-', REDACTED, 'localhost', '0.0.0.0', '127.0.0.1', '127.0.1.1'].includes(word)) return word;
    seen.add(word);
    const [, host, port] = /^([^:]+|\[.*\])(:\d+)$/.exec(word) ?? [];
    if (host !== undefined) return `${alias(host)}${port}`;
    if (/^\[.*\]$/.test(word)) return `[${alias(word.slice(1, -1))}]`;
    if (isIpv4(word)) return [198, 18, ...bytes(address(word))].join('.');
    if (IS_PEER_NAME.test(word))
      return [2, 0, 0, 0, ...bytes(peerName(word))]
        .map((byte) => byte.toString(16).padStart(2, '0'))
        .join(':');
    if (/^[0-9a-f]*:[0-9a-f:]+$/i.test(word)) return `2001:db8::${address(word)}`;
    if (word.startsWith('/'))
      return USUAL_PATH.test(displayPath(word)) ? displayPath(word) : `/etc/n${label(displayPath(word))}`;
    return word.replace(/[^.@]+/g, (part) => `n${label(part.toLowerCase())}`);
  };
  return alias;
};

const anonymizeReport = (alias: Alias, json: string): string =>
  JSON.stringify(JSON.parse(json), (key, value) => {
    if (key === 'OverlayDiagnostics') return undefined;
    if (typeof value !== 'string') return value;
    if (key === 'Interface') return value.replace(/^\S*/, 'weave');
    if (key === 'Info') return value.replace(NAMED_IN_INFO, alias);
    return ['Version', 'State', 'Range', 'DefaultSubnet', 'Token'].includes(key) ? value : alias(value);
  });

const aliasUnlessPlain = (alias: Alias, word: string): string =>
  /^(?:\d+(?:\.\d+){0,2}|true|false)$/.test(word) ? word : alias(word);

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
  const [, name, , value = ''] = /^((?:export )?\w+)\s*=\s*(["']?)(.*?)\2\s*$/.exec(line) ?? [];
  if (name === undefined) return null;
  if (ranges.includes(value)) return `${name}="${value}"`;
  const anonymous = argumentVariables.includes(name)
    ? anonymizeArguments(alias, value)
    : aliasUnlessPlain(alias, value);
  return `${name}="${anonymous}"`;
};

/** Anonymises `LINE KEY=VALUE` of a unit. Options and the names of variables stay. */
const anonymizeDirective = (alias: Alias, text: string, ranges: readonly string[]): string => {
  const [, key, value = ''] = /^(\d+ \w+=)(.*)$/s.exec(text) ?? [];
  if (key === undefined) return text;
  const anonymizeWord = (word: string): string => {
    // `kept` is a prefix that stays: `--option`, `--option=`, `NAME=`, or systemd's flags before a path.
    const [, kept = '', rest = ''] = /^(--?[\w-]+(?:=|$)|[A-Za-z_]\w*=|[-@+!]+(?=\/))?(.*)$/.exec(word) ?? [];
    const isOption = /^--?\w/.test(kept) && !UNIT_WORD.test(word);
    if (isOption && mayHoldPassword(kept) && !/^--password/.test(kept)) return `--option=${REDACTED}`;
    if (rest.startsWith('$(')) return `${kept}$(computed)`;
    if (rest === '' || UNIT_WORD.test(rest) || ranges.includes(rest)) return kept + rest;
    const isScript = /weave[^/]*$/.test(rest) && key.includes('Exec') && rest.startsWith('/');
    return kept + (isScript ? '/usr/local/bin/weave' : alias(rest));
  };
  return key + value.replace(/[^\s"']+/g, anonymizeWord);
};

/** Creates the function that anonymizes one fact of the probe's output. It returns null for a fact to leave out. */
const createFactAnonymizer =
  (
    alias: Alias,
    ranges: readonly string[],
    argumentVariables: readonly string[],
    anonymizeContainers: ReturnType<typeof createContainerAnonymizer>,
  ) =>
  (field: string, text: string, isKnown: boolean): string | null => {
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
        // A tombstone: peer name, address and nickname come first. Its time and state stay.
        return words
          .map((word, at) => (at > 2 && /^(?:\d+|marked|begun)$/.test(word) ? word : alias(word)))
          .join(' ');
      case 'environment':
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
        return text.replace(/\/.*/, alias);
      case 'unit':
        if (/^EnvironmentFiles?=\//.test(text)) return text.replace(/\/.*(?= \()/, alias);
        return text.includes('/') ? null : text;
      case 'route': {
        // Keep only the destination of a route that collides with weave's range.
        const overlaps = (word: string) =>
          word.includes('/') && ranges.some((range) => rangesOverlap(word, range));
        return words.includes('weave') ? null : (words.slice(0, 2).find(overlaps) ?? null);
      }
      default:
        return NAMELESS.has(field) ? text : anonymizeContainers(field, words);
    }
  };

const anonymizeLockRecord = (alias: Alias, raw: string | null): string | null => {
  const read = parseLockRecord(raw);
  if (read.kind !== 'record') return raw;
  const { who, user, target, newHosts, peers, survivors, step } = read.record;
  return serializeRecord({
    ...read.record,
    cluster: 'anonymous',
    who: alias(who),
    user: alias(user),
    target: target && alias(target),
    newHosts: newHosts?.map(alias),
    reason: REDACTED,
    peers: peers.map(alias),
    survivors: survivors?.map(alias) ?? null,
    step: step && { index: step.index, of: step.of, place: step.place, sent: step.sent, id: alias(step.id) },
  });
};

/** Anonymises the stored answers of a host, whose address is a pseudonym already. */
const anonymizeHost = (
  host: SnapshotHost,
  alias: Alias,
  ranges: readonly string[],
  anonymizeContainers: ReturnType<typeof createContainerAnonymizer>,
): SnapshotHost => {
  const { address, report, facts, lock } = host;
  const withoutText = ({ help: _, ...why }: ConnectionProblem) => ({
    problem: { ...why, text: `${address}: no answer from ${why.layer} (${why.kind}).` },
  });

  const anonymousReport = (): SnapshotHost['report'] => {
    if ('problem' in report) return withoutText(report.problem);
    if ('json' in report) return { ...report, json: anonymizeReport(alias, report.json) };
    return { ...report, garbled: 'the answer is not a report' };
  };

  const anonymousFacts = (): SnapshotHost['facts'] => {
    if ('problem' in facts) return withoutText(facts.problem);
    const argumentVariables = ['PEERS'];
    const keptRanges = [...ranges];
    const reading = restoreReading(host);
    if (reading.kind === 'facts') {
      argumentVariables.push(...analyzeStartup(reading.facts).holders);
      keptRanges.push(...configuredRanges(reading.facts));
    }
    const anonymizeFact = createFactAnonymizer(
      keepScriptDefaults(alias),
      keptRanges,
      argumentVariables,
      anonymizeContainers,
    );
    return {
      ...facts,
      lines: withoutFalseDifferences(facts.lines, rewriteFacts(facts.lines, anonymizeFact)),
    };
  };

  const anonymousLock = (): SnapshotHost['lock'] => {
    if ('problem' in lock) return withoutText(lock.problem);
    const lines = lock.lines.filter((line) => !line.startsWith('file '));
    return { lines, record: anonymizeLockRecord(alias, lock.record) };
  };

  return { address, settings: {}, report: anonymousReport(), facts: anonymousFacts(), lock: anonymousLock() };
};

/**
 * Replaces the names and addresses in a snapshot with stable pseudonyms, and drops free text. Weave's own address range
 * stays, because the shares are computed from it.
 */
export const anonymizeSnapshot = (snapshot: Snapshot): Snapshot => {
  const named = new Set<string>();
  const alias = createAlias(named);
  const polls = snapshot.hosts.map(restorePoll);
  const ranges: string[] = [];
  for (const poll of polls)
    if (poll.kind === 'report' && poll.report.ipam?.range) ranges.push(poll.report.ipam.range);
  const containers = createContainerAnonymizer(alias, ranges);
  // Numbered first, so that hosts keep their order.
  const renamed = snapshot.hosts.map((host) => ({ ...host, address: alias(host.address) }));
  const hosts = renamed.map((host) => anonymizeHost(host, alias, ranges, containers));
  const anonymizeWord = (word: string) => {
    if (named.has(word)) return alias(word);
    return EVENT_WORDS.has(word.toLowerCase()) || /^(?:\d{1,3}|\|)$/.test(word) ? word : '…';
  };
  const events = snapshot.events.map((event) => ({
    ...event,
    text: event.text.replace(/[^\s(),]*[^\s(),.:;]/g, anonymizeWord).replace(/…(?: …)+/g, '…'),
  }));
  const anonymous = { ...snapshot, cluster: 'anonymous', events, hosts };
  if (snapshot.traffic) anonymous.traffic = anonymizeTraffic(alias, snapshot.traffic);
  return anonymous;
};
