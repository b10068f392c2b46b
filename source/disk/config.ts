import { isUtf8 } from 'node:buffer';
import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, extname, join, resolve } from 'node:path';
import Conf from 'conf';
import type { z } from 'zod';
import { decodeFile, detectUtf16 } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { formatFieldPath } from '../base/text/json.ts';
import { findJsonMistake } from '../base/text/json-mistake.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { fileLimits } from '../input/limits.ts';
import { describeFileError, readBytes } from '../input/read-file.ts';
import {
  type ClusterConfig,
  type ConfigFile,
  configSchema,
  hostLists,
  migrateConfig,
  type StoredConfig,
} from './config-schema.ts';
import { unlessMissing } from './files.ts';
import { readSiteUnit } from './site-unit.ts';

// Reads and validates the console's config, a JSON file of clusters. A `StoredConfig` is the file as written, maybe in
// the old format with `peers` in place of `hosts`. `migrateConfig` converts that. Both formats have `"schema": 1`.

const MAX_FIELD_LENGTH = 120;
const MAX_PROBLEM_LENGTH = 200;
const MAX_ISSUES_SHOWN = 20;

const describeIssues = (issues: readonly z.core.$ZodIssue[]): string[] =>
  issues.map((issue) => {
    const isUnknownKey = issue.code === 'unrecognized_keys';
    const fieldPath = isUnknownKey ? [...issue.path, issue.keys[0] ?? ''] : issue.path;
    const problem = isUnknownKey ? 'is not a setting this version knows' : issue.message;
    const field = clean(formatFieldPath(fieldPath), MAX_FIELD_LENGTH) || '(the whole file)';
    return `  ${field}: ${clean(problem, MAX_PROBLEM_LENGTH)}`;
  });

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list in [ ]',
  boolean: 'true or false',
  object: 'settings in { }',
  record: 'settings in { }',
  string: 'text in quotes',
};

/** Messages for wrong types and values, unless the schema has its own. */
const expectedValue: z.core.$ZodErrorMap = (issue) => {
  switch (issue.code) {
    case 'invalid_type':
      return issue.input === undefined ? 'is missing' : `must be ${typeNames[issue.expected] ?? 'a number'}`;
    case 'invalid_value':
      return `must be ${issue.values.map((value) => JSON.stringify(value)).join(' or ')}`;
    case 'too_big':
      return `must be at most ${issue.maximum}`;
    case 'too_small':
      return `must be at least ${issue.minimum}`;
    default:
      return undefined;
  }
};

const nextStep = 'Fix the file and try again.';

/** A problem whose message says that the config was not changed. */
export class ConfigUnchanged extends UsageProblem {}

const unusableConfigError = (path: string, error: unknown): UsageProblem =>
  new ConfigUnchanged(
    `${path} can't be used as the config: ${describeFileError(error)}.\nNothing was changed. ` +
      'Fix that, or name another file with --config.',
  );

/** Reads a config file; null if there is none. With `pipes`, it may also be a pipe. Throws UsageProblem. */
export const readConfigFile = (path: string, options?: { readonly pipes: boolean }): Buffer | null => {
  try {
    return unlessMissing(() =>
      readBytes(path, options?.pipes ? fileLimits.config : { ...fileLimits.config, pipeTime: undefined }),
    );
  } catch (error) {
    throw unusableConfigError(path, error);
  }
};

/** Decodes a config file as UTF-8 or UTF-16. Throws UsageProblem for an encoding that could only be guessed. */
export const decodeConfig = (bytes: Uint8Array, path: string): string => {
  const text = decodeFile(bytes);
  if (isUtf8(bytes) || detectUtf16(bytes) !== null) return text;
  // Decoding has replaced the invalid bytes with U+FFFD.
  const line = text.slice(0, text.indexOf('\ufffd')).split('\n').length;
  throw new UsageProblem(
    `${path}: line ${line} is not text in UTF-8.\nSave the file as UTF-8 and try again.`,
  );
};

