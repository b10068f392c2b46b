import { clean } from '../base/text/clean.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import { readPathDetails } from './bridge-facts.ts';
import { allOf, type Disguises, drop } from './facts/disguise.ts';
import { readError } from './facts/error-line.ts';
import type { Details, PortReachability, StartDetails } from './host-facts.ts';
import { type ProbeFields, parseYesNo, splitFirstWord } from './probe-fields.ts';

/** The answers to what a change asks. No finding can rest on them, since polling doesn't read them. */
export const CHANGE_DETAIL_FIELDS: Disguises = {
  ...allOf('script-missing client-proxy write-failed wrong-label docker-update', drop),
  ...allOf('resolves route-source reaches reaches-udp', drop),
};

/** Reads lines such as `No space left on device:/etc/sysconfig/weave`. */
const readWriteErrors = (fields: ProbeFields): StartDetails['writeErrors'] =>
  fields.all('write-failed').map((line) => {
    const [error = '', ...path] = clean(line, 600).split(':');
    return { path: path.join(':'), error: redactUnknownWords(error) };
  });

function readStartDetails(fields: ProbeFields): StartDetails {
  const cleaned = (name: string) => fields.all(name).map((line) => clean(line, 300));
  const [clientProxy] = cleaned('client-proxy');
  const wrongLabels = cleaned('wrong-label')
    .map(splitFirstWord)
    .map(([type, path]) => ({ type, path }));
  return {
    unitVariables: Object.fromEntries(cleaned('unit-variable').map(splitFirstWord)),
    isRangeGiven: fields.first('range-given') === 'yes',
    isApiPassed: fields.first('api-passed') === 'yes',
    missingScript: cleaned('script-missing')[0] ?? null,
    ...(fields.first('firewall-lacks-docker') === 'yes' && { lacksDockerRules: true }),
    ...(clientProxy && { clientProxy }),
    ...(wrongLabels.length > 0 && { wrongLabels }),
    ...(fields.first('write-failed') && { writeErrors: readWriteErrors(fields) }),
  };
}

const REACHES: readonly PortReachability[] = ['open', 'refused', 'unreachable', 'timeout'];

/** Reads `VALUE ADDRESS` lines. */
const byAddress = <T>(lines: readonly string[], read: (value: string) => T): ReadonlyMap<string, T> =>
  new Map(lines.map(splitFirstWord).map(([value, address]) => [clean(address, 300), read(value)]));

/** Returns the release in the version of a package: `27.3.1` for `5:27.3.1-1~debian`. */
const releaseOfPackage = (version: string): string | undefined =>
  /^(?:\d+:)?(\d{1,3}(?:\.\d{1,3}){1,2})/.exec(version)?.[1];

export function readDetails(fields: ProbeFields): Details {
  const logLine = (line: string) => redactUnknownWords(clean(line, 300), fields.all('unresolved'));
  return {
    start: readStartDetails(fields),
    path: readPathDetails(fields),
    fatalLogLines: fields.all('last-words').slice(0, 4).map(logLine),
    lastLine: readError(fields, 'last-line'),
    resolves: byAddress(fields.all('resolves'), parseYesNo),
    ...(fields.first('route-source') && {
      routeSources: byAddress(fields.all('route-source'), (ip) => clean(ip, 15)),
    }),
    udpReaches: byAddress(fields.all('reaches-udp'), (value) => value === 'yes'),
    reaches: byAddress(
      fields.all('reaches'),
      (value) => REACHES.find((reachability) => reachability === value) ?? 'unknown',
    ),
    dockerUpdate: releaseOfPackage(fields.first('docker-update') ?? ''),
  };
}
