import { clean } from '../../base/text/clean.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from '../probe-fields.ts';
import { readUpgradeFacts } from '../upgrade-facts.ts';
import { isReadAsRoot, readAccount } from './account.ts';
import { allOf, drop, keep } from './disguise.ts';
import { container } from './docker.ts';
import { readError } from './error-line.ts';
import { defineFact, readFact } from './fact.ts';
import { type Known, knownFact, knownIfParsed, UNREPORTED, unknownFact } from './known.ts';

// The weave script, and the systemd that runs it.

/** The version in the text of the weave script. */
export const scriptVersion = defineFact({
  subject: 'script',
  readWhen: 'weave-runs',
  fields: { 'script-version': keep },
  example: ['script-version "2.8.1"'],
  read: (fields) => {
    const version = fields.text('script-version');
    return version.known ? knownFact(version.value.replace(/^(["'])(.*)\1$/, '$2')) : version;
  },
});

/** The result of running the host's weave script with a command that changes nothing. */
export type Trial =
  | { readonly kind: 'passed'; readonly hasAskedRouter: boolean }
  | { readonly kind: 'timed-out'; readonly subcommand: string }
  | { readonly kind: 'failed'; readonly subcommand: string; readonly error: string | null };

function readTrial(fields: ProbeFields): Known<Trial> {
  const runs = fields.all('trial').toSorted().map(splitFirstWord);
  if (runs.length === 0) return UNREPORTED;
  const [word, code] = runs.find(([, exitCode]) => exitCode !== '0') ?? [];
  if (word === undefined)
    return knownFact({ kind: 'passed', hasAskedRouter: runs.some(([one]) => one === 'status') });
  const subcommand = clean(word, 40);
  if (code === 'timeout') return knownFact({ kind: 'timed-out', subcommand });
  // Each trial has another container. With its id, no two errors would be the same, and an override would not last.
  const error =
    readError(fields, 'trial-said')?.replace(/\b[0-9a-f]{64}\b|weave-console-trial-[\w-]+/g, 'ID') ?? null;
  return knownFact({ kind: 'failed', subcommand, error });
}

export const trial = defineFact({
  subject: 'trial',
  readWhen: 'trial',
  fields: allOf('trial trial-said trial-said-scrubbed', drop),
  example: ['trial docker-bridge-ip 0', 'trial status 0'],
  read: readTrial,
  // The probe tries nothing without root, Docker or the script.
  ifSilent: (fields) => {
    if (!isReadAsRoot(readAccount(fields))) return unknownFact('that needs root', 'rights');
    const needed = [readFact(container, fields), readFact(scriptVersion, fields)];
    return needed.find((fact) => !fact.known) ?? UNREPORTED;
  },
});

export const upgrade = defineFact({
  subject: 'script',
  readWhen: 'upgrade',
  fields: allOf(
    'upgrade script-installed script-new script-old not-executable setting other-script image-for architecture',
    drop,
  ),
  example: ['upgrade yes', 'image-for amd64 weaveworks/weave:2.8.1', 'architecture amd64'],
  read: (fields) => knownIfParsed(readUpgradeFacts(fields)),
});

/** The version of systemd. Polling reads it, too, if an environment file has flaws. */
export const systemd = defineFact({
  subject: 'config',
  readWhen: 'starts',
  fields: { systemd: keep },
  example: ['systemd 252'],
  read: (fields) => knownIfParsed(parseInteger(fields.first('systemd'))),
});

/** That the log of weave's unit could be read, if that has failed. `Details` has the lines that tell why. */
export const failureLog = defineFact<true>({
  subject: 'log',
  readWhen: 'always',
  fields: allOf('last-line last-line-scrubbed last-words', drop),
  example: [],
  read: () => knownFact(true),
  ifSilent: () => knownFact(true),
});

/** What a soft reboot changes, which keeps the boot id. A part is missing if systemd doesn't tell. */
export type SoftRebootMarks = {
  /** systemd's count of soft reboots and the time of its start, which change from version 256 on. */
  readonly userspace?: string;
  /** When sysinit.target was reached. */
  readonly sysinit?: string;
};

const joinNumbers = (lines: readonly string[]): string | undefined =>
  lines
    .toSorted()
    .map((line) => line.replace(/\D/g, '').slice(0, 20))
    .slice(0, 2)
    .join('-') || undefined;

export const userspace = defineFact<SoftRebootMarks>({
  subject: 'host',
  readWhen: 'change',
  fields: { userspace: drop, sysinit: drop },
  example: [],
  read: (fields) =>
    knownFact({
      userspace: joinNumbers(fields.all('userspace')),
      sysinit: joinNumbers(fields.all('sysinit')),
    }),
  ifSilent: () => knownFact({}),
});

/** The release of the running kernel; null if the host doesn't tell. It is only for the record of a maintenance. */
export const kernel = defineFact<string | null>({
  subject: 'host',
  readWhen: 'change',
  fields: { kernel: drop },
  example: [],
  read: (fields) => knownFact(/^[\w.+~-]{1,64}$/.exec(fields.first('kernel') ?? '')?.[0] ?? null),
  ifSilent: () => knownFact(null),
});