/** Parses the text of a config file as JSON of a format that this version reads. Throws UsageProblem. */
const parseJson = (raw: string, path: string): unknown => {
  const text = raw.replace(/^\uFEFF/, '');
  const mistake = findJsonMistake(text);
  if (mistake !== null)
    throw new UsageProblem(
      `${path}: not valid JSON: line ${mistake.line}, column ${mistake.column}: ${mistake.why}.\n${nextStep}`,
    );
  const json: unknown = JSON.parse(text);
  const { schema } = Object(json) as { readonly schema?: unknown };
  if (typeof schema === 'number' && schema > 1)
    throw new ConfigUnchanged(
      `${path}: schema is ${schema}: a newer weave-console wrote this file, and this one reads 1.\n` +
        'Nothing was changed. Update weave-console.',
    );
  return json;
};

const validate = (json: unknown, path: string): StoredConfig => {
  const read = configSchema.safeParse(json, { error: expectedValue, jitless: true });
  if (read.success) return read.data;
  const lines = describeIssues(read.error.issues).slice(0, MAX_ISSUES_SHOWN);
  const heading = lines.length === 1 ? 'a setting is wrong' : 'settings are wrong';
  throw new UsageProblem([`${path}: ${heading}:`, ...lines, nextStep].join('\n'));
};

const parseStored = (text: string, path: string): StoredConfig => validate(parseJson(text, path), path);

/** A config file whose top level is valid. The entries of its clusters are as they were written, and may be wrong. */
export type UncheckedConfig = { readonly schema: 1; readonly clusters: Readonly<Record<string, unknown>> };

/** Parses the text of a config file, and validates all but the entries of its clusters. Throws UsageProblem. */
export const parseUncheckedConfig = (text: string, path: string): UncheckedConfig => {
  const json = parseJson(text, path) as UncheckedConfig | null;
  const clusters = json?.clusters;
  const hasEntries = typeof clusters === 'object' && clusters !== null && !Array.isArray(clusters);
  validate(hasEntries ? { ...json, clusters: {} } : json, path);
  return json as UncheckedConfig;
};

/** Parses and validates the text of a config file. Throws UsageProblem with the file name and each wrong field. */
export const parseConfig = (text: string, path: string): ConfigFile => migrateConfig(parseStored(text, path));

/**
 * Returns the path of this user's config file, and creates nothing.
 * The `conf` package would create the folder at once.
 */
export const configPath = (
  env: Readonly<Record<string, string | undefined>> = process.env,
  platform: string = process.platform,
): string => {
  const home = homedir();
  if (platform === 'darwin') return join(home, 'Library', 'Preferences', 'weave-console', 'config.json');
  if (platform === 'win32')
    return join(env.APPDATA ?? join(home, 'AppData', 'Roaming'), 'weave-console', 'Config', 'config.json');
  return join(env.XDG_CONFIG_HOME || join(home, '.config'), 'weave-console', 'config.json');
};

type Parser<T> = (text: string, path: string) => T;

/** Opens a config file with the `conf` package, which leaves the parsing to `parse`. */
const openStore = <T extends Record<string, unknown>>(file: string, parse: Parser<T>): Conf<T> => {
  // `conf` reads the file again for each access, so the first result of parsing is kept.
  let stored: T | undefined;
  return new Conf<T>({
    projectName: 'weave-console',
    projectSuffix: '',
    configFileMode: 0o600,
    cwd: dirname(file),
    configName: basename(file, extname(file)),
    fileExtension: extname(file).slice(1),
    deserialize: (text) => (stored ??= parse(text, file)),
  });
};

/**
 * Checks that each `unitFile` setting names a usable systemd unit.
 * Throws UsageProblem with the file name and each wrong field.
 */
