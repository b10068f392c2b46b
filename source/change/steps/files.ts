import { memoize } from '../../base/memoize.ts';
import { BYTE_ORDER_MARK } from '../../base/text/bytes.ts';
import { hostRef, msg, pathRef } from '../../base/text/message.ts';
import { Secret } from '../../base/text/secret.ts';
import { findFile } from '../../cluster/host-layout.ts';
import { withPeerList } from '../../host/files/environment-edit.ts';
import { parseEnvironmentFile } from '../../host/files/environment-file.ts';
import { mergeCopy } from '../../host/files/environment-merge.ts';
import { fileDiff, type WrittenFile } from '../../host/files/file-diff.ts';
import { type FilePart, redactEnvironmentFile } from '../../host/files/redaction.ts';
import { isWeaveFile, usedVariables } from '../../host/files/weave-variables.ts';
import { type FileState, type HostFacts, hasByteOrderMark } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { withEnvironmentFile, withSecretsRevealed } from '../../host/predicted-facts.ts';
import { withApiOfTarget } from '../../host/startup/docker-api.ts';
import { type Assignments, mustHideBackup } from '../../host/startup/settings-edit.ts';
import { passedVariables } from '../../host/startup/startup.ts';
import type { Command } from '../../remote/command.ts';
import { fileUnchangedCodes, writeEnvironmentFile } from '../../remote/edit-file.ts';
import { type CheckContext, readsOnlyFiles } from '../checks/check.ts';
import { copiedEnvironmentText, prepareConfigCopy, sourceFile } from '../checks/config/config-copy.ts';
import {
  canWriteCopiedFile,
  exposesSecret,
  fileWritten,
  warnOfHiddenContent,
} from '../checks/config/copied-files.ts';
import { keepsOwnIdentity } from '../checks/config/copied-identity.ts';
import { secretStaysWithWeave } from '../checks/config/secret-files.ts';
import { lookUpHost, UNKNOWN_HOST } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { type CommandAction, commandAction } from './action.ts';
import { step } from './builders.ts';
import type { Step } from './step.ts';
import { deleteFileCommand, restoreFileCommands, type Undo, undoByCommands, undoByHand } from './undo.ts';

// The steps that write or copy an environment file, from which weave's systemd unit gets its settings and its
// list of peers. Such a file may hold a password, so diffs are redacted. The old file is kept as a backup.

/** A byte order mark as a part of a file, so that a diff shows its removal. */
const BYTE_ORDER_MARK_PART: FilePart = { text: BYTE_ORDER_MARK, shown: '(byte order mark)', sets: null };

/** Returns a line of an environment file unredacted if it only sets a variable to the value that a person has typed. */
const showIfTyped = (part: FilePart, typed: Assignments): FilePart => {
  const [entry, ...otherEntries] = parseEnvironmentFile(part.text).entries;
  if (!entry || otherEntries.length > 0) return part;
  return typed.get(entry.name) === entry.value ? { ...part, shown: part.text } : part;
};

/** Which environment file to write, and with what text. */
type FileEditOptions = {
  /** The path of the file. The default is the file with the peer list. */
  readonly path?: string;
  /** Whether the text comes from another host. */
  readonly isCopy?: boolean;
  /** Returns the new text of the file, or null if it is not known. */
  readonly text: (context: CheckContext) => string | null;
  /** Returns whether the file gets mode 600 even if it exists with another, because a secret is written into it. */
  readonly isPrivate?: (file: WrittenFile, context: CheckContext) => boolean;
  /** Returns the mode that the file gets back, if any. */
  readonly oldMode?: (context: CheckContext) => string | undefined;
  /**
   * The values that a person typed, and that are no secret. The diff shows them even if it would hide their
   * variable.
   */
  readonly typed?: Assignments;
  /**
   * Returns the original that the new text is based on, such as the source of a copy, with the facts of its host.
   * The facts decide which variables the diff may show. A new file may inherit the mode of the original `file`.
   */
  readonly model?: (context: CheckContext) => { readonly facts: HostFacts; readonly file?: FileState } | null;
};

/** Returns the diff from a file to its new text, with secrets hidden. `facts` say which variables go to weave. */
function redactedDiff(current: FileState, text: string, facts: HostFacts, typed: Assignments | undefined) {
  const passed = passedVariables(facts);
  const before = [...redactEnvironmentFile(current.content?.reveal() ?? '', passed)];
  if (hasByteOrderMark(current)) before.unshift(BYTE_ORDER_MARK_PART);
  const after = redactEnvironmentFile(text, passed).map((part) => (typed ? showIfTyped(part, typed) : part));
  return fileDiff(before, after);
}

