import { BYTE_ORDER_MARK } from '../../base/text/bytes.ts';
import { clean } from '../../base/text/clean.ts';
import { Secret } from '../../base/text/secret.ts';
import { joinArguments, parseLaunchOptions, parsePeers } from '../../weave/launch-arguments.ts';
import { parseEnvironmentFile, whyListNotEditable } from '../files/environment-file.ts';
import type { Directive } from '../files/unit-directives.ts';
import {
  type FileFlaw,
  type FileOrigin,
  type FileState,
  type HostFacts,
  hasByteOrderMark,
  type Setup,
} from '../host-facts.ts';
import { ProbeFields, parseSha256, parseYesNo, splitFirstWord } from '../probe-fields.ts';
import { environmentFiles } from './effective-unit.ts';
import { analyzeStartup } from './startup.ts';
import { DEFAULT_VARIABLE } from './startup-model.ts';

// Parses what the probe reports about weave's systemd unit and its files. `startup.ts` interprets the result. The probe
// prints lines of `= FIELD VALUE`, with digests in place of secrets. For a change it also prints the exact content of
// each file.

/** The most characters that the probe reads of a file. */
const MOST_CHARACTERS = 65_536;
const MOST_FILES = 64;
const MOST_DIRECTIVES = 200;

/** Makes a name, a path or another short text from the host safe to print, and limits its length. */
const cleanName = (text: string) => clean(text, 300);

/** Splits the lines into sections, each from one `= FIELD HEADING` up to the next. */
const sections = (lines: readonly string[], field: string) => {
  const found: { readonly heading: string; readonly lines: string[] }[] = [];
  const prefix = `= ${field} `;
  for (const line of lines) {
    if (line.startsWith(prefix)) found.push({ heading: line.slice(prefix.length), lines: [] });
    else found.at(-1)?.lines.push(line);
  }
  return found.slice(0, MOST_FILES);
};

/** Parses the places where systemd would misread a file. Each is `KIND LINE`, or `KIND LINE VARIABLE`. */
const readFlaws = (fields: ProbeFields): readonly FileFlaw[] =>
  fields.all('file-flaw').flatMap((text) => {
    const [, kind, line, variable = ''] =
      /^(byte-order-mark|continued-comment|trailing-comment|not-utf-8|skipped) (\d{1,5})(?: (\w{1,80}))?$/.exec(
        text,
      ) ?? [];
    return kind === undefined ? [] : { kind: kind as FileFlaw['kind'], line: Number(line), variable };
  });

/** Parses `LINE VARIABLE PATH`. Any other line gives an empty list. */
const parseSkippedLine = (text: string): NonNullable<Setup['skippedLines']> => {
  const [, line, variable = '', path] = /^(\d{1,5}) (\w{1,80}) (.+)$/.exec(text) ?? [];
  return path ? [{ path, line: Number(line), variable }] : [];
};

/** Parses lines of `NAME SHA256`, each of which stands for the secret value of a variable or of `--password`. */
const parseDigests = (lines: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    lines
      .map(splitFirstWord)
      .filter(([name, digest]) => /^(?:\w+|--password)$/.test(name) && parseSha256(digest)),
  );

/** Returns the variables of an environment file by name. `read` transforms each value. */
export const parseVariables = (
  text: string,
  read = (value: string) => value,
): Readonly<Record<string, string>> =>
  Object.fromEntries(
    parseEnvironmentFile(text).entries.map(({ name, value }) => [cleanName(name), read(value)]),
  );

/**
 * Parses the probe's section about one file. A file of the kind `unit` has only its content, and no variables.
 * `variable`, `peers` and `obstacle` stay empty until `selectListFile` has found the file with the list of peers.
 */
