import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { findFile } from '../../cluster/host-layout.ts';
import type { HostConfig } from '../../host/inventory.ts';
import {
  type Assignments,
  hasBackup,
  restoreBackup,
  type SettingsEdit,
} from '../../host/startup/settings-edit.ts';
import { type Check, type CheckContext, readsOn, withReads } from '../checks/check.ts';
import { fileWritten } from '../checks/config/copied-files.ts';
import { secretStaysWithWeave } from '../checks/config/secret-files.ts';
import { hostCheck, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { whyNotEditable } from '../checks/membership/peer-lists.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import type { Step } from './step.ts';

// Steps that edit variables in a peer's environment files, as `set` and `password` do, and steps that restore those
// files from their backups in a rollback. None of them restarts weave, which reads the files only when it starts.

/** How the environment files of a host are edited, and any fields of the steps that replace the defaults. */
type EditOptions = Partial<Step> & {
  /** The first part of the steps' ids. */
  readonly name: string;
  readonly title: Message;
  /** Returns the edit, or null if too little is known to make it. */
  readonly edit: (context: CheckContext) => SettingsEdit | null;
  /** Returns whether a file with this text gets mode 600. */
  readonly isPrivate?: (text: string, context: CheckContext) => boolean;
  /** Returns the mode that the file at this path gets back, if any. */
  readonly oldMode?: (context: CheckContext, path: string) => string | undefined;
  /** The values of the edit that are no secret, which the diff shows. */
  readonly typed?: Assignments;
  /**
   * What must be read for the edit, besides the usual facts of the host. It is attached to the postcondition, which
   * also runs in advance to tell whether the step has anything to do.
   */
  readonly editReads?: Check['reads'];
};

const pathsOf = ({ environmentFile, layout }: HostConfig) => [
  environmentFile,
  ...(layout?.environmentFiles ?? []),
];

/** Returns one step for each environment file of a peer. Those whose file stays as it is have nothing to do. */
export const editSettingsSteps = (
  runId: string,
  peer: HostConfig,
  { name, edit, isPrivate, oldMode, typed, editReads = [], preconditions = [], ...overrides }: EditOptions,
): readonly Step[] =>
  pathsOf(peer).map((path, index) => {
    const id = peer.address;
    const fileOf = (context: CheckContext) => findFile(lookUpHost(context, id).facts, path);
    const text = (context: CheckContext) => {
      const { facts } = lookUpHost(context, id);
      const file = fileOf(context);
      if (!facts || !file) return null;
      const computeNewText = edit(context);
      return computeNewText?.(facts, file) ?? null;
    };
    const mustBePrivate = (context: CheckContext) => isPrivate?.(text(context) ?? '', context) === true;
    const { written, action, undo } = environmentFileEdit(runId, peer, {
      path,
      text,
      typed,
      isPrivate: (_, context) => mustBePrivate(context),
      oldMode: (context) => oldMode?.(context, path),
    });
    const isEditable = hostCheck(
      id,
      `file:${id}`,
      msg`The file on ${hostRef(id)} can be edited`,
      (_, context) => {
        const file = fileOf(context);
        // Check only that the file can be read and written. An `obstacle`, such as PEERS being set twice, is ignored.
        return file ? whyNotEditable(context, id, { ...file, obstacle: null }) : null;
      },
    );
    const hasPrivateMode = hostCheck(
      id,
      'private',
      msg`Only its owner can read the file on ${hostRef(id)}`,
      (_, context) => {
        if (!mustBePrivate(context) || fileOf(context)?.mode === '600') return null;
        return msg`${path} on ${hostRef(id)} doesn't have mode 600.`;
      },
    );
    return step({
      id: index === 0 ? `${name}:${id}` : `${name}-${index + 1}:${id}`,
      why: 'Weave reads the file at its next start.',
      on: id,
      ifLeftOut: msg`${hostRef(id)} keeps its old settings, which may cut it off. When it is back, give it the same files by ${consoleCommand('sync')}, and restart it`,
      undo,
      // Only an edit that writes a secret can make a file private.
      preconditions: [
        ...canRunAsRoot(id),
        isEditable,
        ...(isPrivate ? secretStaysWithWeave(id, path, written) : []),
        ...preconditions,
      ],
      action,
      postconditions: [
        withReads(editReads, fileWritten(id, path, written)),
        ...(isPrivate ? [hasPrivateMode] : []),
      ],
      ...overrides,
    });
  });

/** Lines of `HOST FILE MODE` for the files that others than their owner may read. FILE counts in `pathsOf`. */
const modeState = defineState({ lines: listField('old-modes') });

/** Returns, as saved state, the modes that a password would take from the files. Their backups all have 600. */
export function captureFileModes(context: CheckContext, members: readonly HostConfig[]): SavedState {
  const lines = members.flatMap((peer) =>
    pathsOf(peer).flatMap((path, index) => {
      const mode = findFile(lookUpHost(context, peer.address).facts, path)?.mode;
      return mode && mode !== '600' ? `${peer.address} ${index} ${mode}` : [];
    }),
  );
  return lines.length > 0 ? modeState.write({ lines }) : {};
}

/** Returns the mode of a file before the change `runId`, if that has made it private. */
function modeBefore(
  context: CheckContext,
  runId: string,
  peer: HostConfig,
  path: string,
): string | undefined {
  const { facts } = lookUpHost(context, peer.address);
  const file = findFile(facts, path);
  if (!facts || file?.mode !== '600' || !hasBackup(facts, runId, [file])) return undefined;
  const saved = (modeState.read(context.saved).lines ?? []).map((line) => line.split(' '));
  const [, , mode] =
    saved.find(([id, index]) => id === peer.address && pathsOf(peer)[Number(index)] === path) ?? [];
  // The ACL is gone, and its mask as a mode would open the file to its whole group.
  return mode?.match(/^[0-7]{1,4}$/)?.[0];
}

/** Returns the steps that bring back the files which the change `runId` has replaced on a peer. */
export const restoreSettingsSteps = (
  runId: string,
  peer: HostConfig,
  overrides: Partial<Step> & Pick<EditOptions, 'name'>,
): readonly Step[] =>
  editSettingsSteps(runId, peer, {
    title: msg`Restore the old file on ${hostRef(peer.address)}`,
    label: 'restore old file',
    edit: () => restoreBackup(runId),
    oldMode: (context, path) => modeBefore(context, runId, peer, path),
    editReads: readsOn([peer.address], 'backups'),
    ifLeftOut: msg`Before weave starts on ${hostRef(peer.address)}, copy back its files that end in .weave-console-${runId}`,
    ...overrides,
  });