/** Adds the change from `oldMode` to `newMode` to the diff of a file. */
function withModeChangeShown(file: WrittenFile, oldMode: string, newMode: string): WrittenFile {
  const lines = [...file.diff.lines, `- (mode ${oldMode})`, `+ (mode ${newMode})`];
  return { ...file, diff: { ...file.diff, lines } };
}

/** Returns the mode for a new file. Others may read it only if they may read its model, and it has no secret. */
function modeOfNewFile(file: WrittenFile, model: FileState | undefined) {
  if (file.diff.hidden.length > 0) return '600';
  const mode = model?.mode;
  return mode === '640' || mode === '644' ? mode : '600';
}

/**
 * Returns the parts of a step that writes an environment file on `peer`. `written` computes the new file once per
 * context, so the `diff` that a person reviews shows the same bytes that `action` writes. `undo` tells how to restore
 * the backup, which is named after `runId`.
 */
export const environmentFileEdit = (
  runId: string,
  peer: HostConfig,
  { path, text: buildText, model, isPrivate, oldMode, typed, isCopy }: FileEditOptions,
) => {
  const { address: id, environmentFile } = peer;
  const currentFile = (context: CheckContext) => {
    const { facts } = lookUpHost(context, id);
    return path === undefined ? facts?.file : findFile(facts, path);
  };

  /** Returns the new text and its diff; null if the current file or the new text is not known. */
  const written = memoize((context: CheckContext): WrittenFile | null => {
    const current = currentFile(context);
    const facts = model?.(context)?.facts ?? lookUpHost(context, id).facts;
    if (current === undefined || current.state === 'unreadable') return null;
    const text = buildText(context);
    if (text === null || !facts) return null;
    const newFile = { text: new Secret(text), diff: redactedDiff(current, text, facts, typed) };
    const isUnchanged = newFile.diff.lines.length === 0;
    const mode = !isUnchanged && isPrivate?.(newFile, context) ? '600' : oldMode?.(context);
    return current.mode && mode && mode !== current.mode
      ? withModeChangeShown(newFile, current.mode, mode)
      : newFile;
  });

  /** Whether the backup must be hidden, because a wildcard in a unit's `EnvironmentFile=` would match it. */
  const hidesBackup = (context: CheckContext, file: FileState) =>
    [lookUpHost(context, id).facts, model?.(context)?.facts].some((facts) =>
      mustHideBackup(facts, file, runId),
    );

  const command = (context: CheckContext): Command<'changes'> | null => {
    const newFile = written(context);
    const current = currentFile(context);
    if (newFile === null || current === undefined) return null;
    const old = oldMode?.(context);
    const usual = old ? (`=${old}` as const) : modeOfNewFile(newFile, model?.(context)?.file);
    // A numeric mode applies only to a new file. `private` also gives an existing one mode 600.
    const mode = isPrivate?.(newFile, context) ? 'private' : usual;
    return writeEnvironmentFile(
      { environmentFile: current.name, hidesBackup: hidesBackup(context, current) },
      // The host refuses the write if the file has changed since it was read.
      current.digest ?? 'missing',
      runId,
      newFile.text,
      mode,
    );
  };

  /** Returns the host's facts as they will be after the write, so that a plan can check later steps. */
  const predict: CommandAction['predict'] = (facts, context) => {
    const newFile = written(context);
    const current = currentFile(context);
    return newFile && current ? withEnvironmentFile(facts, current.name, newFile.text.reveal()) : null;
  };

  const undo = (context: CheckContext): Undo => {
    const current = currentFile(context);
    const resolvedPath = current?.path ?? path;
    if (resolvedPath === undefined)
      return undoByHand(
        msg`On ${hostRef(id)}, copy back the file whose name ends in .weave-console-${runId}.`,
      );
    if (current?.state === 'missing') return undoByCommands(id, deleteFileCommand(peer, resolvedPath));
    return undoByCommands(
      id,
      ...restoreFileCommands(peer, resolvedPath, runId, current && hidesBackup(context, current)),
    );
  };

  const diff = (context: CheckContext) => written(context)?.diff ?? null;
  return {
    written,
    diff,
    undo,
    action: commandAction(command, {
      unchanged: fileUnchangedCodes,
      file: { path: path ?? environmentFile, diff, isCopy },
      predict,
    }),
  };
};