const readFile = (fields: ProbeFields, name: string, kind = 'environment'): FileState => {
  const resolvedPath = fields.first('file-path');
  const digest = parseSha256(fields.first('file-digest'));
  const flaws = readFlaws(fields);
  const rawContent = digest === null ? null : fields.content('file-content');
  const content =
    rawContent && hasByteOrderMark({ flaws })
      ? new Secret(rawContent.reveal().replace(BYTE_ORDER_MARK, ''))
      : rawContent;
  // The probe resolves the path only for a change.
  const isReadForChange = resolvedPath !== undefined;
  // For a change, a file whose exact bytes are not known counts as unreadable.
  const lacksExactContent = isReadForChange && content === null;
  // The `environment` field has the file's lines without secrets. If it has none, `fields.why` gives the reason.
  const lines = lacksExactContent ? [] : fields.all('environment');
  const isThere = kind === 'unit' ? content !== null : lines.length > 0;
  const stateIfNotThere = fields.why('environment') === 'missing' ? 'missing' : 'unreadable';
  const hidden = parseDigests(fields.all('environment-secret'));
  const mode = fields.first('file-mode');
  return {
    name: cleanName(name),
    path: cleanName(resolvedPath ?? name),
    state: isThere ? 'there' : stateIfNotThere,
    variable: '',
    peers: null,
    settings: parseVariables(lines.map((line) => `${line}\n`).join(''), (value) =>
      clean(value.replace(/[\t\r\n]/g, ' '), MOST_CHARACTERS),
    ),
    hidden,
    flaws,
    unresolved: [],
    resolved: {},
    passwordDigest: hidden.WEAVE_PASSWORD ?? parseSha256(fields.first('password-digest')),
    runningPasswordDigest: null,
    content,
    digest: content ? digest : null,
    mode: mode ? clean(mode, 20) : null,
    writable: fields.first('file-writable') === 'yes',
    obstacle: null,
  };
};

/** Parses the unit's directives from the probe's output, each with its file and line number. */
const readDirectives = (lines: readonly string[]): readonly Directive[] =>
  sections(lines, 'unit-source')
    .flatMap(({ heading, lines: sectionLines }) =>
      new ProbeFields(sectionLines).all('unit-line').flatMap((text) => {
        const [, line, key, value = ''] = /^(\d{1,6}) (\w{1,40})=(.*)$/s.exec(text) ?? [];
        return key
          ? { path: cleanName(heading), line: Number(line), key, value: clean(value, MOST_CHARACTERS) }
          : [];
      }),
    )
    .slice(0, MOST_DIRECTIVES);

/** Parses `EnvironmentFiles=PATH (ignore_errors=yes)` from `systemctl show`. Any other line gives an empty list. */
const parseFilePattern = (line: string): Setup['patterns'] => {
  const [, path, optional] = /^EnvironmentFiles?=(\/.*) \(ignore_errors=(yes|no)\)$/.exec(line) ?? [];
  return path ? [{ path, optional: optional === 'yes' }] : [];
};

/** Parses `DropInPaths=PATH PATH` from `systemctl show`. Any other line gives an empty list. */
const parseDropInPaths = (line: string): readonly string[] =>
  /^DropInPaths=(.+)/.exec(clean(line, 4_000))?.[1]?.split(' ') ?? [];

/** Parses `own|mounted INODE CHANGED PATH`. Any other line gives an empty list. */
const parseOrigin = (line: string): readonly (readonly [string, FileOrigin])[] => {
  const [, place, inode = '', changedAt = '', path] =
    /^(own|mounted) (\d+) ([\d.]+) (\/.*)$/.exec(line) ?? [];
  return path ? [[cleanName(path), { isMounted: place === 'mounted', inode, changedAt }]] : [];
};

/** Parses where the files are stored. A file that is left out is not thereby the host's own. */
export const readOrigins = (fields: ProbeFields): Pick<HostFacts, 'origins'> =>
  fields.first('file-origin') ? { origins: new Map(fields.all('file-origin').flatMap(parseOrigin)) } : {};

/** Parses the lists that most hosts lack. `texts` returns the lines of a field. */
function readRareLists(
  texts: (field: string) => readonly string[],
): Pick<Setup, 'skippedLines' | 'otherReaders'> {
  const skippedLines = texts('unit-skipped').flatMap(parseSkippedLine);
  const otherReaders = texts('file-reader')
    .map(splitFirstWord)
    .map(([unit, path]) => ({ unit, path }));
  return {
    ...(skippedLines.length > 0 && { skippedLines }),
    ...(otherReaders.length > 0 && { otherReaders }),
  };
}

const PLATFORMS = ['kubernetes', 'plugin', 'no-systemd'] as const;

/**
 * Parses the environment files and the `Setup` of a host from the probe's output. `expected` is the environment
 * file that the config names. A snapshot may have only that file, without a heading.
 */
