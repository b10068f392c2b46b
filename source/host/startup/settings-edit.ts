import { BYTE_ORDER_MARK } from '../../base/text/bytes.ts';
import type { Secret } from '../../base/text/secret.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import { withLaunchOption, withoutVariable, withVariable } from '../files/environment-edit.ts';
import { parseEnvironmentFile } from '../files/environment-file.ts';
import { backupPath, matchesFilePattern } from '../files/environment-paths.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { withEnvironmentFile, withSecretsRevealed } from '../predicted-facts.ts';
import { apiFor, dockerOf, neededApi, withApiOption } from './docker-api.ts';
import { passwordFile } from './secret-files.ts';
import { skippedLinesOf } from './skipped-settings.ts';
import { analyzeStartup, passwordVariable } from './startup.ts';

// Computes new texts for the environment files of weave's systemd unit. Nothing here writes to a host. The edits need
// each file's `content`, which is read only for a change. The texts are not redacted, so they may contain the password.

/** A function that returns the new text of one environment file, or null if it can't be made. It is idempotent. */
export type SettingsEdit = (facts: HostFacts, file: FileState) => string | null;

/** The variables to change by name, with null for those to remove. */
export type Assignments = ReadonlyMap<string, string | null>;

const assignmentsOf = (text: string, name: string) =>
  parseEnvironmentFile(text).entries.filter((entry) => entry.name === name);

/** Returns `text`, the text of `file` as edited so far, with one variable set, or removed if `value` is null. */
const assign = (facts: HostFacts, file: FileState, text: string, name: string, value: string | null) => {
  if (value === null) return withoutVariable(text, name);
  const existing = assignmentsOf(text, name).at(-1);
  if (existing) return existing.value === value ? text : withVariable(text, name, value);
  // This file lacks the variable. Add it only to one file, and only if no other file sets it.
  const isSetInAnyFile = analyzeStartup(facts).files.some(
    ({ content }) => assignmentsOf(content?.reveal() ?? '', name).length > 0,
  );
  const home = name === passwordVariable(facts) ? passwordFile(facts) : facts.file;
  return file.name === home.name && !isSetInAnyFile ? withVariable(text, name, value) : text;
};

/** Returns the text of a file without the lines that fail to set these variables. A part of another value stays. */
function withoutSkippedLines(facts: HostFacts, file: FileState, text: string, values: Assignments): string {
  const { lines, entries } = parseEnvironmentFile(text);
  const isDropped = (at: number) =>
    skippedLinesOf(facts, file).some(({ line, variable }) => {
      const entry = entries.find(({ firstLine, lastLine }) => firstLine < line && line <= lastLine + 1);
      const isOtherValue = entry && /^\w+$/.test(entry.name) && entry.name.toUpperCase() !== variable;
      if (!values.has(variable) || isOtherValue) return false;
      return line - 1 <= at && at <= (entry?.lastLine ?? line - 1);
    });
  return lines.filter((_, at) => !isDropped(at)).join('');
}

/** Returns the values for one host. New options for Docker don't cost it the API version that its Docker needs. */
const keepingApiOption = (values: Assignments, facts: HostFacts): Assignments => {
  const dockerArgs = values.get(DOCKER_ARGS_VARIABLE);
  const docker = dockerOf(facts);
  const isNeeded = facts.start.isApiPassed && docker !== null && neededApi(docker) !== null;
  if (dockerArgs === undefined || !isNeeded || values.has(API_VARIABLE) || dockerArgs?.includes(API_VARIABLE))
    return values;
  return new Map([...values, [DOCKER_ARGS_VARIABLE, withApiOption(dockerArgs ?? '', apiFor(facts))]]);
};

/**
 * Returns the edit that changes variables in each file that sets them.
 * A variable that no file sets is added to the host's main file, `facts.file`, or if it is the password, to `passwordFile`.
 */
