import { MAX_TOMBSTONES } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import { tryParseJson } from '../base/text/json.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import { isIpv4 } from './address.ts';
import { readApplicationFacts } from './applications/application-facts.ts';
import { readBridgeFacts } from './bridge-facts.ts';
import { readContainers } from './containers.ts';
import type { ContainerFacts, HostFacts, PortReachability, UnitFacts, UnitFile } from './host-facts.ts';
import { parseJobRecord } from './job.ts';
import { readLoggedChange } from './logged-change.ts';
import { readOwnAddresses } from './own-addresses.ts';
import { readInUse } from './ports-in-use.ts';
import {
  HOST_BEGIN,
  HOST_END,
  type Known,
  knownFact,
  ProbeFields,
  parseInteger,
  parseSha256,
  parseYesNo,
  splitFirstWord,
  unknownFact,
} from './probe-fields.ts';
import { PACE_LINE } from './slowness.ts';
import { readError, readStartFacts } from './start-facts.ts';
import { readSetup, selectListFile } from './startup/read-setup.ts';
import { launchPeers } from './startup/startup.ts';
import type { Tombstone } from './tombstone.ts';
import { readTombstone } from './tombstone.ts';
import { readUpgradeFacts } from './upgrade-facts.ts';

// Parses the output of the probe, which prints `= FIELD VALUE` lines. `clean(text, n)` makes a text from the host safe
// to print, and cuts it to n characters.

/** The facts of a host, or why the output has none. `began` is true if the probe ran, but its output was cut off. */
export type ReadHostFacts =
  | { readonly kind: 'facts'; readonly facts: HostFacts }
  | { readonly kind: 'garbled'; readonly began: boolean; readonly why: string; readonly excerpt: string };

/** Parses the unit's properties, as `systemctl show` prints them. */
const readUnit = (fields: ProbeFields): Known<UnitFacts> => {
  const lines = fields.all('unit');
  if (lines.length === 0) return fields.unknown('unit');
  const properties = new Map(lines.map((line) => splitFirstWord(line.replace('=', ' '))));
  const word = (name: string) => clean(properties.get(name) ?? '', 300);
  return knownFact({
    load: word('LoadState'),
    active: word('ActiveState'),
    sub: word('SubState'),
    enabled: word('UnitFileState'),
    result: word('Result'),
    mainStatus: parseInteger(properties.get('ExecMainStatus')),
    restart: word('Restart'),
    digest: parseSha256(fields.first('unit-digest')),
  });
};

/** Reads `{{json .State}} {{json .HostConfig.RestartPolicy}}` of `docker inspect`. */
const readContainer = (fields: ProbeFields): Known<ContainerFacts> => {
  const line = fields.first('container');
  if (line === undefined)
    return fields.first('container-absent') === 'yes'
      ? knownFact({ status: 'absent', exitCode: null, restartPolicy: null })
      : fields.unknown('container');
  // The line has two JSON values with a space between them. They are parsed as one array.
  const json = tryParseJson(`[${line.replace(/\} (\{|null)/, '},$1')}]`);
  if (!Array.isArray(json)) return unknownFact('docker inspect did not print JSON');
  const [state, policy] = json;
  if (typeof state?.Status !== 'string') return unknownFact('docker inspect did not say a status');
  return knownFact({
    status: clean(state.Status, 40),
    exitCode: typeof state.ExitCode === 'number' ? state.ExitCode : null,
    restartPolicy: typeof policy?.Name === 'string' ? clean(policy.Name, 40) : null,
    ...(typeof state.StartedAt === 'string' && { startedAt: clean(state.StartedAt, 40) }),
  });
};

