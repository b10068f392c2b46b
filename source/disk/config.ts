import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import Conf from 'conf';
import type { z } from 'zod';
import { decodeFile } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { formatFieldPath } from '../base/text/json.ts';
import { findJsonMistake } from '../base/text/json-mistake.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { fileLimits } from '../input/limits.ts';
import { checkFile, describeFileError, readBytes } from '../input/read-file.ts';
import { listedSpares, migrateCluster } from './config-migration.ts';
import { type ClusterConfig, type ConfigFile, configSchema } from './config-schema.ts';
import { unlessMissing } from './files.ts';
import { readSiteUnit } from './site-unit.ts';

// Reads and validates the console's config, a JSON file of clusters, through the package `conf`.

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

/** Returns the result of `read`, or null if the config at `path` doesn't exist. Throws UsageProblem. */
const reading = <T>(path: string, read: () => T): T | null => {
  try {
    return unlessMissing(read);
  } catch (error) {
    if (error instanceof UsageProblem) throw error;
    throw new ConfigUnchanged(
      `${path} can't be used as the config: ${describeFileError(error)}.\nNothing was changed in it. ` +
        'Fix that, or name another file with --config.',
    );
  }
};

/** The limit of a config that is going to be saved, and so can't be a pipe. */
const savedConfigLimit = { ...fileLimits.config, pipeTime: undefined };

/** Reads the bytes of a config file that is going to be saved; null if there is none. Throws UsageProblem. */
export const readConfigFile = (path: string): Buffer | null =>
  reading(path, () => readBytes(path, savedConfigLimit));

/** Parses the text of a config file as JSON of a format that this version reads. Throws UsageProblem. */
const parseJson = (text: string, path: string): unknown => {
  const invalidByte = text.search(/[\0\ufffd]/);
  if (invalidByte >= 0)
    throw new UsageProblem(
      `${path}: line ${text.slice(0, invalidByte).split('\n').length} is not text in UTF-8.\n` +
        'Save the file as UTF-8 and try again.',
    );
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
        'Nothing was changed in it. Update weave-console.',
    );
  return json;
};

const validate = (json: unknown, path: string): ConfigFile => {
  const read = configSchema.safeParse(json, { error: expectedValue, jitless: true });
  if (read.success) return read.data;
  const lines = describeIssues(read.error.issues).slice(0, MAX_ISSUES_SHOWN);
  const heading = lines.length === 1 ? 'a setting is wrong' : 'settings are wrong';
  throw new UsageProblem([`${path}: ${heading}:`, ...lines, nextStep].join('\n'));
};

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

/** Converts all clusters to the current format, and validates them. */
const validateClusters = (clusters: UncheckedConfig['clusters'], path: string): ConfigFile => {
  const migrated = Object.entries(clusters).map(([name, entry]) => [name, migrateCluster(entry)]);
  return validate({ schema: 1, clusters: Object.fromEntries(migrated) }, path);
};

/** Parses and validates the text of a config file. Throws UsageProblem with the file name and each wrong field. */
export const parseConfig = (text: string, path: string): ConfigFile =>
  validateClusters(parseUncheckedConfig(text, path).clusters, path);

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

/** Reads the config at `path`; null if there is none. Throws UsageProblem. */
const readConfig = (path: string): UncheckedConfig | null =>
  reading(path, () => {
    const limit = fileLimits.config;
    // `conf` reads a file twice, without a limit and as UTF-8. So it can't take a pipe or a byte order mark.
    const parseBytes = () => parseUncheckedConfig(decodeFile(readBytes(path, limit)), path);
    if (!checkFile(path, limit).isFile()) return parseBytes();
    let parsed: UncheckedConfig | undefined;
    const deserialize = (text: string) =>
      (parsed ??= /^[\ufeff\ufffd]/.test(text) ? parseBytes() : parseUncheckedConfig(text, path));
    return new Conf({ cwd: dirname(path), configName: basename(path), fileExtension: '', deserialize }).store;
  });

/**
 * Checks that each `unitFile` setting names a usable systemd unit.
 * Throws UsageProblem with the file name and each wrong field.
 */
export const checkUnitFiles = ({ clusters }: ConfigFile, path: string): void => {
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
    for (const [index, host] of cluster.hosts.entries())
      check(host.unitFile, ['clusters', name, 'hosts', index]);
  }
  if (problems.length > 0)
    throw new UsageProblem([`${path}: a unit can't be used:`, ...problems, nextStep].join('\n'));
};

/** Reads the config file `file`, by default the user's own. Returns null if that one doesn't exist yet. */
const loadFile = (file: string | undefined) => {
  const path = file === undefined ? configPath() : resolve(file);
  const stored = readConfig(path);
  if (stored === null && file !== undefined) throw new UsageProblem(`${path}: there is no such config file.`);
  return stored && { path, clusters: stored.clusters };
};

/**
 * Loads and validates the whole config file `file`, by default the user's own. Returns null only if no `file` is given
 * and the user has no config yet. Throws UsageProblem if `file` is missing, or if the config is unreadable or invalid.
 */
export const loadConfig = (file?: string) => {
  const loaded = loadFile(file);
  if (loaded === null) return null;
  const { path, clusters } = loaded;
  const config = validateClusters(clusters, path);
  checkUnitFiles(config, path);
  return { path, config };
};

/** One cluster of the config file: its settings, or the message that says what is wrong with them. */
export type ConfigEntry = { readonly name: string } & (
  | {
      readonly problem?: undefined;
      readonly config: ClusterConfig;
      /** The hosts that the file marks as spares. They stay out of a new cluster. */
      readonly spares?: readonly string[];
    }
  | { readonly problem: string }
);

/** Validates the entry of one cluster by itself, and converts it to the current format. */
export const checkEntry = (name: string, entry: unknown, path: string): ConfigEntry => {
  try {
    const valid = validateClusters({ [name]: entry }, path);
    checkUnitFiles(valid, path);
    return { name, config: valid.clusters[name] as ClusterConfig, spares: listedSpares(entry) };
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
  const loaded = loadFile(file);
  if (loaded === null) return null;
  const { path, clusters } = loaded;
  return {
    path,
    entries: Object.entries(clusters).map(([name, entry]) => checkEntry(name, entry, path)),
  };
};
