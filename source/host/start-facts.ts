import { clean } from '../base/text/clean.ts';
import { redactLabelledSecrets, redactUnknownWords } from '../base/text/secret.ts';
import type { Disk, StartFacts, Trial } from './host-facts.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from './probe-fields.ts';

/** Reads a line that `emit_error` has printed. It is in `FIELD-scrubbed` if the host has removed its secrets from it. */
export function readError(fields: ProbeFields, field: string): string | null {
  const scrubbed = fields.first(`${field}-scrubbed`);
  if (scrubbed !== undefined) return redactLabelledSecrets(clean(scrubbed, 500));
  return redactUnknownWords(clean(fields.first(field) ?? '', 300), fields.all('unresolved')) || null;
}

/** Returns the fullest of the disks that Docker writes to; null if one of them is not known. */
function readDisk(fields: ProbeFields): Disk | null {
  let fullest: Disk | null = null;
  for (const [free, folder] of fields.all('disk').map(splitFirstWord)) {
    const freeKib = parseInteger(free);
    if (freeKib === null) return null;
    if (fullest === null || freeKib < fullest.freeKib) fullest = { folder: clean(folder, 300), freeKib };
  }
  return fullest;
}

function readShortages(fields: ProbeFields): Pick<StartFacts, 'shortages' | 'onReserve'> {
  const rows = fields.all('short-of').map((line) => splitFirstWord(clean(line, 300)));
  return {
    shortages: rows.flatMap(([of, folder]) => (of === 'space' || of === 'inodes' ? { of, folder } : [])),
    onReserve: rows.flatMap(([of, folder]) => (of === 'user-space' ? folder : [])),
  };
}

/** The exit codes of a command that `timeout` has ended. */
const TIMED_OUT = [124, 137, 143];

function readTrial(fields: ProbeFields): Trial | null {
  const runs = fields.all('trial').toSorted().map(splitFirstWord);
  if (runs.length === 0)
    return fields.why('trial') ? { kind: 'skipped', why: fields.unknown('trial') } : null;
  const [word, code] = runs.find(([, exitCode]) => exitCode !== '0') ?? [];
  if (word === undefined) return { kind: 'passed', hasAskedRouter: runs.some(([one]) => one === 'status') };
  const subcommand = clean(word, 40);
  if (TIMED_OUT.includes(Number(code))) return { kind: 'timed-out', subcommand };
  // Each trial has another container. With its id, no two errors would be the same, and an override would not last.
  const error =
    readError(fields, 'trial-said')?.replace(/\b[0-9a-f]{64}\b|weave-console-trial-[\w-]+/g, 'ID') ?? null;
  return { kind: 'failed', subcommand, error };
}

/** Reads lines such as `No space left on device:/etc/sysconfig/weave`. */
const readWriteErrors = (fields: ProbeFields): StartFacts['writeErrors'] =>
  fields.all('write-failed').map((line) => {
    const [error = '', ...path] = clean(line, 600).split(':');
    return { path: path.join(':'), error: redactUnknownWords(error) };
  });

/** Reads `iptables -V`. Versions before 1.8 are legacy, and don't say so. */
function readIptables(output: string | undefined): StartFacts['iptables'] {
  if (output === undefined) return undefined;
  if (output.includes('nf_tables')) return 'nft';
  return /v\d/.test(output) ? 'legacy' : null;
}

/** Parses the facts that decide whether weave can start on the host. */
export function readStartFacts(fields: ProbeFields): StartFacts {
  // The line looks like `27.3.1 1.24 1.47`. The last word may be missing.
  const [, version, oldestApi, newestApi] =
    /^(\S{1,40}) (\d\.\d{1,3})(?: (\d\.\d{1,3}))?$/.exec(fields.first('docker') ?? '') ?? [];
  const docker = version && oldestApi ? { version: clean(version), oldestApi, newestApi } : null;
  const cleaned = (name: string) => fields.all(name).map((line) => clean(line, 300));
  const trial = readTrial(fields);
  const [clientProxy] = cleaned('client-proxy');
  return {
    docker: fields.first('podman') ? 'podman' : docker,
    unitVariables: Object.fromEntries(cleaned('unit-variable').map(splitFirstWord)),
    isRangeGiven: fields.first('range-given') === 'yes',
    isApiPassed: fields.first('api-passed') === 'yes',
    systemd: parseInteger(fields.first('systemd')),
    missingScript: cleaned('script-missing')[0] ?? null,
    images: fields.first('images-known') ? cleaned('image') : null,
    disk: readDisk(fields),
    iptables: readIptables(fields.first('iptables')),
    ...(fields.first('needs-weave-rules') === 'yes' && { needsWeaveRules: true }),
    ...(fields.first('short-of') && readShortages(fields)),
    ...(fields.first('firewall-lacks-docker') === 'yes' && { lacksDockerRules: true }),
    ...(fields.why('disk') && { isDiskUnknown: true }),
    ...(trial && { trial }),
    ...(clientProxy && { clientProxy }),
    ...(fields.first('write-failed') && { writeErrors: readWriteErrors(fields) }),
  };
}