export const assignVariables =
  (values: Assignments): SettingsEdit =>
  (facts, file) => {
    if (file.content === null) return null;
    let text = withoutSkippedLines(facts, file, file.content.reveal(), values);
    for (const [name, value] of keepingApiOption(values, facts))
      text = assign(facts, file, text, name, value);
    return text;
  };

/**
 * Returns the edit that sets the password, or removes it if that is null.
 * The password goes into NAME if the unit has `--password $NAME`, and otherwise into WEAVE_PASSWORD.
 */
export const assignPassword =
  (password: Secret | null): SettingsEdit =>
  (facts, file) => {
    const variable = passwordVariable(facts);
    const setVariable = assignVariables(new Map([[variable, password?.reveal() ?? null]]));
    let text = setVariable(facts, file);
    // An option inside a variable, as in PEERS="--password old 10.0.0.1", could override the new password. Remove it.
    const { holders: variablesWithArguments } = analyzeStartup(facts);
    for (const name of variablesWithArguments) {
      if (text) text = withLaunchOption(text, name, 'password', null);
    }
    return text;
  };

/**
 * Whether the backup of a file, made by the change with the id `run`, must be hidden: named with a leading dot.
 * A backup lies beside its file, so a wildcard in `EnvironmentFile=` may match it, and systemd would read the old
 * values. Wildcards skip hidden files. Other backups stay where people see them.
 */
export const mustHideBackup = (facts: HostFacts | null | undefined, file: FileState, run: string): boolean =>
  (facts?.setup?.patterns ?? []).some(({ path: pattern }) => {
    // To be safe, a set such as `[a-z]` counts as matching any character.
    const widened = pattern.replace(/\[.+?\]/g, '?');
    const matchesBackupOf = (path: string) => matchesFilePattern(widened, backupPath(path, run));
    // `name` is the path by which the file is read, and `path` the same with symbolic links resolved.
    return matchesBackupOf(file.name) || matchesBackupOf(file.path);
  });

const hiddenBackupPath = (path: string, run: string): string => backupPath(path, run, /* isHidden */ true);

/** `unitFiles` has an entry for each backup that was looked for. Without one, it is not known whether it exists. */
const findBackup = (facts: HostFacts, { path }: FileState, run: string): FileState | undefined =>
  facts.setup?.unitFiles.find(({ name }) =>
    [backupPath(path, run), hiddenBackupPath(path, run)].includes(name),
  );

/** Whether the change with the id `run` has replaced one of these files. The host must have been read with its backups. */
export const hasBackup = (facts: HostFacts, run: string, files = analyzeStartup(facts).files): boolean =>
  files.some((file) => (findBackup(facts, file, run)?.state ?? 'missing') !== 'missing');

/**
 * Returns the edit that brings back what a file was before the change with the id `run`.
 * The host must have been read with its backups.
 */
export const restoreBackup =
  (run: string): SettingsEdit =>
  (facts, file) => {
    const backup = findBackup(facts, file, run);
    if (backup === undefined) return null;
    // If the backup is known not to exist, the change has not touched the file.
    const source = backup.state === 'missing' ? file : backup;
    return source.content?.reveal().replace(BYTE_ORDER_MARK, '') ?? null;
  };

/**
 * Returns the facts of a host as an edit of all its environment files would leave them; null if one can't be edited.
 */
export const factsAfterEdit = (facts: HostFacts, edit: SettingsEdit): HostFacts | null => {
  let edited = withSecretsRevealed(facts);
  for (const file of analyzeStartup(facts).files) {
    if (file.state === 'missing') continue;
    const text = edit(facts, file);
    if (text === null) return null;
    edited = withEnvironmentFile(edited, file.name, text);
  }
  return edited;
};

/** Returns the password that weave gets at its next start: empty for none, null if it is not known. */
export const nextPassword = (facts: HostFacts | null): string | null =>
  (facts && analyzeStartup(withSecretsRevealed(facts)).password?.value) ?? null;
