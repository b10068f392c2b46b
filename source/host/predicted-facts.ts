import { memoize } from '../base/memoize.ts';
import { Secret } from '../base/text/secret.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../weave/settings.ts';
import { knownFact, unknownFact } from './facts/known.ts';
import { parseEnvironmentPaths } from './files/environment-paths.ts';
import { effectiveDirectives, parseDirectives } from './files/unit-directives.ts';
import type { FileState, HostFacts, Setup, UnitFacts } from './host-facts.ts';
import { environmentFiles } from './startup/effective-unit.ts';
import { mergeListIntoSettings, parseVariables, selectListFile } from './startup/read-setup.ts';
import { launchVariable } from './startup/startup.ts';

// Predicts what a host's facts will be after a change, so that its checks can judge the result before anything is
// written.
// The input must have the `content` of the files, which is read only for a procedure, not by routine monitoring.
// The results have secrets in plain text, so only checks may read them.

/** Stands in for the digest of a predicted file, which exists only in memory. */
const PLACEHOLDER_DIGEST = '0'.repeat(64);

const isDropIn = ({ name }: FileState): boolean => name.endsWith('.conf');

/**
 * Returns the unredacted texts of the unit and its drop-ins, in the order in which systemd reads them.
 * Files whose content was not read are left out.
 */
