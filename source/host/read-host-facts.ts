import { clean } from '../base/text/clean.ts';
import { readAccount } from './facts/account.ts';
import { readFact } from './facts/fact.ts';
import { type Known, knownFact, unknownFact } from './facts/known.ts';
import { readNullRoutes } from './facts/network.ts';
import { factTable, readDeclaredFacts } from './facts/table.ts';
import type { HostFacts, UnitFacts, UnitFile } from './host-facts.ts';
import {
  HOST_BEGIN,
  HOST_END,
  ProbeFields,
  parseInteger,
  parseSha256,
  parseYesNo,
  splitFirstWord,
} from './probe-fields.ts';
import { readDetails } from './read-details.ts';
import { PACE_LINE } from './slowness.ts';
import { readOrigins, readSetup, selectListFile } from './startup/read-setup.ts';
import { launchPeers } from './startup/startup.ts';

// Parses the output of the probe, which prints `= FIELD VALUE` lines. `clean(text, n)` makes a text from the host safe
// to print, and cuts it to n characters.

/** The facts of a host, or why the output has none. `began` is true if the probe ran, but its output was cut off. */
export type ReadHostFacts =
  | { readonly kind: 'facts'; readonly facts: HostFacts }
  | { readonly kind: 'garbled'; readonly began: boolean; readonly why: string; readonly excerpt: string };

/** Parses the unit's properties, as `systemctl show` prints them. */
const readUnit = (fields: ProbeFields): Known<UnitFacts> => {
  const lines = fields.all('unit');
  if (lines.length === 0)
    return fields.hasTimedOut('systemctl')
      ? unknownFact('systemctl ran out of time')
      : fields.unknown('unit');
  const properties = new Map(lines.map((line) => splitFirstWord(line.replace('=', ' '))));
  const word = (name: string) => clean(properties.get(name) ?? '', 300);
  const micros = (name: string) => Number(/^[1-9]\d{0,15}$/.exec(word(`${name}TimestampMonotonic`))?.[0]);
  // During a start, and after one that failed, the end is that of an earlier one.
  const startTook = Math.round((micros('ActiveEnter') - micros('InactiveExit')) / 1000);
  return knownFact({
    load: word('LoadState'),
    active: word('ActiveState'),
    sub: word('SubState'),
    enabled: word('UnitFileState'),
    result: word('Result'),
    mainStatus: parseInteger(properties.get('ExecMainStatus')),
    restart: word('Restart'),
    ...(startTook >= 0 && { startTook }),
    digest: parseSha256(fields.first('unit-digest')),
  });
};

const readUnitFile = (fields: ProbeFields): UnitFile => ({
  path: clean(fields.first('unit-path') ?? '', 300),
  content: fields.content('unit-content'),
  digest: parseSha256(fields.first('unit-file-digest')),
  mode: clean(fields.first('unit-mode') ?? '', 20) || null,
  unread: parseYesNo(fields.first('unit-reload')),
});

/** Returns the lines between the first and the last line of the probe. */
const probeLines = (stdout: string): readonly string[] => {
  const lines = stdout.split('\n');
  return lines.slice(lines.indexOf(HOST_BEGIN) + 1, lines.lastIndexOf(HOST_END));
};

/** Parses the lines between the first and the last line of the probe. */
const parseFacts = (output: readonly string[], environmentFile: string): HostFacts => {
  const fields = new ProbeFields(output);
  const { file, setup } = readSetup(output, fields, environmentFile);
  return {
    ...readAccount(fields),
    ...readDeclaredFacts(fields),
    ...readDetails(fields),
    ...readOrigins(fields),
    ...readNullRoutes(fields),
    unit: readUnit(fields),
    unitFile: readUnitFile(fields),
    file: {
      ...file,
      unresolved: fields.all('unresolved').map((name) => clean(name, 300)),
      resolved: Object.fromEntries(fields.all('resolved').map((line) => splitFirstWord(clean(line, 600)))),
      runningPasswordDigest: parseSha256(fields.first('running-password-digest')),
    },
    ...(setup && { setup }),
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
const UNORDERED_LINES = /^[=!] (?:docker|podman|firewall[a-z-]*|module-[a-z-]+|(?:un)?resolved) .*\n/gm;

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
  readFact(factTable.clock, new ProbeFields(stdout.match(CLOCK_LINES) ?? []));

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
      const containers = readFact(factTable.containers, new ProbeFields(probeLines(stdout)));
      result = { kind: 'facts', facts: { ...cached.result.facts, containers } };
    } else {
      result = readHostFacts(stdout, environmentFile);
    }
    cached = { key, keyWithoutContainers, result };
    return result;
  };
};