/** Reads the clock of a host, in ms since 1970. */
const readClock = (fields: ProbeFields): Known<number> => {
  const millisText = fields.first('clock-ms');
  // A time in ms has 13 digits. Older snapshots may have more, from the `date` of uutils (the Rust coreutils).
  // Only the first 10 digits, the seconds, are right then.
  const [, uutilsSeconds] = /^(\d{10})\d{4,9}$/.exec(millisText ?? '') ?? [];
  const millis = parseInteger(millisText);
  if (millis !== null && uutilsSeconds === undefined) return knownFact(millis);

  const seconds = parseInteger(uutilsSeconds ?? fields.first('clock-s'));
  if (seconds === null) return unknownFact('date did not say a time');
  // A time in whole seconds is half a second behind on average.
  return knownFact(seconds * 1000 + 500);
};

const readUnitFile = (fields: ProbeFields): UnitFile => ({
  path: clean(fields.first('unit-path') ?? '', 300),
  content: fields.content('unit-content'),
  digest: parseSha256(fields.first('unit-file-digest')),
  mode: clean(fields.first('unit-mode') ?? '', 20) || null,
  unread: parseYesNo(fields.first('unit-reload')),
});

const IPV4_DESTINATION = /^\d{1,3}(?:\.\d{1,3}){1,3}(?:\/\d{1,2})?$/;

/**
 * Returns the destinations in `ip route list` that lead over weave's bridge, or those that don't.
 * The default route is left out.
 */
const routeDestinations = (
  fields: ProbeFields,
  { isOverWeave }: { readonly isOverWeave: boolean },
): readonly string[] =>
  fields.all('route').flatMap((line) => {
    const words = line.trim().split(/\s+/);
    const usesWeaveBridge = words[words.indexOf('dev') + 1] === 'weave';
    if (usesWeaveBridge !== isOverWeave) return [];
    // A type such as `blackhole` may stand in front.
    return words.slice(0, 2).find((word) => IPV4_DESTINATION.test(word)) ?? [];
  });

/** Reads the routes without those over weave's own bridge, as `weave launch` does. */
const readRoutes = (fields: ProbeFields): Known<readonly string[]> =>
  fields.first('routes-known') === 'yes'
    ? knownFact(routeDestinations(fields, { isOverWeave: false }))
    : fields.unknown('routes');

const readSshPath = (fields: ProbeFields): Pick<HostFacts, 'sshPath'> => {
  const ends = fields.first('ssh-connection')?.split(' ').filter(isIpv4);
  return ends ? { sshPath: { ends, weaveRoutes: routeDestinations(fields, { isOverWeave: true }) } } : {};
};

/**
 * Reads the tombstones: the records of peers that were removed as dead, and whose addresses were "reclaimed".
 * One unreadable line makes all of them unknown, since a missing record could let `weave rmpeer` run twice.
 */
const readTombstones = (fields: ProbeFields): Known<readonly Tombstone[]> => {
  if (fields.first('reclaimed-known') !== 'yes') return fields.unknown('reclaimed');
  const lines = fields.all('reclaimed').filter((line) => line.trim() !== '');
  if (lines.length > MAX_TOMBSTONES)
    return unknownFact(`the file of reclaimed peers there has more than ${MAX_TOMBSTONES} lines`);
  const tombstones = lines.flatMap((line) => readTombstone(line) ?? []);
  return tombstones.length === lines.length
    ? knownFact(tombstones)
    : unknownFact('the file of reclaimed peers there has a line that can not be read');
};

const MAX_CHANGES = 100;

const readChanges = (fields: ProbeFields): Pick<HostFacts, 'changes'> => {
  if (fields.why('change')) return { changes: fields.unknown('change') };
  const changes = fields
    .all('change')
    .slice(-MAX_CHANGES)
    .flatMap((line) => readLoggedChange(line) ?? []);
  return changes.length > 0 ? { changes: knownFact(changes) } : {};
};

const REACHES: readonly PortReachability[] = ['open', 'refused', 'unreachable', 'timeout'];

/** Reads `VALUE ADDRESS` lines. */
const byAddress = <T>(lines: readonly string[], read: (value: string) => T): ReadonlyMap<string, T> =>
  new Map(lines.map(splitFirstWord).map(([value, address]) => [clean(address, 300), read(value)]));

