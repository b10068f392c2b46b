import { BYTE_ORDER_MARK } from '../../base/text/bytes.ts';
import type { Secret } from '../../base/text/secret.ts';
import { withLaunchOption, withoutVariable, withVariable } from '../files/environment-edit.ts';
import { parseEnvironmentFile } from '../files/environment-file.ts';
import { backupPath, matchesFilePattern } from '../files/environment-paths.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { withEnvironmentFile, withSecretsRevealed } from '../predicted-facts.ts';
import { analyzeStartup } from './startup.ts';

// Edits of the environment files of a host.
// They need facts that were read for a change, and their results have secrets.

/** A function that returns the new text of one environment file, or null if it can't be made. It is idempotent. */
export type SettingsEdit = (facts: HostFacts, file: FileState) => string | null;

/** The variables to change by name, with null for those to remove. */
export type Assignments = ReadonlyMap<string, string | null>;

const assignmentsOf = (text: string, name: string) =>
  parseEnvironmentFile(text).entries.filter((entry) => entry.name === name);

/**
 * Returns the text of a file with one variable set or removed.
 * One that no file sets is added to the main file only.
 */
const assign = (facts: HostFacts, file: FileState, text: string, name: string, value: string | null) => {
  if (value === null) return withoutVariable(text, name);
  const existing = assignmentsOf(text, name).at(-1);
  if (existing) return existing.value === value ? text : withVariable(text, name, value);
  const isElsewhere = analyzeStartup(facts).files.some(
    ({ content }) => assignmentsOf(content?.reveal() ?? '', name).length > 0,
  );
  return file.name === facts.file.name && !isElsewhere ? withVariable(text, name, value) : text;
};

/**
 * Returns the edit that changes variables in each file that sets them.
 * A new variable goes into the file with the list of peers.
 */
export const assignVariables =
  (values: Assignments): SettingsEdit =>
  (facts, file) => {
    if (file.content === null) return null;
    let text = file.content.reveal();
    for (const [name, value] of values) text = assign(facts, file, text, name, value);
    return text;
  };

/** Returns the variable that a host's unit passes to `--password`, if it does. */
export const passwordOptionVariable = (facts: HostFacts): string | undefined =>
  analyzeStartup(facts).options.findLast(({ option }) => option === 'password')?.valueFrom;

/**
 * Returns the edit that sets the password, or removes it if that is null.
 * A `--password` in a variable such as PEERS is replaced by WEAVE_PASSWORD, which no process list shows.
 */
export const assignPassword =
  (password: Secret | null): SettingsEdit =>
  (facts, file) => {
    const variable = passwordOptionVariable(facts) ?? 'WEAVE_PASSWORD';
    const setVariable = assignVariables(new Map([[variable, password?.reveal() ?? null]]));
    let text = setVariable(facts, file);
    for (const launchVariable of analyzeStartup(facts).holders)
      if (text) text = withLaunchOption(text, launchVariable, 'password', null);
    return text;
  };

/**
 * Whether the usual backup of a file would match a wildcard of `EnvironmentFile=`, so that systemd would read its
 * old values.
 * Only such a backup is hidden, because earlier releases look for no other name.
 */
export const mustHideBackup = (facts: HostFacts | null | undefined, file: FileState, run: string): boolean =>
  (facts?.setup?.patterns ?? []).some(({ path: pattern }) => {
    // To be safe, a set such as `[a-z]` counts as matching any character.
    const widened = pattern.replace(/\[.+?\]/g, '?');
    const matchesBackupOf = (path: string) => matchesFilePattern(widened, backupPath(path, run));
    return matchesBackupOf(file.name) || matchesBackupOf(file.path);
  });

/**
 * Returns the edit that brings back what a file was before the change `run`.
 * The host must have been read with its backups.
 */
export const restoreBackup =
  (run: string): SettingsEdit =>
  (facts, file) => {
    const usualPath = backupPath(file.path, run);
    const hiddenPath = backupPath(file.path, run, true);
    const backup = facts.setup?.unitFiles.find(({ name }) => name === usualPath || name === hiddenPath);
    // Without a backup, the change has not touched the file.
    const source = backup?.state === 'missing' ? file : backup;
    return source?.content?.reveal().replace(BYTE_ORDER_MARK, '') ?? null;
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
