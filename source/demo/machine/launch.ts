import { parseEnvironmentFile } from '../../host/files/environment-file.ts';
import { matchesFilePattern, parseEnvironmentPaths } from '../../host/files/environment-paths.ts';
import {
  type Directive,
  effectiveDirectives,
  findWeaveCalls,
  parseDirectives,
  splitUnitWords,
  type Word,
} from '../../host/files/unit-directives.ts';
import { parseArguments } from '../../weave/launch-arguments.ts';
import type { LaunchOptions } from '../world/host.ts';
import type { HostFiles } from './files.ts';

// Works out the options with which weave starts on a simulated host, as systemd and the weave script would: from the
// unit, its drop-ins and its environment files.

const UNIT_FOLDER = 'etc/systemd/system';

/** A unit as the systemd of a simulated host reads it. */
export type Unit = {
  readonly name: string;
  readonly path: string;
  readonly dropIns: readonly string[];
  readonly directives: readonly Directive[];
  /** The environment files that it reads. An empty `EnvironmentFile=` drops those before it. */
  readonly environmentFiles: readonly { readonly path: string; readonly optional: boolean }[];
};

/** Reads a unit and its drop-ins from a host's files. Null if the host has no such unit. */
export const readUnit = (files: HostFiles, name: string, hostname: string): Unit | null => {
  const path = `${UNIT_FOLDER}/${name}`;
  if (!files.has(path)) return null;
  const dropIns = [UNIT_FOLDER, 'run/systemd/system'].flatMap((folder) =>
    files
      .list(`${folder}/${name}.d`)
      .filter((file) => file.endsWith('.conf'))
      .map((file) => `${folder}/${name}.d/${file}`),
  );
  const texts = [path, ...dropIns].map((file) => files.read(file) ?? '');
  return {
    name,
    path: files.path(path),
    dropIns: dropIns.map((file) => files.path(file)),
    directives: effectiveDirectives(texts.flatMap((text) => parseDirectives(text, path))),
    environmentFiles: parseEnvironmentPaths(texts.join('\n'), name, hostname).map((file) => ({
      ...file,
      path: files.path(file.path),
    })),
  };
};

/** Returns the name of weave's unit on a simulated host: `weave.service`, unless only another service is installed. */
export const weaveUnitName = (files: HostFiles): string =>
  files.has(`${UNIT_FOLDER}/weave.service`)
    ? 'weave.service'
    : (files.list(UNIT_FOLDER).find((name) => name.endsWith('.service')) ?? 'weave.service');

/** Returns the last value of a key such as `Restart` in a unit, or null if it has none. */
export const unitValue = (unit: Unit | null, key: string): string | null =>
  unit?.directives.findLast((directive) => directive.key === key)?.value ?? null;

/**
 * Expands `$NAME`, `${NAME}` and `%H` (the host name) in a command line. A value with spaces becomes several words:
 * systemd splits `$NAME`, and the weave script splits `${NAME}`. `$(…)` is dropped with the rest of its word.
 */
const expandWords = (
  words: readonly Word[],
  variables: ReadonlyMap<string, string>,
  hostname: string,
): readonly string[] =>
  words.flatMap(({ text }, at) => {
    const filled = text
      .replace(/\$\(.*/, '')
      .replace(/\$\{?(\w+)\}?/g, (_, name: string) => variables.get(name) ?? '')
      .replace('%H', hostname);
    // A password stays one word, unless it is given as `$NAME`.
    const isPassword = words[at - 1]?.text === '--password' && !/^\$\w/.test(text);
    return isPassword ? filled : splitUnitWords(filled).map((word) => word.text);
  });

/** The options that the weave script handles itself. It passes all other arguments to the router unchanged. */
const SCRIPT_OPTIONS = ['password', 'ipalloc-range', 'no-restart', 'port'];

/** Parses the arguments of `weave launch`. Without `--password`, the password is WEAVE_PASSWORD of `environment`. */
export const parseWeaverOptions = (
  args: readonly string[],
  environment: ReadonlyMap<string, string> = new Map(),
): LaunchOptions => {
  const parsed = parseArguments(args.map((text) => ({ text })));
  const value = (name: string) => parsed.findLast(({ option }) => option === name)?.value ?? null;
  const isForRouter = ({ option }: (typeof parsed)[number]) => !SCRIPT_OPTIONS.includes(option ?? '');
  const variables = Object.fromEntries([...environment].filter(([name]) => name !== 'WEAVE_PASSWORD'));
  const port = value('port');
  if (port !== null) variables.WEAVE_PORT = port;
  return {
    peers: parsed.flatMap((argument) => (argument.option === null ? argument.value : [])),
    name: value('name'),
    nickname: value('nickname'),
    password: (value('password') ?? environment.get('WEAVE_PASSWORD')) || null,
    range: value('ipalloc-range') ?? '10.32.0.0/12',
    mtu: Number(value('mtu') ?? environment.get('WEAVE_MTU')) || undefined,
    restarts: value('no-restart') === null,
    typed: parsed.filter(isForRouter).flatMap(({ words }) => words.map(({ text }) => text)),
    variables,
  };
};

/**
 * Returns the files that a path stands for, sorted by name.
 * As in systemd, a wildcard matches no name that begins with a dot.
 */
const expandWildcard = (files: HostFiles, pattern: string): readonly string[] => {
  if (!/[*?]/.test(pattern)) return [pattern];
  const folder = pattern.replace(/\/[^/]*$/, '');
  return files
    .list(folder)
    .filter((name) => !name.startsWith('.'))
    .map((name) => `${folder}/${name}`)
    .filter((path) => matchesFilePattern(pattern, path));
};

/**
 * Returns the options with which a unit launches weave.
 * Null if it has no `weave launch` line, or a required file is missing.
 */
export const unitLaunchOptions = (files: HostFiles, unit: Unit, hostname: string): LaunchOptions | null => {
  const variables = new Map<string, string>();
  for (const directive of unit.directives) {
    if (directive.key !== 'Environment') continue;
    for (const { text: assignment } of splitUnitWords(directive.value)) {
      const name = assignment.replace(/=.*/s, '');
      const value = assignment.replace(/^[^=]*=/, '');
      variables.set(name, value);
    }
  }
  for (const { path, optional } of unit.environmentFiles) {
    const texts = expandWildcard(files, path).flatMap((file) => files.read(file) ?? []);
    if (texts.length === 0 && !optional) return null;
    for (const { name, value } of texts.flatMap((text) => parseEnvironmentFile(text).entries))
      variables.set(name, value);
  }
  const [launch] = findWeaveCalls(unit.directives, 'launch');
  return launch ? parseWeaverOptions(expandWords(launch.words, variables, hostname), variables) : null;
};