export const readSetup = (
  lines: readonly string[],
  fields: ProbeFields,
  expected: string,
): Pick<HostFacts, 'file' | 'setup'> => {
  const all = sections(lines, 'file').map(({ heading, lines: sectionLines }) => {
    const [kind, name] = splitFirstWord(heading);
    return { kind, file: readFile(new ProbeFields(sectionLines), name, kind) };
  });
  if (all.length === 0) return { file: readFile(fields, expected) };
  const filesOfKind = (wanted: string) => all.flatMap(({ kind, file }) => (kind === wanted ? file : []));
  const text = (name: string) => cleanName(fields.first(name) ?? '');
  const texts = (name: string) => fields.all(name).map((line) => cleanName(line));
  const files = filesOfKind('environment');
  const root = text('root-folder');
  const configured = text('configured-file');
  // This choice of the main file is provisional: `selectListFile` may replace it. Only simulated hosts have a `root`.
  const mainFileNames = [configured, expected, root + expected];
  const file =
    files.find(({ name }) => mainFileNames.includes(name)) ??
    files[0] ??
    readFile(new ProbeFields([]), expected);
  const setup: Setup = {
    platform: PLATFORMS.find((platform) => fields.all('platform').includes(platform)) ?? null,
    root,
    unit: text('unit-name'),
    script: text('script-path'),
    directives: fields.first('unit-read') ? readDirectives(lines) : null,
    hidden: parseDigests(fields.all('unit-secret')),
    patterns: texts('unit').flatMap(parseFilePattern),
    dropIns: fields.all('unit').flatMap(parseDropInPaths),
    isFileConfigured: configured !== '',
    otherFiles: files.filter((other) => other !== file),
    runningArguments: clean(fields.first('running-arguments') ?? '', MOST_CHARACTERS) || null,
    containerArguments: clean(fields.first('container-arguments') ?? '', MOST_CHARACTERS) || undefined,
    isDebugging: parseYesNo(fields.first('container-debug')) ?? undefined,
    ...(fields.first('open-file') && { openFiles: texts('open-file') }),
    ...(fields.first('open-backup') && { openBackups: texts('open-backup') }),
    ...(fields.first('backup') && { backups: texts('backup') }),
    ...readRareLists(texts),
    ...(fields.first('unit-target') && { unitTarget: text('unit-target') }),
    unitFiles: filesOfKind('unit'),
    // `yes NAME` or `no NAME` tells whether a path or unit that the change asked about exists.
    has: new Map(
      texts('has')
        .map(splitFirstWord)
        .map(([answer, name]) => [name, parseYesNo(answer) === true]),
    ),
    otherUnits: texts('other-unit'),
    otherStarters: texts('other-starter'),
    dockerPath: /^\/[\w./-]+$/.test(text('docker-path')) ? text('docker-path') : null,
    containerLaunch: fields.content('container-launch'),
  };
  return { file, setup };
};

/**
 * Returns a file with its `peers` moved back into the variable in `settings`.
 * It undoes `selectListFile` for one file.
 */
export const mergeListIntoSettings = (file: FileState): FileState => ({
  ...file,
  variable: '',
  peers: null,
  settings: file.peers
    ? { ...file.settings, [file.variable]: [file.settings[file.variable], ...file.peers].join(' ').trim() }
    : file.settings,
});

/**
 * Returns the facts with `file` set to the environment file that holds the peer list, unless the config names
 * a file. The list moves from that file's `settings` to its `peers`. No file in `facts` may have `peers` yet.
 * For example, PEERS="--no-dns 10.0.0.1" leaves `--no-dns` in `settings`, and puts 10.0.0.1 in `peers`.
 */
export const selectListFile = (facts: HostFacts): HostFacts => {
  const { list } = analyzeStartup(facts);
  const { setup, file: provisional } = facts;
  const chosen = list.kind === 'file' && setup?.isFileConfigured === false ? list.file : provisional;
  const variable = ('variable' in list && list.variable) || DEFAULT_VARIABLE;
  const value = chosen.settings[variable];
  const file: FileState = {
    ...chosen,
    variable,
    peers: value === undefined ? null : parsePeers(value).map((peer) => cleanName(peer)),
    settings:
      value === undefined
        ? chosen.settings
        : { ...chosen.settings, [variable]: joinArguments(parseLaunchOptions(value)) },
    // These three describe the host, so they carry over to whichever file is chosen.
    unresolved: provisional.unresolved,
    resolved: provisional.resolved,
    runningPasswordDigest: provisional.runningPasswordDigest,
    obstacle: chosen.content && whyListNotEditable(chosen.content.reveal(), variable),
  };
  if (!setup) return { ...facts, file };
  const otherFiles = environmentFiles(facts).filter((other) => other !== chosen);
  return { ...facts, file, setup: { ...setup, otherFiles } };
};