export const checkUnitFiles = ({ clusters }: StoredConfig, path: string): void => {
  const problems: string[] = [];
  const check = (unitFile: string | undefined, fieldPath: readonly (string | number)[]): void => {
    try {
      if (unitFile !== undefined) readSiteUnit(unitFile);
    } catch (error) {
      problems.push(
        `  ${clean(formatFieldPath([...fieldPath, 'unitFile']), MAX_FIELD_LENGTH)}: ${(error as Error).message}`,
      );
    }
  };
  for (const [name, cluster] of Object.entries(clusters)) {
    check(cluster.unitFile, ['clusters', name]);
    for (const list of hostLists) {
      const hosts = cluster[list] ?? [];
      for (const [index, host] of hosts.entries()) check(host.unitFile, ['clusters', name, list, index]);
    }
  }
  if (problems.length > 0)
    throw new UsageProblem([`${path}: a unit can't be used:`, ...problems, nextStep].join('\n'));
};

/** The content of each config that came through a pipe, which can be read only once. */
const pipedConfigs = new Map<string, Buffer>();

/** Reads and parses the config file `file`, by default the user's own. Returns null if that one doesn't exist yet. */
const loadFile = <T extends Record<string, unknown>>(file: string | undefined, parse: Parser<T>) => {
  const path = file === undefined ? configPath() : resolve(file);
  const bytes = pipedConfigs.get(path) ?? readConfigFile(path, { pipes: true });
  if (bytes === null) {
    if (file === undefined) return null;
    throw new UsageProblem(`${path}: there is no such config file.`);
  }
  const text = decodeConfig(bytes, path);
  try {
    const isFile = statSync(path).isFile();
    if (!isFile) pipedConfigs.set(path, bytes);
    // `conf` takes neither a pipe nor UTF-16.
    const canUseConf = isFile && detectUtf16(bytes) === null;
    return { path, stored: canUseConf ? { ...openStore(path, parse).store } : parse(text, path) };
  } catch (error) {
    throw error instanceof UsageProblem ? error : unusableConfigError(path, error);
  }
};

/**
 * Loads and validates the whole config file `file`, by default the user's own. Returns null only if no `file` is given
 * and the user has no config yet. Throws UsageProblem if `file` is missing, or if the config is unreadable or invalid.
 */
export const loadConfig = (file?: string) => {
  const loaded = loadFile(file, parseStored);
  if (loaded === null) return null;
  checkUnitFiles(loaded.stored, loaded.path);
  return { ...loaded, config: migrateConfig(loaded.stored) };
};

/** One cluster of the config file: its settings, or the message that says what is wrong with them. */
export type ConfigEntry = { readonly name: string } & (
  | {
      readonly problem?: undefined;
      readonly config: ClusterConfig;
      /** The hosts that a config in the old format lists as `spares`. They stay out of a new cluster. */
      readonly spares?: readonly string[];
    }
  | { readonly problem: string }
);

/** Validates the entry of one cluster by itself, and converts it to the current format. */
export const checkEntry = (name: string, entry: unknown, path: string): ConfigEntry => {
  try {
    const stored = validate({ schema: 1, clusters: { [name]: entry } }, path);
    checkUnitFiles(stored, path);
    const config = migrateConfig(stored).clusters[name] as ClusterConfig;
    return { name, config, spares: stored.clusters[name]?.spares?.map(({ address }) => address) };
  } catch (error) {
    if (!(error instanceof UsageProblem)) throw error;
    return { name, problem: error.message };
  }
};

/** Returns the message that the config file at `path`, whose clusters are `names`, has none called `name`. */
export const noSuchCluster = (path: string, name: string, names: readonly string[]): string => {
  const problem = `${path}: there is no cluster ${JSON.stringify(clean(name, 100))}.`;
  return names.length === 0 ? problem : `${problem} It has: ${clean(names.join(', '))}.`;
};

/** The clusters of a config file, in its order. */
export type ConfigEntries = { readonly path: string; readonly entries: readonly ConfigEntry[] };

/**
 * Loads the config file like `loadConfig`, but validates each cluster by itself, so that a mistake in one entry doesn't
 * keep the other clusters from being used.
 */
export const loadConfigEntries = (file?: string): ConfigEntries | null => {
  const loaded = loadFile(file, parseUncheckedConfig);
  if (loaded === null) return null;
  const { path, stored } = loaded;
  return {
    path,
    entries: Object.entries(stored.clusters).map(([name, entry]) => checkEntry(name, entry, path)),
  };
};