export const unitTexts = ({ unitFile, setup }: HostFacts) => {
  const baseName = ({ name }: FileState) => name.replace(/.*\//, '');
  const dropIns = (setup?.unitFiles ?? []).filter(isDropIn);
  dropIns.sort((a, b) => baseName(a).localeCompare(baseName(b)));
  const files = [{ name: unitFile.path, content: unitFile.content }, ...dropIns];
  return files.flatMap(({ name, content }) => (content ? { name, text: content.reveal() } : []));
};

/**
 * Parses an environment file again, and puts all its variables into `settings`. That includes the list of peers, which
 * is normally kept apart in `peers`, with its variable's name in `variable`.
 */
const reparseFile = (file: FileState): FileState => {
  if (!file.content) return mergeListIntoSettings(file);
  // The content has the real values, so the digests of secrets (`hidden`, `passwordDigest`) are dropped.
  const settings = parseVariables(file.content.reveal());
  return { ...file, variable: '', peers: null, hidden: {}, passwordDigest: null, settings };
};

/**
 * Returns the facts with the unit and these environment files parsed again from their contents.
 * `selectListFile` then decides anew which file has the list of peers, and moves that list to its `peers`.
 */
const reparseFiles = (facts: HostFacts, files: readonly FileState[]): HostFacts => {
  const [file = facts.file, ...otherFiles] = files.map(reparseFile);
  const texts = unitTexts(facts);
  const { setup } = facts;
  if (!setup) return selectListFile({ ...facts, file });
  if (texts.length === 0) return selectListFile({ ...facts, file, setup: { ...setup, otherFiles } });

  const unitDirectives = texts.flatMap(({ name, text }) => parseDirectives(text, name));
  // The lines of a script that the unit runs are not in these texts, so they stay as the host reported them.
  const scripts = setup.directives?.filter(({ key }) => key.startsWith('Script')) ?? [];
  const unit: Partial<Setup> = {
    directives: [...unitDirectives, ...scripts],
    hidden: {},
    patterns: parseEnvironmentPaths(texts.map(({ text }) => text).join('\n'), setup.unit, facts.hostname),
  };
  return selectListFile({ ...facts, file, setup: { ...setup, otherFiles, ...unit } });
};

/**
 * Returns the facts with every value as it is in the files, secrets included.
 * A file whose content was not read keeps its redacted values.
 */
export const withSecretsRevealed = memoize(
  (facts: HostFacts): HostFacts => reparseFiles(facts, environmentFiles(facts)),
);

/** Returns the flaws of a file whose lines the new text still has. No edit keeps a byte order mark. */
function remainingFlaws({ flaws, content }: FileState, text: string): FileState['flaws'] {
  const [oldLines, newLines] = [content?.reveal().split('\n') ?? [], text.split('\n')];
  return flaws.flatMap((flaw) => {
    const line = newLines.indexOf(oldLines[flaw.line - 1] ?? '\n') + 1;
    return flaw.kind === 'byte-order-mark' || line === 0 ? [] : { ...flaw, line };
  });
}

/** Returns the state that a file would have with this text, or after its removal if the text is null. */
const withContent = (file: FileState, text: string | null): FileState => ({
  ...file,
  state: text === null ? 'missing' : 'there',
  content: text === null ? null : new Secret(text),
  digest: text === null ? null : PLACEHOLDER_DIGEST,
  flaws: remainingFlaws(file, text ?? ''),
  peers: null,
  settings: {},
});

/**
 * Returns the facts as they will be once the environment file `name` has this text, or is deleted if `text` is null. A
 * file that is not in `facts` yet is not added. The result has secrets in plain text.
 */
export const withEnvironmentFile = memoize(
  (facts: HostFacts, name: string, text: string | null): HostFacts => {
    const next = reparseFiles(
      facts,
      environmentFiles(facts).map((file) => (file.name === name ? withContent(file, text) : file)),
    );
    const before = launchVariable(withSecretsRevealed(facts), DOCKER_ARGS_VARIABLE);
    const after = launchVariable(next, DOCKER_ARGS_VARIABLE);
    if (before === after) return next;
    // `isApiPassed` was derived on the host from the old WEAVE_DOCKER_ARGS, so it is derived again from the new value.
    const isApiPassed = after?.includes(API_VARIABLE) === true;
    return { ...next, start: { ...next.start, isApiPassed } };
  },
);

/** Returns the facts with a changed state of the unit. An unknown state stays unknown. */
export const withUnitState = (facts: HostFacts, change: Partial<UnitFacts>): HostFacts =>
  facts.unit.known ? { ...facts, unit: knownFact({ ...facts.unit.value, ...change }) } : facts;

/** Returns the facts as they will be once systemd has loaded the unit files again. */
const afterDaemonReload = (facts: HostFacts): HostFacts => {
  const directives = effectiveDirectives(
    unitTexts(facts).flatMap(({ name, text }) => parseDirectives(text, name)),
  );
  const canBeEnabled = directives.some(({ key }) => /^(?:Wanted|Required)By$/.test(key));
  const wasEnabled = facts.unit.known && facts.unit.value.enabled === 'enabled';
  // Systemd calls a unit `static` if it can't be enabled.
  let enabled = 'static';
  if (canBeEnabled) enabled = wasEnabled ? 'enabled' : 'disabled';
  return reparseFiles(withUnitState(facts, { load: 'loaded', enabled }), environmentFiles(facts));
};

/** Returns the facts as they will be once this unit file is installed and loaded. */
export const withUnitFile = (facts: HostFacts, path: string, text: string): HostFacts =>
  afterDaemonReload({
    ...facts,
    unitFile: {
      ...facts.unitFile,
      path,
      content: new Secret(text),
      digest: PLACEHOLDER_DIGEST,
      unread: false,
    },
  });

/**
 * Returns the facts as they will be once a drop-in, or another file of systemd, has this text and is loaded.
 * A file that is not in `setup.unitFiles` yet is not added. The result has secrets in plain text.
 */
export const withSystemdFile = (facts: HostFacts, name: string, text: string): HostFacts => {
  const { setup } = facts;
  // `unread` says that systemd has not loaded the latest files.
  const loaded = { ...facts, unitFile: { ...facts.unitFile, unread: false } };
  if (!setup) return afterDaemonReload(loaded);
  const unitFiles = setup.unitFiles.map((file) => (file.name === name ? withContent(file, text) : file));
  return afterDaemonReload({ ...loaded, setup: { ...setup, unitFiles } });
};

/** Returns the facts as they will be once the weave script of this version is installed. */
export const withWeaveScript = (
  facts: HostFacts,
  version: string,
  isScriptPath: (path: string) => boolean,
): HostFacts => {
  const { setup, start } = facts;
  const hasFailed = facts.trial.known && facts.trial.value.kind !== 'passed';
  const next = {
    ...facts,
    scriptVersion: knownFact(version),
    start: { ...start, missingScript: null },
    trial: hasFailed ? unknownFact('the change replaces the script first', 'unsupported') : facts.trial,
  };
  if (!setup) return next;
  // `has` says for each path whether it exists. `root` is the folder of a simulated host, and empty for a real one.
  const has = new Map(
    [...setup.has].map(([name, isThere]) => [name, isThere || isScriptPath(setup.root + name)]),
  );
  return { ...next, setup: { ...setup, has } };
};
