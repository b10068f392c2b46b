import { consoleCommand, hostRef, type Message, msg } from '../../base/text/message.ts';
import { findFile } from '../../cluster/host-layout.ts';
import type { HostConfig } from '../../host/inventory.ts';
import { type Assignments, restoreBackup, type SettingsEdit } from '../../host/startup/settings-edit.ts';
import { type Check, type CheckContext, readsOn, withReads } from '../checks/check.ts';
import { fileWritten } from '../checks/config/copied-files.ts';
import { hostCheck, lookUpHost } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import { whyNotEditable } from '../checks/membership/peer-lists.ts';
import { step } from './builders.ts';
import { environmentFileEdit } from './files.ts';
import { hostAddresses, type Step } from './step.ts';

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
  /** The values of the edit that are no secret, which the diff shows. */
  readonly typed?: Assignments;
  /**
   * What must be read for the edit, besides the usual facts of the host. It is attached to the postcondition, which
   * also runs in advance to tell whether the step has anything to do.
   */
  readonly editReads?: Check['reads'];
};

/** Returns one step for each environment file of a peer. Those whose file stays as it is have nothing to do. */
export const editSettingsSteps = (
  runId: string,
  peer: HostConfig,
  { name, edit, isPrivate, typed, editReads = [], preconditions = [], ...overrides }: EditOptions,
): readonly Step[] =>
  [peer.environmentFile, ...(peer.layout?.environmentFiles ?? [])].map((path, index) => {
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
      preconditions: [...canRunAsRoot(id), isEditable, ...preconditions],
      action,
      postconditions: [
        withReads(editReads, fileWritten(id, path, written)),
        ...(isPrivate ? [hasPrivateMode] : []),
      ],
      ...overrides,
    });
  });

/** Returns the steps that bring back the files which the change `runId` has replaced. */
export const restoreSettingsSteps = (
  runId: string,
  members: readonly HostConfig[],
  overrides: Partial<Step>,
): readonly Step[] =>
  members
    .flatMap((peer) =>
      editSettingsSteps(runId, peer, {
        name: 'restore',
        title: msg`Restore the old file on ${hostRef(peer.address)}`,
        label: 'restore old file',
        edit: () => restoreBackup(runId),
        editReads: readsOn([peer.address], 'backups'),
        ifLeftOut: msg`Before weave starts on ${hostRef(peer.address)}, copy back its files that end in .weave-console-${runId}`,
        ...overrides,
      }),
    )
    // The user confirms all these steps at once, so the first step reads the facts of all hosts.
    .map((restore, index) => (index > 0 ? restore : { ...restore, reads: readsOn(hostAddresses(members)) }));