/** Returns the lines between the first and the last line of the probe. */
const probeLines = (stdout: string): readonly string[] => {
  const lines = stdout.split('\n');
  return lines.slice(lines.indexOf(HOST_BEGIN) + 1, lines.lastIndexOf(HOST_END));
};

const withoutQuotes = (text: string): string => text.replace(/^(["'])(.*)\1$/, '$2');

/** Returns the release in the version of a package: `27.3.1` for `5:27.3.1-1~debian`. */
const releaseOfPackage = (version: string): string | undefined =>
  /^(?:\d+:)?(\d{1,3}(?:\.\d{1,3}){1,2})/.exec(version)?.[1];

/** Parses the lines between the first and the last line of the probe. */
const parseFacts = (output: readonly string[], environmentFile: string): HostFacts => {
  const fields = new ProbeFields(output);
  const { file, setup } = readSetup(output, fields, environmentFile);
  const version = fields.text('script-version');
  const logLine = (line: string) => redactUnknownWords(clean(line, 300), fields.all('unresolved'));
  return {
    hostname: clean(fields.first('hostname') ?? '', 300),
    user: clean(fields.first('user') ?? '', 300),
    root: fields.first('uid') === '0',
    sudo: parseYesNo(fields.first('sudo')),
    sudoRefusal: clean(fields.all('sudo-said').join(' '), 300) || undefined,
    ...(fields.first('sudo-limited') === 'yes' && { isSudoLimited: true }),
    ...(fields.first('timed-out') && {
      timedOut: [...new Set(fields.all('timed-out').map((name) => clean(name, 40)))].sort(),
    }),
    machineId: fields.text('machine-id'),
    bootId: fields.text('boot-id'),
    clock: readClock(fields),
    unit: readUnit(fields),
    container: readContainer(fields),
    scriptVersion: version.known ? knownFact(withoutQuotes(version.value)) : version,
    file: {
      ...file,
      unresolved: fields.all('unresolved').map((name) => clean(name, 300)),
      resolved: Object.fromEntries(fields.all('resolved').map((line) => splitFirstWord(clean(line, 600)))),
      runningPasswordDigest: parseSha256(fields.first('running-password-digest')),
    },
    ...(setup && { setup }),
    tools: fields.all('tool').map((tool) => clean(tool, 40)),
    reclaimed: readTombstones(fields),
    ...readChanges(fields),
    ...(fields.why('kept') && { keptAdditions: fields.unknown('kept') }),
    ...(fields.first('kept') && { keptAdditions: knownFact(fields.all('kept')) }),
    ...(fields.first('job') && { job: parseJobRecord(fields.all('job')) }),
    leftovers: {
      container: parseYesNo(fields.first('left-container')),
      volume: parseYesNo(fields.first('left-volume')),
      bridge: parseYesNo(fields.first('left-bridge')),
    },
    routes: readRoutes(fields),
    addresses: readOwnAddresses(fields),
    fatalLogLines: fields.all('last-words').slice(0, 4).map(logLine),
    lastLine: readError(fields, 'last-line'),
    start: readStartFacts(fields),
    unitFile: readUnitFile(fields),
    resolves: byAddress(fields.all('resolves'), parseYesNo),
    ...(fields.first('route-source') && {
      routeSources: byAddress(fields.all('route-source'), (ip) => clean(ip, 15)),
    }),
    udpReaches: byAddress(fields.all('reaches-udp'), (value) => value === 'yes'),
    reaches: byAddress(
      fields.all('reaches'),
      (value) => REACHES.find((reachability) => reachability === value) ?? 'unknown',
    ),
    path: readBridgeFacts(fields),
    containers: readContainers(fields),
    ...readSshPath(fields),
    inUse: readInUse(fields),
    applications: readApplicationFacts(fields),
    upgrade: readUpgradeFacts(fields),
    dockerUpdate: releaseOfPackage(fields.first('docker-update') ?? ''),
    running: parseYesNo(fields.first('running')),
  };
};

/** Drops from the host names that failed to resolve those that are not in the peer list of `weave launch`. */
const withoutUnusedNames = (facts: HostFacts): HostFacts => {
  const unresolved = facts.file.unresolved.filter((name) => launchPeers(facts)?.includes(name));
  if (unresolved.length === facts.file.unresolved.length) return facts;
  return { ...facts, file: { ...facts.file, unresolved } };
};

/** Parses the output of the host probe into facts. It ignores what a login shell prints around it. */
export const readHostFacts = (stdout: string, environmentFile = ''): ReadHostFacts => {
  const lines = stdout.split('\n');
  const begin = lines.indexOf(HOST_BEGIN);
  const end = lines.lastIndexOf(HOST_END);
  const excerpt = clean(stdout.slice(0, 400), 200);
  // The line with the pace comes first, so the probe has run if that is there.
  if (begin < 0 && !PACE_LINE.test(stdout))
    return { kind: 'garbled', began: false, why: 'this is not the output of the probe', excerpt };
  if (begin < 0 || end < begin)
    return { kind: 'garbled', began: true, why: 'the output of the probe was cut', excerpt };

  const facts = parseFacts(lines.slice(begin + 1, end), environmentFile);
  return { kind: 'facts', facts: withoutUnusedNames(selectListFile(facts)) };
};

const CLOCK_LINES = /^= clock-m?s .*$/gm;

/** The lines that the probe prints in the background, and so in any order. */
const UNORDERED_LINES = /^[=!] (?:docker|podman|firewall[a-z-]*|(?:un)?resolved) .*\n/gm;

/** The line with the number of connections that the kernel tracks, and its limit. It matters only near the limit. */
const CONNTRACK_LINE = /^= conntrack (\d+) (\d+)$/m;

/**
 * Returns the probe's output without what differs at every reading: the host's speed (pace) and clock, the order of
 * some lines, and a conntrack count below half of its limit.
 */
const steadyPart = (stdout: string): string => {
  const orderedPart = stdout
    .replace(PACE_LINE, '')
    .replace(CLOCK_LINES, '')
    .replace(CONNTRACK_LINE, (line, count, max) => (count < max / 2 ? '' : line))
    .replace(UNORDERED_LINES, '');
  const unorderedLines = stdout.match(UNORDERED_LINES) ?? [];
  return orderedPart + unorderedLines.sort().join('');
};

/** Returns the time of the host from the probe's output. */
export const readProbeClock = (stdout: string): Known<number> =>
  readClock(new ProbeFields(stdout.match(CLOCK_LINES) ?? []));

/** The lines that list containers. They change whenever one starts or stops. */
const CONTAINER_LINES =
  /^= (?:(?:attached|unattached|failed)-container|(?:other|new|unallocated)-containers|name-servers) .*\n/gm;

/**
 * Returns a caching `readHostFacts` for one host. It reuses objects, so that results memoized for them stay valid:
 * - If only the time has changed, it returns the previous facts.
 * - If only containers have started or stopped, it replaces `containers` and keeps all other fields.
 *
 * In both cases `clock` keeps its old value. `readProbeClock` gives the current one.
 */
export const createFactsReader = (): typeof readHostFacts => {
  let cached: {
    readonly key: string;
    readonly keyWithoutContainers: string;
    readonly result: ReadHostFacts;
  } | null = null;
  return (stdout, environmentFile) => {
    const key = steadyPart(stdout);
    if (cached?.key === key) return cached.result;

    const keyWithoutContainers = key.replace(CONTAINER_LINES, '');
    let result: ReadHostFacts;
    if (cached?.keyWithoutContainers === keyWithoutContainers && cached.result.kind === 'facts') {
      const containers = readContainers(new ProbeFields(probeLines(stdout)));
      result = { kind: 'facts', facts: { ...cached.result.facts, containers } };
    } else {
      result = readHostFacts(stdout, environmentFile);
    }
    cached = { key, keyWithoutContainers, result };
    return result;
  };
};