/** What to copy, and any fields of the step that replace the defaults. */
type FileCopyOptions = Partial<Step> & {
  /** The source host. With null the file gets only the peer list. With `UNKNOWN_HOST` nothing is written. */
  readonly from: HostAddress | null;
  /** The path of the file. The default is the file with the peer list. */
  readonly path?: string;
  /** Returns the peer list that replaces the one in the copy. */
  readonly list?: (context: CheckContext) => readonly HostAddress[];
  /**
   * Edits the copied text before it is written; null if it can't. If the file gets WEAVE_PASSWORD, it also
   * gets mode 600.
   */
  readonly edit?: (text: string, context: CheckContext) => string | null;
  /** Leaves Docker's API version as it is in the text. Otherwise the host gets the one that its Docker needs. */
  readonly keepsApi?: true;
};

/** Returns the step that writes an environment file on `host` as a copy of the one on the host `from`. */
export const copyEnvironmentFileStep = (
  runId: string,
  host: HostConfig,
  {
    from,
    path = host.environmentFile,
    list,
    edit,
    keepsApi,
    preconditions = [],
    ...overrides
  }: FileCopyOptions,
): Step => {
  const id = host.address;
  const currentCopy = memoize((context: CheckContext) =>
    from ? prepareConfigCopy(context, from, host) : null,
  );
  const withFittingApi = (text: string | null, context: CheckContext): string | null => {
    const { facts } = lookUpHost(context, id);
    if (text === null || facts === null || keepsApi) return text;
    const copy = currentCopy(context);
    return withApiOfTarget(text, {
      target: withSecretsRevealed(facts),
      targetText: findFile(facts, path)?.content?.reveal() ?? '',
      source: copy && { facts: copy.sourceFacts, fileName: sourceFile(copy, path)?.name ?? path },
    });
  };
  const copiedText = (context: CheckContext): string | null => {
    if (from === null) {
      const ownText = findFile(lookUpHost(context, id).facts, path)?.content?.reveal() ?? '';
      const onlyPeers = withPeerList('', list?.(context) ?? []);
      return onlyPeers && mergeCopy(onlyPeers, ownText, usedVariables([]), isWeaveFile(path));
    }
    const copy = currentCopy(context);
    if (copy === null) return null;
    return copiedEnvironmentText(copy, path, list?.(context) ?? null);
  };
  const { written, diff, action, undo } = environmentFileEdit(runId, host, {
    path,
    isCopy: true,
    text: (context) => {
      const text = withFittingApi(copiedText(context), context);
      return edit && text !== null ? edit(text, context) : text;
    },
    isPrivate: (file, context) => {
      const copy = currentCopy(context);
      if (edit && file.diff.hidden.includes('WEAVE_PASSWORD')) return true;
      return copy !== null && exposesSecret(file, findFile(copy.targetFacts, path), sourceFile(copy, path));
    },
    model: (context) => {
      const copy = currentCopy(context);
      return copy && { facts: copy.sourceFacts, file: sourceFile(copy, path) };
    },
  });
  const isFromOtherHost = from !== null && from !== UNKNOWN_HOST && from !== id;
  const copyChecks = isFromOtherHost
    ? [keepsOwnIdentity(currentCopy, id, path, written), warnOfHiddenContent(from, diff)]
    : [];
  return step({
    id: `file:${id}`,
    title: msg`Write PEERS on ${hostRef(id)}`,
    label: 'write PEERS',
    why: 'Nothing restarts. Weave reads the file at its next start.',
    on: id,
    preconditions: [
      ...[...canRunAsRoot(id), canWriteCopiedFile(from, id, path)].map(readsOnlyFiles),
      ...secretStaysWithWeave(id, path, written),
      ...preconditions,
      ...copyChecks,
    ],
    action,
    postconditions: [readsOnlyFiles(fileWritten(id, path, written))],
    undo,
    ...overrides,
  });
};

/** Returns a copy step for each environment file that the unit reads besides the one with the peer list. */
export const copyExtraEnvironmentFileSteps = (
  runId: string,
  host: HostConfig,
  overrides: FileCopyOptions,
): readonly Step[] =>
  (host.layout?.environmentFiles ?? []).map((path, index) =>
    copyEnvironmentFileStep(runId, host, {
      ...overrides,
      path,
      // The file with the peer list counts as the first.
      id: `file-${index + 2}:${host.address}`,
      title: msg`Write ${pathRef(host.address, path)} on ${hostRef(host.address)}`,
      label: 'write file',
    }),
  );
